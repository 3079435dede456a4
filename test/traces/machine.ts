import type { Event } from "../../src/core/messages/events.js";
import type { PostgresAction, PostgresReport } from "../../src/core/messages/postgres.js";
import type { RestartRecord } from "../../src/core/messages/postgres_facts.js";
import type { InitialRuleset, NodeId } from "../../src/core/ruleset/ruleset.js";
import type { Durable } from "../../src/core/state/durable.js";
import type { KnownPositions } from "../../src/core/wal/known_positions.js";
import type { Lsn } from "../../src/core/wal/lsn.js";
import type { Term } from "../../src/core/wal/position.js";
import type { Loop } from "../../src/sidecar/event_loop/loop.js";
import type { CallKind } from "../unit/sidecar/event_loop/call_kinds.js";
import type { PostgresModel } from "./postgres_model.js";

export interface Message {
  readonly id: string;
  readonly kind: CallKind | "answer";
  readonly from: NodeId;
  readonly to: NodeId;
  readonly text: string;
  readonly event: Event;
}

/** A client whose commit waits for the quorum. */
export interface PendingCommit {
  readonly leader: NodeId;
  readonly term: Term;
  readonly lsn: Lsn;
}

interface Operation {
  readonly op: number;
  readonly action: PostgresAction;
  /** The report of a completed operation that the sidecar has not received yet. */
  readonly report?: PostgresReport;
}

/** A host: its state file and PostgreSQL data, which survive a crash, and its sidecar, if running. */
export interface Machine {
  readonly id: NodeId;
  readonly postgres: PostgresModel;
  initial: InitialRuleset;
  leases: boolean;
  /** Whether the sidecar monitors quorum progress while it is the leader. */
  progress: boolean;
  /** Whether the sidecar requests and honors the replication lease. */
  failsafe?: boolean;
  incarnations: number;
  boots: number;
  disk: Durable | null;
  loop: Loop | null;
  diskHangs: boolean;
  /** The sidecar and PostgreSQL are suspended while time advances. */
  frozen: boolean;
  /** `detect` in ms. The sidecar reads it when it starts. */
  detectMs: number;
  /** The rate of the machine's clock. */
  clockRate: number;
  waitingPersist: (() => void) | null;
  /** The record that the fencing watchdog would write for the next sidecar if this one exited now. */
  left: RestartRecord | null;
  /** The positions file. Only scripts with `tail N on` write it. */
  known?: KnownPositions | undefined;
  watchdogStale: boolean;
  operations: Operation[];
  lastObservation: string;
  observedMs?: number;
  /** The location of `data_dir`. */
  place: string;
}
