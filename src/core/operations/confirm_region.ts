/** Validates an operator's request against the guard of restarted regions. */

import type { AdminRefusal } from "../messages/admin_requests.js";
import { blockedByRegion, findUnconfirmedRegion } from "../proposal/restarted_region.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { NodeReply, Proposal } from "../state/election.js";

/** Refuses a request whose election the guard would block, and a confirmation that would not unblock it. */
export function checkRegion(
  self: NodeId,
  proposal: Proposal,
  replies: readonly NodeReply[],
  confirmed?: string,
): AdminRefusal | null {
  const unconfirmed = findUnconfirmedRegion(proposal, replies);
  if (unconfirmed === null)
    return confirmed === undefined
      ? null
      : {
          code: "not_needed",
          reason: `cannot confirm region ${confirmed}: no election is waiting for a confirmation`,
          missing: [],
          nextStep: "check quorate status",
        };
  if (confirmed === undefined) return { ...blockedByRegion(unconfirmed), code: "not_possible" };
  const { region, restarted } = unconfirmed;
  if (confirmed === region && restarted.includes(self)) return null;
  return {
    code: "not_here",
    reason: `cannot confirm region ${confirmed} on ${self}: the election is waiting in region ${region}`,
    missing: [],
    nextStep: `to confirm region ${region}, send the request to ${restarted.join(" or ")} with --node`,
  };
}
