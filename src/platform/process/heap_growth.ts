/** Keeps a long-running process small: design/detection.md#memory */
import { setFlagsFromString } from "node:v8";

/**
 * V8 reads these whenever it resizes the heap, so they need no command line, which depends on the installation. It reads
 * `--max-semi-space-size` only at its start.
 */
const FLAGS = [
  // The young generation keeps its size, so far 2 to 4 MB per semi-space, instead of doubling up to 16 or 64 MB.
  { flag: "--semi-space-growth-factor=1", overriddenBy: /--(?:m(?:ax|in)[-_])?semi[-_]space/ },
  // The old generation is collected when it has grown by this much, instead of by up to 300%.
  { flag: "--heap-growing-percent=30", overriddenBy: /--heap[-_]growing/ },
];

/**
 * V8 compacts and shrinks the heap once after a start, but with this flag it does so also in a busy process. The flag
 * would delay the start itself, and afterwards would double the pause of each full collection.
 */
const SHRINKING = [
  { afterMs: 10_000, flag: "--optimize-for-size" },
  { afterMs: 60_000, flag: "--no-optimize-for-size" },
];
const SHRINKING_OVERRIDDEN_BY = /semi[-_]space|heap[-_]growing|optimize[-_]for[-_]size/;

/** One small buffer that stays in use keeps its whole pool allocated, which has 64 kB by default. */
const BUFFER_POOL_BYTES = 8192;

/** Call this before large modules are loaded. The user's own options to Node.js take precedence. */
export function limitHeapGrowth(): void {
  for (const flag of FLAGS) setUnlessOverridden(flag);
  Buffer.poolSize = BUFFER_POOL_BYTES;
}

/** For a process that allocates little once it has started. */
export function shrinkHeapAfterStart(): void {
  for (const { afterMs, flag } of SHRINKING)
    setTimeout(() => setUnlessOverridden({ flag, overriddenBy: SHRINKING_OVERRIDDEN_BY }), afterMs).unref();
}

function setUnlessOverridden({ flag, overriddenBy }: (typeof FLAGS)[number]): void {
  if (!overriddenBy.test([...process.execArgv, process.env.NODE_OPTIONS].join(" "))) setFlagsFromString(flag);
}
