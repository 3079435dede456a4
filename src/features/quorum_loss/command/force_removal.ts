/** Force-removes lost members, so that the remaining ones can elect a leader. */

import type { Confirmation } from "../../../admin_client/confirmation.js";
import type { AdminContext, Cluster } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { handoverOutcome, outcomeFromStatus, responseMarginMs } from "../../../admin_client/leadership/handover.js";
import { refuseIfUninstalled } from "../../../admin_client/leadership/uninstalled.js";
import { newRefusal } from "../../../admin_client/refusal.js";
import { sendInterruptibly } from "../../../admin_client/sidecars/cancellation.js";
import { requestCause, requestTarget } from "../../../admin_client/sidecars/requests.js";
import type { StatusResponse } from "../../../admin_client/sidecars/status_query.js";
import type { CliContext } from "../../../cli/context.js";
import { approvePlan, printText } from "../../../cli/operation.js";
import { applyDelayOf } from "../../../config/apply_delay.js";
import { type ClusterConfig, membersOf, postgresDirOf } from "../../../config/cluster_config.js";
import { withHint } from "../../../core/failure.js";
import type { Policy } from "../../../core/ruleset/policy.js";
import type { Term } from "../../../core/wal/position.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../../grpc/admin_request_client.js";
import type { Refusal } from "../../../json_output/operation_schemas.js";
import { inKubernetes } from "../../../platform/deployment.js";
import { deadlineAfter } from "../../../platform/polling.js";
import { sendBackupRequest } from "../../backup/client.js";
import { requireKnownNodes } from "../../membership/decide.js";
import { surveyNodes } from "../client.js";
import { checkNamedNodes, type ForceRemovalPlan, planForceRemoval } from "../decide/force_removal.js";
import { bestCopy } from "../decide/last_copy.js";
import type { NodeReport, Obstacle } from "../schema/last_copy.js";
import type { ForceRemovalJson } from "../schema.js";
import { formatSources, unusedWalWarnings } from "../text/last_copy.js";
import { formatForceRemovalPlan } from "../text.js";
import { asFailure, compareSources, inspectNodes, keepLastCopy, type LastCopyOptions } from "./last_copy.js";
import { findMissingAfter, later } from "./lost/missing_after.js";
import { servingPrimaryRefusal } from "./serving_primary.js";

const SURVEY_VALID_MS = 30_000;

interface ForceRemovalOptions extends LastCopyOptions {
  readonly keep?: string;
  readonly allowInconsistent?: boolean;
  readonly allowUnfit?: boolean;
  /** With `keep`: for `quorate open-snapshot`. */
  readonly asCopy?: boolean;
  readonly nodes: readonly string[];
  readonly policy: Policy | null;
  /** The node that receives the request. */
  readonly node?: string;
}

/** Returns null if interrupted by Ctrl-C. */
export async function forceRemove(
  context: CliContext,
  { config, tls }: Cluster,
  options: ForceRemovalOptions,
): Promise<ForceRemovalJson | null> {
  const { nodes, keep } = options;
  const cluster = { config, tls };
  const { responses, primary } = await surveyNodes(cluster);
  if (responses.every(({ id, status }) => status === null || nodes.includes(id)))
    throw new CommandFailed(
      EXIT.unreachable,
      "no_sidecar_answered",
      "could not reach the sidecar of any remaining node: " +
        `${responses.map(({ id, reason }) => `${id}: ${reason ?? "is to be force-removed"}`).join("; ")}`,
    );
  refuseIfUninstalled(responses);
  requireKnownNodes(
    config,
    responses.flatMap(({ status }) => status ?? []),
    nodes,
  );
  if (keep !== undefined) requireConfiguredNode(config, keep);
  if (primary !== null)
    return { ...emptyResult(options), refusal: servingPrimaryRefusal(config, responses, primary, options) };
  const recheck = primaryRecheck(cluster, options);
  const inspected = await inspectNodes(
    cluster,
    responses.filter(({ id }) => (keep === undefined ? !nodes.includes(id) : id === keep)),
  );
  const reports = inspected.flatMap((each) => (each instanceof CommandFailed ? [] : [each]));
  const removal = { context, cluster, options, responses, reports, recheck };
  if (keep !== undefined && inspected[0] instanceof CommandFailed) throw inspected[0];
  if (keep !== undefined) return removeAllBut(removal, keep);
  const survivor = bestCopy(reports);
  const isComplete = reports.length === inspected.length && dataVoters(reports).length === 0;
  if (survivor === undefined || survivor.is_removed || !isComplete) return removeByElection(removal);
  const refusal = checkNamedNodes(
    responses,
    nodes,
    membersOf(config.nodes).map(({ id }) => id),
  );
  return refusal === null ? removeAllBut(removal, survivor.node) : { ...emptyResult(options), refusal };
}

