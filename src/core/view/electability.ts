/** Whether another node could be elected, and whether it is safe for a node that may lack acknowledged WAL to vote. */

import { lookUp } from "../lookup.js";
import { anySubset, equivalenceClasses } from "../quorum/equivalence_classes.js";
import { revokes, suffices, sufficesForAny } from "../quorum/sufficiency.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { memberOf } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { membersWithStatus, newestTrustedRulesets } from "./membership.js";
import { isFresh } from "./peers.js";

/** Whether a peer reports that it is an established leader. */
export function peersHaveLeader(state: State): boolean {
  const { promise } = state.durable;
  return Object.values(state.volatile.peers).some(
    (peer) => isFresh(state, peer) && peer.status.established && peer.status.term >= promise.term,
  );
}

/**
 * Whether an election could succeed with this node while its other nodes do not intersect every quorum. This node may
 * lack what such a quorum acknowledged. Otherwise withholding its vote protects nothing, and a two-node cluster needs
 * both votes.
 */
export function isVoteUnsafe(state: State): boolean {
  const { config, durable } = state;
  const rules = newestTrustedRulesets(state)?.effectiveRulesets ?? [];
  const voters = membersWithStatus(state).flatMap(([id, peer]) =>
    isFresh(state, peer) && peer.status.voter ? [id] : [],
  );
  const intersectsAllQuorums = (ids: readonly string[]) => rules.every((ruleset) => revokes(ruleset, new Set(ids)));
  // Without a voter from every quorum, newer rulesets cannot be ruled out.
  const isCurrentMember = rules.some((ruleset) => memberOf(ruleset, config.self)?.incarnation === durable.incarnation);
  if (!isCurrentMember || !intersectsAllQuorums(voters)) return true;
  const others = new Set(rules.flatMap(({ members }) => members.map(({ id }) => id)));
  others.delete(config.self);
  return anySubset(
    equivalenceClasses(rules, [...others]),
    (some) => !intersectsAllQuorums(some) && sufficesForAny(rules, new Set([...some, config.self])),
  );
}

/** Whether the reachable nodes could elect a node other than this one. */
export function hasSuccessor(state: State): boolean {
  const { config, volatile } = state;
  const reachable = Object.keys(volatile.peers).filter((id) => isFresh(state, lookUp(volatile.peers, id)));
  const rules = effectiveRulesetsOf(volatile.postgres.rulesets)?.effectiveRulesets ?? [];
  return reachable.some((id) => suffices(rules, new Set([...reachable, config.self]), id));
}

/** Whether this node and the reachable voters could elect one of themselves, if elections are not paused. */
export function canElect(state: State): boolean {
  const rules = newestTrustedRulesets(state)?.effectiveRulesets ?? [];
  const peers = membersWithStatus(state).filter(([, peer]) => isFresh(state, peer) && peer.status.voter);
  const voters = new Set([state.config.self, ...peers.map(([id]) => id)]);
  return !state.durable.pause.paused && sufficesForAny(rules, voters);
}
