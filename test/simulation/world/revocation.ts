import type { OpId, PostgresAction } from "../../../src/core/messages/postgres.js";
import type { TailAction } from "../../../src/core/messages/wal_tail.js";
import { comparePositions } from "../../../src/core/wal/position.js";
import { markCaughtUp } from "../checks/lease_coverage.js";
import { CATCH_UP_SUFFIX, hasRemovedWal } from "./admission.js";
import type { Range } from "./operation_queue.js";
import { FOLLOW, OperationQueue } from "./operation_queue.js";
import { parseSyncStandbyNames } from "./postgres.js";
import { holds, lsnOf, rulesetsOf, sameTip } from "./wal.js";
import { walFromOf } from "./witness_wal.js";

/** Duration of fencing, in microseconds. */
export const FENCE: Range = [5_000, 150_000];
export const START: Range = [20_000, 150_000];
const REVOKE: Range = [4_000, 30_000];
/** As in `src/postgres/replication/catch_up.ts`. */
const CATCH_UP_STALL_US = 5_000_000;
const KILL: Range = [1_000, 20_000];
/** Operations that use a session, and so fail when PostgreSQL exits. */
const SESSIONS: ReadonlySet<string> = new Set(["write_record", "set_client_access", "set_names", "set_followers"]);

type Revocation = Extract<PostgresAction, { kind: "revoke" }>;

/** Operations that end with replication stopped or PostgreSQL terminated: revocation, catch-up and fencing. */
export abstract class RevocationOperations extends OperationQueue {
  private waitingReplay: (() => void)[] = [];
  /** Reports the end of a replay that a revocation did not wait for. */
  private replayEnded: (() => void) | null = null;
  /** When emergency fencing completes. PostgreSQL does not start earlier. */
  private fencedAtUs = 0;
  /** True once a promotion has been requested. */
  protected maybePrimary = false;
  /** Whether the sidecar has an open session, through which it detects that PostgreSQL exited. */
  watched = false;

  sidecarGone(): void {
    this.queue = [];
    this.current = null;
    this.watched = false;
    this.waitingReplay = [];
    this.stopAwaitingReplay();
    if (this.postgres.replication.isInterim) this.postgres.replication.stopReceiving();
  }

  protected stopAwaitingReplay(): void {
    this.replayEnded = null;
  }

  replayedTo(): void {
    if (!this.postgres.replayedAll) return;
    this.replayEnded?.();
    this.stopAwaitingReplay();
    this.postgres.replication.replayed();
    const waiting = this.waitingReplay;
    this.waitingReplay = [];
    for (const run of waiting) run();
  }

  /**
   * Sends SIGKILL immediately, which fails any operation that uses a session. On a busy machine, fencing may take the
   * whole remaining lease. It is guaranteed to be fast only when it starts at the end of the lease.
   */
  protected emergencyFence(boot: number): void {
    const { postgres, world } = this;
    const { rng, watchdog } = postgres.machine;
    let us = rng.between(KILL[0], KILL[1]);
    if (!world.network.faultsDisabled && rng.below(4) === 0 && watchdog.remainingUs > us) {
      us = rng.between(us, watchdog.remainingUs);
      world.mark("fence_took_long");
    }
    this.fencedAtUs = world.nowUs + us;
    world.after(us, () => {
      postgres.kill("emergency fence");
      this.maybePrimary = false;
      if (this.current !== null && SESSIONS.has(this.current.action.kind)) this.fail("the session was closed");
      postgres.report({ kind: "gone" }, boot);
    });
  }

  protected killed(reason: string): void {
    this.watched = false;
    this.maybePrimary = false;
    this.postgres.kill(reason);
  }

