import type { PostgresReport } from "../../../src/core/messages/postgres.js";
import { Astray } from "./astray.js";
import { Commits } from "./commits.js";
import type { Machine } from "./machine.js";
import { Observer } from "./observer.js";
import { Operations } from "./operations.js";
import { Probes } from "./probes.js";
import { Replication } from "./replication.js";
import { RewindJob } from "./rewind_job.js";
import type { Tip } from "./wal.js";
import { holds, lsnOf, positionOf, recordsBetween, rulesetsOf, sameTip, towards } from "./wal.js";
import { WitnessLog } from "./witness_log.js";

/** `synchronous_standby_names` as a process has loaded it. */
export interface Names {
  readonly text: string;
  readonly need: number;
  readonly listed: ReadonlySet<string>;
}

const NO_NAMES: Names = { text: "", need: 0, listed: new Set() };

export function parseNames(text: string): Names {
  if (text === "") return NO_NAMES;
  const listed = new Set([...text.matchAll(/"([^"]+)"/g)].map((m) => m[1] ?? ""));
  return { text, need: Number(/^ANY (\d+)/.exec(text)?.[1] ?? 0), listed };
}

/**
 * A model of Postgres with its traps:
 * - Inserted, flushed and replayed WAL end at three different places. After a crash the unflushed end may be there or not.
 * - After a crash, commits that waited for a quorum are visible (docs/development/postgres.md#trap-14).
 * - It always starts as a standby behind a shut door (docs/development/postgres.md#safe-start), with exactly the WAL that it had flushed.
 */
export class Postgres {
  readonly operations: Operations;
  readonly replication: Replication;
  readonly observer: Observer;
  readonly probes: Probes;
  readonly commits: Commits;
  readonly rewind: RewindJob;
  readonly astray: Astray;
  readonly witnessLog: WitnessLog;
  system: string | null = null;
  /** What another program runs here, until the sidecar takes it over; null: nothing. */
  before: "primary" | "standby" | null = null;
  hasData = false;
  previousDataKept = false;
  running = false;
  /** Number of the process's start. */
  epoch = 0;
  /** End of the flushed WAL, which survives a crash. */
  flushed: Tip | null = null;
  /** End of the WAL in memory: inserted by a primary, or received by a standby. */
  pending: Tip | null = null;
  /** End of the replayed WAL. A standby's sessions see no more, and neither does a query for the rulesets (docs/development/protocol.md#h6). */
  replayed: Tip | null = null;
  /** The timeline it writes, when it is a primary. */
  primary: bigint | null = null;
  names: Names = NO_NAMES;
  door: "shut" | "open" = "shut";
  /** A primary's sessions see all WAL from before the promotion, and every commit released since. */
  visible: Tip | null = null;
  /** A standby that has not streamed since its start may hold undecided commits (docs/development/postgres.md#trap-18). */
  streamedSinceStart = false;
  stalledUntilUs = 0;
  /** Set for a standby that is to fall far behind in replay. */
  ownReplayUsPerByte: number | null = null;
  pausedUntilUs = 0;
  /** End of its last freeze. */
  thawedUs = Number.NEGATIVE_INFINITY;
  /** The postmaster was killed and left sessions of this term behind, which still read (docs/development/postgres.md#process-management). */
  orphansOf: bigint | null = null;
  private flushing = false;
  private replaying = false;

  constructor(readonly machine: Machine) {
    this.operations = new Operations(this);
    this.replication = new Replication(this);
    this.observer = new Observer(this);
    this.probes = new Probes(this);
    this.commits = new Commits(this);
    this.rewind = new RewindJob(this);
    this.astray = new Astray(this);
    this.witnessLog = new WitnessLog(this);
  }

  /** Runs later, if this process still runs then. If it is frozen, it runs after the thaw. */
  later(us: number, run: () => void): void {
    this.wait(this.machine.slow(us), run);
  }

  /** The same for a timer, which does not take longer on a slow machine. */
  wait(us: number, run: () => void): void {
    const { epoch } = this;
    const fire = () => {
      if (this.epoch !== epoch || !this.running) return;
      const frozenUs = this.pausedUntilUs - this.machine.world.nowUs;
      if (frozenUs > 0) this.machine.world.after(frozenUs, fire);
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
      this.observer.changed();
    });
  }

  /** Kills the whole Postgres. Any part of the unflushed WAL may have reached the disk. */
  kill(reason: string): void {
    this.orphansOf = null;
    if (!this.running) return;
    const { machine } = this;
    const { world } = machine;
    world.say(`${machine.id} postgres gone: ${reason}`);
    this.running = false;
    this.epoch++;
    if (this.pending !== null && !sameTip(this.pending, this.flushed)) {
      const lost = this.flushed === null ? 0 : recordsBetween(this.flushed, this.pending);
      const survive = machine.rng.below(lost + 1);
      if (survive < lost) world.mark("unflushed_tail_torn");
      this.flushed = this.flushed === null ? this.pending : towards(this.flushed, this.pending, survive);
      this.astray.tear(this.flushed, this.pending);
    }
    if (this.commits.wait) world.mark("died_with_waiters");
    world.clients.gone(this);
    this.pending = this.flushed;
    this.replayed = this.flushed;
    this.primary = null;
    this.visible = null;
    this.door = "shut";
    this.stopWorking();
    this.streamedSinceStart = false;
    this.replication.ended(machine.powered);
    const { boot } = machine;
    if (machine.loop !== null && this.operations.watched) {
      this.operations.watched = false;
      world.after(machine.rng.between(1_000, 10_000), () => this.report({ kind: "exited", reason }, boot));
    }
  }

  /** Kills the postmaster alone. Its backends end later, and the sidecar reports the end of the last one. */
  killPostmaster(): void {
    const { machine, primary, door } = this;
    const { world } = machine;
    if (!this.running) return;
    this.kill("killed");
    if (!world.config.leases) return;
    const left = primary !== null && door === "open" && machine.rng.below(2) === 0;
    if (left) {
      world.mark("orphans_left");
      this.orphansOf = primary;
    }
    const { epoch } = this;
    const { boot } = machine;
    const us = left ? machine.rng.below(world.config.detectMs * 3000) : machine.rng.between(1_000, 20_000);
    world.after(us, () => {
      if (this.epoch !== epoch) return;
      this.orphansOf = null;
      this.report({ kind: "gone" }, boot);
    });
  }

  /** Freezes Postgres for a while. It answers later requests after the thaw. */
  pause(forUs: number): void {
    const { world } = this.machine;
    this.pausedUntilUs = Math.max(this.pausedUntilUs, world.nowUs + forUs);
    this.observer.frozen();
    this.probes.disturbed();
    world.after(forUs, () => {
      if (world.nowUs >= this.pausedUntilUs) this.thaw();
    });
  }

  /** As when its files are not readable: new sessions fail, those of the sidecar after a start too. */
  refuseConnections(forUs: number): void {
    const { probes, machine } = this;
    probes.refusesUntilUs = Math.max(probes.refusesUntilUs, machine.world.nowUs + forUs);
    probes.disturbed();
  }

  thaw(): void {
    const { world } = this.machine;
    this.pausedUntilUs = 0;
    this.thawedUs = world.nowUs;
    world.staleReads.look(this);
  }

  /** The safe start: as a standby that receives nothing, behind a shut door. */
  start(): void {
    if (this.rewind.torn)
      this.machine.world.violate("core", `${this.machine.id} starts what a rewind left, which is no log`);
    this.running = true;
    this.epoch++;
    this.primary = null;
    this.door = "shut";
    this.pending = this.flushed;
    this.replayed = this.flushed;
    this.stopWorking();
    this.astray.started();
    this.replication.started();
  }

  /** Finishes a swap that a crash has interrupted. */
  finishSwap(): void {
    this.operations.finishSwap();
  }

  sidecarGone(): void {
    // A witness receives its log by itself, and has no process that would go on.
    if (this.machine.witness) this.kill("its sidecar is gone");
    this.operations.sidecarGone();
    this.observer.idle();
  }

  forget(): void {
    this.kill("its data is gone");
    this.hasData = false;
    this.previousDataKept = false;
    this.system = null;
    this.flushed = null;
    this.pending = null;
    this.replayed = null;
    this.rewind.replaced(null);
    this.operations.forget();
  }

  /** Restores its directory from a snapshot. */
  restore(flushed: Tip): void {
    this.operations.forget();
    this.rewind.replaced(flushed);
    this.flushed = flushed;
    this.pending = flushed;
    this.replayed = flushed;
    this.hasData = true;
    this.previousDataKept = false;
    this.system = flushed.branch.system;
  }

  // ---- WAL ----

  /** A primary's session inserts a record. It waits for the disk, and a client's commit then for the quorum. */
  insert(write: number, ruleset: Tip["branch"]["records"][number]["ruleset"], flushed: (tip: Tip) => void): void {
    const at = this.pending;
    if (this.primary === null || at === null) throw new Error(`${this.machine.id} is no primary`);
    const tip = at.branch.append(8 * this.machine.rng.between(1, 6), write, ruleset);
    this.pending = tip;
    this.afterFlush.push({ tip, run: flushed });
    this.flush();
  }

  private afterFlush: { tip: Tip; run: (tip: Tip) => void }[] = [];

  /** WAL came in over a connection. */
  receive(tip: Tip): void {
    this.pending = tip;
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
      this.flushed = target;
      this.replication.flushed();
      if (this.primary === null) this.replay();
      const due = this.afterFlush.filter((f) => holds(target, f.tip));
      if (due.length > 0) {
        this.afterFlush = this.afterFlush.filter((f) => !holds(target, f.tip));
        for (const { tip, run } of due) run(tip);
      }
      this.observer.changed();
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
    if (!world.network.calm && machine.rng.chance(replayStalls)) us += machine.rng.below(detectMs * 2000);
    us = Math.max(us, this.stalledUntilUs - world.nowUs);
    // A rate for each byte stands for the speed of the machine already.
    this.wait(byRecord ? us : machine.slow(us), () => {
      this.replaying = false;
      this.replayed = target;
      this.operations.replayedTo();
      this.replay();
    });
  }

  /** Whether replay takes time in proportion to WAL. A witness replays nothing. */
  get replaysSlowly(): boolean {
    return this.machine.world.config.replayUsPerByte > 0 && !this.machine.witness;
  }

  /** How long replay takes from where it is. Half of the machines are thirty times as quick as the others. */
  replayUsUpTo(tip: Tip | null): number {
    const { replayed, machine } = this;
    const { replayUsPerByte, seed } = machine.world.config;
    if (tip === null || replayed === null || !this.replaysSlowly) return 0;
    const isSlow = ((seed >> machine.index) & 1) === 0;
    const usPerByte = this.ownReplayUsPerByte ?? replayUsPerByte / (isSlow ? 1 : 30);
    return Math.ceil(Math.max(0, lsnOf(tip) - lsnOf(replayed)) * usPerByte);
  }

  get replayedAll(): boolean {
    return sameTip(this.replayed, this.flushed) && sameTip(this.pending, this.flushed);
  }

  /** Drops all work of the process before. */
  private stopWorking(): void {
    this.afterFlush = [];
    this.flushing = false;
    this.replaying = false;
    this.observer.forget();
    this.commits.forget();
  }

  position() {
    return positionOf(this.flushed);
  }

  rulesets() {
    return this.witnessLog.known(rulesetsOf(this.replayed));
  }
}
