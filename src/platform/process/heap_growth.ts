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

/** V8 then compacts and shrinks the heap after it has grown, without waiting until the process is idle. */
const SMALL_HEAP = {
  flag: "--optimize-for-size",
  overriddenBy: /semi[-_]space|heap[-_]growing|optimize[-_]for[-_]size/,
};
/** A start allocates so much that the additional collections would delay it. */
const START_MS = 10_000;

/** One small buffer that stays in use keeps its whole pool allocated, which has 64 kB by default. */
const BUFFER_POOL_BYTES = 8192;

/** Call this before large modules are loaded. The user's own options to Node.js take precedence. */
export function limitHeapGrowth(): void {
  for (const flag of FLAGS) setUnlessOverridden(flag);
  Buffer.poolSize = BUFFER_POOL_BYTES;
}

/** For a process that allocates little once it has started. */
export function shrinkHeapAfterStart(): void {
  setTimeout(setUnlessOverridden, START_MS, SMALL_HEAP).unref();
}

function setUnlessOverridden({ flag, overriddenBy }: (typeof FLAGS)[number]): void {
  if (!overriddenBy.test([...process.execArgv, process.env.NODE_OPTIONS].join(" "))) setFlagsFromString(flag);
}
