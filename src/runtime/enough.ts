/** Computes, for status output, which nodes the cluster is waiting for and which failures it can tolerate. */
import type { Blocked } from "../core/messages/nodes.js";
import { kindsOf, setsThatPass } from "../core/quorum/alike.js";
import { satisfiedAll } from "../core/quorum/policy.js";
import { missingFor, sufficesForAny } from "../core/quorum/sufficiency.js";
import type { InForce } from "../core/ruleset/in_force.js";
import { followersOf } from "../core/ruleset/members.js";
import type { NodeId, Ruleset } from "../core/ruleset/ruleset.js";

export interface EnoughOptions {
  readonly blocked: Blocked;
  /** Undefined before bootstrap. */
  readonly rules: InForce | undefined;
  readonly leader: NodeId | null;
  /** The nodes whose acknowledgements and votes currently count. */
  readonly there: ReadonlySet<NodeId>;
}

/** Returns the minimal sets of nodes whose return would unblock the cluster. Empty if it is not waiting for nodes. */
export function enoughToGoOn({ blocked, rules, leader, there }: EnoughOptions): NodeId[][] {
  if (rules === undefined) return blocked.missing.length === 0 ? [] : [[...blocked.missing]];
  if (blocked.code === "not_enough") return missingFor(rules.all, there);
  if (blocked.code !== "no_quorum" || leader === null) return [];
  const connected = new Set([leader, ...there]);
  const absent = followersOf(rules.rulesInForce, leader).filter((id) => !connected.has(id));
  return setsThatPass("smallest", kindsOf(rules.rulesInForce, absent), (more) =>
    satisfiedAll(rules.rulesInForce, leader, new Set([...connected, ...more])),
  );
}

/**
 * Returns the maximal sets of followers that the leader can lose without losing its quorum or delaying commits.
 * @param full nodes that are out of disk space; see `survivable`.
 */
export function spareFollowers(
  rules: InForce,
  leader: NodeId,
  alive: readonly NodeId[],
  full: ReadonlySet<NodeId> = NONE,
): NodeId[][] {
  const followers = alive.filter((id) => id !== leader);
  const useful = followers.filter((id) => !full.has(id));
  const sets = setsThatPass("largest", kindsOf(rules.rulesInForce, useful), (lost) =>
    satisfiedAll(rules.rulesInForce, leader, new Set([leader, ...useful.filter((id) => !lost.includes(id))])),
  );
  return withThose(sets, followers, full);
}

/**
 * Returns the maximal sets of nodes that the cluster can lose and still recover automatically.
 * @param alive the members that vote and have all writes.
 * @param stays true for a node that no other node would replace.
 * @param full nodes that are out of disk space. Their writes can fail at any time, so they do not count toward a quorum
 * and can be lost in addition to any set.
 */
export function survivable(
  rulesets: readonly Ruleset[],
  alive: readonly NodeId[],
  stays: (id: NodeId) => boolean,
  full: ReadonlySet<NodeId> = NONE,
): NodeId[][] {
  const useful = alive.filter((id) => !full.has(id));
  const mayGo = alive.filter((id) => !stays(id));
  const sets = setsThatPass(
    "largest",
    kindsOf(
      rulesets,
      useful.filter((id) => !stays(id)),
    ),
    (lost) => sufficesForAny(rulesets, new Set(useful.filter((id) => !lost.includes(id)))),
  );
  return withThose(sets, mayGo, full);
}

const NONE: ReadonlySet<NodeId> = new Set();

function withThose(sets: readonly NodeId[][], mayGo: readonly NodeId[], full: ReadonlySet<NodeId>): NodeId[][] {
  const more = mayGo.filter((id) => full.has(id));
  return sets.map((set) => [...set, ...more].sort()).filter((set) => set.length > 0);
}
