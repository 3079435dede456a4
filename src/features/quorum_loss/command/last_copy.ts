/** Makes one data directory the leader without any vote: docs/operations/disaster-recovery.md */

import { randomUUID } from "node:crypto";
import type { Cluster } from "../../../admin_client/context.js";
import { CommandFailed } from "../../../admin_client/errors.js";
import { newRefusal } from "../../../admin_client/refusal.js";
import { NO_RESPONSE, sendJsonRequest } from "../../../admin_client/sidecars/json_request.js";
import { requestCause } from "../../../admin_client/sidecars/requests.js";
import { fetchNodeStatus, type StatusResponse } from "../../../admin_client/sidecars/status_query.js";
import { followJob, withInterrupt } from "../../../admin_client/waiting.js";
import type { CliContext } from "../../../cli/context.js";
import { type ApprovalOptions, approvePlan } from "../../../cli/operation.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import { withHint } from "../../../core/failure.js";
import { operatorCause } from "../../../core/messages/admin_requests.js";
import { COLLATION_DIFFERS } from "../../../core/proposal/consent.js";
import type { Refusal } from "../../../json_output/operation_schemas.js";
import { deadlineAfter, poll } from "../../../platform/polling.js";
import { checkLoaded } from "../../restore/masking_checks.js";
import { findUnreadSource } from "../decide/unread_sources.js";
import {
  LAST_COPY_RPC,
  type LastCopyPlanJson,
  type LastCopyRequest,
  type NodeReport,
  type Obstacle,
} from "../schema/last_copy.js";
import type { ForceRemovalJson } from "../schema.js";
import { formatLastCopyPlan, formatSnapshotPlan } from "../text/last_copy.js";

const REQUEST_MS = 30_000;
const POLL_MS = 200;
/** A cleanly stopped directory has nothing to replay. */
const ELECTION_MS = 120_000;
const ARCHIVE_MS = 120_000;

export interface LastCopyOptions extends ApprovalOptions {
  readonly skipArchive?: boolean;
  readonly assumeLost?: boolean;
  readonly deadlineMs: number;
  readonly reason: string;
}

export type LastCopyOutcome = Pick<ForceRemovalJson, "ok"> &
  Partial<Pick<ForceRemovalJson, "asked" | "leader" | "term" | "took_ms" | "refusal" | "reason" | "last_copy">>;

/** The reports of the nodes that have a status. A failure stands for a node that cannot report. */
export function inspectNodes(
  cluster: Cluster,
  responses: readonly StatusResponse[],
): Promise<(NodeReport | CommandFailed)[]> {
  const reachable = cluster.config.nodes.filter((node) =>
    responses.some(({ id, status }) => id === node.id && status !== null),
  );
  const inspect = (node: NodeConfig) =>
    sendJsonRequest(
      cluster,
      node,
      LAST_COPY_RPC,
      { kind: "inspect" },
      { expected: "report", deadlineMs: REQUEST_MS },
    ).catch(asFailure);
  return Promise.all(reachable.map(inspect));
}

export function asFailure(error: unknown): CommandFailed {
  if (error instanceof CommandFailed) return error;
  throw error;
}

/** Sends `first`, and then `next` while the sidecar works. The result is still `working` after Ctrl-C. */
function follow(context: CliContext, cluster: Cluster, node: NodeConfig, first: LastCopyRequest, next = first) {
  const expected = ["working", "planned", "idle", "failed"] as const;
  const send = (request: LastCopyRequest) =>
    sendJsonRequest(cluster, node, LAST_COPY_RPC, request, { expected, deadlineMs: REQUEST_MS });
  return withInterrupt(context, async (signal) =>
    followJob(context, await send(first), signal, {
      fetch: () => send(next),
      progress: (state) => (state.kind === "working" ? { line: `${node.id}: ${state.progress}` } : null),
      intervalMs: POLL_MS,
      repeatMs: 15_000,
      isTransient: ({ code }) => code === NO_RESPONSE,
      silenceMs: 60_000,
    }),
  );
}

/** A quick comparison for a node that can vote. Returns null if interrupted by Ctrl-C. */
export async function compareSources(
  context: CliContext,
  cluster: Cluster,
  node: NodeConfig,
  { skipArchive, assumeLost, deadlineMs }: LastCopyOptions,
): Promise<LastCopyPlanJson | null> {
  const request = {
    kind: "plan",
    plan: randomUUID(),
    verifies: false,
    archive_ms: skipArchive ? 0 : deadlineMs,
    assumes_lost: assumeLost,
  } as const;
  const result = await follow(context, cluster, node, request);
  return result.kind === "planned" ? result.plan : null;
}

/** The node to keep, and what the sidecars responded before the plan. */
interface Survivor {
  readonly node: NodeConfig;
  readonly report: NodeReport;
  readonly responses: readonly StatusResponse[];
}

