/**
 * Cancels operator requests in progress on this node.
 *
 * A waiting request ends immediately, since it has had no effect. A ruleset change is rolled back, as after a timeout.
 * A request cannot be cancelled once the decided marker is written, clients are rejected or PostgreSQL is stopped.
 */

import type { CancelledOrder, CancelRequest } from "../../messages/operators.js";
import { refuseHandover, refuseRestart } from "../../orders/answers.js";
import { mayBeGivenUp } from "../../state/change.js";
import type { StepContext } from "../../state/step_context.js";
import { updateLeading } from "../../state/step_context.js";
import { refuseChange } from "../../term/change_answer.js";
import { type OrderUnderWay, ordersUnderWay } from "../../view/orders.js";

export function onCancelOrder(ctx: StepContext, call: string, { cause }: CancelRequest): void {
  const wanted = ordersUnderWay(ctx.state()).filter((order) => cause === null || order.cause === cause);
  const orders = wanted.map((order): CancelledOrder => {
    if (order.tooLate !== null) return { order: order.order, takenBack: false, reason: order.tooLate };
    ctx.note("info", "order_cancelled", `request cancelled by an operator: ${order.order}`, { kind: order.kind });
    end(ctx, order);
    return { order: order.order, takenBack: true, reason: "" };
  });
  ctx.emit({ kind: "answer_cancel", call, result: { orders } });
}

function end(ctx: StepContext, { kind, waitsFor }: OrderUnderWay): void {
  const { leading, leaderTransfer, restart } = ctx.volatile;
  const refusal = {
    code: "cancelled" as const,
    reason: `an operator cancelled the request${waitsFor === "" ? "" : ` while it was waiting: ${waitsFor}`}`,
    missing: [],
    nextStep: "repeat the request if it is still needed",
  };
  if (kind === "change") {
    const change = leading?.change ?? null;
    if (mayBeGivenUp(change)) return updateLeading(ctx, { change: { ...change, givenUp: true } });
    updateLeading(ctx, { change: null });
    return refuseChange(ctx, change?.call ?? null, refusal);
  }
  // A leader's restart waits for its switchover, so refusing the switchover also refuses the restart.
  if (leaderTransfer !== null) return refuseHandover(ctx, leaderTransfer.call, refusal);
  if (restart !== null) refuseRestart(ctx, restart.call, refusal);
}
