/** Whether `quorate readmit` may give this node a new incarnation (design/regions.md#returning-nodes). */

import type { NodeStatus } from "../messages/nodes.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { State } from "../state/state.js";
import { isForceRemovedIn, listsMember, membersWithStatus } from "./membership.js";
import { isFresh } from "./peers.js";
import { isRemoved } from "./standing.js";

/** Null unless a reachable, established leader has continued without this incarnation, which can never follow it. */
export function reasonToRenew(state: State): "force_removed" | "followed_removed_node" | null {
  const leaders = membersWithStatus(state).flatMap(([, peer]) =>
    isFresh(state, peer) && peer.status.established ? [peer.status] : [],
  );
  const self = { id: state.config.self, incarnation: state.durable.incarnation };
  const hasRemovedSelf = ({ rulesets }: NodeStatus) => isForceRemovedIn(effectiveRulesetsOf(rulesets), self);
  if (isRemoved(state) && leaders.some(hasRemovedSelf)) return "force_removed";
  return leaders.some((leader) => followedRemovedNode(state, leader)) ? "followed_removed_node" : null;
}

/** Whether this observer or spare node rejects the leader because it followed a force-removed node. */
function followedRemovedNode({ config, durable, volatile: { following } }: State, leader: NodeStatus): boolean {
  const rules = effectiveRulesetsOf(leader.rulesets);
  // Its own WAL may list it as a member, if it joined on the removed side.
  if (rules === undefined || listsMember([rules], config.self, durable.incarnation)) return false;
  const removed = rules.forceRemovedBy?.forceRemoved ?? [];
  // Such a node stops by itself if it has WAL that the forced removal discarded.
  if (durable.forceRemoved === true) return removed.length > 0;
  if (durable.promise.term < leader.term || (following?.leader === leader.node && following.term === leader.term))
    return false;
  return removed.some(({ id }) => id === durable.promise.attempt?.node);
}
