import type { History } from "../log/history.js";
import type { Lsn } from "../log/lsn.js";
import type { Position, Term } from "../log/position.js";
import type { NodeIdentity } from "../ruleset/members.js";
import type { NodeId, RulesetRecord } from "../ruleset/ruleset.js";
import type { Findings } from "./informational.js";
import type {
  CopyProgress,
  RejoinOptions,
  RestartRecord,
  Room,
  SettingsSeen,
  Trouble,
  WalDamage,
} from "./postgres_facts.js";
import type { Unadopted } from "./unadopted.js";

/** Names one operation on the local Postgres; its report carries the number back. */
export type OpId = number;

/**
 * Operations on the local Postgres. Those that `StepContext.operate` starts run one at a time, in order, and each
 * reports with its operation number. Those that `StepContext.background` starts run beside them.
 */
export type PostgresAction =
  /**
   * Make Postgres a standby that receives nothing, then report its final position. A stopped one is started safely, and
   * a primary is fenced first.
   */
  | {
      readonly kind: "revoke";
      /**
       * The names that a promotion under the recruited term would need: set already here, so that the promotion need
       * not wait.
       */
      readonly syncStandbyNames: string | null;
      /** They connect while this node is promoted, if it is: each gets a slot already here. */
      readonly followers: readonly NodeIdentity[];
      /** Start it again from its last whole record, if it has a `partialRecord` or `emptyTimelines` behind that. */
      readonly afresh?: true;
      /** If replay is far behind, report the position at once, with a `replayLsn`. Then `replay_ended` follows. */
      readonly acceptsUnreplayed?: true;
    }
  /**
   * Stream from this leader under this term. Only after `revoke`, and only if contained in the leader's history. `begins`:
   * where the leader's timeline begins, if this node's log ends exactly there; else null.
   */
  | {
      readonly kind: "follow";
      readonly leader: NodeId;
      readonly term: Term;
      readonly begins: Lsn | null;
      /** The interim receiver streams from this position, until a walreceiver can (docs/development/protocol.md#replay-lag). */
      readonly interimFrom?: Position;
    }
  /**
   * From a standstill: stream from this node, which stands still too, up to exactly this position. Then stand still and
   * report. Fails as soon as the source says that it has removed the WAL.
   */
  | { readonly kind: "catch_up"; readonly source: NodeId; readonly term: Term; readonly position: Position }
  /** End a `catch_up` under way: Postgres stands still where it is, and reports that. */
  | { readonly kind: "cancel_catch_up" }
  /**
   * Become leader of `term` with these names in force before the promotion. `founding` without a position runs initdb
   * first.
   */
  | {
      readonly kind: "promote";
      readonly term: Term;
      /** The position since `revoke`, which must not have moved. Empty when founding from nothing. */
      readonly position: Position;
      readonly syncStandbyNames: string;
      /** The followers that get a slot before any of them dials. All other slots end. */
      readonly followers: readonly NodeIdentity[];
      readonly founding: boolean;
    }
  /** Write a ruleset record; the founding one makes the roles and the schema in the same transaction. */
  | {
      readonly kind: "write_record";
      readonly term: Term;
      readonly record: RulesetRecord;
      /**
       * Oldest first. If one of these proposals is missing in the table, all are written before the record, in its
       * transaction.
       */
      readonly recordsInForce: readonly RulesetRecord[];
      readonly founding: boolean;
      /** Founding from data: the superuser keeps its password. */
      readonly adopted?: true;
      readonly cause: string;
    }
  | { readonly kind: "set_door"; readonly open: boolean }
  /**
   * Of a leader: shut the door, and end each session once no commit of its own waits for the quorum. Followers stream
   * on. Reports a shut door, or fails at the deadline, in ms.
   */
  | { readonly kind: "drain"; readonly deadlineMs: number }
  /**
   * Put names in force on a running leader, and wait until every walsender has loaded them (docs/development/postgres.md#trap-15).
   */
  | { readonly kind: "set_names"; readonly syncStandbyNames: string }
  /**
   * Serve exactly these followers: make the slots that are missing, and end the slots and connections of all others,
   * also those of another incarnation under the same name. None of the others gets in again in this term.
   */
  | { readonly kind: "set_followers"; readonly followers: readonly NodeIdentity[] }
  /** Grow a clone of `source` beside the data, in the background. Without a source, of the leader. */
  | { readonly kind: "clone"; readonly leader: NodeId; readonly source?: NodeId; readonly term: Term }
  | { readonly kind: "cancel_clone" }
  /** Put the finished clone in the place of the data; the old data stays beside it. `keepDamaged`: for good. */
  | { readonly kind: "swap"; readonly term: Term; readonly keepDamaged?: true }
  | { readonly kind: "discard_old" }
  /**
   * From a standstill: rewind the data in place to where it diverged from the leader's. Until it reports `rewound`, the
   * data is no log, and Postgres is never started on it.
   */
  | { readonly kind: "rewind"; readonly leader: NodeId; readonly term: Term }
  | { readonly kind: "fence" }
  /** Of a standby: stop Postgres cleanly, and fence it if that takes too long. */
  | { readonly kind: "stop" }
  /** Go on with the Postgres that was found running. No report. */
  | { readonly kind: "adopt"; readonly followers: readonly NodeIdentity[] }
  /** Fence with SIGKILL at once. Operations under way fail by it. Reports `gone` and nothing else. */
  | { readonly kind: "emergency_fence" }
  /** `closely`: also look as soon as the connection of a follower ends, since commits may wait for that one. */
  | {
      readonly kind: "observe";
      readonly everyMs: number;
      readonly as: "leader" | "follower" | "idle";
      readonly closely: boolean;
    }
  /** Write a small WAL record: commits may wait for it after a follower has reconnected (docs/development/postgres.md#trap-13). */
  | { readonly kind: "write_wal_heartbeat" }
  /**
   * Checkpoint; on a standby, make a restartpoint. Reports `checkpointed` when it is done, and nothing if it failed.
   */
  | { readonly kind: "checkpoint" };

