import type { SettingsStatus } from "../messages/cluster_settings.js";
import { type Findings, NO_FINDINGS } from "../messages/informational.js";
import type { Interlocks } from "../messages/interlocks.js";
import type { OpId } from "../messages/postgres.js";
import type {
  DiskSpace,
  ObservedSettings,
  Problem,
  RejoinOptions,
  StartupData,
  WalDamage,
} from "../messages/postgres_facts.js";
import { type ClientPaths, NO_CLIENT_PATHS } from "../messages/probes.js";
import type { TlsOffer } from "../messages/replication_tls.js";
import type { UnmanagedPostgres } from "../messages/unmanaged.js";
import type { NodeId, RepositoryState, RulesetRecord } from "../ruleset/ruleset.js";
import type { History } from "../wal/history.js";
import { type KnownPositions, NO_KNOWN_POSITIONS } from "../wal/known_positions.js";
import type { Lsn } from "../wal/lsn.js";
import type { Position, Term } from "../wal/position.js";
import { POSITION_EMPTY, TERM_NONE } from "../wal/position.js";
import { NO_RELAYING, type RelayState } from "./relay.js";
import { INITIAL_TAKEOVER, type TakeoverState } from "./takeover.js";
import { INITIAL_TAIL, type TailState } from "./wal_tail.js";

export interface Receiver {
  readonly leader: NodeId;
  readonly term: Term;
  /** Absent if PostgreSQL connects to the leader itself. */
  readonly relay?: NodeId;
  /** `SlotOwner.relocation` of the slot that it uses. */
  readonly relocation?: string | undefined;
  readonly connectStartedMs: number;
  /** Null while not streaming. */
  readonly streamsSinceMs: number | null;
  /** The standby streamed for some time, and then lost the connection. */
  readonly wasServed?: true;
}

/** `on`, or why PostgreSQL is to run without a TCP listener. `standby/tcp_listener.ts` lists the transitions. */
export type ListenerState = "on" | "cut_off" | "not_streaming" | "files_unusable" | "login_fails";

