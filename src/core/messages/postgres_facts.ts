/**
 * What the PostgreSQL adapter reports besides WAL positions, such as rejoin progress and settings pending a restart.
 */

import type { NodeIdentity } from "../ruleset/members.js";
import type { NodeId, RulesetNumber, RulesetRecord } from "../ruleset/ruleset.js";
import type { History } from "../wal/history.js";
import type { KnownPositions } from "../wal/known_positions.js";
import type { Lsn } from "../wal/lsn.js";
import type { Position, Term } from "../wal/position.js";
import type { SettingsStatus } from "./cluster_settings.js";
import type { FactOf, ProblemSource } from "./problem_sources.js";
import type { ProblemCode, ReceivedCode } from "./status_codes.js";
import type { UnmanagedPostgres } from "./unmanaged.js";

/** How this node rejoined, or is rejoining. For display only. */
export interface RejoinFacts {
  readonly term: Term;
  readonly method: "stream" | "rewind" | "clone";
  readonly ms: number;
  /** 0 to 100, while a clone or a rewind runs. */
  readonly percent: number | null;
  /** The clone or rewind that is running or about to start. */
  readonly work: RejoinWork | null;
}

/** The progress of a clone or rewind. */
export interface RejoinWork extends CopyProgress {
  readonly source: NodeId;
  /** Starts at 1. All earlier attempts failed within the last hour. */
  readonly attempt: number;
  /** Why streaming replication alone is not sufficient. */
  readonly reason: string;
}

/**
 * `waiting`: for the source. `waiting_for_turn`: other nodes are cloning from the source. `replaying`: after a rewind.
 */
export type CopyPhase = "waiting" | "waiting_for_turn" | "waiting_for_checkpoint" | "copying" | "syncing" | "replaying";

/** Unknown values are null. The total is an estimate and may grow. */
export interface CopyProgress {
  /** Set if a clone is built from something other than a node, such as "backup 20260101-020000F". */
  readonly origin?: string | undefined;
  readonly phase: CopyPhase;
  readonly bytes: number | null;
  readonly totalBytes: number | null;
  /** Averaged over the last few seconds. */
  readonly bytesPerS: number | null;
  /** Estimated remaining time at that rate. */
  readonly leftMs: number | null;
}

export function initialCopyProgress(phase: CopyPhase): CopyProgress {
  return { phase, bytes: null, totalBytes: null, bytesPerS: null, leftMs: null };
}

/** A setting that takes effect only at the next start of PostgreSQL. Values are formatted as PostgreSQL shows them. */
export interface PendingSetting {
  readonly name: string;
  /** The value currently in effect. */
  readonly from: string;
  readonly to: string;
}

/** Replaces a value that may be a secret. */
export const HIDDEN_VALUE = "(hidden)";

/** A setting that a user has configured, but that even a restart would not apply. */
export interface HeldSetting {
  readonly name: string;
  readonly wanted: string;
  readonly runs: string;
  readonly why: string;
}

/**
 * A condition that would affect the next failover, restart or backup, or a part of the configuration that was rejected.
 * `STATUS_CODES` defines whether it makes the cluster degraded.
 */
export interface Problem<Code extends string = ProblemCode | ReceivedCode> {
  readonly code: Code;
  /** One sentence that describes the problem. */
  readonly text: string;
  /** A hint on how to fix it. */
  readonly next: string;
}

export interface ObservedSettings extends RuleDigests {
  /** The inspected process. The values are obsolete once it has exited. */
  readonly postmasterPid: number;
  /** The running PostgreSQL version. */
  readonly version?: string;
  /** As in `NodeFacts`. */
  readonly commitGuard?: boolean;
  readonly pending: readonly PendingSetting[];
  readonly held: readonly HeldSetting[];
}

/** Identify the lines of `postgres.hba` and `postgres.ident`. Absent for lines that are meant for one node only. */
export interface RuleDigests {
  readonly hbaDigest?: string;
  readonly identDigest?: string;
}

/**
 * A standby with a lower value than its primary for one of these settings pauses replay or refuses to start.
 * https://www.postgresql.org/docs/current/hot-standby.html#HOT-STANDBY-ADMIN
 */
export const HOT_STANDBY_SETTINGS: ReadonlySet<string> = new Set([
  ...["max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions"],
  "max_locks_per_transaction",
]);

/** Whether the standbys must restart with this value before the primary may use it. */
export function requiresStandbysFirst({ name, from, to }: PendingSetting): boolean {
  return HOT_STANDBY_SETTINGS.has(name) && Number(to) > Number(from);
}

