import type { OpId, PostgresAction, PostgresReport } from "../../../src/core/messages/postgres.js";
import { formatPosition } from "../../../src/core/wal/position.js";
import type { Postgres } from "./postgres.js";

export interface Queued {
  readonly op: OpId;
  readonly action: PostgresAction;
  readonly boot: number;
}

export type Report = Extract<PostgresReport, { readonly op: OpId }>;
export type WithoutOp<T> = T extends unknown ? Omit<T, "op"> : never;

/** Minimum and maximum, in microseconds. */
export type Range = readonly [number, number];

const STALLED_DETECTS = 4;

export const FOLLOW: Range = [1_000, 8_000];

/** Runs operations sequentially. Each may fail before or after taking effect. */
export abstract class OperationQueue {
  protected queue: Queued[] = [];
  protected current: Queued | null = null;
  /** Operations wait until a server that was taken over from its restart record has been inspected. */
  protected isInspecting = false;

  constructor(protected readonly postgres: Postgres) {}

  protected abstract begin(action: PostgresAction): void;

  protected get world() {
    return this.postgres.machine.world;
  }

  private get hasStandbySession(): boolean {
    return this.postgres.running && this.postgres.primary === null;
  }

  protected next(): void {
    if (this.current !== null || this.isInspecting) return;
    const next = this.queue.shift();
    if (next === undefined) return;
    this.current = next;
    if (next.action.kind === "promote") this.world.checker.promotionsBegun.add(next.action.term);
    this.watchProgress(next, 0);
    if (next.action.kind === "revoke" && this.postgres.probes.refuses && !this.hasStandbySession) {
      this.step(1_000, () => this.fail("PostgreSQL accepts no connections after startup"));
      return;
    }
    const { operationFails, operationSlow, detectMs } = this.world.config;
    const { rng } = this.postgres.machine;
    const calm = this.world.network.faultsDisabled;
    if (!calm && rng.chance(operationFails) && rng.below(2) === 0) {
      this.world.mark(`operation_failed_before ${next.action.kind}`);
      this.step(1_000, () => this.fail("failed before starting"));
      return;
    }
    const slow = !calm && rng.chance(operationSlow) ? rng.below(detectMs * 2000) : 0;
    this.step(slow, () => this.begin(next.action));
  }

  /** Reports an operation that waits for hung storage or a frozen server, as `HangDetector` does. */
  private watchProgress({ op, boot }: Pick<Queued, "op" | "boot">, idleDetects: number): void {
    const { postgres, world } = this;
    this.deadline(world.detectMs * 1000, () => {
      const idle = postgres.isStopped || world.nowUs < postgres.machine.storageHangsUntilUs ? idleDetects + 1 : 0;
      const stalled = idle >= STALLED_DETECTS;
      this.watchProgress({ op, boot }, idle);
      if (stalled !== idleDetects >= STALLED_DETECTS) postgres.report({ kind: "work_observed", op, stalled }, boot);
    });
  }

  /** Schedules the next step of the current operation. It runs only if the sidecar is still alive. */
  protected step(us: number, run: () => void): void {
    const { machine } = this.postgres;
    const stuckUs = Math.max(0, machine.storageHangsUntilUs - this.world.nowUs);
    this.deadline(stuckUs + machine.slow(this.world.isAccelerated ? us / 10 : us), run);
  }

  /** Like `step`, but for a timer, which is not longer on a slow machine. */
  protected deadline(us: number, run: () => void): void {
    const operation = this.current;
    const { machine } = this.postgres;
    this.world.after(us, () => {
      if (operation === null || this.current !== operation || machine.boot !== operation.boot) return;
      machine.whenAwake(() => {
        if (this.current === operation && machine.boot === operation.boot) run();
      });
    });
  }

  protected takeStep(range: Range, run: () => void): void {
    this.step(this.postgres.machine.rng.between(range[0], range[1]), run);
  }

  /** Like `takeStep`, but fails unless PostgreSQL is running. */
  protected running(range: Range, run: () => void): void {
    this.takeStep(range, () => {
      const { postgres } = this;
      if (!postgres.running) return this.fail("PostgreSQL is not running");
      if (postgres.suspension.isActive) {
        const operation = this.current;
        return postgres.suspension.afterwards(() => {
          if (this.current === operation) this.running(range, run);
        });
      }
      const frozenUs = postgres.pausedUntilUs - this.world.nowUs;
      if (frozenUs > 0) this.step(frozenUs, () => (postgres.suspension.isActive ? this.running(range, run) : run()));
      else run();
    });
  }

  protected take(range: Range, run: () => void): void {
    this.postgres.later(this.postgres.machine.rng.between(range[0], range[1]), run);
  }

  protected finish(report: WithoutOp<Report>): void {
    const operation = this.current;
    if (operation === null) return;
    const { rng } = this.postgres.machine;
    const { world } = this;
    if (!world.network.faultsDisabled && rng.chance(world.config.operationFails) && rng.below(2) === 0) {
      world.mark(`operation_failed_after ${operation.action.kind}`);
      return this.fail("the result was lost");
    }
    world.log(`${this.postgres.machine.id} postgres ${describe(operation.action)}${outcome(report)}`);
    this.end(operation, { ...report, op: operation.op } as Report);
  }

  protected fail(reason: string, replicatedFault?: { readonly hint: string }): void {
    const operation = this.current;
    if (operation === null) return;
    this.world.log(`${this.postgres.machine.id} postgres ${describe(operation.action)} FAILED: ${reason}`);
    const data = this.postgres.hasData ? "present" : "absent";
    this.end(operation, {
      kind: "failed",
      op: operation.op,
      reason,
      data,
      ...(replicatedFault && { replicatedFault }),
    });
  }

  protected end(operation: Queued, report: Report): void {
    this.current = null;
    this.postgres.report(report, operation.boot);
    this.next();
  }
}

function describe(action: PostgresAction): string {
  switch (action.kind) {
    case "follow":
    case "clone":
      return `${action.kind} ${action.leader}@${action.term}`;
    case "promote":
      return `promote to ${action.term} with ${action.syncStandbyNames}`;
    case "write_record":
      return `writes ${action.record.state} (${action.record.number.term}, ${action.record.number.subterm})`;
    case "set_client_access":
      return action.open ? "opens client access" : "closes client access";
    case "set_names":
      return `names ${action.syncStandbyNames}`;
    default:
      return action.kind;
  }
}

function outcome(report: WithoutOp<Report>): string {
  if (report.kind === "revoked") return `: position is ${formatPosition(report.position)}`;
  if (report.kind === "record_written") return ` at ${report.lsn}`;
  return "";
}
