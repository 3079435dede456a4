/** `quorate restore --to`. The sidecars do the work, so the command may exit at any time and attach again. */

import { isDeepStrictEqual } from "node:util";
import { type AdminContext, type Cluster, writeLines } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import { NO_RESPONSE } from "../../../admin_client/sidecars/json_request.js";
import { requestOrigin } from "../../../admin_client/sidecars/requests.js";
import { announceWait, followJob } from "../../../admin_client/waiting.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import { withHint } from "../../../core/failure.js";
import type { RestoreJson } from "../../../json_output/restore.js";
import { describeTarget, type RestorePlan, type RestoreRequest } from "../../../json_output/restored_copy.js";
import { formatMegabytes } from "../../../platform/format.js";
import { findCandidates, firstAccepting, requireSecondRepository } from "../../backup/client.js";
import { describePreparation } from "../text/progress.js";
import {
  askNode,
  copyWarnings,
  dataNodes,
  failedCopy,
  fetchCopies,
  fetchCopy,
  joinErrors,
  type NodeCopy,
  restoreJson,
  sendCopyRequest,
} from "./copies.js";

const POLL_MS = 300;
/** How long a sidecar may be unreachable, for example while it restarts. */
const SILENCE_MS = 60_000;
/** Within a phase, a node's progress is printed at most this often. */
const PRINT_MS = 5_000;

export interface PrepareOptions {
  readonly request: RestoreRequest;
  /** All of them must succeed. With null, one of the data nodes is enough. */
  readonly nodes: readonly NodeConfig[] | null;
  readonly dryRun: boolean;
}

/**
 * Prints the progress, and returns when no node is working any more.
 * @throws CommandFailed if nothing was started, or with the code `interrupted` when the signal aborts.
 */
export async function prepareCopies(
  context: AdminContext,
  cluster: Cluster,
  options: PrepareOptions,
  signal: AbortSignal,
): Promise<RestoreJson> {
  const { request, dryRun } = options;
  const nodes = options.nodes ?? dataNodes(cluster);
  await requireSecondRepository(cluster, request.repo, nodes);
  const running = (await fetchCopies(cluster)).find((copy) => isDeepStrictEqual(copy.running?.request, request));
  const plan =
    running?.running ??
    (await announceWait(context, "the listing of the repository", makePlan(cluster, options, signal)));
  if (plan.source === "backup.second") await requireSecondRepository(cluster, 2, nodes);
  requireUninterrupted(signal);
  const cause = requestOrigin(context);
  const ask = (node: NodeConfig) => askNode(cluster, node, { kind: "prepare", plan, dry_run: dryRun, cause });
  const started = await Promise.all(nodes.map(async (node) => ({ node, first: await ask(node) })));
  const refusal = started.every(({ first }) => first.error) ? joinErrors(started.map(({ first }) => first)) : null;
  if (refusal !== null)
    throw new CommandFailed(
      refusal.code === NO_RESPONSE ? EXIT.unreachable : EXIT.refused,
      refusal.code,
      refusal.message,
    );
  writeLines(context.stderr, describePlan(plan, running !== undefined));
  const copies = await Promise.all(
    started.map(({ node, first }) => (dryRun ? first : follow({ context, cluster, plan, signal }, node, first))),
  );
  if (signal.aborted)
    throw new CommandFailed(EXIT.interrupted, "interrupted", "interrupted: the restore continues", {
      hint: "repeat the command to follow it, or run quorate restore --discard",
    });
  const json = outcome(plan, copies, options);
  const repo = json.error?.code === "target_not_found" ? plan.fallback_repo : undefined;
  if (repo === undefined) return json;
  writeLines(context.stderr, `the target was not found, so repo${repo} is searched too`);
  return prepareCopies(context, cluster, { ...options, request: { ...request, repo } }, signal);
}