/** Whether the primary must restart with this value before the standbys may use it. */
export function requiresPrimaryFirst({ name, from, to }: PendingSetting): boolean {
  return HOT_STANDBY_SETTINGS.has(name) && Number(to) < Number(from);
}

/** Replaces the problems and facts that this source has reported. */
export type ReportProblems = <Source extends ProblemSource>(
  source: Source,
  problems: readonly Problem[],
  facts?: FactOf<Source>,
) => void;

/** What the sidecar finds in its data directory before the first step. */
export interface StartupData {
  readonly present: boolean;
  readonly previousDataKept: boolean;
  readonly known?: KnownPositions;
  /** A rewind was started, and its completion was never recorded. */
  readonly rewindIncomplete?: boolean;
  /** The state file has no record of the existing data, or no sidecar has taken it over yet. */
  readonly unmanaged?: UnmanagedPostgres;
  /** Even the first status must have it, or peers would mistake this sidecar for an older one. */
  readonly clusterSettings?: SettingsStatus | null;
  /** The adapter will report a takeover assessment. Until it does, the node is published as unchecked. */
  readonly isAssessed?: boolean;
}

/** PostgreSQL did not start, and WAL that its recovery needs is missing or invalid. */
export interface WalDamage {
  readonly detail: string;
  /** From pg_control. */
  readonly systemIdentifier: string;
  /** Why a clone cannot replace the data now, with a hint; null if it can. */
  readonly blocker: string | null;
  /** Someone has restored a backup into the data directory, and PostgreSQL was not started on it. */
  readonly restored?: boolean;
  /** The server has run as a primary without an election. `at` is where its timeline forks, if that is certain. */
  readonly promoted?: { readonly at: Position | null } | undefined;
}

/** The ways in which a diverged node could rejoin, as determined by the adapter. */
export interface RejoinOptions {
  /** Size of the data; null if unknown. */
  readonly bytes: number | null;
  /** Why the data cannot be rewound; null if it can. */
  readonly noRewind: string | null;
  /** Why a clone would not fit beside the data. Null if no reason is known, and absent if not checked. */
  readonly noClone?: string | null;
  /** Whether WAL that the leader has removed may be read from the backup repository. */
  readonly hasArchive?: boolean;
  /** From the history file of the position's timeline; absent without a valid one. */
  readonly history?: History | undefined;
}

/** Written by a leader's sidecar or fencing watchdog, so that the next sidecar can reattach to the running primary. */
export interface RestartRecord {
  readonly term: Term;
  /**
   * The time until which PostgreSQL may serve, in ms of the monotonic clock. All sidecars share this clock until the
   * host reboots.
   */
  readonly untilMs: number;
  /**
   * The last decided ruleset: its marker was durable, and no older ruleset was in effect. An interrupted change is
   * detected from a newer record, or from a `synchronous_standby_names` that does not match this ruleset.
   */
  readonly settled: RulesetNumber;
  /** Absent while an operation may be changing these facts. */
  readonly primary?: RecordedPrimary;
}

/** What the next sidecar would otherwise query. A suspended server responds only once that sidecar has a lease. */
export interface RecordedPrimary {
  readonly rulesets: readonly RulesetRecord[];
  readonly syncStandbyNames: string;
  /** The admitted nodes that are in no ruleset. */
  readonly invited: readonly NodeId[];
  /** A lower bound of the flush LSN, which a quorum has flushed. */
  readonly quorumLsn: Lsn;
  /** The members that honor a replication lease. Absent unless all do. */
  readonly replicationLease?: { readonly leaseMs: number; readonly followers: readonly NodeIdentity[] };
}

/** Free space on the disks that hold a node's data, WAL, tablespaces and state file. */
export interface DiskSpace {
  /** The minimum over all disks, rounded down so that it does not change with every write. */
  readonly freeBytes: number;
  /** Free space is so low that a write by PostgreSQL may fail at any moment. */
  readonly lacking: boolean;
}

/** Unknown disk space does not count against a node. */
export function isLowOnDiskSpace(status: { readonly room?: DiskSpace | null } | null | undefined): boolean {
  return status?.room?.lacking === true;
}

/** The migration state that `quorate migrate` stores in the local PostgreSQL server. */
export interface MigrationStatus {
  /** `left`: the migration is complete, and the other cluster has the databases. */
  readonly state: "open" | "shut" | "follows" | "ended" | "left";
  /** The number of cutovers, as recorded in this cluster. */
  readonly turn: number;
  /** Identifies the command that requests a pause of pooler clients; null if there is none. */
  readonly wish: string | null;
  /** A cutover is imminent, so delays matter. */
  readonly near: boolean;
}
