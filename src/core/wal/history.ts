import type { Lsn } from "./lsn.js";
import type { Position, Term } from "./position.js";
import { isEmptyPosition } from "./position.js";

/** An ancestor timeline and the LSN at which its successor forked from it. */
export interface Ancestor {
  readonly timeline: Term;
  readonly end: Lsn;
}

/**
 * A timeline and its ancestors, oldest first. Equivalent to a PostgreSQL timeline history file without placeholders.
 */
export interface History {
  readonly timeline: Term;
  readonly ancestors: readonly Ancestor[];
}

/**
 * Whether `history` includes every record up to `position`: the position is on the history's own timeline, or on an
 * ancestor that ended no earlier. The empty position is contained in every history.
 *
 * For example, if timeline 3 forks from 2:0/50, then 2:0/40 is contained and 2:0/60 is not.
 */
export function contains(history: History, position: Position): boolean {
  if (isEmptyPosition(position)) return true;
  if (position.timeline === history.timeline) return true;
  const ancestor = history.ancestors.find((a) => a.timeline === position.timeline);
  return ancestor !== undefined && position.lsn <= ancestor.end;
}

/** The LSN at which the history's own timeline began; undefined if it has no ancestors. */
export function switchPoint(history: History): Lsn | undefined {
  return history.ancestors.at(-1)?.end;
}

/**
 * Returns why the history is invalid, or undefined. Ancestor timelines must increase, and their end LSNs must not
 * decrease.
 */
export function validateHistory(history: History): string | undefined {
  let previous: Ancestor | undefined;
  for (const ancestor of history.ancestors) {
    if (ancestor.timeline >= history.timeline)
      return `ancestor timeline ${ancestor.timeline} is not lower than timeline ${history.timeline}`;
    if (previous !== undefined && ancestor.timeline <= previous.timeline)
      return `ancestor timeline ${ancestor.timeline} is listed after timeline ${previous.timeline}`;
    if (previous !== undefined && ancestor.end < previous.end)
      return `timeline ${ancestor.timeline} ends before its parent ${previous.timeline}`;
    previous = ancestor;
  }
  return undefined;
}

/** The history of one of the timelines in `history`; undefined if it has no such timeline. */
export function historyOfTimeline(history: History, timeline: Term): History | undefined {
  if (timeline === history.timeline) return history;
  const index = history.ancestors.findIndex((ancestor) => ancestor.timeline === timeline);
  return index === -1 ? undefined : { timeline, ancestors: history.ancestors.slice(0, index) };
}

/** The first timeline number that both histories use with different branch points; null if there is none. */
export function conflictingTimeline(a: History, b: History): Term | null {
  const parentsOf = ({ timeline, ancestors }: History) =>
    new Map(ancestors.map((parent, i) => [ancestors[i + 1]?.timeline ?? timeline, parent]));
  const others = parentsOf(b);
  for (const [timeline, parent] of parentsOf(a)) {
    const other = others.get(timeline) ?? parent;
    if (other.timeline !== parent.timeline || other.end !== parent.end) return timeline;
  }
  return null;
}
