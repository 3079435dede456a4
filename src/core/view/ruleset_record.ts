/** A leader whose ruleset records cannot be written: design/elections.md#a-leader-that-cannot-write */

import type { Problem } from "../messages/postgres_facts.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";

/** The proposal of a bootstrap or a forced removal is indispensable, because no earlier WAL has that ruleset. */
export function mayDeferProposal({ stage, recordFailure, request }: Leading): boolean {
  return stage === "writing" && recordFailure !== null && !request.bootstrapping && request.forceRemoved === undefined;
}

/** A ruleset is decided only once a quorum has its proposal (design/invariants.md#i7). */
export function awaitsProposal({ lateProposal, quorumLsn }: Leading): boolean {
  return lateProposal === "due" || (lateProposal !== null && quorumLsn < lateProposal);
}

/** Another term would fail alike, and only a primary allows the repair. */
export function awaitsRepair({ stage, recordFailure }: Leading): boolean {
  return stage === "writing" && recordFailure?.hint != null;
}

export function recordProblems({ volatile: { leading } }: State): readonly Problem[] {
  if (leading?.recordFailure == null) return [];
  const { reason, hint } = leading.recordFailure;
  const effect =
    leading.stage === "writing"
      ? "The leader accepts no clients until a retry succeeds"
      : "Changes of membership, policy and cluster-wide settings wait until a retry succeeds";
  return [
    {
      code: "ruleset_not_written",
      text: `could not write the leader's ruleset record: ${reason}. ${effect}`,
      next: hint ?? "check the PostgreSQL log of this node",
    },
  ];
}
