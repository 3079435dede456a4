import type { PostgresReport } from "../../../src/core/messages/postgres.js";
import { Commits } from "./commits.js";
import { HotStandby } from "./hot_standby.js";
import type { Machine } from "./machine.js";
import { Operations } from "./operations.js";
import { Poller } from "./poller.js";
import { Probes } from "./probes.js";
import { Replication } from "./replication.js";
import { RestoreJob } from "./restore_job.js";
import { RewindJob } from "./rewind_job.js";
import { Suspension } from "./suspension.js";
import { UnreplayedTail } from "./unreplayed_tail.js";
import type { Tip } from "./wal.js";
import { holds, lsnOf, positionOf, recordsBetween, rulesetsOf, sameTip, towards } from "./wal.js";
import { WalTail } from "./wal_tail.js";
import { WitnessWal } from "./witness_wal.js";

/** `synchronous_standby_names` as a process has loaded it. */
export interface SyncStandbyNames {
  readonly text: string;
  readonly need: number;
  readonly listed: ReadonlySet<string>;
}

const NO_SYNC_STANDBYS: SyncStandbyNames = { text: "", need: 0, listed: new Set() };

export function parseSyncStandbyNames(text: string): SyncStandbyNames {
  if (text === "") return NO_SYNC_STANDBYS;
  const listed = new Set([...text.matchAll(/"([^"]+)"/g)].map((m) => m[1] ?? ""));
  return { text, need: Number(/^ANY (\d+)/.exec(text)?.[1] ?? 0), listed };
}

/**
 * A model of PostgreSQL, including its pitfalls:
 * - The insert, flush and replay positions differ. Unflushed WAL may or may not survive a crash.
 * - After a crash, commits that were waiting for a quorum are visible (design/postgres.md#trap-14).
 * - It always starts as a standby that rejects clients (design/server.md#safe-start), with exactly its
 *   flushed WAL.
 */
export class Postgres {
  readonly operations: Operations;
  readonly replication: Replication;
  readonly poller: Poller;
  readonly probes: Probes;
  readonly suspension: Suspension;
  readonly commits: Commits;
  readonly hotStandby: HotStandby;
  readonly rewind: RewindJob;
  readonly restoreJob = new RestoreJob(this);
  readonly walTail: WalTail;
  readonly tail: UnreplayedTail;
  readonly witnessWal: WitnessWal;
  system: string | null = null;
  /** The role of the unmanaged server until the sidecar takes it over, otherwise null. */
  unmanagedRole: "primary" | "standby" | null = null;
  hasData = false;
  previousDataKept = false;
  /** Replaced data that only an operator deletes. */
  readonly keptWal: (Tip | null)[] = [];
  running = false;
  /** Whether the running server has a TCP listener. */
  listens = true;
  /** Identifies the current server process. */
  epoch = 0;
  /** End of the flushed WAL, which survives a crash. */
  flushed: Tip | null = null;
  /** End of the WAL in memory: inserted by a primary, or received by a standby. */
  pending: Tip | null = null;
  /**
   * End of the replayed WAL, which limits what standby sessions and ruleset queries return
   * (design/invariants.md#h6).
   */
  replayed: Tip | null = null;
  /** The timeline that the server writes, if it is a primary. */
  primary: bigint | null = null;
  syncStandbyNames: SyncStandbyNames = NO_SYNC_STANDBYS;
  clientAccess: "closed" | "open" = "closed";
  /** End of the WAL visible on a primary: everything before the promotion, and every commit released since. */
  visible: Tip | null = null;
  /**
   * A standby that has not streamed since its start may contain undecided commits
   * (design/postgres.md#trap-18).
   */
  streamedSinceStart = false;
  /** How often all client sessions were terminated. */
  sessionTerminations = 0;
  stalledUntilUs = 0;
  /** Overrides the replay rate, to inject a large replay lag. */
  ownReplayUsPerByte: number | null = null;
  pausedUntilUs = 0;
  /** When the server last resumed from a freeze. */
  thawedUs = Number.NEGATIVE_INFINITY;
  /**
   * The term of sessions that outlived a killed postmaster and can still read
   * (design/server.md#process-management).
   */
  orphansOf: bigint | null = null;
  private flushing = false;
  private replaying = false;

  constructor(readonly machine: Machine) {
    this.operations = new Operations(this);
    this.replication = new Replication(this);
    this.poller = new Poller(this);
    this.probes = new Probes(this);
    this.suspension = new Suspension(this);
    this.commits = new Commits(this);
    this.hotStandby = new HotStandby(this);
    this.rewind = new RewindJob(this);
    this.tail = new UnreplayedTail(this);
    this.walTail = new WalTail(this);
    this.witnessWal = new WitnessWal(this);
  }

  /** Whether the processes are frozen or suspended. */
  get isStopped(): boolean {
    return this.suspension.isActive || this.pausedUntilUs > this.machine.world.nowUs;
  }

  /** Runs after a delay if this process is still alive. A frozen process runs it after resuming. */
  later(us: number, run: () => void): void {
    this.wait(this.machine.slow(us), run);
  }

  /** Like `later`, but for a timer, which is not longer on a slow machine. */
  wait(us: number, run: () => void): void {
    const { epoch } = this;
    const fire = () => {
      if (this.epoch !== epoch || !this.running) return;
      const frozenUs = this.pausedUntilUs - this.machine.world.nowUs;
      if (frozenUs > 0) this.machine.world.after(frozenUs, fire);
      else if (this.suspension.isActive) this.suspension.afterwards(fire);
      else run();
    };
    this.machine.world.after(us, fire);
  }

  report(report: PostgresReport, boot: number): void {
    const { machine } = this;
    if (machine.boot !== boot) return;
    // Processes in uninterruptible sleep serve no client after SIGKILL, but they remain until the storage responds.
    const stuckUs = report.kind === "gone" ? machine.storageHangsUntilUs - machine.world.nowUs : 0;
    if (stuckUs > 0) return void machine.world.after(stuckUs, () => this.report(report, boot));
    machine.whenAwake(() => {
      if (machine.boot !== boot) return;
      machine.deliver({ kind: "postgres", report });
      this.poller.changed();
    });
  }

  /** Kills all server processes. Any prefix of the unflushed WAL may have reached the disk. */
  kill(reason: string): void {
    this.orphansOf = null;
    if (!this.running) return;
    const { machine } = this;
    const { world } = machine;
    world.log(`${machine.id} postgres exited: ${reason}`);
    this.running = false;
    this.suspension.end();
    machine.failsafe.postgresGone();
    this.epoch++;
    if (this.pending !== null && !sameTip(this.pending, this.flushed)) {
      const lost = this.flushed === null ? 0 : recordsBetween(this.flushed, this.pending);
      const survive = machine.rng.below(lost + 1);
      if (survive < lost) world.mark("unflushed_tail_torn");
      this.flushed = this.flushed === null ? this.pending : towards(this.flushed, this.pending, survive);
      this.walTail.tear(this.flushed, this.pending);
    }
    this.tail.exited();
    if (this.commits.hasWaiters) world.mark("died_with_waiters");
    world.clients.serverDied(this);
    this.pending = this.flushed;
    this.replayed = this.flushed;
    this.primary = null;
    this.visible = null;
    this.clientAccess = "closed";
    this.stopWorking();
    this.streamedSinceStart = false;
    this.replication.ended(machine.powered);
    const { boot } = machine;
    if (machine.loop !== null && this.operations.watched) {
      this.operations.watched = false;
      world.after(machine.rng.between(1_000, 10_000), () => this.report({ kind: "exited", reason }, boot));
    }
  }

  /** Kills only the postmaster. The backends exit later, and the sidecar reports when the last one has. */
  killPostmaster(): void {
    const { machine, primary, clientAccess } = this;
    const { world } = machine;
    if (!this.running) return;
    // The orphans of a suspended server stay stopped.
    const wasServing = clientAccess === "open" && !this.suspension.isActive;
    this.kill("killed");
    if (!world.config.leases) return;
    const hasOrphans = primary !== null && wasServing && machine.rng.below(2) === 0;
    if (hasOrphans) {
      world.mark("orphans_left");
      this.orphansOf = primary;
    }
    const { epoch } = this;
    const { boot } = machine;
    const us = hasOrphans ? machine.rng.below(world.config.detectMs * 3000) : machine.rng.between(1_000, 20_000);
    world.after(us, () => {
      if (this.epoch !== epoch) return;
      this.orphansOf = null;
      this.report({ kind: "gone" }, boot);
    });
  }

  /** Freezes the server temporarily. It handles requests after resuming. */
  pause(forUs: number): void {
    const { world } = this.machine;
    this.pausedUntilUs = Math.max(this.pausedUntilUs, world.nowUs + forUs);
    this.poller.frozen();
    this.probes.faultStarted();
    world.after(forUs, () => {
      if (world.nowUs >= this.pausedUntilUs) this.thaw();
    });
  }

  /** Fails new sessions, as if the files were unreadable. This includes the sidecar's sessions after a restart. */
  refuseConnections(forUs: number): void {
    const { probes, machine } = this;
    probes.refusesUntilUs = Math.max(probes.refusesUntilUs, machine.world.nowUs + forUs);
    probes.faultStarted();
  }

  thaw(): void {
    const { world } = this.machine;
    this.pausedUntilUs = 0;
    this.thawedUs = world.nowUs;
    world.staleReads.check(this);
  }

  /** Starts as a standby that has no upstream and rejects clients. */
  start(): void {
    this.listens = true;
    if (this.rewind.isIncomplete)
      this.machine.world.violate(
        "core",
        `${this.machine.id} started PostgreSQL on an incompletely rewound data directory`,
      );
    this.running = true;
    this.epoch++;
    this.primary = null;
    this.clientAccess = "closed";
    this.pending = this.flushed;
    this.replayed = this.flushed;
    this.stopWorking();
    this.tail.clear();
    this.walTail.started();
    this.replication.started();
  }

  /** Finishes a swap that a crash has interrupted. */
  finishSwap(): void {
    this.operations.finishSwap();
  }

  sidecarGone(): void {
    // A witness receives WAL in the sidecar, so no process survives it.
    if (this.machine.witness || this.tail.isDeferred) this.kill("the sidecar is down");
    this.operations.sidecarGone();
    this.poller.idle();
  }

  wipe(): void {
    this.kill("the data is lost");
    this.restoreJob.directories = [];
    this.hasData = false;
    this.previousDataKept = false;
    this.system = null;
    this.flushed = null;
    this.pending = null;
    this.replayed = null;
    this.rewind.replaced(null);
    this.operations.reset();
  }

  /** Restores the data directory from a snapshot. */
  restore(flushed: Tip): void {
    this.operations.reset();
    this.rewind.replaced(flushed);
    this.flushed = flushed;
    this.pending = flushed;
    this.replayed = flushed;
    this.hasData = true;
    this.previousDataKept = false;
    this.system = flushed.branch.system;
  }

  // ---- WAL ----

  /** Inserts a record on a primary, and calls `flushed` once it is on disk. */
  insert(write: number, ruleset: Tip["branch"]["records"][number]["ruleset"], flushed: (tip: Tip) => void): void {
    const at = this.pending;
    if (this.primary === null || at === null) throw new Error(`${this.machine.id} is not a primary`);
    const tip = at.branch.append(8 * this.machine.rng.between(1, 6), write, ruleset);
    this.pending = tip;
    this.afterFlush.push({ tip, run: flushed });
    this.flush();
  }

  private afterFlush: { tip: Tip; run: (tip: Tip) => void }[] = [];

  /** Receives WAL from a replication connection. */
  receive(tip: Tip): void {
    this.pending = tip;
    this.machine.world.standbyReads.received(this);
    this.flush();
  }

  private flush(): void {
    if (this.flushing) return;
    this.flushing = true;
    const target = this.pending;
    const { machine } = this;
    const { flushUs } = machine.world.config;
    const us = Math.max(machine.rng.between(flushUs[0], flushUs[1]), machine.diskHangsUntilUs - machine.world.nowUs);
    this.later(us, () => {
      this.flushing = false;
      if (this.primary === null || holds(target, this.flushed)) this.flushed = target;
      this.replication.flushed();
      if (this.primary === null) this.replay();
      const due = this.afterFlush.filter((f) => holds(target, f.tip));
      if (due.length > 0) {
        this.afterFlush = this.afterFlush.filter((f) => !holds(target, f.tip));
        for (const { tip, run } of due) run(tip);
      }
      this.poller.changed();
      if (!sameTip(this.pending, target)) this.flush();
    });
  }

  private replay(): void {
    if (this.replaying || sameTip(this.replayed, this.flushed)) return;
    this.replaying = true;
    const { machine } = this;
    const { world } = machine;
    const { replayUs, replayStalls, detectMs } = world.config;
    const { replayed, flushed } = this;
    const byRecord = this.replaysSlowly && replayed !== null && flushed !== null;
    const target = byRecord ? towards(replayed, flushed, 1) : flushed;
    let us = byRecord ? this.replayUsUpTo(target) : machine.rng.between(replayUs[0], replayUs[1]);
    if (!world.network.faultsDisabled && machine.rng.chance(replayStalls)) us += machine.rng.below(detectMs * 2000);
    const finish = (): void => {
      // A stall is polled, because a repair ends it early.
      const stalledUs = this.stalledUntilUs - world.nowUs;
      if (stalledUs > 0) return this.wait(Math.min(stalledUs, detectMs * 250), finish);
      this.replaying = false;
      this.replayed = target;
      this.hotStandby.replayed();
      world.standbyReads.replayed(this);
      this.operations.replayedTo();
      this.replay();
    };
    // The per-byte rate already reflects the machine's speed.
    this.wait(byRecord ? us : machine.slow(us), finish);
  }

  /** Whether replay time is proportional to the amount of WAL. A witness replays nothing. */
  get replaysSlowly(): boolean {
    return this.machine.world.config.replayUsPerByte > 0 && !this.machine.witness;
  }

  /** The time needed to replay up to `tip`. Half of the machines are 30 times faster than the others. */
  replayUsUpTo(tip: Tip | null): number {
    const { replayed, machine } = this;
    const { replayUsPerByte, seed } = machine.world.config;
    if (tip === null || replayed === null || !this.replaysSlowly) return 0;
    const isSlow = ((seed >> machine.index) & 1) === 0;
    const usPerByte = this.ownReplayUsPerByte ?? replayUsPerByte / (isSlow ? 1 : 30);
    return Math.ceil(Math.max(0, lsnOf(tip) - lsnOf(replayed)) * usPerByte);
  }

  get replayedAll(): boolean {
    return !this.hotStandby.isRecovering && sameTip(this.replayed, this.flushed) && sameTip(this.pending, this.flushed);
  }

  /** Discards the previous process's pending work. */
  private stopWorking(): void {
    this.afterFlush = [];
    this.flushing = false;
    this.replaying = false;
    this.poller.reset();
    this.commits.reset();
    this.hotStandby.reset();
  }

  position() {
    return positionOf(this.flushed);
  }

  rulesets() {
    return this.witnessWal.known(rulesetsOf(this.replayed));
  }
}
