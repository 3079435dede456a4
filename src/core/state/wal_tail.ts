import type { DivergedWal, TailObstacle } from "../messages/wal_tail.js";
import type { Lsn } from "../wal/lsn.js";
import type { Position } from "../wal/position.js";

/** The end of a former primary's WAL, which the next leader may lack (`standby/deferred_recovery.ts`). */
export interface TailState {
  /** Null while PostgreSQL may not have started since it was a primary. Otherwise, why it has. */
  readonly replayed: TailObstacle | null;
  /** Set while PostgreSQL is kept stopped. */
  readonly deferral: Deferral | null;
  readonly lastDiverged: DivergedWal | null;
}

export interface Deferral {
  readonly isRecoveryLong: boolean;
  readonly servesWal: boolean;
  /** A standby before this LSN cannot catch up from this node. */
  readonly oldestLsn: Lsn;
  /** Since when an election may have been waiting for this node's recovery. */
  readonly neededSinceMs: number | null;
  /** The branch point for which the check has passed. */
  readonly checked: Position | null;
}

export const INITIAL_TAIL: TailState = Object.freeze({ replayed: null, deferral: null, lastDiverged: null });
