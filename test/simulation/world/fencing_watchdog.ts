import { isDeepStrictEqual } from "node:util";
import type { RestartRecord } from "../../../src/core/messages/postgres_facts.js";
import { buildWatchdogUpdate, type ExpiryAction } from "../../../src/core/sidecar_restart/restart_record.js";
import type { State } from "../../../src/core/state/state.js";
import type { Machine } from "./machine.js";
import type { Rng } from "./prng.js";

/** Time that the watchdog needs to kill PostgreSQL, in microseconds (design/server.md#fencing-watchdog). */
const KILL_US = [1_000, 20_000] as const;
/** Time that it needs to read a new deadline, or to run again after the machine was frozen. */
const WAKE_US = 1_000;
/** A sidecar that still exists gets this long to enforce the suspension limit itself. */
const LIMIT_GRACE_US = 500_000;
/** One in this many restart records is lost, as if the disk were full or the watchdog had been killed too. */
const RECORD_LOST_ODDS = 8;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * The fencing watchdog (design/leases.md#fencing-watchdog). It suspends or kills PostgreSQL at a deadline that
 * the core sets, resumes it, and leaves a restart record for the next sidecar. After a term ends, it stays armed until
 * PostgreSQL has certainly exited. It freezes with the machine, but not with the sidecar.
 */
export class FencingWatchdog {
  private deadlineUs = NEVER;
  private graceUs = 0;
  private limitUs = 0;
  private onExpiry: ExpiryAction = "fence";
  /** Whether the deadline is that of an established leader. */
  private guardsPrimary = false;
  private mayResume = false;
  /** The end of the suspension that the current deadline has caused. */
  private fenceAtUs: number | null = null;
  /** When the watchdog next checks its deadline. */
  private plannedUs = NEVER;
  private left: RestartRecord | null = null;
  /** Only a proof of this plan postpones the deadline. */
  private planKey: string | null = null;
  private readonly rng: Rng;

  constructor(private readonly machine: Machine) {
    this.rng = machine.world.rng(`fuse ${machine.index}`);
  }

  /** Called after every step of the core, before its effects. */
  update(state: State): void {
    const { machine } = this;
    const { world, postgres, failsafe } = machine;
    const { allowanceMs, graceMs, onExpiry, left, plan } = buildWatchdogUpdate(state, machine.nowMs(), failsafe.proof);
    this.left = withEarlierFacts(left, this.left);
    if (!world.config.leases || machine.witness) return;
    this.planKey = allowanceMs === 0 ? null : (plan?.key ?? null);
    failsafe.update(plan, allowanceMs);
    if (allowanceMs !== 0 || onExpiry !== this.onExpiry) this.fenceAtUs = null;
    this.onExpiry = onExpiry;
    this.graceUs = machine.realUs(graceMs);
    this.limitUs = machine.realUs(state.config.timings.suspendLimitMs);
    this.mayResume = state.volatile.leading?.stage === "established";
    if (!this.mayResume) postgres.suspension.termEnded();
    if (allowanceMs !== null) {
      this.guardsPrimary = this.mayResume;
      this.deadlineUs = world.nowUs + machine.realUs(allowanceMs);
    }
    if (allowanceMs === 0 && (onExpiry === "suspend" || onExpiry === "hold")) this.expire();
    else if (postgres.suspension.isActive) world.after(WAKE_US, () => this.resumeWithLease());
    this.plan();
  }

  private resumeWithLease(): void {
    const { world, postgres, frozenUntilUs } = this.machine;
    if (world.nowUs < frozenUntilUs) world.after(frozenUntilUs - world.nowUs, () => this.resumeWithLease());
    else if (this.mayResume && world.nowUs < this.deadlineUs) postgres.suspension.resume();
  }

  private get dueUs(): number {
    if (this.onExpiry === "ignore") return NEVER;
    return Math.max(this.fenceAtUs ?? this.deadlineUs + this.graceUs, this.machine.frozenUntilUs + WAKE_US);
  }

  /** Schedules a deadline check, in case the sidecar is dead or hangs and no longer renews it. */
  private plan(): void {
    const { world } = this.machine;
    const checkUs = Math.max(this.dueUs, world.nowUs);
    // A restarted leader returns to the normal lease, so the new deadline may precede the scheduled check.
    if (this.plannedUs <= checkUs) return;
    this.plannedUs = checkUs;
    world.after(checkUs - world.nowUs, () => {
      if (this.plannedUs !== checkUs) return;
      this.plannedUs = NEVER;
      this.check();
    });
  }

  check(): void {
    if (this.machine.world.nowUs >= this.dueUs) this.readProof();
    if (this.machine.world.nowUs >= this.dueUs) this.expire();
    this.plan();
  }

  private readProof(): void {
    const { machine } = this;
    const { world, postgres, failsafe } = machine;
    const { proof } = failsafe;
    if (proof === null || proof.key !== this.planKey || postgres.suspension.isActive || !postgres.running) return;
    const untilUs = world.nowUs + machine.realUs(proof.untilMs - machine.nowMs());
    if (untilUs <= this.deadlineUs) return;
    this.deadlineUs = untilUs;
    world.markOnce(postgres.primary === null ? "standby_outlives_its_sidecar" : "primary_outlives_its_sidecar");
  }

  private expire(): void {
    const { world, postgres, loop, isSidecarPaused } = this.machine;
    // The orphans of a postmaster cannot be suspended.
    if (this.onExpiry === "fence" || !postgres.running || world.nowUs >= (this.fenceAtUs ?? NEVER)) return this.fence();
    if (loop === null || isSidecarPaused) world.mark(`watchdog_expired ${this.onExpiry}`);
    postgres.suspension.begin();
    const limitUs = this.onExpiry === "hold" ? NEVER : this.limitUs;
    this.fenceAtUs ??= world.nowUs + limitUs + (loop === null ? 0 : LIMIT_GRACE_US);
  }

  private fence(): void {
    const { world, postgres, powered } = this.machine;
    this.disarm();
    if (!this.guardsPrimary && (!powered || postgres.unmanagedRole !== null)) return;
    const { epoch } = postgres;
    world.after(this.rng.between(KILL_US[0], KILL_US[1]), () => {
      // The script lists the processes until none is left, so it also finds those that are orphaned meanwhile.
      if (postgres.running ? postgres.epoch !== epoch : postgres.orphansOf === null) return;
      world.mark("fuse_burnt");
      postgres.kill("fencing watchdog");
    });
  }

  /** Postpones the deadline by the time that the clock missed. */
  lag(us: number): void {
    this.deadlineUs += us;
    this.plan();
  }

  /** Without a sidecar, every action ends in fencing. Only a server that the next one can take over is suspended. */
  sidecarGone(): void {
    if (this.onExpiry === "ignore") this.deadlineUs = this.machine.world.nowUs + this.limitUs;
    const suspends = (this.onExpiry === "suspend" || this.onExpiry === "hold") && this.left?.primary !== undefined;
    if (!suspends || this.onExpiry === "hold") this.fenceAtUs = null;
    if (this.onExpiry === "hold") this.limitUs *= 10;
    this.onExpiry = suspends ? "suspend" : "fence";
    this.graceUs = 0;
    this.plan();
  }

  /** Called on a planned restart, where the sidecar writes the record itself. */
  detach(left: RestartRecord | null, backWithinMs: number): void {
    const { machine } = this;
    this.left = left;
    if (!machine.world.config.leases) return;
    this.resumeWithLease();
    this.onExpiry = "fence";
    if (left === null && this.guardsPrimary) return;
    const withinMs = left === null ? backWithinMs : Math.max(0, left.untilMs - machine.nowMs());
    this.deadlineUs = machine.world.nowUs + machine.realUs(withinMs);
  }

  /** Time until a leader's deadline, or 0 if there is none. */
  get remainingUs(): number {
    const isArmed = this.guardsPrimary && this.deadlineUs !== NEVER;
    return isArmed ? Math.max(0, this.deadlineUs - this.machine.world.nowUs) : 0;
  }

  /** Returns and deletes the restart record, which is valid only once. */
  takeRestartRecord(): RestartRecord | null {
    const { left } = this;
    this.left = null;
    if (left === null || this.machine.world.network.faultsDisabled) return left;
    return this.rng.below(RECORD_LOST_ODDS) === 0 ? null : left;
  }

  /** Called when the guarded PostgreSQL is killed. */
  disarm(): void {
    this.deadlineUs = NEVER;
    this.fenceAtUs = null;
    this.mayResume = false;
  }
}

/** The adapter does not send the facts again if only the quorum LSN has changed. */
function withEarlierFacts(next: RestartRecord | null, last: RestartRecord | null): RestartRecord | null {
  if (next?.primary === undefined || last?.primary === undefined) return next;
  const [is, was] = [next.primary, last.primary];
  const isSame = is.rulesets === was.rulesets && is.syncStandbyNames === was.syncStandbyNames;
  return isSame && is.invited === was.invited && isDeepStrictEqual(is.replicationLease, was.replicationLease)
    ? { ...next, primary: was }
    : next;
}
