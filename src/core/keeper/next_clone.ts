/**
 * When the next clone may begin. Each clone reads all of the leader's data, so failed ones are limited: the pause
 * between two doubles as long as the leader is the same, and there is a limit an hour for all leaders together. The
 * node tries again by itself: an operator only mends the cause, such as disk space, a password or the network.
 */

import { CLONE_PAUSE_MAX_MS, CLONES_FAILED_PER_HOUR_MAX } from "../limits.js";
import type { Term } from "../log/position.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { CloneFailure } from "../state/postgres.js";
import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";

const HOUR_MS = 3_600_000;

/** The failures that still count, with a new one, oldest first. */
export function withFailure(failed: readonly CloneFailure[], now: CloneFailure): readonly CloneFailure[] {
  return [...lastHour(failed, now.atMs), now].slice(-CLONES_FAILED_PER_HOUR_MAX);
}

export function lastHour(failed: readonly CloneFailure[], nowMs: number): readonly CloneFailure[] {
  return failed.filter(({ atMs }) => nowMs - atMs < HOUR_MS);
}

/** When the next clone is due, in ms of this node's clock. */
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

/** What `quorate status` says after a failed clone. */
export function nextCloneText(failed: readonly CloneFailure[], term: Term, retryMs: number, nowMs: number): string {
  const seconds = Math.max(0, Math.ceil((cloneDueMs(failed, term, retryMs) - nowMs) / 1000));
  const count = lastHour(failed, nowMs).length;
  return `${count} of at most ${CLONES_FAILED_PER_HOUR_MAX} clones failed within the hour, the next begins in ${seconds} s`;
}

/**
 * The node to clone: the leader, unless it had corrupt pages within the hour. Then it is the follower that has flushed
 * the most, since its pages may be whole. The clone replaces the data only if it fits into the leader's history, whatever
 * its source is.
 */
export function cloneSource(ctx: StepContext, { leader, term }: Pick<Following, "leader" | "term">): NodeId {
  const { postgres, nowMs, volatile } = ctx;
  const corrupt = new Set(lastHour(postgres.clonesFailed, nowMs).map((failure) => failure.corruptSource));
  if (!corrupt.has(leader)) return leader;
  let best: { readonly id: NodeId; readonly flushed: bigint } | null = null;
  for (const [id, peer] of Object.entries(volatile.peers)) {
    if (id === leader || corrupt.has(id) || !isFresh(ctx.state(), peer)) continue;
    const { streaming, term: followed, flushLsn, witness } = peer.status;
    // A witness has no data to clone.
    if (witness !== undefined || !streaming || followed !== term || flushLsn === null) continue;
    if (best === null || flushLsn > best.flushed) best = { id, flushed: flushLsn };
  }
  return best?.id ?? leader;
}
