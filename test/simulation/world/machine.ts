import { CLOCK_LAG_MAX_MS } from "../../../src/core/lease_bounds.js";
import type { Event } from "../../../src/core/messages/events.js";
import type { PromiseRecord } from "../../../src/core/messages/nodes.js";
import type { RecordedPrimary } from "../../../src/core/messages/postgres_facts.js";
import type { Durable } from "../../../src/core/state/durable.js";
import { initialDurable } from "../../../src/core/state/durable.js";
import { initialState } from "../../../src/core/state/state.js";
import { type Timings, timingsFrom } from "../../../src/core/timings.js";
import { NO_KNOWN_POSITIONS } from "../../../src/core/wal/known_positions.js";
import { Loop } from "../../../src/sidecar/event_loop/loop.js";
import { markLeasesHeld } from "../checks/lease_coverage.js";
import { markSettings } from "../checks/sync_standby_coverage.js";
import { unmanagedOn } from "./adoption.js";
import { Failsafe } from "./failsafe.js";
import { FencingWatchdog } from "./fencing_watchdog.js";
import { scheduleHostProbe } from "./host_probe.js";
import { portsOf } from "./ports.js";
import { Postgres } from "./postgres.js";
import type { Rng } from "./prng.js";
import { inspectRunningPostgres } from "./running_postgres.js";
import type { Tip } from "./wal.js";
import type { World } from "./world.js";

/** A simulated host with its disk, PostgreSQL and sidecar. */
export class Machine {
  readonly id: string;
  readonly postgres: Postgres;
  readonly rng: Rng;
  readonly clockOffsetUs: number;
  readonly clockPpm: number;
  readonly watchdog: FencingWatchdog;
  readonly failsafe: Failsafe;
  /** A witness stores WAL and promises, and runs no PostgreSQL. */
  readonly witness: boolean;
  loop: Loop | null = null;
  /** Identifies the current sidecar process. Events for an earlier one are ignored. */
  boot = 0;
  powered = true;
  /** The state file; null before the first start. */
  disk: Durable | null = null;
  /** The state file write in progress. It may or may not survive a crash. */
  writing: Durable | null = null;
  incarnations = 0;
  stateTorn = false;
  /** Why the sidecar refuses to start without operator intervention. */
  refused: string | null = null;
  /** Whether the machine has suffered permanent damage. */
  damaged = false;
  /** The location of the state directory. Only a node that was moved has one. */
  location: string | null = null;
  /** The host from which the node was moved, where its server may still be running. */
  formerHost: Machine | null = null;
  /** This former host's primary kept running after it was copied. */
  hasOutlivedCopyAsPrimary = false;
  /** The positions file, which is written up to a second late. */
  storedPositions = { incarnation: "", known: NO_KNOWN_POSITIONS };
  private isStoringPositions = false;
  snapshot: { readonly disk: Durable; readonly flushed: Tip; readonly positions: Machine["storedPositions"] } | null =
    null;
  /** The promise that was lost, if the machine was restored from a snapshot. */
  lostPromise: PromiseRecord | null = null;
  /** WAL destroyed by a fault that the policy does not tolerate. */
  readonly destroyedWal: { readonly incarnation: string; readonly tip: Tip }[] = [];
  /** WAL that this machine had flushed when it swapped in restored data. */
  readonly walBeforeRestores: { readonly incarnation: string; readonly tip: Tip }[] = [];
  /** Whether the sidecar exited for a planned restart and left PostgreSQL running. */
  isPlannedRestart = false;
  /** The facts from which this sidecar took over a primary, if it did not inspect the server first. */
  recordedPrimary: RecordedPrimary | undefined;
  publishedUs = 0;
  /** When the sidecar last started. */
  startedUs = 0;
  downUntilUs = 0;
  stateFileHangsUntilUs = 0;
  diskHangsUntilUs = 0;
  /** More severe than `diskHangsUntilUs`: PostgreSQL operations block, and killed processes do not exit. */
  storageHangsUntilUs = 0;
  diskFailsUntilUs = 0;
  /** PostgreSQL does not start, and the sidecar cannot read its position. */
  startFailsUntilUs = 0;
  slowUntilUs = 0;
  slowFactor = 1;
  /** The sidecar crashes mid-step after this many more effects. Negative means never. */
  effectsLeft = -1;
  dieAtEffect: () => void = () => {};
  /** The whole machine, including its watchdog, is frozen until this time. */
  frozenUntilUs = 0;
  /**
   * The clock's offset from true time, excluding drift, is its jumps minus the time lost in suspensions (`laggedUs`).
   */
  private jumpedUs = 0;
  private laggedUs = 0;
  private asleepUntilUs = 0;
  private asleep: (() => void)[] = [];

