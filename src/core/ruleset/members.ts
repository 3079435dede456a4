/**
 * A wiped node that returns under its old name is a different node (design/invariants.md#h8). The *live*
 * incarnation of a name is the one allowed to stream under it. Its acks never count in a ruleset that lists another
 * incarnation.
 */

import { lookUp } from "../lookup.js";
import type { Incarnation, NodeId, NodeIdentity, Ruleset } from "./ruleset.js";
import { memberAmong } from "./ruleset.js";

export type { NodeIdentity } from "./ruleset.js";

export type LiveIncarnations = Readonly<Record<NodeId, Incarnation>>;

/** The live incarnation of a name: the one that the leader admitted, or else the one in the newest ruleset. */
export function liveIncarnation(
  rulesets: readonly Ruleset[],
  liveIncarnations: LiveIncarnations,
  id: NodeId,
): Incarnation | undefined {
  return lookUp(liveIncarnations, id) ?? memberAmong([...rulesets].reverse(), id)?.incarnation;
}

/**
 * Returns the rulesets, oldest first, with every member renamed that is not the live incarnation of its name. Such a
 * member still counts toward the number of members, but no node can acknowledge for it.
 */
export function withLiveIncarnations(
  rulesets: readonly Ruleset[],
  liveIncarnations: LiveIncarnations = {},
): readonly Ruleset[] {
  const isLive = (id: NodeId, incarnation: Incarnation) =>
    liveIncarnation(rulesets, liveIncarnations, id) === incarnation;
  return rulesets.map((ruleset) =>
    ruleset.members.every((m) => isLive(m.id, m.incarnation))
      ? ruleset
      : {
          ...ruleset,
          members: ruleset.members.map((m) =>
            isLive(m.id, m.incarnation) ? m : { ...m, id: `${m.id}${SUPERSEDED_SEPARATOR}${m.incarnation}` },
          ),
        },
  );
}

/** Cannot occur in a node name. */
const SUPERSEDED_SEPARATOR = "/";

/** Whether `withLiveIncarnations` renamed this member. No node acknowledges for it, so it is not a follower. */
function isSuperseded(id: NodeId): boolean {
  return id.includes(SUPERSEDED_SEPARATOR);
}

/** All members except the leader and superseded incarnations, sorted. */
export function followersOf(rulesets: readonly Ruleset[], leader: NodeId): NodeId[] {
  const ids = new Set<NodeId>();
  for (const { members } of rulesets) for (const { id } of members) if (id !== leader && !isSuperseded(id)) ids.add(id);
  return [...ids].sort();
}

/** Like `followersOf`, with incarnations. Each of these followers gets a replication slot. */
export function followerIdentities(rulesets: readonly Ruleset[], leader: NodeId): NodeIdentity[] {
  const incarnations = new Map(
    rulesets.flatMap(({ members }) => members).map(({ id, incarnation }) => [id, incarnation]),
  );
  return followersOf(rulesets, leader).map((id) => ({ id, incarnation: incarnations.get(id) ?? "" }));
}
