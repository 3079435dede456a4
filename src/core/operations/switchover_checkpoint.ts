/**
 * A former primary replays all WAL since its last checkpoint, so a requested switchover begins with one, while clients
 * are still served. Nothing depends on it. It may take as long as the request has left, and that time is added to the
 * deadline: design/requests.md#switchover
 */

import type { OpId } from "../messages/postgres.js";
import { hasPassed } from "../state/clock.js";
import type { LeaderTransfer } from "../state/operations.js";
import type { StepContext } from "../state/step_context.js";
import { pathFailures } from "../view/client_path.js";
import { PROBE_KINDS } from "../view/health.js";
import { isSuspended } from "../view/leadership.js";

/** Returns whether the switchover has to wait. */
export function beginCheckpoint(ctx: StepContext, transfer: LeaderTransfer): boolean {
  if (transfer.checkpoint !== undefined || transfer.firstPauseRequestedMs !== undefined) return false;
  const pacedMs = transfer.untilMs - ctx.nowMs;
  if (pacedMs <= 0 || isSick(ctx)) return false;
  const op = ctx.background({ kind: "checkpoint", purpose: { kind: "switchover", pacedMs } });
  ctx.set({ leaderTransfer: { ...transfer, checkpoint: { op, sinceMs: ctx.nowMs }, waitsFor: "a checkpoint" } });
  return true;
}

/** Returns the request as it continues, or null while it waits for its checkpoint. */
export function afterCheckpoint(ctx: StepContext, transfer: LeaderTransfer): LeaderTransfer | null {
  const { checkpoint } = transfer;
  if (typeof checkpoint !== "object") return transfer;
  return ctx.nowMs < transfer.untilMs && !isSick(ctx) ? null : endCheckpoint(ctx, transfer, checkpoint.sinceMs);
}

export function onSwitchoverCheckpointed(ctx: StepContext, op: OpId): void {
  const transfer = ctx.volatile.leaderTransfer;
  if (typeof transfer?.checkpoint === "object" && transfer.checkpoint.op === op)
    endCheckpoint(ctx, transfer, transfer.checkpoint.sinceMs);
}

function endCheckpoint(ctx: StepContext, transfer: LeaderTransfer, sinceMs: number): LeaderTransfer {
  const tookMs = ctx.nowMs - sinceMs;
  const leaderTransfer = {
    ...transfer,
    checkpoint: "ended",
    untilMs: transfer.untilMs + tookMs,
    waitsFor: "",
  } as const;
  ctx.set({ leaderTransfer });
  const { restart } = ctx.volatile;
  if (restart?.stage === "handing_over") ctx.set({ restart: { ...restart, untilMs: restart.untilMs + tookMs } });
  return leaderTransfer;
}

/** Whether clients may be waiting already, or further writes could do harm. */
function isSick(ctx: StepContext): boolean {
  const { unresponsiveSinceMs, walWaitingSinceMs, probes } = ctx.volatile.progress;
  const stalls = [unresponsiveSinceMs, walWaitingSinceMs, ...PROBE_KINDS.map((kind) => probes[kind]?.sinceMs ?? null)];
  return (
    stalls.some((sinceMs) => sinceMs !== null && hasPassed(ctx, sinceMs, ctx.config.timings.detectMs)) ||
    PROBE_KINDS.some((kind) => probes[kind]?.error != null) ||
    pathFailures(ctx.state()).some(({ node }) => node === ctx.self) ||
    ctx.postgres.room?.lacking === true ||
    isSuspended(ctx)
  );
}
