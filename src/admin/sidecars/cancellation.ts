/** Cancels requests in progress, on Ctrl-C or with `quorate cancel`. */

import { once } from "node:events";
import type { CancelJson } from "../../api/operation_schemas.js";
import type { CancelResult } from "../../core/messages/admin_requests.js";
import { withTimeout } from "../../platform/polling.js";
import {
  ADMIN_CALLS,
  type AdminRequestReply,
  type AdminRequestTarget,
  sendAdminRequest,
} from "../../transport/admin_request_client.js";
import type { AdminContext, Cluster } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { withInterrupt } from "../waiting.js";
import { requestTarget } from "./requests.js";
import { fetchAllStatuses, type StatusResponse } from "./status_query.js";

const CANCEL_TIMEOUT_MS = 5000;
/**
 * After a cancellation the node still responds to the original request. Rolling back a ruleset change takes a moment.
 */
const RESPONSE_TIMEOUT_MS = 5000;

/** A request that Ctrl-C can cancel. */
export interface InterruptibleRequest<T> {
  readonly context: AdminContext;
  readonly to: Omit<AdminRequestTarget, "deadlineMs">;
  /** The cause sent with the request, which distinguishes it from other users' requests. */
  readonly cause: string;
  /** Sends the request. The signal stops waiting for the response. */
  readonly send: (signal: AbortSignal) => Promise<AdminRequestReply<T>>;
}

/** Returns null on Ctrl-C, after printing the result of the cancellation. A second Ctrl-C exits immediately. */
export async function sendInterruptibly<T>(request: InterruptibleRequest<T>): Promise<AdminRequestReply<T> | null> {
  const { context, send } = request;
  const finished = new AbortController();
  const reply = send(finished.signal);
  const first = await withInterrupt(context, (signal) => Promise.race([reply, once(signal, "abort").then(() => null)]));
  if (first === null) await cancelRequest(request, reply);
  finished.abort();
  return first;
}

async function cancelRequest<T>(
  { context, to, cause }: InterruptibleRequest<T>,
  reply: Promise<AdminRequestReply<T>>,
): Promise<void> {
  const cancelReply = await sendAdminRequest({ ...to, deadlineMs: CANCEL_TIMEOUT_MS }, ADMIN_CALLS.cancelOrder, {
    cause,
  });
  const notCanceled = describeNotCanceled(cancelReply);
  if (notCanceled === null) {
    const ended = (await withTimeout(reply, RESPONSE_TIMEOUT_MS, () => null, { ref: false })) !== null;
    const state = ended ? "nothing was changed" : "its changes are being rolled back. Hint: run quorate status.";
    context.stderr.write(`interrupted: the request was canceled; ${state}\n`);
    return;
  }
  context.stderr.write(
    `interrupted: ${to.id} is still executing the request${notCanceled}. Hint: run quorate status.\n`,
  );
}

function describeNotCanceled(cancelReply: AdminRequestReply<CancelResult>): string | null {
  if (!cancelReply.ok) return ` (could not cancel it: ${cancelReply.reason})`;
  const [request] = cancelReply.result.orders;
  if (request === undefined) return " or has already completed it";
  return request.takenBack ? null : `: ${request.reason}`;
}

const DEADLINE_MS = 5000;

/** @param only one node, or undefined for all nodes. */
export async function cancelAdminRequests({ config, tls }: Cluster, only: string | undefined): Promise<CancelJson> {
  const responses = await fetchAllStatuses(config, tls);
  if (responses.every(({ status }) => status === null))
    throw new CommandFailed(
      EXIT.unreachable,
      "no_sidecar_answered",
      `could not reach any sidecar: ${responses.map(({ id, reason }) => `${id}: ${reason}`).join("; ")}`,
    );
  const recipients = config.nodes.filter(
    ({ id }) => (only ?? id) === id && mayHaveRequests(responses.find((response) => response.id === id)),
  );
  const replies = await Promise.all(
    recipients.map(async (node) => {
      const to = { ...requestTarget(config, node, tls), deadlineMs: DEADLINE_MS };
      return { id: node.id, reply: await sendAdminRequest(to, ADMIN_CALLS.cancelOrder, { cause: null }) };
    }),
  );
  const requests = replies.flatMap(({ id, reply }) =>
    reply.ok
      ? reply.result.orders.map(({ order, takenBack, reason }) => ({
          node: id,
          order,
          taken_back: takenBack,
          reason: reason === "" ? null : reason,
        }))
      : [],
  );
  const failed = replies.flatMap(({ id, reply }) => (reply.ok ? [] : [{ node: id, reason: reply.reason }]));
  return { schema: "quorate.cancel/1", ok: failed.length === 0, orders: requests, failed };
}

/** An older sidecar neither reports nor cancels requests. It is contacted anyway if it is changing the membership. */
function mayHaveRequests(response: StatusResponse | undefined): boolean {
  const status = response?.status;
  if (status == null) return false;
  return status.orders === undefined
    ? status.leader === response?.id && status.change != null
    : status.orders.length > 0;
}
