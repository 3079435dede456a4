/**
 * Reads the end of a server's log over SQL, so that it works from any host. It needs a superuser, and a log that is a
 * file.
 */
import { type Client, DatabaseError } from "pg";
import { firstValue, rowsOf } from "../session.js";

export interface LogEntry {
  /** Null: `log_line_prefix` has no `%p`. */
  readonly pid: string | null;
  readonly severity: string;
  message: string;
  detail: string;
  context: string;
}

export interface ServerLog {
  /** Where a person finds the log. */
  readonly location: string;
  /** Oldest first. Empty if the log cannot be read. */
  readonly entries: readonly LogEntry[];
}

const TAIL_BYTES = 1024 ** 2;
const STANDARD_ERROR = "/proc/self/fd/2";

/**
 * The files of the logging collector; else the file of a Quorate sidecar (see `serverPaths`); else, on Linux, the file
 * that `pg_ctl -l` or `pg_ctlcluster` made the standard error of the server.
 */
const FILES = `
  select format, path from (values
    (1, 'jsonlog', pg_catalog.pg_current_logfile('jsonlog')),
    (2, 'csvlog', pg_catalog.pg_current_logfile('csvlog')),
    (3, 'stderr', pg_catalog.pg_current_logfile('stderr')),
    (4, 'stderr', substring(pg_catalog.current_setting('hba_file') from '^(.*/state/postgres/)pg_hba\\.conf$') || 'postgres.log'),
    (5, 'stderr', '${STANDARD_ERROR}')) as candidate(rank, format, path)
   where path is not null order by rank`;

/**
 * A pipe, a socket and a terminal have size 0 and are never opened: reading them would take lines from their consumer.
 */
const TAIL = `
  select pg_catalog.encode(pg_catalog.pg_read_binary_file($1, greatest(0, size - ${TAIL_BYTES}), ${TAIL_BYTES}), 'base64')
    from pg_catalog.pg_stat_file($1, true) where size > 0`;

export async function readServerLog(client: Client): Promise<ServerLog> {
  const setting = async (name: string) =>
    (await firstValue(client, "select pg_catalog.current_setting($1)", [name])) ?? "";
  const destination = await setting("log_destination");
  const unnamed = /syslog|eventlog/.test(destination)
    ? `log_destination = ${destination}`
    : "the server's standard error: see /var/log/postgresql, journalctl, or the output of its container";
  for (const { format, path } of (await rowsOf(client, FILES).catch(ifDenied)) ?? []) {
    const tail = await firstValue(client, TAIL, [path]).catch(ifDenied);
    if (tail === null) continue;
    const text = Buffer.from(tail, "base64").toString("utf8");
    const entries =
      format === "jsonlog"
        ? parseJsonLog(text)
        : format === "csvlog"
          ? parseCsvLog(text)
          : parseTextLog(text, await setting("log_line_prefix"));
    return { location: path === STANDARD_ERROR ? unnamed : (path ?? ""), entries };
  }
  return { location: unnamed, entries: [] };
}

/** The role or the operating system user may not read it. The caller then reports where the log is. */
function ifDenied(error: unknown): null {
  if (error instanceof DatabaseError) return null;
  throw error;
}

const SEVERITIES = "DEBUG|INFO|NOTICE|WARNING|ERROR|LOG|FATAL|PANIC|DETAIL|HINT|CONTEXT|STATEMENT|QUERY|LOCATION";
const LINE = new RegExp(`^(.{0,300}?)(${SEVERITIES}): {2}(?:[0-9A-Z]{5}: )?(.*)$`, "s");

/** What `log_line_prefix` produces in a background process, which stops at `%q`. */
function prefixPattern(prefix: string): string {
  let pattern = "";
  for (const [text, code] of prefix.matchAll(/%-?\d*(.)|[^%]/g)) {
    if (code === "q") break;
    if (code === "p" && !pattern.includes("<pid>")) pattern += " *(?<pid>\\d+) *";
    else if (code === undefined || code === "%") pattern += RegExp.escape(code ?? text);
    else pattern += ".*?";
  }
  return pattern;
}

/**
 * Lines of client sessions may be left out. With `log_error_verbosity = verbose` a message begins with its SQLSTATE.
 */
export function parseTextLog(text: string, prefix: string): readonly LogEntry[] {
  const format = new RegExp(`^${prefixPattern(prefix)}$`);
  const entries: LogEntry[] = [];
  // PostgreSQL indents the continuation lines of a message with a tab.
  for (const line of text.split(/\n(?!\t)/)) {
    const [, start = "", severity, body = ""] = LINE.exec(line) ?? [];
    const match = severity === undefined ? null : format.exec(start);
    if (severity === undefined || match === null || ["HINT", "STATEMENT", "QUERY", "LOCATION"].includes(severity))
      continue;
    const pid = match.groups?.pid ?? null;
    const last = entries.at(-1);
    if (severity !== "DETAIL" && severity !== "CONTEXT")
      entries.push({ pid, severity, message: body, detail: "", context: "" });
    else if (last?.pid === pid) last[severity === "DETAIL" ? "detail" : "context"] = body;
  }
  return entries;
}

/** The first line may be cut, and the last one incomplete. Workers have no query id. */
export function parseJsonLog(text: string): readonly LogEntry[] {
  return text
    .split("\n")
    .filter((line) => line.startsWith('{"timestamp":') && line.endsWith('"query_id":0}'))
    .map((line) => {
      const {
        pid,
        error_severity: severity = "",
        message = "",
        detail = "",
        context = "",
      } = JSON.parse(line) as Record<string, string>;
      return { pid: String(pid), severity, message, detail, context };
    });
}

const CSV_RECORD = /\n(?=\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3} [^,\n]*,)/;
const CSV_FIELD = /(?:^|,)(?:"([^"]*(?:""[^"]*)*)"|([^,]*))/g;

export function parseCsvLog(text: string): readonly LogEntry[] {
  return text.split(CSV_RECORD).map((record) => {
    const fields = [...record.matchAll(CSV_FIELD)].map(([, quoted, bare]) => quoted?.replaceAll('""', '"') ?? bare);
    const [pid = null, severity = "", message = "", detail = "", context = ""] = [3, 11, 13, 14, 18].map(
      (column) => fields[column],
    );
    return { pid, severity, message, detail, context };
  });
}
