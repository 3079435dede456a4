/** Requests to the sidecars about their restored copies. */

import { type AdminContext, type Cluster, writeLines } from "../../../admin_client/context.js";
import { CommandFailed } from "../../../admin_client/errors.js";
import { NO_RESPONSE, sendJsonRequest, WATCHED_WORK_MS } from "../../../admin_client/sidecars/json_request.js";
import { requestOrigin } from "../../../admin_client/sidecars/requests.js";
import { abortableSleep } from "../../../admin_client/waiting.js";
import type { NodeConfig } from "../../../config/cluster_config.js";
import { withHint } from "../../../core/failure.js";
import type { NodeCopyJson, RestoreJson } from "../../../json_output/restore.js";
import {
  type CopyRequest,
  type CopyResponse,
  type CopySocket,
  RESTORED_COPY_RPC,
  type RestorePlan,
} from "../../../json_output/restored_copy.js";

/** A plan waits for the repository and the archiver, and a removal for the disk. */
const DEADLINE_MS = { status: 10_000, open: 60_000, plan: WATCHED_WORK_MS, prepare: 180_000, discard: 3_600_000 };
const OPEN_POLL_MS = 200;
/** A start that takes longer is announced. */
const OPEN_QUIET_POLLS = 10;

/** @throws CommandFailed with the sidecar's code if it refuses, or with `NO_RESPONSE`. */
export function sendCopyRequest<Kind extends CopyResponse["kind"]>(
  cluster: Cluster,
  node: NodeConfig,
  request: CopyRequest,
  expected: Kind,
  signal?: AbortSignal,
): Promise<Extract<CopyResponse, { kind: Kind }>> {
  return sendJsonRequest(cluster, node, RESTORED_COPY_RPC, request, {
    expected,
    signal,
    deadlineMs: DEADLINE_MS[request.kind],
  });
}

export interface NodeCopy extends NodeCopyJson {
  readonly running: RestorePlan | null;
}

/** @throws CommandFailed */
export async function fetchCopy(cluster: Cluster, node: NodeConfig, request: CopyRequest): Promise<NodeCopy> {
  const { copy, preparation, running } = await sendCopyRequest(cluster, node, request, "status");
  return { node: node.id, copy, preparation, running, error: null };
}

export function failedCopy({ id }: NodeConfig, error: unknown): NodeCopy {
  if (!(error instanceof CommandFailed)) throw error;
  const { code, message } = error;
  return { node: id, copy: null, preparation: null, running: null, error: { code, message } };
}

/** Never rejects because of the node: its failure is in `error`. */
export function askNode(cluster: Cluster, node: NodeConfig, request: CopyRequest): Promise<NodeCopy> {
  return fetchCopy(cluster, node, request).catch((error: unknown) => failedCopy(node, error));
}

export function dataNodes({ config }: Cluster): NodeConfig[] {
  return config.nodes.filter(({ witness }) => !witness);
}

export function fetchCopies(cluster: Cluster, nodes: readonly NodeConfig[] = dataNodes(cluster)): Promise<NodeCopy[]> {
  return Promise.all(nodes.map((node) => askNode(cluster, node, { kind: "status" })));
}

export function restoreJson(
  action: RestoreJson["action"],
  copies: readonly NodeCopy[],
  more: Partial<Pick<RestoreJson, "dry_run" | "plan" | "warnings" | "error">> = {},
): RestoreJson {
  const nodes = copies.map(({ running: _, ...node }) => node);
  const { dry_run = false, plan = null, warnings = [], error = null } = more;
  return { schema: "quorate.restore/1", ok: error === null, action, dry_run, plan, nodes, warnings, error };
}

/** Names each node, and prints a message that several nodes share only once. */
export function joinErrors(
  failures: readonly { readonly node: string; readonly error: NodeCopy["error"] }[],
): NonNullable<RestoreJson["error"]> | null {
  const nodes = new Map<string, string[]>();
  for (const { node, error } of failures)
    if (error !== null) nodes.set(error.message, [...(nodes.get(error.message) ?? []), node]);
  const errors = failures.flatMap(({ error }) => error ?? []);
  const code = (errors.find((error) => error.code !== NO_RESPONSE) ?? errors[0])?.code;
  const message = [...nodes].map(([text, ids]) => `${ids.join(", ")}: ${text}`).join("\n");
  return code === undefined ? null : { code, message };
}

/** Each warning once, although copies that were prepared together have the same. */
export function copyWarnings(copies: readonly NodeCopy[]): RestoreJson["warnings"] {
  return [...new Map(copies.flatMap(({ copy }) => copy?.warnings ?? []).map((each) => [each.message, each])).values()];
}

export async function copyStatus(cluster: Cluster, nodes: readonly NodeConfig[]): Promise<RestoreJson> {
  const copies = await fetchCopies(cluster, nodes);
  return restoreJson("status", copies, {
    warnings: copyWarnings(copies),
    error: copies.every(({ error }) => error) ? joinErrors(copies) : null,
  });
}

/** Fails if a node may still have a copy. */
export async function discardCopies(
  context: AdminContext,
  cluster: Cluster,
  nodes: readonly NodeConfig[],
  dryRun: boolean,
): Promise<RestoreJson> {
  const discard = async (node: NodeConfig): Promise<NodeCopy> => {
    const before = await askNode(cluster, node, { kind: "status" });
    if (dryRun) return before;
    const { error } = await askNode(cluster, node, { kind: "discard", cause: requestOrigin(context) });
    return { ...before, error };
  };
  const copies = await Promise.all(nodes.map(discard));
  const error = joinErrors(copies);
  return restoreJson("discard", copies, { dry_run: dryRun, error });
}

/** After a failed commit, `quorate psql --restored` would still show the original rows on the other nodes. */
export async function discardUnmaskedCopies(context: AdminContext, cluster: Cluster, id: string | undefined) {
  const copies = await fetchCopies(cluster);
  const mayHaveIt = ({ copy, preparation, error }: NodeCopy) => error !== null || (copy ?? preparation)?.id === id;
  const nodes = dataNodes(cluster).filter((node) => copies.some((each) => each.node === node.id && mayHaveIt(each)));
  const { error } = await discardCopies(context, cluster, nodes, false);
  writeLines(
    context.stderr,
    error === null
      ? "discarded the restored copies, which were not masked"
      : withHint(
          `warning: could not discard every unmasked copy: ${error.message}`,
          "run quorate restore --discard",
          "own_line",
        ),
  );
}

/** Waits until the server of the node's copy accepts connections. The sidecar fails a start that makes no progress. */
export async function openCopy(context: AdminContext, cluster: Cluster, node: NodeConfig): Promise<CopySocket> {
  for (let polls = 1; ; polls++) {
    const { socket } = await sendCopyRequest(cluster, node, { kind: "open" }, "socket");
    if (socket !== null) return socket;
    if (polls === OPEN_QUIET_POLLS) writeLines(context.stderr, `starting the restored copy on ${node.id}`);
    await abortableSleep(OPEN_POLL_MS, new AbortController().signal);
  }
}
