/**
 * A former primary replays all WAL since its last checkpoint, so a requested switchover begins with one, while clients
 * are still served. Nothing depends on it. It may take as long as the request has left, and that time is added to the
 * deadline: design/requests.md#switchover
 */

import { LAG_CAUGHT_UP_BYTES } from "../limits.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { OpId } from "../messages/postgres.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { LeaderTransfer } from "../state/operations.js";
import type { StepContext } from "../state/step_context.js";
import { pathFailures } from "../view/client_path.js";
import { PROBE_KINDS } from "../view/health.js";
import { isSuspended } from "../view/leadership.js";

/** Four WAL segments of the default size. This bounds the WAL that the target replays while clients wait. */
const CHECKPOINT_LAG_MAX_BYTES = 64n << 20n;

/** Returns whether the switchover has to wait. */
export function beginCheckpoint(ctx: StepContext, { flushLsn }: Leading, transfer: LeaderTransfer): boolean {
  if (transfer.checkpoint !== undefined || transfer.firstPauseRequestedMs !== undefined) return false;
  const pacedMs = transfer.untilMs - ctx.nowMs;
  if (pacedMs <= 0 || isSick(ctx)) return false;
  const op = ctx.background({ kind: "checkpoint", purpose: { kind: "switchover", pacedMs } });
  const checkpoint = { op, sinceMs: ctx.nowMs };
  ctx.set({ leaderTransfer: { ...transfer, checkpoint, checkpointLsn: flushLsn, waitsFor: "a checkpoint" } });
  return true;
}

/**
 * Whether a follower's replay has stood still since the checkpoint began, as it does behind a conflicting query. The
 * checkpoint skips the rest of a WAL segment, which then counts as lag. Waiting would not reduce it, whereas the
 * election ends the query.
 */
export function lagsOnlyByCheckpoint(ctx: StepContext, { flushLsn, replayLsn }: NodeStatus): boolean {
  const start = ctx.volatile.leaderTransfer?.checkpointLsn;
  if (start === undefined || flushLsn === null || replayLsn === null) return false;
  const distance = replayLsn > start ? replayLsn - start : start - replayLsn;
  return distance <= LAG_CAUGHT_UP_BYTES && flushLsn - replayLsn <= CHECKPOINT_LAG_MAX_BYTES;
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
