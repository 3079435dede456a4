import type { NodeId, RepositoryState, RulesetRecord } from "../ruleset/ruleset.js";
import type { SlotOwner } from "../ruleset/slot_owner.js";
import type { History } from "../wal/history.js";
import type { Lsn } from "../wal/lsn.js";
import type { Position, Term } from "../wal/position.js";
import type { SettingsStatus } from "./cluster_settings.js";
import type { Findings } from "./informational.js";
import type { Interlocks } from "./interlocks.js";
import type {
  CopyProgress,
  DiskSpace,
  ObservedSettings,
  Problem,
  RejoinOptions,
  RestartRecord,
  WalDamage,
} from "./postgres_facts.js";
import type { ClientPaths, StarvationReport } from "./probes.js";
import type { SetRelayed } from "./relays.js";
import type { TlsOffer } from "./replication_tls.js";
import type { KeepPrevious, PromoteCopyReport, RestoreAction } from "./restore.js";
import type { Assessment } from "./takeover.js";
import type { UnmanagedPostgres } from "./unmanaged.js";
import type { TailAction, TailChecked, TailObstacle, TailTruncated } from "./wal_tail.js";

/** Identifies an operation on the local PostgreSQL server. The operation's report carries the same number. */
export type OpId = number;

/**
 * Operations on the local PostgreSQL server. Those started by `StepContext.operate` run one at a time, in order, and
 * each reports with its operation number. Those started by `StepContext.background` run concurrently.
 */