/** The command may reach nodes that the kept node cannot. */
async function findMissedSource(
  cluster: Cluster,
  { report: kept, responses }: Survivor,
  { sources }: LastCopyPlanJson,
): Promise<Obstacle | null> {
  const missed = responses.filter(
    ({ id, status, refused }) =>
      (status !== null || refused === true) && !sources.some(({ name, use }) => name === id && use !== "unavailable"),
  );
  const reports = (await inspectNodes(cluster, missed)).flatMap((each) =>
    each instanceof CommandFailed ? [] : [each],
  );
  const responding = missed.map(({ id }) => ({
    id,
    report: reports.find(({ node }) => node === id) ?? null,
  }));
  return findUnreadSource(kept, sources, responding);
}

/** Returns null if interrupted by Ctrl-C. */
export async function keepLastCopy(
  context: CliContext,
  cluster: Cluster,
  survivor: Survivor,
  options: LastCopyOptions & {
    readonly acceptsInconsistent: boolean;
    readonly asCopy?: boolean;
    /** Called after the confirmation. */
    readonly recheck: () => Promise<Refusal | null>;
  },
): Promise<LastCopyOutcome | null> {
  const { node } = survivor;
  const { asCopy = false, assumeLost } = options;
  const plan = randomUUID();
  const archive_ms = options.skipArchive || asCopy ? 0 : Math.max(ARCHIVE_MS, options.deadlineMs);
  const request = {
    kind: "plan",
    plan,
    verifies: true,
    archive_ms,
    as_copy: asCopy,
    assumes_lost: assumeLost,
  } as const;
  const planned = await follow(context, cluster, node, request);
  if (planned.kind !== "planned") return null;
  const obstacle =
    planned.plan.obstacle ??
    (asCopy ? await checkLoaded(context, cluster, node) : await findMissedSource(cluster, survivor, planned.plan));
  const last_copy = { ...planned.plan, obstacle };
  const { inconsistent } = last_copy;
  const command = `quorate ${asCopy ? "open-snapshot" : "force-remove --keep"} ${node.id}`;
  if (obstacle !== null)
    return { ok: false, last_copy, refusal: newRefusal(obstacle.code, obstacle.reason, obstacle.next_step) };
  if (inconsistent !== null && !options.acceptsInconsistent) {
    const next = `a restore from a backup is safer. To open this data anyway, copy its directory, then run ${command} --allow-inconsistent`;
    return {
      ok: false,
      last_copy,
      refusal: newRefusal("inconsistent", `the data of ${node.id} may be inconsistent: ${inconsistent}`, next),
    };
  }
  const name = cluster.config.cluster;
  const claim = asCopy ? "this data is only a copy" : "no other node runs or will run as primary";
  const question = `to confirm that ${claim}, type the name of the cluster (${name}):`;
  const text = asCopy
    ? formatSnapshotPlan(last_copy, name)
    : formatLastCopyPlan(last_copy, node, archive_ms === 0 || assumeLost === true);
  if (!(await approvePlan(context, options, text, { question, accepts: (typed) => typed === name })))
    return { ok: true, last_copy };
  const refusal = await options.recheck();
  if (refusal !== null) return { ok: false, last_copy, refusal };
  const startedMs = performance.now();
  const what = asCopy ? "opening of a snapshot" : `forced removal of all members but ${node.id}`;
  const cause = operatorCause(what, requestCause(context, options.reason));
  const result = await follow(context, cluster, node, { kind: "open", plan, cause }, { kind: "progress" });
  if (result.kind === "working") {
    context.stderr.write(`the recovery continues on ${node.id}; quorate status shows its progress\n`);
    return null;
  }
  const outcome = result.kind === "failed" ? undefined : await untilLeading(cluster, node);
  const common = { last_copy, asked: node.id, took_ms: Math.round(performance.now() - startedMs) };
  if (typeof outcome === "number") return { ...common, ok: true, leader: node.id, term: outcome };
  if (outcome !== undefined)
    return {
      ...common,
      ok: false,
      reason: withHint(`${node.id} is now the only member. ${outcome.reason}`, outcome.next_step),
    };
  const reason =
    result.kind === "failed"
      ? withHint(
          `could not recover the data of ${node.id}: ${result.message}. No data was deleted`,
          `fix the cause, and run ${command} again`,
        )
      : withHint(`${node.id} is now the only member, but does not accept clients yet`, "check quorate status");
  return { ...common, ok: false, reason };
}

/** Returns the term, or the obstacle if the election needs consent. */
function untilLeading({ config, tls }: Cluster, node: NodeConfig) {
  return poll(deadlineAfter(ELECTION_MS), POLL_MS, async () => {
    const { status } = await fetchNodeStatus(config, node, tls);
    if (status?.blocked?.code === COLLATION_DIFFERS) return status.blocked;
    // A leader accepts clients before it writes the decided marker.
    const isServing = status?.leader === node.id && status.established && status.ruleset?.decided === true;
    return isServing ? (status.term ?? undefined) : undefined;
  });
}
