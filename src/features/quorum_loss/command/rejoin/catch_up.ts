/** Waits until the returning nodes have cloned, and has the leader add them. */
import { setTimeout as sleep } from "node:timers/promises";
import { rejoinProgress } from "../../../../admin_client/analysis/rejoin_progress.js";
import { type AdminContext, type Cluster, stderrLines } from "../../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../../admin_client/errors.js";
import { refusalText } from "../../../../admin_client/refusal.js";
import { progressPrinter } from "../../../../admin_client/waiting.js";
import { OBSERVERS_MAX } from "../../../../core/limits.js";
import { policyText } from "../../../../core/ruleset/policy.js";
import { readPolicy } from "../../../../core/ruleset/read_policy.js";
import type { StatusJson } from "../../../../json_output/schemas.js";
import { deadlineAfter } from "../../../../platform/polling.js";
import type { RejoinPlan, ReturningNode } from "../../decide/rejoin.js";
import { askLeader, fetchLeader } from "./requests.js";

const POLL_INTERVAL_MS = 300;
/** The request invites the nodes until the end of the term, even if it is refused. */
const INVITE_INTERVAL_MS = 10_000;
const REQUEST_WAIT_MS = 5_000;

export const RESUME_HINT = "run quorate readmit again to resume";

function rowOf(status: StatusJson | null, { node }: ReturningNode) {
  return status?.nodes.find(({ id }) => id === node.id);
}

function isStreaming(status: StatusJson, returning: ReturningNode): boolean {
  const row = rowOf(status, returning);
  return row?.reachable === true && row.streaming === true && row.term === status.term;
}

function isComplete(status: StatusJson, nodes: readonly ReturningNode[], { change }: RejoinPlan): boolean {
  const wanted = change?.request.policy ?? null;
  const read = readPolicy(status.ruleset?.policy);
  if (wanted !== null && !(read.ok && policyText(read.policy) === policyText(wanted))) return false;
  const isBack = (each: ReturningNode) =>
    (isStreaming(status, each) || status.leader === each.node.id) &&
    (!each.steps.includes("join") || (rowOf(status, each)?.member === true && rowOf(status, each)?.voter === true));
  return status.ruleset?.decided === true && status.change == null && nodes.every(isBack);
}

/** Prints in steps of 10%, because the byte count and rate change on every poll. */
function printProgress(status: StatusJson, each: ReturningNode, print: (line: string, step: string) => void) {
  const row = rowOf(status, each);
  const { line, percent } = rejoinProgress(row?.rejoin);
  const text = row?.streaming === true ? "streaming" : (line ?? row?.why_not ?? "starting");
  const step = `${Math.floor((percent ?? 0) / 10)} ${row?.postgres} ${row?.streaming} ${row?.why_not?.split(";")[0]}`;
  print(`${each.node.id}: ${text}`, step);
}

/** Returns the leader once its status shows the result. Continues across leader changes. */
export async function catchUp(context: AdminContext, cluster: Cluster, plan: RejoinPlan, waitMs: number) {
  const { config } = cluster;
  const nodes = plan.nodes.filter(({ steps }) => steps.includes("renew") || steps.includes("join"));
  const joining = nodes.filter(({ steps }) => steps.includes("join"));
  // Beyond this limit, the leader serves the nodes only while a request waits for them.
  const mayInvite = joining.length + config.nodes.filter(({ observer }) => observer).length <= OBSERVERS_MAX;
  const deadline = deadlineAfter(waitMs);
  const printers = nodes.map((each) => ({ each, print: progressPrinter(stderrLines(context)) }));
  let invited = { term: null as number | null, until: deadlineAfter(0) };
  let obstacle = "the nodes are not streaming yet";
  for (; !deadline.hasPassed(); await sleep(POLL_INTERVAL_MS)) {
    const found = await fetchLeader(cluster);
    if (found === null) continue;
    const { leader, status } = found;
    for (const { each, print } of printers) printProgress(status, each, print);
    if (isComplete(status, nodes, plan)) return leader;
    const isReady = joining.every((each) => isStreaming(status, each));
    const isInvited = invited.term === status.term && !invited.until.hasPassed();
    const areMembers = joining.every((each) => rowOf(status, each)?.member === true);
    if (plan.change === null || areMembers || (isInvited && !isReady)) continue;
    const requestWaitMs = mayInvite ? (isReady ? REQUEST_WAIT_MS : 0) : waitMs;
    const reply = await askLeader(cluster, leader, { ...plan.change.request, waitMs: requestWaitMs });
    const refusal = reply.ok && "refusal" in reply.result ? reply.result.refusal : null;
    if (refusal?.code === "not_connected") invited = { term: status.term, until: deadlineAfter(INVITE_INTERVAL_MS) };
    obstacle = refusal === null ? (reply.ok ? obstacle : reply.reason) : refusalText(refusal);
    if (isReady && refusal !== null && ["invalid_ruleset", "not_enforceable"].includes(refusal.code))
      throw new CommandFailed(EXIT.failed, refusal.code, `the nodes are streaming but could not be added: ${obstacle}`);
  }
  throw new CommandFailed(
    EXIT.failed,
    "rejoin_incomplete",
    `the nodes have not rejoined in time: ${obstacle}. Clones continue in the background; ${RESUME_HINT}.`,
  );
}
