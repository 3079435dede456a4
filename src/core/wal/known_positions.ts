import type { Lsn } from "./lsn.js";
import { comparePositions, type Position, type Term } from "./position.js";

/**
 * Lower bounds from which a node detects lost WAL (design/rejoining.md#lost-wal). They are persisted lazily,
 * outside the state file: an outdated value is still a valid bound.
 */
export interface KnownPositions {
  /** This node has flushed its WAL up to here. */
  readonly flushed: Position | null;
  /** A quorum has flushed the WAL up to here. */
  readonly committed: Position | null;
}

export const NO_KNOWN_POSITIONS: KnownPositions = Object.freeze({ flushed: null, committed: null });

const PAGE_BYTES = 8192n;
const PAGE_HEADER_MAX_BYTES = 40n;

/** PostgreSQL flushes and sends WAL up to the end of either a record or a page. The latter may be within a record. */
export function isRecordEnd(flushLsn: Lsn): boolean {
  return flushLsn % PAGE_BYTES > PAGE_HEADER_MAX_BYTES;
}

/** Raises a bound to a flush LSN. Returns the same object if that proves nothing new. */
export function raised(bound: Position | null, timeline: Term, lsn: Lsn | null): Position | null {
  if (lsn === null || (bound?.timeline === timeline && bound.lsn >= lsn) || !isRecordEnd(lsn)) return bound;
  return { timeline, lsn };
}

export function isBelow(position: Position, bound: Position | null | undefined): bound is Position {
  return bound != null && comparePositions(position, bound) < 0;
}