export type PostgresAction =
  /**
   * Make PostgreSQL a standby with replication stopped, then report its final position. A stopped server is started
   * safely, and a primary is fenced first.
   */
  | {
      readonly kind: "revoke";
      /**
       * The setting that a promotion in the recruited term would need. Applied in advance, so that the promotion need
       * not wait for it.
       */
      readonly syncStandbyNames: string | null;
      /** The nodes that would connect during this node's promotion. Their slots are created in advance. */
      readonly followers: readonly SlotOwner[];
      /** No relay slot exists, so none needs to be dropped before this node receives the WAL of another term. */
      readonly noRelaySlots?: boolean;
      /** Restart from the last complete record if a `partialRecord` or `emptyTimelines` follow it. */
      readonly restartFirst?: true;
      /** With large replay lag, report the position immediately, with a `replayLsn`. `replay_ended` follows later. */
      readonly acceptsUnreplayed?: true;
      /** Leave PostgreSQL stopped if it last ran as a primary, and its files show its position and rulesets. */
      readonly defersRecovery?: true;
      /** With `defersRecovery`: the search for the end of the WAL may begin here. */
      readonly flushed?: Position | null;
      /** If hot standby is blocked or recovery is deferred, send the WAL to a candidate, with PostgreSQL stopped. */
      readonly servesWal?: true;
      /** Run without a TCP listener. A server that was started otherwise is restarted. */
      readonly withoutListener?: true;
      /**
       * With `withoutListener`: this node may be the next candidate. If a further restart would repeat a long recovery,
       * run with a listener but without hot standby, which also makes drivers try their next host.
       */
      readonly isCutOff?: true;
      /** Delayed observer only: first discard the WAL outside this history, unless some of it has been replayed. */
      readonly discardOutside?: History;
    }
  /**
   * Stream from this leader in this term. Allowed only after `revoke`, and only if the position is contained in the
   * leader's history. `begins` is the start of the leader's timeline if this node's WAL ends exactly there, and
   * otherwise null.
   */
  | {
      readonly kind: "follow";
      readonly leader: NodeId;
      readonly term: Term;
      readonly begins: Lsn | null;
      /**
       * The interim receiver streams from this position until a walreceiver can take over
       * (design/elections.md#replay-lag).
       */
      readonly interimFrom?: Position;
      /** The interim receiver reads from the WAL archive what the leader has removed. */
      readonly withArchive?: true;
      /** Connect to this relay instead of the leader. */
      readonly relay?: NodeId;
    }
  | SetRelayed
  | TailAction
  /**
   * Stream from the source up to exactly this position, then stop replication and report. Both nodes must have stopped
   * replication. Fails as soon as the source reports that the WAL has been removed.
   */
  | { readonly kind: "catch_up"; readonly source: NodeId; readonly term: Term; readonly position: Position }
  /** Cancel a running `catch_up`. PostgreSQL stops replication at its current position, which is reported. */
  | { readonly kind: "cancel_catch_up" }
  /**
   * Apply `syncStandbyNames`, then promote to primary of `term`. A bootstrap with an empty position runs initdb first.
   * A server without a TCP listener is restarted with one.
   */
  | {
      readonly kind: "promote";
      readonly term: Term;
      /** The position reported by `revoke`, which must not have changed. Empty when bootstrapping without data. */
      readonly position: Position;
      readonly syncStandbyNames: string;
      /** The followers whose slots are created before any of them connects. All other slots are dropped. */
      readonly followers: readonly SlotOwner[];
      /** This term bootstraps the cluster. */
      readonly bootstrapping: boolean;
    }
  /** Write a ruleset record. The bootstrap record creates the roles and the schema in the same transaction. */
  | {
      readonly kind: "write_record";
      readonly term: Term;
      readonly record: RulesetRecord;
      /**
       * Oldest first. If one of these proposals is missing from the table, all are rewritten before the record, in the
       * same transaction.
       */
      readonly effectiveRecords: readonly RulesetRecord[];
      /** This term bootstraps the cluster. */
      readonly bootstrapping: boolean;
      /** Bootstrap from existing data: the superuser keeps its password. */
      readonly adopted?: true;
      readonly cause: string;
    }
  /** Opens or closes client access. The name appears in logs. */
  | { readonly kind: "set_client_access"; readonly open: boolean }
  /**
   * Leader only: reject new clients, and terminate each session once it has no commit waiting for the quorum. Followers
   * keep streaming. Reports that client access is closed, or fails after `deadlineMs`.
   */
  | { readonly kind: "drain"; readonly deadlineMs: number }
  /**
   * Leader only: drain, shut down cleanly, and start again as the primary of the same timeline, with the configured
   * parameters and with client access closed. Reports `primary_restarted`.
   */
  | { readonly kind: "restart_primary"; readonly syncStandbyNames: string; readonly deadlineMs: number }
  /**
   * Apply `synchronous_standby_names` on a running primary, and wait until every walsender has loaded it
   * (design/postgres.md#trap-15).
   */
  | { readonly kind: "set_names"; readonly syncStandbyNames: string }
  /**
   * Serve exactly these followers. Creates missing slots, and drops the slots and connections of all other nodes,
   * including other incarnations of the same name. Those nodes cannot reconnect in this term.
   */
  | { readonly kind: "set_followers"; readonly followers: readonly SlotOwner[] }
  /** Build a clone of `source` (default: the leader) beside the data directory, in the background. */
  | {
      readonly kind: "clone";
      readonly leader: NodeId;
      readonly source?: NodeId;
      readonly term: Term;
      /** Clones keep failing, so a backup is tried even where a base backup would be faster. */
      readonly triesBackup?: true;
      /** `leader` is a witness whose WAL ends on timeline `term`, so the data must come from a backup. */
      readonly fromWitness?: true;
    }
  | { readonly kind: "cancel_clone" }
  /**
   * Replace the data directory with the finished clone, and keep the old one beside it; permanently if `keepDamaged`,
   * `keepStale`, `keepPrevious` or, on a witness, `keepWal` is set.
   */
  | {
      readonly kind: "swap";
      readonly term: Term;
      readonly keepDamaged?: true;
      readonly keepWal?: true;
      readonly keepStale?: true;
      readonly keepPrevious?: KeepPrevious;
    }
  | RestoreAction
  | { readonly kind: "discard_old" }
  /**
   * With replication stopped, rewind the data in place to where it diverged from the leader. Until `rewound` is
   * reported, the data has no valid position and PostgreSQL is never started on it.
   */
  | { readonly kind: "rewind"; readonly leader: NodeId; readonly term: Term }
  | { readonly kind: "fence" }
  /** Standby only: shut down PostgreSQL cleanly, and fence it if that times out. */
  | { readonly kind: "stop" }
  /** Reattach to the server that was running when the sidecar started. Produces no report. */
  | { readonly kind: "reattach"; readonly followers: readonly SlotOwner[] }
  /** Fence immediately with SIGKILL, which makes running operations fail. Reports only `gone`. */
  | { readonly kind: "emergency_fence" }
  /** With `closely`, also poll as soon as a follower disconnects, because commits may depend on that follower. */
  | {
      readonly kind: "observe";
      readonly everyMs: number;
      readonly as: "leader" | "follower" | "idle";
      readonly closely: boolean;
    }
  /**
   * Write a small WAL record. After a follower reconnects, commits may block until one is written
   * (design/postgres.md#trap-13).
   */
  | { readonly kind: "write_wal_heartbeat" }
  /** Run a checkpoint, or a restartpoint on a standby. Reports `checkpointed` on success, and nothing on failure. */
  | { readonly kind: "checkpoint"; readonly purpose: CheckpointPurpose };

