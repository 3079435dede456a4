/**
 * From the answers of nodes to the one proposal that is safe, or to the reason why there is none
 * (docs/development/protocol.md#sufficient-recruitments). The pre-vote asks it about statuses, the election about promises: one
 * function, so the two cannot differ.
 */

import { comparePositions, isEmptyPosition, POSITION_EMPTY, type Position } from "../log/position.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { carries, missingFor, revokes } from "../quorum/sufficiency.js";
import { type InForce, inForce } from "../ruleset/in_force.js";
import {
  FOUNDS_NOTHING,
  type InitialRuleset,
  initialRulesetText,
  memberOf,
  type NodeId,
  type Ruleset,
  type RulesetNumber,
} from "../ruleset/ruleset.js";
import type { Answer, Decision, FailedCatchUp, Proposal } from "../state/election.js";
import { ifVoid, writersMissing } from "./void.js";

/**
 * @param prefer orders candidates with equal positions, the best first.
 * @param failed catch-ups that failed in this attempt: none of them is tried again.
 * @param mayBeCandidate which nodes an operator's order lets lead; it only ever removes candidates.
 */
export function decide(
  answers: readonly Answer[],
  initial: InitialRuleset,
  prefer: (a: NodeId, b: NodeId) => number,
  failed: readonly FailedCatchUp[] = [],
  mayBeCandidate: (id: NodeId) => boolean = () => true,
): Decision {
  const voters = answers.filter((a) => a.voter && !a.stranger);
  const strangers = answers.filter((a) => a.stranger);
  const withData = voters.filter((a) => !isEmptyPosition(a.position));
  const systems = [...new Set(withData.map((a) => a.systemIdentifier))];
  if (systems.length > 1) {
    return blocked(
      "mixed_clusters",
      `the nodes hold data of different systems: ${withData.map((a) => `${a.id} of ${a.systemIdentifier}`).join(", ")}`,
      [],
      "move the data directory of the wrong system aside, then start its node again",
    );
  }
  // Data without a ruleset is that of a cluster to be: an operator adopts it, or a node would count it as nothing.
  if (withData.every((a) => inForce(a.rulesets) === undefined)) {
    const hadData = answers.filter((a) => !a.stranger && a.systemIdentifier !== null && isEmptyPosition(a.position));
    return found(voters, strangers, idsOf(hadData), initial, prefer);
  }
  // Any subset of the answers may be the recruitment. Among those whose newest position is p, the one with all nodes up
  // to p is the best: both conditions are monotone, and all nodes at p have the same log. So one try for each p is
  // enough.
  let first: Decision | undefined;
  for (const position of distinctPositions(withData)) {
    const recruited = voters.filter((a) => comparePositions(a.position, position) <= 0);
    const decision = decideAt(position, recruited, strangers, { prefer, failed, mayBeCandidate });
    if (decision.ok) return decision;
    first ??= decision;
  }
  return first ?? blocked("nobody", "no node answered", [], "start the nodes");
}

export interface Choice {
  readonly prefer: (a: NodeId, b: NodeId) => number;
  readonly failed: readonly FailedCatchUp[];
  readonly mayBeCandidate: (id: NodeId) => boolean;
}

function distinctPositions(answers: readonly Answer[]): Position[] {
  const sorted = answers.map((a) => a.position).sort((a, b) => comparePositions(b, a));
  return sorted.filter((p, i) => i === 0 || comparePositions(p, sorted[i - 1] ?? POSITION_EMPTY) !== 0);
}

function decideAt(
  position: Position,
  recruited: readonly Answer[],
  strangers: readonly Answer[],
  wish: Choice,
): Decision {
  const newest = recruited.filter((a) => comparePositions(a.position, position) === 0);
  const rules = rulesOf(newest);
  if (rules === undefined)
    return blocked("no_ruleset", "the newest log holds no ruleset", [], "this is a defect: please report it");
  const asIs = choose(rules, null, position, recruited, wish);
  if (asIs !== null) return { ok: true, proposal: asIs };
  // An undecided ruleset is finished if that is possible, even by a catch-up. Else it is void, if the answers prove it.
  const voided = ifVoid(rules, recruited);
  const without = voided === null ? null : choose(voided, rules.newestNumber, position, recruited, wish);
  if (without !== null) return { ok: true, proposal: without };
  return explain(rules, recruited, strangers, newest);
}

