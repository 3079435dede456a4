/**
 * Refuses an election below a position that is known to be committed (design/rejoining.md#lost-wal). With
 * intact nodes this never applies, because every sufficient recruitment includes a node that has that position.
 *
 * Example: n1 and n2 have flushed 2:0/90. n3 lags at 2:0/40, but has received n1's quorum LSN. n2 is reverted to a
 * snapshot at 2:0/50, and n1 reboots. n2 and n3 are sufficient, but wait for n1.
 */

import { PARTITION_HINT } from "../hints.js";
import type { Blocked } from "../messages/nodes.js";
import type { NodeReply, Proposal } from "../state/election.js";
import { isBelow } from "../wal/known_positions.js";
import { formatPosition } from "../wal/position.js";

export function missingCommits(proposal: Proposal, answers: readonly NodeReply[]): Blocked | null {
  const { position, recruited, ruleset, candidate } = proposal;
  // A single member has no node to wait for.
  if (ruleset.members.length === 1 || answers.some((a) => a.isEstimate === true && recruited.includes(a.id)))
    return null;
  const system = answers.find(({ id }) => id === candidate)?.systemIdentifier;
  const reporter = answers.find(
    (a) => !a.unknownNode && a.systemIdentifier === system && isBelow(position, a.committed),
  );
  if (reporter?.committed === undefined) return null;
  const { timeline } = reporter.committed;
  // A delayed status may predate these commits, unless its sender had already promised a later term.
  if (answers.some((a) => a.statusPromise !== undefined && a.statusPromise <= timeline && recruited.includes(a.id)))
    return null;
  const missing = ruleset.members.map(({ id }) => id).filter((id) => !recruited.includes(id));
  return {
    code: "commits_missing",
    reason:
      `cannot elect a leader without data loss: ${reporter.id} reports commits up to ` +
      `${formatPosition(reporter.committed)}, but the WAL of ${recruited.join(", ")} ends at ` +
      `${formatPosition(position)}. A node has damaged WAL or was reverted to a snapshot`,
    missing,
    nextStep:
      missing.length > 0
        ? `bring ${missing.join(" or ")} back online; ${PARTITION_HINT}. Only if these nodes are permanently lost, accept the loss with quorate force-remove`
        : "undo the revert, or restore a backup; to accept the loss, stop one node and run quorate force-remove for it",
  };
}
