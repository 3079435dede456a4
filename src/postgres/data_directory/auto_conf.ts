import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { CodedError, hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";

/** A setting of postgresql.auto.conf; null removes it. */
export type AutoConfChanges = Readonly<Record<string, string | null>>;

const FILE = "postgresql.auto.conf";
const ASSIGNMENT = /^\s*([A-Za-z_][A-Za-z0-9_.]*)\s*(?:=\s*|\s)(.*)$/;
/** The settings that the sidecar itself keeps in this file. All others are from ALTER SYSTEM, or written by hand. */
export const OURS: ReadonlySet<string> = new Set([
  ...["primary_conninfo", "primary_slot_name", "synchronous_standby_names", "archive_command"],
  ...["wal_receiver_timeout", "wal_retrieve_retry_interval", "synchronized_standby_slots"],
]);
/** Begins a line that Postgres refuses, so that it is a comment. ALTER SYSTEM drops all comments. */
const REFUSED = "# refused by Postgres: ";

/** The last change of each file: one that read the file before another wrote it would take that back. */
const changing = new Map<string, Promise<unknown>>();

/**
 * Rewrites postgresql.auto.conf (temp, fsync, rename), and keeps the lines of other names. The sidecar uses this file
 * because Postgres reads it last: it beats every other file. A power cut may leave the old text or the new one, since a
 * safe start writes the file again.
 */
export async function writeAutoConf(dataDir: string, changes: AutoConfChanges, user: OsUser): Promise<void> {
  await rewrite(dataDir, user, (text) => applyChanges(text, changes));
}

/** The lines that are not from the sidecar, also those that `setRefusedLines` has put aside. */
export async function readForeignLines(dataDir: string): Promise<readonly string[]> {
  return (await readText(join(dataDir, FILE))).split("\n").flatMap((line) => foreign(line) ?? []);
}

/** Turns exactly these lines into comments, and earlier such comments back into lines. Returns whether any changed. */
export function setRefusedLines(dataDir: string, refused: readonly string[], user: OsUser): Promise<boolean> {
  return rewrite(dataDir, user, (text) => markRefused(text, new Set(refused)));
}

export function markRefused(text: string, refused: ReadonlySet<string>): string {
  const marked = text.split("\n").map((line) => {
    const said = foreign(line);
    return said === null ? line : refused.has(said) ? `${REFUSED}${said}` : said;
  });
  return marked.join("\n");
}

function asSaid(line: string): string {
  return line.startsWith(REFUSED) ? line.slice(REFUSED.length) : line;
}

function foreign(line: string): string | null {
  const said = asSaid(line);
  if (/^\s*(#|$)/.test(said)) return null;
  return OURS.has(ASSIGNMENT.exec(said)?.[1]?.toLowerCase() ?? "") ? null : said;
}

async function rewrite(dataDir: string, user: OsUser, edit: (text: string) => string): Promise<boolean> {
  const path = join(dataDir, FILE);
  const change = async () => {
    const before = await presentText(path);
    const after = edit(before);
    if (after !== before) await writeFileDurably({ path, content: after, user, sync: "file" });
    return after !== before;
  };
  const changed = (changing.get(path) ?? Promise.resolve(false)).then(change, change);
  // The next change finds the text in memory. If it cannot be read now, that change says why.
  const ready = () => presentText(path).catch(() => "");
  changing.set(path, changed.then(ready, ready));
  return changed;
}

/** What each file said when it was last read, and by what a later change shows. */
const texts = new Map<string, { readonly mark: string; readonly text: string }>();

/** A failover waits for each change of the file, and one look at its times is quicker than to read it. */
async function presentText(path: string): Promise<string> {
  // Taken before the text: a change in between then shows the next time.
  const mark = await markOf(path);
  const known = texts.get(path);
  if (mark !== null && known?.mark === mark) return known.text;
  const text = await readText(path);
  if (mark !== null) texts.set(path, { mark, text });
  return text;
}

/** Null: there is no such file. */
async function markOf(path: string): Promise<string | null> {
  try {
    const { ino, size, mtimeNs, ctimeNs } = await stat(path, { bigint: true });
    return `${ino} ${size} ${mtimeNs} ${ctimeNs}`;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

/** The settings in postgresql.auto.conf. The last line of a name wins, as in Postgres. */
export async function readAutoConf(dataDir: string): Promise<Record<string, string>> {
  return parseAutoConf(await readText(join(dataDir, FILE)));
}

async function readText(path: string): Promise<string> {
  return readFile(path, "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return "";
    throw error;
  });
}

/** Removes every line of a changed name, and adds the new values at the end. */
export function applyChanges(text: string, changes: AutoConfChanges): string {
  const changed = new Map(Object.entries(changes).map(([name, value]) => [name.toLowerCase(), value]));
  const kept = text.split("\n").filter((line) => !changed.has(ASSIGNMENT.exec(asSaid(line))?.[1]?.toLowerCase() ?? ""));
  while (kept.at(-1) === "") kept.pop();
  for (const [name, value] of changed) {
    if (value !== null) kept.push(`${name} = ${quote(name, value)}`);
  }
  return `${kept.join("\n")}\n`;
}

export function parseAutoConf(text: string): Record<string, string> {
  const settings: Record<string, string> = {};
  for (const line of text.split("\n")) {
    const [, name, raw] = ASSIGNMENT.exec(line) ?? [];
    if (name !== undefined && raw !== undefined) settings[name.toLowerCase()] = unquote(raw);
  }
  return settings;
}

function quote(name: string, value: string): string {
  if (/[\n\r\0]/.test(value))
    throw new CodedError(
      "multiline_value",
      `${name} in ${FILE}: a value has to fit on one line; remove the line break`,
    );
  return `'${value.replaceAll("\\", "\\\\").replaceAll("'", "''")}'`;
}

function unquote(raw: string): string {
  const quoted = /^'((?:[^'\\]|''|\\.)*)'/.exec(raw)?.[1];
  if (quoted === undefined) return raw.replace(/\s*(#.*)?$/, "");
  return quoted.replace(/''|\\(.)/g, (_, escaped: string | undefined) => escaped ?? "'");
}
