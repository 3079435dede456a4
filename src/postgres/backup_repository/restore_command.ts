/**
 * An archive can hold WAL that never had a quorum: a leader archived it, and its successor branched off earlier. If a
 * segment of the new timeline is missing, PostgreSQL reads the ancestor's segment instead, past the branch point:
 * design/backups.md#undecided-wal-in-the-archive
 */
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { shellQuote } from "../../platform/shell_quote.js";
import type { FetchCommand } from "./repository.js";

/** PostgreSQL takes an exit code up to 125 for the end of the archive. A higher one makes recovery fail. */
const FETCH_FAILED = 255;

/**
 * Returns a `restore_command` that fetches only the files of `history`. It starts no process besides the tool. Set
 * `recovery_target_timeline` to the history's timeline.
 */
export function guardedRestoreCommand(history: History, segmentBytes: bigint, fetch: FetchCommand): string {
  const limits = history.ancestors.map(
    ({ timeline, end }) => `${hex(timeline, 8)}*) e=${hex(branchSegment(end, segmentBytes), 1)};;`,
  );
  return [
    "f=%f",
    `case $f in ${[`${hex(history.timeline, 8)}*) e=;;`, ...limits].join(" ")} *) exit 1;; esac`,
    `case $e:$f in :*|*.history) ;; *) [ $((0x\${f#????????})) -lt $((0x$e)) ] || exit 1;; esac`,
    fetch.command,
    `case $? in 0) exit 0;; ${fetch.notFoundCode}) exit 1;; *) exit ${FETCH_FAILED};; esac`,
  ].join("; ");
}

/** Wraps a user's `restore_command`, which may be a list of commands or call `exit`. */
export function shellFetchCommand(command: string, notFoundCode = 1): FetchCommand {
  return { command: `sh -c ${shellQuote(command)}`, notFoundCode };
}

/** The same rule for one segment name. */
export function isSegmentInHistory(name: string, history: History, segmentBytes: bigint): boolean {
  const timeline = BigInt(`0x${name.slice(0, 8)}`);
  if (timeline === history.timeline) return true;
  const ancestor = history.ancestors.find((each) => each.timeline === timeline);
  return ancestor !== undefined && BigInt(`0x${name.slice(8, 24)}`) < branchSegment(ancestor.end, segmentBytes);
}

/** The last 16 digits of the name of the segment that contains the LSN, as a number. */
function branchSegment(end: Lsn, segmentBytes: bigint): bigint {
  return ((end >> 32n) << 32n) | ((end & 0xffff_ffffn) / segmentBytes);
}

function hex(value: bigint, digits: number): string {
  return value.toString(16).toUpperCase().padStart(digits, "0");
}

/** Joins literal words for `archive_command` or `restore_command`, in which PostgreSQL expands `%`. */
export function commandText(words: readonly string[]): string {
  return words.map((word) => shellQuote(word).replaceAll("%", "%%")).join(" ");
}