  constructor(
    readonly world: World,
    readonly index: number,
  ) {
    this.id = `n${index + 1}`;
    this.rng = world.rng(`machine ${index}`);
    const { clockDriftPpm } = world.config;
    this.clockPpm = this.rng.between(0, 2 * clockDriftPpm) - clockDriftPpm;
    this.clockOffsetUs = this.rng.between(1_000_000, 1_000_000_000);
    this.witness = (world.config.witnesses & (1 << index)) !== 0;
    this.postgres = new Postgres(this);
    this.watchdog = new FencingWatchdog(this);
    this.failsafe = new Failsafe(this);
  }

  durable(): Durable {
    if (this.loop !== null) return this.loop.state.durable;
    if (this.disk === null) throw new Error(`${this.id} has no state file yet`);
    return this.disk;
  }

  /** The timings of a sidecar that starts now. */
  timings(): Timings {
    const { config, detectMs } = this.world;
    const failsafe = config.failsafe && (config.olderSidecars & (1 << this.index)) === 0;
    const timings = timingsFrom(detectMs, { ...config, failsafe });
    return { ...timings, unsupervisedMs: config.unsupervisedDetects * detectMs || timings.unsupervisedMs };
  }

  /** The machine's monotonic clock. */
  nowMs(): number {
    const { nowUs } = this.world;
    const driftUs = (nowUs * this.clockPpm) / 1_000_000;
    return Math.floor(this.clockOffsetUs + nowUs + driftUs + this.jumpedUs - this.laggedUs) / 1000;
  }

  /** Converts a duration on the machine's clock to true microseconds. */
  realUs(ms: number): number {
    return Math.ceil((ms * 1000) / (1 + this.clockPpm / 1_000_000));
  }

  /** The clock advances during a suspension, but may miss a bounded part of it. */
  suspend(forUs: number): void {
    const { world } = this;
    const before = this.laggedUs;
    if (world.config.clocks === "beyond") this.laggedUs += forUs;
    else this.laggedUs = Math.max(before - forUs, this.rng.below(Math.min(forUs, CLOCK_LAG_MAX_MS * 1000)));
    this.watchdog.lag(this.laggedUs - before);
    this.freeze(forUs);
  }

  /** Converts true microseconds to a duration on the machine's clock. */
  ownMs(us: number): number {
    return (us * (1 + this.clockPpm / 1_000_000)) / 1000;
  }

  /** Resumes all processes when the machine is repaired. */
  thaw(): void {
    this.frozenUntilUs = 0;
    this.watchdog.check();
    this.postgres.thaw();
    this.wakeNow();
  }

  jumpClock(byMs: number): void {
    this.jumpedUs += byMs * 1000;
  }

  /** Whether the sidecar can resolve the addresses of the others. */
  get resolves(): boolean {
    return this.world.network.resolves(this.startedUs);
  }

  /** Freezes the sidecar, PostgreSQL and the watchdog. */
  freeze(forUs: number): void {
    this.frozenUntilUs = Math.max(this.frozenUntilUs, this.world.nowUs + forUs);
    this.pauseSidecar(forUs);
    this.postgres.pause(forUs);
  }

