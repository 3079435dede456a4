import type { FailsafePlan, FailsafeProof, PrimaryPlan } from "../../../src/core/messages/failsafe.js";
import { proveLease, type StampedRecord } from "../../../src/core/term/failsafe_proof.js";
import type { Machine } from "./machine.js";
import type { Rng } from "./prng.js";
import { lsnOf } from "./wal.js";

/** Time until the process has read a plan, or the result of a query. */
const DELAY_US = [100, 3_000] as const;
/** During the faults, one in this many delays lasts up to twice the failure detection timeout. */
const STALL_ODDS = 100;
/** During the faults, the process is lost with one in this many sidecars. */
const LOST_ODDS = 8;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * The failsafe process (design/leases.md#replication-lease). It runs while its sidecar is dead or stalled, and
 * freezes with the machine. It may work by an outdated plan.
 */
export class Failsafe {
  proof: FailsafeProof | null = null;
  private plan: FailsafePlan | null = null;
  private sent: FailsafePlan | null = null;
  private sentAtUs = 0;
  /** When the process starts to renew, unless another update arrives. */
  private lateAtUs = NEVER;
  private plannedUs = NEVER;
  /** The records that too few followers have flushed, oldest first. */
  private records: StampedRecord[] = [];
  private writesInEpoch = -1;
  private readonly rng: Rng;

  constructor(private readonly machine: Machine) {
    this.rng = machine.world.rng(`failsafe ${machine.index}`);
  }

  /** Called with each update of the watchdog. */
  update(plan: FailsafePlan | null, allowanceMs: number | null): void {
    const { machine } = this;
    const { world } = machine;
    if (plan?.key !== this.sent?.key) {
      this.sent = plan;
      this.sentAtUs = Math.max(this.sentAtUs + 1, world.nowUs + this.delayUs());
      world.after(this.sentAtUs - world.nowUs, () => {
        this.plan = plan;
        this.records = [];
      });
    }
    if (plan === null || allowanceMs === null) return;
    const lateInMs = Math.min(plan.silentAfterMs, allowanceMs - plan.lateWithinMs);
    this.lateAtUs = world.nowUs + machine.realUs(Math.max(0, lateInMs));
    this.schedule(this.lateAtUs);
  }

  sidecarGone(): void {
    const { world } = this.machine;
    if (this.sent === null || world.network.faultsDisabled || this.rng.below(LOST_ODDS) !== 0) return;
    world.mark("failsafe_lost");
    this.update(null, null);
  }

  /** The process exits with the postmaster. */
  postgresGone(): void {
    this.update(null, null);
    this.proof = null;
  }

  /** Whether the process acknowledges the WAL of a single remaining member. */
  get acknowledges(): boolean {
    return this.plan?.role === "primary" && this.machine.world.nowUs >= this.machine.frozenUntilUs;
  }

  private delayUs(): number {
    const { world } = this.machine;
    const stalls = !world.network.faultsDisabled && this.rng.below(STALL_ODDS) === 0;
    return stalls ? this.rng.below(world.detectMs * 2000) : this.machine.slow(this.rng.between(...DELAY_US));
  }

  private schedule(atUs: number): void {
    const { world } = this.machine;
    if (this.plannedUs <= atUs) return;
    this.plannedUs = atUs;
    world.after(Math.max(0, atUs - world.nowUs), () => {
      if (this.plannedUs !== atUs) return;
      this.plannedUs = NEVER;
      this.tick();
    });
  }

  private tick(): void {
    const { machine, plan } = this;
    const { world, postgres } = machine;
    if (!machine.powered || (plan ?? this.sent) === null) return;
    const dueUs = Math.max(this.lateAtUs, machine.frozenUntilUs, plan === null ? this.sentAtUs + 1 : 0);
    if (plan === null || world.nowUs < dueUs) return this.schedule(dueUs);
    this.schedule(world.nowUs + machine.realUs(plan.intervalMs));
    if (!postgres.running) return;
    if (plan.role === "primary") return this.write(plan);
    const { key, term, allowanceMs } = plan;
    const stampMs = machine.nowMs();
    if (postgres.isStopped || postgres.replication.followed()?.term !== term) return;
    this.publish({ key, term, stampMs, untilMs: stampMs + allowanceMs, leaseMs: 0, followers: [] });
  }

  /** The session runs one query at a time. */
  private write(plan: PrimaryPlan): void {
    const { machine } = this;
    const { postgres } = machine;
    if (this.writesInEpoch === postgres.epoch) return;
    this.writesInEpoch = postgres.epoch;
    const stampMs = machine.nowMs();
    postgres.later(this.delayUs(), () => {
      if (postgres.primary === null) {
        this.writesInEpoch = -1;
        return;
      }
      postgres.insert(0, null, (tip) => {
        this.writesInEpoch = -1;
        if (this.plan !== plan) return;
        this.records = [...this.records.slice(-7), { stampMs, lsn: BigInt(lsnOf(tip)) }];
        this.sendersChanged();
      });
    });
  }

  /** Stands for the process's polls of the flush positions. */
  sendersChanged(): void {
    const { plan, records } = this;
    const { postgres, world } = this.machine;
    if (plan?.role !== "primary" || records.length === 0) return;
    if (postgres.syncStandbyNames.text !== plan.syncStandbyNames) return;
    const proofs = records.map((record) => proveLease(plan, record, (id) => postgres.replication.flushLsnOf(id)));
    const newest = proofs.findLastIndex((proof) => proof !== null);
    const proof = proofs[newest];
    if (proof == null) return;
    this.records = records.slice(newest + 1);
    world.after(this.delayUs(), () => this.publish(proof));
  }

  private publish(proof: FailsafeProof): void {
    const { machine } = this;
    const { world, boot } = machine;
    if (world.nowUs < machine.frozenUntilUs)
      return void world.after(machine.frozenUntilUs - world.nowUs, () => this.publish(proof));
    if (this.plan?.key !== proof.key || proof.stampMs < (this.proof?.stampMs ?? 0)) return;
    this.proof = proof;
    if (this.plan.role === "standby" || machine.isSidecarPaused || machine.loop === null) return;
    world.markOnce("lease_proven_for_a_sidecar");
    world.after(DELAY_US[0], () => machine.whenAwake(() => machine.boot === boot && machine.deliver({ kind: "tick" })));
  }
}
