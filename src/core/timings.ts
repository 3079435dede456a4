import type { LeaseTimings } from "./lease_bounds.js";
import { leaseTimings, NO_LEASES, replicationLeaseMs } from "./lease_bounds.js";

/**
 * All protocol durations in ms, derived from the failure detection timeout `detect`
 * (design/detection.md#timings). Only the lease durations affect safety. Other wrong values cause delays or
 * unnecessary elections.
 */
export interface Timings extends LeaseTimings {
  readonly detectMs: number;
  /**
   * The status interval. Streams lose no messages and a closed stream is detected immediately, so three statuses per
   * `detect` are enough. Each costs the two sidecars about 0.2 ms of CPU time.
   */
  readonly heartbeatMs: number;
  /** How long a display-only status change is delayed, to batch it with further changes. */
  readonly publishSoonMs: number;
  /** If a state file write takes longer, the sidecar fences a primary that it cannot suspend instead. */
  readonly persistDeadlineMs: number;
  /** A coordinator with too few replies retries in the same term after this time. */
  readonly resendIntervalMs: number;
  /**
   * How long a coordinator with sufficient replies waits for the other running nodes, so that the newest WAL wins and
   * no node has to be cloned.
   */
  readonly graceMs: number;
  /** Delay before recruiting a node whose PostgreSQL is down. Starting it takes CPU time from the other nodes. */
  readonly recruitDelayMs: number;
  /** The same delay in a switchover, or while a running node needs longer to reply because of replay lag. */
  readonly recruitDelayWithLagMs: number;
  /** Delay between coordinators of adjacent rank, so that they do not compete. */
  readonly rankDelayMs: number;
  /** A leader that is not established is suspected once nothing has advanced for this time (`view/advance.ts`). */
  readonly establishMs: number;
  /** The same timeout during a bootstrap. */
  readonly bootstrapMs: number;
  /** A coordinator's initial backoff after a failed attempt. It doubles with each failure. */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /** Minimum delay of a new leader's forced checkpoint, so that it does not slow down the first clients. */
  readonly checkpointAfterMs: number;
  /** A follower that its leader has not served for this long is cloned. */
  readonly unservedMs: number;
  /**
   * How long a sidecar asks its peers to wait during a planned restart. Also the longest that they wait for any
   * sidecar.
   */
  readonly backWithinMs: number;
  /**
   * If the sidecar is dead or hung for this long, the fencing watchdog stops PostgreSQL. A sidecar restart takes less.
   */
  readonly fencingWatchdogMs: number;
  /** How long a leader without a lease stays suspended before it is fenced. 0 without leases: nothing is suspended. */
  readonly suspendLimitMs: number;
  /** Whether this node honors the replication leases of its leaders, which does not depend on its own lease. */
  readonly honorsReplicationLease: boolean;
  /** The lease that this node, as leader, takes from a record that a follower has flushed. 0 without a failsafe process. */
  readonly replicationLeaseMs: number;
  /** How long the followers leave a primary in service whose sidecar is silent. */
  readonly unsupervisedMs: number;
  /** The time after startup by which a sidecar has received a status from every running node. */
  readonly peerDiscoveryMs: number;
  /** The interval at which a leader repeats `Follow` to a member that is not following. */
  readonly followIntervalMs: number;
  /**
   * The interval at which an idle leader writes a small WAL record to verify that a quorum flushes it. 0 disables
   * progress monitoring.
   */
  readonly walHeartbeatIntervalMs: number;
  /**
   * A primary that does not respond, accepts no connection or flushes no WAL for this long is unhealthy. A stall of 2 s
   * is tolerated with any `detect`.
   */
  readonly stallMs: number;
  /** A primary that commits, but completes no login for this long, is hung rather than busy. */
  readonly slowLoginMs: number;
  /** Replaces `stallMs` while the primary is known to be busy. */
  readonly busyStallMs: number;
  /** A server that has rejected clients for this long stops listening. 0 without progress monitoring. */
  readonly rejectMs: number;
  /** The first backoff after a disruptive action (`automation/faults.ts`). */
  readonly actionBackoffMs: number;
  /** Initial delay before retrying a failed PostgreSQL operation. It doubles up to 4 × `detect`. */
  readonly retryMs: number;
  /**
   * Delay before restarting a former primary, if another leader is established by then. An immediate start takes CPU
   * time from the next leader's promotion: a switchover took 437 ms instead of 354 ms.
   */
  readonly restartDelayMs: number;
  /** The same delay if no other leader is established. */
  readonly restartByMs: number;
  /** A ruleset change that is not durable after this time is rolled back, because it may be blocking commits. */
  readonly changeMs: number;
  /** An observer that is unreachable for this long loses its slot, which retains WAL. It is cloned if it returns. */
  readonly observerTimeoutMs: number;
  /** The polling interval for PostgreSQL when idle, and while a leader waits for its quorum. */
  readonly observeIdleMs: number;
  readonly observeFastMs: number;
}