interface Removal {
  readonly context: CliContext;
  readonly cluster: Cluster;
  readonly options: ForceRemovalOptions;
  readonly responses: readonly StatusResponse[];
  readonly reports: readonly NodeReport[];
  /** Called after the confirmation. */
  readonly recheck: () => Promise<Refusal | null>;
}

/** A host may have returned while the prompt was open. */
function primaryRecheck(cluster: Cluster, options: ForceRemovalOptions): Removal["recheck"] {
  const outdated = deadlineAfter(SURVEY_VALID_MS);
  return async () => {
    if (options.yes === true || !outdated.hasPassed()) return null;
    const { responses, primary } = await surveyNodes(cluster);
    return primary && servingPrimaryRefusal(cluster.config, responses, primary, options);
  };
}

function dataVoters(reports: readonly NodeReport[]): NodeReport[] {
  return reports.filter(({ is_voter, is_witness }) => is_voter && !is_witness);
}

function emptyResult({ nodes, dryRun }: ForceRemovalOptions): ForceRemovalJson {
  const head = { schema: "quorate.give_up/1" as const, nodes: [...nodes], dry_run: dryRun === true };
  return { ...head, ...EMPTY_OUTCOME, asked: null, took_ms: 0, plan: null };
}

async function removeAllBut(removal: Removal, id: string): Promise<ForceRemovalJson | null> {
  const { context, cluster, options, responses, reports } = removal;
  const node = requireConfiguredNode(cluster.config, id);
  const report = reports.find((each) => each.node === id);
  if (report === undefined)
    throw new CommandFailed(EXIT.unreachable, "no_sidecar_answered", `could not reach the sidecar of ${id}`, {
      hint: "start it; it needs no state directory, and changes no unknown data",
    });
  if (bestCopy([report]) === undefined) {
    const next = `name a node that has the database, or put a copy of its data directory at ${postgresDirOf(node)} and restart the sidecar`;
    const refusal = newRefusal(
      "no_data",
      `${id} has no data directory`,
      node.witness ? "name a data node, or restore a backup" : next,
    );
    return { ...emptyResult(options), refusal };
  }
  const outcome = await keepLastCopy(
    context,
    cluster,
    { node, report, responses },
    {
      ...options,
      recheck: removal.recheck,
      acceptsInconsistent: options.allowInconsistent === true,
    },
  );
  if (outcome?.leader == null) return outcome && { ...emptyResult(options), ...outcome };
  const time = outcome.last_copy?.missing_after ?? null;
  const gone = membersOf(cluster.config.nodes).flatMap((each) => (each.id === id ? [] : [each.id]));
  if (options.asCopy === true) {
    const next_step =
      gone.length === 0 ? null : `start ${gone.join(" and ")} without data, and run quorate join for each`;
    return { ...emptyResult(options), ...outcome, next_step };
  }
  const steps = [
    ...(node.observer ? [`delete \`observer\` from ${id} in the configuration files`] : []),
    node.backup === undefined ? "take a backup" : "run quorate backup now --type full",
    ...(gone.length === 0 ? [] : [recoveryHint(gone, [id])]),
  ];
  const missing_after = time === null ? null : { time, node: id };
  return { ...emptyResult(options), ...outcome, missing_after, next_step: pauseHint(responses) + steps.join("; ") };
}

/** What the comparison of the sources of WAL means for a forced removal. */
type SourcesVerdict =
  | { readonly kind: "elect" }
  /** The archive continues the WAL of the only remaining member, and an election uses only the WAL of nodes. */
  | { readonly kind: "keep"; readonly node: string }
  | { readonly kind: "primary_runs"; readonly evidence: Obstacle }
  /** By Ctrl-C. */
  | { readonly kind: "interrupted" };

