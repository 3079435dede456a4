/** Derives the facts about the cluster that decide whether a node's data may be deleted. Performs no I/O. */

import type { Blocked } from "../../core/messages/nodes.js";
import { CORRUPT_PAGES, CORRUPT_SOURCE } from "../../core/messages/takeover.js";
import type { ClusterFacts } from "../../core/retention/facts.js";
import type { History } from "../../core/wal/history.js";
import { parseLsn } from "../../core/wal/lsn.js";
import { WIRE_LIMITS } from "../../grpc/wire/limits.js";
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
  const isConfirmed = leader === node || (leaderStatus?.leader === leader && leaderStatus.term === status.term);
  if (!isConfirmed || status.restore_term == null) {
    const reason = `leader ${leader} did not respond to this command, so the data on ${node} may still be needed`;
    return { code: "leader_silent", reason, missing: [leader], nextStep: "run quorate status" };
  }
  const isDecided = status.ruleset?.decided === true && status.change == null;
  return {
    leader,
    systemIdentifier: status.system_identifier,
    history: historyOf(status),
    restoreTerm: BigInt(status.restore_term),
    removedNodes: status.forced_removal?.nodes ?? [],
    ruleset: isDecided ? (rulesetsFromStatus(status)?.[0] ?? null) : null,
    isPaused: status.paused,
    nodes: status.nodes.map((row) => ({
      id: row.id,
      defect: defectOf(status, row),
      isDataSuspect: row.data_suspect ?? null,
      isOnlyCorrupt: isOnlyCorrupt(row),
    })),
  };
}

function historyOf({ term, timeline }: StatusJson): History {
  const listed = timeline?.ancestors ?? [];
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

/** The other problems that make a node's data suspect. */
const OTHER_DEFECTS = [CORRUPT_SOURCE, "disk_missing", "would_not_start"];

function isOnlyCorrupt({ troubles }: NodeJson): boolean {
  const codes = troubles?.map(({ code }) => code) ?? [];
  const mayBeTruncated = codes.length >= WIRE_LIMITS.problems;
  return codes.includes(CORRUPT_PAGES) && !mayBeTruncated && !OTHER_DEFECTS.some((code) => codes.includes(code));
}
