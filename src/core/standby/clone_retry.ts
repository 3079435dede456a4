/**
 * When a node clones again, after a clone has failed or has not kept it streaming
 * (design/rejoining.md#repeated-clones). Each one may read all of the source's data, so the delay grows, up to
 * one limit that depends on how much the cluster needs the node.
 */

import { endBackoff, mayAct, observeFault } from "../automation/backoff.js";
import { quietMs } from "../automation/faults.js";
import { lookUp } from "../lookup.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Clone, CloneFailure } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";
import { retryDelayMs } from "../timings.js";
import type { Lsn } from "../wal/lsn.js";
import { hasQuorumWithoutSelf, type Leader, toleratesFailureWithoutSelf } from "./damaged_wal.js";

const HOUR_MS = 3_600_000;
/** Enough to have tried every source. */
const FAILURES_KEPT = 64;
/** In multiples of the first backoff. The least that keeps a recurring fault to three clones in six minutes (I19). */
const NO_TOLERANCE_FACTOR = 3;
/** Every leader retains this much WAL, so write load does not explain why a node with less lag cannot stream. */
const RETAINED_BYTES = 64n * 2n ** 20n;
/** The load has ended when the leader writes this many times more slowly than the node fell behind. */
const LOAD_DROP_FACTOR = 4;

export function recordCloneFailure(ctx: StepContext, clone: Clone, sourceIsCorrupt = false): void {
  const { term, leader, source, witnessHistory } = clone;
  const latest = { term, leader, source, sourceIsCorrupt, fromWitness: witnessHistory !== undefined, atMs: ctx.nowMs };
  ctx.setPostgres({ clonesFailed: [...failuresInLastHour(ctx), latest].slice(-FAILURES_KEPT) });
}

export function failuresInLastHour({ postgres, nowMs }: StepContext): readonly CloneFailure[] {
  return postgres.clonesFailed.filter(({ atMs }) => nowMs - atMs < HOUR_MS);
}

/** Another leader may not have the cause of these failures. Another term of the same leader does. */
export function failuresUnder(ctx: StepContext, leader: NodeId): readonly CloneFailure[] {
  return failuresInLastHour(ctx).filter((failure) => failure.leader === leader);
}

/** @param isCauseVisible Whether the node will observe the end of the cause. Otherwise only an attempt shows it. */
function delayLimitMs(ctx: StepContext, following: Leader, isCauseVisible: boolean): number {
  const { timings, observers } = ctx.config;
  if (!(ctx.volatile.notMember && observers.includes(ctx.self))) {
    if (!hasQuorumWithoutSelf(ctx.state(), following)) return retryDelayMs(timings, Number.POSITIVE_INFINITY);
    if (!toleratesFailureWithoutSelf(ctx.state(), following)) return NO_TOLERANCE_FACTOR * timings.actionBackoffMs;
  }
  return isCauseVisible ? Number.POSITIVE_INFINITY : quietMs(timings);
}

function retryAtMs(ctx: StepContext, following: Leader): number {
  const failed = failuresUnder(ctx, following.leader);
  const last = failed.at(-1);
  if (last === undefined) return 0;
  const { timings } = ctx.config;
  // Each attempt may restore a whole backup, and an operator needs the time in between to continue without it.
  if (last.fromWitness)
    return last.atMs + Math.min(timings.actionBackoffMs * 2 ** (failed.length - 2), quietMs(timings));
  const delayMs = ctx.config.timings.retryMs * 2 ** (failed.length - 1);
  return last.atMs + Math.min(delayMs, delayLimitMs(ctx, following, false));
}

export function isCloneDue(ctx: StepContext, following: Leader): boolean {
  return hasPassed(ctx, retryAtMs(ctx, following));
}

/** The retry information that `quorate status` shows after a failed clone. */
export function describeCloneRetry(ctx: StepContext, following: Leader): string {
  const seconds = Math.max(0, Math.ceil((retryAtMs(ctx, following) - ctx.nowMs) / 1000));
  return `next attempt in ${seconds} s (recently failed clones: ${failuresInLastHour(ctx).length})`;
}

/** A node that misses WAL again after each clone only adds load to the leader. */
export function mayCloneForMissingWal(ctx: StepContext, following: Leader, cause: string): boolean {
  observeFault(ctx, "wal_unavailable", cause);
  const leaderLsn = lookUp(ctx.volatile.peers, following.leader)?.status?.flushLsn ?? null;
  const isOutpaced = leaderLsn !== null && leaderLsn - ctx.postgres.position.lsn >= RETAINED_BYTES;
  if (isOutpaced) endBackoffAfterLoad(ctx, leaderLsn);
  const isDue = mayAct(ctx, "wal_unavailable", delayLimitMs(ctx, following, isOutpaced));
  if (isDue) ctx.setPostgres({ leaderWal: null });
  return isDue;
}

/** A node falls behind at most as fast as the leader writes, so a steady load never appears to have ended. */
function endBackoffAfterLoad(ctx: StepContext, lsn: Lsn): void {
  const { nowMs } = ctx;
  const { leaderWal: before, position } = ctx.postgres;
  if (before !== null && !hasPassed(ctx, before.atMs, ctx.config.timings.unservedMs / 2)) return;
  ctx.setPostgres({ leaderWal: { lsn, atMs: nowMs } });
  if (before === null) return;
  const clonedMs = ctx.volatile.automaticActions.times.wal_unavailable?.actedMs ?? before.atMs;
  const lagRate = Number(lsn - position.lsn) / (nowMs - clonedMs);
  const walRate = Number(lsn - before.lsn) / (nowMs - before.atMs);
  if (walRate * LOAD_DROP_FACTOR < lagRate) endBackoff(ctx, "wal_unavailable");
}
