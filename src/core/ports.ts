/** The interfaces through which the loop performs I/O. The sidecar and the simulator each implement them. */

import type { LogEvent, Reply, Request } from "./messages/effects.js";
import type { Event } from "./messages/events.js";
import type { FailsafeProof } from "./messages/failsafe.js";
import type { NodeStatus } from "./messages/nodes.js";
import type { OpId, PostgresAction } from "./messages/postgres.js";
import type { NodeId } from "./ruleset/ruleset.js";
import type { Durable } from "./state/durable.js";
import type { State } from "./state/state.js";

/** Identifies an incoming call until its response is sent. */
export type CallId = string;

/**
 * The passwords of the superuser and the replication role. They are sent with `Follow`, and never reach the core, a log
 * or a status message.
 */
export interface Credentials {
  readonly superuserPassword: string;
  readonly replicationPassword: string;
}

/** The passwords with which the bootstrap node creates the roles. */
export interface BootstrapCredentials extends Credentials {
  /** The sidecar generated the replication password randomly, so it does not need a slow hash. */
  readonly replicationGenerated: boolean;
}

/** An incoming event: a call from a peer or an operator, or a notification about a peer. */
export type IncomingEvent = Extract<Event, { readonly call: string } | { readonly peer: NodeId }>;

/**
 * Receives an incoming event and must not throw. Malformed messages and those of other clusters are rejected earlier.
 * Credentials accompany only `Follow`, and must be durable before it is handled.
 */
export type Deliver = (event: IncomingEvent, credentials?: Credentials | null) => void;

export interface TransportPort {
  /** Produces exactly one result, through `Deliver`. Credentials are sent only with `Follow`. */
  send(request: Request, credentials: Credentials | null): void;
  /** A response to a call that is no longer open is dropped. */
  answer(reply: Reply): void;
  /** Sends the status to all peers immediately. The transport repeats the latest status as a heartbeat. */
  publish(status: NodeStatus): void;
}

/** The local PostgreSQL server. Performs an action and reports the result as an event with the operation's ID. */
export interface PostgresPort {
  perform(op: OpId, action: PostgresAction): void;
  /**
   * Signals that the state file records the start of this promotion. Until then, PostgreSQL may be prepared for
   * promotion but must not be promoted.
   */
  permitPromotion(op: OpId): void;
  /**
   * Fences immediately, regardless of operations in progress. The loop calls this on a disk failure or a violated
   * invariant.
   */
  emergencyFence(): void;
}

/**
 * Keeps a primary suspended while it has no lease, and stops PostgreSQL if the sidecar dies or hangs for too long
 * (design/leases.md#fencing-watchdog).
 */
export interface FencingWatchdogPort {
  /** Called after each step, before its effects, and when the lease expires during a state file write. */
  update(state: State): void;
  /** The newest proof of the failsafe process: the same object until there is another. Must not wait for a disk. */
  newestProof?(): FailsafeProof | null;
  /** Whether the failsafe process would keep PostgreSQL in service if the sidecar exited now. */
  isFailsafeReady?(): boolean;
}

export interface StorePort {
  /** Calls `done` once `durable` and its directory entry are on disk, or with an error. */
  persist(durable: Durable, done: (error: Error | null) => void): void;
}

export interface ClockPort {
  /** Monotonic time in ms, including suspended time. */
  nowMs(): number;
  /** Uniform in [0, 1). */
  jitter(): number;
  /** Calls `callback` once after `ms`. Returns a function that cancels the timer. */
  after(ms: number, callback: () => void): () => void;
}

export interface EventLogPort {
  logEvent(event: LogEvent): void;
}

export interface Ports {
  readonly transport: TransportPort;
  readonly postgres: PostgresPort;
  readonly fencingWatchdog: FencingWatchdogPort;
  readonly store: StorePort;
  readonly clock: ClockPort;
  readonly eventLog: EventLogPort;
  /** The credentials to send with `Follow`, or null while this node has none. */
  readonly credentials: () => Credentials | null;
  /**
   * Requests that the sidecar exit: an invariant was violated or a promise could not be persisted. PostgreSQL is
   * already fenced.
   */
  readonly fatal: (reason: string, code: FatalCode) => void;
}

export type FatalCode = "mailbox_full" | "invariant_broken" | "step_failed" | "persist_failed";
