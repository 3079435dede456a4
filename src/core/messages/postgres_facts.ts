/**
 * What the adapter tells of the local Postgres beyond its log: how it rejoins, and which settings wait for a restart.
 */

import type { Term } from "../log/position.js";
import type { NodeId, RulesetNumber } from "../ruleset/ruleset.js";
import type { Unadopted } from "./unadopted.js";

/** How this node rejoined, or does now: for people, no node acts on it. */
export interface RejoinFacts {
  readonly term: Term;
  readonly method: "stream" | "rewind" | "clone";
  readonly ms: number;
  /** 0 to 100, while a clone or a rewind runs. */
  readonly percent: number | null;
  /** The clone or the rewind that is under way or about to begin. */
  readonly work: RejoinWork | null;
}

/** What a clone or a rewind does now. */
export interface RejoinWork extends CopyProgress {
  readonly source: NodeId;
  /** From 1; each one before it failed within the last hour. */
  readonly attempt: number;
  /** Why streaming alone would not do. */
  readonly reason: string;
}

/** `waiting`: for the source; `waiting_for_turn`: other nodes clone from it now; `replaying`: after a rewind. */
export type CopyPhase = "waiting" | "waiting_for_turn" | "waiting_for_checkpoint" | "copying" | "syncing" | "replaying";

/** Null where a value is not known. The total is an estimate: more may come. */
export interface CopyProgress {
  readonly phase: CopyPhase;
  readonly bytes: number | null;
  readonly totalBytes: number | null;
  /** Over the last seconds. */
  readonly bytesPerS: number | null;
  /** Time left to copy, at that pace. */
  readonly leftMs: number | null;
}

/** Before anything was copied. */
export function nothingCopied(phase: CopyPhase): CopyProgress {
  return { phase, bytes: null, totalBytes: null, bytesPerS: null, leftMs: null };
}

/** A setting that takes effect only at the next start of Postgres. Values as Postgres shows them. */
export interface PendingSetting {
  readonly name: string;
  /** The value in force. */
  readonly from: string;
  readonly to: string;
}

/** A setting that a user has written somewhere, and that a restart would not put in force either. */
export interface HeldSetting {
  readonly name: string;
  readonly wanted: string;
  readonly runs: string;
  readonly why: string;
}

/**
 * What works now, and will fail at the next failover, start or backup; or a part of the configuration that was refused.
 * A node that has one makes its cluster degraded, but for a few that nobody can end: `isOnlyWarning`.
 */
export interface Trouble {
  /** A snake_case word for programs. */
  readonly code: string;
  /** One sentence: what is wrong. */
  readonly text: string;
  /** What to do about it. */
  readonly next: string;
}

export interface SettingsSeen {
  /** The process that was looked at: after its end this says nothing any more. */
  readonly postmasterPid: number;
  /** The version of Postgres that runs. */
  readonly version?: string;
  readonly pending: readonly PendingSetting[];
  readonly held: readonly HeldSetting[];
}

/**
 * A standby with less of one of these than the primary that writes its log pauses its replay, or refuses to start.
 * https://www.postgresql.org/docs/current/hot-standby.html#HOT-STANDBY-ADMIN
 */
export const AS_HIGH_AS_THE_PRIMARY: ReadonlySet<string> = new Set([
  ...["max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions"],
  "max_locks_per_transaction",
]);

/** Whether standbys must restart with this setting before a leader may run with it. */
export function isRaiseForStandbys({ name, from, to }: PendingSetting): boolean {
  return AS_HIGH_AS_THE_PRIMARY.has(name) && Number(to) > Number(from);
}

/** What a sidecar finds in its data directory before its first step. */
export interface BootData {
  readonly present: boolean;
  readonly previousDataKept: boolean;
  /** A rewind of the data began, and its end was never noted. */
  readonly rewindIncomplete?: boolean;
  /** The state file knows nothing of the data that is there, or no sidecar has taken it over yet. */
  readonly unadopted?: Unadopted;
}

/** PostgreSQL did not start, and WAL that its recovery needs is missing or invalid. */
export interface WalDamage {
  readonly detail: string;
  /** From pg_control. */
  readonly systemIdentifier: string;
  /** Why no clone can replace the data now, and what to do; null if one can. */
  readonly obstacle: string | null;
}

/** How a diverged node could rejoin, as the adapter sees it. */
export interface RejoinOptions {
  /** Size of the data; null if it is not known. */
  readonly bytes: number | null;
  /** Why the data cannot be rewound; null if it can be. */
  readonly noRewind: string | null;
  /**
   * Why there is no room for a clone beside the data; null if nothing is known against one, absent if that was not
   * looked at.
   */
  readonly noClone?: string | null;
}

/** What a leader's sidecar or its fuse writes down, so that the next sidecar can go on with the running Postgres. */
export interface RestartRecord {
  readonly term: Term;
  /** Until when Postgres may serve, in ms of this node's monotonic clock: all sidecars of one boot share it. */
  readonly untilMs: number;
  /**
   * The ruleset that was decided last: its mark was durable, and no older one was in force. A change that was under way
   * shows by a newer record, or by names that are not those of this ruleset.
   */
  readonly settled: RulesetNumber;
}

/** The room that is left on the disks of a node, where its data, its WAL, its tablespaces and its state file are. */
export interface Room {
  /** On the disk that has the least; rounded down, so that it does not change with every file. */
  readonly freeBytes: number;
  /** So little that Postgres may be unable to write at any moment. */
  readonly lacking: boolean;
}

/** What is not known is no reason to avoid a node: earlier sidecars do not look. */
export function lacksRoom(status: { readonly room?: Room | null } | null | undefined): boolean {
  return status?.room?.lacking === true;
}

/** What the notes of a `quorate move` in the local Postgres say. Its command writes them: src/move/notes.ts */
export interface MoveNotes {
  /** *Left:* the move is over, and the other side has the databases. */
  readonly state: "open" | "shut" | "follows" | "ended" | "left";
  /** How often the two sides have changed their parts, as this one knows. */
  readonly turn: number;
  /** Names the command that wants the clients of poolers to be held; null: none does. */
  readonly wish: string | null;
  /** The sides are about to change: each moment counts. */
  readonly near: boolean;
}
