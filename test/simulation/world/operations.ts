import type { OpId, PostgresAction, PrimaryRestarted } from "../../../src/core/messages/postgres.js";
import type { KeepPrevious } from "../../../src/core/messages/restore.js";
import { comparePositions, formatPosition, isEmptyPosition } from "../../../src/core/wal/position.js";
import { CloneJob } from "./clone_job.js";
import type { Queued, Range } from "./operation_queue.js";
import { FOLLOW } from "./operation_queue.js";
import { parseSyncStandbyNames, type SyncStandbyNames } from "./postgres.js";
import { relayedName } from "./relay_slots.js";
import { FENCE, RevocationOperations, START } from "./revocation.js";
import { inspectOnceResumed } from "./running_postgres.js";
import type { Tip } from "./wal.js";
import { Branch, historyOf, holds, lsnOf, positionOf, rulesetsOf, sameTip } from "./wal.js";

/** Ranges of operation durations in microseconds, measured on real PostgreSQL. */
const SYNC_STANDBY_NAMES: Range = [2_000, 25_000];
/** A synchronous_standby_names that matches no follower. */
const BARRIER = parseSyncStandbyNames('ANY 1 ("gate")');
const RECOVERY: Range = [8_000, 40_000];
const SWALLOWED: Range = [100_000, 2_000_000];
const INITDB: Range = [200_000, 600_000];
const CLIENT_ACCESS: Range = [3_000, 50_000];
const DRAIN: Range = [2_000, 5_000];
const SWAP: Range = [20_000, 100_000];
const FLUSH: Range = [2_000, 200_000];
const WAL_HEARTBEAT: Range = [500, 3_000];

function needsSql(action: PostgresAction): boolean {
  if (action.kind === "follow") return action.interimFrom === undefined;
  if (action.kind === "set_client_access") return action.open;
  return action.kind === "set_relayed";
}

/**
 * The PostgreSQL adapter from the core's perspective: one operation queue and a concurrent clone. Each operation takes
 * time, may fail before or after taking effect, and is interrupted if the sidecar or PostgreSQL dies.
 */
export class Operations extends RevocationOperations {
  private readonly clone = new CloneJob(this.postgres);
  /** A swap renames two directories. After a crash between the renames, the next start completes it. */
  private halfSwapped = false;
  private emergencyFences = 0;
  private permitted: OpId | null = null;
  private awaitingPermit: { readonly operation: Queued | null; readonly run: () => void } | null = null;

  perform(op: OpId, action: PostgresAction, boot: number): void {
    const { postgres } = this;
    // An unmanaged server is not modified, except by the revocation that takes it over.
    if (postgres.unmanagedRole !== null && action.kind !== "revoke" && action.kind !== "observe") return;
    switch (action.kind) {
      case "clone":
        this.clone.start(op, action, boot);
        return;
      case "cancel_clone":
        this.clone.current = null;
        return;
      case "promote_copy":
        return postgres.restoreJob.promote(op, action, boot);
      case "cancel_promote_copy":
        return postgres.restoreJob.cancel();
      case "observe":
        postgres.poller.setPollInterval(action.everyMs, action.as);
        return;
      case "cancel_catch_up":
        this.cancelCatchUp();
        return;
      case "emergency_fence":
        this.world.mark("emergency_fence_asked");
        this.emergencyFences++;
        if (this.current !== null) this.world.mark("fenced_behind_an_operation");
        return this.emergencyFence(boot);
      case "write_wal_heartbeat":
        this.take(WAL_HEARTBEAT, () => {
          if (postgres.primary !== null) postgres.insert(0, null, () => {});
        });
        return;
      case "checkpoint":
        // A standby performs a restartpoint before it is stopped.
        if (postgres.primary === null || action.purpose.kind !== "rejoin")
          return this.take(FLUSH, () => postgres.report({ kind: "checkpointed", op }, boot));
        postgres.rewind.checkpointed(() => postgres.report({ kind: "checkpointed", op }, boot));
        return;
      case "discard_old":
        postgres.previousDataKept = false;
        return;
      case "reattach":
        this.world.mark(postgres.primary === null ? "adopted_follower" : "adopted_leader");
        return this.reattach();
      default:
        this.queue.push({ op, action, boot });
        this.next();
    }
  }

