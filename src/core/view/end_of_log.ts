/**
 * What Postgres has beyond the position at which it stands still, and whether it has to start again without it
 * (docs/development/protocol.md#partial-wal-records).
 */

import type { Term } from "../log/position.js";
import type { FinalPosition, LocalPostgres } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";

/** With one of these troubles a Postgres that runs is not ended. */
const CANNOT_START: ReadonlySet<string> = new Set(["would_not_start", "postgres_not_installed"]);

function heldBeyond({ finalPosition, troubles }: LocalPostgres): FinalPosition | null {
  return troubles.some(({ code }) => CANNOT_START.has(code)) ? null : finalPosition;
}

/** Why it has to, before it streams from a log that has these timelines; null: it need not. */
export function whyNotTimelines({ postgres }: StepContext, timelines: readonly Term[]): string | null {
  const lacking = heldBeyond(postgres)?.emptyTimelines.filter((timeline) => !timelines.includes(timeline)) ?? [];
  return lacking.length === 0 ? null : `it may have taken over timeline ${lacking.join(" or ")} without a record`;
}

/** Why it has to, before this node answers an election, or catches up for one. */
export function whyNotRecruited(ctx: StepContext): string | null {
  const { pending, catchUp, postgres } = ctx.volatile;
  if (pending === null || postgres.finalPosition?.afresh !== false) return null;
  const { timeline } = catchUp?.request.position ?? postgres.finalPosition.position;
  // An older coordinator would let followers stream from this node before its promotion, and a later timeline lacks the rest
  // of the record.
  const isInTheWay = pending.acceptsUnreplayed === null || timeline !== postgres.finalPosition.position.timeline;
  if (isInTheWay && heldBeyond(postgres)?.partialRecord === true) return "a partial record follows its last whole one";
  return catchUp === null ? null : whyNotTimelines(ctx, [timeline]);
}
