/** Decides whether a node's data can be removed safely. Performs no I/O. */

import type { Refusal } from "../../api/operation_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import { whatIf } from "../analysis/what_if.js";
import type { StatusResponse } from "../sidecars/status_query.js";
import { mostCurrentStatus } from "../sidecars/status_query.js";

/** If another node has one of these problems, the data to be removed may be the better copy. */
const DATA_RISK_CODES: readonly unknown[] = ["corrupt_pages", "corrupt_source", "disk_missing", "would_not_start"];

export type RemovalSafety = { readonly leader: string; readonly refusal: null } | { readonly refusal: Refusal };

/**
 * Removal is safe only if the leader itself confirms its leadership and every other member is streaming from it. The
 * other nodes then have every acknowledged commit, and writes continue without this node.
 */
export function checkDataRemoval(responses: readonly StatusResponse[], node: string): RemovalSafety {
  const status = mostCurrentStatus(responses.filter(({ id }) => id !== node));
  const refuse = (code: string, reason: string, next_step: string, missing: readonly string[] = []): RemovalSafety => ({
    refusal: { code, reason, missing: [...missing], next_step },
  });
  const leader = status?.leader ?? null;
  if (status === null || leader === null || !status.established)
    return refuse(
      "no_leader",
      `no leader is accepting writes, so ${node} may have the only copy of the data`,
      "run quorate explain to see why",
    );
  if (leader === node) return refuse("leads", `${node} is the leader`, "run quorate switchover first");
  const leaderStatus = responses.find(({ id }) => id === leader)?.status;
  if (leaderStatus?.leader !== leader || leaderStatus.term !== status.term)
    return refuse(
      "leader_silent",
      `leader ${leader} did not respond to this command, so the data on ${node} may still be needed`,
      "run quorate status",
      [leader],
    );
  const { ruleset } = status;
  if (ruleset === null || !ruleset.decided || status.change != null)
    return refuse(
      "rules_change",
      "a membership or policy change is in progress",
      "wait until the change is complete (see quorate status), then try again",
    );
  if (status.paused) return refuse("paused", "automatic failover is paused", "run quorate resume, then try again");
  if (mayHoldReplacedData(status, node))
    return refuse(
      "previous_data_needed",
      `${node} has not rejoined since the last restore, so quorate restore --undo may need its data`,
      `wait until ${node} is streaming, or give up the undo with quorate restore --remove-previous`,
    );
  const others = ruleset.cohort.filter((id) => id !== node);
  for (const id of others) {
    const defect = describeUnhealthy(status, id);
    if (defect !== null)
      return refuse(
        "others_amiss",
        `${id} ${defect}, so the data on ${node} may be needed`,
        `repair ${id} first; see quorate status`,
        [id],
      );
  }
  if (!ruleset.cohort.includes(node)) return { leader, refusal: null };
  const without = whatIf(status, [{ node }]);
  if (without.ok && without.answer.writes === "go_on") return { leader, refusal: null };
  const reason = without.ok ? without.answer.says : without.reason;
  return refuse(
    "needed",
    `the node is needed for the quorum (${reason})`,
    "add another node first, or change the durability policy",
  );
}

/** After a restore, a node's data directory becomes previous data only when its clone is swapped in. */
function mayHoldReplacedData({ nodes }: StatusJson, id: string): boolean {
  const keeping = nodes.filter(({ troubles }) => troubles?.some(({ code }) => code === "previous_data_kept"));
  const node = nodes.find((each) => each.id === id);
  return keeping.length > 0 && node?.reachable === true && node.streaming !== true && !keeping.includes(node);
}

function describeUnhealthy({ nodes, leader, term }: StatusJson, id: string): string | null {
  const node = nodes.find((each) => each.id === id);
  if (node === undefined || !node.reachable) return "is unreachable";
  if (!node.voter || node.postgres !== "running") return `is not ready (${node.why_not ?? "not a voter yet"})`;
  const problem = (node.troubles ?? []).find(({ code }) => DATA_RISK_CODES.includes(code));
  if (problem !== undefined) return `has a problem (${problem.text})`;
  return id === leader || (node.term === term && node.streaming === true) ? null : `is not streaming from ${leader}`;
}
