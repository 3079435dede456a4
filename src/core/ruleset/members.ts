/**
 * A wiped node that comes back under its name is another node (docs/development/protocol.md#h8). The *live* incarnation of a name
 * is the one that may stream under it. Its copy never counts in a ruleset that names another incarnation.
 */

import { lookUp } from "../look_up.js";
import type { Incarnation, NodeId, NodeIdentity, Ruleset } from "./ruleset.js";
import { memberAmong } from "./ruleset.js";

export type { NodeIdentity } from "./ruleset.js";

export type LiveIncarnations = Readonly<Record<NodeId, Incarnation>>;

/** The live incarnation of a name: the one that the leader let in, else the one that the newest ruleset names. */
export function liveIncarnation(
  rulesets: readonly Ruleset[],
  liveIncarnations: LiveIncarnations,
  id: NodeId,
): Incarnation | undefined {
  return lookUp(liveIncarnations, id) ?? memberAmong([...rulesets].reverse(), id)?.incarnation;
}

/**
 * The rulesets, oldest first, with each member renamed that is not the live incarnation of its name. Such a member
 * still counts for the size of its cohort, and no node can hold a copy for it.
 */
export function withLiveIncarnations(
  rulesets: readonly Ruleset[],
  liveIncarnations: LiveIncarnations = {},
): readonly Ruleset[] {
  const isLive = (id: NodeId, incarnation: Incarnation) =>
    liveIncarnation(rulesets, liveIncarnations, id) === incarnation;
  return rulesets.map((ruleset) =>
    ruleset.cohort.every((m) => isLive(m.id, m.incarnation))
      ? ruleset
      : {
          ...ruleset,
          cohort: ruleset.cohort.map((m) =>
            isLive(m.id, m.incarnation) ? m : { ...m, id: `${m.id}${GONE}${m.incarnation}` },
          ),
        },
  );
}

/** No name of a node contains it. */
const GONE = "/";

/** Whether `withLiveIncarnations` renamed this member: no node holds a copy for it, so it is no follower. */
function isGone(id: NodeId): boolean {
  return id.includes(GONE);
}

/** All members but the leader, and but those whose name another incarnation now has; sorted. */
export function followersOf(rulesets: readonly Ruleset[], leader: NodeId): NodeId[] {
  const ids = new Set<NodeId>();
  for (const { cohort } of rulesets) for (const { id } of cohort) if (id !== leader && !isGone(id)) ids.add(id);
  return [...ids].sort();
}

/** The same with their incarnations: each gets a slot. */
export function followerIdentities(rulesets: readonly Ruleset[], leader: NodeId): NodeIdentity[] {
  const incarnations = new Map(
    rulesets.flatMap(({ cohort }) => cohort).map(({ id, incarnation }) => [id, incarnation]),
  );
  return followersOf(rulesets, leader).map((id) => ({ id, incarnation: incarnations.get(id) ?? "" }));
}
