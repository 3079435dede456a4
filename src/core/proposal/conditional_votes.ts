/**
 * When an election may count a node that runs on a copy of its `data_dir` (design/rejoining.md#conditional-votes).
 *
 * Example: leader n1 has committed x with the former server of n2, after n2 was copied. The copy and n3 are a majority,
 * but lack x. They wait for n1.
 */

import type { Blocked } from "../messages/nodes.js";
import { revokes, sufficesForAny } from "../quorum/sufficiency.js";
import type { EffectiveRulesets } from "../ruleset/effective_rulesets.js";
import { memberOf, type Ruleset } from "../ruleset/ruleset.js";
import type { NodeReply } from "../state/election.js";
import { ONLY_COPY } from "../view/relocation.js";
import { LSN_ZERO } from "../wal/lsn.js";
import { comparePositions, formatPosition, type Position } from "../wal/position.js";

/**
 * Null if the recruitment has every commit that is still on any member. That holds if the nodes without the copies
 * intersect every quorum, or if no member is missing.
 * @param position The newest position in the recruitment.
 */
export function blockedByCopies(
  rules: EffectiveRulesets,
  position: Position,
  recruited: readonly NodeReply[],
): Blocked | null {
  const copies = recruited.filter(({ conditionalVote }) => conditionalVote === true);
  if (copies.length === 0) return null;
  const others = recruited.filter((reply) => !copies.includes(reply));
  const membersAmong = (ruleset: Ruleset, replies: readonly NodeReply[]) =>
    new Set(replies.filter((a) => memberOf(ruleset, a.id)?.incarnation === a.incarnation).map(({ id }) => id));
  const dependent = rules.all.filter((ruleset) => !revokes(ruleset, membersAmong(ruleset, others)));
  // A former primary needs no lease if every election needs its node, so it is not replaced while it has followers.
  const mayServeWithoutLease =
    others.some(({ isStreaming }) => isStreaming === true) &&
    !sufficesForAny(rules.all, new Set(others.map(({ id }) => id)));
  if (dependent.length === 0 && !mayServeWithoutLease) return null;
  const absent = dependent.flatMap((ruleset) =>
    ruleset.members.map(({ id }) => id).filter((id) => !membersAmong(ruleset, recruited).has(id)),
  );
  const missing = [...new Set(absent)].sort();
  const moved = copies.map(({ id }) => id).sort();
  const attest = `create the file state/${ONLY_COPY} on ${moved.join(" and ")}, and restart each of these sidecars`;
  if (missing.length > 0)
    return {
      code: "not_enough",
      reason:
        `cannot elect a leader without risking data loss: the copied data_dir of ${moved.join(" and ")} may lack ` +
        `commits that are only on ${missing.join(" or ")}`,
      missing,
      nextStep:
        `bring ${missing.join(" and ")} back online. If that is impossible, and each former server was stopped for ` +
        `good before it was copied, ${attest}`,
    };
  // A primary sends only WAL that it has flushed. If its copy has less than another node, it has kept running, and
  // commits may be on former servers alone.
  const writer = [rules.base, ...rules.pending].findLast(({ number }) => number.term === position.timeline)?.writtenBy;
  const outdated = copies.find((copy) => copy.id === writer && comparePositions(copy.position, position) < 0);
  if (outdated === undefined || !recruited.some((reply) => hasRecordAfter(reply, outdated.position))) return null;
  return {
    code: "commits_missing",
    reason:
      `cannot elect a leader without risking data loss: the copied data_dir of leader ${outdated.id} ends at ` +
      `${formatPosition(outdated.position)}, but its former server has written WAL up to ${formatPosition(position)}`,
    missing: [],
    nextStep:
      `stop the former servers of ${moved.join(" and ")} for good, and copy each data_dir again. To accept the loss ` +
      `of the commits that only they have, stop them, ${attest}`,
  };
}

/** An estimate can end within a record that a crashed leader never completed. Only its replayed part is certain. */
function hasRecordAfter({ position, isEstimate, statusReplayLsn }: NodeReply, end: Position): boolean {
  const lsn = isEstimate === true ? (statusReplayLsn ?? LSN_ZERO) : position.lsn;
  return comparePositions({ ...position, lsn }, end) > 0;
}
