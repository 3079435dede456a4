import { holdMs } from "../lease_bounds.js";
import type { Term } from "../log/position.js";
import { TERM_NONE } from "../log/position.js";
import type { Incarnation, NodeId } from "../ruleset/ruleset.js";
import type { Timings } from "../timings.js";
import type { Durable } from "./durable.js";

/**
 * What a node knows of leases (docs/development/protocol.md#leases), in ms of its own clock. A sidecar that restarts has forgotten
 * what it granted: `restartedUntilMs` and `restartedTerm` stand for that.
 */
export interface LeaseState {
  /** As a leader: when it last asked in this term. */
  readonly askedMs: number | null;
  /** As a leader: the nodes that have granted it a lease in this term, and until when it may count on each. */
  readonly received: Readonly<Record<NodeId, ReceivedLease>>;
  /** As a leader about to be established: leases that earlier leaders may still hold. */
  readonly awaited: readonly AwaitedLease[];
  /** As an adopted leader: until when the grants to its previous sidecar let it serve; 0 once it holds its own. */
  readonly servesUntilMs: number;
  /** As a leader whose sidecar is about to restart: since when it asks for a longer lease; else null. */
  readonly leavingSinceMs: number | null;
  /** Whether it was logged that this leader waits for leases. */
  readonly noted: boolean;
  /** As a follower: the leases that it has granted, by leader. */
  readonly granted: Readonly<Record<NodeId, GrantedLease>>;
  /** Until when a lease may run that the previous sidecar of this node granted. */
  readonly restartedUntilMs: number;
  /** The term that this node had promised when its sidecar started: no leader of a later one got that lease. */
  readonly restartedTerm: Term;
}

export interface ReceivedLease {
  readonly incarnation: Incarnation;
  readonly untilMs: number;
}

export interface GrantedLease {
  readonly term: Term;
  /** The leader's own stamp, which the answer echoes. */
  readonly stampMs: number;
  /** How much of it the leader may count on, by its clock. */
  readonly leaseMs: number;
  readonly untilMs: number;
}

export interface AwaitedLease {
  /** Null: a leader from before the granter's sidecar started, which the granter has forgotten. */
  readonly leader: NodeId | null;
  readonly term: Term;
  readonly untilMs: number;
}

/** A node that never promised anything cannot have granted anything either. */
export function freshLeaseState(timings: Timings, { promise, leaseMs = 0 }: Durable, nowMs: number): LeaseState {
  const promised = promise.term > TERM_NONE;
  const restartedUntilMs = promised ? nowMs + holdMs(Math.max(timings.leaseMs, leaseMs)) : nowMs;
  const leads = { askedMs: null, received: {}, awaited: [], servesUntilMs: 0, leavingSinceMs: null, noted: false };
  return { ...leads, granted: {}, restartedUntilMs, restartedTerm: promise.term };
}