/** What the local Postgres reports. The report of an operation carries its number, so that a late one is recognised. */
export type PostgresReport =
  | KeeperReport
  | LeaderReport
  | { readonly kind: "observed"; readonly observation: Observation }
  /** Not asked for: Postgres has not answered a query for so long. The next `observed` ends it. */
  | { readonly kind: "unanswered"; readonly ms: number };

/** Reports that belong to a term in office. */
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
   * Not asked for: the newest records of the leader's table of rulesets, oldest first; none if a user has dropped it.
   */
  | { readonly kind: "records_seen"; readonly records: readonly RulesetRecord[] }
  | { readonly kind: "followers_set"; readonly op: OpId }
  /** Not asked for: other passwords are in force than before. They themselves never reach the core. */
  | { readonly kind: "passwords_changed" };

/** Reports about the Postgres itself, whatever its role. */
export type KeeperReport =
  | {
      /**
       * Postgres stands still. After `caught_up` it is at the position asked for, unless the source had less or it was
       * cancelled.
       */
      readonly kind: "revoked" | "caught_up";
      readonly op: OpId;
      readonly position: Position;
      readonly rulesets: readonly RulesetRecord[];
      readonly systemIdentifier: string;
      readonly door: "open" | "shut";
      /**
       * Behind the position there is a part of one more record, and its rest would be in a later segment. Postgres asks each
       * leader for that (docs/development/protocol.md#partial-wal-records).
       */
      readonly partialRecord?: true;
      /** The walreceiver got WAL beyond the position, however little. PostgreSQL would send it on to its own standbys. */
      readonly receivedMore?: true;
      /** Replay has come only this far, and `rulesets` are as of this LSN. */
      readonly replayLsn?: Lsn;
      /** Postgres may have taken over one of these timelines, and holds no record of it. Then it follows no leader without it. */
      readonly emptyTimelines?: readonly Term[];
      /** How this node could rejoin if it has diverged; absent if that was not looked at. */
      readonly rejoinOptions?: RejoinOptions;
      /** Of a witness: where its log begins. */
      readonly walFrom?: Lsn;
    }
  | { readonly kind: "following"; readonly op: OpId }
  | { readonly kind: "door_set"; readonly op: OpId; readonly open: boolean }
  | { readonly kind: "names_set"; readonly op: OpId }
  | { readonly kind: "cloned"; readonly op: OpId; readonly position: Position; readonly systemIdentifier: string }
  | {
      readonly kind: "clone_progress" | "rewind_progress";
      readonly op: OpId;
      readonly percent: number;
      /** For people. */
      readonly progress?: CopyProgress;
    }
  | { readonly kind: "swapped"; readonly op: OpId }
  /** Postgres is stopped again. The next `revoked` tells its position. */
  | { readonly kind: "rewound"; readonly op: OpId }
  | { readonly kind: "fenced" | "stopped"; readonly op: OpId }
  /** `data`: what the operation left behind. A founding that failed may have made a directory. */
  | {
      readonly kind: "failed";
      readonly op: OpId;
      readonly reason: string;
      readonly data: "absent" | "present";
      /** A clone failed because its source has corrupt pages. */
      readonly sourceIsCorrupt?: boolean;
      readonly walDamage?: WalDamage;
    }
  /** Not asked for: the replay that a `revoked` did not wait for has ended. */
  | { readonly kind: "replay_ended" }
  /** Not asked for: the settings that wait for a restart, whenever they change. */
  | { readonly kind: "settings_seen"; readonly settings: SettingsSeen }
  /** Not asked for: all troubles of this node, whenever they change. */
  | { readonly kind: "troubles_seen"; readonly troubles: readonly Trouble[] }
  /** Not asked for: the room on the disks of this node, whenever it changes. */
  | { readonly kind: "room_seen"; readonly room: Room }
  /** Not asked for: the nodes whose Postgres does not let this one in, whenever they change. */
  | { readonly kind: "reach_seen"; readonly unreached: readonly NodeId[] }
  /** Not asked for: another look at a Postgres that is not adopted yet. */
  | { readonly kind: "unadopted_seen"; readonly unadopted: Unadopted }
  /** Not asked for: what a look at a leader's Postgres has found, whenever that changes. */
  | { readonly kind: "found"; readonly findings: Partial<Findings> }
  /** Not asked for: the postmaster is gone, or the sidecar's session ended and no other could be opened. */
  | { readonly kind: "exited"; readonly reason: string }
  /** Not asked for: every process of the postmaster that exited has ended too, so no client is served any more. */
  | { readonly kind: "gone" };

