/** The vote that a node keeps while it has no data to read it from (design/rejoining.md#votes-during-a-rewind). */

import type { StepContext } from "../state/step_context.js";
import { hasVote } from "../view/self.js";
import type { Position } from "../wal/position.js";

/** A non-voter's position does not bound what it acknowledged. */
export function keepPositionOnlyVote(ctx: StepContext, position: Position): void {
  if (hasVote(ctx)) ctx.persist({ rewindsFrom: position });
}

/** Must precede anything through which this node, or another instance of it, may have acknowledged later WAL. */
export function dropPositionOnlyVote(ctx: StepContext): void {
  if (ctx.durable.rewindsFrom !== undefined) ctx.persist({ rewindsFrom: undefined });
}
