/** An administrative request in progress on this node, for display and for cancellation. */

import { type Change, canRollBack, isRollingBack } from "../state/change.js";
import type { State } from "../state/state.js";

export interface ActiveAdminRequest {
  readonly kind: "change" | "switchover" | "failover" | "restart" | "restore";
  /** Description of the request and its reason. */
  readonly description: string;
  readonly cause: string;
  /** Empty if the request is not waiting, or the reason is not yet known. */
  readonly waitsFor: string;
  /** When the request times out if it is still waiting, on the clock of `nowMs`; null if it is no longer waiting. */
  readonly untilMs: number | null;
  /** Why the request can no longer be cancelled; null if it can. */
  readonly tooLate: string | null;
}

/** Excludes operations that the node initiated itself. */
export function activeAdminRequests(state: State): readonly ActiveAdminRequest[] {
  return [activeChange(state), activeRestart(state), activeTransfer(state), activeRestore(state)].filter(
    (request) => request !== null,
  );
}

function activeChange({ volatile }: State): ActiveAdminRequest | null {
  const change = volatile.leading?.change ?? null;
  if (change === null || change.call === null) return null;
  const { cause } = change.request;
  const waits = change.stage === "waiting";
  return {
    kind: "change",
    description: cause,
    cause,
    waitsFor: waits ? change.waitReason : "",
    untilMs: waits ? change.untilMs : null,
    tooLate: waits || canRollBack(change) ? null : describeUncancellableChange(change),
  };
}

function describeUncancellableChange(change: Change): string {
  return change.stage === "voided" || isRollingBack(change)
    ? "the change is already being rolled back"
    : `the new ruleset is already being applied (${change.stage}), which takes only a moment`;
}

function activeTransfer({ config, volatile: { leaderTransfer, restart } }: State): ActiveAdminRequest | null {
  if (leaderTransfer === null || leaderTransfer.call === null || leaderTransfer.call === restart?.call) return null;
  const { kind, to, stage, cause, waitsFor, untilMs } = leaderTransfer;
  const waits = stage === "waiting";
  return {
    kind,
    description: `${kind}${to === null ? "" : ` to ${to}`}: ${cause}`,
    cause,
    waitsFor,
    untilMs: waits ? untilMs : null,
    tooLate: waits
      ? null
      : stage === "draining"
        ? `${config.self} is already rejecting clients for the switchover`
        : "the next leader is being elected",
  };
}

function activeRestart({ config, volatile: { leaderTransfer, restart } }: State): ActiveAdminRequest | null {
  if (restart === null) return null;
  const { stage, cause, untilMs } = restart;
  const description = { kind: "restart", description: `restart of ${config.self}: ${cause}`, cause } as const;
  const isWaiting =
    stage === "handing_over" ? leaderTransfer?.stage === "waiting" : ["flushing", "due"].includes(stage);
  if (!isWaiting)
    return { ...description, waitsFor: "", untilMs: null, tooLate: "PostgreSQL is already being restarted" };
  const waitsFor =
    stage === "handing_over"
      ? (leaderTransfer?.waitsFor ?? "")
      : stage === "flushing"
        ? "a checkpoint, which shortens the shutdown"
        : (restart.rerouteRequest?.waitsFor ?? "another PostgreSQL operation");
  return { ...description, waitsFor, untilMs: leaderTransfer?.untilMs ?? untilMs, tooLate: null };
}

const RESTORE_WAITS_FOR = {
  recruiting: "all members to stop replication",
  promoting: "the promotion of the restored data",
  swapping: "PostgreSQL to start on the restored data",
  electing: "a leader to be established",
} as const;

function activeRestore({ config, volatile: { restore } }: State): ActiveAdminRequest | null {
  if (restore === null) return null;
  const { stage, request, sinceMs, swapStarted } = restore;
  const tooLate = swapStarted
    ? `${config.self} is already replacing its data`
    : stage === "electing"
      ? "the restore has already been abandoned"
      : null;
  return {
    kind: "restore",
    description: `restore on ${config.self}: ${request.cause}`,
    cause: request.cause,
    waitsFor: RESTORE_WAITS_FOR[stage],
    untilMs: tooLate === null ? sinceMs + request.deadlineMs : null,
    tooLate,
  };
}

/** The reason and hint for a request that conflicts with a running ruleset change. */
export function describeConflictingChange({ call, stage, request }: Change): {
  readonly reason: string;
  readonly nextStep: string;
} {
  const cancellable = call !== null && stage === "waiting";
  return {
    reason: `a ruleset change is in progress (${stage}): ${request.cause}`,
    nextStep: cancellable
      ? "wait for it to finish, or cancel it with quorate cancel"
      : "wait for it to finish, then retry",
  };
}
