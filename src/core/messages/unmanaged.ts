/**
 * What a sidecar reports about an unmanaged PostgreSQL server
 * (design/bootstrap.md#bootstrap-from-existing-data).
 */

import type { NodeId } from "../ruleset/ruleset.js";
import type { Lsn } from "../wal/lsn.js";
import type { Position, Term } from "../wal/position.js";

/** A server of which the node's state file has no record. The sidecar only inspects it. */
export interface UnmanagedPostgres {
  readonly systemIdentifier: string;
  readonly running: boolean;
  /** Whether it is a primary, or was one when it stopped. */
  readonly primary: boolean;
  /** The end of its WAL at the last inspection. */
  readonly position: Position;
  /** The highest timeline in the file names in its `pg_wal`. */
  readonly highestTimeline: Term;
  /** A sample of the end of its WAL, for comparison with the primary; null if there is no WAL to read. */
  readonly sample: WalSample | null;
  /** Primary only: the results of comparing the other nodes' samples with its own WAL. */
  readonly compared: readonly SampleComparison[];
  /** Conditions that prevent the adoption. */
  readonly objections: readonly AdoptionBlocker[];
}

/** A digest of all WAL bytes from `from` to `to`. */
export interface WalSample {
  readonly timeline: Term;
  readonly from: Lsn;
  readonly to: Lsn;
  readonly digest: string;
  /** One digest per segment, oldest first. */
  readonly parts?: readonly string[] | undefined;
}

export interface SampleComparison {
  readonly node: NodeId;
  /** The digest of the compared sample. */
  readonly digest: string;
  /** `gone`: the primary has already removed this entire WAL range. */
  readonly result: "same" | "differs" | "gone";
}

export interface AdoptionBlocker {
  readonly code: string;
  readonly reason: string;
  readonly nextStep: string;
}

/** A blocker that the operator can override, by accepting that unlogged tables are truncated. */
export const UNLOGGED = "unlogged_tables";

/**
 * Placeholder for the existing superuser password of an adopted server. It is sent like a password, because earlier
 * versions reject an empty one, but no sidecar logs in with it.
 */
export const PASSWORD_NOT_KNOWN = "(set before Quorate adopted this Postgres)";

/** Blockers which show that the data has belonged to a node of a cluster. */
export const HAS_RULESETS = "has_rules";
export const STATE_DAMAGED = "state_damaged";
export const RECOVERY_PENDING = "recovery_pending";
