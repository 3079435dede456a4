import type { RestartRecord } from "../../../src/core/messages/postgres_facts.js";
import { buildWatchdogUpdate } from "../../../src/core/sidecar_restart/restart_record.js";
import type { State } from "../../../src/core/state/state.js";
import type { Machine } from "./machine.js";
import type { Rng } from "./prng.js";

/** Time that the watchdog needs to kill PostgreSQL, in microseconds (docs/development/postgres.md#fencing-watchdog). */
const KILL_US = [1_000, 20_000] as const;
/** One in this many restart records is lost, as if the disk were full or the watchdog had been killed too. */
const RECORD_LOST_ODDS = 8;

/**
 * The fencing watchdog (docs/development/leases.md#fencing-watchdog). It kills PostgreSQL if the sidecar is dead or
 * hangs for longer than the lease allows, and leaves a restart record for the next sidecar. The core sets its deadline.
 * After a term ends, it stays armed until PostgreSQL has certainly exited. It freezes with the machine, but not with
 * the sidecar.
 */
export class FencingWatchdog {
  private deadlineUs = Number.POSITIVE_INFINITY;
  /** When the watchdog next checks its deadline. */
  private plannedUs = Number.POSITIVE_INFINITY;
  private left: RestartRecord | null = null;
  private readonly rng: Rng;

  constructor(private readonly machine: Machine) {
    this.rng = machine.world.rng(`fuse ${machine.index}`);
  }

  /** Called after every step of the core, before its effects. */
  update(state: State): void {
    const { world } = this.machine;
    const { leading } = state.volatile;
    const { allowanceMs, left } = buildWatchdogUpdate(state, this.machine.nowMs());
    this.left = left;
    if (!world.config.leases) return;
    if (allowanceMs === null) return;
    const isArmed = leading?.stage === "established";
    this.deadlineUs = isArmed ? world.nowUs + this.machine.realUs(allowanceMs) : Number.POSITIVE_INFINITY;
    this.plan();
  }

  /** Schedules a deadline check, in case the sidecar is dead or hangs and no longer renews it. */
  plan(): void {
    const { world, frozenUntilUs } = this.machine;
    const checkUs = Math.max(this.deadlineUs, frozenUntilUs, world.nowUs);
    // A restarted leader returns to the normal lease, so the new deadline may precede the scheduled check.
    if (this.plannedUs <= checkUs || !Number.isFinite(this.deadlineUs)) return;
    this.plannedUs = checkUs;
    world.after(checkUs - world.nowUs, () => {
      if (this.plannedUs === checkUs) this.plannedUs = Number.POSITIVE_INFINITY;
      this.check();
    });
  }

  check(): void {
    const { world, frozenUntilUs, loop, isSidecarPaused } = this.machine;
    if (!Number.isFinite(this.deadlineUs)) return;
    if (world.nowUs < this.deadlineUs || world.nowUs < frozenUntilUs) return this.plan();
    if (loop === null || isSidecarPaused) this.expire();
  }

  private expire(): void {
    const { machine } = this;
    const { world, postgres } = machine;
    this.deadlineUs = Number.POSITIVE_INFINITY;
    const { epoch } = postgres;
    world.after(machine.rng.between(KILL_US[0], KILL_US[1]), () => {
      // The script lists the processes until none is left, so it also finds those that are orphaned meanwhile.
      if (postgres.running ? postgres.epoch !== epoch : postgres.orphansOf === null) return;
      world.mark("fuse_burnt");
      postgres.kill("fencing watchdog");
    });
  }

  /** Postpones the deadline by the time that the clock missed. */
  lag(us: number): void {
    this.deadlineUs += us;
  }

  /** Called on a planned restart, where the sidecar writes the record itself. */
  detach(left: RestartRecord | null): void {
    this.left = left;
    if (left === null || !this.machine.world.config.leases) return;
    this.deadlineUs = this.machine.world.nowUs + this.machine.realUs(Math.max(0, left.untilMs - this.machine.nowMs()));
    this.plan();
  }

  /** Time until the watchdog expires, or 0 if it is not armed. */
  get remainingUs(): number {
    return Number.isFinite(this.deadlineUs) ? Math.max(0, this.deadlineUs - this.machine.world.nowUs) : 0;
  }

  /** Returns and deletes the restart record, which is valid only once. */
  takeRestartRecord(): RestartRecord | null {
    const { left } = this;
    this.left = null;
    return left === null || this.rng.below(RECORD_LOST_ODDS) === 0 ? null : left;
  }

  /** Disarms the watchdog after a new sidecar has killed the old PostgreSQL. */
  disarm(): void {
    this.deadlineUs = Number.POSITIVE_INFINITY;
  }
}
