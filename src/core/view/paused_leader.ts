/** A pause prevents a change of leader, not the same leader's return (design/requests.md#operator-requests). */

import type { State } from "../state/state.js";
import { type Position, TERM_NONE } from "../wal/position.js";
import { knownLeader } from "./leaders.js";
import { membersWithStatus } from "./membership.js";

/**
 * Whether this node may hold an election during a pause, with itself as the only candidate. A later leader that was
 * established has WAL on a node of every sufficient recruitment, so the check is repeated with the replies.
 */
export function mayReturnAsLeader(state: State, replies: readonly { readonly position: Position }[] = []): boolean {
  const { promotionStarted: term, stoppedTerm } = state.durable;
  if (term === TERM_NONE || term === stoppedTerm || state.volatile.leading?.stage === "established") return false;
  const statuses = membersWithStatus(state).map(([, { status }]) => status);
  const laterTerms = [
    knownLeader(state)?.term ?? TERM_NONE,
    ...statuses.map(({ ledUntil }) => ledUntil),
    ...[state.volatile.postgres, ...statuses, ...replies].map(({ position }) => position.timeline),
  ];
  return laterTerms.every((other) => other <= term);
}