/** Only the leader can archive the newest WAL, and only its history is certainly the current one. */
async function makePlan(
  cluster: Cluster,
  { request, dryRun }: PrepareOptions,
  signal: AbortSignal,
): Promise<RestorePlan> {
  const { leader, others } = await findCandidates(cluster);
  return firstAccepting(leader === null ? others : [leader], async (node) => {
    await requireSecondRepository(cluster, request.repo, [node]);
    requireUninterrupted(signal);
    return (await sendCopyRequest(cluster, node, { kind: "plan", request, dry_run: dryRun }, "plan", signal)).plan;
  }).finally(() => requireUninterrupted(signal));
}

function requireUninterrupted(signal: AbortSignal): void {
  if (signal.aborted) throw new CommandFailed(EXIT.interrupted, "interrupted", "interrupted: nothing was started");
}

function describePlan(plan: RestorePlan, isRunning: boolean): string {
  const { request, history, backup, database_bytes, source } = plan;
  const isSearched = request.target.kind === "name" || request.target.kind === "xid";
  const notArchived = request.target.kind === "latest" && plan.leader === null;
  return (
    `${isRunning ? "following the running restore" : "restore"} to ${describeTarget(request.target)}, along timeline ` +
    `${history.timeline}, from backup ${backup}${source === "backup" ? "" : ` in ${source}`} ` +
    `(${formatMegabytes(database_bytes, Math.ceil)})${isSearched && request.backup === null ? " or an older one" : ""}` +
    (notArchived ? "; commits that were not archived are left out" : "")
  );
}

interface Following {
  readonly context: AdminContext;
  readonly cluster: Cluster;
  readonly plan: RestorePlan;
  readonly signal: AbortSignal;
}

async function follow({ context, cluster, plan, signal }: Following, node: NodeConfig, first: NodeCopy) {
  return followJob(context, first, signal, {
    fetch: () => fetchCopy(cluster, node, { kind: "status" }),
    progress: ({ running, preparation }) => {
      if (running?.id !== plan.id || preparation === null || signal.aborted) return null;
      return { line: `${node.id}: ${describePreparation(preparation)}`, step: preparation.phase };
    },
    intervalMs: POLL_MS,
    repeatMs: PRINT_MS,
    isTransient: () => true,
    silenceMs: SILENCE_MS,
  }).catch((error: unknown) => failedCopy(node, error));
}

function outcome(plan: RestorePlan, copies: readonly NodeCopy[], { nodes, dryRun }: PrepareOptions): RestoreJson {
  const discarded = { code: "restore_discarded", message: "the restore was discarded or replaced by another command" };
  const errorOf = ({ error, copy, preparation }: NodeCopy) =>
    error ?? (dryRun || copy?.id === plan.id ? null : (preparation?.id === plan.id && preparation.error) || discarded);
  const failures = copies.map((copy) => ({ node: copy.node, error: errorOf(copy) })).filter(({ error }) => error);
  const isFatal = nodes === null ? failures.length === copies.length : failures.length > 0;
  const skipped = failures.flatMap(({ node, error }) =>
    isFatal || error === null ? [] : [{ code: error.code, message: `no copy on ${node}: ${error.message}` }],
  );
  const { id, request, history, backup, database_bytes: size_bytes, recoverable_from } = plan;
  return restoreJson("prepare", copies, {
    dry_run: dryRun,
    plan: {
      id,
      target: request.target,
      timeline: history.timeline,
      backup,
      source: plan.source,
      size_bytes,
      recoverable_from,
    },
    warnings: [...plan.warnings, ...copyWarnings(copies.filter(({ copy }) => copy?.id === id)), ...skipped],
    error: isFatal ? joinErrors(failures) : differingPositions(plan, copies),
  });
}

/** Without a leader, the archive may have grown between the searches of two nodes. */
function differingPositions(plan: RestorePlan, copies: readonly NodeCopy[]): RestoreJson["error"] {
  const ends = copies.flatMap(({ node, copy }) =>
    copy?.id === plan.id ? [{ node, at: `${copy.timeline}:${copy.lsn}` }] : [],
  );
  if (new Set(ends.map(({ at }) => at)).size <= 1) return null;
  const list = ends.map(({ node, at }) => `${node} at ${at}`).join(", ");
  return {
    code: "copies_differ",
    message: withHint(`the restored copies end at different positions: ${list}`, "repeat the command"),
  };
}
