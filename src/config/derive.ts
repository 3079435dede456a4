import { type Timings as CoreTimings, timingsFrom } from "../core/timings.js";

/** The sidecar's timeouts, all derived from `timings.detect`. */
export interface Timings {
  /**
   * How long the leader may be unresponsive before it is suspected. Also the longest that startup waits for all peers
   * to respond.
   */
  readonly detect_ms: number;
  /** The interval at which a sidecar sends its status when nothing changes. */
  readonly heartbeat_ms: number;
  /** The timeout of a call to another sidecar. */
  readonly rpc_deadline_ms: number;
  /** If writing the state file takes longer, the sidecar fences PostgreSQL. */
  readonly persist_deadline_ms: number;
  /** How long a coordinator waits in one term for a recruitment response, including the node's fencing and replay. */
  readonly recruit_deadline_ms: number;
  /** A node whose last status is older than this counts as unresponsive. */
  readonly status_stale_ms: number;
  /**
   * How long a follower's grant is valid, measured from the leader's request. 0 if `detect` is too short for leases.
   */
  readonly lease_ms: number;
  /** The interval at which the leader renews its lease. */
  readonly lease_renew_ms: number;
  /** How long before its lease expires the leader suspends PostgreSQL. */
  readonly lease_fence_ms: number;
  /** How long a leader without a lease stays suspended before it is fenced. 0: it is fenced at once. */
  readonly suspend_limit_ms: number;
  /** How long the other nodes wait for a sidecar during a planned restart. */
  readonly away_ms: number;
  /** If the sidecar is dead or hung for longer, the fencing watchdog stops PostgreSQL. */
  readonly fuse_ms: number;
}

export const DETECT_DEFAULT_MS = 1500;
/** Below this, a garbage collection or one slow fsync would look like a node failure. */
export const DETECT_MIN_MS = 300;
/** Above this, automatic failover would be slower than a manual one. */
export const DETECT_MAX_MS = 60_000;
/** Direct clients of an isolated leader wait this long. */
export const SUSPEND_LIMIT_MAX_MS = 600_000;

/** The timings of the core. Leases are safe only if all nodes use them, so there is no option to disable them. */
export function coreTimings(detect_ms: number, suspendLimitMs?: number): CoreTimings {
  return timingsFrom(detect_ms, { leases: true, progress: true, failsafe: true, suspendLimitMs });
}

export function deriveTimings(detect_ms: number, suspend_limit_ms?: number): Timings {
  const {
    heartbeatMs,
    persistDeadlineMs,
    leaseMs,
    leaseRenewMs,
    leaseFenceMs,
    backWithinMs: plannedRestartMs,
    fencingWatchdogMs,
    suspendLimitMs,
  } = coreTimings(detect_ms, suspend_limit_ms);
  return {
    detect_ms,
    heartbeat_ms: heartbeatMs,
    // A peer that takes longer to respond would be suspected anyway.
    rpc_deadline_ms: detect_ms,
    persist_deadline_ms: persistDeadlineMs,
    // A recruited leader must first fence, restart as a standby and replay WAL, which takes longer than an ordinary
    // call.
    recruit_deadline_ms: 4 * detect_ms,
    // A stream that is open but idle also counts as unresponsive.
    status_stale_ms: detect_ms,
    lease_ms: leaseMs,
    lease_renew_ms: leaseRenewMs,
    lease_fence_ms: leaseFenceMs,
    suspend_limit_ms: suspendLimitMs,
    away_ms: plannedRestartMs,
    fuse_ms: fencingWatchdogMs,
  };
}

/**
 * The walsenders and replication slots that a leader needs. Each follower uses one for streaming, and one for a clone
 * or a stale connection that PostgreSQL has not closed yet. Three more are reserved for users and backups.
 */
export function walSendersNeeded(nodes: number): number {
  return 2 * (nodes - 1) + 3;
}
