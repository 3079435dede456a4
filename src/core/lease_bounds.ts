/**
 * The durations of a lease (docs/development/protocol.md#leases), and the bounds on clocks that they rely on.
 *
 * A leader counts a lease from the moment it *sent* the status that a follower answered. The follower holds it from the
 * moment it *heard* that status, and for longer: `holdMs`. So the leader's lease ends first, however late the messages
 * were, as long as the two clocks keep the bounds below.
 */

/**
 * How much faster one node's monotonic clock may run than another's: 1000 ppm. A clock that is being slewed moves by at
 * most 500 ppm (adjtimex), a quartz is off by less than 100.
 * https://man7.org/linux/man-pages/man2/adjtimex.2.html
 */
export const CLOCK_RATIO_MAX = 1.001;

/**
 * How far a clock may lag after the machine was suspended, in ms. A suspension below 200 ms is not noticed, a longer
 * one is noticed up to 100 ms late, and the system tells the time since boot in hundredths of a second, at both ends
 * (`runtime/clock.ts`).
 */
export const CLOCK_LAG_MAX_MS = 320;

/** With a shorter `detect` there are no leases: the clocks' lag and a late message would leave nothing of one. */
export const LEASE_DETECT_MIN_MS = 1000;

/**
 * How long a leader's sidecar that is about to restart waits for the grants of a longer lease. Running followers answer
 * within a round trip and a write of their state file, and a restart should not wait for the others.
 */
export const LEAVE_WITHIN_MS = 1000;

export interface LeaseTimings {
  /** How long a leader may count on a grant, from when it asked, in ms of its own clock. 0: there are no leases. */
  readonly leaseMs: number;
  /** It asks again this often. */
  readonly leaseRenewMs: number;
  /** A leader whose lease is not renewed begins to fence this long before the lease ends: a fence takes time. */
  readonly leaseFenceMs: number;
}

export const NO_LEASES: LeaseTimings = Object.freeze({ leaseMs: 0, leaseRenewMs: 0, leaseFenceMs: 0 });

/** How long a follower holds a lease that it granted for `leaseMs` of the leader's clock, in ms of its own. */
export function holdMs(leaseMs: number): number {
  return leaseMs === 0 ? 0 : Math.ceil(leaseMs * CLOCK_RATIO_MAX) + CLOCK_LAG_MAX_MS;
}

/**
 * The longest lease that no follower still holds when it suspects its silent leader: so a failover waits for no lease.
 * It is long enough for one renewal to get lost and the next to be late (`lateMaxMs`).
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
 * A healthy leader keeps its lease if of any two requests in a row one is answered within this long: the answered one
 * was sent at most two renewals before the next answer is needed.
 */
export function lateMaxMs({ leaseMs, leaseRenewMs, leaseFenceMs }: LeaseTimings): number {
  return leaseMs - leaseFenceMs - 2 * leaseRenewMs;
}

/** The longest that any follower holds a lease, in ms. A message that tells of a longer one is not believed. */
export function holdMaxMs({ leaseMs, backWithinMs }: LeaseTimings & { readonly backWithinMs: number }): number {
  return leaseMs === 0 ? 0 : holdMs(Math.max(leaseMs, backWithinMs));
}

/**
 * How long a new leader may take to be established, in ms: `establishMs`, or until `detect` after the leases that it
 * waits for are over. These are capped, so that a wrong message does not put off elections for ever.
 */
export function establishWithinMs(
  timings: LeaseTimings & { readonly backWithinMs: number; readonly establishMs: number; readonly detectMs: number },
  awaitedMs: number,
): number {
  return Math.max(timings.establishMs, Math.min(awaitedMs, holdMaxMs(timings)) + timings.detectMs);
}
