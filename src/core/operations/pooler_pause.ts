/**
 * Before a leader closes client access for a planned change, the connected poolers pause their clients, which then wait
 * instead of being rejected. Before a follower restarts, the poolers route its readers elsewhere. See
 * docs/connecting/pgbouncer.md.
 */

import { POOLER_RESPONSE_TIMEOUT_MS } from "../limits.js";
import type { AdminRefusal } from "../messages/admin_requests.js";
import type { Pooler } from "../messages/poolers.js";
import type { LeaderTransfer, RestartOperation } from "../state/operations.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { refuseLeaderTransfer, refuseRestart } from "./replies.js";

/** The poolers that have not confirmed the current pause request. */
interface PendingPoolers {
  /** Poolers with clients that are still in a transaction. */
  readonly running: readonly Pooler[];
  readonly unresponsive: readonly Pooler[];
}

/** An operator request that is waiting for poolers. */
type PausingRequest = Pick<LeaderTransfer, "untilMs" | "firstPauseRequestedMs" | "force">;

type PauseResult =
  | { readonly kind: "go" }
  | { readonly kind: "wait"; readonly waitsFor: string }
  | { readonly kind: "refuse"; readonly refusal: AdminRefusal };

/**
 * Whether client access may be closed now. If not, the transfer waits, or was refused because of a long transaction.
 */
export function pausePoolerClients(ctx: StepContext, transfer: LeaderTransfer): boolean {
  const { poolers } = ctx.volatile;
  if (poolers.length === 0) return true;
  const { pauseRequestedMs } = transfer;
  if (pauseRequestedMs === undefined) {
    const firstPauseRequestedMs = transfer.firstPauseRequestedMs ?? ctx.nowMs;
    ctx.set({
      leaderTransfer: {
        ...transfer,
        pauseRequestedMs: ctx.nowMs,
        firstPauseRequestedMs,
        waitsFor: waitsFor(poolers),
      },
    });
    return false;
  }
  const result = evaluatePause(ctx, transfer, pauseRequestedMs);
  if (result.kind === "refuse") refuseLeaderTransfer(ctx, transfer.call, result.refusal);
  if (result.kind === "wait" && result.waitsFor !== transfer.waitsFor)
    ctx.set({ leaderTransfer: { ...transfer, waitsFor: result.waitsFor } });
  return result.kind === "go";
}

/**
 * Whether this node may stop PostgreSQL now. If not, the restart waits, or was refused because of a long transaction.
 */
export function drainPoolerReaders(ctx: StepContext, restart: RestartOperation): boolean {
  const { poolers } = ctx.volatile;
  if (poolers.length === 0) return true;
  const { rerouteRequest } = restart;
  if (rerouteRequest === undefined) {
    ctx.set({ restart: { ...restart, rerouteRequest: { atMs: ctx.nowMs, waitsFor: waitsFor(poolers) } } });
    return false;
  }
  const result = evaluatePause(ctx, { ...restart, firstPauseRequestedMs: rerouteRequest.atMs }, rerouteRequest.atMs);
  if (result.kind === "refuse") refuseRestart(ctx, restart.call, result.refusal);
  if (result.kind === "wait" && result.waitsFor !== rerouteRequest.waitsFor)
    ctx.set({ restart: { ...restart, rerouteRequest: { ...rerouteRequest, waitsFor: result.waitsFor } } });
  return result.kind === "go";
}

function evaluatePause(ctx: StepContext, request: PausingRequest, requestedMs: number): PauseResult {
  const { running, unresponsive } = pendingPoolers(ctx.volatile.poolers, requestedMs);
  const isWithinDrainTime = ctx.nowMs < requestedMs + drainMs(request, requestedMs);
  if (
    isWithinDrainTime &&
    (running.length > 0 || unresponsive.some((pooler) => ctx.nowMs < responseDeadlineMs(request, pooler, requestedMs)))
  )
    return { kind: "wait", waitsFor: waitsFor([...running, ...unresponsive]) };
  if (running.length > 0 && request.force !== true) {
    const reason =
      `a transaction is still running after ${Math.round((ctx.nowMs - requestedMs) / 100) / 10} s: ` +
      `${running.map(describePooler).join("; ")}`;
    const nextStep =
      "retry when the transaction has ended, allow more time with --deadline, or terminate it with --force";
    return { kind: "refuse", refusal: { code: "too_slow", reason, missing: [], nextStep } };
  }
  for (const { name } of unresponsive)
    ctx.logEvent(
      "warn",
      "pooler_silent",
      `pooler ${name} did not respond to the pause request; its clients may receive errors`,
      { name },
    );
  return { kind: "go" };
}

/**
 * Describes the clients that delay a migration cutover; null if all are paused, ignoring poolers that have timed out.
 */
export function describeUnpausedClients(poolers: readonly Pooler[], askedMs: number, nowMs: number): string | null {
  const { running, unresponsive } = pendingPoolers(poolers, askedMs);
  const waited = [...running, ...(nowMs < askedMs + POOLER_RESPONSE_TIMEOUT_MS ? unresponsive : [])];
  return waited.length === 0 ? null : waitsFor(waited);
}

function pendingPoolers(poolers: readonly Pooler[], askedMs: number): PendingPoolers {
  const answered = (pooler: Pooler) => pooler.answer?.askedMs === askedMs;
  return {
    running: poolers.filter((pooler) => answered(pooler) && pooler.answer?.held === false),
    unresponsive: poolers.filter((pooler) => !answered(pooler)),
  };
}

/**
 * The deadline for a pooler's response. It is not renewed for a pooler that has responded to no request of this
 * transfer.
 */
function responseDeadlineMs(
  { firstPauseRequestedMs = 0 }: PausingRequest,
  { answer }: Pooler,
  askedMs: number,
): number {
  return (
    (answer !== null && answer.askedMs >= firstPauseRequestedMs ? askedMs : firstPauseRequestedMs) +
    POOLER_RESPONSE_TIMEOUT_MS
  );
}

/** How long transactions may continue. The other half of the timeout is left for the operation itself. */
function drainMs({ untilMs }: PausingRequest, askedMs: number): number {
  return (untilMs - askedMs) / 2;
}

function waitsFor(poolers: readonly Pooler[]): string {
  return `clients in a transaction: ${poolers.map(describePooler).join("; ")}`;
}

function describePooler({ name, answer }: Pooler): string {
  return `on pooler ${name}${answer === null || answer.running === "" ? "" : ` ${answer.running}`}`;
}

/** The pooler deadlines of a switchover, in ms on the clock of `nowMs`. */
export function poolerPauseTicksMs({ volatile: { leaderTransfer } }: State): readonly number[] {
  if (leaderTransfer?.stage !== "waiting" || leaderTransfer.pauseRequestedMs === undefined) return [];
  const { pauseRequestedMs, firstPauseRequestedMs = pauseRequestedMs } = leaderTransfer;
  return [firstPauseRequestedMs, pauseRequestedMs]
    .map((ms) => ms + POOLER_RESPONSE_TIMEOUT_MS)
    .concat(pauseRequestedMs + drainMs(leaderTransfer, pauseRequestedMs));
}

/** The pooler deadlines of a follower's restart. */
export function readerTicksMs(restart: RestartOperation): readonly number[] {
  if (restart.stage !== "due" || restart.rerouteRequest === undefined) return [];
  const { atMs } = restart.rerouteRequest;
  return [atMs + POOLER_RESPONSE_TIMEOUT_MS, atMs + drainMs(restart, atMs)];
}
