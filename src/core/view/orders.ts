/** The orders of operators that this node has under way, for people and for those who take them back. */

import { type Change, isGivenUp, mayBeGivenUp } from "../state/change.js";
import type { State } from "../state/state.js";

export interface OrderUnderWay {
  readonly kind: "change" | "switchover" | "failover" | "restart";
  /** What was ordered, and why. */
  readonly order: string;
  readonly cause: string;
  /** Empty if it does not wait, or if the reason is not known yet. */
  readonly waitsFor: string;
  /** When it ends by itself if it still waits, in ms of `nowMs`'s clock; null if it does not wait any more. */
  readonly untilMs: number | null;
  /** Why it cannot be taken back any more; null if it can. */
  readonly tooLate: string | null;
}

/** Only orders of operators: what a node does by itself is left out. */
export function ordersUnderWay(state: State): readonly OrderUnderWay[] {
  return [changeOrdered(state), restartOrdered(state), transferOrdered(state)].filter((order) => order !== null);
}

function changeOrdered({ volatile }: State): OrderUnderWay | null {
  const change = volatile.leading?.change ?? null;
  if (change === null || change.call === null) return null;
  const { cause } = change.request;
  const waits = change.stage === "waiting";
  return {
    kind: "change",
    order: cause,
    cause,
    waitsFor: waits ? change.noted : "",
    untilMs: waits ? change.untilMs : null,
    tooLate: waits || mayBeGivenUp(change) ? null : whyChangeGoesOn(change),
  };
}

function whyChangeGoesOn(change: Change): string {
  return change.stage === "voided" || isGivenUp(change)
    ? "it is being taken back already"
    : `the new rules are being put in force (${change.stage}), which ends within moments`;
}

function transferOrdered({ config, volatile: { leaderTransfer, restart } }: State): OrderUnderWay | null {
  if (leaderTransfer === null || leaderTransfer.call === null || leaderTransfer.call === restart?.call) return null;
  const { kind, to, stage, cause, waitsFor, untilMs } = leaderTransfer;
  const waits = stage === "waiting";
  return {
    kind,
    order: `${kind}${to === null ? "" : ` to ${to}`}: ${cause}`,
    cause,
    waitsFor,
    untilMs: waits ? untilMs : null,
    tooLate: waits
      ? null
      : stage === "draining"
        ? `${config.self} lets no client in any more, and hands over`
        : "the next leader is being elected",
  };
}

function restartOrdered({ config, volatile: { leaderTransfer, restart } }: State): OrderUnderWay | null {
  if (restart === null) return null;
  const { stage, cause, untilMs } = restart;
  const order = { kind: "restart", order: `restart of ${config.self}: ${cause}`, cause } as const;
  if (stage === "returning" || (stage === "handing_over" && leaderTransfer?.stage !== "waiting"))
    return { ...order, waitsFor: "", untilMs: null, tooLate: "its Postgres is being restarted already" };
  const waitsFor =
    stage === "handing_over"
      ? (leaderTransfer?.waitsFor ?? "")
      : stage === "flushing"
        ? "a checkpoint, which makes the stop short"
        : (restart.asked?.waitsFor ?? "another operation on its Postgres");
  return { ...order, waitsFor, untilMs: leaderTransfer?.untilMs ?? untilMs, tooLate: null };
}

/** Why another order has to wait for a change of the rules, and what its operator can do. */
export function changeInTheWay({ call, stage, request }: Change): {
  readonly reason: string;
  readonly nextStep: string;
} {
  const cancellable = call !== null && stage === "waiting";
  return {
    reason: `a change of the rules is under way (${stage}): ${request.cause}`,
    nextStep: cancellable
      ? "wait until it is done, or take it back with quorate cancel"
      : "wait until it is done, then ask again",
  };
}
