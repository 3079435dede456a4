/**
 * The first checkpoint after a promotion is paced, and can take long. The leader forces it only for a node that
 * needs it, because commits wait behind its writes on a slow disk (design/promotion.md#promotion).
 */

import type { NodeStatus } from "../messages/nodes.js";
import type { OpId } from "../messages/postgres.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import { type StepContext, updateLeading } from "../state/step_context.js";
import { reportsNoSql, reportsRecovery } from "../view/without_sql.js";

export function checkpointIfNeeded(ctx: StepContext, leading: Leading): void {
  const { checkpoint, establishedMs, term } = leading;
  if (checkpoint !== "due" || !hasPassed(ctx, establishedMs ?? ctx.nowMs, ctx.config.timings.checkpointAfterMs)) return;
  if (Object.values(ctx.volatile.peers).some(({ status }) => status !== null && needsCheckpoint(status, leading)))
    updateLeading(ctx, { checkpoint: ctx.background({ kind: "checkpoint", purpose: { kind: "rejoin", term } }) });
}

function needsCheckpoint(status: NodeStatus, { term }: Leading): boolean {
  if (status.role !== "follower" || status.term !== term || status.witness !== undefined) return false;
  // The checkpoint shows that the transaction which blocks hot standby has ended.
  if (reportsNoSql(status) && !reportsRecovery(status)) return true;
  return status.awaitsCheckpoint;
}

/** Other nodes may now rewind from this leader. */
export function onCheckpointed(ctx: StepContext, op: OpId): void {
  const { leading } = ctx.volatile;
  // An earlier checkpoint may belong to another term.
  if (leading?.checkpoint === op) updateLeading(ctx, { checkpoint: "done" });
}
