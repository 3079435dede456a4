/**
 * Chooses another way when clones keep failing (design/rejoining.md#repeated-clones). Whatever its source, a
 * clone is validated before the swap.
 */

import { hasCorruptPages } from "../messages/takeover.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { StepContext } from "../state/step_context.js";
import { failuresInLastHour, failuresUnder } from "./clone_retry.js";
import type { Leader } from "./damaged_wal.js";
import { hasUsableData, reachableStatuses } from "./region_clone.js";

/** One failure may be chance, and only the leader's copy is certain to be recent enough. */
const LEADER_ATTEMPTS = 2;

/** The source that has failed least often. Among equals: the regional one, the leader, the follower with the most WAL. */
export function cloneSource(ctx: StepContext, { leader, term }: Leader, regional: NodeId | null): NodeId {
  if (ctx.config.witness === true) return leader;
  const followers = reachableStatuses(ctx)
    .filter((status) => status.streaming && status.term === term && hasUsableData(status))
    .sort((a, b) => Number((b.flushLsn ?? 0n) - (a.flushLsn ?? 0n)))
    .map(({ node }) => node);
  const turns = (id: NodeId) => {
    const failures = failuresUnder(ctx, leader).filter(({ source }) => source === id).length;
    return id === leader ? Math.floor(failures / LEADER_ATTEMPTS) : failures;
  };
  const all = [regional ?? leader, leader, ...followers];
  const corrupt = failuresInLastHour(ctx).flatMap(({ source, sourceIsCorrupt }) => (sourceIsCorrupt ? [source] : []));
  const reported = reachableStatuses(ctx)
    .filter(hasCorruptPages)
    .map(({ node }) => node);
  const intact = all.filter((id) => !corrupt.includes(id) && !reported.includes(id));
  return (intact.length > 0 ? intact : all).reduce((best, id) => (turns(id) < turns(best) ? id : best));
}

/** Not in every attempt, because the clones that were discarded may have come from the backup. */
export function isBackupsTurn(ctx: StepContext, { leader }: Leader): boolean {
  const { length } = failuresUnder(ctx, leader);
  return length > 0 && length % LEADER_ATTEMPTS === 0;
}

/** Whether another source has had its turn too. */
export function clonesKeepFailing(ctx: StepContext, { leader }: Leader): boolean {
  return failuresUnder(ctx, leader).length > LEADER_ATTEMPTS;
}
