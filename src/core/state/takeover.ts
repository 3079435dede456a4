import type { Problem } from "../messages/postgres_facts.js";
import { type Assessment, NOT_ASSESSED, type Takeover } from "../messages/takeover.js";
import type { Lsn } from "../wal/lsn.js";

/** Maintained by `standby/takeover.ts`. */
export interface TakeoverState {
  readonly assessment: Assessment;
  /** Null unless this node streams from a leader whose position is known. */
  readonly walTarget: WalTarget | null;
  /** The PostgreSQL version of the last leader that this node followed. It is kept during an election. */
  readonly leaderVersion: string | null;
  /** Since when PostgreSQL has accepted SQL while the collations were unchecked. */
  readonly uncheckedSinceMs: number | null;
  readonly published: Takeover;
  readonly problems: readonly Problem[];
}

/** A flush LSN of the leader that this node has yet to reach. */
export interface WalTarget {
  readonly lsn: Lsn;
  readonly sinceMs: number;
  readonly isBehind: boolean;
}

export const INITIAL_TAKEOVER: TakeoverState = Object.freeze({
  assessment: NOT_ASSESSED,
  walTarget: null,
  leaderVersion: null,
  uncheckedSinceMs: null,
  published: Object.freeze({ risks: [], collations: [], isComplete: false }),
  problems: [],
});