  override sidecarGone(): void {
    super.sidecarGone();
    this.isInspecting = false;
    this.permitted = null;
    this.awaitingPermit = null;
    this.clone.current = null;
  }

  reset(): void {
    this.clone.current = null;
    this.halfSwapped = false;
  }

  private reattach(): void {
    const { postgres } = this;
    const { machine } = postgres;
    const { recordedPrimary, boot } = machine;
    this.maybePrimary = postgres.primary !== null;
    this.isInspecting = recordedPrimary !== undefined;
    this.watched = postgres.running && !this.isInspecting;
    if (recordedPrimary === undefined) return;
    if (postgres.suspension.isActive) this.world.mark("suspended_primary_adopted");
    inspectOnceResumed(machine, recordedPrimary, (matches) => {
      this.isInspecting = false;
      this.watched = matches;
      if (matches) postgres.poller.changed();
      else {
        this.killed("the inspection failed");
        postgres.report({ kind: "exited", reason: "the inspection failed" }, boot);
      }
      this.next();
    });
  }

  finishSwap(): void {
    this.maybePrimary = false;
    if (!this.halfSwapped) return;
    this.halfSwapped = false;
    this.world.mark("swap_finished_after_crash");
  }

  /** Terminates the sessions once no commit is waiting. */
  private drained(untilUs: number, then: () => void): void {
    const { postgres, world } = this;
    if (!postgres.running || world.nowUs >= untilUs) return this.fail("a session did not end");
    if (postgres.commits.hasWaiters) return this.running(DRAIN, () => this.drained(untilUs, then));
    world.clients.sessionsTerminated(postgres);
    then();
  }

  /** Unlike any other start, this one yields a primary, on which every commit in the WAL is visible. */
  private restartPrimary({ syncStandbyNames, deadlineMs }: Extract<PostgresAction, { kind: "restart_primary" }>): void {
    const { postgres, world } = this;
    const { primary, epoch, machine } = postgres;
    const { emergencyFences } = this;
    const report = (declined: PrimaryRestarted["declined"]) => {
      const flushLsn = postgres.flushed === null ? 0n : BigInt(lsnOf(postgres.flushed));
      this.finish({ kind: "primary_restarted", flushLsn, declined, clientAccess: postgres.clientAccess });
    };
    const isDeclined = () => machine.rng.below(8) === 0;
    const decline = () => report({ reason: "too many prepared transactions", nextStep: "end them" });
    const start = () => {
      if (this.emergencyFences !== emergencyFences) return this.fail("the primary was fenced during its restart");
      postgres.start();
      Object.assign(postgres, { primary, visible: postgres.flushed });
      postgres.syncStandbyNames = parseSyncStandbyNames(syncStandbyNames);
      this.watched = true;
      this.maybePrimary = true;
      world.mark("primary_restarted");
      // XLOG_PARAMETER_CHANGE
      postgres.insert(0, null, () => {});
      this.whenFlushed(postgres.epoch, () => report(null));
    };
    const shutDown = () => {
      if (isDeclined()) return decline();
      // The shutdown checkpoint.
      postgres.insert(0, null, () => {});
      this.whenFlushed(epoch, () => {
        this.killed("shut down for a restart as primary");
        this.takeStep(START, start);
      });
    };
    this.running(CLIENT_ACCESS, () => {
      if (primary === null || postgres.epoch !== epoch) return this.fail("PostgreSQL is not a primary");
      if (isDeclined()) return decline();
      postgres.clientAccess = "closed";
      this.drained(world.nowUs + deadlineMs * 1000, shutDown);
    });
  }

  private whenFlushed(epoch: number, run: () => void): void {
    const { postgres } = this;
    if (!postgres.running || postgres.epoch !== epoch) return this.fail("PostgreSQL has exited");
    if (sameTip(postgres.pending, postgres.flushed)) run();
    else this.step(2_000, () => this.whenFlushed(epoch, run));
  }

