/** Sends a ruleset change to the leader, prints its progress, and returns the outcome. */

import { setTimeout as sleep } from "node:timers/promises";
import type { NodeConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import type { ChangeResult, RulesetChangePlan } from "../../core/messages/admin_requests.js";
import type { AdminRequestReply, AdminRequestTarget } from "../../grpc/admin_request_client.js";
import type { MembershipJson } from "../../json_output/membership.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { deadlineAfter, poll } from "../../platform/polling.js";
import { unavailableMembers } from "../analysis/pending_settings.js";
import { joinProgress } from "../analysis/rejoin_progress.js";
import { describeUnsupervised } from "../analysis/unsupervised.js";
import { type AdminContext, type Cluster, stderrLines } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { newRefusal, refusalJson, refusalText } from "../refusal.js";
import { sendInterruptibly } from "../sidecars/cancellation.js";
import { requestTarget } from "../sidecars/requests.js";
import { fetchAllStatuses, mostCurrentStatus, noSidecarAnswered } from "../sidecars/status_query.js";
import { abortableSleep, progressPrinter } from "../waiting.js";

/** Longer than a leader needs to finish a change that can no longer be rolled back. */
const RESPONSE_MARGIN_MS = 120_000;
const LEADER_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 500;

export interface RulesetChangeOptions extends Cluster {
  /** Describes the change in the progress message. Null suppresses the message. */
  readonly description: string | null;
  readonly waitMs: number;
  readonly cause: string;
  /** The joining node, whose clone progress is printed. */
  readonly joiningNode: string | null;
  readonly send: (to: AdminRequestTarget, signal: AbortSignal) => Promise<AdminRequestReply<ChangeResult>>;
}

export type Outcome = Pick<MembershipJson, "ok" | "asked" | "number" | "took_ms" | "refusal" | "reason">;

interface ChangeResponse {
  readonly outcome: Outcome;
  /** The result of a dry run. */
  readonly plan: RulesetChangePlan | null;
}

/**
 * Sends the request to the leader. A node that lost leadership in the meantime changes nothing, so the request is
 * retried on its successor. Returns null if interrupted by Ctrl-C.
 */
export async function requestRulesetChange(
  context: AdminContext,
  options: RulesetChangeOptions,
): Promise<ChangeResponse | null> {
  const startedMs = performance.now();
  for (;;) {
    const { leader, status } = await findLeader(options);
    if (status.unsupervised !== undefined) {
      const { text, next } = describeUnsupervised(status.unsupervised);
      const refusal = newRefusal("no_leader", text, next);
      return { outcome: { ...EMPTY_CHANGE_OUTCOME, asked: leader.id, took_ms: 0, refusal }, plan: null };
    }
    if (options.description !== null)
      context.stderr.write(`requesting leader ${leader.id} to ${options.description}\n`);
    const reply = await sendWithProgress(context, options, leader);
    if (reply === null) return null;
    const leaderChanged = reply.ok && reply.result.kind === "refused" && reply.result.refusal.code === "not_leader";
    const took_ms = Math.round(performance.now() - startedMs);
    if (!leaderChanged || took_ms > LEADER_TIMEOUT_MS) {
      const plan = reply.ok && reply.result.kind === "planned" ? reply.result.plan : null;
      return { outcome: { asked: leader.id, took_ms, ...outcomeOf(reply) }, plan };
    }
    await sleep(POLL_INTERVAL_MS);
  }
}

export async function findLeader(
  { config, tls }: Cluster,
  purpose = "change the members or the policy",
): Promise<{ leader: NodeConfig; status: StatusJson }> {
  const status = await poll(deadlineAfter(LEADER_TIMEOUT_MS), POLL_INTERVAL_MS, async () => {
    const responses = await fetchAllStatuses(config, tls);
    const observed = mostCurrentStatus(responses);
    if (observed === null) throw noSidecarAnswered(responses);
    return observed.leader !== null && observed.established ? observed : undefined;
  });
  if (status === undefined)
    throw new CommandFailed(EXIT.refused, "no_leader", `cannot ${purpose}: there is no leader`, {
      hint: "run quorate explain to see why",
    });
  const leader = config.nodes.find(({ id }) => id === status.leader);
  if (leader !== undefined) return { leader, status };
  throw new CommandFailed(
    EXIT.failed,
    "leader_not_in_config",
    `leader ${status.leader} is not listed in ${config.file}`,
    { hint: "add it to the file" },
  );
}

/**
 * Waits for the leader's response and prints the progress of the change to stderr. Returns null if interrupted by
 * Ctrl-C.
 */
async function sendWithProgress(
  context: AdminContext,
  { config, tls, waitMs, cause, joiningNode, send }: RulesetChangeOptions,
  leader: NodeConfig,
): Promise<AdminRequestReply<ChangeResult> | null> {
  const to = requestTarget(config, leader, tls);
  const finished = new AbortController();
  const reply = sendInterruptibly({
    context,
    to,
    cause,
    send: (signal) => send({ ...to, deadlineMs: waitMs + RESPONSE_MARGIN_MS }, signal),
  });
  // A rejection is returned below.
  const finish = () => finished.abort();
  reply.then(finish, finish);
  const print = progressPrinter(stderrLines(context));
  while (!finished.signal.aborted) {
    await abortableSleep(POLL_INTERVAL_MS, finished.signal);
    const status = finished.signal.aborted
      ? null
      : mostCurrentStatus(await fetchAllStatuses(config, tls, finished.signal));
    const { line, step } = changeProgress(status, joiningNode);
    if (!finished.signal.aborted) print(line, step);
  }
  return reply;
}

/** The leader's reason for waiting is omitted while it only follows from the state of the joining node. */
export function changeProgress(status: StatusJson | null, joiningNode: string | null): { line: string; step?: string } {
  if (status?.change == null) return { line: "" };
  const { stage, waits_for } = status.change;
  const line = `${stage}${waits_for === null ? "" : `: ${waits_for}`}`;
  const joining = stage === "waiting" && joiningNode !== null ? joinProgress(status, joiningNode) : null;
  if (joining === null) return { line };
  const isMemberDown = status.nodes.some(({ id, reachable }) => !reachable && status.ruleset?.cohort.includes(id));
  return !isMemberDown && unavailableMembers(status).length === 0 ? joining : { line: `${joining.line}; ${line}` };
}

export const EMPTY_CHANGE_OUTCOME = { ok: false, number: null, refusal: null, reason: null };

function outcomeOf(reply: AdminRequestReply<ChangeResult>): Omit<Outcome, "asked" | "took_ms"> {
  if (!reply.ok)
    return {
      ...EMPTY_CHANGE_OUTCOME,
      reason: withHint(`the leader did not report the outcome of the change: ${reply.reason}`, CHECK_STATUS_HINT),
    };
  return { ...EMPTY_CHANGE_OUTCOME, ...resultOf(reply.result) };
}

const CHECK_STATUS_HINT = "check with quorate status whether the change was applied, and run the command again if not";

function resultOf(result: ChangeResult): Partial<Outcome> {
  switch (result.kind) {
    case "done":
      return { ok: true, number: [Number(result.number.term), result.number.subterm] };
    case "refused":
      return { refusal: refusalJson(result.refusal) };
    case "voided":
      return { reason: refusalText(result.refusal) };
    case "unknown":
      return { reason: refusalText(result) };
    case "planned": {
      const { refusal } = result.plan;
      return refusal === null ? { ok: true } : { refusal: refusalJson(refusal) };
    }
  }
}
