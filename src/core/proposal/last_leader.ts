/**
 * Proves that a stopped node has every acknowledged commit, so that it can continue as a standalone primary.
 *
 * The proof is that of an election (docs/development/elections.md#sufficient-recruitments): the node led the highest
 * term that any reachable node has promised, and the unreachable nodes are too few to have acknowledged a commit on
 * their own.
 */

import { revokes } from "../quorum/sufficiency.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId, RulesetRecord } from "../ruleset/ruleset.js";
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

export function checkLastLeader(facts: LastLeaderFacts): LeaveRefusal | null {
  const { self, position, peers: reachable, promise, promotionStarted } = facts;
  const makeRefusal = (code: string, reason: string, next_step: string, missing: readonly NodeId[] = []) => ({
    code,
    reason,
    next_step,
    missing,
  });
  const unpaused = reachable.filter(({ paused }) => !paused).map(({ id }) => id);
  if (unpaused.length > 0)
    return makeRefusal(
      "not_paused",
      `elections are not paused on ${unpaused.join(" and ")}: a second primary could be elected`,
      "run quorate pause, then retry",
      unpaused,
    );
  const ahead = reachable.find((node) => node.position !== null && comparePositions(node.position, position) > 0);
  if (ahead?.position != null)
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
  const rules = effectiveRulesetsOf(facts.records);
  if (rules === undefined)
    return makeRefusal(
      "no_rules",
      `the data of ${self} contains no ruleset`,
      "restore the schema quorate on this node, or start its sidecar",
    );
  const known = new Set([self, ...reachable.filter(({ member }) => member).map(({ id }) => id)]);
  if (rules.effectiveRulesets.every((ruleset) => revokes(ruleset, known))) return null;
  const members = new Set(rules.effectiveRulesets.flatMap(({ members }) => members.map(({ id }) => id)));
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
