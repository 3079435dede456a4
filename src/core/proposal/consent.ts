/** An election that only a node with another sort order could win: design/elections.md#sort-order */

import type { Blocked } from "../messages/nodes.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { NodeReply } from "../state/election.js";

export const COLLATION_DIFFERS = "collation_differs";

/** The replies as they count once an operator has permitted these nodes to lead. */
export function withConsent(replies: readonly NodeReply[], permits: (id: NodeId) => boolean = () => true): NodeReply[] {
  return replies.map((reply) => (permits(reply.id) ? { ...reply, needsConsent: false } : reply));
}

/** @param consent how the operator lets the candidate lead. */
export function blockedByCollation(
  candidate: NodeId,
  consent = `run quorate failover --to ${candidate} --allow-unfit`,
): Blocked {
  return {
    code: "collation_differs",
    reason:
      `${candidate} could lead, but its host sorts text differently from the last leader's, so index searches could ` +
      "miss rows, and writes could create duplicate keys",
    missing: [],
    nextStep:
      `bring back a node with the previous operating system. Otherwise stop the applications, ${consent}, and ` +
      "rebuild the indexes as docs/operations/takeover-checks.md describes",
  };
}
