import { stat } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { ifExists, readIfExists } from "../../platform/exists.js";
import { Mutex } from "../../platform/mutex.js";
import type { OsUser } from "../../platform/process/os_user.js";

/** Parameter values for postgresql.auto.conf. Null removes a parameter. */
export type AutoConfChanges = Readonly<Record<string, string | null>>;

const FILE = "postgresql.auto.conf";
const ASSIGNMENT = /^\s*([A-Za-z_][A-Za-z0-9_.]*)\s*(?:=\s*|\s)(.*)$/;
/** The parameters that the sidecar manages in this file. All others come from ALTER SYSTEM or manual edits. */
export const MANAGED_AUTO_CONF_PARAMETERS: ReadonlySet<string> = new Set([
  ...["primary_conninfo", "primary_slot_name", "synchronous_standby_names", "archive_command"],
  ...["wal_receiver_timeout", "wal_retrieve_retry_interval", "synchronized_standby_slots", "recovery_end_command"],
]);
/** The prefix that comments out a line that PostgreSQL rejects. ALTER SYSTEM drops all comments. */
const REJECTED_PREFIX = "# refused by Postgres: ";

/** Serializes the changes to each file, so that one cannot overwrite another with stale contents. */
const mutexes = new Map<string, Mutex>();

/**
 * Rewrites postgresql.auto.conf (temporary file, fsync, rename), preserving other parameters. The sidecar uses this
 * file because it overrides all other configuration files. A power failure may leave either version, which is harmless
 * because a safe start rewrites the file.
 */
export async function writeAutoConf(dataDir: string, changes: AutoConfChanges, user: OsUser): Promise<void> {
  await rewrite(dataDir, user, (text) => applyChanges(text, changes));
}

/** Returns the lines that the sidecar does not manage, including those that `setRejectedLines` has commented out. */
export async function readUserLines(dataDir: string): Promise<readonly string[]> {
  return (await readText(join(dataDir, FILE))).split("\n").flatMap((line) => userLine(line) ?? []);
}

/**
 * Comments out exactly these lines, and restores any others that were commented out earlier. Returns whether the file
 * changed.
 */
export function setRejectedLines(dataDir: string, rejected: readonly string[], user: OsUser): Promise<boolean> {
  return rewrite(dataDir, user, (text) => commentOutRejected(text, new Set(rejected)));
}

export function commentOutRejected(text: string, rejected: ReadonlySet<string>): string {
  const marked = text.split("\n").map((line) => {
    const original = userLine(line);
    return original === null ? line : rejected.has(original) ? `${REJECTED_PREFIX}${original}` : original;
  });
  return marked.join("\n");
}

function uncomment(line: string): string {
  return line.startsWith(REJECTED_PREFIX) ? line.slice(REJECTED_PREFIX.length) : line;
}

function userLine(line: string): string | null {
  const original = uncomment(line);
  if (/^\s*(#|$)/.test(original)) return null;
  return MANAGED_AUTO_CONF_PARAMETERS.has(ASSIGNMENT.exec(original)?.[1]?.toLowerCase() ?? "") ? null : original;
}

async function rewrite(dataDir: string, user: OsUser, edit: (text: string) => string): Promise<boolean> {
  const path = join(dataDir, FILE);
  const mutex = mutexes.get(path) ?? new Mutex();
  mutexes.set(path, mutex);
  const changed = mutex.run(async () => {
    const before = await readCached(path);
    const after = edit(before);
    if (after !== before) await writeFileDurably({ path, content: after, user, sync: "file" });
    return after !== before;
  });
  // Cache the text for the next change. If it is unreadable, that change reports the error.
  void mutex.run(() => readCached(path).catch(() => ""));
  return changed;
}

/** The last contents read from each file, with a fingerprint that detects later changes. */
const textCache = new Map<string, { readonly fingerprint: string; readonly text: string }>();

/** A failover waits for each change to the file, and a stat is faster than a read. */
async function readCached(path: string): Promise<string> {
  // Take the fingerprint first, so that a concurrent change is detected next time.
  const fingerprint = await fingerprintOf(path);
  const cached = textCache.get(path);
  if (fingerprint !== null && cached?.fingerprint === fingerprint) return cached.text;
  const text = await readText(path);
  if (fingerprint !== null) textCache.set(path, { fingerprint, text });
  return text;
}

/** Returns null if the file does not exist. */
async function fingerprintOf(path: string): Promise<string | null> {
  const info = await ifExists(stat(path, { bigint: true }));
  return info === null ? null : `${info.ino} ${info.size} ${info.mtimeNs} ${info.ctimeNs}`;
}

/** Returns the parameters in postgresql.auto.conf. As in PostgreSQL, the last assignment takes precedence. */
export async function readAutoConf(dataDir: string): Promise<Record<string, string>> {
  return parseAutoConf(await readText(join(dataDir, FILE)));
}

async function readText(path: string): Promise<string> {
  return (await readIfExists(path)) ?? "";
}

/** Removes all lines of the changed parameters and appends their new values. */
export function applyChanges(text: string, changes: AutoConfChanges): string {
  const changed = new Map(Object.entries(changes).map(([name, value]) => [name.toLowerCase(), value]));
  const kept = text
    .split("\n")
    .filter((line) => !changed.has(ASSIGNMENT.exec(uncomment(line))?.[1]?.toLowerCase() ?? ""));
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
    throw new Failure("multiline_value", `the value of ${name} in ${FILE} must be a single line`, {
      hint: "remove the line break",
    });
  return `'${value.replaceAll("\\", "\\\\").replaceAll("'", "''")}'`;
}

function unquote(raw: string): string {
  const quoted = /^'((?:[^'\\]|''|\\.)*)'/.exec(raw)?.[1];
  if (quoted === undefined) return raw.replace(/\s*(#.*)?$/, "");
  return quoted.replace(/''|\\(.)/g, (_, escaped: string | undefined) => escaped ?? "'");
}
