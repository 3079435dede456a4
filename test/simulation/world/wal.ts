import type { RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import type { History } from "../../../src/core/wal/history.js";
import type { Position } from "../../../src/core/wal/position.js";
import { POSITION_EMPTY } from "../../../src/core/wal/position.js";

/** One WAL record. `write` is the number of a client's write, and 0 for all other records. */
export interface WalRecord {
  readonly end: number;
  readonly write: number;
  readonly ruleset: RulesetRecord | null;
}

/**
 * One timeline as written by one promotion: the records after the fork from its parent. Nodes share these objects, and
 * a node's WAL is a position in a branch plus everything before it.
 */
export class Branch {
  readonly records: WalRecord[] = [];
  /** Indexes of the ruleset records, to avoid scanning all records. */
  readonly rulesets: number[] = [];
  /** Caches the ruleset records of the whole WAL, indexed by how many of them are in this branch. */
  readonly rulesetLists: (readonly RulesetRecord[])[] = [];
  readonly startLsn: number;
  /** Set on the timeline of a restore: the number of records from which its rulesets replace all earlier ones. */
  replacesRulesetsAt: number | null = null;

  constructor(
    readonly timeline: bigint,
    readonly parent: Tip | null,
    readonly writer: number,
    readonly system: string,
  ) {
    this.startLsn = parent === null ? 0x1000 : lsnOf(parent);
  }

  append(size: number, write: number, ruleset: RulesetRecord | null): Tip {
    const last = this.records.at(-1)?.end ?? this.startLsn;
    if (ruleset !== null) this.rulesets.push(this.records.length);
    this.records.push({ end: last + size, write, ruleset });
    return { branch: this, count: this.records.length };
  }
}

/** A WAL position: the first `count` records of the branch, and everything before the branch. */
export interface Tip {
  readonly branch: Branch;
  readonly count: number;
}

export function lsnOf({ branch, count }: Tip): number {
  return count === 0 ? branch.startLsn : (branch.records[count - 1]?.end ?? branch.startLsn);
}

/**
 * The position of the last record. An empty timeline does not raise it
 * (design/commits.md#terms-and-timelines).
 */
export function positionOf(tip: Tip | null): Position {
  let at = tip;
  while (at !== null && at.count === 0 && at.branch.parent !== null) at = at.branch.parent;
  if (at === null) return POSITION_EMPTY;
  return { timeline: at.branch.timeline, lsn: BigInt(lsnOf(at)) };
}

/** Whether `inner` is a prefix of `outer`, or equal to it. */
export function holds(outer: Tip | null, inner: Tip | null): boolean {
  if (inner === null) return true;
  for (let at = outer; at !== null; at = at.branch.parent) {
    if (at.branch === inner.branch) return inner.count <= at.count;
    if (inner.count === 0 && inner.branch.parent !== null && sameTip(at, inner.branch.parent)) return true;
  }
  return false;
}

export function sameTip(a: Tip | null, b: Tip | null): boolean {
  return a === b || (a !== null && b !== null && a.branch === b.branch && a.count === b.count);
}

/** The number of records in `to` after its prefix `from`. */
export function recordsBetween(from: Tip, to: Tip): number {
  let records = 0;
  for (let at: Tip | null = to; at !== null; at = at.branch.parent) {
    if (at.branch === from.branch) return records + Math.max(0, at.count - from.count);
    records += at.count;
  }
  return records;
}

/** Advances `from` by `records` records toward `to`. */
export function towards(from: Tip, to: Tip, records: number): Tip {
  const beyond = recordsBetween(from, to) - records;
  if (beyond <= 0) return to;
  let left = beyond;
  for (let at: Tip = to; ;) {
    if (at.branch === from.branch || left < at.count || at.branch.parent === null)
      return { branch: at.branch, count: at.count - left };
    left -= at.count;
    at = at.branch.parent;
  }
}

const NO_RULESETS: readonly RulesetRecord[] = [];

/** Ruleset records up to this position, oldest first. Cached, because all nodes read it often. */
export function rulesetsOf(tip: Tip | null): readonly RulesetRecord[] {
  if (tip === null) return NO_RULESETS;
  const { branch, count } = tip;
  let own = branch.rulesets.length;
  while (own > 0 && (branch.rulesets[own - 1] ?? 0) >= count) own--;
  let list = branch.rulesetLists[own];
  if (list === undefined) {
    list = readRulesets(tip);
    branch.rulesetLists[own] = list;
  }
  return list;
}

function readRulesets(tip: Tip): RulesetRecord[] {
  const parts: RulesetRecord[][] = [];
  for (let at: Tip | null = tip; at !== null; at = at.branch.parent) {
    const { branch, count } = at;
    const part: RulesetRecord[] = [];
    for (const index of branch.rulesets) {
      const record = branch.records[index];
      if (index < count && record?.ruleset != null) part.push(record.ruleset);
    }
    parts.push(part);
    if (count >= (branch.replacesRulesetsAt ?? Number.POSITIVE_INFINITY)) break;
  }
  return parts.reverse().flat();
}

/** The timelines of restores in a WAL, newest first. */
export function restoresIn(tip: Tip | null): Branch[] {
  const found: Branch[] = [];
  for (let at = tip; at !== null; at = at.branch.parent)
    if (at.branch.replacesRulesetsAt !== null) found.push(at.branch);
  return found;
}

/** The content of a timeline history file. */
export function historyOf(tip: Tip): History {
  const ancestors: { timeline: bigint; end: bigint }[] = [];
  for (let at = tip.branch.parent; at !== null; at = at.branch.parent)
    ancestors.push({ timeline: at.branch.timeline, end: BigInt(lsnOf(at)) });
  return { timeline: tip.branch.timeline, ancestors: ancestors.reverse() };
}

export function formatTip(tip: Tip | null): string {
  return tip === null ? "nothing" : `${tip.branch.timeline}:${lsnOf(tip)}`;
}

/** Truncates a WAL at an LSN on one of its timelines. */
export function truncateAt(tip: Tip | null, lsn: bigint, timeline: bigint): Tip | null {
  let at = tip;
  while (at !== null && at.branch.timeline > timeline) at = at.branch.parent;
  if (at === null || at.branch.timeline !== timeline) return at;
  let { count } = at;
  while (count > 0 && BigInt(at.branch.records[count - 1]?.end ?? 0) > lsn) count--;
  return { branch: at.branch, count };
}

/** The position of a record, or null if the WAL does not contain it. */
export function findRecord(tip: Tip, record: RulesetRecord): Tip | null {
  for (let at: Tip | null = tip; at !== null; at = at.branch.parent) {
    for (const index of at.branch.rulesets) {
      if (index < at.count && at.branch.records[index]?.ruleset === record)
        return { branch: at.branch, count: index + 1 };
    }
  }
  return null;
}

/** The last position common to two WALs, or null if there is none. */
export function commonAncestor(one: Tip, other: Tip): Tip | null {
  for (let a: Tip | null = one; a !== null; a = a.branch.parent) {
    for (let b: Tip | null = other; b !== null; b = b.branch.parent)
      if (a.branch === b.branch) return a.count < b.count ? a : b;
  }
  return null;
}