  /** All storage stops responding. The sidecar's event loop continues until it has to write the state file. */
  hangStorage(forUs: number): void {
    this.storageHangsUntilUs = Math.max(this.storageHangsUntilUs, this.world.nowUs + forUs);
    this.diskHangsUntilUs = Math.max(this.diskHangsUntilUs, this.storageHangsUntilUs);
    this.postgres.probes.faultStarted();
  }

  get isSidecarPaused(): boolean {
    return this.world.nowUs < this.asleepUntilUs;
  }

  slow(us: number): number {
    return this.world.nowUs < this.slowUntilUs ? us * this.slowFactor : us;
  }

  deliver(event: Event): void {
    const { loop } = this;
    if (loop === null) return;
    loop.deliver(event);
    this.afterEvent();
  }

  /** Called after every event that the loop has handled. */
  afterEvent(): void {
    markLeasesHeld(this);
    markSettings(this);
    this.world.checkerOf(this).check(this);
    this.world.settings.afterEvent(this);
    this.storePositions();
  }

  private storePositions(): void {
    if (this.isStoringPositions || this.loop?.state.volatile.postgres.known === this.storedPositions.known) return;
    this.isStoringPositions = true;
    this.world.after(1_000_000 - (this.world.nowUs % 1_000_000), () => {
      this.isStoringPositions = false;
      if (this.loop === null) return;
      const { durable, volatile } = this.loop.state;
      this.storedPositions = { incarnation: durable.incarnation, known: volatile.postgres.known };
    });
  }

  /** Runs now, or when the frozen sidecar resumes and handles its whole backlog at once. */
  whenAwake(run: () => void): void {
    if (this.world.nowUs < this.asleepUntilUs) this.asleep.push(run);
    else run();
  }

  pauseSidecar(forUs: number): void {
    const { world } = this;
    this.asleepUntilUs = Math.max(this.asleepUntilUs, world.nowUs + forUs);
    world.after(forUs, () => this.wake());
  }

  private wake(): void {
    if (this.world.nowUs < this.asleepUntilUs) return;
    const runs = this.asleep;
    this.asleep = [];
    for (const run of runs) run();
  }

  wakeNow(): void {
    this.asleepUntilUs = 0;
    this.wake();
  }

  /**
   * Starts the sidecar. It reattaches to a running PostgreSQL if the core can prove that safe, and kills it otherwise.
   */
  startSidecar(): void {
    const { world, postgres } = this;
    if (this.loop !== null || !this.powered || this.refused !== null) return;
    if (this.stateTorn) {
      this.refused = "the state file is corrupt";
      world.mark("start_refused_torn_state");
      return;
    }
    if (this.disk === null) {
      this.incarnations++;
      this.disk = initialDurable("shop", this.id, `${this.id}${"abcdefgh"[this.incarnations - 1] ?? "z"}`);
    }
    const runningPostgres = inspectRunningPostgres(this);
    this.recordedPrimary =
      runningPostgres?.as.kind === "primary" ? runningPostgres.as.restartRecord?.primary : undefined;
    if (runningPostgres === null) {
      postgres.kill("the sidecar starts");
      this.watchdog.disarm();
      postgres.finishSwap();
    }
    const { hadData: held, bootstrapping, joining, adopting } = this.disk;
    const isKnown = held || bootstrapping !== 0n || joining !== 0n || adopting != null;
    if (postgres.hasData && postgres.unmanagedRole === null && !isKnown) {
      this.refused = "the state file does not account for the data directory";
      world.mark("start_refused_foreign_data");
      return;
    }
    this.boot++;
    this.startedUs = world.nowUs;
    this.effectsLeft = -1;
    const config = {
      self: this.id,
      sidecarStart: `${this.id}.${this.boot}`,
      initial: world.configuredRuleset,
      witness: this.witness,
      hasBackups: world.config.hasBackups && !this.witness,
      ...(world.config.truncatesWal && !this.witness ? { truncatesWal: true } : {}),
      ...(this.location === null ? {} : { location: this.location }),
      timings: this.timings(),
      host: this.id,
      postgresPort: 5432,
      postgresVersion: null,
      dataDir: "data",
      sidecarPid: this.boot,
      // Each start gets a different wall clock, because nothing may depend on it.
      unixOffsetMs: world.config.leases ? this.rng.below(1_000_000_000) : 0,
      admitObservers: world.config.admitObservers,
      observers: world.config.observers,
    };
    const { isIncomplete } = postgres.rewind;
    if (isIncomplete) world.mark("rewind_interrupted");
    const data = {
      present: postgres.hasData,
      previousDataKept: postgres.previousDataKept,
      rewindIncomplete: isIncomplete,
      ...(world.assessments.isActive && !this.witness ? { isAssessed: true } : {}),
      known:
        this.storedPositions.incarnation === this.disk.incarnation ? this.storedPositions.known : NO_KNOWN_POSITIONS,
    };
    const state = initialState(config, this.disk, { ...data, ...unmanagedOn(this) }, this.nowMs());
    world.log(`${this.id} sidecar starts (promise ${this.disk.promise.term})`);
    world.checkerOf(this).started(this);
    world.promises.started(this);
    this.loop = new Loop(state, portsOf(world, this, this.boot), world.recorderOf(state));
    world.streams.started(this);
    this.loop.start(runningPostgres);
    const { leading, following } = this.loop.state.volatile;
    // This must happen before the previous sidecar's watchdog is stopped.
    if (runningPostgres !== null && leading === null && following === null) postgres.kill("not reattached");
    if (leading !== null && world.config.leases)
      world.mark(this.isPlannedRestart ? "leader_adopted_under_a_lease" : "killed_leader_adopted_under_its_lease");
    if (leading !== null && leading.number.subterm > 0) world.mark("leader_adopted_after_a_change");
    this.isPlannedRestart = false;
    scheduleHostProbe(this);
    world.assessments.started(this);
    this.afterEvent();
  }

