/**
 * A new leader archives past WAL again, so `archive_command` must accept a file that is already archived. The command in
 * PostgreSQL's manual does not, and is replaced by one that does: design/backups.md#wal-archiving-and-restore
 */

/** One word of the shell, without a command substitution. */
const WORD = String.raw`(?:[^\s'"\x60;&|<>()\\]|'[^']*'|"[^"\x60\\(]*")+`;
const PROGRAM_DIR = String.raw`(?:/[\w/.-]*/)?`;
const OPTIONS = String.raw`(?:\s+-[\w=,-]+)*`;
const SOURCE = `(?:%p|"%p"|'%p')`;
const IS_ABSENT = String.raw`(?:${PROGRAM_DIR}test|\[\[?)\s+!\s+-[ef]\s+(?<tested>${WORD})(?:\s+\]\]?)?`;
const COPY = String.raw`(?<copier>${PROGRAM_DIR}(?:cp|rsync)${OPTIONS}\s+${SOURCE})\s+(?<copy>${WORD})`;
const COMPRESS =
  String.raw`(?<compressor>(?<program>${PROGRAM_DIR}(?:gzip|pigz|bzip2|xz|zstd|lz4))${OPTIONS}(?:\s*<\s*|\s+)${SOURCE})` +
  String.raw`\s*>\s*(?<compressed>${WORD})`;
const PLAIN_COPY = new RegExp(String.raw`^\s*(?:${IS_ABSENT}\s*&&\s*)?(?:${COPY}|${COMPRESS})[\s;]*$`);
const TESTS_FOR_ABSENCE = /(?:(?:test|\[)\s+!|!\s+(?:test|\[\[?))\s+-[efs]\s+\S*%f/;
/** The test is local, so it finds the archived file only if that host's directory is also mounted. */
const REMOTE_COPY = new RegExp(
  String.raw`^\s*${IS_ABSENT}\s*&&\s*${PROGRAM_DIR}(?:rsync|scp)\s[^&]*\s[^\s/:]+:[^\s&]*\s*$`,
);

/** In the comment that keeps the original, a line break would begin another command. */
function parse(command: string) {
  return command.trimEnd().includes("\n") || REMOTE_COPY.test(command) ? undefined : PLAIN_COPY.exec(command)?.groups;
}

/** Only a complete file gets its name, because a leader may fail while it writes. */
function guarded(target: string, compare: string, write: string): string {
  return (
    `f=${target}; if test -f "$f"; then ${compare} >&2; else t="$f.$(uname -n).$$"; ` +
    `${write} "$t" && sync "$t" && mv "$t" "$f" && sync "$(dirname "$f")" || { rm -f "$t"; false; }; fi`
  );
}

/** Returns a command that stores the same files, and compares an existing one. Null unless it is a plain copy that refuses. */
export function repeatableForm(command: string): string | null {
  const { tested, copier, copy, compressor, program, compressed } = parse(command) ?? {};
  if (tested === undefined || !tested.includes("%f")) return null;
  const unquoted = (word: string) => word.replace(/['"]/g, "").replace(/\/+/g, "/");
  const isTested = (word = "") => unquoted(word) === unquoted(tested);
  if (isTested(copy) || isTested(`${copy}/%f`)) return guarded(tested, 'cmp %p "$f"', copier ?? "");
  return isTested(compressed) ? guarded(tested, `${program} -dc <"$f" | cmp %p -`, `${compressor} >`) : null;
}

/** Whether the text shows what the command does with an archived file. If not, only a run does. */
export function isPredictable(command: string): boolean {
  return parse(command) !== undefined || refusesArchivedFiles(command);
}

/** Whether the command certainly fails for an archived file, and has no `repeatableForm`. */
export function refusesArchivedFiles(command: string): boolean {
  if (!TESTS_FOR_ABSENCE.test(command) || REMOTE_COPY.test(command)) return false;
  return !/\|\||;\s*\S/.test(command) && repeatableForm(command) === null;
}

export const REFUSES_ARCHIVED_FILES =
  "the command fails for a file that is already archived, so archiving would stop when a new leader archives past WAL again";

/** The example uses the path that the command tests, if there is one. */
export function repeatableHint(command = ""): string {
  const target = new RegExp(IS_ABSENT).exec(command)?.groups?.tested ?? "/archive/%f";
  return (
    "make the command succeed if the archived file has the same contents. For a plain copy, use: " +
    guarded(target, 'cmp %p "$f"', "cp %p")
  );
}
