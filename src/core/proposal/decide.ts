/**
 * Computes a safe proposal from the nodes' replies, or the reason why there is none
 * (design/elections.md#sufficient-recruitments). The pre-vote passes statuses and the election passes promises
 * to the same function, so the two cannot disagree.
 *
 * Example: n1, n2 and n3 use `majority`, and leader n1 has failed. n2 replies with 2:0/50 and n3 with 2:0/40. n1 cannot
 * reach a quorum without them (revocation), and together they are a quorum for n2 (candidacy). Every acknowledged
 * commit is on one of them, so n2 is promoted at 2:0/50. If n2 were ineligible, n3 would first catch up to 2:0/50 from
 * n2.
 */

import type { BlockedCode } from "../messages/status_codes.js";
import { compareDamage } from "../messages/takeover.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { meetsCandidacy, missingFor, revokes, sufficesForAny } from "../quorum/sufficiency.js";
import { type EffectiveRulesets, effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { preferredHomeNodes, withDesiredHome } from "../ruleset/home.js";
import {
  BOOTSTRAP_DISABLED,
  type InitialRuleset,
  initialRulesetText,
  memberOf,
  type NodeId,
  type Ruleset,
  type RulesetNumber,
  withoutBootstrapHold,
} from "../ruleset/ruleset.js";
import type { Decision, FailedCatchUp, NodeReply, Proposal } from "../state/election.js";
import { comparePositions, isEmptyPosition, POSITION_EMPTY, type Position } from "../wal/position.js";
import { blockedByCatchUp, canCatchUp } from "./catch_up.js";
import { missingCommits } from "./committed.js";
import { blockedByCopies } from "./conditional_votes.js";
import { blockedByCollation, withConsent } from "./consent.js";
import { heldByRepository, nodesWithHold, refusedBootstrap } from "./refused_bootstrap.js";
import { rulesetsAfterVoiding, writersMissing } from "./void.js";

/**
 * @param prefer Orders candidates with equal positions, best first.
 * @param failed The catch-ups that failed in this attempt, which are not retried.
 * @param mayBeCandidate The nodes that an operator request permits as leader. It can only remove candidates.
 */
export function decide(
  answers: readonly NodeReply[],
  initial: InitialRuleset,
  prefer: (a: NodeId, b: NodeId) => number,
  failed: readonly FailedCatchUp[] = [],
  mayBeCandidate: (id: NodeId) => boolean = () => true,
): Decision {
  const voters = answers.filter((a) => a.voter && !a.unknownNode);
  const unknownNodes = answers.filter((a) => a.unknownNode);
  const withData = voters.filter((a) => !isEmptyPosition(a.position));
  const systems = [...new Set(withData.map((a) => a.systemIdentifier))];
  if (systems.length > 1) {
    return blocked(
      "mixed_clusters",
      "the nodes have different system identifiers: " +
        `${withData.map((a) => `${a.id} has ${a.systemIdentifier}`).join(", ")}`,
      [],
      "move the data directory with the wrong system identifier aside and keep it, then restart that node",
    );
  }
  // Data without a ruleset means bootstrap: it is being adopted, or its node would have reported it as empty.
  if (withData.every((a) => effectiveRulesetsOf(a.rulesets) === undefined)) {
    const hadData = answers.filter((a) => !a.unknownNode && a.systemIdentifier !== null && isEmptyPosition(a.position));
    return decideBootstrap(voters, unknownNodes, idsOf(hadData), initial, prefer);
  }
  // Any subset of the replies may serve as the recruitment. Among the subsets whose newest position is p, the best one
  // has all nodes at or before p: revocation and candidacy are monotonic, and all nodes at p have the same WAL. One try
  // per position is therefore enough.
  let first: Decision | undefined;
  for (const position of distinctPositions(withData)) {
    const recruited = voters.filter((a) => comparePositions(a.position, position) <= 0);
    const rewinding = positionOnlyVotes(answers).filter((a) => comparePositions(a.rewindsFrom, position) <= 0);
    const decision = decideAt(position, [...recruited, ...rewinding], unknownNodes, { prefer, failed, mayBeCandidate });
    const missing = decision.ok ? missingCommits(decision.proposal, answers) : null;
    if (missing !== null) return { ok: false, blocked: missing };
    if (decision.ok) return decision;
    first ??= decision;
  }
  return first ?? blocked("nobody", "no node responded", [], "start the nodes");
}

/**
 * The replies of rewinding members (design/rejoining.md#votes-during-a-rewind). Being empty, they are neither
 * candidate nor source, and prove no ruleset void.
 */
export function positionOnlyVotes(answers: readonly NodeReply[]): (NodeReply & { readonly rewindsFrom: Position })[] {
  return answers.flatMap((a) =>
    a.rewindsFrom === undefined || a.voter || a.unknownNode
      ? []
      : [{ ...a, rewindsFrom: a.rewindsFrom, position: POSITION_EMPTY, rulesets: [] }],
  );
}

export interface Choice {
  readonly prefer: (a: NodeId, b: NodeId) => number;
  readonly failed: readonly FailedCatchUp[];
  readonly mayBeCandidate: (id: NodeId) => boolean;
}

function distinctPositions(answers: readonly NodeReply[]): Position[] {
  const sorted = answers.map((a) => a.position).sort((a, b) => comparePositions(b, a));
  return sorted.filter((p, i) => i === 0 || comparePositions(p, sorted[i - 1] ?? POSITION_EMPTY) !== 0);
}

function decideAt(
  position: Position,
  recruited: readonly NodeReply[],
  unknownNodes: readonly NodeReply[],
  choice: Choice,
): Decision {
  const newest = recruited.filter((a) => comparePositions(a.position, position) === 0);
  const rules = rulesetsOfReplies(newest);
  if (rules === undefined)
    return blocked(
      "no_ruleset",
      "the newest WAL contains no ruleset",
      [],
      "this is a bug in Quorate; please report it",
    );
  const asIs = chooseCandidate(rules, null, position, recruited, choice);
  if (asIs !== null) return { ok: true, proposal: asIs };
  // Complete an undecided ruleset if possible, even if that needs a catch-up. Otherwise void it, if the replies prove
  // it void.
  const voided = rulesetsAfterVoiding(rules, recruited);
  const without = voided === null ? null : chooseCandidate(voided, rules.newestNumber, position, recruited, choice);
  if (without !== null) return { ok: true, proposal: without };
  if (recruited.some(({ needsConsent }) => needsConsent === true)) {
    const permitted = decideAt(position, withConsent(recruited), unknownNodes, choice);
    if (permitted.ok) return { ok: false, blocked: blockedByCollation(permitted.proposal.candidate) };
  }
  return explainBlocked(rules, recruited, unknownNodes, newest);
}

export function chooseCandidate(
  rules: EffectiveRulesets,
  voids: RulesetNumber | null,
  position: Position,
  recruited: readonly NodeReply[],
  { prefer, failed, mayBeCandidate }: Choice,
): Proposal | null {
  if (blockedByCopies(rules, position, recruited) !== null) return null;
  const failures = (id: NodeId) => failed.filter(({ candidate }) => candidate === id).length;
  const atHome = preferredHomeNodes(rules.newest, idsOf(recruited), prefer);
  const homeFirst = (a: NodeReply, b: NodeReply) => Number(atHome.has(b.id)) - Number(atHome.has(a.id));
  // The ranking puts health first, so a fitter node that may be unable to lead displaces no other.
  const displaces = (b: NodeReply, a: NodeReply) =>
    compareDamage(b.unfitness, a.unfitness) < 0 && prefer(b.id, a.id) < 0 && mayLead(rules.newest, b);
  const fitter = (a: NodeReply) => recruited.filter((b) => displaces(b, a)).length;
  // Try another candidate before another source, because the candidate may have caused the failed catch-up.
  const ranked = [...recruited].sort(
    (a, b) =>
      failures(a.id) - failures(b.id) ||
      fitter(a) - fitter(b) ||
      homeFirst(a, b) ||
      mostReplayedFirst(a, b) ||
      prefer(a.id, b.id),
  );
  const sources = ranked.filter((answer) => comparePositions(answer.position, position) === 0);
  for (const answer of ranked) {
    const candidate = answer.id;
    const isNewest = sources.includes(answer);
    const source = isNewest
      ? null
      : sources.find((from) => canCatchUp(answer, from) && !hasFailed(failed, candidate, from.id));
    // An empty node would need a clone, which cannot end at exactly this position.
    if (source === undefined || (source !== null && isEmptyPosition(answer.position))) continue;
    if (!mayBeCandidate(candidate) || !mayLead(rules.newest, answer)) continue;
    if (answer.needsConsent === true) continue;
    if (!sufficesByIncarnation(rules, recruited, candidate)) continue;
    if (!enforcementFor(rules.all, candidate).ok) continue;
    const ids = recruited.map((a) => a.id).sort();
    return {
      candidate,
      position,
      catchUpFrom: source?.id ?? null,
      rulesInForce: rules.effectiveRulesets,
      ruleset: rules.newest,
      voids,
      bootstrapping: false,
      recruited: ids,
    };
  }
  return null;
}

/**
 * The rulesets of replies with equal positions. They are provisional if no reply has replayed that position
 * (design/elections.md#replay-lag).
 */
export function rulesetsOfReplies(equal: readonly NodeReply[]): EffectiveRulesets | undefined {
  return effectiveRulesetsOf((equal.find(isReplayed) ?? equal[0])?.rulesets ?? []);
}

export function isReplayed({ replayLsn }: Pick<NodeReply, "replayLsn">): boolean {
  return replayLsn === undefined;
}

/** The candidate must replay up to the newest position, whether or not it already has that WAL. */
function mostReplayedFirst(a: NodeReply, b: NodeReply): number {
  const replayed = ({ position, replayLsn }: NodeReply) => ({ ...position, lsn: replayLsn ?? position.lsn });
  return comparePositions(replayed(b), replayed(a)) || Number(isReplayed(b)) - Number(isReplayed(a));
}

function hasFailed(failed: readonly FailedCatchUp[], candidate: NodeId, source: NodeId): boolean {
  return failed.some((tried) => tried.candidate === candidate && tried.source === source);
}

function mayLead(ruleset: Ruleset, answer: NodeReply): boolean {
  const member = memberOf(ruleset, answer.id);
  return member?.eligible === true && member.incarnation === answer.incarnation;
}

/**
 * A wiped node that returned under its old name does not count in rulesets that list its old incarnation
 * (design/invariants.md#h8).
 */
function sufficesByIncarnation(rules: EffectiveRulesets, recruited: readonly NodeReply[], candidate: NodeId): boolean {
  return rules.all.every((ruleset) => {
    const known = membersAmong(ruleset, recruited);
    // A candidate that is not a member of this ruleset needs the quorum of some eligible member
    // (design/invariants.md#h5). If the ruleset lists another incarnation of the candidate, its reply must not
    // count.
    const withCandidate = memberOf(ruleset, candidate) === undefined ? new Set([...known, candidate]) : known;
    return revokes(ruleset, known) && meetsCandidacy(ruleset, withCandidate, candidate);
  });
}

function membersAmong(ruleset: Ruleset, recruited: readonly NodeReply[]): Set<NodeId> {
  return new Set(recruited.filter((a) => memberOf(ruleset, a.id)?.incarnation === a.incarnation).map((a) => a.id));
}

function explainBlocked(
  rules: EffectiveRulesets,
  recruited: readonly NodeReply[],
  unknownNodes: readonly NodeReply[],
  newest: readonly NodeReply[],
): Decision {
  const known = membersAmong(rules.newest, recruited);
  const wiped = [...recruited, ...unknownNodes]
    .filter((a) => memberOf(rules.newest, a.id) !== undefined && !known.has(a.id))
    .map((a) => a.id);
  // If the others suffice, the obstacle is a catch-up, and that code is what starts the recovery of stranded WAL.
  if (wiped.length > 0 && !sufficesForAny(rules.all, known)) {
    return blocked(
      "wiped_node",
      `cannot count ${wiped.join(", ")} toward the quorum: a wiped node has lost its WAL and promises, even if ` +
        "it returns under its old name",
      wiped,
      "bring the other nodes back online so that their leader restores the membership; if they are lost, restore " +
        "the wiped node's old data and state directories",
    );
  }
  const additions = missingNodeSets(rules, known);
  if (additions.length > 0 && (additions[0]?.length ?? 0) > 0) {
    const missing = [...new Set(additions.flat())].sort();
    const sets = additions.map((a) => a.join(" and ")).join(", or ");
    const writers = writersMissing(rules, recruited);
    const instead =
      writers.length === 0
        ? ""
        : `; the return of ${writers.join(" and ")} may suffice instead, if the membership or policy change that ` +
          "began there never completed";
    return blocked(
      "not_enough",
      `cannot elect a leader without risking data loss: ${recruited.map((a) => a.id).join(", ") || "no node"} ` +
        `available, but the election also needs ${sets}${instead}`,
      missing,
      `bring ${sets} back online (the sidecar must be running and reachable)`,
    );
  }
  const eligible = recruited.filter((a) => mayLead(rules.newest, a));
  const obstacle =
    blockedByCopies(rules, newestOf(newest), recruited) ?? blockedByCatchUp(newest, eligible, isWitnessIn(rules));
  return { ok: false, blocked: obstacle };
}

export function isWitnessIn({ all }: EffectiveRulesets): (id: NodeId) => boolean {
  return (id) => all.some((ruleset) => memberOf(ruleset, id)?.witness === true);
}

/** Caches `missingNodeSets`. A blocked node evaluates it after every event, but its inputs rarely change. */
const missingNodesCache = new WeakMap<EffectiveRulesets, Map<string, NodeId[][]>>();

function missingNodeSets(rules: EffectiveRulesets, known: ReadonlySet<NodeId>): NodeId[][] {
  const byKnown = missingNodesCache.get(rules) ?? new Map<string, NodeId[][]>();
  missingNodesCache.set(rules, byKnown);
  const key = [...known].sort().join();
  const additions = byKnown.get(key) ?? missingFor(rules.all, known);
  byKnown.set(key, additions);
  return additions;
}

/**
 * Bootstrap requires all nodes, with the same initial ruleset (design/invariants.md#h9). Either all are empty,
 * or the node with the newest adopted data leads, because only that node has every acknowledged commit.
 */
function decideBootstrap(
  voters: readonly NodeReply[],
  unknownNodes: readonly NodeReply[],
  hadData: readonly NodeId[],
  initial: InitialRuleset,
  prefer: (a: NodeId, b: NodeId) => number,
): Decision {
  const holders = unknownNodes.filter((a) => !isEmptyPosition(a.position)).map((a) => a.id);
  if (holders.length > 0)
    return blocked(
      "founded_already",
      `cannot elect a leader or bootstrap: no available member has data. ${holders.join(" and ")} ` +
        `${holders.length > 1 ? "have data, but are not members" : "has data, but is not a member"}`,
      [],
      "start the members that have the data. If a member is missing from this node's configuration, add it",
    );
  const missing = initial.nodes.map((n) => n.id).filter((id) => !voters.some((a) => a.id === id));
  const reporters = voters.filter((a) => a.initial === BOOTSTRAP_DISABLED).map((a) => a.id);
  if (reporters.length > 0) return { ok: false, blocked: refusedBootstrap(initial, reporters, missing) };
  // If the cluster exists, the hint must not suggest starting the missing nodes as new ones.
  if (hadData.length > 0 && missing.length > 0)
    return { ok: false, blocked: refusedBootstrap(initial, hadData, missing) };
  const recorded = isEmptyPosition(newestOf(voters)) ? nodesWithHold(voters, "recorded") : [];
  if (recorded.length > 0 && missing.length > 0)
    return { ok: false, blocked: refusedBootstrap(initial, recorded, missing) };
  if (missing.length > 0) {
    return blocked(
      "founding_incomplete",
      `bootstrap requires all nodes; waiting for ${missing.join(", ")}`,
      missing,
      `start ${missing.join(" and ")}`,
    );
  }
  const text = initialRulesetText(initial);
  const different = voters.filter((a) => withoutBootstrapHold(a.initial) !== text).map((a) => a.id);
  if (different.length > 0) {
    return blocked(
      "different_configuration",
      `the policy or node list on ${different.join(", ")} differs from this node's configuration`,
      different,
      initial.kubernetes === true
        ? "wait until all pods have the current ConfigMap, or restart them with kubectl delete pod"
        : "install the same configuration file on every host and restart the sidecars",
    );
  }
  const ruleset = buildInitialRuleset(initial, voters);
  const { members } = ruleset;
  const ids = members.map((m) => m.id);
  const position = newestOf(voters);
  const held = isEmptyPosition(position) ? heldByRepository(voters) : null;
  if (held !== null) return { ok: false, blocked: held };
  if (recorded.length > 0) return { ok: false, blocked: refusedBootstrap(initial, recorded, []) };
  const newest = voters.filter((a) => comparePositions(a.position, position) === 0).map((a) => a.id);
  const candidate = members
    .filter((m) => newest.includes(m.id) && m.eligible && enforcementFor([ruleset], m.id).ok)
    .map((m) => m.id)
    .sort(prefer)[0];
  if (candidate === undefined) return noBootstrapNode(isEmptyPosition(position) ? [] : newest);
  return {
    ok: true,
    proposal: {
      candidate,
      position,
      catchUpFrom: null,
      rulesInForce: [ruleset],
      ruleset,
      voids: null,
      bootstrapping: true,
      recruited: ids,
    },
  };
}

function idsOf(answers: readonly NodeReply[]): NodeId[] {
  return answers.map(({ id }) => id);
}

function newestOf(answers: readonly NodeReply[]): Position {
  return answers.reduce(
    (newest, a) => (comparePositions(a.position, newest) > 0 ? a.position : newest),
    POSITION_EMPTY,
  );
}

function noBootstrapNode(holders: readonly NodeId[]): Decision {
  if (holders.length === 0)
    return blocked(
      "nobody",
      "no node in the configuration can become leader under the configured policy",
      [],
      "add an eligible node to the configuration",
    );
  const who = holders.join(" and ");
  return blocked(
    "nobody",
    `the newest data is on ${who}, which cannot become leader under the configuration`,
    [],
    `make ${who} eligible to lead in the configuration`,
  );
}

function blocked(code: BlockedCode, reason: string, missing: readonly NodeId[], nextStep: string): Decision {
  return { ok: false, blocked: { code, reason, missing, nextStep } };
}

/** The initial ruleset of a new cluster. */
export function buildInitialRuleset(
  initial: InitialRuleset,
  nodes: readonly Pick<NodeReply, "id" | "incarnation">[] = [],
): Ruleset {
  const members = initial.nodes
    .map((n) => ({
      id: n.id,
      labels: n.labels,
      eligible: n.witness !== true && n.lead !== false,
      ...(n.priority === undefined ? {} : { priority: n.priority }),
      ...(n.witness === true ? { witness: true as const } : {}),
      incarnation: nodes.find((a) => a.id === n.id)?.incarnation ?? "",
    }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  return withDesiredHome({ policy: initial.policy, members }, {}, initial);
}
