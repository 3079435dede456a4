/** Swaps in the directory that a restore has promoted (design/bootstrap.md#restores). */

import type { CopyPromoted } from "../messages/restore.js";
import { abandonRestore, enterStage } from "../operations/restore.js";
import type { RestoreOperation } from "../state/operations.js";
import { STOPPED } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";

/** The coordinator has checked in this step that the restore's term is still this node's promise. */
export function swapPromotedCopy(ctx: StepContext): void {
  const { restore } = ctx.volatile;
  if (restore?.stage !== "promoting" || restore.promoted === null || ctx.postgres.op !== null) return;
  const unfit = describeUnfit(ctx, restore, restore.promoted);
  if (unfit !== null) return abandonRestore(ctx, restore, unfit);
  const { term, request } = restore;
  const { data, position } = ctx.postgres;
  const keepPrevious = data === "absent" ? null : { term, position };
  // After a crash between the swap and its report, the state file must account for the new data.
  if (!ctx.durable.hadData) ctx.persist({ joining: term });
  ctx.operate({ kind: "swap_copy", source: request.source, term, keepPrevious }, term);
  enterStage(ctx, restore, { stage: "swapping", swapStarted: true });
}

/** The next position report records the system identifier in the state file. */
export function onCopySwapped(ctx: StepContext): void {
  ctx.setPostgres({ data: "present", ...STOPPED, flushLsn: null, replayLsn: null });
}

function describeUnfit(ctx: StepContext, { term }: RestoreOperation, promoted: CopyPromoted): string | null {
  const { position, history, systemIdentifier } = promoted;
  if (position.timeline !== term || history.timeline !== term)
    return `the data was promoted to timeline ${position.timeline}, expected ${term}`;
  const expected = ctx.durable.systemIdentifier;
  if (expected !== null && systemIdentifier !== expected)
    return `the data has system identifier ${systemIdentifier}, expected ${expected}`;
  return null;
}
