/**
 * What the loop needs from the world, as interfaces: the sidecar implements them on real adapters, the simulator on its
 * own.
 */

import type { Note, Reply, Request } from "../core/messages/effects.js";
import type { Event } from "../core/messages/events.js";
import type { NodeStatus } from "../core/messages/nodes.js";
import type { OpId, PostgresAction } from "../core/messages/postgres.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { Durable } from "../core/state/durable.js";
import type { State } from "../core/state/state.js";

/** Names one incoming call until it is answered. */
export type CallId = string;

/**
 * Passwords of the superuser and of the replication role. They travel with `Follow`, and never enter the core, a log or
 * a status.
 */
export interface Credentials {
  readonly superuserPassword: string;
  readonly replicationPassword: string;
}

/** The passwords with which a founder makes the roles. */
export interface MadeCredentials extends Credentials {
  /** The replication password is a random one of the sidecar: it needs no slow hash. */
  readonly replicationMade: boolean;
}

/** What comes from another node or an operator: a call to answer, or news of a peer. */
export type Arrival = Extract<Event, { readonly call: string } | { readonly peer: NodeId }>;

/**
 * Takes what has arrived. It may not throw. Malformed and foreign messages never get here. Credentials come with `Follow`
 * alone, and must be on disk before it is handled.
 */
export type Deliver = (arrival: Arrival, credentials?: Credentials | null) => void;

export interface TransportPort {
  /** Ends in exactly one result, which arrives by `Deliver`. Credentials travel with `Follow` alone. */
  send(request: Request, credentials: Credentials | null): void;
  /** An answer to a call that is no longer open is dropped. */
  answer(reply: Reply): void;
  /** Sends the status to all peers at once; the transport repeats the last one as a heartbeat. */
  publish(status: NodeStatus): void;
}

/** The local Postgres: takes an action, reports by event with the operation's number. */
export interface PostgresPort {
  perform(op: OpId, action: PostgresAction): void;
  /**
   * The state file says that this promotion begins. Before that Postgres may be prepared for it, and must not be asked to
   * promote itself.
   */
  permitPromotion(op: OpId): void;
  /** Fences at once, whatever is under way. The loop calls this itself when the disk or an invariant fails. */
  emergencyFence(): void;
}

/** Stops Postgres if the sidecar is dead or hangs for too long (docs/development/protocol.md#fencing-watchdog). */
export interface FusePort {
  /** Called after each step, before any effect of it. */
  update(state: State): void;
}

export interface StorePort {
  /** Calls back once `durable` is on disk, its directory entry included; with an error if it is not. */
  persist(durable: Durable, done: (error: Error | null) => void): void;
}

export interface ClockPort {
  /** Monotonic, counting suspended time, in ms. */
  nowMs(): number;
  /** Uniform in [0, 1). */
  jitter(): number;
  /** Calls back once after `ms`; the returned function cancels it. */
  after(ms: number, callback: () => void): () => void;
}

export interface NotePort {
  note(note: Note): void;
}

export interface Ports {
  readonly transport: TransportPort;
  readonly postgres: PostgresPort;
  readonly fuse: FusePort;
  readonly store: StorePort;
  readonly clock: ClockPort;
  readonly notes: NotePort;
  /** What travels with `Follow`; null while this node knows none. */
  readonly credentials: () => Credentials | null;
  /** The sidecar must end: an invariant broke, or a promise could not be made durable. Postgres is fenced already. */
  readonly fatal: (reason: string, code: FatalCode) => void;
}

export type FatalCode = "mailbox_full" | "invariant_broken" | "step_failed" | "persist_failed";