  protected begin(action: PostgresAction): void {
    this.world.standbyReads.operationBegins(this.postgres, action);
    if (this.postgres.hotStandby.isWithoutSql && needsSql(action))
      this.world.violate("core", `${this.postgres.machine.id} requested ${action.kind} from a server without SQL`);
    switch (action.kind) {
      case "revoke":
        return this.revoke(action);
      case "follow":
        return this.follow(action);
      case "set_relayed":
        return this.running(FOLLOW, () => {
          this.postgres.replication.relay(action.nodes.map((id) => relayedName(id, action.term)));
          this.finish({ kind: "relayed_set", nodes: action.nodes });
        });
      case "promote":
        return this.promote(action);
      case "write_record":
        return this.write(action);
      case "set_client_access":
        return this.running(CLIENT_ACCESS, () => {
          this.postgres.clientAccess = action.open ? "open" : "closed";
          if (!action.open) this.world.clients.sessionsTerminated(this.postgres);
          this.world.checkerOf(this.postgres.machine).clientAccessChanged(this.postgres);
          this.finish({ kind: "client_access_set", open: action.open });
        });
      case "drain":
        return this.running(CLIENT_ACCESS, () => {
          this.postgres.clientAccess = "closed";
          this.drained(this.world.nowUs + action.deadlineMs * 1000, () =>
            this.finish({ kind: "client_access_set", open: false }),
          );
        });
      case "restart_primary":
        return this.restartPrimary(action);
      case "set_names":
        return this.setSyncStandbyNames(action.syncStandbyNames);
      case "set_followers":
        return this.takeStep(FENCE, () => {
          this.postgres.replication.serve(action.followers);
          this.finish({ kind: "followers_set" });
        });
      case "catch_up":
        return this.catchUp(action);
      case "swap":
        if (action.keepWal === true) this.postgres.keptWal.push(this.postgres.flushed);
        return this.swap(action.keepPrevious ?? null);
      case "check_tail":
      case "truncate_tail":
        return this.onTail(action);
      case "swap_copy":
        return this.swapCopy(action.keepPrevious);
      case "rewind":
        return this.rewind(action.leader);
      case "fence":
      case "stop":
        return this.takeStep(FENCE, () => {
          this.killed(action.kind);
          this.finish({ kind: action.kind === "stop" ? "stopped" : "fenced" });
        });
      default:
        throw new Error(`${action.kind} is not a queued operation`);
    }
  }

  // ---- the operations ----

  private follow({ leader, term, interimFrom, relay }: Extract<PostgresAction, { kind: "follow" }>): void {
    this.running(FOLLOW, () => {
      const target = this.world.machineById(relay ?? leader);
      if (target === undefined) return this.fail(`no address is known for ${leader}`);
      this.stopAwaitingReplay();
      if (this.postgres.tail.isDeferred) this.postgres.hotStandby.beginDeferredRecovery();
      const { id } = this.postgres.machine;
      const name = relay === undefined ? `${id}@${term}` : relayedName(id, term);
      this.postgres.replication.connect(target, name, interimFrom !== undefined);
      this.finish({ kind: "following" });
    });
  }

  private promote(action: Extract<PostgresAction, { kind: "promote" }>): void {
    const { postgres, world } = this;
    if (action.bootstrapping && isEmptyPosition(action.position)) {
      this.takeStep(INITDB, () => {
        this.killed("bootstrap");
        postgres.wipe();
        postgres.hasData = true;
        postgres.system = `system-${postgres.machine.id}-${postgres.machine.boot}-${action.term}`;
        const first = new Branch(1n, null, postgres.machine.index, postgres.system).append(16, 0, null);
        postgres.flushed = first;
        postgres.rewind.replaced(first);
        this.takeStep(START, () => {
          postgres.start();
          this.watched = true;
          this.requestPromotion(action);
        });
      });
      return;
    }
    if (postgres.running && !postgres.listens) return this.restartWithListener(() => this.promote(action));
    this.running(SYNC_STANDBY_NAMES, () => {
      if (postgres.primary !== null) return this.fail("PostgreSQL is not in recovery");
      if (postgres.replication.streams) return this.fail("a walreceiver is running");
      if (comparePositions(positionOf(postgres.replayed), action.position) !== 0 || !postgres.replayedAll) {
        world.mark("promote_position_moved");
        return this.fail(
          `position is ${formatPosition(postgres.position())}, expected ${formatPosition(action.position)}`,
        );
      }
      this.requestPromotion(action);
    });
  }

