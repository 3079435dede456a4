import type { MemberOrder, RulesOrder } from "../../src/core/messages/operators.js";
import type { Policy } from "../../src/core/ruleset/policy.js";
import type { Ruleset } from "../../src/core/ruleset/ruleset.js";
import type { State } from "../../src/core/state/state.js";

/** The target of a ruleset change. Null fields stay unchanged. */
export interface Wish {
  readonly policy: Policy | null;
  readonly cohort: readonly WishedMember[] | null;
}

export interface WishedMember extends MemberOrder {
  /** Whether a wiped member rejoins under its new incarnation. */
  readonly again: boolean;
}

/** The ruleset that this node reports in its status. */
export function rulesShown({ volatile }: State): Ruleset | undefined {
  const own = volatile.leading?.ruleset;
  return own ?? volatile.postgres.rulesets.findLast(({ ruleset }) => ruleset !== null)?.ruleset ?? undefined;
}

/** Builds the request that an operator would send, given the current ruleset in `quorate status`. */
export function orderFor(now: Ruleset | undefined, { policy, cohort }: Wish): Omit<RulesOrder, "waitMs" | "cause"> {
  const present = now?.cohort.map(({ id }) => id) ?? [];
  const wanted = cohort ?? [];
  const ids = wanted.map(({ id }) => id);
  return {
    policy,
    join: wanted.filter(({ id, again }) => again || !present.includes(id)).map(({ id }) => id),
    remove: cohort === null ? [] : present.filter((id) => !ids.includes(id)),
    members: wanted
      .filter(({ labels, eligible, priority }) => labels !== null || eligible !== null || priority !== null)
      .map(({ id, labels, eligible, priority }) => ({ id, labels, eligible, priority })),
    dryRun: false,
  };
}
