/**
 * Proves that a stopped node has every acknowledged commit, so that it can continue as a standalone primary.
 *
 * The proof is that of an election (design/elections.md#sufficient-recruitments): the node led the highest
 * term that any reachable node has promised, and the unreachable nodes are too few to have acknowledged a commit on
 * their own.
 */

import { revokes } from "../quorum/sufficiency.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId, Ruleset, RulesetRecord } from "../ruleset/ruleset.js";
import { comparePositions, formatPosition, type Position, type Term } from "../wal/position.js";

/** What another node's sidecar reports. */
export interface ReachableNode {
  readonly id: NodeId;
  /** False if the node has lost its data since it became a member, so that its report proves nothing. */
  readonly member: boolean;
  readonly paused: boolean;
  readonly promise: Term;
  /** Null if the node has no data or its position is unknown. */
  readonly position: Position | null;
}

export interface LastLeaderFacts {
  readonly self: NodeId;
  /** The highest term that this node promised, and the last term in which it was promoted. */
  readonly promise: Term;
  readonly promotionStarted: Term;
  /** The end of this node's WAL. */
  readonly position: Position;
  /** The ruleset records in this node's WAL. */
  readonly records: readonly RulesetRecord[];
  readonly peers: readonly ReachableNode[];
}

export interface LeaveRefusal {
  readonly code: string;
  readonly reason: string;
  readonly missing: readonly NodeId[];
  readonly next_step: string;
}

const ELECT_NEW_LEADER_HINT =
  "run quorate resume, wait until quorate status shows a leader, run quorate pause, and start again with that " +
  "leader";

/** Later than any position on a timeline. */
const LSN_END = 2n ** 64n;

function makeRefusal(code: string, reason: string, next_step: string, missing: readonly NodeId[] = []): LeaveRefusal {
  return { code, reason, next_step, missing };
}

export function checkLastLeader(facts: LastLeaderFacts): LeaveRefusal | null {
  const refusal = checkPeers(facts);
  if (refusal !== null) return refusal;
  const rules = effectiveRulesetsOf(facts.records);
  if (rules !== undefined) return checkUnreachable(facts, rules.effectiveRulesets);
  return makeRefusal(
    "no_rules",
    `the data of ${facts.self} contains no ruleset`,
    "restore the schema quorate on this node, or start its sidecar",
  );
}

/**
 * The part of the proof that needs no stopped server, so that a refusal does not cost the cluster its primary.
 * @param rulesets those in effect, as far as they are known without the node's WAL.
 */
export function checkRunningLeader(
  facts: Omit<LastLeaderFacts, "position" | "records">,
  rulesets: readonly Ruleset[],
): LeaveRefusal | null {
  const position = { timeline: facts.promise, lsn: LSN_END };
  return checkPeers({ ...facts, position, records: [] }) ?? checkUnreachable(facts, rulesets);
}

function checkPeers(facts: LastLeaderFacts): LeaveRefusal | null {
  const { self, position, peers: reachable, promise, promotionStarted } = facts;
  const unpaused = reachable.filter(({ paused }) => !paused).map(({ id }) => id);
  if (unpaused.length > 0)
    return makeRefusal(
      "not_paused",
      `elections are not paused on ${unpaused.join(" and ")}: a second primary could be elected`,
      "run quorate pause, then retry",
      unpaused,
    );
  const ahead = reachable.find((node) => node.position !== null && comparePositions(node.position, position) > 0);
  if (ahead?.position != null && position.lsn !== LSN_END)
    return makeRefusal(
      "has_more",
      `${ahead.id} has more WAL: it is at ${formatPosition(ahead.position)}, and ${self} is at ` +
        `${formatPosition(position)}`,
      `run the command on the host of ${ahead.id}, and make ${self} its standby (--standby)`,
      [ahead.id],
    );
  const later = reachable.find((node) => node.promise > position.timeline);
  if (later !== undefined || promise !== position.timeline || promotionStarted !== promise)
    return makeRefusal(
      "not_last_leader",
      later === undefined
        ? `${self} was not the last leader${describeLastLeader(facts)}`
        : `${later.id} has promised term ${later.promise}, but ${self} led term ${position.timeline}`,
      "make the last leader the primary and the other nodes its standbys (--standby). If the last leader is " +
        `lost, ${ELECT_NEW_LEADER_HINT}`,
    );
  return null;
}

function checkUnreachable(
  { self, peers: reachable }: Pick<LastLeaderFacts, "self" | "peers">,
  rulesets: readonly Ruleset[],
): LeaveRefusal | null {
  const known = new Set([self, ...reachable.filter(({ member }) => member).map(({ id }) => id)]);
  if (rulesets.every((ruleset) => revokes(ruleset, known))) return null;
  const members = new Set(rulesets.flatMap(({ members }) => members.map(({ id }) => id)));
  const unreachable = [...members].filter((id) => !known.has(id)).sort();
  return makeRefusal(
    "silent",
    `${unreachable.join(" and ")} ${unreachable.length === 1 ? "is" : "are"} unreachable and may have commits that are ` +
      `missing on ${self}`,
    "start the sidecars on those nodes; they start no election while elections are paused",
    unreachable,
  );
}

function describeLastLeader({ records, position }: LastLeaderFacts): string {
  const written = records.findLast(({ number }) => number.term === position.timeline);
  return written === undefined ? "" : ` (${written.writtenBy} was)`;
}