export function choose(
  rules: InForce,
  voids: RulesetNumber | null,
  position: Position,
  recruited: readonly Answer[],
  { prefer, failed, mayBeCandidate }: Choice,
): Proposal | null {
  const failures = (id: NodeId) => failed.filter(({ candidate }) => candidate === id).length;
  // Another candidate is tried before another source: the candidate may be why a catch-up failed.
  const inOrder = [...recruited].sort(
    (a, b) => failures(a.id) - failures(b.id) || mostReplayedFirst(a, b) || prefer(a.id, b.id),
  );
  const sources = inOrder.filter((answer) => comparePositions(answer.position, position) === 0);
  for (const answer of inOrder) {
    const candidate = answer.id;
    const isNewest = sources.includes(answer);
    const source = isNewest
      ? null
      : sources.find((from) => covers(from, answer) && !hasFailed(failed, candidate, from.id));
    // An empty node would need a clone, and a clone does not end at exactly this position.
    if (source === undefined || (source !== null && isEmptyPosition(answer.position))) continue;
    if (!mayBeCandidate(candidate) || !mayLead(rules.newest, answer)) continue;
    if (!sufficesByIncarnation(rules, recruited, candidate)) continue;
    if (!enforcementFor(rules.all, candidate).ok) continue;
    const ids = recruited.map((a) => a.id).sort();
    return {
      candidate,
      position,
      catchUpFrom: source?.id ?? null,
      rulesInForce: rules.rulesInForce,
      ruleset: rules.newest,
      voids,
      founding: false,
      recruited: ids,
    };
  }
  return null;
}

/** The rules of the log that all these answers have. If none has replayed it, they are provisional (docs/development/protocol.md#replay-lag). */
export function rulesOf(equal: readonly Answer[]): InForce | undefined {
  return inForce((equal.find(isReplayed) ?? equal[0])?.rulesets ?? []);
}

export function isReplayed({ replayLsn }: Pick<Answer, "replayLsn">): boolean {
  return replayLsn === undefined;
}

/** The candidate must replay up to the newest position, whether it has that WAL already or not. */
function mostReplayedFirst(a: Answer, b: Answer): number {
  const replayed = ({ position, replayLsn }: Answer) => ({ ...position, lsn: replayLsn ?? position.lsn });
  return comparePositions(replayed(b), replayed(a)) || Number(isReplayed(b)) - Number(isReplayed(a));
}

/** A witness keeps the end of the log alone. */
function covers({ walFrom }: Answer, { position }: Answer): boolean {
  return walFrom === undefined || walFrom <= position.lsn;
}

function hasFailed(failed: readonly FailedCatchUp[], candidate: NodeId, source: NodeId): boolean {
  return failed.some((tried) => tried.candidate === candidate && tried.source === source);
}

function mayLead(ruleset: Ruleset, answer: Answer): boolean {
  const member = memberOf(ruleset, answer.id);
  return member?.eligible === true && member.incarnation === answer.incarnation;
}

/**
 * A wiped node that came back under its old name does not count in rulesets that name its old incarnation
 * (docs/development/protocol.md#h8).
 */
function sufficesByIncarnation(rules: InForce, recruited: readonly Answer[], candidate: NodeId): boolean {
  return rules.all.every((ruleset) => {
    const known = membersAmong(ruleset, recruited);
    // A candidate that is no member there needs a quorum of some eligible member (docs/development/protocol.md#h5). If the ruleset
    // names another incarnation of it, its answer must not count.
    const withCandidate = memberOf(ruleset, candidate) === undefined ? new Set([...known, candidate]) : known;
    return revokes(ruleset, known) && carries(ruleset, withCandidate, candidate);
  });
}

