import { policyText } from "../../../src/core/ruleset/policy.js";
import type { RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import type { History } from "../../../src/core/wal/history.js";
import type { Lsn } from "../../../src/core/wal/lsn.js";
import type { Position, Term } from "../../../src/core/wal/position.js";
import { POSITION_EMPTY } from "../../../src/core/wal/position.js";

/** A WAL record. A promotion writes `opens` as the first record of its timeline. */
export type Entry =
  | { readonly kind: "opens" }
  | { readonly kind: "write"; readonly name: string }
  | { readonly kind: "ruleset"; readonly record: RulesetRecord };

/**
 * A WAL, as its last record and a link to the previous one. Equal WALs are the same object, so a prefix is an ancestor.
 */
export interface Wal {
  readonly id: number;
  readonly parent: Wal | null;
  readonly timeline: Term;
  readonly lsn: Lsn;
  readonly entry: Entry;
}

const BYTES = 16n;

/**
 * All WALs of a search. Two leaders of one timeline would share records here, so that case is checked separately (I3).
 */
export class WalTree {
  private readonly known = new Map<string, Wal>();
  readonly all: Wal[] = [];

  append(parent: Wal | null, timeline: Term, entry: Entry): Wal {
    const key = `${parent?.id ?? -1}/${timeline}/${formatEntry(entry)}`;
    const cached = this.known.get(key);
    if (cached !== undefined) return cached;
    const log: Wal = { id: this.all.length, parent, timeline, lsn: (parent?.lsn ?? 0n) + BYTES, entry };
    this.known.set(key, log);
    this.all.push(log);
    return log;
  }
}

export function formatEntry(entry: Entry): string {
  if (entry.kind === "write") return entry.name;
  if (entry.kind === "opens") return "opens";
  const { number, state, ruleset } = entry.record;
  const members = ruleset?.members.map((m) => `${m.id}${m.eligible ? "" : "!"}`).join("+") ?? "";
  const policy = ruleset === null ? "" : policyText(ruleset.policy);
  return `${state}(${number.term},${number.subterm})${members}${policy}`;
}

/** Whether every record of `part` is in `whole`. */
export function containsWal(whole: Wal | null, part: Wal | null): boolean {
  if (part === null) return true;
  let at = whole;
  while (at !== null && at.lsn > part.lsn) at = at.parent;
  return at === part;
}

/** The first record of `whole` after `part`. Undefined if there is none, or if `part` is not a prefix. */
export function nextAfter(whole: Wal | null, part: Wal | null): Wal | undefined {
  let at = whole;
  while (at !== null && at.parent !== part) at = at.parent;
  return at ?? undefined;
}

export function positionOf(log: Wal | null): Position {
  return log === null ? POSITION_EMPTY : { timeline: log.timeline, lsn: log.lsn };
}

export function entriesOf(log: Wal | null): Wal[] {
  const entries: Wal[] = [];
  for (let at = log; at !== null; at = at.parent) entries.push(at);
  return entries.reverse();
}

export function recordsOf(log: Wal | null): RulesetRecord[] {
  return entriesOf(log).flatMap((l) => (l.entry.kind === "ruleset" ? [l.entry.record] : []));
}

export function historyOf(log: Wal | null, timeline: Term): History {
  const ends = new Map<Term, Lsn>();
  for (const entry of entriesOf(log)) ends.set(entry.timeline, entry.lsn);
  const ancestors = [...ends].filter(([t]) => t < timeline).map(([t, end]) => ({ timeline: t, end }));
  return { timeline, ancestors };
}
