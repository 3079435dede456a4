import type { Blocked } from "../core/messages/nodes.js";
import { kindsOf, setsThatPass } from "../core/quorum/alike.js";
import { satisfiedAll } from "../core/quorum/policy.js";
import { missingFor, sufficesForAny } from "../core/quorum/sufficiency.js";
import type { InForce } from "../core/ruleset/in_force.js";
import { followersOf } from "../core/ruleset/members.js";
import type { NodeId, Ruleset } from "../core/ruleset/ruleset.js";

export interface EnoughOptions {
  readonly blocked: Blocked;
  /** Undefined before the cluster exists. */
  readonly rules: InForce | undefined;
  readonly leader: NodeId | null;
  /** The nodes whose copies and votes count now. */
  readonly there: ReadonlySet<NodeId>;
}

/**
 * The smallest sets of nodes that would let the cluster go on if they came back; empty if it does not wait for nodes.
 */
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
 * The largest sets of followers that a leader can lose and keep its quorum: commits do not even wait.
 * @param full nodes without room on their disks, as below.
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
 * The largest sets of nodes that the cluster can lose now and still go on by itself.
 * @param alive the members that vote and have every write.
 * @param stays of a node that no other one replaces.
 * @param full nodes without room on their disks. They may be unable to write at any moment, so they are no help to the
 * others, and can be lost with any set.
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
