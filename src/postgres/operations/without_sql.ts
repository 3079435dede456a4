/**
 * Votes, streams and is promoted while PostgreSQL accepts no SQL, using only its WAL files:
 * design/elections.md#nodes-without-sql
 */

import { setTimeout as delay } from "node:timers/promises";
import type { TailObstacle } from "../../core/messages/wal_tail.js";
import { followerName } from "../../core/quorum/sync_standby_names.js";
import type { NodeId, RulesetRecord } from "../../core/ruleset/ruleset.js";
import { comparePositions, formatPosition, type Position, type Term } from "../../core/wal/position.js";
import { errorMessage } from "../../platform/errors.js";
import { ProgressDeadline } from "../../platform/progress.js";
import { readControlData } from "../data_directory/control_data.js";
import { truncatePartialRecord } from "../data_directory/partial_record.js";
import type { ActionOf, LocalPostgresOptions, RevokedFacts } from "../local_options.js";
import { awaitMoreWal, CATCH_UP_STALL_MS } from "../replication/catch_up.js";
import { ownSlot, slotName } from "../replication/slots.js";
import { inspectTrailingWal } from "../replication/stop_replication.js";
import { readRulesetsUnprivileged } from "../roles/ruleset_readers.js";
import { readRulesetsInWal } from "../rulesets/rulesets_in_wal.js";
import { InterimReceiver } from "../wal_stream/interim_receiver.js";
import { PgWalSink } from "../wal_stream/pg_wal_sink.js";
import type { ServerLifecycle } from "./lifecycle.js";
import { type Listening, mustReplay, type StartingServer, type WalOnDisk } from "./starting_server.js";
import { UnreplayedTail } from "./unreplayed_tail.js";

/** Most starts finish within this time, and never read the WAL files. */
const QUICK_START_MS = 400;
const SPAWN_POLL_MS = 10;
const RETRY_MS = 1_000;
/** Less WAL is replayed about as fast as the files can be read. */
const LONG_RECOVERY_BYTES = 64n * 2n ** 20n;
const OBSERVE_MS = 100;

type Revocation = Omit<ActionOf<"revoke">, "kind">;

interface Stopped extends WalOnDisk {
  /** Null if the WAL does not prove them. */
  readonly rulesets: readonly RulesetRecord[] | null;
  readonly isReplayed: boolean;
}