/**
 * Features that are disabled by default. Leases must be enabled on all nodes of a cluster or on none. Progress
 * monitoring is local to each leader.
 */
export interface TimingOptions {
  readonly leases: boolean;
  readonly progress: boolean;
  /** The replication lease, with which PostgreSQL outlives its sidecar. */
  readonly failsafe: boolean;
  readonly suspendLimitMs: number | undefined;
}

/** The delay after this many consecutive failures of a PostgreSQL operation. */
export function retryDelayMs({ retryMs, detectMs }: Timings, failures: number): number {
  return Math.min(retryMs * 2 ** Math.min(failures - 1, 6), detectMs * 4);
}

export function timingsFrom(
  detectMs: number,
  { leases = false, progress = false, failsafe = false, suspendLimitMs = detectMs * 4 }: Partial<TimingOptions> = {},
): Timings {
  const lease = leases ? leaseTimings(detectMs) : NO_LEASES;
  const limitMs = lease.leaseMs === 0 ? 0 : suspendLimitMs;
  return {
    ...lease,
    detectMs,
    heartbeatMs: Math.max(50, Math.floor(detectMs / 3)),
    publishSoonMs: 50,
    persistDeadlineMs: Math.floor(detectMs / 4),
    resendIntervalMs: Math.max(100, Math.floor(detectMs / 3)),
    graceMs: 60,
    recruitDelayMs: 300,
    recruitDelayWithLagMs: Math.max(300, Math.floor(detectMs / 2)),
    rankDelayMs: Math.max(60, Math.floor(detectMs / 10)),
    establishMs: detectMs * 3,
    bootstrapMs: Math.max(60_000, detectMs * 20),
    backoffMs: Math.max(100, Math.floor(detectMs / 5)),
    backoffMaxMs: detectMs * 8,
    checkpointAfterMs: 1000,
    unservedMs: Math.max(15_000, detectMs * 10),
    backWithinMs: detectMs * 6,
    fencingWatchdogMs: Math.max(detectMs * 4, limitMs),
    suspendLimitMs: limitMs,
    honorsReplicationLease: failsafe,
    replicationLeaseMs: failsafe ? replicationLeaseMs(lease) : 0,
    unsupervisedMs: Math.max(300_000, detectMs * 20),
    peerDiscoveryMs: detectMs * 2,
    followIntervalMs: Math.max(100, Math.floor(detectMs / 5)),
    // A record is about 100 bytes, so at this rate a 16 MB archive segment lasts for days. The interval is independent of
    // `detect`, because a copy of this cluster takes a silent archive for the end of the original.
    walHeartbeatIntervalMs: progress ? 60_000 : 0,
    stallMs: Math.max(1000, detectMs) + 2000,
    slowLoginMs: Math.max(1500, detectMs) * 8,
    busyStallMs: Math.max(60_000, detectMs * 20),
    rejectMs: progress ? Math.max(1000, detectMs) * 2 : 0,
    actionBackoffMs: Math.max(60_000, detectMs * 20),
    retryMs: 200,
    restartDelayMs: 800,
    restartByMs: Math.max(800, detectMs),
    changeMs: detectMs * 2,
    observerTimeoutMs: 600_000,
    observeIdleMs: 1000,
    observeFastMs: 3,
  };
}

/** A single disk request counts as progress for this many times `detect`. After that, the disk may be hung. */
export const DISK_REQUEST_DETECTS = 8;
