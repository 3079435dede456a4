/**
 * While elections are paused, no sidecar replaces the leader automatically. Promises, leases and operator requests
 * continue. The newest pause or resume request propagates with the statuses and every node persists it, so even a
 * cluster without a leader can be paused.
 */

import { withHint } from "../failure.js";
import type { NodeStatus, Pause } from "../messages/nodes.js";
import type { StepContext } from "../state/step_context.js";
import { systemIdMismatch } from "../view/self.js";
import { TERM_NONE } from "../wal/position.js";

/** Handles a request to pause or resume elections. */
export function onSetPause(ctx: StepContext, call: string, paused: boolean): void {
  const before = ctx.durable.pause;
  if (before.paused !== paused) applyPause(ctx, { paused, number: before.number + 1, by: ctx.self });
  ctx.emit({ kind: "answer_pause", call, result: { pause: ctx.durable.pause } });
}

/** The procedures that stop a whole cluster, or uninstall it, rely on a stopped leader starting no election. */
export function onStopRequested(ctx: StepContext): void {
  const { pause, promotionStarted, stoppedTerm = TERM_NONE } = ctx.durable;
  if (pause.paused && stoppedTerm !== promotionStarted) ctx.persist({ stoppedTerm: promotionStarted });
}

export function receivePause(ctx: StepContext, { node, incarnation, systemIdentifier, pause }: NodeStatus): void {
  if (systemIdMismatch(ctx, { node, incarnation, systemIdentifier }) !== null) return;
  if (pause.number > ctx.durable.pause.number) applyPause(ctx, pause);
}

function applyPause(ctx: StepContext, pause: Pause): void {
  const before = ctx.durable.pause;
  ctx.persist({ pause });
  if (pause.paused === before.paused) return;
  if (pause.paused)
    ctx.logEvent(
      "warn",
      "paused",
      withHint(
        `elections paused (requested through node ${pause.by}): automatic failover is disabled`,
        "run quorate resume to enable it again",
      ),
      {
        by: pause.by,
        number: pause.number,
      },
    );
  else
    ctx.logEvent(
      "info",
      "resumed",
      `elections resumed (requested through node ${pause.by}): automatic failover is enabled`,
      {
        by: pause.by,
        number: pause.number,
      },
    );
}