  permitPromotion(op: OpId): void {
    this.permitted = op;
    const waiting = this.awaitingPermit;
    this.awaitingPermit = null;
    if (waiting?.operation === this.current && this.current?.op === op) waiting.run();
  }

  /** Runs once the state file records the start of this promotion. */
  private whenPermitted(run: () => void): void {
    const operation = this.current;
    if (operation?.op === this.permitted) return run();
    this.world.mark("promotion_awaits_the_state_file");
    this.awaitingPermit = { operation, run };
  }

  /**
   * Sets synchronous_standby_names, closes client access, terminates sessions, creates slots, and requests the
   * promotion.
   */
  private requestPromotion(action: Extract<PostgresAction, { kind: "promote" }>): void {
    const { postgres, world } = this;
    this.maybePrimary = true;
    // Existing walsenders would use different synchronous_standby_names than new ones.
    if (postgres.syncStandbyNames.text !== action.syncStandbyNames) postgres.replication.endSenders();
    postgres.syncStandbyNames = parseSyncStandbyNames(action.syncStandbyNames);
    postgres.clientAccess = "closed";
    world.clients.sessionsTerminated(postgres);
    postgres.replication.slots.recreate(action.followers);
    this.whenPermitted(() => this.leaveRecovery(action));
  }

  private leaveRecovery(action: Extract<PostgresAction, { kind: "promote" }>): void {
    const { postgres, world } = this;
    const { rng } = postgres.machine;
    let us = rng.between(RECOVERY[0], RECOVERY[1]);
    if (!world.network.faultsDisabled && rng.chance(world.config.promoteSwallowed)) {
      world.mark("promotion_swallowed");
      us += rng.between(SWALLOWED[0], SWALLOWED[1]);
    }
    const operation = this.current;
    const { epoch } = postgres;
    postgres.later(us, () => {
      const tip = postgres.flushed;
      if (tip === null || postgres.primary !== null) return;
      const branch = new Branch(action.term, tip, postgres.machine.index, postgres.system ?? "");
      world.checkerOf(postgres.machine).promoted(postgres, branch);
      if (this.caughtUpTerm === action.term) world.mark("led_after_a_catch_up");
      if (!postgres.hotStandby.acceptsSql) world.mark("promoted_without_sql");
      postgres.hotStandby.reset();
      postgres.primary = action.term;
      postgres.pending = { branch, count: 0 };
      postgres.visible = tip;
      // Standby sessions would become writable here (design/postgres.md#trap-22), so they were terminated
      // earlier.
      postgres.insert(0, null, () => {});
      postgres.poller.changed();
    });
    const poll = () => {
      if (this.current !== operation) return;
      if (!postgres.running || postgres.epoch !== epoch) return this.fail("PostgreSQL crashed during promotion");
      if (postgres.primary === null) return this.step(5_000, poll);
      const { flushed } = postgres;
      // PostgreSQL chooses the timeline itself, so verify it once the first record is flushed.
      if (flushed === null || flushed.branch.timeline !== action.term) return this.step(2_000, poll);
      this.finish({ kind: "promoted", history: historyOf(flushed), systemIdentifier: postgres.system ?? "" });
    };
    this.step(us, poll);
  }