  protected revoke(action: Revocation): void {
    const { postgres } = this;
    if (!postgres.hasData) return this.fail("there is no data directory");
    if (postgres.unmanagedRole !== null)
      return this.takeStep(FENCE, () => {
        this.world.mark("taken_over");
        postgres.unmanagedRole = null;
        this.revoke(action);
      });
    const fencingUs = this.fencedAtUs - this.world.nowUs;
    if (fencingUs > 0) return this.step(fencingUs, () => this.revoke(action));
    const restartFirst = action.restartFirst === true && postgres.walTail.isPresent;
    const listens = action.withoutListener !== true;
    const changesListener = listens !== postgres.listens && (listens || postgres.hotStandby.acceptsSql);
    // Stopping replication needs a new connection. The adapter restarts a server on which it has failed.
    const mustRestart =
      restartFirst || changesListener || postgres.probes.hasLostSharedMemory || postgres.tail.isDeferred;
    if (mustRestart || this.maybePrimary || !this.watched || !postgres.running) {
      this.takeStep(postgres.running && !postgres.tail.isDeferred ? FENCE : [0, 1_000], () => {
        this.killed("fenced to be started as a standby");
        if (this.world.nowUs < postgres.machine.startFailsUntilUs) {
          this.world.mark("start_failed");
          return this.fail("PostgreSQL did not start");
        }
        if (action.defersRecovery === true && postgres.tail.isInProduction && rulesetsOf(postgres.flushed).length > 0)
          return this.deferRecovery(action);
        if (restartFirst) {
          for (const cause of Object.keys(postgres.walTail.reportFields)) this.world.mark(`started_afresh ${cause}`);
          postgres.walTail.cut();
        }
        this.takeStep(START, () => {
          if (!postgres.hasData) return this.fail("there is no data directory");
          postgres.start();
          postgres.hotStandby.started();
          postgres.listens = listens;
          if (!listens) this.world.mark("listener_stopped");
          this.watched = true;
          this.stopReplication(action);
        });
      });
      return;
    }
    this.running(REVOKE, () => this.stopReplication(action));
  }

  private deferRecovery(action: Revocation): void {
    this.takeStep(REVOKE, () => {
      if (!this.postgres.tail.isInProduction) return this.revoke(action);
      const deferred = this.postgres.tail.defer(action.servesWal === true);
      this.watched = true;
      this.finish({ ...this.revoked(), ...deferred });
      this.postgres.hotStandby.servesWal = action.servesWal === true;
    });
  }

  protected onTail(action: TailAction): void {
    const { tail } = this.postgres;
    const { kind, branch } = action;
    this.running(REVOKE, () => {
      if (!tail.isDeferred) return this.fail("recovery is not deferred");
      if (kind === "check_tail") return this.finish({ kind: "tail_checked", ...tail.check(branch) });
      if (tail.cutSome(branch)) this.finish({ kind: "tail_truncated", branch, kept: "kept" });
      else this.onTail(action);
    });
  }

  protected restartWithListener(then: () => void): void {
    this.killed("restarted with a TCP listener");
    this.takeStep(START, () => {
      if (!this.postgres.hasData) return this.fail("there is no data directory");
      this.postgres.start();
      this.watched = true;
      this.whenReplayed(then);
    });
  }

  private stopReplication({ syncStandbyNames: names, acceptsUnreplayed, noRelaySlots, servesWal }: Revocation): void {
    const { postgres } = this;
    postgres.replication.stopReceiving();
    if (noRelaySlots !== true) postgres.replication.relay([]);
    this.stopAwaitingReplay();
    if (names !== null) postgres.syncStandbyNames = parseSyncStandbyNames(names);
    if (
      servesWal !== true &&
      acceptsUnreplayed === true &&
      (postgres.replaysSlowly || postgres.hotStandby.isRecovering)
    )
      this.reportUnreplayed();
    else this.whenReplayed(() => this.finish(this.revoked(servesWal)));
  }

  /** Reports the flush position, but only the rulesets replayed so far (design/invariants.md#h6). */
  private revoked(servesWal = false) {
    const { postgres } = this;
    return {
      kind: "revoked",
      position: postgres.position(),
      rulesets: postgres.rulesets(),
      systemIdentifier: postgres.system ?? "",
      clientAccess: postgres.clientAccess,
      ...postgres.walTail.reportFields,
      ...postgres.walTail.receivedMore,
      ...postgres.hotStandby.stopped(servesWal),
      rejoinOptions: postgres.rewind.rejoinOptions(),
      ...walFromOf(postgres),
    } as const;
  }