/** The sidecar's view of its PostgreSQL server. */
export interface LocalPostgres {
  /**
   * - `wrong_system_id`: the system identifier differs from the state file. The directory is left untouched.
   * - `rewind_incomplete`: a rewind started and is not known to have succeeded. The data has no valid position,
   *   PostgreSQL is never started on it, and only a clone replaces it.
   * - `unmanaged`: no sidecar created the data. It is left untouched until an operator adopts it.
   * - `wal_damaged`: the last start failed because of damaged WAL, so the position is unknown
   *   (`standby/damaged_wal.ts`).
   */
  readonly data: "absent" | "present" | "wrong_system_id" | "rewind_incomplete" | "unmanaged" | "wal_damaged";
  /** Set while `data` is `wal_damaged`. */
  readonly walDamage: WalDamage | null;
  readonly known: KnownPositions;
  /** The unmanaged server. Set while `data` is `unmanaged`. */
  readonly unmanaged: UnmanagedPostgres | null;
  readonly process: "stopped" | "running";
  /**
   * Whether the running server accepts SQL (`view/without_sql.ts`). `blocked`: it does not, although it has replayed its
   * WAL. `ready`: it has begun to since replication was last stopped.
   */
  readonly sql: "accepted" | "recovering" | "blocked" | "ready";
  /** As of the last final position: the server was started without hot standby, in place of without a listener. */
  readonly withoutHotStandby: boolean;
  /**
   * It is proven that no former primary on this node is serving clients. A dead postmaster is no proof, because its
   * children may still be running.
   */
  readonly primaryGone: boolean;
  /** The next time replication is stopped, PostgreSQL first restarts from its last complete record. */
  readonly restartFirst: boolean;
  /** Set while replication is stopped: PostgreSQL is in recovery and receives no WAL. */
  readonly finalPosition: FinalPosition | null;
  /** The leader from which PostgreSQL is configured to stream, and when it last started to connect. */
  readonly receiver: Receiver | null;
  readonly relay: RelayState;
  readonly tail: TailState;
  /**
   * The term whose leader does not serve this node although its history contains the position. The WAL is assumed to be
   * gone, so the node clones.
   */
  readonly slotLostInTerm: Term;
  /** The last term in which this node attempted a rewind. It makes one attempt per term. */
  readonly rewindTerm: Term;
  /** When this node began to wait for the preconditions of a rewind. */
  readonly rewindWait: { readonly term: Term; readonly sinceMs: number } | null;
  /** The term in which the WAL archive is tried before a clone, until this node streams again. */
  readonly archiveTerm: Term;
  /**
   * `none` unless PostgreSQL runs with an apply delay (`standby/delayed.ts`). `discarding`: diverged WAL is being
   * removed. `diverged`, `unserved`: the node cannot stream, and keeps its data.
   */
  readonly delay: "none" | "active" | "discarding" | "diverged" | "unserved";
  /** As reported with the last final position, or null. */
  readonly rejoinOptions: RejoinOptions | null;
  readonly streaming: boolean;
  /** As of the last poll. */
  readonly receiverBusy: boolean;
  /** No election can lose what this standby shows to clients (`term/durable_reads.ts`). */
  readonly durableReads: boolean;
  readonly clientAccess: "closed" | "open";
  readonly listener: ListenerState;
  /** How often streaming has started the listener since client access was last open. */
  readonly listenerRetries: number;
  /** Since when the server has rejected clients that another node might serve. */
  readonly rejectsSinceMs: number | null;
  readonly op: { readonly id: OpId; readonly what: string; readonly term: Term } | null;
  readonly retryAtMs: number;
  /** The latest time at which a failed primary is restarted. See `delaysRestart` in `standby/standby_manager.ts`. */
  readonly restartAtMs: number;
  readonly failures: number;
  readonly fault: string | null;
  readonly clone: Clone | null;
  /** Set while this node waits to clone from another node of its region. */
  readonly cloneWait: CloneWait | null;
  /** Clones that failed within the last hour, oldest first. */
  readonly clonesFailed: readonly CloneFailure[];
  /** While a clone is suspended: the leader's flush LSN at the start of the current measurement of its WAL rate. */
  readonly leaderWal: { readonly lsn: Lsn; readonly atMs: number } | null;
  /** The old data is kept beside a swapped-in clone until the clone streams. */
  readonly previousDataKept: boolean;
  readonly position: Position;
  readonly rulesets: readonly RulesetRecord[];
  readonly flushLsn: Lsn | null;
  readonly replayLsn: Lsn | null;
  /** The end of the archived WAL, in the last term that this node led. */
  readonly archived: Position | null;
  /** Witness only: the start of its WAL. */
  readonly walFrom: Lsn | null;
  readonly postmasterPid: number | null;
  /** The last `observe` operation, and the term in which it was started. */
  readonly observing: {
    readonly as: "leader" | "follower" | "idle";
    readonly everyMs: number;
    readonly closely: boolean;
    readonly term: Term;
    /** Since when the leader's next action has waited for a quorum. */
    readonly awaitsWalSinceMs: number | null;
  } | null;
  /** Settings pending a restart, from the running process or an earlier one. */
  readonly settings: ObservedSettings | null;
  /** Null on a witness. */
  readonly clusterSettings: SettingsStatus | null;
  /** Detected problems. */
  readonly problems: readonly Problem[];
  readonly interlocks: Interlocks;
  /** Null on a witness. */
  readonly takeover: TakeoverState | null;
  /** Free disk space. Null until the first disk check. */
  readonly room: DiskSpace | null;
  /** Null also if the shortage fails only the statements that write to one tablespace. */
  readonly diskFullSinceMs: number | null;
  /** Nodes that this node could not follow. */
  readonly unreached: readonly NodeId[];
  readonly clientPaths: ClientPaths;
  /** From the running server or an earlier one. */
  readonly tlsOffer: TlsOffer;
  /** Checked only until the node has data. */
  readonly repository: RepositoryState;
  /** The module of the commit guard. It is tested only if the guard is enabled. */
  readonly guardModule: "untested" | "usable" | "unusable";
  /** From this node's last term as leader. */
  readonly findings: Findings;
}

