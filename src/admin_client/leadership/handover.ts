/** Requests a switchover or a failover, and waits for its outcome. */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import type { HandoverResult } from "../../core/messages/admin_requests.js";
import type { LeaderTransfer } from "../../core/state/operations.js";
import { timingsFrom } from "../../core/timings.js";
import { ADMIN_CALLS, type AdminRequestReply, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { HandoverJson } from "../../json_output/operation_schemas.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { deadlineAfter, pollValue } from "../../platform/polling.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { memberRegion } from "../analysis/home_region.js";
import { takeoverConsequence } from "../analysis/takeover_summary.js";
import type { AdminContext, Cluster } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { refusalJson, refusalText } from "../refusal.js";
import { sendInterruptibly } from "../sidecars/cancellation.js";
import { requestCause, requestTarget } from "../sidecars/requests.js";
import {
  fetchAllStatuses,
  fetchNodeStatus,
  mostCurrentStatus,
  noSidecarAnswered,
  type StatusResponse,
} from "../sidecars/status_query.js";
import { warnOfColdCaches } from "./cold_cache.js";
import { type Consent, confirmLosses, withFitnessConsent } from "./consent.js";
import { awaitSlowElection } from "./slow_election.js";
import { refuseIfUninstalled } from "./uninstalled.js";

const POLL_INTERVAL_MS = 100;
/** Does not cover a clone, which takes too long to wait for. */
const SETTLE_TIMEOUT_MS = 15_000;

export interface LeaderChange {
  readonly config: ClusterConfig;
  readonly tls: TlsMaterial | null;
  readonly before: StatusJson;
  readonly leader: string;
  readonly term: number;
}

/**
 * Waits until the new leader has the same streaming members as the old one had. Right after a leader change, the
 * ruleset is not yet decided in the new term and the old leader has not rejoined, so restarting a sidecar would cause
 * another failover.
 * @returns what is still in progress, or null if nothing is.
 */
export async function waitUntilSettled(change: LeaderChange, timeoutMs = SETTLE_TIMEOUT_MS): Promise<string | null> {
  const read = async () =>
    describeUnsettled(change, mostCurrentStatus(await fetchAllStatuses(change.config, change.tls)));
  return pollValue(deadlineAfter(timeoutMs), POLL_INTERVAL_MS, read, (pending) => pending === null);
}

export function describeUnsettled(
  { before, leader, term }: Omit<LeaderChange, "config" | "tls">,
  now: StatusJson | null,
) {
  if (now === null) return "no sidecar is reachable";
  if ((now.term ?? 0) > term)
    return `a newer term has begun: term ${now.term}, leader ${now.leader ?? "not elected yet"}`;
  if (now.leader !== leader || !now.established) return `not all nodes recognize ${leader} as the leader yet`;
  if (now.ruleset?.decided === false) return "the ruleset is not decided in the new term yet";
  const late = quorumNodes(before).filter((id) => !quorumNodes(now).includes(id));
  return late.length === 0 ? null : `${late.join(" and ")} ${late.length > 1 ? "are" : "is"} not streaming yet`;
}

/** The nodes that currently count toward the quorum. */
function quorumNodes({ nodes, leader }: StatusJson): string[] {
  const active = nodes.filter((n) => n.reachable && n.voter && (n.id === leader || n.streaming === true));
  return active.map(({ id }) => id);
}

/** A failover needs consent only to another sort order, because the leader may be unusable. */
function warnOfUnfitTarget({ stderr }: AdminContext, { nodes }: StatusJson, to: string | undefined): void {
  const target = nodes.find(({ id }) => id === to);
  if (target?.takeover?.state === "unfit") stderr.write(`warning: ${to} ${takeoverConsequence(target)}\n`);
}

/** With manual failover, the leader refuses such a target instead. */
function warnOfLeavingHome({ stderr }: AdminContext, status: StatusJson, to: string | undefined): void {
  const { home, failover } = status.ruleset?.regions ?? {};
  const region = memberRegion(status, to ?? null);
  if (failover !== "automatic" || region === null || region === home) return;
  stderr.write(
    `${withHint(`${to} is outside home region ${home}, where the next failover returns`, `to move the home too, run quorate switchover --region ${region}`)}\n`,
  );
}

/** Exceeds the time that the sidecar may still wait after its deadline for a leader to be established. */
export function responseMarginMs({ timings }: ClusterConfig): number {
  const { detectMs, establishMs } = timingsFrom(timings.detect_ms);
  return Math.max(30_000, 2 * (detectMs + establishMs));
}

const LEADER_POLL_INTERVAL_MS = 200;
const LEADER_TIMEOUT_MS = 10_000;
/** A node that did not respond to a request may be down, so do not wait long for its status. */
const SUSPECT_STATUS_MS = 500;

interface HandoverOptions extends Consent {
  readonly kind: LeaderTransfer["kind"];
  readonly to?: string;
  /** The node that coordinates a failover. */
  readonly node?: string;
  readonly deadlineMs: number;
  readonly force?: boolean;
  readonly confirmRegion?: string;
  readonly reason: string;
}

/** Returns null if interrupted by Ctrl-C. */
export async function transferLeadership(
  context: AdminContext,
  cluster: Cluster,
  options: HandoverOptions,
): Promise<HandoverJson | null> {
  const { config, tls } = cluster;
  const { kind } = options;
  const responses = await fetchAllStatuses(config, tls);
  const before = mostCurrentStatus(responses);
  if (before === null) throw noSidecarAnswered(responses);
  if (kind === "failover") refuseIfUninstalled(responses);
  const recipient = selectRecipient(config, options, responses, before);
  const goal = options.to ?? "the best candidate";
  context.stderr.write(`requesting a ${kind} from ${before.leader ?? "no leader"} to ${goal}, via ${recipient.id}\n`);
  await confirmLosses(context, before, kind === "failover" ? { yes: true } : options);
  if (kind === "failover") warnOfUnfitTarget(context, before, options.to);
  else warnOfColdCaches(context, responses, options);
  warnOfLeavingHome(context, before, options.to);
  return withFitnessConsent(context, options, (allowUnfit) =>
    requestTransfer(context, cluster, { ...options, allowUnfit }, { recipient, before }),
  );
}

async function requestTransfer(
  context: AdminContext,
  { config, tls }: Cluster,
  options: HandoverOptions,
  { recipient, before }: { readonly recipient: NodeConfig; readonly before: StatusJson },
): Promise<HandoverJson | null> {
  const { kind, deadlineMs } = options;
  const startedMs = performance.now();
  const { id } = recipient;
  // The checkpoint before a switchover can take as long as the deadline, and does not count toward it.
  const to = { ...requestTarget(config, recipient, tls), deadlineMs: 2 * deadlineMs + responseMarginMs(config) };
  const force = options.force === true ? { force: true } : {};
  const request = {
    to: options.to ?? null,
    deadlineMs,
    cause: requestCause(context, options.reason),
    ...force,
    acceptsUnfit: options.allowUnfit,
    confirmRegion: options.confirmRegion,
  };
  const reply = await sendInterruptibly({
    context,
    to,
    cause: request.cause,
    send: (signal) => sendAdminRequest(to, ADMIN_CALLS[kind], request, signal),
  });
  if (reply === null) return null;
  const isUnknown = reply.ok && reply.result.kind === "unknown";
  const late = isUnknown ? await awaitSlowElection(context, { config, tls }, before, options.to) : null;
  const head = {
    schema: `quorate.${kind}/1` as const,
    from: before.leader,
    asked: id,
    took_ms: Math.round(performance.now() - startedMs),
  };
  const outcome = reply.ok ? handoverOutcome(late ?? reply.result) : await outcomeFromStatus(config, tls, id, reply);
  const { leader, term } = outcome;
  const known = outcome.ok && leader !== null && term !== null;
  const inProgress = known ? await waitUntilSettled({ config, tls, before, leader, term }) : null;
  return { ...head, ...outcome, ...(known ? { under_way: inProgress } : {}) };
}

/** A switchover is sent to the leader. A failover is sent to another node, preferably the target. */
function selectRecipient(
  config: ClusterConfig,
  { kind, to, node }: HandoverOptions,
  responses: readonly StatusResponse[],
  { leader, term }: StatusJson,
): NodeConfig {
  const reachable = responses.filter(({ status }) => status !== null).map(({ id }) => id);
  const others = reachable.filter((id) => id !== leader);
  const recipientId =
    kind === "switchover"
      ? leader
      : (node ?? [to, ...others, ...reachable].find((id) => id !== undefined && reachable.includes(id)));
  if (recipientId == null)
    throw new CommandFailed(
      EXIT.refused,
      "no_leader",
      `cannot switch over: there is no leader${term === null ? "" : ` in term ${term}`}`,
      { hint: "run quorate explain to see why, or quorate failover to elect one" },
    );
  const recipient = config.nodes.find(({ id }) => id === recipientId);
  if (recipient === undefined)
    throw new CommandFailed(
      EXIT.failed,
      "leader_not_in_config",
      `leader ${recipientId} is not listed in ${config.file}`,
      { hint: "add it to the file" },
    );
  return recipient;
}

type Outcome = Pick<HandoverJson, "ok" | "leader" | "term" | "refusal" | "reason">;

export function handoverOutcome(result: HandoverResult): Outcome {
  const noLeader = { ok: false, leader: null, term: null, refusal: null, reason: null };
  switch (result.kind) {
    case "done":
      return { ...noLeader, ok: true, leader: result.leader, term: Number(result.term) };
    case "failed":
      return { ...noLeader, leader: result.leader, term: Number(result.term), reason: result.reason };
    case "unknown":
      return { ...noLeader, reason: refusalText(result) };
    case "refused":
      return { ...noLeader, refusal: refusalJson(result.refusal) };
  }
}

/**
 * Determines the outcome from the status of all nodes, after the sidecar that received the request failed to respond.
 */
export async function outcomeFromStatus(
  config: ClusterConfig,
  tls: TlsMaterial | null,
  recipient: string,
  reply: AdminRequestReply<never> & { ok: false },
): Promise<Outcome> {
  const observe = async () => {
    const responses = await Promise.all(
      config.nodes.map((node) =>
        fetchNodeStatus(config, node, tls, undefined, node.id === recipient ? SUSPECT_STATUS_MS : undefined),
      ),
    );
    const status = mostCurrentStatus(responses);
    // The other nodes keep reporting a failed leader until their own timeout expires.
    const responds = responses.some((each) => each.id === recipient && each.status !== null);
    return status?.leader === recipient && !responds ? null : status;
  };
  const hasLeader = (status: StatusJson | null) => status?.leader != null && status.established;
  const observed = await pollValue(deadlineAfter(LEADER_TIMEOUT_MS), LEADER_POLL_INTERVAL_MS, observe, hasLeader);
  const reason = `${recipient} did not report the outcome: ${reply.reason}`;
  const known =
    observed?.established === true ? { leader: observed.leader, term: observed.term } : { leader: null, term: null };
  return { ok: false, ...known, refusal: null, reason };
}
