/**
 * Schedules clone retries. Each clone reads all of the leader's data, so failures are rate-limited: the delay doubles
 * within a term, and an hourly limit applies across terms. Retries are automatic; an operator only has to fix the
 * cause, such as disk space, a password or the network.
 */

import { CLONE_PAUSE_MAX_MS, CLONES_FAILED_PER_HOUR_MAX } from "../limits.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { CloneFailure } from "../state/postgres.js";
import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";
import type { Term } from "../wal/position.js";

const HOUR_MS = 3_600_000;

/** Appends a failure to those that still count toward the limit, oldest first. */
export function withFailure(failed: readonly CloneFailure[], latest: CloneFailure): readonly CloneFailure[] {
  return [...failuresInLastHour(failed, latest.atMs), latest].slice(-CLONES_FAILED_PER_HOUR_MAX);
}

export function failuresInLastHour(failed: readonly CloneFailure[], nowMs: number): readonly CloneFailure[] {
  return failed.filter(({ atMs }) => nowMs - atMs < HOUR_MS);
}

/** When the next clone is due, in ms on this node's clock. */
export function cloneDueMs(failed: readonly CloneFailure[], term: Term, retryMs: number): number {
  const last = failed.at(-1);
  if (last === undefined) return 0;
  const underTerm = failed.filter((failure) => failure.term === term).length;
  const pauseMs = underTerm === 0 ? 0 : Math.min(retryMs * 2 ** (underTerm - 1), CLONE_PAUSE_MAX_MS);
  const oldest = failed[failed.length - CLONES_FAILED_PER_HOUR_MAX];
  return Math.max(last.atMs + pauseMs, oldest === undefined ? 0 : oldest.atMs + HOUR_MS);
}

export function isCloneDue({ postgres, nowMs, config }: StepContext, term: Term): boolean {
  return nowMs >= cloneDueMs(postgres.clonesFailed, term, config.timings.retryMs);
}

/** The retry information that `quorate status` shows after a failed clone. */
export function describeCloneRetry(
  failed: readonly CloneFailure[],
  term: Term,
  retryMs: number,
  nowMs: number,
): string {
  const seconds = Math.max(0, Math.ceil((cloneDueMs(failed, term, retryMs) - nowMs) / 1000));
  const count = failuresInLastHour(failed, nowMs).length;
  return `next attempt in ${seconds} s (failed clones in the last hour: ${count}, limit ${CLONES_FAILED_PER_HOUR_MAX})`;
}

/**
 * The node to clone from: the leader, unless a clone found corrupt pages on it within the last hour. In that case it is
 * the follower that has flushed the most WAL, whose pages may be intact. Whatever the source, the clone is swapped in
 * only if it is contained in the leader's history.
 */
export function cloneSource(ctx: StepContext, { leader, term }: Pick<Following, "leader" | "term">): NodeId {
  const { postgres, nowMs, volatile } = ctx;
  const corrupt = new Set(failuresInLastHour(postgres.clonesFailed, nowMs).map((failure) => failure.corruptSource));
  if (!corrupt.has(leader)) return leader;
  let best: { readonly id: NodeId; readonly flushed: bigint } | null = null;
  for (const [id, peer] of Object.entries(volatile.peers)) {
    if (id === leader || corrupt.has(id) || !isFresh(ctx.state(), peer)) continue;
    const { streaming, term: followed, flushLsn, witness, facts } = peer.status;
    // A witness has no data to clone.
    if (witness !== undefined || !streaming || followed !== term || flushLsn === null) continue;
    if (facts.applyDelayMs !== undefined) continue;
    if (best === null || flushLsn > best.flushed) best = { id, flushed: flushLsn };
  }
  return best?.id ?? leader;
}
