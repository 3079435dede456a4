import {
  FLUSH_GRACE_MS,
  PROBE_EVERY_MS,
  PROBE_PENDING_MS,
  type ProbeKind,
  type ProbeResult,
} from "../../../src/core/messages/probes.js";
import { isProbeFailing, probedAs } from "../../../src/core/view/health.js";
import type { Postgres } from "./postgres.js";
import type { Rng } from "./prng.js";
import { sameTip } from "./wal.js";

const REFUSED: ProbeResult = { kind: "failed", error: "could not open file: Permission denied" };
const NO_SHARED_MEMORY: ProbeResult = { kind: "failed", error: "could not open shared memory", needsRestart: true };
const PENDING: ProbeResult = { kind: "pending", ms: PROBE_PENDING_MS };
const OK: ProbeResult = { kind: "ok" };

/** The adapter's health probes. Successful probes change nothing, so they are simulated only during and after a fault. */
export class Probes {
  /** The server refuses new connections until this time. Existing sessions and replication continue. */
  refusesUntilUs = 0;
  /** The start of PostgreSQL whose shared memory was deleted. It refuses new connections too. */
  private epochWithoutMemory = -1;
  private readonly rng: Rng;
  private ticking = false;
  /** For each hanging probe, the boot number of the sidecar that started it. */
  private readonly hanging = new Map<ProbeKind, number>();

  constructor(private readonly postgres: Postgres) {
    this.rng = postgres.machine.world.rng(`probes ${postgres.machine.index}`);
  }

  get refuses(): boolean {
    return this.postgres.machine.world.nowUs < this.refusesUntilUs;
  }

  get hasLostSharedMemory(): boolean {
    return this.postgres.running && this.postgres.epoch === this.epochWithoutMemory;
  }

  get refusesClients(): boolean {
    return this.refuses || this.hasLostSharedMemory;
  }

  loseSharedMemory(): void {
    this.epochWithoutMemory = this.postgres.epoch;
    this.faultStarted();
  }

  /** Called when a fault starts. The probe timer starts at a random phase. */
  faultStarted(): void {
    const { world } = this.postgres.machine;
    if (this.ticking || !world.config.progress) return;
    this.ticking = true;
    world.after(this.rng.below(PROBE_EVERY_MS * 1000), () => this.tick());
  }

  private get diskHangs(): boolean {
    const { world, diskHangsUntilUs } = this.postgres.machine;
    return world.nowUs < diskHangsUntilUs;
  }

  private tick(): void {
    const { machine, pending, flushed } = this.postgres;
    const role = machine.loop === null ? null : probedAs(machine.loop.state);
    const wasFailing = machine.loop !== null && isProbeFailing(machine.loop.state);
    if (role !== null) {
      const login = () => (this.refuses ? REFUSED : this.hasLostSharedMemory ? NO_SHARED_MEMORY : OK);
      this.run("connect", 0, () => (this.postgres.isStopped ? PENDING : login()));
      const hasDemand = role === "standby" || !sameTip(pending, flushed);
      const graceMs = role === "primary" ? FLUSH_GRACE_MS : 0;
      this.run("flush", graceMs, () => (hasDemand && this.diskHangs ? PENDING : OK));
    }
    this.ticking = machine.powered && (this.refusesClients || this.postgres.isStopped || this.diskHangs || wasFailing);
    if (this.ticking) machine.world.after(PROBE_EVERY_MS * 1000, () => this.tick());
  }

  /** Reports the probe's result, repeatedly while it is pending. */
  private run(probe: ProbeKind, afterMs: number, resultNow: () => ProbeResult): void {
    const { postgres } = this;
    const { machine, epoch } = postgres;
    const { boot, world } = machine;
    if (this.hanging.get(probe) === boot) return;
    const finish = () => {
      const result = resultNow();
      const isCurrent = () => machine.boot === boot && postgres.epoch === epoch;
      machine.whenAwake(() => {
        if (isCurrent()) machine.deliver({ kind: "postgres", report: { kind: "probed", probe, result } });
      });
      if (result === PENDING && isCurrent()) world.after(PROBE_PENDING_MS * 1000, finish);
      else if (this.hanging.get(probe) === boot) this.hanging.delete(probe);
    };
    if (resultNow() !== PENDING) return finish();
    this.hanging.set(probe, boot);
    world.after((afterMs + PROBE_PENDING_MS) * 1000, finish);
  }
}
