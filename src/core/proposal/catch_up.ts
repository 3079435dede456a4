/** Which node can fetch which WAL in an election (design/elections.md#candidate-selection). */

import { PARTITION_HINT } from "../hints.js";
import type { Blocked } from "../messages/nodes.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { NodeReply } from "../state/election.js";
import { contains } from "../wal/history.js";
import { comparePositions, isEmptyPosition, TERM_NONE } from "../wal/position.js";

type NodeWal = Pick<NodeReply, "id" | "position" | "history" | "walFrom" | "restoreTerm">;

/** Whether no known obstacle keeps the candidate from streaming up to the source's position. */
export function canCatchUp(candidate: NodeWal, source: NodeWal): boolean {
  const { position, restoreTerm = TERM_NONE } = candidate;
  const { walFrom } = source;
  if (hasDiverged(candidate, source)) return false;
  if (position.timeline < restoreTerm && restoreTerm <= (source.history?.timeline ?? TERM_NONE)) return false;
  // A witness keeps only recent WAL.
  return walFrom === undefined || walFrom <= position.lsn;
}

/** Without a history, the candidate's position may be an estimate that includes a partial record. */
function hasDiverged(candidate: NodeWal, { history }: NodeWal): boolean {
  return history !== undefined && candidate.history !== undefined && !contains(history, candidate.position);
}

/**
 * The witnesses that are ahead of all data nodes, none of which can fetch their WAL. Those without a history are
 * omitted: before 0.3.0, a witness would delete that WAL after a forced removal.
 */
export function strandedWitnesses(voters: readonly NodeWal[], isWitness: (id: NodeId) => boolean): NodeId[] {
  const dataNodes = voters.filter(({ id, position }) => !isWitness(id) && !isEmptyPosition(position));
  const usable = [...dataNodes, ...voters.filter((source) => dataNodes.some((node) => canCatchUp(node, source)))];
  if (usable.length === 0) return [];
  return voters
    .filter(
      ({ history, position }) =>
        history !== undefined && usable.every((node) => comparePositions(node.position, position) < 0),
    )
    .map(({ id }) => id);
}

/** Why a sufficient recruitment has no candidate. @param eligible The recruited nodes that may lead. */
export function blockedByCatchUp(
  newest: readonly NodeReply[],
  eligible: readonly NodeReply[],
  isWitness: (id: NodeId) => boolean,
): Blocked {
  const missing = newest.map(({ id }) => id);
  const obstacles = eligible.filter((node) => !newest.includes(node)).map((node) => describeObstacle(node, newest));
  const ifLost = missing.every(isWitness)
    ? `; ${PARTITION_HINT}. While quorate status shows a node as cloning, wait: it restores a backup, which loses no commit. ` +
      "Otherwise fix its restore error, if any. Only if the other nodes are permanently lost and no backup can be " +
      "restored, remove them with quorate force-remove, which shows the data loss first"
    : "";
  return {
    code: "needs_catch_up",
    reason:
      `the newest WAL is only on ${missing.join(" and ")}, which cannot become leader, and no available node can ` +
      `catch up and become leader${obstacles.length === 0 ? "" : `: ${obstacles.join("; ")}`}`,
    missing,
    nextStep: `bring the other nodes back online so that a node with this WAL can become leader${ifLost}`,
  };
}

function describeObstacle(node: NodeReply, sources: readonly NodeReply[]): string {
  const { id, position, rewindsFrom } = node;
  if (rewindsFrom !== undefined) return `${id} has not finished a rewind`;
  if (isEmptyPosition(position)) return `${id} has no data`;
  if (sources.some((source) => hasDiverged(node, source)))
    return `${id} has diverged from that WAL on timeline ${position.timeline}`;
  if (sources.every(({ walFrom }) => walFrom !== undefined && walFrom > position.lsn))
    return `${id} needs older WAL, which is not available there`;
  return sources.some((source) => canCatchUp(node, source))
    ? `${id} failed to catch up or may not be chosen`
    : `the data of ${id} predates a restore`;
}
