/** The requests and results of `quorate migrate`. */
import type { Logins } from "../../postgres/session/login.js";

/** The source or the target: a cluster or a single server. Only its primary is used. */
export interface Endpoint {
  /** It does not change at a cutover: the source is the cluster that the migration started from. */
  readonly kind: "source" | "target";
  /** For messages only. */
  readonly name: string;
  /** All hosts. */
  readonly uri: string;
  /** Null: use the role and password in the URI. */
  readonly logins: Logins | null;
}

export const SOURCE = { kind: "source", name: "the source cluster" } as const;
export const TARGET = { kind: "target", name: "the target cluster" } as const;

export interface Finding {
  /** `stop`: the migration would fail. `note`: it continues, but something is slower, empty or must be recreated. */
  readonly kind: "stop" | "note";
  /** Identifies the cause, for programs and tests. A refusal with the same cause has the same code. */
  readonly code: string;
  /** Null: it concerns the whole cluster. */
  readonly database: string | null;
  /** The role, table or other object that it concerns, if there is one. */
  readonly object?: string;
  readonly what: string;
  readonly next: string;
}

interface Overrides {
  /** Findings that do not stop the command: `CODE` or `CODE:OBJECT`. */
  readonly accepted?: readonly string[];
}

export interface CheckRequest extends Overrides {
  readonly source: Endpoint;
  /** Null: there is no target yet. */
  readonly target: Endpoint | null;
  /** Free disk space on the target's data nodes. */
  readonly freeSpace: readonly { readonly node: string; readonly freeBytes: number }[];
  readonly binDirs: readonly string[];
  readonly report: (line: string) => void;
}

export interface CheckResult {
  readonly databases: readonly string[];
  readonly bytes: number;
  readonly findings: readonly Finding[];
}

export interface StartRequest extends Overrides {
  readonly source: Endpoint;
  readonly target: Endpoint;
  /** Copies everything again. */
  readonly resync: boolean;
  /** Databases get the encoding and the locale of the target. The choice lasts until the migration ends. */
  readonly convert: boolean;
  /** Directories to search for PostgreSQL's client programs. */
  readonly binDirs: readonly string[];
  /** Keeps the other nodes of the target from becoming leader. */
  readonly keepLeader: () => Promise<void>;
  readonly report: (line: string) => void;
}

export interface StartResult {
  readonly databases: readonly string[];
  /** False: the passwords of the source's roles cannot be read. */
  readonly withPasswords: boolean;
}

export interface CutoverRequest extends Overrides {
  /** The cluster that currently accepts writes. */
  readonly from: Endpoint;
  readonly to: Endpoint;
  /** How long writes may be blocked before the cutover is cancelled. */
  readonly deadlineMs: number;
  /** Terminates long transactions behind a pooler, instead of refusing. */
  readonly force: boolean;
  /** Rolls back despite schema changes on the target. */
  readonly ignoreSchemaChanges: boolean;
  /** After the cutover: lets all nodes of the target lead, or only one if the target is now the subscriber. */
  readonly settleLeaders: () => Promise<void>;
  /** Runs once the schemas match, while applications still write. If it throws, the cutover does not begin. */
  readonly verify?: () => Promise<void>;
  readonly binDirs: readonly string[];
  readonly report: (line: string) => void;
}

export interface CutoverResult {
  /** How long writes were blocked. Null: an earlier command decided the cutover, and this one completed it. */
  readonly pausedMs: number | null;
  /** Why reverse replication is not running; null if it is. */
  readonly noWayBack: string | null;
}

export interface SourceLostRequest {
  readonly source: Endpoint;
  readonly target: Endpoint;
  /** Opens the target even if its copy is incomplete. */
  readonly force: boolean;
  /** Called before anything is changed. It throws to cancel. */
  readonly confirm: (losses: readonly PossibleLoss[]) => Promise<void>;
  /** Makes all nodes of the target eligible as leader again. */
  readonly settleLeaders: () => Promise<void>;
  readonly report: (line: string) => void;
}

/** What a database of the target may lack after the source was lost. */
export interface PossibleLoss {
  readonly database: string;
  /** Of the source. Null: no transaction was applied after the initial copy. */
  readonly last_applied_lsn: string | null;
  /** When the source committed that transaction, in ISO 8601. Null: unknown. */
  readonly last_applied_at: string | null;
  /** Why older rows may be missing too. */
  readonly incomplete: readonly string[];
  /** No integer column uses them, so they may hand out values that are in use. */
  readonly untraceable_sequences: readonly string[];
  /** Number of large objects on the target. */
  readonly large_objects: number;
  readonly unrefreshed_views: readonly string[];
}

