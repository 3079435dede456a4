import type { MemberUpdate, RulesetChangeRequest } from "../../../src/core/messages/admin_requests.js";
import type { Policy } from "../../../src/core/ruleset/policy.js";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { State } from "../../../src/core/state/state.js";

/** The target of a ruleset change. Null fields stay unchanged. */
export interface RulesetTarget {
  readonly policy: Policy | null;
  readonly targetMembers: readonly TargetMember[] | null;
}

export interface TargetMember extends MemberUpdate {
  /** Whether a wiped member rejoins under its new incarnation. */
  readonly again: boolean;
}

/** The ruleset that this node reports in its status. */
export function reportedRuleset({ volatile }: State): Ruleset | undefined {
  const leaderRuleset = volatile.leading?.ruleset;
  return leaderRuleset ?? volatile.postgres.rulesets.findLast(({ ruleset }) => ruleset !== null)?.ruleset ?? undefined;
}

/** Builds the request that an operator would send, given the current ruleset in `quorate status`. */
export function buildChangeRequest(
  current: Ruleset | undefined,
  { policy, targetMembers: cohort }: RulesetTarget,
): Omit<RulesetChangeRequest, "waitMs" | "cause"> {
  const present = current?.members.map(({ id }) => id) ?? [];
  const targetMembers = cohort ?? [];
  const ids = targetMembers.map(({ id }) => id);
  return {
    policy,
    join: targetMembers.filter(({ id, again }) => again || !present.includes(id)).map(({ id }) => id),
    remove: cohort === null ? [] : present.filter((id) => !ids.includes(id)),
    members: targetMembers
      .filter(({ labels, eligible, priority }) => labels !== null || eligible !== null || priority !== null)
      .map(({ id, labels, eligible, priority }) => ({ id, labels, eligible, priority })),
    dryRun: false,
  };
}
