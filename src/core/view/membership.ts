/**
 * Determines which nodes this node trusts (design/membership.md#unknown-nodes). A message from an unknown node
 * changes no promise and affects no election.
 *
 * Members are the nodes, by name and incarnation, in the rulesets in effect in this node's WAL. Because this node may
 * be lagging, it also trusts newer rulesets that a member reports, and their members.
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus, Sender } from "../messages/nodes.js";
import { revokes } from "../quorum/sufficiency.js";
import { type EffectiveRulesets, effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { compareNumbers, type Incarnation, memberOf, type NodeId, type NodeIdentity } from "../ruleset/ruleset.js";
import { sameItems } from "../shallow_equal.js";
import { hasPassed } from "../state/clock.js";
import { memoizeByState } from "../state/memoize.js";
import type { Peer, State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import type { Term } from "../wal/position.js";
import { lacksRemoval } from "./forks.js";
import { isFresh } from "./peers.js";

interface PeerWithStatus extends Peer {
  readonly status: NodeStatus;
}

function hasStatus(peer: Peer): peer is PeerWithStatus {
  return peer.status !== null;
}

interface TrustedMembership {
  /** The rulesets in this node's WAL, and newer ones reported by members. */
  readonly proven: readonly EffectiveRulesets[];
  /** `proven`, plus the rulesets reported by any node while too few members are reachable. */
  readonly rules: readonly EffectiveRulesets[];
  readonly newest: EffectiveRulesets | undefined;
  readonly members: readonly (readonly [NodeId, PeerWithStatus])[];
}

const trustedMembership = memoizeByState((state: State): TrustedMembership => {
  const { config, durable, volatile } = state;
  const { peers } = volatile;
  const startupElapsed = hasPassed(state, volatile.startedMs, config.timings.detectMs);
  const inputs: unknown[] = [volatile.postgres.rulesets, durable.incarnation, startupElapsed];
  const last = membershipCache.get(config);
  // Most steps only advance the time.
  if (
    last?.peers === peers &&
    inputs.every((input, i) => input === last.evaluation.inputs[i]) &&
    last.reporting.every(([, peer], i) => isFresh(state, peer) === last.fresh[i])
  )
    return last.membership;
  const reporting: [NodeId, PeerWithStatus][] = [];
  // A single pass without intermediate arrays, because this runs after most statuses.
  for (const id in peers) {
    const peer = lookUp(peers, id);
    if (peer === undefined || !hasStatus(peer)) continue;
    const { incarnation, rulesets, voter } = peer.status;
    reporting.push([id, peer]);
    inputs.push(id, incarnation, rulesets, voter, startupElapsed && isFresh(state, peer));
  }
  const isSame = last !== undefined && sameItems(last.evaluation.inputs, inputs);
  const evaluation = isSame ? last.evaluation : evaluateMembership(state, reporting, inputs);
  const { proven, rules, newest, memberFlags } = evaluation;
  const membership = { proven, rules, newest, members: reporting.filter((_, i) => memberFlags[i]) };
  const fresh = reporting.map(([, peer]) => isFresh(state, peer));
  membershipCache.set(config, { peers, reporting, fresh, evaluation, membership });
  return membership;
});

interface MembershipEvaluation extends Omit<TrustedMembership, "members"> {
  /**
   * The cache key: all inputs of the evaluation. Statuses change several times a second, but these fields rarely do.
   */
  readonly inputs: readonly unknown[];
  /** For each peer with a status, whether it is a member. */
  readonly memberFlags: readonly boolean[];
}

interface CachedMembership {
  readonly peers: State["volatile"]["peers"];
  readonly reporting: readonly [NodeId, PeerWithStatus][];
  readonly fresh: readonly boolean[];
  readonly evaluation: MembershipEvaluation;
  readonly membership: TrustedMembership;
}

/** The last result of each sidecar. */
const membershipCache = new WeakMap<State["config"], CachedMembership>();

function evaluateMembership(
  state: State,
  reporting: readonly [NodeId, PeerWithStatus][],
  inputs: readonly unknown[],
): MembershipEvaluation {
  const proven = trustedRulesets(state, reporting, (id) => isRoot(state, id));
  const rules = isConclusive(state, proven, reporting) ? proven : trustedRulesets(state, reporting, () => true);
  const memberFlags = reporting.map(([id, { status }]) => isListed(state, rules, id, status.incarnation));
  return { inputs, proven, rules, newest: newestOf(rules), memberFlags };
}

