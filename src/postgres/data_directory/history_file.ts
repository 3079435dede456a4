/** Reads and writes timeline history files, which record where each timeline forked from its parent. */

import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { withHint } from "../../core/failure.js";
import { RECLONE_HINT } from "../../core/hints.js";
import { type Ancestor, type History, validateHistory } from "../../core/wal/history.js";
import { formatLsn, type Lsn, parseLsn } from "../../core/wal/lsn.js";
import { TERM_MAX, type Term } from "../../core/wal/position.js";
import { hasCode } from "../../platform/errors.js";
import { traitsOf } from "../versions.js";

/** The contents of a timeline history file. Invalid contents yield `refused`, never an exception. */
export type HistoryFile =
  | { readonly kind: "history"; readonly history: History }
  /** A file without a parent line: empty, or written by `placeholders.ts`. PostgreSQL ignores it too. */
  | { readonly kind: "placeholder" }
  | { readonly kind: "missing" }
  | { readonly kind: "refused"; readonly reason: string };

const TIMELINE_FIRST: Term = 1n;
const NAME = /^([0-9A-F]{8})\.history$/;
/** PostgreSQL reads `%u\t%X/%X` and accepts any whitespace for the tab. The rest is a human-readable reason. */
const PARENT_LINE = /^\s*(\d{1,10})\s+([0-9A-Fa-f]{1,8}\/[0-9A-Fa-f]{1,8})(?:\s.*)?$/;
/** About 60,000 ancestors: more than any cluster has, and few enough not to stall the sidecar. */
const FILE_BYTES_MAX = 4 * 1024 * 1024;
const SEGMENT_HEADER_BYTES = 40n;
const QUOTE_CHARS_MAX = 60;

/** `0000002A.history` */
export function historyFileName(timeline: Term): string {
  return `${timeline.toString(16).toUpperCase().padStart(8, "0")}.history`;
}

/** Returns the timeline of a history file name, or undefined for any other name. */
export function timelineOfHistoryFile(name: string): Term | undefined {
  const match = NAME.exec(name);
  return match === null ? undefined : BigInt(`0x${match[1]}`);
}

export function parseHistoryFile(timeline: Term, bytes: Uint8Array): HistoryFile {
  const file = historyFileName(timeline);
  if (bytes.length > FILE_BYTES_MAX) return refused(file, `the file is too large (${bytes.length} bytes)`);
  const text = Buffer.from(bytes).toString("latin1");
  const ancestors: Ancestor[] = [];
  for (const line of text.split("\n")) {
    if (isComment(line)) continue;
    const ancestor = parseParentLine(line);
    if (ancestor === undefined) return refused(file, `invalid line ${quote(line)}`);
    ancestors.push(ancestor);
  }
  if (ancestors.length === 0) return { kind: "placeholder" };
  // PostgreSQL ends every line with a newline. A truncated last line could contain a partial LSN.
  if (!text.endsWith("\n")) return refused(file, "the last line is truncated");
  const history: History = { timeline, ancestors };
  const fault = validateHistory(history);
  return fault === undefined ? { kind: "history", history } : refused(file, fault);
}

function isComment(line: string): boolean {
  const text = line.trimStart();
  return text === "" || text.startsWith("#");
}

function parseParentLine(line: string): Ancestor | undefined {
  const match = PARENT_LINE.exec(line);
  if (match?.[1] === undefined || match[2] === undefined) return undefined;
  const timeline = BigInt(match[1]);
  if (timeline < TIMELINE_FIRST || timeline > TERM_MAX) return undefined;
  return { timeline, end: parseLsn(match[2]) };
}

function refused(file: string, detail: string): HistoryFile {
  return { kind: "refused", reason: withHint(`invalid timeline history file ${file}: ${detail}`, RECLONE_HINT) };
}

function quote(line: string): string {
  return JSON.stringify(line.length > QUOTE_CHARS_MAX ? `${line.slice(0, QUOTE_CHARS_MAX)}...` : line);
}

