/** Recent log lines are kept in memory, so that `quorate support-bundle` can collect them without a login on the host. */

const RETENTION_MS = 3_600_000;
const MAX_TOTAL_CHARS = 400_000;
/** Longer lines are truncated, or a stack trace or list of settings would evict all others. */
const MAX_LINE_CHARS = 4000;
/** The prefix for the systemd journal. */
const PRIORITY = /^<\d>/;

export interface LogLine {
  /** ISO 8601, or null if the line has no timestamp. */
  readonly at: string | null;
  readonly level: string | null;
  /** The name of the log event. */
  readonly mark: string | null;
  readonly text: string;
}

export class RecentLines {
  private readonly lines: { readonly atMs: number; readonly line: string }[] = [];
  private totalChars = 0;
  private dropped = false;

  constructor(private readonly nowMs: () => number = Date.now) {}

  readonly add = (line: string): void => {
    const kept = line.length > MAX_LINE_CHARS ? truncateLine(line) : line;
    this.lines.push({ atMs: this.nowMs(), line: kept });
    this.totalChars += kept.length;
    while (this.totalChars > MAX_TOTAL_CHARS) this.drop();
  };

  /** Oldest first. `whole` is true if the size limit evicted no line of the last hour. */
  read(): { readonly whole: boolean; readonly lines: readonly LogLine[] } {
    const fromMs = this.nowMs() - RETENTION_MS;
    const lines = this.lines.filter(({ atMs }) => atMs >= fromMs);
    return { whole: !this.dropped || lines.length < this.lines.length, lines: lines.map(({ line }) => readLine(line)) };
  }

  private drop(): void {
    this.totalChars -= this.lines.shift()?.line.length ?? this.totalChars;
    this.dropped = true;
  }
}

/** Truncates only the message, so that the line remains valid JSON. */
function truncateLine(line: string): string {
  const { at, level, mark, text } = readLine(line);
  const { event, role } = parseJsonLine(line.replace(PRIORITY, "")) ?? {};
  return JSON.stringify({ time: at, level, mark, event, role, msg: `${text.slice(0, MAX_LINE_CHARS / 4)} ...` });
}

/**
 * Extracts the time, level, event name, and the message with its error reason. Other fields are dropped, because a
 * PostgreSQL error can contain row data and a callback's output can contain anything.
 */
export function readLine(line: string): LogLine {
  const text = line.replace(PRIORITY, "").trimEnd();
  const read = parseJsonLine(text);
  if (read === null) return { at: null, level: null, mark: null, text };
  const { time, level, mark, msg, err } = read;
  const reason = typeof err === "object" && err !== null && "message" in err ? err.message : null;
  const message = typeof msg === "string" ? msg : "";
  const reasonSuffix = typeof reason !== "string" || message.includes(reason) ? "" : `: ${reason}`;
  return {
    at: stringOrNull(time),
    level: stringOrNull(level),
    mark: stringOrNull(mark),
    text: callbackFailure(read) ?? `${message}${reasonSuffix}`,
  };
}

function parseJsonLine(text: string): Readonly<Record<string, unknown>> | null {
  if (!text.startsWith("{")) return null;
  try {
    return JSON.parse(text) as Readonly<Record<string, unknown>>;
  } catch {
    return null;
  }
}

function stringOrNull(value: unknown): string | null {
  return typeof value === "string" ? value : null;
}

/** Before 0.2.0 a failed callback was logged without an event name. This matches those logs; do not reword it. */
const LEGACY_CALLBACK_FAILURE = /^callbacks\.(?<event>\w+) failed for (?<role>\w+)/;

/** Replaces the message of a failed callback, which contains its command and output. Null for any other line. */
function callbackFailure(line: Readonly<Record<string, unknown>>): string | null {
  const failed =
    line.mark === "callback_failed" ? line : LEGACY_CALLBACK_FAILURE.exec(stringOrNull(line.msg) ?? "")?.groups;
  if (failed === undefined) return null;
  return `callbacks.${stringOrNull(failed.event)} failed for ${stringOrNull(failed.role)}; see the sidecar log for details`;
}
