/** Runs a follower's interim receiver until its walreceiver can take over: design/promotion.md#replay-lag */
import { setTimeout as delay } from "node:timers/promises";
import type { Observation } from "../../core/messages/postgres.js";
import { followerName } from "../../core/quorum/sync_standby_names.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { formatLsn, type Lsn, maxLsn } from "../../core/wal/lsn.js";
import type { Position, Term } from "../../core/wal/position.js";
import { errorMessage } from "../../platform/errors.js";
import { findWalEnd } from "../data_directory/wal_end.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { observeStandby, type StandbyView } from "../replication/observe.js";
import { retryOnRecoveryConflict, WAIT_END_OF_WAL } from "../replication/revoke.js";
import { ownSlot, slotName } from "../replication/slots.js";
import type { Instance } from "../server/instance.js";
import { InterimReceiver } from "../wal_stream/interim_receiver.js";
import { PgWalSink } from "../wal_stream/pg_wal_sink.js";
import { ArchiveSupply } from "./archive_supply.js";

/**
 * Replay has caught up once it reaches what was flushed one check earlier. At the handover, commits wait for the
 * remainder.
 */
const CHECK_INTERVAL_MS = 250;
/** Postpones the handover so that it does not delay a new leader's first commits. */
const CHECKS_BEFORE_HANDOVER = 4;
/** Replay is stuck if it waits for WAL for two such periods although a complete record is available. */
const STUCK_MS = 2_500;

export interface InterimStart {
  readonly instance: Instance;
  readonly leader: NodeId;
  readonly term: Term;
  readonly from: Position;
  /** On a delayed observer, the walreceiver never takes over. */
  readonly isPermanent?: boolean;
  readonly withArchive?: boolean | undefined;
}

/** Either the walreceiver can take over, or PostgreSQL must be restarted. */
export type InterimOutcome = { readonly kind: "caught_up" } | { readonly kind: "failed"; readonly reason: string };

export class InterimStreaming {
  private readonly stopping = new AbortController();
  private hasWarned = false;

  private constructor(
    private readonly started: InterimStart,
    private readonly sink: PgWalSink,
    private readonly receiver: InterimReceiver,
    private readonly warn: LocalPostgresOptions["warn"],
    private readonly archive: ArchiveSupply | null,
  ) {}

  static async start(options: LocalPostgresOptions, started: InterimStart): Promise<InterimStreaming> {
    const { self: id, start, credentials, addressOf, warn } = options;
    const { instance, leader, term, from } = started;
    const sink = await PgWalSink.open(start.dataDir, start.user, from, term);
    const hasArchive = started.withArchive === true && start.repository !== undefined;
    const archive = hasArchive ? new ArchiveSupply(options, { leader, term, sink }) : null;
    const receiver = new InterimReceiver({
      leader,
      name: followerName(id, term),
      slot: slotName(ownSlot(options)),
      systemIdentifier: await instance.systemIdentifier(),
      replicationUser: start.hba.replicationUser,
      password: () => credentials.current()?.replicationPassword ?? null,
      addressOf,
      sink,
      warn,
      onWalRemoved: archive?.supply,
    });
    return new InterimStreaming(started, sink, receiver, warn, archive);
  }

  get flushedTo(): Lsn {
    return this.sink.flushedTo;
  }

  /** Set if the files may contain WAL that has not been flushed. */
  get failure(): Error | null {
    return this.receiver.failure;
  }

  /** Adds this receiver's state to an observation, since no PostgreSQL view shows it. */
  amendObservation(observation: Observation): Observation {
    const flushLsn = maxLsn(this.flushedTo, observation.replayLsn ?? this.flushedTo);
    const amended = {
      ...observation,
      isInterim: true,
      flushLsn,
      streaming: this.receiver.streaming,
      receiverBusy: this.sink.isWriting,
    };
    return this.archive?.isAdvancing === true ? { ...amended, fetchesWal: true } : amended;
  }

  end(): Promise<void> {
    this.stopping.abort();
    this.archive?.end();
    return this.receiver.end();
  }

  /** Returns null if the receiver was stopped first. */
  async outcome(): Promise<InterimOutcome | null> {
    const { signal } = this.stopping;
    const isStuck = this.stuckCheck();
    let flushedBefore = this.flushedTo;
    for (let checks = 1; ; checks++) {
      await delay(CHECK_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
      if (signal.aborted) return null;
      if (this.failure !== null) return { kind: "failed", reason: errorMessage(this.failure) };
      const { replayLsn = null, startupWait } = (await this.replayState()) ?? {};
      if (replayLsn === null) continue;
      this.archive?.observe(replayLsn, startupWait === WAIT_END_OF_WAL, this.receiver.streaming);
      const needsArchive = this.archive !== null && !this.receiver.streaming;
      const mayHandOver = checks >= CHECKS_BEFORE_HANDOVER && this.started.isPermanent !== true && !needsArchive;
      if (mayHandOver && replayLsn >= flushedBefore && this.isOnLeadersTimeline(replayLsn))
        return { kind: "caught_up" };
      if (await isStuck(replayLsn, startupWait === WAIT_END_OF_WAL && replayLsn < this.flushedTo))
        return { kind: "failed", reason: `WAL replay is stuck at ${formatLsn(replayLsn)}` };
      flushedBefore = this.flushedTo;
    }
  }

  /**
   * Returns null if the query failed. Commits may depend on this receiver, so it continues for as long as PostgreSQL
   * runs.
   */
  private async replayState(): Promise<StandbyView | null> {
    try {
      return await retryOnRecoveryConflict(() => observeStandby(this.started.instance.observer));
    } catch (error) {
      if (!this.hasWarned && !this.stopping.signal.aborted) this.warn("could not read the replay position", error);
      this.hasWarned = true;
      return null;
    }
  }

  /** Until then, a walreceiver could still request the rest of a partial record. */
  private isOnLeadersTimeline(replayLsn: Lsn): boolean {
    const { timeline, switchedAt } = this.sink;
    return timeline === this.started.term && (switchedAt === null || replayLsn > switchedAt);
  }

  private stuckCheck(): (replayLsn: Lsn, waitsForWal: boolean) => Promise<boolean> {
    const { instance, from } = this.started;
    let lastProgress = { lsn: -1n, sinceMs: 0, hasMore: false };
    return async (lsn, waitsForWal) => {
      if (lsn !== lastProgress.lsn) lastProgress = { lsn, sinceMs: performance.now(), hasMore: false };
      if (!waitsForWal || performance.now() - lastProgress.sinceMs < STUCK_MS) return false;
      if (lastProgress.hasMore) return true;
      // The WAL is known to be complete up to `from`.
      const end = lsn < from.lsn ? from : await findWalEnd(instance.start.dataDir, { ...from, lsn });
      lastProgress = { lsn, sinceMs: performance.now(), hasMore: end !== null && end.lsn > lsn };
      return false;
    };
  }
}
