import type { Member, Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { RulesetTarget } from "../../unit/core/change_request.js";
import { drawEnforceablePolicy, drawPolicy } from "../../unit/core/draw_policy.js";
import type { RULE_KINDS } from "../schedule/action.js";
import { labelsIn, NO_ZONE } from "../schedule/rulesets.js";
import type { Rng } from "./prng.js";

/** Generates a change of policy, labels or priorities. Some of the results are unusable and will be refused. */
export function drawRulesetChange(rng: Rng, now: Ruleset, what: (typeof RULE_KINDS)[number]): RulesetTarget {
  const relabels = what === "labels" || rng.below(3) === 0;
  const members = now.members.map(
    (m): Member => ({
      ...m,
      ...(relabels && rng.below(2) === 0 ? { labels: labelsIn(rng.pick(["a", "b", "c", NO_ZONE])) } : {}),
      ...(what === "priorities" ? { priority: rng.below(3) } : {}),
    }),
  );
  const livable = rng.below(8) === 0 ? drawPolicy(rng, members) : drawEnforceablePolicy(rng, members);
  return {
    policy: what === "any_policy" || relabels ? livable : null,
    targetMembers: members.map(({ id, labels, priority }) => ({
      id,
      again: false,
      labels,
      eligible: null,
      priority: priority ?? null,
    })),
  };
}
