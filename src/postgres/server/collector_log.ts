/** Reads the files of PostgreSQL's logging collector: design/server.md#server-log */
import { constants } from "node:fs";
import { open, readdir, stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { readIfExists } from "../../platform/exists.js";

/** Written by the collector, kept when it exits, and removed at the next start. */
export const CURRENT_LOGFILES = "current_logfiles";
/** In order of preference. Only the first also contains the output of child processes. */
const FORMATS = ["stderr", "jsonlog", "csvlog"] as const;
const TAIL_BYTES = 64 * 1024;

export interface CollectorFile {
  readonly format: (typeof FORMATS)[number];
  readonly path: string;
}

/** Returns the file that the collector writes or wrote last, or null if the last start had none. */
export async function currentLogFile(dataDir: string): Promise<CollectorFile | null> {
  const text = (await readIfExists(join(dataDir, CURRENT_LOGFILES))) ?? "";
  for (const format of FORMATS) {
    const line = text.split("\n").find((each) => each.startsWith(`${format} `));
    if (line !== undefined) return { format, path: resolve(dataDir, line.slice(format.length + 1)) };
  }
  return null;
}

/**
 * Reads at most `length` bytes, from the offset that `from` returns for the file's size. A missing file and anything
 * but a regular file are empty: reading a pipe would block, or take lines from its consumer.
 */
export async function readLogPart(path: string, length: number, from: (size: number) => number): Promise<Buffer> {
  try {
    const stats = await stat(path);
    if (!stats.isFile()) return Buffer.alloc(0);
    const offset = Math.max(0, from(stats.size));
    const buffer = Buffer.alloc(Math.max(0, Math.min(length, stats.size - offset)));
    if (buffer.length === 0) return buffer;
    const handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, offset).finally(() => handle.close());
    return buffer.subarray(0, bytesRead);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return Buffer.alloc(0);
    throw error;
  }
}

export async function readLogTail(path: string): Promise<string> {
  return (await readLogPart(path, TAIL_BYTES, (size) => size - TAIL_BYTES)).toString("utf8");
}

/** Returns the end of the file as a plain text log. From csvlog and jsonlog, it takes only the server's own entries. */
export async function readCollectorTail({ format, path }: CollectorFile): Promise<string> {
  const text = await readLogTail(path);
  if (format === "stderr") return text;
  return (format === "csvlog" ? csvEntries(text) : jsonEntries(text))
    .filter(({ backend_type }) => backend_type === "postmaster" || backend_type === "startup")
    .flatMap(({ error_severity, message, detail, hint }) => [
      `${error_severity}:  ${message}\n`,
      ...(detail ? [`DETAIL:  ${detail}\n`] : []),
      ...(hint ? [`HINT:  ${hint}\n`] : []),
    ])
    .join("");
}

type Entry = Partial<Record<"backend_type" | "error_severity" | "message" | "detail" | "hint", string | undefined>>;

/** Line breaks in values are escaped, so a client cannot start a line. */
function jsonEntries(text: string): Entry[] {
  return text.split("\n").flatMap((line) => {
    try {
      return line.startsWith('{"timestamp":') ? [JSON.parse(line) as Entry] : [];
    } catch {
      // The last line may be incomplete.
      return [];
    }
  });
}

const CSV_RECORD = /\n(?=\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} [^,\n]*,)/;
const CSV_FIELD = /(?:^|,)(?:"([^"]*(?:""[^"]*)*)"|[^,"]*)/gy;

/**
 * A client can put a line that resembles a record into a quoted field. The quotes in it are then doubled, so only
 * properly quoted values are accepted. https://www.postgresql.org/docs/current/runtime-config-logging.html
 */
function csvEntries(text: string): Entry[] {
  return text.split(CSV_RECORD).map((record) => {
    const fields = [...record.matchAll(CSV_FIELD)];
    const [message, detail, hint, backend_type] = [13, 14, 15, 23].map((at) => fields[at]?.[1]?.replaceAll('""', '"'));
    return { error_severity: fields[11]?.[0].slice(1), message, detail, hint, backend_type };
  });
}

/**
 * Returns the file in which the collector stores the output of child processes if it writes only csvlog or jsonlog, or
 * null if nothing was written since `sinceUnixMs`. `current_logfiles` omits this file, and it rotates separately.
 */
export async function findOutputFile({ path }: CollectorFile, sinceUnixMs: number): Promise<string | null> {
  const shape = (name: string) => name.replace(/\.(csv|json|log)$/, "").replace(/\d+/g, "0");
  let newest: { path: string | null; mtimeMs: number } = { path: null, mtimeMs: sinceUnixMs };
  for (const name of await readdir(dirname(path))) {
    if (/\.(csv|json)$/.test(name) || shape(name) !== shape(basename(path))) continue;
    const candidate = join(dirname(path), name);
    const { mtimeMs = 0, size = 0 } = (await stat(candidate).catch(() => null)) ?? {};
    if (size > 0 && mtimeMs >= newest.mtimeMs) newest = { path: candidate, mtimeMs };
  }
  return newest.path;
}
