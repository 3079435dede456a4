/**
 * A follower whose WAL the leader has removed first tries the WAL archive, and clones only if that does not help
 * (design/rejoining.md#rejoining). The interim receiver fetches the WAL, so the rules for streaming apply.
 */

import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { TERM_NONE } from "../wal/position.js";

/** Gives a follower that would now be cloned one more connection, for which `archiveTerm` selects the archive. */
export function tryArchiveFirst(ctx: StepContext, { leader, term }: Following): void {
  const { slotLostInTerm, archiveTerm, rejoinOptions, clone, delay } = ctx.postgres;
  if (slotLostInTerm !== term || archiveTerm === term) return;
  if (rejoinOptions?.hasArchive !== true || clone !== null || delay !== "none") return;
  ctx.setPostgres({ slotLostInTerm: TERM_NONE, archiveTerm: term });
  ctx.logEvent("info", "fetching_wal", `streaming from ${leader} does not start; trying the WAL archive`, { leader });
}