  private write(action: Extract<PostgresAction, { kind: "write_record" }>): void {
    const { postgres } = this;
    this.running([500, 5_000], () => {
      if (postgres.primary === null) return this.fail("cannot execute INSERT in a read-only transaction");
      if (this.world.refusesRecords) return this.fail("no transaction IDs are left", { hint: "run VACUUM" });
      const operation = this.current;
      const { epoch } = postgres;
      let written: Tip | null = null;
      this.world.operators.writes(action.cause, action.record);
      postgres.insert(0, action.record, (tip) => {
        written = tip;
        this.world.checkerOf(postgres.machine).recordWritten(postgres, tip, action.record);
      });
      const poll = () => {
        if (this.current !== operation) return;
        if (!postgres.running || postgres.epoch !== epoch) return this.fail("the session was closed");
        if (written === null) return this.step(1_000, poll);
        this.finish({ kind: "record_written", lsn: BigInt(lsnOf(written)) });
      };
      poll();
    });
  }

  private setSyncStandbyNames(text: string): void {
    const { postgres, world } = this;
    this.running(SYNC_STANDBY_NAMES, () => {
      const before = postgres.syncStandbyNames;
      const operation = this.current;
      const put = (names: SyncStandbyNames, loaded: () => void) => {
        postgres.syncStandbyNames = names;
        postgres.replication.reload(world.config.namesLateUs, () => {
          if (this.current === operation) loaded();
        });
      };
      // No commit may be released by a mix of the old and new setting
      // (design/promotion.md#changing-synchronous_standby_names).
      put(BARRIER, () => {
        // The sidecar writes a small record, which every follower acknowledges.
        put(parseSyncStandbyNames(text), () => postgres.replication.requestStatusUpdates());
        this.takeStep([1_000, 5_000], () => this.finish({ kind: "names_set" }));
      });
      this.deadline(5_000_000, () => {
        put(before, () => undefined);
        this.fail("a walsender did not reload synchronous_standby_names");
      });
    });
  }

  /** Stops PostgreSQL cleanly and rewinds its data directory. */
  private rewind(leader: string): void {
    const { postgres, world } = this;
    this.takeStep(FENCE, () => {
      this.killed("rewind");
      const source = world.machineById(leader)?.postgres;
      if (source === undefined) return this.fail(`no address is known for ${leader}`);
      postgres.rewind.run(
        source,
        (us, run) => this.step(us, run),
        (fault) => (fault === null ? this.finish({ kind: "rewound" }) : this.fail(fault)),
      );
    });
  }

  private swap(keepPrevious: KeepPrevious | null): void {
    const clone = this.clone.current;
    if (clone?.ready == null) return this.fail("there is no clone");
    this.takeStep(SWAP, () => {
      if (this.clone.current !== clone || clone.ready === null) return this.fail("the clone is gone");
      this.replaceData(clone.ready.tip, clone.ready.system, keepPrevious, "swapped");
    });
  }

  private swapCopy(keepPrevious: KeepPrevious | null): void {
    this.takeStep(SWAP, () => {
      const tip = this.postgres.restoreJob.take();
      if (tip === null) return this.fail("the promoted directory is gone");
      this.replaceData(tip, tip.branch.system, keepPrevious, "copy_swapped");
    });
  }

  private replaceData(tip: Tip, system: string, keep: KeepPrevious | null, kind: "swapped" | "copy_swapped"): void {
    const { postgres, world } = this;
    if (!holds(tip, postgres.flushed)) world.mark("diverged_tail_dropped");
    this.killed("swap");
    world.restores.swapping(postgres.machine, tip);
    if (keep === null) world.restores.discarding(postgres.machine, tip);
    else postgres.restoreJob.keep(keep);
    postgres.rewind.replaced(tip);
    postgres.system = system;
    postgres.hasData = true;
    postgres.previousDataKept = true;
    postgres.flushed = tip;
    postgres.pending = tip;
    postgres.replayed = tip;
    postgres.witnessWal.initialize(rulesetsOf(tip));
    this.clone.current = null;
    this.halfSwapped = true;
    world.mark(kind);
    this.takeStep([1_000, 40_000], () => {
      this.halfSwapped = false;
      this.finish({ kind });
    });
  }
}
