/**
 * An independent implementation of the quorum rules (design/elections.md#sufficient-recruitments) that
 * enumerates all members. It shares no code with the core, so it can detect mistakes there.
 */

import { policyText } from "../../../src/core/ruleset/policy.js";
import type { Ruleset, RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { satisfiesPolicy } from "../../unit/core/policy_oracle.js";

/** A leader or candidate. The same ID with a different incarnation is a different node. */
export interface Leader {
  readonly id: string;
  readonly incarnation: string;
}

/**
 * Whether the nodes for which `holds` is true form a quorum for this leader. A leader that is not an eligible member
 * needs the quorum of some eligible member, and does not count itself.
 */
export function hasQuorum(
  ruleset: Ruleset,
  leader: Leader,
  holds: (id: string, incarnation: string) => boolean,
): boolean {
  const own = ruleset.members.find((m) => m.id === leader.id && m.incarnation === leader.incarnation);
  const held = ruleset.members.filter((m) => holds(m.id, m.incarnation) && (own?.eligible === true || m !== own));
  const possibleLeaders = own?.eligible === true ? [own] : ruleset.members.filter((m) => m.eligible);
  return possibleLeaders.some((m) => held.includes(m) && satisfiesPolicy(ruleset.policy, m, held, ruleset.members));
}

/** Whether no member outside `set` can form a quorum from nodes outside `set`. */
export function isRevoked(ruleset: Ruleset, set: ReadonlySet<string>): boolean {
  return !ruleset.members.some((m) => m.eligible && !set.has(m.id) && hasQuorum(ruleset, m, (id) => !set.has(id)));
}

/**
 * The rulesets in effect in a WAL: the last decided one, and all later ones that are not void. `counts` returns whether
 * a marker is durable. The first ruleset counts as decided, and so does that of a forced removal.
 */
export function rulesetsInEffect(
  records: readonly RulesetRecord[],
  counts: (marker: RulesetRecord) => boolean = () => true,
): Ruleset[] {
  let live: { term: bigint; subterm: number; ruleset: Ruleset }[] = [];
  for (const record of records) {
    const { term, subterm } = record.number;
    const at = live.findIndex((l) => l.term === term && l.subterm === subterm);
    if (record.state === "proposed" && record.ruleset !== null) {
      if (at < 0 && record.forceRemoved !== undefined) live = [];
      if (at < 0) live.push({ term, subterm, ruleset: record.ruleset });
    } else if (record.state === "decided") {
      if (at > 0 && counts(record)) live = live.slice(at);
    } else if (record.state === "void")
      // A void record cancels this ruleset and earlier proposals, but not the decided ruleset.
      live = live.filter((l, i) => i === 0 || l.term > term || (l.term === term && l.subterm > subterm));
  }
  return live.map((l) => l.ruleset);
}

/** Returns the same string for rulesets with the same content. */
export function rulesetKey({ policy, members }: Ruleset): string {
  return `${policyText(policy)}: ${members.map((m) => `${m.id}/${m.incarnation}/${m.eligible ? "" : "!"}`).join(" ")}`;
}
