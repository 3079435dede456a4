/** The parts of `quorate status` that concern the two sides of a forced removal. */

import type { NodeStatus } from "../core/messages/nodes.js";
import { effectiveRulesetsOf } from "../core/ruleset/effective_rulesets.js";
import { classifyPeer, isForkProblem, removalIn } from "../core/view/forks.js";
import { isForceRemovedIn } from "../core/view/membership.js";
import { formatLsn } from "../core/wal/lsn.js";

/** Absent if no node was ever force-removed. */
export function forcedRemovalJson({ rulesets, branchPoint }: NodeStatus) {
  const removal = removalIn(rulesets, branchPoint ?? null);
  if (removal === null) return {};
  const forced_removal = {
    term: Number(removal.term),
    nodes: removal.removed.map(({ id }) => id),
    branch_timeline: branchPoint === undefined ? null : Number(branchPoint.timeline),
    branch_lsn: branchPoint === undefined ? null : formatLsn(branchPoint.lsn),
  };
  return { forced_removal };
}

/** Whether the node has left the history of `reference`, so that their terms and LSNs cannot be compared. */
export function isOutsideHistory(status: NodeStatus | null, reference: NodeStatus | null): boolean {
  if (status === null || reference === null || status === reference) return false;
  if (!status.voter && status.problems?.some(isForkProblem) === true) return true;
  const removal = removalIn(reference.rulesets, reference.branchPoint ?? null);
  if (removal === null) return false;
  const identity = { id: status.node, incarnation: status.incarnation };
  if (isForceRemovedIn(effectiveRulesetsOf(reference.rulesets), identity)) return true;
  return (classifyPeer(status, removal) ?? "contained") !== "contained";
}
