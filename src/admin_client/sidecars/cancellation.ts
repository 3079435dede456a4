/** Cancels requests in progress, on Ctrl-C or with `quorate cancel`. */

import { once } from "node:events";
import { withHint } from "../../core/failure.js";
import type { CancelResult } from "../../core/messages/admin_requests.js";
import {
  ADMIN_CALLS,
  type AdminRequestReply,
  type AdminRequestTarget,
  sendAdminRequest,
} from "../../grpc/admin_request_client.js";
import type { CancelJson } from "../../json_output/operation_schemas.js";
import { withTimeout } from "../../platform/polling.js";
import type { AdminContext, Cluster } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { withInterrupt } from "../waiting.js";
import { requestTarget } from "./requests.js";
import { fetchAllStatuses, noSidecarAnswered, type StatusResponse } from "./status_query.js";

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

/**
 * Returns null on Ctrl-C, after printing the result of the cancellation. A second Ctrl-C exits immediately.
 * @throws CommandFailed if the client may not send the request.
 */
export async function sendInterruptibly<T>(request: InterruptibleRequest<T>): Promise<AdminRequestReply<T> | null> {
  const { context, send } = request;
  const finished = new AbortController();
  const reply = send(finished.signal);
  const first = await withInterrupt(context, (signal) => Promise.race([reply, once(signal, "abort").then(() => null)]));
  if (first === null) await cancelRequest(request, reply);
  finished.abort();
  if (first?.ok === false && first.denied)
    throw new CommandFailed(
      EXIT.refused,
      "permission_denied",
      `${request.to.id} rejected the request: ${first.reason}`,
    );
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
    const state = ended ? "nothing was changed" : withHint("its changes are being rolled back", "run quorate status");
    context.stderr.write(`interrupted: the request was canceled; ${state}\n`);
    return;
  }
  context.stderr.write(
    `${withHint(`interrupted: ${to.id} is still executing the request${notCanceled}`, "run quorate status")}\n`,
  );
}

function describeNotCanceled(cancelReply: AdminRequestReply<CancelResult>): string | null {
  if (!cancelReply.ok) return ` (could not cancel it: ${cancelReply.reason})`;
  const [request] = cancelReply.result.orders;
  if (request === undefined) return " or has already completed it";
  return request.takenBack ? null : `: ${request.reason}`;
}

const DEADLINE_MS = 5000;

/**
 * @param only one node, or undefined for all nodes.
 * @param job the id of the job to cancel instead of the pending requests.
 */
export async function cancelAdminRequests(
  { config, tls }: Cluster,
  only: string | undefined,
  job?: string,
): Promise<CancelJson> {
  const responses = await fetchAllStatuses(config, tls);
  if (responses.every(({ status }) => status === null)) throw noSidecarAnswered(responses);
  const selected = responses.filter(({ id }) => (only ?? id) === id);
  const recipients = config.nodes.filter(({ id }) =>
    selected.some((response) => response.id === id && mayRun(response, job)),
  );
  const replies = await Promise.all(
    recipients.map(async (node) => {
      const to = { ...requestTarget(config, node, tls), deadlineMs: DEADLINE_MS };
      return { id: node.id, reply: await sendAdminRequest(to, ADMIN_CALLS.cancelOrder, { cause: job ?? null }) };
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
  if (job !== undefined && requests.length === 0 && failed.length === 0) throw jobNotFound(job, selected);
  const json = { schema: "quorate.cancel/1", ok: failed.length === 0, orders: requests, failed } as const;
  const other_jobs = selected
    .flatMap(({ status }) => status?.orders ?? [])
    .flatMap(({ node, job: id, order }) => (id === undefined || id === job ? [] : [{ node, job: id, order }]));
  return other_jobs.length === 0 ? json : { ...json, other_jobs };
}

/** Whether the node is running the job or, without one, a request. */
function mayRun({ status }: StatusResponse, job: string | undefined): boolean {
  return status?.orders?.some((each) => each.job === job) === true;
}

function jobNotFound(job: string, responses: readonly StatusResponse[]): CommandFailed {
  const down = responses.filter(({ status }) => status === null).map(({ id }) => id);
  const detail = down.length === 0 ? "the job has ended, or the id is wrong" : `no response from ${down.join(", ")}`;
  return new CommandFailed(EXIT.failed, "job_unknown", `could not find job ${job}: ${detail}`, {
    hint: "run quorate status",
  });
}
