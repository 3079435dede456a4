/**
 * Whether a stopped node has every acknowledged commit, so that it may go on as a plain primary. No I/O here.
 *
 * It is proven as in an election (docs/development/protocol.md#sufficient-recruitments): the node led the last term that any of the
 * nodes heard of, and those that are silent are too few to have acknowledged anything without one of these.
 */
import { comparePositions, formatPosition, type Position, type Term } from "../log/position.js";
import { revokes } from "../quorum/sufficiency.js";
import { inForce } from "../ruleset/in_force.js";
import type { NodeId, RulesetRecord } from "../ruleset/ruleset.js";

/** What the sidecar of another node says. */
export interface HeardNode {
  readonly id: NodeId;
  /** False: it lost its data since it became a member, so it proves nothing. */
  readonly member: boolean;
  readonly paused: boolean;
  readonly promise: Term;
  /** Null: it has no data, or cannot tell. */
  readonly position: Position | null;
}

export interface LastLeaderFacts {
  readonly self: NodeId;
  /** The highest term that this node promised, and the last one under which it was promoted. */
  readonly promise: Term;
  readonly promotionStarted: Term;
  /** Where its log ends. */
  readonly position: Position;
  /** The rules in its log. */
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
  "quorate resume, wait until quorate status shows a leader, then quorate pause, and begin with that one";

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
      `${awake.join(" and ")} would elect another leader, which writes beside this one`,
      "quorate pause, then ask again",
      awake,
    );
  const ahead = heard.find((node) => node.position !== null && comparePositions(node.position, position) > 0);
  if (ahead?.position != null)
    return no(
      "has_more",
      `${ahead.id} has more: its log ends at ${formatPosition(ahead.position)}, that of ${self} at ${formatPosition(position)}`,
      `ask on the host of ${ahead.id}, and let ${self} follow it (--standby)`,
      [ahead.id],
    );
  const later = heard.find((node) => node.promise > position.timeline);
  if (later !== undefined || promise !== position.timeline || promotionStarted !== promise)
    return no(
      "not_last_leader",
      later === undefined
        ? `${self} did not lead last${ledBy(facts)}`
        : `${later.id} has heard of term ${later.promise}, and ${self} led term ${position.timeline}`,
      `the last leader becomes the primary, and the others follow it (--standby). If it is lost: ${BEGIN_AGAIN}`,
    );
  const rules = inForce(facts.records);
  if (rules === undefined)
    return no("no_rules", `the log of ${self} names no members`, "bring back its schema quorate, or start its sidecar");
  const known = new Set([self, ...heard.filter(({ member }) => member).map(({ id }) => id)]);
  if (rules.rulesInForce.every((ruleset) => revokes(ruleset, known))) return null;
  const members = new Set(rules.rulesInForce.flatMap(({ cohort }) => cohort.map(({ id }) => id)));
  const silent = [...members].filter((id) => !known.has(id)).sort();
  return no(
    "silent",
    `${silent.join(" and ")} ${silent.length === 1 ? "is" : "are"} silent, and may have taken commits that ${self} lacks`,
    "start their sidecars again: while elections are paused, they only answer",
    silent,
  );
}

function ledBy({ records, position }: LastLeaderFacts): string {
  const written = records.findLast(({ number }) => number.term === position.timeline);
  return written === undefined ? "" : `: ${written.writtenBy} did`;
}
