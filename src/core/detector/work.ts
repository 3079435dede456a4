/** Records when each node last advanced. `view/advance.ts` derives the deadlines from that. */

import { lookUp, withEntry } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { OpId } from "../messages/postgres.js";
import type { NodeId } from "../ruleset/node_names.js";
import { hasPassed } from "../state/clock.js";
import type { LocalPostgres } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";
import type { Work } from "../state/work.js";
import { DISK_REQUEST_DETECTS } from "../timings.js";
import type { Lsn } from "../wal/lsn.js";

/** The steps that are not shown under the name of their operation. */
const STEP_NAMES: Readonly<Record<string, string>> = {
  promote: "promotion",
  revoke: "replay",
  stop: "shutdown",
  fence: "fencing",
  check_tail: "truncation_check",
  truncate_tail: "truncation",
  restart_primary: "restart",
  swap_copy: "restore",
};

function currentStep({ op, clone, process, sql, streaming, tail }: LocalPostgres): Pick<Work, "op" | "step"> | null {
  if (op?.what === "revoke" && process !== "running") return { op: op.id, step: "start" };
  if (op !== null) return { op: op.id, step: lookUp(STEP_NAMES, op.what) ?? op.what };
  if (clone !== null) return { op: clone.op, step: "clone" };
  // A standby that streams may stay without SQL long after its recovery, and shows its progress by its position.
  const isRecovering = sql === "recovering" && process === "running" && !streaming && tail.deferral === null;
  return isRecovering ? { op: null, step: "crash_recovery" } : null;
}

/** Runs after the operations of a step have been started. */
export function trackWork(ctx: StepContext): void {
  const { work, postgres, nowMs } = ctx.volatile;
  const current = currentStep(postgres);
  if (current === null) return ctx.set({ work: null });
  if (work?.op !== current.op)
    return ctx.set({ work: { ...current, sinceMs: nowMs, stalled: false, published: null } });
  const ageMs = Math.floor(nowMs - work.sinceMs);
  if (ageMs - (work.published?.ageMs ?? 0) >= ctx.config.timings.heartbeatMs)
    ctx.set({ work: { ...work, published: { step: work.step, ageMs, stalled: !isAdvancing(work, postgres) } } });
}

/** An operation that keeps failing is busy, but gets no further. One retry may be all that a slow host needs. */
function isAdvancing({ stalled }: Work, { op, failures }: LocalPostgres): boolean {
  return !stalled && (op === null || failures <= 1);
}

/** Runs before the deadlines of a step are checked. */
export function trackOwnAdvance(ctx: StepContext): void {
  const { work, postgres, leading } = ctx.volatile;
  const isLong = work !== null && hasPassed(ctx, work.sinceMs, ctx.config.timings.heartbeatMs);
  // A node that waits for another clone in its region has a timeout of its own.
  const isWorking = (isLong && isAdvancing(work, postgres)) || postgres.cloneWait?.term === ctx.durable.promise.term;
  recordAdvance(ctx, ctx.self, { isWorking, before: ctx.before.postgres, after: postgres, isLeader: leading !== null });
}

/** Runs before the status is stored. */
export function trackPeerAdvance(ctx: StepContext, id: NodeId, status: NodeStatus): void {
  const before = lookUp(ctx.volatile.peers, id)?.status;
  if (before == null) return;
  const { work } = status;
  const isWorking = work !== undefined && !work.stalled && work.ageMs !== before.work?.ageMs;
  recordAdvance(ctx, id, { isWorking, before, after: status, isLeader: status.role === "leader" });
}

type Positions = Pick<NodeStatus, "flushLsn" | "replayLsn" | "receiverBusy">;

interface Activity {
  /** A long step is in progress, and has not stalled. */
  readonly isWorking: boolean;
  readonly before: Positions;
  readonly after: Positions;
  readonly isLeader: boolean;
}

function recordAdvance(ctx: StepContext, id: NodeId, { isWorking, before, after, isLeader }: Activity): void {
  // A primary's background processes write WAL even if no follower can receive it.
  const hasGrown = (from: Lsn | null, to: Lsn | null) => !isLeader && from !== null && to !== null && to > from;
  const hasFlushed = hasGrown(before.flushLsn, after.flushLsn);
  const { advanced, nowMs } = ctx.volatile;
  const last = lookUp(advanced, id);
  const writeMs = hasFlushed || before.receiverBusy !== true ? nowMs : (last?.writeMs ?? nowMs);
  const isWriting =
    after.receiverBusy === true && !hasPassed(ctx, writeMs, DISK_REQUEST_DETECTS * ctx.config.timings.detectMs);
  if (!isWorking && !isWriting && !hasFlushed && !hasGrown(before.replayLsn, after.replayLsn)) return;
  const flushMs = hasFlushed ? nowMs : (last?.flushMs ?? 0);
  ctx.set({ advanced: withEntry(advanced, id, { lastAdvanceMs: nowMs, flushMs, writeMs }) });
}

export function onWorkObserved(ctx: StepContext, op: OpId, stalled: boolean): void {
  const { work } = ctx.volatile;
  if (work?.op !== op || work.stalled === stalled) return;
  ctx.set({ work: { ...work, stalled } });
  if (stalled)
    ctx.logEvent("warn", "work_stalled", `PostgreSQL makes no progress in step "${work.step}"`, {
      step: work.step,
    });
}