export type CheckpointPurpose =
  /** A follower waits for one of this term, so it runs at full speed. */
  | { readonly kind: "rejoin"; readonly term: Term }
  /**
   * Commits continue meanwhile. After `pacedMs`, a restart writes the rest at full speed, and a switchover does without.
   */
  | { readonly kind: "restart" | "switchover"; readonly pacedMs: number };

/**
 * Reports from the local PostgreSQL server. An operation's report carries its number, so that a stale one can be
 * recognized.
 */
export type PostgresReport =
  | ServerReport
  | LeaderReport
  | PromoteCopyReport
  | { readonly kind: "copy_swapped"; readonly op: OpId }
  | { readonly kind: "observed"; readonly observation: Observation }
  | { readonly kind: "takeover_assessed"; readonly assessment: Assessment }
  /** Unsolicited: whether the next start of PostgreSQL would load the commit guard. */
  | { readonly kind: "commit_guard_tested"; readonly isUsable: boolean }
  /** Unsolicited: a query has had no response for `ms`. The next `observed` clears this condition. */
  | { readonly kind: "unanswered"; readonly ms: number }
  /** Unsolicited: PostgreSQL responds, but a lock on a catalog or a missing privilege has prevented an observation. */
  | { readonly kind: "poll_blocked" }
  | StarvationReport
  /** Unsolicited: this operation has stopped advancing, or advances again. It counts as advancing until then. */
  | { readonly kind: "work_observed"; readonly op: OpId; readonly stalled: boolean };

/** Reports that concern a leader's term. */
export type LeaderReport =
  | {
      readonly kind: "promoted";
      readonly op: OpId;
      readonly history: History;
      readonly systemIdentifier: string;
    }
  | { readonly kind: "record_written"; readonly op: OpId; readonly lsn: Lsn }
  | { readonly kind: "checkpointed"; readonly op: OpId }
  /**
   * Unsolicited: the newest records in the leader's ruleset table, oldest first. Empty if a user has dropped the table.
   */
  | { readonly kind: "records_observed"; readonly records: readonly RulesetRecord[] }
  | { readonly kind: "followers_set"; readonly op: OpId }
  /** Unsolicited: the passwords have changed. The passwords themselves never reach the core. */
  | { readonly kind: "passwords_changed" };

export interface PrimaryRestarted {
  readonly kind: "primary_restarted";
  readonly op: OpId;
  /** Clients could read every commit up to here, whether or not a quorum has it. */
  readonly flushLsn: Lsn;
  readonly clientAccess: "open" | "closed";
  /** Set if the server was left running, because it would not have started again. */
  readonly declined: { readonly reason: string; readonly nextStep: string } | null;
}

