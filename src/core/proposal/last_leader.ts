/**
 * Proves that a stopped node has every acknowledged commit, so that it can continue as a standalone primary.
 *
 * The proof is that of an election (docs/development/protocol.md#sufficient-recruitments): the node led the highest
 * term that any reachable node has promised, and the unreachable nodes are too few to have acknowledged a commit on
 * their own.
 */
import { comparePositions, formatPosition, type Position, type Term } from "../log/position.js";
import { revokes } from "../quorum/sufficiency.js";
import { inForce } from "../ruleset/in_force.js";
import type { NodeId, RulesetRecord } from "../ruleset/ruleset.js";

/** What another node's sidecar reports. */
export interface HeardNode {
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
  readonly heard: readonly HeardNode[];
}

export interface LeaveRefusal {
  readonly code: string;
  readonly reason: string;
  readonly missing: readonly NodeId[];
  readonly next_step: string;
}

const BEGIN_AGAIN =
  "run quorate resume, wait until quorate status shows a leader, run quorate pause, and start again with that " +
  "leader";

export function whyNotLastLeader(facts: LastLeaderFacts): LeaveRefusal | null {
  const { self, position, heard, promise, promotionStarted } = facts;
  const no = (code: string, reason: string, next_step: string, missing: readonly NodeId[] = []) => ({
    code,
    reason,
    next_step,
    missing,
  });
  const awake = heard.filter(({ paused }) => !paused).map(({ id }) => id);
  if (awake.length > 0)
    return no(
      "not_paused",
      `elections are not paused on ${awake.join(" and ")}: a second primary could be elected`,
      "run quorate pause, then retry",
      awake,
    );
  const ahead = heard.find((node) => node.position !== null && comparePositions(node.position, position) > 0);
  if (ahead?.position != null)
    return no(
      "has_more",
      `${ahead.id} has more WAL: it is at ${formatPosition(ahead.position)}, and ${self} is at ` +
        `${formatPosition(position)}`,
      `run the command on the host of ${ahead.id}, and make ${self} its standby (--standby)`,
      [ahead.id],
    );
  const later = heard.find((node) => node.promise > position.timeline);
  if (later !== undefined || promise !== position.timeline || promotionStarted !== promise)
    return no(
      "not_last_leader",
      later === undefined
        ? `${self} was not the last leader${ledBy(facts)}`
        : `${later.id} has promised term ${later.promise}, but ${self} led term ${position.timeline}`,
      "make the last leader the primary and the other nodes its standbys (--standby). If the last leader is " +
        `lost, ${BEGIN_AGAIN}`,
    );
  const rules = inForce(facts.records);
  if (rules === undefined)
    return no(
      "no_rules",
      `the data of ${self} contains no ruleset`,
      "restore the schema quorate on this node, or start its sidecar",
    );
  const known = new Set([self, ...heard.filter(({ member }) => member).map(({ id }) => id)]);
  if (rules.rulesInForce.every((ruleset) => revokes(ruleset, known))) return null;
  const members = new Set(rules.rulesInForce.flatMap(({ cohort }) => cohort.map(({ id }) => id)));
  const silent = [...members].filter((id) => !known.has(id)).sort();
  return no(
    "silent",
    `${silent.join(" and ")} ${silent.length === 1 ? "is" : "are"} unreachable and may have commits that are ` +
      `missing on ${self}`,
    "start the sidecars on those nodes; they start no election while elections are paused",
    silent,
  );
}

function ledBy({ records, position }: LastLeaderFacts): string {
  const written = records.findLast(({ number }) => number.term === position.timeline);
  return written === undefined ? "" : ` (${written.writtenBy} was)`;
}
