/**
 * Decides whether PostgreSQL must restart to discard a partial record or an empty timeline beyond its final position
 * (design/elections.md#partial-wal-records).
 */

import type { FinalPosition, LocalPostgres } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";
import type { Term } from "../wal/position.js";

/** With one of these problems a running server is not stopped, because it would not start again. */
const CANNOT_START: ReadonlySet<string> = new Set(["would_not_start", "postgres_not_installed"]);

function finalPositionIfRestartable({ finalPosition, problems }: LocalPostgres): FinalPosition | null {
  return problems.some(({ code }) => CANNOT_START.has(code)) ? null : finalPosition;
}

/** Why PostgreSQL must restart before streaming from a history with these timelines; null if it need not. */
export function restartReasonForTimelines({ postgres }: StepContext, timelines: readonly Term[]): string | null {
  const missing =
    finalPositionIfRestartable(postgres)?.emptyTimelines.filter((timeline) => !timelines.includes(timeline)) ?? [];
  return missing.length === 0
    ? null
    : `PostgreSQL may have switched to timeline ${missing.join(" or ")} without receiving a record of it`;
}

/** Why PostgreSQL must restart before this node replies to a recruitment or catches up; null if it need not. */
export function restartReasonForRecruitment(ctx: StepContext): string | null {
  const { pending, catchUp, postgres } = ctx.volatile;
  if (pending === null || postgres.finalPosition?.restarted !== false) return null;
  const { timeline } = catchUp?.request.position ?? postgres.finalPosition.position;
  // A later timeline lacks the rest of the record.
  const mustDiscard = timeline !== postgres.finalPosition.position.timeline;
  if (mustDiscard && finalPositionIfRestartable(postgres)?.partialRecord === true)
    return "a partial WAL record follows the last complete one";
  return catchUp === null ? null : restartReasonForTimelines(ctx, [timeline]);
}