  /** Waits only until the last bytes are flushed. */
  private reportUnreplayed(): void {
    const { postgres } = this;
    const { epoch, replayed, machine } = postgres;
    if (!sameTip(postgres.pending, postgres.flushed)) return this.running(REVOKE, () => this.reportUnreplayed());
    if (postgres.replayedAll || replayed === null) return this.whenReplayed(() => this.finish(this.revoked()));
    const { boot } = machine;
    this.world.mark("revoked_before_replay");
    this.replayEnded = () => {
      if (postgres.epoch === epoch) postgres.report({ kind: "replay_ended" }, boot);
    };
    this.finish({ ...this.revoked(), replayLsn: BigInt(lsnOf(replayed)) });
  }

  private whenReplayed(run: () => void): void {
    const { postgres } = this;
    const operation = this.current;
    if (postgres.replayedAll) return run();
    this.world.mark("waited_for_replay");
    const { epoch } = postgres;
    this.waitingReplay.push(() => {
      if (this.current === operation && postgres.epoch === epoch) run();
    });
    // Fail if PostgreSQL dies meanwhile.
    this.failOnExit(epoch);
  }

  private failOnExit(epoch: number): void {
    this.step(20_000, () => {
      if (this.postgres.epoch !== epoch || !this.postgres.running) this.fail("PostgreSQL crashed during the operation");
      else if (!this.postgres.replayedAll || this.waitingReplay.length > 0) this.failOnExit(epoch);
    });
  }

  /**
   * Streams from another standby whose replication is stopped, up to its position, and then stops replication again.
   */
  protected catchUp(action: Extract<PostgresAction, { kind: "catch_up" }>): void {
    const { postgres, world } = this;
    this.running(FOLLOW, () => {
      const source = world.machineById(action.source);
      if (source === undefined) return this.fail(`no address is known for ${action.source}`);
      if (!holds(source.postgres.flushed, postgres.flushed)) return this.fail("WAL has diverged from the source");
      postgres.replication.connect(source, `${postgres.machine.id}@${action.term}${CATCH_UP_SUFFIX}`);
      const operation = this.current;
      const { epoch } = postgres;
      let advancedUs = world.nowUs;
      const poll = () => {
        if (this.current !== operation) return;
        if (!postgres.running || postgres.epoch !== epoch) return this.fail("PostgreSQL crashed during the operation");
        const hasReachedTarget = comparePositions(postgres.position(), action.position) >= 0 && postgres.replayedAll;
        if (hasReachedTarget) {
          markCaughtUp(source.postgres);
          this.caughtUpTerm = action.term;
        }
        if (hasReachedTarget || this.cancelled === operation?.op) return this.caughtUp();
        if (!postgres.replication.streams && hasRemovedWal(source.postgres, postgres))
          return this.fail(`${action.source} has removed the required WAL`);
        if (!postgres.replayedAll || !sameTip(postgres.pending, postgres.flushed)) advancedUs = world.nowUs;
        if (world.nowUs - advancedUs > CATCH_UP_STALL_US) return this.fail("no WAL arrived");
        this.step(5_000, poll);
      };
      poll();
    });
  }

  private cancelled: OpId | null = null;
  protected caughtUpTerm = 0n;

  protected cancelCatchUp(): void {
    const all = this.current === null ? this.queue : [this.current, ...this.queue];
    this.cancelled = all.find((q) => q.action.kind === "catch_up")?.op ?? null;
  }

  private caughtUp(): void {
    const { postgres } = this;
    postgres.replication.stopReceiving();
    this.whenReplayed(() => {
      this.finish({
        kind: "caught_up",
        position: postgres.position(),
        rulesets: postgres.rulesets(),
        systemIdentifier: postgres.system ?? "",
        clientAccess: postgres.clientAccess,
        ...postgres.walTail.reportFields,
        ...postgres.walTail.receivedMore,
        ...postgres.hotStandby.stopped(),
      });
    });
  }
}