/** Truncates the history to the timeline on which this LSN was written. */
export function historyAt(history: History, at: Lsn): History {
  const index = history.ancestors.findIndex(({ end }) => at < end);
  const ancestor = history.ancestors[index];
  return ancestor === undefined
    ? history
    : { timeline: ancestor.timeline, ancestors: history.ancestors.slice(0, index) };
}

/**
 * The timeline that the last `quorate upgrade` began, or else 1. It branches at the checkpoint of pg_resetwal, directly
 * after the header of a segment. A promotion branches at the end of a record, and no record ends there.
 */
export function firstTimelineOfVersion({ ancestors }: History, segmentBytes: bigint): Term {
  return (ancestors.findLast(({ end }) => end % segmentBytes === SEGMENT_HEADER_BYTES)?.timeline ?? 0n) + 1n;
}

/** Formats the history as PostgreSQL would, byte for byte: an archive rejects a second file that differs. */
export function formatHistoryFile(history: History, major: number): string {
  const pad = (digits: string) => digits.padStart(traitsOf(major).lsnDigits, "0");
  return history.ancestors
    .map(({ timeline, end }) => `${timeline}\t${formatLsn(end).replace(/\w+$/, pad)}\tno recovery target specified\n`)
    .join("\n");
}

/** Uses the format of the data directory's version. */
export async function formatHistoryFileFor(dataDir: string, history: History): Promise<string> {
  return formatHistoryFile(history, Number(await readFile(join(dataDir, "PG_VERSION"), "utf8")));
}

/** Timeline 1 has no file and no ancestors, so its result is always `history`. */
export async function readHistory(dataDir: string, timeline: Term): Promise<HistoryFile> {
  if (timeline === TIMELINE_FIRST) return { kind: "history", history: { timeline, ancestors: [] } };
  const file = historyFileName(timeline);
  try {
    return parseHistoryFile(timeline, await readFile(join(dataDir, "pg_wal", file)));
  } catch (error) {
    if (hasCode(error, "ENOENT")) return { kind: "missing" };
    return {
      kind: "refused",
      reason: withHint(`could not read timeline history file ${file}: ${String(error)}`, "check the file's owner"),
    };
  }
}

/** Returns the timelines above `held` that have a real history file in pg_wal, in ascending order. */
export async function realHistoriesAbove(dataDir: string, held: Term): Promise<readonly Term[]> {
  const names = await readdir(join(dataDir, "pg_wal"));
  const above = names
    .map(timelineOfHistoryFile)
    .filter((timeline) => timeline !== undefined)
    .filter((timeline) => timeline > held)
    .sort((a, b) => (a < b ? -1 : 1));
  const timelines: Term[] = [];
  for (const timeline of above) {
    const { kind } = await readHistory(dataDir, timeline);
    // A damaged file also counts, since it may belong to a real timeline.
    if (kind === "history" || kind === "refused") timelines.push(timeline);
  }
  return timelines;
}

export interface TimelineFile {
  readonly name: string;
  readonly text: string;
}

/**
 * Generates the history files of lower timelines that the archive may lack. Recovery to timeline `latest` counts up
 * until a file is missing, so every number needs one: design/backups.md#latest
 *
 * The file for an unused number describes a timeline that forks where the next used one does. It is therefore valid for
 * every tool, and all later leaders generate the same text, because an established leader's history is a prefix of
 * theirs. A real ancestor's file is missing locally if this node was cloned after that term.
 *
 * @param present whether pg_wal contains an ancestor's real file, which PostgreSQL archives itself.
 */
export function timelineFiles(
  history: History,
  major: number,
  present: (name: string) => boolean,
): readonly TimelineFile[] {
  const used = new Set(history.ancestors.map(({ timeline }) => timeline));
  const files: TimelineFile[] = [];
  for (let timeline = TIMELINE_FIRST + 1n; timeline < history.timeline; timeline++) {
    const name = historyFileName(timeline);
    const ancestors = history.ancestors.filter((ancestor) => ancestor.timeline < timeline);
    if (ancestors.length === 0 || (used.has(timeline) && present(name))) continue;
    files.push({ name, text: formatHistoryFile({ timeline, ancestors }, major) });
  }
  return files;
}
