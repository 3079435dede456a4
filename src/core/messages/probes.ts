/** Health probes of the local PostgreSQL server: design/detection.md#health-probes */

import type { NodeId } from "../ruleset/ruleset.js";

/** `connect`: open a new connection. `flush`: flush WAL on a primary, sync a small file on a standby. */
export type ProbeKind = "connect" | "flush";

export type ProbeResult =
  /** Also for a rejection that is a matter of configuration, such as `max_connections` or an hba line. */
  | { readonly kind: "ok" }
  /** The probe started `ms` ago and has not finished. */
  | {
      readonly kind: "pending";
      readonly ms: number;
      /** An earlier probe has finished, after its timeout. */
      readonly answeredLate?: true;
      /** When the probe started, a session was waiting for a checkpoint that it had requested. */
      readonly duringCheckpoint?: true;
    }
  /** `needsRestart`: a restart of PostgreSQL is known to repair this error. */
  | { readonly kind: "failed"; readonly error: string; readonly needsRestart?: true };

export interface ProbeReport {
  readonly kind: "probed";
  readonly probe: ProbeKind;
  readonly result: ProbeResult;
}

/** What the core waits for: a probe, a poll, or the walsenders of a primary and the walreceiver of a standby. */
export type AwaitedWork = ProbeKind | "poll" | "replication";

/** The kernel shows that a process of this work has just waited for CPU time or memory, and neither spins nor is stopped. */
export interface StarvationReport {
  readonly kind: "starved";
  readonly work: AwaitedWork;
  readonly shortage: "cpu" | "memory";
}

/** The interval between two probes, in ms. */
export const PROBE_EVERY_MS = 1_000;
/** A probe that has run for this long is reported as pending, in ms. */
export const PROBE_PENDING_MS = 500;
/** A primary probes its disk when pending WAL has not been flushed after this long, in ms. */
export const FLUSH_GRACE_MS = 250;

/**
 * A node's probes along a client's path: design/detection.md#client-path-probes. An entry for another node
 * is about a login over TCP, and one for the node itself about its data disk, tablespaces and session libraries.
 */
export interface ClientPaths {
  readonly failed: readonly PathFault[];
  /** Empty unless a server fails. Lists the nodes that have passed since then. */
  readonly passed: readonly NodeId[];
  /** Absent unless the health check of the leader fails from some member. */
  readonly healthChecks?: HealthChecks | undefined;
}

/** The HTTP checks that one node has sent to the leader and, since that has failed, to the nodes that could replace it. */
export interface HealthChecks {
  /** The leader is first, if it has failed. */
  readonly failed: readonly NodeId[];
  readonly passed: readonly NodeId[];
  /** Why the first of them fails. */
  readonly error: string;
}

/** The nodes that one kind of probe is to test. */
export interface PathTargets {
  readonly nodes: readonly NodeId[];
  /** Names the servers that fail; null if none does. Only probes since it last changed show that a node does better. */
  readonly failing: string | null;
  /** A node whose next result may decide an election or a switchover. */
  readonly everySecond?: NodeId | undefined;
}

export interface PathFault {
  readonly node: NodeId;
  readonly error: string;
  /** The server answers every login with an error, after which a multi-host driver tries no other host. */
  readonly failsLogin: boolean;
  /** The fault affects single roles or statements. It justifies no action, because each one affects all clients. */
  readonly isPartial?: boolean;
  /** The disk of the data directory hangs or fails. */
  readonly isDiskFault?: boolean;
}

export const NO_CLIENT_PATHS: ClientPaths = Object.freeze({ failed: [], passed: [] });
