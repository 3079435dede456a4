import type { RestartRecord } from "../../../src/core/messages/postgres_facts.js";
import { fuseWord } from "../../../src/core/sidecar_restart/restart_record.js";
import type { State } from "../../../src/core/state/state.js";
import type { Machine } from "./machine.js";
import type { Rng } from "./prng.js";

/** Time that the fuse needs to end Postgres, in microseconds (docs/development/postgres.md#fencing-watchdog). */
const KILL_US = [1_000, 20_000] as const;
/** One of so many records for the next sidecar is missing: the disk is full, or the fuse was killed as well. */
const RECORD_LOST_ODDS = 8;

/**
 * The fuse (docs/development/protocol.md#fencing-watchdog). It ends Postgres if its sidecar is dead, or hangs for longer than the lease allows, and
 * leaves a record for the next sidecar. The core sets its time. After the end of a term the fuse goes on until Postgres is
 * certainly gone. It freezes with its machine, but not with its sidecar.
 */
export class Fuse {
  private atUs = Number.POSITIVE_INFINITY;
  /** When the fuse checks its time next. */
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
    const { allowanceMs, left } = fuseWord(state, this.machine.nowMs());
    this.left = left;
    if (!world.config.leases) return;
    if (allowanceMs === null) return;
    const counts = leading?.stage === "established";
    this.atUs = counts ? world.nowUs + this.machine.realUs(allowanceMs) : Number.POSITIVE_INFINITY;
    this.plan();
  }

  /** The sidecar is dead or hangs, and no longer renews the fuse. */
  plan(): void {
    const { world, frozenUntilUs } = this.machine;
    const lookUs = Math.max(this.atUs, frozenUntilUs, world.nowUs);
    // A leader that has restarted returns to the ordinary lease, so the new time may be earlier than the planned one.
    if (this.plannedUs <= lookUs || !Number.isFinite(this.atUs)) return;
    this.plannedUs = lookUs;
    world.after(lookUs - world.nowUs, () => {
      if (this.plannedUs === lookUs) this.plannedUs = Number.POSITIVE_INFINITY;
      this.check();
    });
  }

  check(): void {
    const { world, frozenUntilUs, loop, sleeps } = this.machine;
    if (!Number.isFinite(this.atUs)) return;
    if (world.nowUs < this.atUs || world.nowUs < frozenUntilUs) return this.plan();
    if (loop === null || sleeps) this.burn();
  }

  private burn(): void {
    const { machine } = this;
    const { world, postgres } = machine;
    this.atUs = Number.POSITIVE_INFINITY;
    const { epoch } = postgres;
    world.after(machine.rng.between(KILL_US[0], KILL_US[1]), () => {
      if (postgres.epoch !== epoch || (!postgres.running && postgres.orphansOf === null)) return;
      world.mark("fuse_burnt");
      postgres.kill("its fuse");
    });
  }

  /** The clock has missed so much time. */
  lag(us: number): void {
    this.atUs += us;
  }

  /** The sidecar restarts on purpose, and has left the record itself. */
  leave(left: RestartRecord | null): void {
    this.left = left;
    if (left === null || !this.machine.world.config.leases) return;
    this.atUs = this.machine.world.nowUs + this.machine.realUs(Math.max(0, left.untilMs - this.machine.nowMs()));
    this.plan();
  }

  /** Time until it ends Postgres; 0 if it does not run. */
  get leftUs(): number {
    return Number.isFinite(this.atUs) ? Math.max(0, this.atUs - this.machine.world.nowUs) : 0;
  }

  /** Returns the record, and deletes it: it is valid once. */
  take(): RestartRecord | null {
    const { left } = this;
    this.left = null;
    return left === null || this.rng.below(RECORD_LOST_ODDS) === 0 ? null : left;
  }

  /** A new sidecar has ended the old Postgres: the fuse starts afresh. */
  renew(): void {
    this.atUs = Number.POSITIVE_INFINITY;
  }
}