export interface FinalPosition {
  readonly position: Position;
  /** Set while replay has not reached the position: the replay LSN at the time the position was read. */
  readonly replayLsn: Lsn | null;
  /** The records replayed so far; null if a user has dropped them from data that once counted toward a quorum. */
  readonly rulesets: readonly RulesetRecord[] | null;
  /** What PostgreSQL has beyond the position, as reported by the adapter. */
  readonly partialRecord: boolean;
  readonly receivedMore: boolean;
  readonly emptyTimelines: readonly Term[];
  /** A restart that discards this trailing WAL has already been requested. */
  readonly restarted: boolean;
}

export interface Clone {
  readonly op: OpId;
  readonly leader: NodeId;
  /** The node being cloned: the leader or one of its followers. */
  readonly source: NodeId;
  readonly term: Term;
  readonly startedMs: number;
  readonly percent: number;
  /** Set if there is no leader. `leader` is then a witness, and `term` its timeline (`standby/stranded_wal.ts`). */
  readonly witnessHistory?: History;
  /** Set when the clone is complete and on disk. */
  readonly ready: { readonly position: Position; readonly systemIdentifier: string } | null;
}

export interface CloneWait {
  readonly term: Term;
  readonly sinceMs: number;
  readonly node: NodeId;
  /** What that node last reported about its clone, its lowest lag since then, and when either last improved. */
  readonly stage: string;
  readonly lagBytes: bigint;
  readonly progressMs: number;
}

/** The local server receives no WAL, and its position is not final until replication is next stopped. */
export const NOT_STREAMING = Object.freeze({ finalPosition: null, receiver: null, streaming: false });

/** No postmaster is running. */
export const STOPPED = Object.freeze({ process: "stopped", sql: "accepted", ...NOT_STREAMING, clientAccess: "closed" });

function initialDataState(data: StartupData): LocalPostgres["data"] {
  if (data.unmanaged !== undefined) return "unmanaged";
  return data.rewindIncomplete === true ? "rewind_incomplete" : data.present ? "present" : "absent";
}

/** The state at sidecar startup, when only the existing directories are known. */
export function initialPostgresState(data: StartupData): LocalPostgres {
  return {
    data: initialDataState(data),
    walDamage: null,
    known: data.known ?? NO_KNOWN_POSITIONS,
    unmanaged: data.unmanaged ?? null,
    process: "stopped",
    sql: "accepted",
    withoutHotStandby: false,
    primaryGone: false,
    restartFirst: false,
    finalPosition: null,
    receiver: null,
    relay: NO_RELAYING,
    tail: INITIAL_TAIL,
    slotLostInTerm: TERM_NONE,
    rewindTerm: TERM_NONE,
    rewindWait: null,
    archiveTerm: TERM_NONE,
    delay: "none",
    rejoinOptions: null,
    streaming: false,
    receiverBusy: false,
    durableReads: false,
    clientAccess: "closed",
    listener: "on",
    listenerRetries: 0,
    rejectsSinceMs: null,
    op: null,
    retryAtMs: 0,
    restartAtMs: 0,
    failures: 0,
    fault: null,
    clone: null,
    cloneWait: null,
    clonesFailed: [],
    leaderWal: null,
    previousDataKept: data.previousDataKept,
    position: POSITION_EMPTY,
    rulesets: [],
    flushLsn: null,
    replayLsn: null,
    archived: null,
    walFrom: null,
    postmasterPid: null,
    observing: null,
    settings: null,
    clusterSettings: data.clusterSettings ?? null,
    problems: [],
    interlocks: {},
    takeover: data.isAssessed === true ? INITIAL_TAKEOVER : null,
    room: null,
    diskFullSinceMs: null,
    unreached: [],
    clientPaths: NO_CLIENT_PATHS,
    tlsOffer: "unknown",
    repository: "unchecked",
    guardModule: "untested",
    findings: NO_FINDINGS,
  };
}

/** A failed clone. A clone made obsolete by a newer leader does not count. */
export interface CloneFailure extends Pick<Clone, "term" | "leader" | "source"> {
  /** On this node's clock. */
  readonly atMs: number;
  readonly sourceIsCorrupt: boolean;
  readonly fromWitness: boolean;
}