function membersAmong(ruleset: Ruleset, recruited: readonly Answer[]): Set<NodeId> {
  return new Set(recruited.filter((a) => memberOf(ruleset, a.id)?.incarnation === a.incarnation).map((a) => a.id));
}

function explain(
  rules: InForce,
  recruited: readonly Answer[],
  strangers: readonly Answer[],
  newest: readonly Answer[],
): Decision {
  const known = membersAmong(rules.newest, recruited);
  const wiped = [...recruited, ...strangers]
    .filter((a) => memberOf(rules.newest, a.id) !== undefined && !known.has(a.id))
    .map((a) => a.id);
  if (wiped.length > 0) {
    return blocked(
      "wiped_node",
      `${wiped.join(", ")} was wiped and came back under its old name: the copies and promises that it had are lost, so it does not count`,
      wiped,
      "bring the other nodes back: their leader makes it a member again; if they are lost, bring back its old data and state directories",
    );
  }
  const additions = missingBeside(rules, known);
  if (additions.length > 0 && (additions[0]?.length ?? 0) > 0) {
    const missing = [...new Set(additions.flat())].sort();
    const sets = additions.map((a) => a.join(" and ")).join(", or ");
    const writers = writersMissing(rules, recruited);
    const instead =
      writers.length === 0
        ? ""
        : `; ${writers.join(" and ")}, which proposed the undecided rules, would do as well: if its log does not mark them decided, they are void`;
    return blocked(
      "not_enough",
      `${recruited.map((a) => a.id).join(", ") || "no node"} cannot prove that nothing acknowledged is lost without ${sets}${instead}`,
      missing,
      `bring ${sets} back (its sidecar must run, and be reachable)`,
    );
  }
  if (newest.every(({ walFrom }) => walFrom !== undefined)) return onWitnessesAlone(idsOf(newest));
  return blocked(
    "needs_catch_up",
    `the newest log is on ${newest.map((a) => a.id).join(", ")}, which may not lead, and no other node that answered could take it from there and lead`,
    newest.map((a) => a.id),
    "bring the other nodes back, so that one with this log can lead",
  );
}

function onWitnessesAlone(witnesses: readonly NodeId[]): Decision {
  const who = witnesses.join(" and ");
  return blocked(
    "needs_catch_up",
    `the newest log is on ${who}, and a witness keeps its end alone: no node that answered could go on from its own data with that`,
    witnesses,
    `bring the other nodes back, so that one with this log can lead. If their data is lost for good, restore a backup; or stop ${who}, and name all of them to quorate give-up, which loses the commits that the remaining nodes lack`,
  );
}

/** A blocked node asks after every event, while the rules and the nodes that answer seldom change. */
const missingKnown = new WeakMap<InForce, Map<string, NodeId[][]>>();

function missingBeside(rules: InForce, known: ReadonlySet<NodeId>): NodeId[][] {
  const byKnown = missingKnown.get(rules) ?? new Map<string, NodeId[][]>();
  missingKnown.set(rules, byKnown);
  const key = [...known].sort().join();
  const additions = byKnown.get(key) ?? missingFor(rules.all, known);
  byKnown.set(key, additions);
  return additions;
}

/**
 * A new cluster needs all its nodes, all with the same initial ruleset (docs/development/protocol.md#h9). All are empty, or the one
 * with the newest of the data that an operator adopts leads: no other one has all that was ever acknowledged.
 */
