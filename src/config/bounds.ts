import { CLOCK_RATIO_MAX, holdMs, LEASE_DETECT_MIN_MS } from "../core/lease_bounds.js";
import type { Timings as CoreTimings } from "../core/timings.js";
import { coreTimings } from "./derive.js";

/**
 * After a freeze (SIGSTOP, or a hypervisor pausing all CPUs), an old leader may serve reads for this many ms before its
 * sidecar fences it. Measured with QUORATE_THAWS in test/cluster/fencing/cluster_lease.pg.test.ts on two CPUs:
 * at most 31 ms with 20 busy sessions, and at most 74 ms with six runnable processes per CPU.
 */
const THAW_MS = 100;

/**
 * Time bounds that an operator can rely on, in ms. All derive from `detect`; `last_coordinator_ms` also depends on the
 * node count.
 */
export interface Bounds {
  /** When a leader whose lease is not renewed stops serving. Null without leases. */
  readonly isolated_leader_fenced_ms: number | null;
  /** When an unresponsive leader is suspected and the highest-ranked node starts an election. */
  readonly suspected_ms: number;
  /** When the lowest-ranked node starts an election, if no other node has. */
  readonly last_coordinator_ms: number;
  /**
   * How long a leader tolerates a hung PostgreSQL or commits without a quorum, provided another node could be elected.
   * It excludes the time until a probe notices the stall, and a new leader waits longer for its quorum.
   */
  readonly stalled_leader_yields_ms: number;
  /** When an old leader's lease expires, measured from its last status. */
  readonly old_lease_over_ms: number | null;
  /** The maximum tolerated ratio between the rates of two clocks. */
  readonly clock_ratio_max: number | null;
  /**
   * How long an old leader can serve stale reads after the new leader is established. Null without leases, where this
   * lasts as long as the old leader and its clients are partitioned.
   */
  readonly stale_reads_ms: number | null;
  /** The same bound after the old leader's processes were frozen: they serve until the sidecar fences them. */
  readonly stale_reads_after_thaw_ms: number | null;
  /** The same bound after the old leader's host was suspended, which also stops its timers. */
  readonly stale_reads_after_suspension_ms: number | null;
}

export function timingBounds(detect_ms: number, nodes: number): Bounds {
  const timings = coreTimings(detect_ms);
  const common = {
    suspected_ms: detect_ms,
    stalled_leader_yields_ms: Math.max(timings.stallMs, detect_ms + timings.observeIdleMs),
    last_coordinator_ms: detect_ms + (nodes - 1) * timings.rankDelayMs,
  };
  return timings.leaseMs === 0 ? { ...common, ...NO_LEASE_BOUNDS } : { ...common, ...leaseBounds(timings) };
}

const NO_LEASE_BOUNDS = {
  isolated_leader_fenced_ms: null,
  old_lease_over_ms: null,
  clock_ratio_max: null,
  stale_reads_ms: null,
  stale_reads_after_thaw_ms: null,
  stale_reads_after_suspension_ms: null,
} as const;

function leaseBounds({ leaseMs, leaseFenceMs, leaseRenewMs }: CoreTimings) {
  return {
    isolated_leader_fenced_ms: leaseMs - leaseFenceMs,
    old_lease_over_ms: holdMs(leaseMs),
    clock_ratio_max: CLOCK_RATIO_MAX,
    stale_reads_ms: 0,
    stale_reads_after_thaw_ms: THAW_MS,
    // The leader's main loop runs at least once per lease renewal.
    stale_reads_after_suspension_ms: leaseRenewMs + THAW_MS,
  };
}

/** The warning for a `detect` that is too short for leases. */
export const LEASES_DISABLED_WARNING =
  `leases are disabled below ${LEASE_DETECT_MIN_MS} ms, so an old leader that is partitioned together with its ` +
  `clients serves stale reads until the partition ends; use ${LEASE_DETECT_MIN_MS}ms or more`;
