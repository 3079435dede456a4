/** Waits for node states that end without an operator, such as a start or an election. */
import { setTimeout as delay } from "node:timers/promises";
import { type AdminContext, type Cluster, stderrLines } from "../../../admin_client/context.js";
import { fetchAllStatuses } from "../../../admin_client/sidecars/status_query.js";
import { progressPrinter } from "../../../admin_client/waiting.js";
import type { AdminRefusal } from "../../../core/messages/admin_requests.js";
import type { CommitRestoreResult } from "../../../core/messages/restore.js";
import type { AdminRequestReply } from "../../../grpc/admin_request_client.js";
import { formatDuration } from "../../../platform/format.js";
import { type Deadline, deadlineAfter } from "../../../platform/polling.js";

const TRANSIENT: ReadonlySet<AdminRefusal["code"]> = new Set([
  "others_away",
  "no_cluster",
  "no_vote",
  "too_slow",
  "handover_under_way",
  "change_under_way",
]);
const RETRY_MS = 1_000;
const PRINT_MS = 10_000;

/** Repeats a refused request, which has changed nothing, for up to `limitMs` after the first refusal. */
export async function retryWhileTransient<Reply extends AdminRequestReply<CommitRestoreResult> | null>(
  context: AdminContext,
  cluster: Cluster,
  limitMs: number,
  send: () => Promise<Reply>,
): Promise<Reply> {
  const print = progressPrinter(stderrLines(context), PRINT_MS);
  for (let deadline: Deadline | undefined; ; await delay(RETRY_MS)) {
    const reply = await send();
    if (reply?.ok !== true || reply.result.kind !== "refused") return reply;
    const { refusal } = reply.result;
    deadline ??= deadlineAfter(limitMs);
    if (!(await isTransient(cluster, refusal)) || deadline.hasPassed()) return reply;
    print(`waiting up to ${formatDuration(deadline.remainingMs())}: ${refusal.reason}`, refusal.reason);
  }
}

/** A node whose sidecar is down needs an operator. */
async function isTransient({ config, tls }: Cluster, { code, missing }: AdminRefusal): Promise<boolean> {
  if (!TRANSIENT.has(code)) return false;
  const responses = await fetchAllStatuses(config, tls);
  const needed = code === "no_cluster" ? config.nodes.map(({ id }) => id) : missing;
  return needed.every((node) => responses.some(({ id, status }) => id === node && status !== null));
}
