/** The budgets and schedules of prewarming: design/prewarming.md */
import { MB } from "../../platform/format.js";
import type { Progress } from "./reader/messages.js";
import type { PageList } from "./schema.js";

/** Below either size, a cold cache fills within seconds. */
export const DATA_BYTES_MIN = 128 * MB;
export const BUFFER_BYTES_MIN = 64 * MB;

export const INTERVAL_MS = 30_000;
const INHERITED_LIST_MS = 15 * 60_000;

/** Keeps recurring work below 0.5% of a core. */
export function pauseAfterWork(workMs: number): number {
  return Math.max(INTERVAL_MS, 200 * workMs);
}

/** If the hot pages never settle, or never stay cached, the disk is read for at most a quarter of the time. */
export function pauseAfterPass({ cpuMs, diskBytes, hotBytes }: Progress, elapsedMs: number): number {
  return diskBytes > hotBytes / 100 ? Math.max(INTERVAL_MS, 3 * elapsedMs) : pauseAfterWork(cpuMs);
}

/** @param allocations the buffers that have received another page since the list; negative after a statistics reset. */
export function isOutdated({ pages }: PageList, allocations: number): boolean {
  return allocations < 0 || allocations > Math.max(256, pages / 100);
}

/** A new primary's buffers are nearly empty, so its predecessor's list describes the workload better at first. */
export function listToServe(own: PageList | null, inherited: PageList | null, leadingMs: number): PageList | null {
  if (own === null || inherited === null) return own ?? inherited;
  return own.pages >= 0.9 * inherited.pages || leadingMs > INHERITED_LIST_MS ? own : inherited;
}

interface Memory {
  readonly totalBytes: number;
  /** Includes the kernel's cache. */
  readonly availableBytes: number;
  /** The limit of the control group. Node.js reports its absence as undefined, 0 or a huge value. */
  readonly limitBytes: number | undefined;
  readonly bufferBytes: number;
}

export function memoryBudget({ totalBytes, availableBytes, limitBytes, bufferBytes }: Memory): number {
  const besideBuffers = Math.min(totalBytes, limitBytes || totalBytes) - bufferBytes;
  return Math.max(0, Math.floor((Math.min(besideBuffers, availableBytes) * 2) / 3));
}

/** Commits wait for the flush, and a promotion for the replay. */
export function isBehindOnWal(leaderLsn: bigint | null, flushLsn: bigint | null, replayLsn: bigint | null): boolean {
  if (leaderLsn === null || flushLsn === null || replayLsn === null) return true;
  return leaderLsn - flushLsn > 16 * MB || flushLsn - replayLsn > 256 * MB;
}

/** A warm standby stays warm while it reads a few changes. */
export function cacheState({ hotBytes, plannedBytes, cachedBytes }: Progress, wasWarm: boolean) {
  if (cachedBytes < plannedBytes * (wasWarm ? 0.9 : 1)) return "warming";
  return plannedBytes < hotBytes ? "limited" : "warm";
}
