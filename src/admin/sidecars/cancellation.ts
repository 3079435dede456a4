/** Cancels requests in progress, on Ctrl-C or with `quorate cancel`. */

import type { CancelJson } from "../../api/operation_schemas.js";
import type { CancelResult } from "../../core/messages/operators.js";
import { withTimeout } from "../../platform/polling.js";
import { giveOrder, ORDERS, type OrderReply, type OrderTo } from "../../transport/order_client.js";
import type { AdminContext, Cluster, Interrupts } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { orderTo } from "./requests.js";
import { type Answer, ask } from "./status_query.js";

const TAKEN_BACK_WITHIN_MS = 5000;
/**
 * After a cancellation the node still responds to the original request. Rolling back a ruleset change takes a moment.
 */
const ANSWERED_WITHIN_MS = 5000;

/** A request that Ctrl-C can cancel. */
export interface Given<T> {
  readonly context: AdminContext;
  readonly interrupts: Interrupts;
  readonly to: Omit<OrderTo, "deadlineMs">;
  /** The cause sent with the request, which distinguishes it from other users' requests. */
  readonly cause: string;
  /** Sends the request. The signal stops waiting for the response. */
  readonly order: (signal: AbortSignal) => Promise<OrderReply<T>>;
}

/** Returns null on Ctrl-C, after printing the result of the cancellation. A second Ctrl-C exits immediately. */
export async function replyUnlessInterrupted<T>(given: Given<T>): Promise<OrderReply<T> | null> {
  const { interrupts, order } = given;
  const over = new AbortController();
  const reply = order(over.signal);
  let stop: () => void = () => undefined;
  const interrupted = new Promise<null>((resolve) => {
    stop = () => resolve(null);
    interrupts.once("SIGINT", stop);
  });
  const first = await Promise.race([reply, interrupted]);
  interrupts.off("SIGINT", stop);
  if (first === null) await takeBack(given, reply);
  over.abort();
  return first;
}

async function takeBack<T>({ context, to, cause }: Given<T>, reply: Promise<OrderReply<T>>): Promise<void> {
  const said = await giveOrder({ ...to, deadlineMs: TAKEN_BACK_WITHIN_MS }, ORDERS.cancelOrder, { cause });
  const goesOn = whyItGoesOn(said);
  if (goesOn === null) {
    const ended = (await withTimeout(reply, ANSWERED_WITHIN_MS, () => null, { ref: false })) !== null;
    const now = ended ? "nothing was changed" : "its changes are being rolled back. Hint: run quorate status.";
    context.stderr.write(`interrupted: the request was canceled; ${now}\n`);
    return;
  }
  context.stderr.write(`interrupted: ${to.id} is still executing the request${goesOn}. Hint: run quorate status.\n`);
}

function whyItGoesOn(said: OrderReply<CancelResult>): string | null {
  if (!said.ok) return ` (could not cancel it: ${said.reason})`;
  const [order] = said.result.orders;
  if (order === undefined) return " or has already completed it";
  return order.takenBack ? null : `: ${order.reason}`;
}

const DEADLINE_MS = 5000;

/** @param only one node, or undefined for all nodes. */
export async function cancelOrders({ config, tls }: Cluster, only: string | undefined): Promise<CancelJson> {
  const answers = await ask(config, tls);
  if (answers.every(({ status }) => status === null))
    throw new CommandFailed(
      EXIT.nobodyAnswered,
      "no_sidecar_answered",
      `could not reach any sidecar: ${answers.map(({ id, reason }) => `${id}: ${reason}`).join("; ")}`,
    );
  const asked = config.nodes.filter(
    ({ id }) => (only ?? id) === id && mayHaveOrders(answers.find((answer) => answer.id === id)),
  );
  const replies = await Promise.all(
    asked.map(async (node) => {
      const to = { ...orderTo(config, node, tls), deadlineMs: DEADLINE_MS };
      return { id: node.id, reply: await giveOrder(to, ORDERS.cancelOrder, { cause: null }) };
    }),
  );
  const orders = replies.flatMap(({ id, reply }) =>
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
  return { schema: "quorate.cancel/1", ok: failed.length === 0, orders, failed };
}

/** An older sidecar neither reports nor cancels requests. It is contacted anyway if it is changing the membership. */
function mayHaveOrders(answer: Answer | undefined): boolean {
  const status = answer?.status;
  if (status == null) return false;
  return status.orders === undefined ? status.leader === answer?.id && status.change != null : status.orders.length > 0;
}
