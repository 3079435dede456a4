import type { Lsn } from "./lsn.js";
import { formatLsn, LSN_ZERO } from "./lsn.js";

/**
 * The number of an election, and the timeline of the leader that won it. PostgreSQL stores a timeline as int4, so terms
 * stay below 2^31 (design/promotion.md#choosing-the-timeline).
 */
export type Term = bigint;

export const TERM_NONE: Term = 0n;

/** initdb creates timeline 1, which never has a leader. */
export const TERM_FIRST: Term = 2n;

export const TERM_MAX: Term = (1n << 31n) - 1n;

/**
 * Timeline and LSN of the last complete WAL record. Positions are totally ordered
 * (design/commits.md#terms-and-timelines).
 */
export interface Position {
  readonly timeline: Term;
  readonly lsn: Lsn;
}

/** The position of a node without data. Lower than every other position. */
export const POSITION_EMPTY: Position = Object.freeze({ timeline: TERM_NONE, lsn: LSN_ZERO });

/**
 * Raft's "at least as up to date" comparison: by timeline, then by LSN. Returns a negative number, zero or a positive
 * number.
 */
export function comparePositions(a: Position, b: Position): number {
  if (a.timeline !== b.timeline) return a.timeline < b.timeline ? -1 : 1;
  if (a.lsn !== b.lsn) return a.lsn < b.lsn ? -1 : 1;
  return 0;
}

export function isEmptyPosition(position: Position): boolean {
  return position.timeline === TERM_NONE;
}

export function formatPosition(position: Position): string {
  return isEmptyPosition(position) ? "empty" : `${position.timeline}:${formatLsn(position.lsn)}`;
}