/** A comparison that fails must not prevent the recovery. */
async function showSources(
  { context, cluster, options, reports }: Removal,
  plan: ForceRemovalPlan,
): Promise<SourcesVerdict> {
  if (plan.json.lost_with.length === 0) return { kind: "elect" };
  const voters = dataVoters(reports);
  const best = bestCopy(voters);
  if (best === undefined || reports.some(({ obstacle }) => obstacle?.code === "not_needed")) return { kind: "elect" };
  const node = requireConfiguredNode(cluster.config, best.node);
  const compared = await compareSources(context, cluster, node, options).catch(asFailure);
  if (compared === null) return { kind: "interrupted" };
  if (compared instanceof CommandFailed) {
    // Another operator's dry run is no reason to omit the archive's commits.
    if (compared.code === "plan_outdated") throw compared;
    context.stderr.write(
      `warning: could not compare the sources of WAL, continuing without that: ${compared.message}\n`,
    );
    return { kind: "elect" };
  }
  if (compared.obstacle?.code === "original_running") return { kind: "primary_runs", evidence: compared.obstacle };
  const own = best.wal?.last_commit ?? "";
  const isContinued = compared.sources.some(
    ({ kind, use, last_commit }) => kind === "archive" && use === "used" && (last_commit ?? "") > own,
  );
  const isReached = compared.sources.some(
    ({ name, use }) => use === "used" && reports.some((each) => each.node === name && each.is_voter),
  );
  const isStranded = !isReached || plan.json.stranded !== undefined;
  if (isContinued && isStranded && plan.json.remaining.length === 1 && compared.obstacle === null)
    return { kind: "keep", node: best.node };
  const advice = `warning: the archive has later commits, which quorate force-remove --keep ${best.node} recovers`;
  printText(
    context,
    options,
    [formatSources(compared), ...unusedWalWarnings(compared), ...(isContinued && isStranded ? [advice] : []), ""].join(
      "\n",
    ),
  );
  return { kind: "elect" };
}

/** This is no refusal, because a restore can take hours, and an operator may prefer the loss. */
function warnOfRestores({ context, responses }: Removal): void {
  for (const { id, status } of responses)
    if (status?.nodes.some((node) => node.id === id && node.postgres === "cloning") === true) {
      const risk = `${id} is restoring a backup, and can then become leader without data loss. A forced removal cancels that restore`;
      context.stderr.write(`warning: ${withHint(risk, "wait; quorate status shows its progress")}\n`);
    }
}

async function removeByElection(removal: Removal): Promise<ForceRemovalJson | null> {
  const { context, options, responses } = removal;
  const { config, tls } = removal.cluster;
  const { nodes, policy, deadlineMs } = options;
  const configured = membersOf(config.nodes).map(({ id }) => id);
  const observers = config.nodes.filter((node) => node.observer && applyDelayOf(node) === 0).map(({ id }) => id);
  const planned = planForceRemoval(responses, { nodes, policy, configured, observers });
  const head = emptyResult(options);
  if (!planned.ok) return { ...head, refusal: planned.refusal };
  const verdict = await showSources(removal, planned.plan);
  if (verdict.kind === "interrupted") return null;
  if (verdict.kind === "keep") return removeAllBut(removal, verdict.node);
  if (verdict.kind === "primary_runs") {
    const { code, reason, next_step } = verdict.evidence;
    return { ...head, refusal: newRefusal(code, reason, next_step) };
  }
  const plan = await withMissingAfter({ config, tls }, planned.plan);
  if (plan.json.stranded !== undefined) warnOfRestores(removal);
  const isApproved = await approvePlan(context, options, formatForceRemovalPlan(plan), typeNodeNames(nodes));
  if (!isApproved) return { ...head, ok: true, plan: plan.json };
  const refusal = await removal.recheck();
  if (refusal !== null) return { ...head, refusal };
  const asked = requireConfiguredNode(config, options.node ?? plan.asked);
  const { id } = asked;
  const to = { ...requestTarget(config, asked, tls), deadlineMs: deadlineMs + responseMarginMs(config) };
  const cause = requestCause(context, options.reason);
  const archivedTimeline = await highestArchivedTimeline(context, { config, tls }, responses, nodes);
  const giveUp = { nodes: plan.gone, policy, archivedTimeline, stranded: plan.json.stranded };
  const consent = options.allowUnfit === true ? { acceptsUnfit: true as const } : {};
  const request = { to: null, deadlineMs, cause, giveUp, ...consent };
  const startedMs = performance.now();
  const reply = await sendInterruptibly({
    context,
    to,
    cause,
    send: (signal) => sendAdminRequest(to, ADMIN_CALLS.giveUp, request, signal),
  });
  if (reply === null) return null;
  const outcome = reply.ok ? handoverOutcome(reply.result) : await outcomeFromStatus(config, tls, id, reply);
  const took_ms = Math.round(performance.now() - startedMs);
  const next_step = outcome.ok ? `${pauseHint(responses)}${recoveryHint(plan.gone, plan.json.remaining)}` : null;
  const missing_after = outcome.ok ? await finalMissingAfter({ config, tls }, plan, outcome) : null;
  return { ...head, ...outcome, asked: id, took_ms, plan: plan.json, missing_after, next_step };
}

