/** Detects nodes whose authentication rules differ, so that a failover would change who can connect. */

import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import type { NodeId } from "../ruleset/ruleset.js";

type Reported = Pick<NodeStatus, "node"> & { readonly facts: Pick<NodeStatus["facts"], "hbaDigest" | "identDigest"> };

const LISTS = [
  ["hba", "hbaDigest"],
  ["ident", "identDigest"],
] as const;

/**
 * Compares a node with the leader, or else with the first node that reports a digest. Witnesses, older sidecars and
 * nodes with rules of their own report none.
 */
export function ruleDriftProblems(self: Reported, all: readonly Reported[], leader: NodeId | null): readonly Problem[] {
  return LISTS.flatMap(([list, field]) => {
    const comparable = all.filter(({ facts }) => facts[field] !== undefined);
    const other = comparable.find(({ node }) => node === leader) ?? comparable[0];
    const digest = self.facts[field];
    if (digest === undefined || other === undefined || other.facts[field] === digest) return [];
    return {
      code: `${list}_differs`,
      text: `the lines of postgres.${list} differ from those of ${other.node}, so a failover may change who can connect`,
      next:
        "give all nodes the same lines with quorate config apply; if the difference is intended, set " +
        `nodes.${self.node}.postgres.${list}`,
    };
  });
}
