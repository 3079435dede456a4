/** The I/O of the store of cluster-wide settings. The sidecar and the simulator each implement it. */

import type {
  SettingsDocument,
  SettingsStamp,
  SettingsStatus,
  SettingsValidation,
  SettingsVersion,
} from "../../../core/messages/cluster_settings.js";
import type { LogEvent } from "../../../core/messages/effects.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { NodeId } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";
import type { Lsn } from "../../../core/wal/lsn.js";

export type Outcome<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly reason: string };

/** Called once, and never before the function that received it has returned. */
export type Done<T> = (outcome: Outcome<T>) => void;

/** The newest row of the table, and an LSN at or after its commit record. */
export interface TableEnd {
  readonly newest: SettingsVersion | null;
  readonly lsn: Lsn;
}

/** After a failure of `append`, the row may have been written. After `rejected`, it was not. */
export type Appended = { readonly lsn: Lsn } | { readonly rejected: string };

export interface SettingsPorts {
  readonly state: () => State;
  /** Monotonic. */
  readonly nowMs: () => number;
  readonly unixMs: () => number;
  /** Reads the table of the local primary, ignoring rows of later terms. */
  readonly readTable: (term: number, done: Done<TableEnd>) => void;
  /** Commits locally, if the newest row still has the stamp `after`. */
  readonly append: (term: number, entry: SettingsVersion, after: SettingsStamp | null, done: Done<Appended>) => void;
  /** Returns the newest decided version that a peer has. */
  readonly fetch: (peer: NodeId, done: Done<SettingsVersion | null>) => void;
  /** `node` may be this node. */
  readonly validate: (node: NodeId, document: SettingsDocument, done: Done<SettingsValidation>) => void;
  /** Writes the cache file durably. */
  readonly save: (entry: SettingsVersion, done: Done<void>) => void;
  readonly apply: (entry: SettingsVersion, done: Done<void>) => void;
  /** What this node uses without cluster-wide settings. The rollback of version 1 restores it. */
  readonly fileDocument: () => SettingsDocument;
  /** Called on every change. */
  readonly report: (status: SettingsStatus, problems: readonly Problem[]) => void;
  readonly log: (event: Omit<LogEvent, "kind">) => void;
}

export const RETRY_MS = 1_000;
/** A condition that lasts this long is reported as a problem. */
export const PATIENCE_MS = 30_000;
