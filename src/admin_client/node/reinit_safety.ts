/** Derives the facts about the cluster that decide whether a node's data may be deleted. Performs no I/O. */

import type { Blocked } from "../../core/messages/nodes.js";
import { CORRUPT_PAGES } from "../../core/messages/takeover.js";
import type { ClusterFacts } from "../../core/retention/facts.js";
import { interlocksOf } from "../../core/view/interlocks.js";
import type { History } from "../../core/wal/history.js";
import { parseLsn } from "../../core/wal/lsn.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { rulesetsFromStatus } from "../analysis/what_if.js";
import type { StatusResponse } from "../sidecars/status_query.js";
import { mostCurrentStatus } from "../sidecars/status_query.js";

type NodeJson = StatusJson["nodes"][number];

/** Returns a refusal unless the leader that the other nodes report confirms its leadership itself. */
export function clusterFactsOf(responses: readonly StatusResponse[], node: string): ClusterFacts | Blocked<string> {
  const status = mostCurrentStatus(responses.filter(({ id }) => id !== node));
  const leader = status?.leader ?? null;
  if (status === null || leader === null || !status.established) {
    const reason = `no leader is accepting writes, so ${node} may have the only copy of the data`;
    return { code: "no_leader", reason, missing: [], nextStep: "run quorate explain to see why" };
  }
  const leaderStatus = responses.find(({ id }) => id === leader)?.status;
  if (leader !== node && (leaderStatus?.leader !== leader || leaderStatus.term !== status.term)) {
    const reason = `leader ${leader} did not respond to this command, so the data on ${node} may still be needed`;
    return { code: "leader_silent", reason, missing: [leader], nextStep: "run quorate status" };
  }
  const isDecided = status.ruleset?.decided === true && status.change == null;
  return {
    leader,
    systemIdentifier: status.system_identifier,
    history: historyOf(status),
    restoreTerm: status.restore_term == null ? null : BigInt(status.restore_term),
    // A sidecar that reports restores also reports forced removals.
    removedNodes: status.forced_removal?.nodes ?? (status.restore_term == null ? null : []),
    ruleset: isDecided ? (rulesetsFromStatus(status)?.[0] ?? null) : null,
    isPaused: status.paused,
    nodes: status.nodes.map((row) => ({
      id: row.id,
      defect: defectOf(status, row),
      isDataSuspect: isSuspect(row),
      isOnlyCorrupt: isOnlyCorrupt(row),
    })),
  };
}

/** Before 0.3.0, a status has only the parent timeline. */
function historyOf({ term, timeline }: StatusJson): History {
  const { parent = null, switch_lsn = null } = timeline ?? {};
  const listed =
    timeline?.ancestors ?? (parent === null || switch_lsn === null ? [] : [{ id: parent, end_lsn: switch_lsn }]);
  return {
    timeline: BigInt(term ?? 0),
    ancestors: listed.map(({ id, end_lsn }) => ({ timeline: BigInt(id), end: parseLsn(end_lsn) })),
  };
}

function defectOf({ leader, term }: StatusJson, node: NodeJson): string | false {
  if (!node.reachable) return "is unreachable";
  if (!node.voter || node.postgres !== "running") return `is not ready (${node.why_not ?? "not a voter yet"})`;
  if (node.id === leader || (node.term === term && node.streaming === true)) return false;
  return `is not streaming from ${leader}`;
}

function isSuspect({ data_suspect, troubles }: NodeJson): boolean | null {
  if (data_suspect !== undefined) return data_suspect;
  return troubles === null ? null : (interlocksOf({ problems: troubles }).isDataSuspect ?? null);
}

function isOnlyCorrupt({ troubles }: NodeJson): boolean {
  if (troubles?.some(({ code }) => code === CORRUPT_PAGES) !== true) return false;
  // The length shows whether the list may be truncated.
  const problems = troubles.map(({ code }) => ({ code: code === CORRUPT_PAGES ? "" : code }));
  return interlocksOf({ problems }).isDataSuspect === false;
}
