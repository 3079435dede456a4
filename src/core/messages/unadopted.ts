/** What a sidecar tells of a Postgres that it does not know yet (docs/development/protocol.md#bootstrap-from-existing-data). */

import type { Lsn } from "../log/lsn.js";
import type { Position, Term } from "../log/position.js";
import type { NodeId } from "../ruleset/ruleset.js";

/** A Postgres that the state file of its node does not know. Its sidecar has only looked at it. */
export interface Unadopted {
  readonly systemIdentifier: string;
  /** False: it is stopped. */
  readonly running: boolean;
  /** Whether it is a primary, or was one when it was stopped. */
  readonly primary: boolean;
  /** Where its log ends, as of the last look. */
  readonly position: Position;
  /** The highest timeline that a file in its `pg_wal` names. */
  readonly highestTimeline: Term;
  /** The end of its log, to be compared with the primary's; null if there is none to read. */
  readonly sample: WalSample | null;
  /** Of a primary: what it found when it compared the samples of other nodes with its own log. */
  readonly compared: readonly Compared[];
  /** Why it cannot be adopted as it is. */
  readonly objections: readonly Objection[];
}

/** A digest of all bytes of the WAL from `from` to `to`. */
export interface WalSample {
  readonly timeline: Term;
  readonly from: Lsn;
  readonly to: Lsn;
  readonly digest: string;
  /** A digest for each segment of it, the oldest first. Absent: an earlier version took the sample. */
  readonly parts?: readonly string[] | undefined;
}

export interface Compared {
  readonly node: NodeId;
  /** Of the sample that was compared. */
  readonly digest: string;
  /** `gone`: the primary has removed all of this part of its log. */
  readonly result: "same" | "differs" | "gone";
}

export interface Objection {
  readonly code: string;
  readonly reason: string;
  readonly nextStep: string;
}

/** An operator may adopt a primary although its unlogged tables will be empty. */
export const UNLOGGED = "unlogged_tables";

/**
 * Stands for the password that the superuser of an adopted Postgres had before. It travels like a password, since earlier
 * versions refuse an empty one, and no sidecar logs in with it.
 */
export const PASSWORD_NOT_KNOWN = "(set before Quorate adopted this Postgres)";