/** Reports about the server itself, in any role. */
export type ServerReport =
  | PrimaryRestarted
  | TailChecked
  | TailTruncated
  | {
      /**
       * Replication is stopped. After `caught_up` the position is the requested one, unless the source had less WAL or
       * the catch-up was cancelled.
       */
      readonly kind: "revoked" | "caught_up";
      readonly op: OpId;
      readonly position: Position;
      readonly rulesets: readonly RulesetRecord[];
      readonly systemIdentifier: string;
      readonly clientAccess: "open" | "closed";
      /**
       * A partial record follows the position, and its remainder would be in a later segment. PostgreSQL requests that
       * segment from every leader (design/elections.md#partial-wal-records).
       */
      readonly partialRecord?: true;
      /** The walreceiver received some WAL beyond the position. PostgreSQL would forward it to cascading standbys. */
      readonly receivedMore?: true;
      /** The end of that WAL, if it came from a leader and was thus acknowledged. */
      readonly receivedTo?: Lsn;
      /** Set if replay has reached only this LSN. `rulesets` are then as of this LSN. */
      readonly replayLsn?: Lsn;
      /** PostgreSQL runs with an apply delay. `replayLsn` is then always set, and no `replay_ended` follows. */
      readonly delayed?: true;
      /**
       * PostgreSQL may have switched to one of these timelines without having a record of it. It then cannot follow a
       * leader that lacks that timeline.
       */
      readonly emptyTimelines?: readonly Term[];
      /** How this node could rejoin if it has diverged; absent if not checked. */
      readonly rejoinOptions?: RejoinOptions;
      /** The start of the WAL that this node can send to a candidate, if that is not all of it. */
      readonly walFrom?: Lsn;
      /** PostgreSQL accepts no SQL. `rulesets` are from the WAL, and empty if it does not prove them. */
      readonly withoutSql?: true;
      /** It never will, until it is promoted or follows a leader (see `isCutOff`). */
      readonly withoutHotStandby?: true;
      /** PostgreSQL was not started, and has this much crash recovery to do. `follow` starts it. */
      readonly deferredRecovery?: "short" | "long";
      /** With `deferredRecovery`: no earlier WAL is left to send to a candidate. */
      readonly oldestLsn?: Lsn;
      /** Why a former primary was started despite `defersRecovery`. */
      readonly tailObstacle?: TailObstacle;
    }
  | { readonly kind: "following"; readonly op: OpId }
  | { readonly kind: "relayed_set"; readonly op: OpId; readonly nodes: readonly NodeId[] }
  | { readonly kind: "client_access_set"; readonly op: OpId; readonly open: boolean }
  | { readonly kind: "names_set"; readonly op: OpId }
  | { readonly kind: "cloned"; readonly op: OpId; readonly position: Position; readonly systemIdentifier: string }
  | {
      readonly kind: "clone_progress" | "rewind_progress";
      readonly op: OpId;
      readonly percent: number;
      /** For display. */
      readonly progress?: CopyProgress;
    }
  | { readonly kind: "swapped"; readonly op: OpId }
  /** PostgreSQL is stopped. The next `revoked` reports its position. */
  | { readonly kind: "rewound"; readonly op: OpId }
  | { readonly kind: "fenced" | "stopped"; readonly op: OpId }
  /** `data` is the state of the data directory afterwards. A failed bootstrap may have created one. */
  | {
      readonly kind: "failed";
      readonly op: OpId;
      readonly reason: string;
      readonly data: "absent" | "present";
      /** A clone failed because its source has corrupt pages. */
      readonly sourceIsCorrupt?: boolean;
      /** The cause is in the replicated data, such as a prepared transaction, so every other node would fail alike. */
      readonly replicatedFault?: { readonly hint: string };
      readonly walDamage?: WalDamage;
    }
  /** Unsolicited: replay has finished after an unreplayed `revoked`. */
  | { readonly kind: "replay_ended" }
  /** Unsolicited, until replication is next stopped: a server that was reported `withoutSql` accepts SQL. */
  | { readonly kind: "sql_accepted" }
  /** Unsolicited, on every change: the settings that are pending a restart. */
  | { readonly kind: "settings_observed"; readonly settings: ObservedSettings }
  /** Unsolicited, on every change: this node's version of the cluster-wide settings. */
  | { readonly kind: "cluster_settings_observed"; readonly status: SettingsStatus }
  /** Unsolicited, on every change: all problems of this node. */
  | { readonly kind: "problems_observed"; readonly problems: readonly Problem[]; readonly interlocks: Interlocks }
  /** Unsolicited, on every change: the free disk space of this node. */
  | { readonly kind: "disk_space_observed"; readonly diskSpace: DiskSpace; readonly isOnlyTablespace?: true }
  /** Unsolicited, on every change: the nodes to whose servers this node cannot log in. */
  | { readonly kind: "reachability_observed"; readonly unreached: readonly NodeId[] }
  | { readonly kind: "client_paths_observed"; readonly paths: ClientPaths }
  | { readonly kind: "tls_observed"; readonly offer: TlsOffer }
  /** Unsolicited, on every change until the node has data: what the backup repository holds. */
  | { readonly kind: "repository_observed"; readonly repository: RepositoryState }
  /** Unsolicited: the leader of this timeline has archived all WAL before this LSN. */
  | { readonly kind: "archive_observed"; readonly archived: Position }
  /** Unsolicited: a new inspection of an unmanaged server. */
  | { readonly kind: "unmanaged_observed"; readonly unmanaged: UnmanagedPostgres }
  /** Unsolicited, on every change: the results of the informational checks on the primary. */
  | { readonly kind: "findings"; readonly findings: Partial<Findings> }
  /** Unsolicited: the postmaster has exited, or the sidecar's session ended and a new one could not be opened. */
  | { readonly kind: "exited"; readonly reason: string }
  /** Unsolicited: all children of the exited postmaster have exited too, so no client is being served. */
  | { readonly kind: "gone" };

