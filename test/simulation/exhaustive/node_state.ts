import type { PostgresAction } from "../../../src/core/messages/postgres.js";
import type { NodeId } from "../../../src/core/ruleset/ruleset.js";
import type { State } from "../../../src/core/state/state.js";
import type { Term } from "../../../src/core/wal/position.js";
import type { Wal } from "./wal_tree.js";

/** A minimal model of PostgreSQL that performs every action atomically, or is down. */
export interface PostgresModel {
  readonly log: Wal | null;
  /** The term in which the server is a primary, or 0. */
  readonly primary: Term;
  readonly receiver: { readonly leader: NodeId; readonly term: Term } | null;
  readonly open: boolean;
  readonly names: string;
  /** The LSN that each standby has acknowledged. */
  readonly acknowledged: Readonly<Record<NodeId, bigint>>;
}

/** One machine: the core's state, its PostgreSQL, and the operations in progress. */
export interface NodeState {
  readonly id: number;
  readonly state: State;
  readonly postgres: PostgresModel;
  readonly op: PostgresAction | null;
  readonly clone: Extract<PostgresAction, { kind: "clone" }> | null;
}

/** The system identifier of all nodes. */
export const SYSTEM = "s";

export const STOPPED: PostgresModel = {
  log: null,
  primary: 0n,
  receiver: null,
  open: false,
  names: "",
  acknowledged: {},
};

/** The server after a crash, when only its on-disk state remains. */
export function crashed(postgres: PostgresModel): PostgresModel {
  return { ...STOPPED, log: postgres.log, names: postgres.names };
}
