import { DETECT_DEFAULT_MS } from "../../../src/config/derive.js";

/**
 * Clusters that run side by side saturate the CPU. With the default failure detection timeout, their leaders would lose
 * leases, and restarting sidecars would be fenced.
 */
export const TEST_TIMINGS = { detect: "4s" } as const;

/** For tests of the timeouts themselves, and for random faults whose durations are chosen relative to them. */
export const DEFAULT_TIMINGS = { detect: `${DETECT_DEFAULT_MS}ms` } as const;
