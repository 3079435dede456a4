import type { StepContext } from "../state/step_context.js";
import { TERM_NONE, type Term } from "../wal/position.js";

/**
 * Must precede any vote with WAL that may lack a decided marker which this node wrote up to `term`. Another node may
 * have that marker, so its absence no longer proves the proposal void (design/invariants.md#h15).
 */
export function recordDiscardedWal(ctx: StepContext, term: Term): void {
  if (term > (ctx.durable.discardedTerm ?? TERM_NONE)) ctx.persist({ discardedTerm: term });
}
