/**
 * A former primary that alone has logical slots, or unlogged rows from a clean shutdown, is preferred in the next election:
 * design/elections.md#logical-slots-of-a-former-primary
 */

import { lookUp } from "../lookup.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import { memoizeByState } from "../state/memoize.js";
import type { State } from "../state/state.js";
import { membersWithStatus } from "./membership.js";
import { isFresh } from "./peers.js";
import { postgresState } from "./postgres.js";
import { hasVote } from "./self.js";

/** Whether this node has such slots, and could soon lead again. A clone or a rewind changes its timeline. */
export function offersSoleSlots(state: State): boolean {
  const { postgres, leading, following, stopping, progress, stepDownReason, hasLostLease } = state.volatile;
  const term = postgres.takeover?.assessment.soleSlotsTerm;
  if (term === undefined || BigInt(term) !== postgres.position.timeline) return false;
  if (leading !== null || following !== null || stopping || !hasPassed(state, progress.yieldUntilMs)) return false;
  if (!hasVote(state)) return false;
  const server = postgresState(state);
  if (server === "running" && postgres.sql === "accepted" && postgres.finalPosition !== null) return true;
  // After a fault of its own, or with much WAL to replay, the election would probably wait in vain.
  const isIntact = (stepDownReason === null || hasLostLease) && postgres.tail.deferral?.isRecoveryLong !== true;
  return isIntact && (server === "running" || server === "starting" || server === "stopped");
}

/** The reachable member that offers such slots. Once a later timeline exists, they are obsolete. */
export const soleSlotsHolder = memoizeByState((state: State): NodeId | null => {
  const { config, volatile } = state;
  const members = membersWithStatus(state);
  const offering = members.find(([, peer]) => peer.status.offersSoleSlots === true && isFresh(state, peer));
  const holder = offersSoleSlots(state) ? config.self : offering?.[0];
  if (holder === undefined) return null;
  const own = volatile.postgres.position;
  const { timeline } = holder === config.self ? own : (lookUp(volatile.peers, holder)?.status?.position ?? own);
  const positions = [own, ...members.map(([, { status }]) => status.position)];
  return positions.every((position) => position.timeline <= timeline) ? holder : null;
});
