import { isDeepStrictEqual } from "node:util";
import { REWIND_FROM_BYTES } from "../../core/limits.js";
import type { OpId, PostgresReport, RunningPostgres } from "../../core/messages/postgres.js";
import type { TailAction } from "../../core/messages/wal_tail.js";
import { followerName } from "../../core/quorum/sync_standby_names.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { SlotOwner } from "../../core/ruleset/slot_owner.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { RejoinCheck } from "../clone/rejoin_check.js";
import { precreateFirstSegment } from "../data_directory/first_segment.js";
import { truncatePartialRecord } from "../data_directory/partial_record.js";
import type { ActionOf, LocalPostgresOptions, RevokedFacts } from "../local_options.js";
import { catchUp } from "../replication/catch_up.js";
import { createPostgresControl } from "../replication/local_control.js";
import { observeStandby } from "../replication/observe.js";
import { relayedName, relaySlotName, restrictRelaySlots, upstreamSlotName } from "../replication/relay_slots.js";
import { retryOnRecoveryConflict } from "../replication/revoke.js";
import { ensureSlots, ownSlot } from "../replication/slots.js";
import { inspectTrailingWal, type StoppedReplication, stopReplication } from "../replication/stop_replication.js";
import { listRulesets } from "../rulesets/ruleset_table.js";
import type { Instance } from "../server/instance.js";
import { ensurePassfile, passfilePath } from "../server/passfile.js";
import { hasReplayedLock, mayBeLock } from "../server/replayed_locks.js";
import { walsenderOptions } from "../server/timeouts.js";
import { conninfo, TCP_KEEPALIVES } from "../session/conninfo.js";
import { scramOnly } from "../session/scram_client.js";
import { libpqTarget, type ServerAddress } from "../session/server_address.js";
import type { Sources } from "../session/sources.js";
import { traitsOf } from "../versions.js";
import type { ClientAccessManager } from "./client_access.js";
import { DelayedStandby } from "./delayed_standby.js";
import { UNTIL_HUNG_MS } from "./hang_detector.js";
import type { ServerLifecycle } from "./lifecycle.js";
import type { ReplayBacklog } from "./replay_backlog.js";
import type { SyncStandbyNames } from "./sync_standby_names.js";
import { WithoutSql } from "./without_sql.js";

/** The server to stream from. `leader` is a relay if `isRelayed` is set. */
type Upstream = Pick<ActionOf<"follow">, "leader" | "term" | "begins"> & { readonly isRelayed?: boolean };
type Revocation = Omit<ActionOf<"revoke">, "kind">;
const PLAIN_REVOCATION: Revocation = { syncStandbyNames: null, followers: [] };

interface StoppedReplica extends Omit<StoppedReplication, "names"> {
  readonly instance: Instance;
}

