/** Decides whether a node whose WAL the plan of `quorate force-remove --keep` lacks must stop that plan. */

import { decodeMessage } from "../../../core/hints.js";
import { parseLsn } from "../../../core/wal/lsn.js";
import { comparePositions, POSITION_EMPTY } from "../../../core/wal/position.js";
import type { NodeReport, Obstacle, SourceJson } from "../schema/last_copy.js";
import { endOf } from "./last_copy.js";

/** A node whose sidecar runs. */
export interface RespondingNode {
  readonly id: string;
  /** Null if the node has refused to report, or could not. */
  readonly report: NodeReport | null;
}

/** A node without this database, or whose WAL ends no later than that of the kept node, is no obstacle. */
export function findUnreadSource(
  kept: NodeReport,
  sources: readonly SourceJson[],
  responding: readonly RespondingNode[],
): Obstacle | null {
  const end = sources.find(({ use }) => use === "kept")?.end ?? null;
  const own = end === null ? POSITION_EMPTY : { timeline: BigInt(end.timeline), lsn: parseLsn(end.lsn) };
  const mayBeAhead = (report: NodeReport) =>
    report.system_identifier === kept.system_identifier &&
    (report.wal === null || comparePositions(endOf(report), own) > 0);
  for (const node of responding) {
    const { id, report } = node;
    const source = sources.find(({ name, kind }) => name === id && kind !== "archive");
    if (source !== undefined && source.use !== "unavailable") continue;
    if (report !== null && !mayBeAhead(report)) continue;
    const { reason, hint } = decodeMessage(source?.detail ?? `${id} is not in the configuration file of ${kept.node}`);
    return {
      code: "source_unreadable",
      reason: `${kept.node} could not read the WAL of ${id}, which may have later commits: ${reason}`,
      next_step: `${remedy(kept.node, node, hint)}, and repeat the command. To continue without those commits, stop the sidecar of ${id}`,
    };
  }
  return null;
}

function remedy(kept: string, { id, report }: RespondingNode, hint: string | undefined): string {
  if (report?.wal === null) return `fix the error in the log of ${id}`;
  if (report !== null && hint !== undefined) return hint;
  return `check that ${kept} can connect to ${id}, and that the configuration file of each lists the other`;
}
