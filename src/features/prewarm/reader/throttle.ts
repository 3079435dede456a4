/** Issues one read at a time, and limits those that reach the disk. */
import { readSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** A smaller read counts as this much, so that the rate also limits the IOPS. */
const REQUEST_BYTES_MIN = 32 * 1024;
/** A slower read has waited in a queue, as the writes of WAL then do. */
const SLOW_READ_MS = 20;
const BACKOFF_MAX_MS = 1_000;
/** Timers are not more precise than this. */
const BURST_MS = 2;
const RESPONSIVE_MS = 100;
const SECTOR_BYTES = 512;

/** The time from the start of one disk read to the start of the next. */
export function readCostMs(bytes: number, tookMs: number, bytesPerS: number): number {
  const backoffMs = tookMs > SLOW_READ_MS ? tookMs + Math.min(3 * tookMs, BACKOFF_MAX_MS) : 0;
  return Math.max((1000 * Math.max(bytes, REQUEST_BYTES_MIN)) / bytesPerS, backoffMs);
}

export class ThrottledReader {
  /** Includes the kernel's readahead. */
  diskBytes = 0;
  private buffer = Buffer.alloc(0);
  private dueMs = 0;
  private sleptMs = 0;

  constructor(
    private readonly bytesPerS: number,
    private readonly isPaused: () => boolean,
  ) {}

  async read(fd: number, position: number, length: number): Promise<void> {
    await this.untilDue();
    if (this.buffer.length < length) this.buffer = Buffer.alloc(length);
    const before = process.resourceUsage();
    const startedMs = performance.now();
    readSync(fd, this.buffer, 0, length, position);
    const after = process.resourceUsage();
    const diskBytes = (after.fsRead - before.fsRead) * SECTOR_BYTES;
    this.diskBytes += diskBytes;
    // Not every file system accounts for its reads, but a read from the cache does not block.
    if (diskBytes === 0 && after.voluntaryContextSwitches === before.voluntaryContextSwitches) return;
    const costMs = readCostMs(diskBytes || length, performance.now() - startedMs, this.bytesPerS);
    this.dueMs = Math.max(this.dueMs, startedMs - BURST_MS) + costMs;
  }

  private async untilDue(): Promise<void> {
    const nowMs = performance.now();
    if (this.dueMs - nowMs < BURST_MS && nowMs - this.sleptMs < RESPONSIVE_MS && !this.isPaused()) return;
    await sleep(Math.max(0, this.dueMs - nowMs));
    while (this.isPaused()) await sleep(RESPONSIVE_MS);
    this.sleptMs = performance.now();
  }
}
