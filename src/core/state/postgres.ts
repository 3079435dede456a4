import type { Lsn } from "../log/lsn.js";
import type { Position, Term } from "../log/position.js";
import { POSITION_EMPTY, TERM_NONE } from "../log/position.js";
import { type Findings, NOTHING_FOUND } from "../messages/informational.js";
import type { OpId } from "../messages/postgres.js";
import type { BootData, RejoinOptions, Room, SettingsSeen, Trouble, WalDamage } from "../messages/postgres_facts.js";
import type { Unadopted } from "../messages/unadopted.js";
import type { NodeId, RulesetRecord } from "../ruleset/ruleset.js";

export interface Receiver {
  readonly leader: NodeId;
  readonly term: Term;
  readonly dialledMs: number;
  /** Null while nothing streams. */
  readonly streamsSinceMs: number | null;
  /** It has streamed for a while, and has lost that connection. */
  readonly wasServed?: true;
}

/** What this sidecar knows of its Postgres. */
export interface LocalPostgres {
  /**
   * `wrong_system_id`: the directory holds another system than the state file says, and is left alone.
   * `rewind_incomplete`: a rewind began and is not known to have ended well. The directory is no log, Postgres is never
   * started on it, and only a clone replaces it.
   * `unadopted`: a Postgres that no sidecar has made is there, and is left alone until an operator adopts it.
   * `wal_damaged`: the last start failed because of damaged WAL, so the position is unknown (`keeper/damaged_wal.ts`).
   */
  readonly data: "absent" | "present" | "wrong_system_id" | "rewind_incomplete" | "unadopted" | "wal_damaged";
  /** Set while `data` is `wal_damaged`. */
  readonly walDamage: WalDamage | null;
  /** Set while `data` is `unadopted`. */
  readonly unadopted: Unadopted | null;
  readonly process: "stopped" | "running";
  /**
   * This sidecar has proof that no former primary of this node serves clients. A dead postmaster is none: its children
   * may live on.
   */
  readonly primaryGone: boolean;
  /** The next standstill begins with a start from the last whole record alone. */
  readonly afresh: boolean;
  /** Set while Postgres stands still: it is in recovery, and receives nothing. */
  readonly finalPosition: FinalPosition | null;
  /** The leader that Postgres was told to stream from, and when it last began to dial it. */
  readonly receiver: Receiver | null;
  /**
   * The term whose leader does not serve this node although its history contains the position: the WAL is lost, so
   * clone.
   */
  readonly slotLostInTerm: Term;
  /** The last term under which this node tried to rewind its data: it tries once a term. */
  readonly rewindTerm: Term;
  /** As reported with the last final position; null if nothing was. */
  readonly rejoinOptions: RejoinOptions | null;
  readonly streaming: boolean;
  /** At the last look. */
  readonly receiverBusy: boolean;
  readonly door: "shut" | "open";
  readonly op: { readonly id: OpId; readonly what: string; readonly term: Term } | null;
  readonly retryAtMs: number;
  /** A dead leader's Postgres starts at this time, or earlier: `keeper/keeper.ts` `leavesRoom`. */
  readonly restartAtMs: number;
  readonly failures: number;
  readonly fault: string | null;
  readonly clone: Clone | null;
  /** Clones that failed within the last hour, oldest first. */
  readonly clonesFailed: readonly CloneFailure[];
  /** Old data kept beside a swapped-in clone until the clone streams. */
  readonly previousDataKept: boolean;
  readonly position: Position;
  readonly rulesets: readonly RulesetRecord[];
  readonly flushLsn: Lsn | null;
  readonly replayLsn: Lsn | null;
  /** Of a witness: where its log begins. */
  readonly walFrom: Lsn | null;
  readonly postmasterPid: number | null;
  readonly observing: string;
  /** Settings that wait for a restart, of the running process or of an earlier one. */
  readonly settings: SettingsSeen | null;
  readonly troubles: readonly Trouble[];
  /** Null until the disks were looked at. */
  readonly room: Room | null;
  /** Nodes that this one could not follow. */
  readonly unreached: readonly NodeId[];
  /** Of the last time that it led. */
  readonly findings: Findings;
}

export interface FinalPosition {
  readonly position: Position;
  /** Set while replay has not reached the position: where it was when the position was read. */
  readonly replayLsn: Lsn | null;
  /** As far as replayed; null if a user has dropped them from data that counted once. */
  readonly rulesets: readonly RulesetRecord[] | null;
  /** As reported: what Postgres has beyond the position. */
  readonly partialRecord: boolean;
  readonly receivedMore: boolean;
  readonly emptyTimelines: readonly Term[];
  /** Postgres was to start again because of that. */
  readonly afresh: boolean;
}

export interface Clone {
  readonly op: OpId;
  readonly leader: NodeId;
  /** The node that is copied: the leader, or a follower of it. */
  readonly source: NodeId;
  readonly term: Term;
  readonly startedMs: number;
  readonly percent: number;
  /** Set when the clone is complete and on disk. */
  readonly ready: { readonly position: Position; readonly systemIdentifier: string } | null;
}

/** The local Postgres receives no WAL, and its position is unknown until the next standstill. */
export const NOT_STREAMING = Object.freeze({ finalPosition: null, receiver: null, streaming: false });

/** No postmaster runs. */
export const STOPPED = Object.freeze({ process: "stopped", ...NOT_STREAMING, door: "shut" });

function dataSeen(data: BootData): LocalPostgres["data"] {
  if (data.unadopted !== undefined) return "unadopted";
  return data.rewindIncomplete === true ? "rewind_incomplete" : data.present ? "present" : "absent";
}

/** What a sidecar knows when it starts: which directories exist. */
export function postgresUnseen(data: BootData): LocalPostgres {
  return {
    data: dataSeen(data),
    walDamage: null,
    unadopted: data.unadopted ?? null,
    process: "stopped",
    primaryGone: false,
    afresh: false,
    finalPosition: null,
    receiver: null,
    slotLostInTerm: TERM_NONE,
    rewindTerm: TERM_NONE,
    rejoinOptions: null,
    streaming: false,
    receiverBusy: false,
    door: "shut",
    op: null,
    retryAtMs: 0,
    restartAtMs: 0,
    failures: 0,
    fault: null,
    clone: null,
    clonesFailed: [],
    previousDataKept: data.previousDataKept,
    position: POSITION_EMPTY,
    rulesets: [],
    flushLsn: null,
    replayLsn: null,
    walFrom: null,
    postmasterPid: null,
    observing: "idle",
    settings: null,
    troubles: [],
    room: null,
    unreached: [],
    findings: NOTHING_FOUND,
  };
}

/** A clone that failed by itself. One that a newer leader made useless is none. */
export interface CloneFailure {
  readonly term: Term;
  /** By this node's clock. */
  readonly atMs: number;
  /** The source, if it has corrupt pages; else null. */
  readonly corruptSource: NodeId | null;
}
