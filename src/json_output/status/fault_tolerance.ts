/** Computes, for status output, which nodes the cluster is waiting for and which failures it can tolerate. */
import type { Blocked } from "../../core/messages/nodes.js";
import { equivalenceClasses, findExtremalSets } from "../../core/quorum/equivalence_classes.js";
import { satisfiedAll } from "../../core/quorum/policy.js";
import { missingFor, suffices, sufficesForAny } from "../../core/quorum/sufficiency.js";
import type { EffectiveRulesets } from "../../core/ruleset/effective_rulesets.js";
import { followersOf } from "../../core/ruleset/members.js";
import type { NodeId, Ruleset } from "../../core/ruleset/ruleset.js";

export interface RequiredNodesOptions {
  readonly blocked: Blocked;
  /** Undefined before bootstrap. */
  readonly rulesets: EffectiveRulesets | undefined;
  readonly leader: NodeId | null;
  /** The nodes whose acknowledgements and votes currently count. */
  readonly available: ReadonlySet<NodeId>;
}

/** Returns the minimal sets of nodes whose return would unblock the cluster. Empty if it is not waiting for nodes. */
export function nodeSetsToUnblock({ blocked, rulesets, leader, available }: RequiredNodesOptions): NodeId[][] {
  if (rulesets === undefined) return blocked.missing.length === 0 ? [] : [[...blocked.missing]];
  if (blocked.code === "not_enough") return missingFor(rulesets.all, available);
  if (blocked.code === "region_unconfirmed") return blocked.missing.map((id) => [id]);
  if (blocked.code !== "no_quorum" || leader === null) return [];
  const connected = new Set([leader, ...available]);
  const absent = followersOf(rulesets.effectiveRulesets, leader).filter((id) => !connected.has(id));
  return findExtremalSets("smallest", equivalenceClasses(rulesets.effectiveRulesets, absent), (additional) =>
    satisfiedAll(rulesets.effectiveRulesets, leader, new Set([...connected, ...additional])),
  );
}

/**
 * Returns the maximal sets of followers that the leader can lose without losing its quorum or delaying commits.
 * @param diskFull nodes that are out of disk space; see `tolerableFailures`.
 */
export function spareFollowers(
  rulesets: EffectiveRulesets,
  leader: NodeId,
  alive: readonly NodeId[],
  diskFull: ReadonlySet<NodeId> = NONE,
): NodeId[][] {
  const followers = alive.filter((id) => id !== leader);
  const useful = followers.filter((id) => !diskFull.has(id));
  const sets = findExtremalSets("largest", equivalenceClasses(rulesets.effectiveRulesets, useful), (lost) =>
    satisfiedAll(rulesets.effectiveRulesets, leader, new Set([leader, ...useful.filter((id) => !lost.includes(id))])),
  );
  return addDiskFullNodes(sets, followers, diskFull);
}

/**
 * Returns the maximal sets of nodes that the cluster can lose and still recover automatically.
 * @param alive the members that vote and have all writes.
 * @param isIrreplaceable true for a node that no other node would replace.
 * @param diskFull nodes that are out of disk space. Their writes can fail at any time, so they do not count toward a
 * quorum and can be lost in addition to any set.
 * @param succession the leader's loss is tolerated only if a node that is not unfit could take over.
 */
export function tolerableFailures(
  rulesets: readonly Ruleset[],
  alive: readonly NodeId[],
  isIrreplaceable: (id: NodeId) => boolean,
  diskFull: ReadonlySet<NodeId> = NONE,
  { leader, unfit }: { readonly leader: NodeId | null; readonly unfit: ReadonlySet<NodeId> } = {
    leader: null,
    unfit: NONE,
  },
): NodeId[][] {
  const useful = alive.filter((id) => !diskFull.has(id));
  const replaceable = alive.filter((id) => !isIrreplaceable(id));
  const kindOf = (id: NodeId) => (unfit.has(id) ? "unfit" : id === leader && unfit.size > 0 ? "leader" : "fit");
  const classes = ["leader", "fit", "unfit"].flatMap((kind) =>
    equivalenceClasses(
      rulesets,
      useful.filter((id) => !isIrreplaceable(id) && kindOf(id) === kind),
    ),
  );
  const sets = findExtremalSets("largest", classes, (lost) => {
    const left = new Set(useful.filter((id) => !lost.includes(id)));
    if (unfit.size === 0 || left.has(leader ?? "")) return sufficesForAny(rulesets, left);
    return [...left].some((id) => !unfit.has(id) && suffices(rulesets, left, id));
  });
  return addDiskFullNodes(sets, replaceable, diskFull);
}

const NONE: ReadonlySet<NodeId> = new Set();

function addDiskFullNodes(
  sets: readonly NodeId[][],
  replaceable: readonly NodeId[],
  diskFull: ReadonlySet<NodeId>,
): NodeId[][] {
  const additional = replaceable.filter((id) => diskFull.has(id));
  return sets.map((set) => [...set, ...additional].sort()).filter((set) => set.length > 0);
}