  /** Ends the sidecar process. A state file write in progress may have reached the disk. */
  endSidecar(): void {
    if (this.loop === null) return;
    this.loop.end();
    this.loop = null;
    this.boot++;
    this.asleep = [];
    this.asleepUntilUs = 0;
    this.effectsLeft = -1;
    if (this.writing !== null) {
      if (this.rng.below(2) === 0) this.reachDisk(this.writing);
      else this.world.mark("state_write_lost");
      this.writing = null;
    }
    this.postgres.sidecarGone();
    this.watchdog.sidecarGone();
    this.failsafe.sidecarGone();
    this.world.streams.ended(this);
  }

  reachDisk(durable: Durable): void {
    this.world.promises.persisted(this, durable);
    this.disk = durable;
  }

  /** The supervisor restarts the sidecar after this delay. */
  restartSidecarAfter(us: number): void {
    const until = this.world.nowUs + us;
    this.downUntilUs = Math.max(this.downUntilUs, until);
    this.world.after(us, () => {
      if (this.world.nowUs >= this.downUntilUs) this.startSidecar();
    });
  }

  crashSidecar(forUs: number): void {
    this.world.log(`${this.id} sidecar dies`);
    this.endSidecar();
    this.restartSidecarAfter(forUs);
  }

  /** A power failure kills the sidecar and PostgreSQL without notifying the others. */
  crashMachine(forUs: number): void {
    const { world } = this;
    world.log(`${this.id} machine dies`);
    this.powered = false;
    this.endSidecar();
    this.postgres.kill("power");
    const until = world.nowUs + forUs;
    this.downUntilUs = Math.max(this.downUntilUs, until);
    world.after(forUs, () => {
      if (world.nowUs < this.downUntilUs) return;
      this.powered = true;
      this.startSidecar();
    });
  }

  /** Takes a snapshot of both the state file and the data, as a hypervisor does. */
  takeSnapshot(): void {
    const { flushed, hasData } = this.postgres;
    if (this.disk?.hadData === true && hasData && flushed !== null)
      this.snapshot = { disk: this.disk, flushed, positions: this.storedPositions };
  }

  powerOn(): void {
    this.downUntilUs = 0;
    this.powered = true;
    this.startSidecar();
  }
}