function newestOf(rules: readonly EffectiveRulesets[]): EffectiveRulesets | undefined {
  const [first, ...others] = rules;
  return others.reduce((a, b) => (a && compareNumbers(b.newestNumber, a.newestNumber) > 0 ? b : a), first);
}

/** A node without a ruleset in its WAL starts by trusting the nodes in its configuration. */
function isRoot(state: State, id: NodeId): boolean {
  return effectiveRulesetsOf(state.volatile.postgres.rulesets) === undefined && isConfigured(state, id);
}

/** @param isTrusted selects the nodes that are trusted although they are in no ruleset. */
function trustedRulesets(
  state: State,
  reporting: readonly [NodeId, PeerWithStatus][],
  isTrusted: (id: NodeId) => boolean,
): readonly EffectiveRulesets[] {
  const local = effectiveRulesetsOf(state.volatile.postgres.rulesets);
  const rules = local === undefined ? [] : [local];
  let others = reporting;
  for (let before = -1; before !== others.length;) {
    before = others.length;
    others = others.filter(([id, { status }]) => {
      const isSurvivor = hasReplaced(state, local, status);
      if (!isSurvivor && !isTrusted(id) && !listsMember(rules, id, status.incarnation)) return true;
      const reported = effectiveRulesetsOf(status.rulesets);
      // The removed side may have continued with higher terms (design/regions.md#forks).
      if (lacksRemoval(reported, local?.forceRemovedBy?.forceRemoved)) return false;
      if (
        reported !== undefined &&
        (local === undefined || isSurvivor || compareNumbers(reported.newestNumber, local.newestNumber) > 0)
      )
        rules.push(reported);
      return false;
    });
  }
  return rules;
}

/**
 * Whether this configured data node continues a last copy that has force-removed members. That copy was an observer
 * or has a new incarnation, so no ruleset of this node lists it (design/membership.md#opening-the-last-copy).
 */
function hasReplaced(state: State, local: EffectiveRulesets | undefined, status: NodeStatus): boolean {
  const { node, incarnation, systemIdentifier } = status;
  const reported = effectiveRulesetsOf(status.rulesets);
  if (local === undefined || reported?.forceRemovedBy == null || systemIdentifier !== state.durable.systemIdentifier)
    return false;
  const { initial, observers } = state.config;
  const isDataNode =
    observers.includes(node) || initial.nodes.some(({ id, witness }) => id === node && witness !== true);
  const survivors = reported.forceRemovedBy.ruleset.members;
  return (
    isDataNode &&
    listsMember([reported], node, incarnation) &&
    !survivors.some((member) => listsMember([local], member.id, member.incarnation)) &&
    local.decided.members.some((member) => isForceRemovedIn(reported, member))
  );
}

/**
 * Whether one of the reachable members would have any newer ruleset: a change is decided only by a quorum, and every
 * quorum contains one of them. Otherwise the members may have been replaced while this node was down, and it must not
 * reject their successors. So few members can neither elect a leader nor commit.
 */
function isConclusive(
  state: State,
  rules: readonly EffectiveRulesets[],
  reporting: readonly [NodeId, PeerWithStatus][],
): boolean {
  const { config, durable, volatile } = state;
  if (!hasPassed(state, volatile.startedMs, config.timings.detectMs)) return true;
  const fresh = reporting.filter(([, peer]) => isFresh(state, peer));
  const newest = newestOf(rules);
  if (newest === undefined) return fresh.some(([id]) => isConfigured(state, id));
  const voters = fresh.filter(([, { status }]) => status.voter && status.rulesets.length > 0);
  const informed = new Set(
    [
      [config.self, durable.incarnation] as const,
      ...voters.map(([id, { status }]) => [id, status.incarnation] as const),
    ]
      .filter(([id, incarnation]) => memberOf(newest.decided, id)?.incarnation === incarnation)
      .map(([id]) => id),
  );
  return revokes(newest.decided, informed);
}

