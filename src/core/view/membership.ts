/**
 * Which nodes this node believes: the members (docs/development/protocol.md#unknown-nodes). A message of any other node, a stranger,
 * moves no promise, and what a stranger tells changes no election.
 *
 * Members are the nodes, by name and incarnation, that the rules in this node's own log name. This node may be behind:
 * so it also believes newer rules if a member tells them, and the nodes that these name.
 */

import type { Term } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { NodeStatus, Sender } from "../messages/nodes.js";
import { revokes } from "../quorum/sufficiency.js";
import { type InForce, inForce } from "../ruleset/in_force.js";
import { compareNumbers, type Incarnation, memberOf, type NodeId, type NodeIdentity } from "../ruleset/ruleset.js";
import { sameItems } from "../same_items.js";
import { hasPassed } from "../state/clock.js";
import { remembered } from "../state/remembered.js";
import type { Peer, State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "./peers.js";

interface Heard extends Peer {
  readonly status: NodeStatus;
}

function hasTold(peer: Peer): peer is Heard {
  return peer.status !== null;
}

interface Believed {
  /** The rules of this node's own log, and newer ones that members tell. */
  readonly proven: readonly InForce[];
  /** The same, and those that any node tells while too few members are heard. */
  readonly rules: readonly InForce[];
  readonly newest: InForce | undefined;
  readonly members: readonly (readonly [NodeId, Heard])[];
}

const believed = remembered((state: State): Believed => {
  const { config, durable, volatile } = state;
  const { peers } = volatile;
  const isJudged = hasPassed(state, volatile.startedMs, config.timings.detectMs);
  const told: unknown[] = [volatile.postgres.rulesets, durable.incarnation, isJudged];
  const heard: [NodeId, Heard][] = [];
  // One pass and no lists in between: this runs after most statuses.
  for (const id in peers) {
    const peer = lookUp(peers, id);
    if (peer === undefined || !hasTold(peer)) continue;
    const { incarnation, rulesets, voter } = peer.status;
    heard.push([id, peer]);
    told.push(id, incarnation, rulesets, voter, isJudged && isFresh(state, peer));
  }
  let last = lastJudged.get(config);
  if (last === undefined || !sameItems(last.told, told)) {
    last = judge(state, heard, told);
    lastJudged.set(config, last);
  }
  const { proven, rules, newest, isNamedThere } = last;
  return { proven, rules, newest, members: heard.filter((_, i) => isNamedThere[i]) };
});

interface Judged extends Omit<Believed, "members"> {
  /** All that this depends on. Statuses change several times a second, and this part of them seldom does. */
  readonly told: readonly unknown[];
  /** Of each peer that was heard: whether it is a member. */
  readonly isNamedThere: readonly boolean[];
}

/** The last judgement of each sidecar. */
const lastJudged = new WeakMap<State["config"], Judged>();

function judge(state: State, heard: readonly [NodeId, Heard][], told: readonly unknown[]): Judged {
  const proven = believedRules(state, heard, (id) => isRoot(state, id));
  const rules = isConclusive(state, proven, heard) ? proven : believedRules(state, heard, () => true);
  const isNamedThere = heard.map(([id, { status }]) => isNamed(state, rules, id, status.incarnation));
  return { told, proven, rules, newest: newestOf(rules), isNamedThere };
}

function newestOf(rules: readonly InForce[]): InForce | undefined {
  const [first, ...others] = rules;
  return others.reduce((a, b) => (a && compareNumbers(b.newestNumber, a.newestNumber) > 0 ? b : a), first);
}

/** A node without a ruleset in its log begins with the nodes that its configuration names. */
function isRoot(state: State, id: NodeId): boolean {
  return inForce(state.volatile.postgres.rulesets) === undefined && isConfigured(state, id);
}

/** @param isBelieved which nodes are believed although no rules name them. */
function believedRules(
  { volatile: { postgres } }: State,
  heard: readonly [NodeId, Heard][],
  isBelieved: (id: NodeId) => boolean,
): readonly InForce[] {
  const own = inForce(postgres.rulesets);
  const rules = own === undefined ? [] : [own];
  let others = heard;
  for (let before = -1; before !== others.length; ) {
    before = others.length;
    others = others.filter(([id, { status }]) => {
      if (!isBelieved(id) && !names(rules, id, status.incarnation)) return true;
      const told = inForce(status.rulesets);
      if (told !== undefined && (own === undefined || compareNumbers(told.newestNumber, own.newestNumber) > 0))
        rules.push(told);
      return false;
    });
  }
  return rules;
}

/**
 * Whether one of the members heard would know of newer rules, if there were any: a change is decided only on a quorum,
 * and every quorum contains one of these nodes. Else this node may have been away while the members were replaced, and
 * must not refuse their successors. So few members can neither elect a leader nor complete a commit.
 */
function isConclusive(state: State, rules: readonly InForce[], heard: readonly [NodeId, Heard][]): boolean {
  const { config, durable, volatile } = state;
  if (!hasPassed(state, volatile.startedMs, config.timings.detectMs)) return true;
  const fresh = heard.filter(([, peer]) => isFresh(state, peer));
  const newest = newestOf(rules);
  if (newest === undefined) return fresh.some(([id]) => isConfigured(state, id));
  const knowing = fresh.filter(([, { status }]) => status.voter && status.rulesets.length > 0);
  const informed = new Set(
    [
      [config.self, durable.incarnation] as const,
      ...knowing.map(([id, { status }]) => [id, status.incarnation] as const),
    ]
      .filter(([id, incarnation]) => memberOf(newest.decided, id)?.incarnation === incarnation)
      .map(([id]) => id),
  );
  return revokes(newest.decided, informed);
}

function names(rules: readonly InForce[], id: NodeId, incarnation: Incarnation): boolean {
  return rules.some(({ rulesInForce }) =>
    rulesInForce.some((ruleset) => memberOf(ruleset, id)?.incarnation === incarnation),
  );
}

function isConfigured(state: State, id: NodeId): boolean {
  return state.config.initial.nodes.some((node) => node.id === id);
}

/** Before the first ruleset the configuration names the members, and no incarnation is known. */
function isNamed(state: State, rules: readonly InForce[], id: NodeId, incarnation: Incarnation): boolean {
  return rules.length === 0 ? isConfigured(state, id) : names(rules, id, incarnation);
}

/** The peers whose statuses count, each with the last one. */
export function membersHeard(state: State): Believed["members"] {
  return believed(state).members;
}

/** The other members whose Postgres runs, by their own word. */
export function runningMembers(state: State): readonly NodeId[] {
  return membersHeard(state).flatMap(([id, peer]) =>
    isFresh(state, peer) && peer.status.postgres === "running" ? [id] : [],
  );
}

/** Whether this node believes the other one, in this incarnation. */
export function isMember(state: State, { node, incarnation }: Pick<Sender, "node" | "incarnation">): boolean {
  return isNamed(state, believed(state).rules, node, incarnation);
}

/** The same by proven rules alone, for words that have a lasting effect on this node: it hears them again later. */
export function isProvenMember(state: State, { node, incarnation }: Pick<Sender, "node" | "incarnation">): boolean {
  return isNamed(state, believed(state).proven, node, incarnation);
}

/**
 * Whether this node believes that the other one leads this term. A leader that removes itself from the rules leads on
 * until the change is durable: those rules name it as their writer.
 */
export function mayLeadTerm(state: State, leader: Pick<Sender, "node" | "incarnation">, term: Term): boolean {
  if (isMember(state, leader)) return true;
  const { following } = state.volatile;
  if (following?.leader === leader.node && following.term === term) return true;
  return believed(state).rules.some(({ base, pending }) =>
    [base, ...pending].some(({ number, writtenBy }) => number.term === term && writtenBy === leader.node),
  );
}

/**
 * The newest rules that this node believes. They say who may coordinate, so that nodes do not outbid each other. Never
 * use them to judge which copies count.
 */
export function rulesKnown(state: State): InForce | undefined {
  return believed(state).newest;
}

/** Every member of the rules in force by this node's own log, and by the newer rules that it believes. */
export function membersKnown(state: State): readonly NodeIdentity[] {
  const members = believed(state).rules.flatMap(({ rulesInForce }) => rulesInForce.flatMap(({ cohort }) => cohort));
  const byIdentity = new Map(members.map(({ id, incarnation }) => [`${id} ${incarnation}`, { id, incarnation }]));
  return [...byIdentity.values()];
}

/** Whether a ruleset in force names the node; before the first ruleset, whether the configuration does. */
export function mayCoordinate(state: State, id: NodeId, incarnation: Incarnation, rules = rulesKnown(state)): boolean {
  return isNamed(state, rules === undefined ? [] : [rules], id, incarnation);
}

/** Whether a log says that this incarnation of a node was given up. */
export function isNamedBy(rules: InForce | undefined, { id, incarnation }: NodeIdentity): boolean {
  const givenUp = rules?.givenUpBy?.givenUp ?? [];
  return givenUp.some((node) => node.id === id && node.incarnation === incarnation);
}

/** The same by the log of this node. */
export function wasGivenUp(ctx: StepContext, node: NodeIdentity): boolean {
  return isNamedBy(inForce(ctx.postgres.rulesets), node);
}

/** What to do with a node that was given up and runs again. */
export const GIVEN_UP_ADVICE =
  "keep its data directory, which may be the only copy of what was lost; to use the machine again, move its data and state directories away: then it joins as a new node";