export interface FinishResult {
  readonly databases: readonly string[];
  /** Why the retired cluster still has the state and subscriptions of the migration; null if it does not. */
  readonly left: string | null;
}

/** A subscription worker whose last attempt ended with an error. PostgreSQL retries it for ever. */
export interface WorkerFailure {
  readonly worker: "apply" | "table_sync";
  /** The table of a table synchronization worker, without its schema. */
  readonly table: string | null;
  readonly cause: "truncate" | "schema" | "conflict" | "connection" | "disabled" | "other";
  /** From the subscriber's server log. Null: it could not be read. */
  readonly error: string | null;
  /** Where that log is. */
  readonly log: string;
  readonly next: string;
}

export function failureText(database: string, { worker, table, cause, error }: WorkerFailure): string {
  if (cause === "disabled") return `the subscription of database ${database} is disabled`;
  const which = worker === "apply" ? "the apply worker" : `the table synchronization worker for ${table}`;
  return `${which} in database ${database} fails${error === null ? ", and its error could not be read from the server log" : `: ${error}`}`;
}

export interface DatabaseProgress {
  readonly name: string;
  readonly tables: number;
  readonly copied: number;
  /** Estimated from the table sizes. */
  readonly bytes: number;
  readonly bytes_copied: number;
  /** WAL that the subscriber has not confirmed. Null: its slot is lost. */
  readonly bytes_behind: number | null;
  /** Whether the subscriber is connected to its slot. */
  readonly flows: boolean;
  readonly errors: number;
  readonly failure: WorkerFailure | null;
  /** Schema objects created or changed since the migration began. */
  readonly changed: readonly string[];
  /** The subscriber outage, in seconds, after which the slot is lost at the average WAL rate. Null: no limit. */
  readonly lasts_s: number | null;
}

export interface Progress {
  /** `changing`: a cutover is blocking writes. `undecided`: a cutover died after its decision. */
  readonly phase: "copying" | "following" | "changing" | "undecided" | "moved";
  readonly serves: "old" | "new" | null;
  readonly since: string;
  /** Why a cutover or rollback is no longer possible. */
  readonly broken: string | null;
  /** Replaces the usual hint for `broken`. The JSON output has both in that key. */
  readonly brokenHint?: string;
  readonly databases: readonly DatabaseProgress[];
  /** While it creates the subscriptions, `databases` is empty. */
  readonly start_running: boolean;
  /** Sessions that block a command or a worker of the migration at this moment, one sentence each. */
  readonly waits: readonly string[];
}

export interface VerifyProgress {
  /** The table that is being read. */
  readonly table: string;
  readonly bytes: number;
  readonly total: number;
}

export interface VerifyOptions {
  /** How long to wait for the snapshots of one database. By default there is no limit. */
  readonly waitMs?: number;
  readonly report: (line: string) => void;
  readonly progress?: (now: VerifyProgress) => void;
}

export interface VerifyRequest extends VerifyOptions {
  /** The publisher: the cluster that accepts writes. */
  readonly from: Endpoint;
  readonly to: Endpoint;
}

/** Both ends are included. Each has one value for each key column. */
export interface KeyRange {
  readonly first: readonly string[];
  readonly last: readonly string[];
  readonly source_rows: number;
  readonly target_rows: number;
}

export interface TableDifference {
  readonly database: string;
  readonly table: string;
  readonly source_rows: number;
  readonly target_rows: number;
  /** Column names. A table without a key has no ranges. */
  readonly key: readonly string[];
  readonly ranges: readonly KeyRange[];
  /** How many further ranges differ. */
  readonly more_ranges: number;
}

export interface SkippedTable {
  readonly database: string;
  /** Null: the whole database. */
  readonly table: string | null;
  readonly code: "unlogged" | "extension" | "missing" | "not_replicated" | "columns_differ" | "changed" | "unreadable";
  readonly reason: string;
}

export interface VerifyResult {
  /** `incomplete`: no difference was found, but a table that should be replicated was not compared. */
  readonly outcome: "equal" | "different" | "incomplete";
  readonly publisher: Endpoint["kind"];
  /** These three count what was compared, on the publisher. */
  readonly tables: number;
  readonly rows: number;
  readonly bytes: number;
  readonly differences: readonly TableDifference[];
  readonly skipped: readonly SkippedTable[];
}

/** Whether a cutover has compared the rows, and if not, why. */
export type CutoverVerification = "equal" | "incomplete" | "too_large" | "unavailable" | "disabled";