/** Only members count, because the election proceeds without an observer whose WAL no candidate can fetch. */
async function withMissingAfter(cluster: Cluster, plan: ForceRemovalPlan): Promise<ForceRemovalPlan> {
  const missing_after =
    plan.json.lost_with.length === 0 ? null : await findMissingAfter(cluster, plan.onNewestTimeline);
  return { ...plan, json: { ...plan.json, missing_after } };
}

async function finalMissingAfter(
  cluster: Cluster,
  { json }: ForceRemovalPlan,
  { leader, term }: Pick<ForceRemovalJson, "leader" | "term">,
) {
  const planned = json.missing_after ?? null;
  if (json.lost_with.length === 0 || leader === null || term === null) return planned;
  return later(planned, await findMissingAfter(cluster, [leader], term));
}

const EMPTY_OUTCOME = { ok: false, leader: null, term: null, refusal: null, reason: null };

function requireConfiguredNode(config: ClusterConfig, id: string) {
  const configured = config.nodes.find((node) => node.id === id);
  if (configured === undefined)
    throw new CommandFailed(EXIT.usage, "unknown_node", `node ${id} is not listed in ${config.file}`, {
      hint: "add it to the file",
    });
  return configured;
}

function typeNodeNames(nodes: readonly string[]): Confirmation {
  const asSet = (ids: readonly string[]) => [...new Set(ids)].sort().join();
  return {
    question: `to confirm that these nodes are down and will never run in isolation, type their names (${nodes.join(" ")}):`,
    accepts: (typed) => asSet(typed.split(/[\s,]+/).filter((word) => word !== "")) === asSet(nodes),
    ifDeclined: "the names that you typed do not match the nodes to force-remove; nothing was changed",
  };
}

/** A forced removal holds one election, and does not end a pause. */
function pauseHint(responses: readonly StatusResponse[]): string {
  const isPaused = responses.some(({ status }) => status?.paused === true);
  return isPaused ? "run quorate resume, to enable automatic failover; " : "";
}

function recoveryHint(gone: readonly string[], remaining: readonly string[]): string {
  const names = gone.join(" and ");
  const copies = remaining.length === 1 ? "only one copy of the data remains, so act now: " : "";
  if (inKubernetes())
    return (
      `${copies}start ${names}. A pod with an empty volume joins automatically. For a pod that still has its data, ` +
      "run quorate lost-commits, then quorate readmit. For a pod whose volume is destroyed, run quorate reinit POD --dry-run"
    );
  return (
    `${copies}start new nodes and add them with quorate join. If ${names} can be repaired, start them only where ` +
    "they can reach the leader, then run quorate readmit; otherwise remove them from all configuration files"
  );
}

/** Undefined without the section `backup`, or if the repository is unreadable: it may have been lost with the nodes. */
export async function highestArchivedTimeline(
  context: AdminContext,
  cluster: Cluster,
  responses: readonly StatusResponse[],
  removed: readonly string[],
): Promise<Term | undefined> {
  const remaining = responses.filter(({ id, status }) => status !== null && !removed.includes(id)).map(({ id }) => id);
  const node = cluster.config.nodes.find(({ id, witness, backup }) => remaining.includes(id) && !witness && backup);
  if (node === undefined) return undefined;
  try {
    const { highest, unreadable } = await sendBackupRequest(cluster, node, { kind: "timelines" }, "timelines");
    if (unreadable !== undefined)
      context.stderr.write(`warning: continuing with the archived timelines of only one repository: ${unreadable}\n`);
    return BigInt(highest);
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    context.stderr.write(`warning: could not list the archived timelines, continuing without them: ${error.message}\n`);
    return undefined;
  }
}