/** Starts and stops streaming replication from a leader. */
export class Following {
  readonly rejoinCheck: RejoinCheck;
  readonly delayed: DelayedStandby;
  readonly withoutSql: WithoutSql;
  /** The leader that this node streams from, or null. */
  followed: Upstream | null = null;
  /** The leader address last written to `primary_conninfo`. Null if an earlier sidecar wrote it. */
  private configuredAddress: ServerAddress | null = null;
  /** The last server on which stopping replication or closing client access failed. */
  private failedInstance: Instance | null = null;
  /** Whether the last WAL came from a catch-up, which acknowledges nothing. */
  private hasCaughtUp = false;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifecycle: ServerLifecycle,
    private readonly clientAccess: ClientAccessManager,
    private readonly syncNames: SyncStandbyNames,
    private readonly sources: Sources,
    private readonly backlog: ReplayBacklog,
  ) {
    this.rejoinCheck = new RejoinCheck(options.start, options.rewindFromBytes ?? REWIND_FROM_BYTES);
    this.delayed = new DelayedStandby(options, lifecycle, clientAccess);
    this.withoutSql = new WithoutSql(options, lifecycle);
    lifecycle.on("over", () => {
      this.followed = null;
    });
  }

  reattach(as: RunningPostgres["as"]): void {
    this.configuredAddress = null;
    this.followed = as.kind === "standby" ? { ...as, begins: null } : null;
  }

  async follow({
    leader,
    term,
    begins,
    interimFrom: from,
    withArchive,
    relay,
  }: Omit<ActionOf<"follow">, "kind">): Promise<void> {
    await this.backlog.stop();
    this.hasCaughtUp = false;
    if (this.withoutSql.isActive) return this.withoutSql.follow({ leader, term });
    if (relay !== undefined) return this.startWalreceiver({ leader: relay, term, begins, isRelayed: true });
    const startWalreceiver = () => this.startWalreceiver({ leader, term, begins });
    if (from === undefined) return startWalreceiver();
    const instance = this.lifecycle.requireInstance();
    await this.backlog.receive(
      { instance, leader, term, from, withArchive, isPermanent: this.delayed.isActive },
      startWalreceiver,
    );
    this.followed = { leader, term, begins: null };
    this.configuredAddress = null;
  }

  private async startWalreceiver(
    { leader, term, begins, isRelayed = false }: Upstream,
    address = this.sources.address(leader),
  ): Promise<void> {
    // The interim receiver looks up the address and password for each connection.
    if (this.backlog.isReceiving || this.delayed.isActive) return;
    const { lifecycle, sources } = this;
    const credentials = sources.credentials();
    const control = createPostgresControl(lifecycle.requireInstance());
    const settings = upstreamSettings(this.options, term, address, isRelayed);
    await Promise.all([
      ensurePassfile(this.options.start, credentials),
      control.setAutoConf(settings),
      begins === null ? null : this.makeFirstSegment(term, begins),
    ]);
    await control.reload();
    this.followed = { leader, term, begins: null, isRelayed };
    this.configuredAddress = address;
  }

  async setRelayed(op: OpId, { term, nodes }: ActionOf<"set_relayed">): Promise<PostgresReport> {
    const names = nodes.map((id) => relaySlotName(id, term));
    await restrictRelaySlots(this.lifecycle.requireInstance().session, names);
    return { kind: "relayed_set", op, nodes };
  }

  /** After a failure, stopping replication restarts the server, which closes client access for certain. */
  async closeClientAccess(): Promise<void> {
    await this.clientAccess.close("end").catch((error: unknown) => {
      this.failedInstance = this.lifecycle.instance;
      throw error;
    });
  }

  /** A failure only makes the first commits wait slightly longer. */
  private async makeFirstSegment(timeline: Term, switchPoint: Lsn): Promise<void> {
    const { dataDir, user } = this.options.start;
    await precreateFirstSegment({ dataDir, timeline, switchPoint, user }).catch((error: unknown) =>
      this.options.warn(
        `could not precreate the first WAL segment of timeline ${timeline}; the first commits may be slightly slower`,
        error,
      ),
    );
  }

  /**
   * Applies a changed password for the next connection to the leader. Never rejects, because the leader repeats the
   * request.
   */
  async updatePassword(): Promise<void> {
    if (this.followed === null) return;
    await this.startWalreceiver(this.followed).catch((error: unknown) =>
      this.options.warn(
        "could not update the replication password file; this standby may be unable to reconnect",
        error,
      ),
    );
  }

  /**
   * Updates `primary_conninfo` if the followed node's address has changed, and repairs the password file. Never
   * rejects, because `UpstreamMonitor` retries.
   */
  async redirect(node: NodeId, knownAddress: ServerAddress | null = null): Promise<void> {
    const { followed } = this;
    if (followed?.leader !== node) return;
    try {
      const address = knownAddress ?? this.sources.address(node);
      // Until the leader reports its status, the settings of the previous sidecar are better than a guess.
      if (address.tls?.isAssumed === true && this.configuredAddress === null) return;
      if (!isDeepStrictEqual(address, this.configuredAddress)) await this.startWalreceiver(followed, address);
      else await ensurePassfile(this.options.start, this.sources.credentials());
    } catch (error) {
      this.options.warn(`could not update the address of ${node} in primary_conninfo; retrying`, error);
    }
  }

  /** Returns the position reached. After a cancellation it may be short of the target, so the caller must compare. */
  async catchUp(action: ActionOf<"catch_up">, signal: AbortSignal): Promise<RevokedFacts> {
    if (this.withoutSql.isActive) return this.withoutSql.catchUp(action, signal).then(() => this.revoke());
    this.hasCaughtUp = true;
    const { source, term, position } = action;
    const { lifecycle, sources } = this;
    const [address, credentials] = [sources.address(source), sources.credentials()];
    await catchUp({
      instance: lifecycle.requireInstance(),
      address,
      credentials,
      position,
      signal,
      replicationUser: this.options.start.hba.replicationUser,
      name: `${this.options.self}-catchup@${term}`,
    });
    return this.revoke();
  }

  async revokeOrDefer(revocation: Revocation): Promise<RevokedFacts> {
    const outcome = revocation.defersRecovery === true ? await this.withoutSql.deferRecovery(revocation) : null;
    if (outcome !== null && "position" in outcome)
      return { ...outcome, rejoinOptions: await this.rejoinCheck.optionsAt(outcome.position) };
    return { ...(await this.revoke(revocation)), ...(outcome && { tailObstacle: outcome }) };
  }

  async performOnTail(op: OpId, { kind, branch }: TailAction): Promise<PostgresReport> {
    const tail = this.withoutSql.requireTail();
    if (kind === "truncate_tail")
      return { kind: "tail_truncated", op, branch, kept: await tail.truncate(branch, this.options.warn) };
    return { kind: "tail_checked", op, ...(await tail.check(branch, this.lifecycle.closing.signal)) };
  }

  /** Restarts PostgreSQL at most once, since a second restart would not fix what the first did not. */
  async revoke(revocation: Revocation = PLAIN_REVOCATION, mayRestart = true): Promise<RevokedFacts> {
    const { lifecycle, backlog } = this;
    const { dataDir } = this.options.start;
    const restartFirst = revocation.restartFirst === true;
    const fromFiles = await this.ensureStarted(revocation);
    if (fromFiles !== null)
      return { ...fromFiles, rejoinOptions: await this.rejoinCheck.optionsAt(fromFiles.position) };
    const stopped = await this.stopReplicationOnInstance(revocation);
    const mayBePromoted = revocation.syncStandbyNames !== null && stopped.replayLsn === undefined;
    // A promotion would wait for the lock and fail, which costs a term on each standby.
    if (mayRestart && mayBePromoted && (await hasReplayedLock(stopped.instance.observer))) {
      [this.failedInstance, lifecycle.expectsLock] = [stopped.instance, true];
      return this.revoke(revocation, false);
    }
    const { facts, hasMoreWal, isUnread } = await this.factsOf(stopped).catch((error: unknown) => {
      // After a restart, a server with a replayed lock votes from its WAL files.
      if (mayBeLock(error)) this.failedInstance = stopped.instance;
      throw error;
    });
    if (this.delayed.isActive) {
      backlog.recordWalEnd(stopped.position.lsn);
      return { ...facts, delayed: true };
    }
    if (stopped.replayLsn !== undefined) {
      backlog.awaitReplay(stopped.instance, stopped.position.lsn);
      return facts;
    }
    backlog.distrustsFiles = false;
    if (!mayRestart || !(isUnread || (restartFirst && hasMoreWal)) || !(await lifecycle.couldStart())) return facts;
    await lifecycle.fence();
    if (restartFirst) await truncatePartialRecord({ dataDir, position: stopped.position });
    const { syncStandbyNames, followers, withoutListener } = revocation;
    const again = { syncStandbyNames, followers, ...(withoutListener && { withoutListener }) };
    return this.revoke(again, false);
  }

  private async factsOf({ instance, ...end }: StoppedReplica) {
    const { position } = end;
    const [{ beyond, isUnread }, rulesets, rejoinOptions, { receiveLsn }] = await Promise.all([
      inspectTrailingWal({ dataDir: this.options.start.dataDir, position }),
      retryOnRecoveryConflict(() => listRulesets(instance.session)),
      this.rejoinCheck.optionsAt(position),
      retryOnRecoveryConflict(() => observeStandby(instance.observer)),
    ]);
    const systemIdentifier = await instance.systemIdentifier();
    const clientAccess = this.clientAccess.state;
    const more = receiveLsn !== null && receiveLsn > position.lsn ? ({ receivedMore: true } as const) : {};
    const facts: RevokedFacts = {
      ...end,
      ...beyond,
      ...more,
      ...(receiveLsn === null || receiveLsn <= position.lsn || this.hasCaughtUp ? {} : { receivedTo: receiveLsn }),
      rulesets,
      systemIdentifier,
      clientAccess,
      rejoinOptions,
    };
    return { facts, hasMoreWal: Object.keys(beyond).length > 0, isUnread };
  }

  /** Makes the server a standby. Returns the facts from its WAL files if it accepts no SQL yet. */
  private async ensureStarted(revocation: Revocation): Promise<RevokedFacts | null> {
    const { lifecycle, backlog, withoutSql } = this;
    const isStarting = await withoutSql.stopReceiving(revocation);
    // A restart syncs any WAL that the interim receiver could not.
    if (!(await backlog.stop())) this.failedInstance = lifecycle.instance;
    // After a restart, a server that locks the sidecar out votes from its WAL files.
    if (lifecycle.instance?.lockout != null) [this.failedInstance, lifecycle.expectsLock] = [lifecycle.instance, true];
    // PostgreSQL may be running even though the sidecar has no session on it, so fence before starting. A server on
    // which stopping replication failed would fail again, for example because its socket was removed.
    const { instance } = lifecycle;
    if (lifecycle.maybePrimary || (instance === null ? !isStarting : instance === this.failedInstance))
      await lifecycle.fence();
    const withoutListener = revocation.withoutListener === true;
    // Without its binaries a server cannot start again, and its vote matters more than the listener.
    if (lifecycle.instance?.hasListener === withoutListener && (!withoutListener || (await lifecycle.couldStart())))
      await lifecycle.stop();
    await this.delayed.stopIfNeeded(revocation);
    const { acceptsUnreplayed: _, ...afterReplay } = revocation;
    return withoutSql.revoke(backlog.distrustsFiles ? afterReplay : revocation);
  }

  /** The same reload applies the `synchronous_standby_names` that a promotion in the new term would need. */
  private async stopReplicationOnInstance(revocation: Revocation): Promise<StoppedReplica> {
    const { syncStandbyNames: requestedNames, followers } = revocation;
    const { lifecycle, syncNames, backlog } = this;
    const instance = lifecycle.requireInstance();
    syncNames.setVerified(null);
    this.followed = null;
    const extraSettings = requestedNames === null ? {} : { synchronous_standby_names: requestedNames };
    const acceptsUnreplayed = revocation.acceptsUnreplayed === true && !backlog.distrustsFiles;
    const stop = async () =>
      (await this.delayed.position(instance)) ??
      stopReplication({ instance, extraSettings, acceptsUnreplayed, deadlineMs: UNTIL_HUNG_MS });
    const fail = (error: unknown) => {
      this.failedInstance = instance;
      throw error;
    };
    // A relayed node must not receive the WAL of this node's next term (design/regions.md#relays).
    const relayEnded = revocation.noRelaySlots === true ? Promise.resolve() : restrictRelaySlots(instance.observer, []);
    const slots = relayEnded.then(() => this.createSlots(instance, followers), fail);
    const [{ names: effectiveNames, ...end }] = await Promise.all([stop().catch(fail), slots]);
    syncNames.setVerified(effectiveNames);
    return { instance, ...end };
  }

  /** A follower that connects during the promotion and finds no slot retries later. */
  private async createSlots({ observer }: Instance, followers: readonly SlotOwner[]): Promise<void> {
    if (followers.length === 0) return;
    await ensureSlots(observer, followers).catch((error: unknown) =>
      this.options.warn(
        "could not create replication slots for the followers; a follower cannot stream until its slot exists",
        error,
      ),
    );
  }
}

/**
 * Returns the settings with which a standby streams from the leader of a term. The application name includes the term,
 * so a leader of another term never counts it. The standby has its own slot, so it cannot be counted twice.
 */
export function upstreamSettings(
  options: LocalPostgresOptions,
  term: Term,
  address: ServerAddress,
  isRelayed = false,
): Record<"primary_conninfo" | "primary_slot_name", string> {
  const { self, start } = options;
  return {
    primary_conninfo: conninfo({
      ...libpqTarget(address),
      user: start.hba.replicationUser,
      passfile: passfilePath(start),
      application_name: isRelayed ? relayedName(self, term) : followerName(self, term),
      connect_timeout: "3",
      // Not needed for streaming. From version 17 on, PostgreSQL uses it to synchronize the leader's logical slots.
      ...(traitsOf(start.binaries.major).failoverSlots ? { dbname: "postgres" } : {}),
      options: walsenderOptions(start.userSettings),
      ...TCP_KEEPALIVES,
      ...scramOnly(start.binaries.major),
    }),
    primary_slot_name: upstreamSlotName(ownSlot(options), term, isRelayed),
  };
}