export class WithoutSql {
  /** The start that the core knows as a server without SQL. */
  private server: StartingServer | null = null;
  /** Set while no WAL arrives. */
  private stopped: Stopped | null = null;
  private receiving: { readonly sink: PgWalSink; readonly receiver: InterimReceiver } | null = null;
  private receiverEnded: Promise<unknown> = Promise.resolve();
  private walsender: { close(): Promise<void> } | null = null;
  /** Set while recovery is deferred. */
  private tail: UnreplayedTail | null = null;
  /** Whether WAL was appended since the server started. */
  private hasReceived = false;
  /** After a failure, only replay is trusted to show the position. */
  private waitsForReplay = false;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifecycle: ServerLifecycle,
  ) {
    lifecycle.beforeStop = () => this.release();
  }

  /** Whether the last position came from the files. PostgreSQL may have begun to accept SQL since. */
  get isActive(): boolean {
    return this.server !== null || this.walsender !== null || this.tail !== null;
  }

  requireTail(): UnreplayedTail {
    if (this.tail === null) throw new Error("recovery is not deferred");
    return this.tail;
  }

  /** Returns the facts from the files of a former primary, which stays stopped. Anything else means that it must start. */
  async deferRecovery({ servesWal, flushed = null }: Revocation): Promise<RevokedFacts | TailObstacle | null> {
    const { lifecycle, tail: before } = this;
    if (this.server !== null || (lifecycle.instance !== null && !lifecycle.maybePrimary)) return null;
    await lifecycle.fence();
    await lifecycle.prepareData();
    const tail =
      before === null || (await before.hasRun()) ? await UnreplayedTail.read(this.options.start, flushed) : before;
    if (!(tail instanceof UnreplayedTail)) return tail;
    const stopped = { ...tail.wal, isReplayed: false };
    const { lsn } = stopped.position;
    if (servesWal === true) await this.serve(stopped);
    [this.tail, this.stopped] = [tail, stopped];
    return {
      ...(await this.factsOf(stopped)),
      replayLsn: tail.redoLsn,
      deferredRecovery: lsn - tail.redoLsn >= LONG_RECOVERY_BYTES ? "long" : "short",
      oldestLsn: await stopped.files.oldestLsn(),
      ...(servesWal === true ? {} : { walFrom: lsn }),
    };
  }

  private async factsOf({ position, rulesets }: Stopped): Promise<RevokedFacts> {
    const { beyond } = await inspectTrailingWal({ dataDir: this.dataDir, position });
    const systemIdentifier = await this.systemIdentifier();
    return {
      ...beyond,
      position,
      rulesets: rulesets ?? [],
      systemIdentifier,
      clientAccess: "closed",
      withoutSql: true,
    };
  }

  /** Whether the running start can continue. Otherwise the caller fences it. */
  async stopReceiving({ restartFirst, withoutListener, isCutOff }: Revocation): Promise<boolean> {
    const { server, stopped } = this;
    await this.endReceiver();
    if (server === null) return false;
    if (restartFirst === true) {
      await this.lifecycle.fence();
      if (stopped !== null) await truncatePartialRecord({ dataDir: this.dataDir, position: stopped.position });
      return false;
    }
    // Without a title, only a new start is certain to read a timeline that has arrived meanwhile.
    const isOpaque = this.hasReceived && !server.showsProgress;
    const isSuitable = {
      yes: true,
      no: withoutListener === true,
      not_ready: withoutListener !== true || isCutOff === true,
    }[server.listening];
    return !server.isSettled && !isOpaque && isSuitable;
  }

  /** Starts PostgreSQL unless it runs. Returns null once it accepts SQL, and otherwise the facts from its files. */
  async revoke(revocation: Revocation): Promise<RevokedFacts | null> {
    const isDown = this.server === null && this.lifecycle.instance === null;
    const server = isDown ? this.start(await this.listeningFor(revocation)) : this.server;
    const stopped = server === null ? null : await this.readStopped(server, revocation);
    if (server?.listening === "not_ready" && stopped?.rulesets === null) {
      // The vote needs the ruleset table.
      await this.lifecycle.fence();
      const { isCutOff: _, ...withSql } = revocation;
      return this.revoke(withSql);
    }
    if (server === null || stopped === null) {
      await this.release();
      await server?.instance;
      this.waitsForReplay = false;
      return null;
    }
    this.stopped = stopped;
    const { position, isReplayed } = stopped;
    const replayLsn = await server.replayLsn();
    const facts: RevokedFacts = {
      ...(await this.factsOf(stopped)),
      ...(server.listening === "not_ready" ? { withoutHotStandby: true } : {}),
      ...(isReplayed ? {} : { replayLsn: replayLsn < position.lsn ? replayLsn : position.lsn }),
      ...(this.isDelayed ? { delayed: true } : {}),
    };
    if (isReplayed && revocation.servesWal === true) {
      await this.serve(stopped);
      return facts;
    }
    this.watch(server);
    if (!isReplayed && !this.isDelayed) this.guard(server, this.awaitReplay(server, stopped));
    // PostgreSQL accepts no replication connection either.
    return { ...facts, walFrom: position.lsn };
  }

  /** A server without a listener must restart before its promotion, and repeats its recovery while commits wait. */
  private async listeningFor({ withoutListener, isCutOff, acceptsUnreplayed }: Revocation): Promise<Listening> {
    if (withoutListener !== true) return "yes";
    const votesFromFiles = acceptsUnreplayed === true && !this.waitsForReplay && !this.isDelayed;
    const isCostly = isCutOff === true && votesFromFiles && (await mustReplay(this.dataDir, LONG_RECOVERY_BYTES));
    return isCostly ? "not_ready" : "no";
  }

  private start(listening: Listening = "yes"): StartingServer {
    this.hasReceived = false;
    return this.lifecycle.beginStart(listening);
  }

  private async readStopped(server: StartingServer, revocation: Revocation): Promise<Stopped | null> {
    if (this.stopped?.isReplayed === true && !server.isSettled) return this.stopped;
    this.stopped = null;
    const isSlow = server === this.server || (await mustReplay(this.dataDir, LONG_RECOVERY_BYTES));
    while (isSlow && server.pid === null && (await server.outlasts(SPAWN_POLL_MS)));
    for (let ms = isSlow ? 0 : QUICK_START_MS; await server.outlasts(ms); ms = RETRY_MS) {
      const { pid } = server;
      // The start reports an unreadable file, with a better diagnosis.
      const wal = await server.readWal().catch(() => null);
      const stopped = wal === null ? null : await this.untilReportable(server, wal, revocation);
      if (stopped === null || server.isSettled || server.pid !== pid) continue;
      server.preventRetries();
      // A killed primary can leave WAL that was written but never flushed.
      await stopped.files.sync(stopped.position.lsn);
      return stopped;
    }
    return null;
  }

  private async untilReportable(server: StartingServer, wal: WalOnDisk, revocation: Revocation) {
    const { position, files } = wal;
    const read = () => readRulesetsInWal(files, position.lsn, this.options.start.binaries.major);
    if (this.isDelayed)
      return (await server.outlasts(2 * RETRY_MS)) ? { ...wal, rulesets: await read(), isReplayed: false } : null;
    const isLong = position.lsn - (await server.replayLsn()) >= LONG_RECOVERY_BYTES;
    const isEarly = isLong && revocation.acceptsUnreplayed === true && !this.waitsForReplay;
    const rulesets = isEarly ? await read() : null;
    if (rulesets !== null) return { ...wal, rulesets, isReplayed: false };
    if (!(await server.untilBlocked(wal, () => false))) return null;
    return { ...wal, rulesets: (await read()) ?? (await this.readLockedOut(server, position)), isReplayed: true };
  }

  /** A leader that is locked out cannot repeat its ruleset message, whose segment may have been removed since. */
  private async readLockedOut({ lockout }: StartingServer, { lsn }: Position) {
    const { start, warn } = this.options;
    if (lockout === null) return null;
    return readRulesetsUnprivileged(lockout.connector, start.hba.replicationUser, lsn).catch((error: unknown) => {
      warn(`could not read the rulesets without a superuser, so this node cannot vote: ${errorMessage(error)}`, error);
      return null;
    });
  }

  private async awaitReplay(server: StartingServer, stopped: Stopped): Promise<void> {
    const { hangs } = this.lifecycle;
    const deadline = hangs.deadline("revoke");
    const isCancelled = () => {
      if (this.stopped === stopped && deadline.hasPassed()) throw hangs.recordHang("revoke", deadline.limitMs);
      return this.stopped !== stopped;
    };
    if (!(await server.untilBlocked(stopped, isCancelled)) || this.stopped !== stopped) return;
    this.stopped = { ...stopped, isReplayed: true };
    this.options.report({ kind: "replay_ended" });
  }

  /** Stops PostgreSQL, and serves a candidate as a witness does. */
  private async serve(stopped: Stopped): Promise<void> {
    const { serveWal, start } = this.options;
    if (serveWal === undefined) throw new Error("could not serve WAL: this node has no WAL sender");
    const { files, position } = stopped;
    await this.lifecycle.stopCleanly();
    const last = (position.lsn - 1n) / files.segmentBytes;
    this.walsender = await serveWal({
      position,
      history: files.history,
      from: (await files.firstOfLast(last, last)) * files.segmentBytes,
      systemIdentifier: await this.systemIdentifier(),
      serverVersion: start.binaries.version,
      read: (lsn, length) => files.read(lsn, Buffer.allocUnsafe(length)),
    });
    this.stopped = stopped;
  }

  /** The position remains final, and `resume` starts the server again. */
  private async stopServer(): Promise<void> {
    const { stopped } = this;
    await this.lifecycle.fence();
    this.stopped = stopped;
  }

  /** Returns the server, after starting it again if it was stopped, and the end of its WAL. */
  private async resume(): Promise<{ readonly server: StartingServer; readonly stopped: Stopped }> {
    const { stopped } = this;
    if (stopped === null) throw new Error("replication is not stopped");
    if (this.server !== null) return { server: this.server, stopped };
    await this.tail?.requireUnstarted();
    await this.release();
    const server = this.start();
    while ((await server.outlasts(SPAWN_POLL_MS)) && server.pid === null);
    server.preventRetries();
    this.watch(server);
    return { server, stopped: { ...stopped, isReplayed: false } };
  }

  async follow({ leader, term }: Pick<ActionOf<"follow">, "leader" | "term">): Promise<void> {
    const { self: id } = this.options;
    // The interim receiver acknowledges commits during this restart's recovery.
    if (this.server?.listening === "not_ready") await this.stopServer();
    await this.receive(leader, term, followerName(id, term), slotName(ownSlot(this.options)));
  }

  /** The caller then stops replication again. */
  async catchUp({ source, term, position }: ActionOf<"catch_up">, signal: AbortSignal): Promise<void> {
    const sink = await this.receive(source, position.timeline, `${this.options.self}-catchup@${term}`, null);
    const progress = new ProgressDeadline(CATCH_UP_STALL_MS);
    while (!signal.aborted && comparePositions({ timeline: sink.timeline, lsn: sink.flushedTo }, position) < 0)
      await awaitMoreWal(progress, sink.flushedTo, position);
  }

  private async receive(leader: NodeId, timeline: Term, name: string, slot: string | null): Promise<PgWalSink> {
    const { start, credentials, addressOf, warn } = this.options;
    const { server, stopped } = await this.resume();
    const sink = await PgWalSink.open(start.dataDir, start.user, stopped.position, timeline);
    const login = {
      addressOf,
      systemIdentifier: await this.systemIdentifier(),
      replicationUser: start.hba.replicationUser,
      password: () => credentials.current()?.replicationPassword ?? null,
    };
    if (this.server !== server) throw new Error("PostgreSQL is not running");
    [this.stopped, this.hasReceived] = [null, true];
    this.receiving = { sink, receiver: new InterimReceiver({ ...login, leader, name, slot, sink, warn }) };
    return sink;
  }

  /**
   * Returns a server that listens, and has read its WAL up to exactly this position. Returns null if it accepts SQL by
   * now, in which case the caller stops replication again.
   */
  async forPromotion(position: Position): Promise<StartingServer | null> {
    const { beyond } = await inspectTrailingWal({ dataDir: this.dataDir, position });
    // A start removes the history files of timelines that this node never reached: design/postgres.md#trap-4
    if (this.server?.listening === "no" || beyond.emptyTimelines !== undefined) await this.stopServer();
    const { server, stopped } = await this.resume();
    if (comparePositions(stopped.position, position) !== 0)
      throw new Error(`the WAL ends at ${formatPosition(stopped.position)}, expected ${formatPosition(position)}`);
    if (server.isSettled || !(stopped.isReplayed || (await server.untilBlocked(stopped, () => false)))) return null;
    await this.release();
    return server;
  }

  private watch(server: StartingServer): void {
    if (this.server === server) return;
    this.server = server;
    this.guard(server, this.observe(server));
  }

  /** Reports the receiver's state until PostgreSQL accepts SQL. @throws if the start or the receiver fails. */
  private async observe(server: StartingServer): Promise<void> {
    while ((await server.outlasts(OBSERVE_MS)) && this.server === server) {
      const replayLsn = await server.replayLsn();
      if (this.receiving === null) continue;
      const { receiver, sink } = this.receiving;
      if (receiver.failure !== null) throw receiver.failure;
      const observation = {
        flushLsn: sink.flushedTo,
        replayLsn: replayLsn < sink.flushedTo ? replayLsn : sink.flushedTo,
        postmasterPid: server.pid,
        streaming: receiver.streaming,
        receiverBusy: sink.isWriting,
        isInterim: true,
      };
      const standby = { syncStandbyNames: null, senders: [], rulesets: null };
      this.options.report({ kind: "observed", observation: { ...observation, ...standby } });
    }
    if (this.server === server) await server.instance;
    // Repeated, because the report of the running operation may still describe a server without SQL.
    while (this.server === server) {
      this.options.report({ kind: "sql_accepted" });
      await delay(OBSERVE_MS, undefined, { ref: false });
    }
  }

  /** After a failure, the core starts PostgreSQL again, and that operation reports the cause. */
  private guard(server: StartingServer, work: Promise<void>): void {
    work.catch((error: unknown) => {
      if (this.server !== server) return;
      this.waitsForReplay = true;
      void this.release();
      this.lifecycle.emit("gone", errorMessage(error));
    });
  }

  private async endReceiver(): Promise<void> {
    const receiver = this.receiving?.receiver;
    this.receiving = null;
    this.receiverEnded = Promise.all([this.receiverEnded, receiver?.end()]).then(() => undefined);
    await this.receiverEnded;
    // The files may contain WAL that is not on disk, which only a new start syncs.
    if (receiver?.failure != null && this.server !== null) await this.lifecycle.fence();
  }

  /** Resolves once no WAL is written, acknowledged or served. */
  private async release(): Promise<void> {
    const { walsender } = this;
    [this.server, this.stopped, this.walsender, this.tail] = [null, null, null, null];
    await Promise.all([this.endReceiver(), walsender?.close()]);
  }

  private get dataDir(): string {
    return this.options.start.dataDir;
  }

  private get isDelayed(): boolean {
    return (this.options.start.applyDelayMs?.() ?? 0) > 0;
  }

  private async systemIdentifier(): Promise<string> {
    return String((await readControlData(this.dataDir)).systemIdentifier);
  }
}
