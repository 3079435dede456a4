/** Ctrl-C while an order is under way: takes the order back, or says that it goes on. */

import type { CancelResult } from "../../core/messages/operators.js";
import { giveOrder, ORDERS, type OrderReply, type OrderTo } from "../../transport/order_client.js";
import type { AdminContext, Interrupts } from "../context.js";

const TAKEN_BACK_WITHIN_MS = 5000;
/** The node answers the order itself once it was taken back. A change of the rules needs a moment for that. */
const ANSWERED_WITHIN_MS = 5000;

/** An order that was given, and the answer that is waited for. */
export interface Given<T> {
  readonly context: AdminContext;
  readonly interrupts: Interrupts;
  readonly to: Omit<OrderTo, "deadlineMs">;
  /** The cause that the order was given with: it tells it from those of others. */
  readonly cause: string;
  /** Gives the order. The signal ends the waiting. */
  readonly order: (signal: AbortSignal) => Promise<OrderReply<T>>;
}

/** Null after a Ctrl-C: then all is said. A second Ctrl-C ends the command at once. */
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
    const late = new Promise<null>((resolve) => setTimeout(resolve, ANSWERED_WITHIN_MS, null).unref());
    const ended = (await Promise.race([reply, late])) !== null;
    const now = ended ? "nothing was changed" : "its changes are being undone; next: quorate status";
    context.stderr.write(`interrupted: the order was taken back: ${now}\n`);
    return;
  }
  context.stderr.write(`interrupted: ${to.id} goes on with the order${goesOn}; next: quorate status\n`);
}

function whyItGoesOn(said: OrderReply<CancelResult>): string | null {
  if (!said.ok) return ` (it could not be taken back: ${said.reason})`;
  const [order] = said.result.orders;
  if (order === undefined) return ", or is done with it";
  return order.takenBack ? null : `: ${order.reason}`;
}
