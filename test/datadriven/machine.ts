import type { Lsn } from "../../src/core/log/lsn.js";
import type { Term } from "../../src/core/log/position.js";
import type { Event } from "../../src/core/messages/events.js";
import type { PostgresAction, PostgresReport } from "../../src/core/messages/postgres.js";
import type { RestartRecord } from "../../src/core/messages/postgres_facts.js";
import type { InitialRuleset, NodeId } from "../../src/core/ruleset/ruleset.js";
import type { Durable } from "../../src/core/state/durable.js";
import type { Loop } from "../../src/runtime/loop.js";
import type { CallKind } from "../runtime/call_kinds.js";
import type { PostgresTable } from "./postgres_table.js";

export interface Message {
  readonly id: string;
  readonly kind: CallKind | "answer";
  readonly from: NodeId;
  readonly to: NodeId;
  readonly text: string;
  readonly event: Event;
}

/** A client whose commit waits for the quorum. */
export interface Waiting {
  readonly leader: NodeId;
  readonly term: Term;
  readonly lsn: Lsn;
}

interface Operation {
  readonly op: number;
  readonly action: PostgresAction;
  /** The report of an operation that is done, and that the sidecar has not heard yet. */
  readonly report?: PostgresReport;
}

/** A machine: its disk and the data of its Postgres, which survive a crash, and its sidecar, if one runs. */
export interface Machine {
  readonly id: NodeId;
  readonly postgres: PostgresTable;
  initial: InitialRuleset;
  leases: boolean;
  /** Whether its sidecar, as a leader, watches the progress of its quorum. */
  progress: boolean;
  incarnations: number;
  boots: number;
  disk: Durable | null;
  loop: Loop | null;
  diskHangs: boolean;
  /** Sidecar and Postgres stand still, while time goes on. */
  frozen: boolean;
  /** `detect` in ms. The sidecar reads it when it starts. */
  detectMs: number;
  /** The speed of its clock. */
  clockRate: number;
  waitingPersist: (() => void) | null;
  /** The record that the fuse would write for the next sidecar if this one ended now. */
  left: RestartRecord | null;
  fuseDeaf: boolean;
  operations: Operation[];
  lastSeen: string;
  /** Where its `data_dir` lies. */
  place: string;
  /** Its sidecar is of a version that takes plain names alone. */
  earlier?: true;
}