function found(
  voters: readonly Answer[],
  strangers: readonly Answer[],
  hadData: readonly NodeId[],
  initial: InitialRuleset,
  prefer: (a: NodeId, b: NodeId) => number,
): Decision {
  const holders = strangers.filter((a) => !isEmptyPosition(a.position)).map((a) => a.id);
  if (holders.length > 0)
    return blocked(
      "founded_already",
      `${holders.join(" and ")} ${holders.length > 1 ? "hold" : "holds"} data, and no file and no ruleset known here names ${holders.length > 1 ? "them" : "it"}: no other cluster is founded beside it`,
      [],
      "start the nodes that hold the data, or name them in the configuration",
    );
  const missing = initial.nodes.map((n) => n.id).filter((id) => !voters.some((a) => a.id === id));
  const told = voters.filter((a) => a.initial === FOUNDS_NOTHING).map((a) => a.id);
  if (told.length > 0) return existsAlready(told, missing);
  // To start the missing nodes as new ones is no advice for a cluster that exists.
  if (hadData.length > 0 && missing.length > 0) return existsAlready(hadData, missing);
  if (missing.length > 0) {
    return blocked(
      "founding_incomplete",
      `there is no cluster yet: all of its nodes found it at once; waiting for ${missing.join(", ")}`,
      missing,
      `start ${missing.join(" and ")}`,
    );
  }
  const text = initialRulesetText(initial);
  const different = voters.filter((a) => a.initial !== text).map((a) => a.id);
  if (different.length > 0) {
    return blocked(
      "different_configuration",
      `${different.join(", ")} was started with another policy or other nodes than this one`,
      different,
      "put the same configuration file on every host and start again",
    );
  }
  const ruleset = firstRules(initial, voters);
  const { cohort } = ruleset;
  const ids = cohort.map((m) => m.id);
  const position = newestOf(voters);
  const newest = voters.filter((a) => comparePositions(a.position, position) === 0).map((a) => a.id);
  const candidate = cohort
    .filter((m) => newest.includes(m.id) && m.eligible && enforcementFor([ruleset], m.id).ok)
    .map((m) => m.id)
    .sort(prefer)[0];
  if (candidate === undefined) return noFounder(isEmptyPosition(position) ? [] : newest);
  return {
    ok: true,
    proposal: {
      candidate,
      position,
      catchUpFrom: null,
      rulesInForce: [ruleset],
      ruleset,
      voids: null,
      founding: true,
      recruited: ids,
    },
  };
}

function idsOf(answers: readonly Answer[]): NodeId[] {
  return answers.map(({ id }) => id);
}

function newestOf(answers: readonly Answer[]): Position {
  return answers.reduce(
    (newest, a) => (comparePositions(a.position, newest) > 0 ? a.position : newest),
    POSITION_EMPTY,
  );
}

function noFounder(holders: readonly NodeId[]): Decision {
  if (holders.length === 0)
    return blocked("nobody", "the configuration names no node that may lead under its policy", [], "add one to it");
  const who = holders.join(" and ");
  return blocked("nobody", `${who} has the newest data, and may not lead by the configuration`, [], `let ${who} lead`);
}

/** All nodes that answer are empty, and one of them knows that the cluster exists: the data is on other nodes. */
function existsAlready(told: readonly NodeId[], missing: readonly NodeId[]): Decision {
  return blocked(
    "founded_already",
    `no node that answers has the data, and ${told.join(" and ")} ${told.length > 1 ? "know" : "knows"} that the cluster exists (founded: true in the file, seen before, or data under another name): no other one is founded`,
    missing,
    `bring ${[...missing, "a node that has the data"].join(" or ")} back, and if the file got other names for the cluster or its nodes, the old ones. Only if the data is lost on every node: remove the state directories and \`founded: true\` from the files to begin anew`,
  );
}

function blocked(code: string, reason: string, missing: readonly NodeId[], nextStep: string): Decision {
  return { ok: false, blocked: { code, reason, missing, nextStep } };
}

/** The rules that a new cluster begins with. */
export function firstRules(
  initial: InitialRuleset,
  nodes: readonly Pick<Answer, "id" | "incarnation">[] = [],
): Ruleset {
  const cohort = initial.nodes
    .map((n) => ({
      id: n.id,
      labels: n.labels,
      eligible: n.witness !== true && n.lead !== false,
      ...(n.priority === undefined ? {} : { priority: n.priority }),
      ...(n.witness === true ? { witness: true as const } : {}),
      incarnation: nodes.find((a) => a.id === n.id)?.incarnation ?? "",
    }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  return { policy: initial.policy, cohort };
}
