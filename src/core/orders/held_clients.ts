/**
 * Before a leader closes client access for a planned change, the connected poolers pause their clients, which then wait
 * instead of being rejected. Before a follower restarts, the poolers route its readers elsewhere. See
 * docs/connecting/pgbouncer.md.
 */

import { POOLER_SILENT_MS } from "../limits.js";
import type { OrderRefusal } from "../messages/operators.js";
import type { Pooler } from "../messages/poolers.js";
import type { LeaderTransfer, RestartOrder } from "../state/orders.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { refuseHandover, refuseRestart } from "./answers.js";

/** The poolers that have not confirmed the current pause request. */
interface Heard {
  /** Poolers with clients that are still in a transaction. */
  readonly running: readonly Pooler[];
  readonly silent: readonly Pooler[];
}

/** An operator request that is waiting for poolers. */
type Asking = Pick<LeaderTransfer, "untilMs" | "firstAskedMs" | "force">;

type Verdict =
  | { readonly kind: "go" }
  | { readonly kind: "wait"; readonly waitsFor: string }
  | { readonly kind: "refuse"; readonly refusal: OrderRefusal };

/**
 * Whether client access may be closed now. If not, the transfer waits, or was refused because of a long transaction.
 */
export function holdsClients(ctx: StepContext, transfer: LeaderTransfer): boolean {
  const { poolers } = ctx.volatile;
  if (poolers.length === 0) return true;
  const { askedMs } = transfer;
  if (askedMs === undefined) {
    const firstAskedMs = transfer.firstAskedMs ?? ctx.nowMs;
    ctx.set({ leaderTransfer: { ...transfer, askedMs: ctx.nowMs, firstAskedMs, waitsFor: waitsFor(poolers) } });
    return false;
  }
  const verdict = judge(ctx, transfer, askedMs);
  if (verdict.kind === "refuse") refuseHandover(ctx, transfer.call, verdict.refusal);
  if (verdict.kind === "wait" && verdict.waitsFor !== transfer.waitsFor)
    ctx.set({ leaderTransfer: { ...transfer, waitsFor: verdict.waitsFor } });
  return verdict.kind === "go";
}

/**
 * Whether a follower may stop PostgreSQL now. If not, the restart waits, or was refused because of a long transaction.
 */
export function readersHaveLeft(ctx: StepContext, restart: RestartOrder): boolean {
  const { poolers } = ctx.volatile;
  if (poolers.length === 0) return true;
  const { asked } = restart;
  if (asked === undefined) {
    ctx.set({ restart: { ...restart, asked: { atMs: ctx.nowMs, waitsFor: waitsFor(poolers) } } });
    return false;
  }
  const verdict = judge(ctx, { ...restart, firstAskedMs: asked.atMs }, asked.atMs);
  if (verdict.kind === "refuse") refuseRestart(ctx, restart.call, verdict.refusal);
  if (verdict.kind === "wait" && verdict.waitsFor !== asked.waitsFor)
    ctx.set({ restart: { ...restart, asked: { ...asked, waitsFor: verdict.waitsFor } } });
  return verdict.kind === "go";
}

function judge(ctx: StepContext, order: Asking, askedMs: number): Verdict {
  const { running, silent } = heard(ctx.volatile.poolers, askedMs);
  const patient = ctx.nowMs < askedMs + drainMs(order, askedMs);
  if (patient && (running.length > 0 || silent.some((pooler) => ctx.nowMs < heardByMs(order, pooler, askedMs))))
    return { kind: "wait", waitsFor: waitsFor([...running, ...silent]) };
  if (running.length > 0 && order.force !== true) {
    const reason =
      `a transaction is still running after ${Math.round((ctx.nowMs - askedMs) / 100) / 10} s: ` +
      `${running.map(said).join("; ")}`;
    const nextStep =
      "retry when the transaction has ended, allow more time with --deadline, or terminate it with --force";
    return { kind: "refuse", refusal: { code: "too_slow", reason, missing: [], nextStep } };
  }
  for (const { name } of silent)
    ctx.note(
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
export function whoseClientsRun(poolers: readonly Pooler[], askedMs: number, nowMs: number): string | null {
  const { running, silent } = heard(poolers, askedMs);
  const waited = [...running, ...(nowMs < askedMs + POOLER_SILENT_MS ? silent : [])];
  return waited.length === 0 ? null : waitsFor(waited);
}

function heard(poolers: readonly Pooler[], askedMs: number): Heard {
  const answered = (pooler: Pooler) => pooler.answer?.askedMs === askedMs;
  return {
    running: poolers.filter((pooler) => answered(pooler) && pooler.answer?.held === false),
    silent: poolers.filter((pooler) => !answered(pooler)),
  };
}

/**
 * The deadline for a pooler's response. It is not renewed for a pooler that has responded to no request of this
 * transfer.
 */
function heardByMs({ firstAskedMs = 0 }: Asking, { answer }: Pooler, askedMs: number): number {
  return (answer !== null && answer.askedMs >= firstAskedMs ? askedMs : firstAskedMs) + POOLER_SILENT_MS;
}

/** How long transactions may continue. The other half of the timeout is left for the operation itself. */
function drainMs({ untilMs }: Asking, askedMs: number): number {
  return (untilMs - askedMs) / 2;
}

function waitsFor(poolers: readonly Pooler[]): string {
  return `clients in a transaction: ${poolers.map(said).join("; ")}`;
}

function said({ name, answer }: Pooler): string {
  return `on pooler ${name}${answer === null || answer.running === "" ? "" : ` ${answer.running}`}`;
}

/** The pooler deadlines of a switchover, in ms on the clock of `nowMs`. */
export function holdTicksMs({ volatile: { leaderTransfer } }: State): readonly number[] {
  if (leaderTransfer?.stage !== "waiting" || leaderTransfer.askedMs === undefined) return [];
  const { askedMs, firstAskedMs = askedMs } = leaderTransfer;
  return [firstAskedMs, askedMs].map((ms) => ms + POOLER_SILENT_MS).concat(askedMs + drainMs(leaderTransfer, askedMs));
}

/** The pooler deadlines of a follower's restart. */
export function readerTicksMs(restart: RestartOrder): readonly number[] {
  if (restart.stage !== "due" || restart.asked === undefined) return [];
  const { atMs } = restart.asked;
  return [atMs + POOLER_SILENT_MS, atMs + drainMs(restart, atMs)];
}
