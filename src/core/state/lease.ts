import { holdMs } from "../lease_bounds.js";
import type { Incarnation, NodeId } from "../ruleset/ruleset.js";
import type { Timings } from "../timings.js";
import type { Lsn } from "../wal/lsn.js";
import type { Term } from "../wal/position.js";
import { TERM_NONE } from "../wal/position.js";
import type { Durable } from "./durable.js";

/**
 * A node's lease state (design/leases.md#leases), in ms of its own clock. A restarted sidecar has lost its
 * grants, and `restartedUntilMs` and `restartedTerm` are upper bounds for them.
 */
export interface LeaseState {
  /** Leader: the time of its last lease request in this term. */
  readonly requestedMs: number | null;
  /** Leader: the grants received in this term, and until when it may rely on each. */
  readonly received: Readonly<Record<NodeId, ReceivedLease>>;
  /** Leader: the replication lease that each follower honors in this term. 0 if it honors none. */
  readonly honored: Readonly<Record<NodeId, { readonly incarnation: Incarnation; readonly ms: number }>>;
  /** Leader that is not yet established: leases that earlier leaders may still hold. */
  readonly awaited: readonly AwaitedLease[];
  /**
   * Reattached leader: the time until which the grants to its previous sidecar let it serve; 0 once it holds its own
   * lease.
   */
  readonly servesUntilMs: number;
  /**
   * Leader before a planned sidecar restart: the time since which it has been requesting an extended lease; otherwise
   * null.
   */
  readonly extendingSinceMs: number | null;
  /** Whether the wait for earlier leases has been logged. */
  readonly waitLogged: boolean;
  /** Follower: its grants, by leader. */
  readonly granted: Readonly<Record<NodeId, GrantedLease>>;
  /** Follower: null unless a leader may rely on the WAL that this node flushes. */
  readonly receipt: WalReceipt | null;
  /** The latest expiry of any lease that this node's previous sidecar granted. */
  readonly restartedUntilMs: number;
  /** The promised term when the sidecar started. No leader of a later term can hold such a lease. */
  readonly restartedTerm: Term;
}

export interface ReceivedLease {
  readonly incarnation: Incarnation;
  readonly untilMs: number;
  /** Set while `untilMs` rests on replication: the expiry of the last grant from the follower's sidecar. */
  readonly grantedUntilMs?: number;
}

export interface GrantedLease {
  readonly term: Term;
  /** The leader's timestamp, which the grant echoes. */
  readonly stampMs: number;
  /** The duration on which the leader may rely, by its own clock. */
  readonly leaseMs: number;
  readonly untilMs: number;
}

export interface WalReceipt {
  /** Null after a restart, until this node streams. */
  readonly leader: NodeId | null;
  readonly term: Term;
  /** How long the leader may rely on a record, by its own clock. */
  readonly leaseMs: number;
  /** WAL may be arriving: replication has not been stopped at a known position. */
  readonly isOpen: boolean;
  /** The flush LSN at the last poll, and the time of the first poll that showed it. */
  readonly lsn: Lsn | null;
  readonly seenMs: number;
  /** The leader's status was overdue at the last poll. */
  readonly wasLate: boolean;
  /** When WAL last arrived while the leader's sidecar was silent. */
  readonly aloneMs: number | null;
  /** The last such time at which the followers could not have elected. */
  readonly irreplaceableMs?: number;
}

export const NOT_RECEIVING = Object.freeze({ isOpen: false, lsn: null, seenMs: 0, wasLate: false, aloneMs: null });

export interface AwaitedLease {
  /** Null if the lease was granted before the grantor's sidecar restarted, so that the holder is unknown. */
  readonly leader: NodeId | null;
  readonly term: Term;
  readonly untilMs: number;
}

/** A node that has never promised a term cannot have granted a lease. */
export function initialLeaseState(timings: Timings, { promise, leaseMs = 0 }: Durable, nowMs: number): LeaseState {
  const promised = promise.term > TERM_NONE;
  const longestMs = promised ? Math.max(timings.leaseMs, leaseMs) : 0;
  const restartedUntilMs = nowMs + holdMs(longestMs);
  const honors = timings.honorsReplicationLease && longestMs > 0;
  const receipt = honors ? { ...NOT_RECEIVING, leader: null, term: promise.term, leaseMs: longestMs } : null;
  const leaderState = {
    requestedMs: null,
    received: {},
    honored: {},
    awaited: [],
    servesUntilMs: 0,
    extendingSinceMs: null,
    waitLogged: false,
  };
  return { ...leaderState, granted: {}, receipt, restartedUntilMs, restartedTerm: promise.term };
}