/** The result of polling the running server once. */
export interface Observation {
  readonly flushLsn: Lsn;
  readonly replayLsn: Lsn | null;
  /** Null on a witness. */
  readonly postmasterPid: number | null;
  /** Standby only: whether it is streaming from the leader that it was configured to follow. */
  readonly streaming: boolean;
  /** Standby only: its WAL receiver is working or waiting for the disk, rather than waiting for the leader. */
  readonly receiverBusy: boolean;
  /** The `synchronous_standby_names` loaded by a primary; null on a standby. */
  readonly syncStandbyNames: string | null;
  /** Primary only: its replication connections, by application name. */
  readonly senders: readonly WalSenderInfo[];
  /** Standby only: the ruleset records that it has replayed; null if they were not read. */
  readonly rulesets: readonly RulesetRecord[] | null;
  /** Witness only: the start of its WAL. */
  readonly walFrom?: Lsn;
  /** Witness only: the leader is sending WAL that cannot be written to disk. */
  readonly cannotWrite?: true;
  /** Standby only: the interim receiver is advancing with WAL from the archive. */
  readonly fetchesWal?: boolean;
  /** Standby only: the interim receiver is running. */
  readonly isInterim?: boolean;
  /** Standby only: `sync_replication_slots` is on. */
  readonly synchronizesSlots?: boolean;
}

export interface WalSenderInfo {
  readonly name: string;
  readonly streaming: boolean;
  readonly flushLsn: Lsn;
  readonly pid: number;
  /** The standby's IP address, for display. */
  readonly address?: string | undefined;
}

/**
 * A server that was running when the sidecar started, and is the same process that an earlier sidecar of this node
 * started.
 */
export interface RunningPostgres {
  readonly postmasterPid: number;
  readonly systemIdentifier: string;
  /** As a connecting client would experience it. */
  readonly clientAccess: "open" | "closed";
  /** The history of the timeline that it writes or receives. */
  readonly history: History;
  readonly flushLsn: Lsn;
  /** All records in its ruleset table, oldest first. On a standby, those replayed so far. */
  readonly rulesets: readonly RulesetRecord[];
  readonly as: RunningPrimary | RunningStandby;
}

export interface RunningPrimary {
  readonly kind: "primary";
  /** `synchronous_standby_names` as shown by a new connection. */
  readonly syncStandbyNames: string;
  /** Its replication connections. */
  readonly senders: readonly WalSenderInfo[];
  /** The record written by the previous sidecar or its fencing watchdog, or null. */
  readonly restartRecord: RestartRecord | null;
}

/** A standby that is streaming from this leader in this term. */
export interface RunningStandby {
  readonly kind: "standby";
  /** The relay instead of the leader if `isRelayed` is set. */
  readonly leader: NodeId;
  readonly isRelayed?: boolean;
  /** It streams through the slot of a relocation. */
  readonly hasRelocatedSlot?: true;
  readonly term: Term;
}
