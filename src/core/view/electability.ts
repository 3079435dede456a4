/** Whether another node could be elected, and whether the vote of a node that may lack what it acknowledged could do harm. */

import { lookUp } from "../look_up.js";
import { kindsOf, someSet } from "../quorum/alike.js";
import { revokes, suffices, sufficesForAny } from "../quorum/sufficiency.js";
import { inForce } from "../ruleset/in_force.js";
import { memberOf } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { membersHeard, rulesKnown } from "./membership.js";
import { isFresh } from "./peers.js";

/** By the word of a leader, or of a follower that receives WAL: the leader itself may hear another copy of this node. */
export function isLed(state: State): boolean {
  const { promise } = state.durable;
  return Object.values(state.volatile.peers).some(
    (peer) =>
      isFresh(state, peer) && (peer.status.established || peer.status.streaming) && peer.status.term >= promise.term,
  );
}

/**
 * Whether an election could succeed with this node whose other nodes miss a quorum: what that one acknowledged, this node may
 * lack. If not, a vote taken from it protects nothing, and two nodes need both votes.
 */
export function mayTipElection(state: State): boolean {
  const { config, durable } = state;
  const rules = rulesKnown(state)?.rulesInForce ?? [];
  const voters = membersHeard(state).flatMap(([id, peer]) => (isFresh(state, peer) && peer.status.voter ? [id] : []));
  const reachAll = (ids: readonly string[]) => rules.every((ruleset) => revokes(ruleset, new Set(ids)));
  // Without a voter of each quorum it cannot know that there are no newer rules.
  const isCertain = rules.some((ruleset) => memberOf(ruleset, config.self)?.incarnation === durable.incarnation);
  if (!isCertain || !reachAll(voters)) return true;
  const others = new Set(rules.flatMap(({ cohort }) => cohort.map(({ id }) => id)));
  others.delete(config.self);
  return someSet(
    kindsOf(rules, [...others]),
    (some) => !reachAll(some) && sufficesForAny(rules, new Set([...some, config.self])),
  );
}

/** Whether the nodes that are heard could elect another one than this. */
export function hasSuccessor(state: State): boolean {
  const { config, volatile } = state;
  const heard = Object.keys(volatile.peers).filter((id) => isFresh(state, lookUp(volatile.peers, id)));
  const rules = inForce(volatile.postgres.rulesets)?.rulesInForce ?? [];
  return heard.some((id) => suffices(rules, new Set([...heard, config.self]), id));
}
