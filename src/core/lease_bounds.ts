/**
 * Lease durations (design/leases.md#leases) and the clock bounds that they assume.
 *
 * The leader counts a lease from the time it *sent* the request. The follower honors the grant from the time it
 * *received* the request, and for longer (`holdMs`). The leader's lease therefore expires first, regardless of message
 * delays, as long as both clocks stay within the bounds below.
 */

/**
 * Maximum ratio between the rates of two nodes' monotonic clocks: 1000 ppm. Slewing changes the rate by at most 500 ppm
 * (adjtimex), and a quartz oscillator is off by less than 100 ppm.
 * https://man7.org/linux/man-pages/man2/adjtimex.2.html
 */
export const CLOCK_RATIO_MAX = 1.001;

/**
 * Maximum lag of a clock after the host was suspended, in ms. A suspension under 200 ms is not detected, a longer one
 * is detected up to 100 ms late, and the system uptime has a resolution of 10 ms at both ends (`sidecar/event_loop/clock.ts`).
 */
export const CLOCK_LAG_MAX_MS = 320;

/** Leases are disabled if `detect` is shorter: clock lag and one delayed message would consume the whole lease. */
export const LEASE_DETECT_MIN_MS = 1000;

/**
 * How long a leader's sidecar waits for grants of an extended lease before a planned restart. Running followers respond
 * within one round trip and one state file write, and the restart should not wait for the others.
 */
export const EXTENDED_LEASE_TIMEOUT_MS = 1000;

export interface LeaseTimings {
  /**
   * How long the leader may rely on a grant, from the time of its request, in ms of its own clock. 0 disables leases.
   */
  readonly leaseMs: number;
  /** Interval between lease requests. */
  readonly leaseRenewMs: number;
  /** Stopping processes takes time, so a leader whose lease is not renewed starts this long before expiry. */
  readonly leaseFenceMs: number;
}

export const NO_LEASES: LeaseTimings = Object.freeze({ leaseMs: 0, leaseRenewMs: 0, leaseFenceMs: 0 });

/** How long a follower honors a grant of `leaseMs` on the leader's clock, in ms of its own clock. */
export function holdMs(leaseMs: number): number {
  return leaseMs === 0 ? 0 : Math.ceil(leaseMs * CLOCK_RATIO_MAX) + CLOCK_LAG_MAX_MS;
}

/**
 * Chooses the longest lease whose grants have all expired when the followers suspect an unresponsive leader, so that a
 * failover never waits for a lease. It tolerates one lost renewal followed by a delayed one (`maxGrantDelayMs`).
 */
export function leaseTimings(detectMs: number): LeaseTimings {
  if (detectMs < LEASE_DETECT_MIN_MS) return NO_LEASES;
  return {
    leaseMs: Math.floor((detectMs - CLOCK_LAG_MAX_MS) / CLOCK_RATIO_MAX) - 1,
    leaseRenewMs: Math.floor(detectMs / 5),
    leaseFenceMs: Math.max(100, Math.floor(detectMs / 15)),
  };
}

/**
 * A healthy leader keeps its lease if one of any two consecutive requests is granted within this time. The granted
 * request was sent at most two renewal intervals before the next grant is needed.
 */
export function maxGrantDelayMs({ leaseMs, leaseRenewMs, leaseFenceMs }: LeaseTimings): number {
  return leaseMs - leaseFenceMs - 2 * leaseRenewMs;
}

/** The longest time for which any follower honors a grant, in ms. A longer time in a message is not trusted. */
export function holdMaxMs({ leaseMs, backWithinMs }: LeaseTimings & { readonly backWithinMs: number }): number {
  return leaseMs === 0 ? 0 : holdMs(Math.max(leaseMs, backWithinMs));
}

/**
 * Time limit for a new leader to become established, in ms: `establishMs`, or `detect` after earlier leases expire,
 * whichever is later. The lease time is capped, so that an incorrect message cannot postpone elections indefinitely.
 */
export function establishWithinMs(
  timings: LeaseTimings & { readonly backWithinMs: number; readonly establishMs: number; readonly detectMs: number },
  awaitedMs: number,
): number {
  return Math.max(timings.establishMs, Math.min(awaitedMs, holdMaxMs(timings)) + timings.detectMs);
}

/**
 * The lease that a flushed WAL record grants. A follower notices the last receipt only when a status is late, up to a
 * renewal interval after a crash. The lease is shorter than the ordinary one, so that a failover hardly waits for it.
 */
export function replicationLeaseMs({ leaseMs, leaseRenewMs }: LeaseTimings): number {
  return leaseMs - Math.floor(leaseRenewMs / 2);
}