/** One look at the running Postgres. */
export interface Observation {
  readonly flushLsn: Lsn;
  readonly replayLsn: Lsn | null;
  /** Null of a witness. */
  readonly postmasterPid: number | null;
  /** Of a standby: whether it streams from the leader that it was told to follow. */
  readonly streaming: boolean;
  /** Of a standby: what receives its WAL is at work or waits for the disk, and not for its leader. */
  readonly receiverBusy: boolean;
  /** Of a primary: synchronous_standby_names as loaded; null of a standby. */
  readonly syncStandbyNames: string | null;
  /** Of a primary: the connections that stream from it, by application name. */
  readonly senders: readonly SenderSeen[];
  /** Of a standby: the ruleset records that it has replayed; null if they were not looked at. */
  readonly rulesets: readonly RulesetRecord[] | null;
  /** Of a witness: where its log begins. */
  readonly walFrom?: Lsn;
  /** Of a witness: its leader sends WAL, and its disk does not take it. */
  readonly cannotWrite?: true;
}

export interface SenderSeen {
  readonly name: string;
  readonly streaming: boolean;
  readonly flushLsn: Lsn;
  readonly pid: number;
}

/** A Postgres that ran when the sidecar started: the same process that an earlier sidecar of this node had started. */
export interface FoundPostgres {
  readonly postmasterPid: number;
  readonly systemIdentifier: string;
  /** As a connection attempt of a client would find it. */
  readonly door: "open" | "shut";
  /** Of the timeline that it writes or receives. */
  readonly history: History;
  readonly flushLsn: Lsn;
  /** All records of its table of rulesets, oldest first; of a standby, those it has replayed. */
  readonly rulesets: readonly RulesetRecord[];
  readonly as: FoundPrimary | FoundStandby;
}

export interface FoundPrimary {
  readonly kind: "primary";
  /** `synchronous_standby_names` as a fresh connection shows it. */
  readonly syncStandbyNames: string;
  /** The connections that stream from it. */
  readonly senders: readonly SenderSeen[];
  /** What the previous sidecar, or its fuse, wrote down; null if there is no record. */
  readonly left: RestartRecord | null;
}

/** It streams from this leader, under this term. */
export interface FoundStandby {
  readonly kind: "standby";
  readonly leader: NodeId;
  readonly term: Term;
}