export function listsMember(rules: readonly EffectiveRulesets[], id: NodeId, incarnation: Incarnation): boolean {
  return rules.some(({ effectiveRulesets }) =>
    effectiveRulesets.some((ruleset) => memberOf(ruleset, id)?.incarnation === incarnation),
  );
}

function isConfigured(state: State, id: NodeId): boolean {
  return state.config.initial.nodes.some((node) => node.id === id);
}

/** Before the first ruleset, the configuration defines the members and no incarnations are known. */
function isListed(state: State, rules: readonly EffectiveRulesets[], id: NodeId, incarnation: Incarnation): boolean {
  return rules.length === 0 ? isConfigured(state, id) : listsMember(rules, id, incarnation);
}

/** The peers whose statuses count, each with its last status. */
export function membersWithStatus(state: State): TrustedMembership["members"] {
  return trustedMembership(state).members;
}

/** The statuses of the other members that are reachable. */
export function reachableMembers(state: State) {
  return membersWithStatus(state).flatMap(([, peer]) => (isFresh(state, peer) ? [peer.status] : []));
}

/** The other members that report a running PostgreSQL server. */
export function runningMembers(state: State): readonly NodeId[] {
  return membersWithStatus(state).flatMap(([id, peer]) =>
    isFresh(state, peer) && peer.status.postgres === "running" ? [id] : [],
  );
}

/** Whether this node trusts this incarnation of the other node. */
export function isMember(state: State, { node, incarnation }: Pick<Sender, "node" | "incarnation">): boolean {
  return isListed(state, trustedMembership(state).rules, node, incarnation);
}

/**
 * Like `isMember`, using only proven rulesets. For messages with a lasting effect on this node, which are repeated
 * later anyway.
 */
export function isProvenMember(state: State, { node, incarnation }: Pick<Sender, "node" | "incarnation">): boolean {
  return isListed(state, trustedMembership(state).proven, node, incarnation);
}

/**
 * Whether this node accepts the other node as leader of this term. A leader that removes itself continues to lead until
 * the change is durable, and is recognized as the writer of that ruleset.
 */
export function mayLeadTerm(state: State, leader: Pick<Sender, "node" | "incarnation">, term: Term): boolean {
  if (isMember(state, leader)) return true;
  const { following } = state.volatile;
  if (following?.leader === leader.node && following.term === term) return true;
  return trustedMembership(state).rules.some(({ base, pending }) =>
    [base, ...pending].some(({ number, writtenBy }) => number.term === term && writtenBy === leader.node),
  );
}

/**
 * The newest trusted rulesets. They determine who may coordinate, so that nodes do not outbid each other. Never use
 * them to decide which acks count.
 */
export function newestTrustedRulesets(state: State): EffectiveRulesets | undefined {
  return trustedMembership(state).newest;
}

/** All members of the rulesets in effect in this node's WAL, and of newer trusted rulesets. */
export function knownMembers(state: State): readonly NodeIdentity[] {
  const members = trustedMembership(state).rules.flatMap(({ effectiveRulesets }) =>
    effectiveRulesets.flatMap(({ members }) => members),
  );
  const byIdentity = new Map(members.map(({ id, incarnation }) => [`${id} ${incarnation}`, { id, incarnation }]));
  return [...byIdentity.values()];
}

/** Whether the node is in a ruleset in effect or, before the first ruleset, in the configuration. */
export function mayCoordinate(
  state: State,
  id: NodeId,
  incarnation: Incarnation,
  rules = newestTrustedRulesets(state),
): boolean {
  return isListed(state, rules === undefined ? [] : [rules], id, incarnation);
}

/** Whether these rulesets list this incarnation as force-removed. */
export function isForceRemovedIn(rules: EffectiveRulesets | undefined, { id, incarnation }: NodeIdentity): boolean {
  const forceRemoved = rules?.forceRemovedBy?.forceRemoved ?? [];
  return forceRemoved.some((node) => node.id === id && node.incarnation === incarnation);
}

/** Whether this node's WAL lists this incarnation as force-removed. */
export function wasForceRemoved(ctx: StepContext, node: NodeIdentity): boolean {
  return isForceRemovedIn(effectiveRulesetsOf(ctx.postgres.rulesets), node);
}

/** The hint for a force-removed node that is running again. */
export const FORCE_REMOVED_HINT =
  "run quorate readmit, which saves the lost commits, keeps the old data directory and adds the node again";
