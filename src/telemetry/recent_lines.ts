/** Recent log lines are kept in memory, so that `quorate report` can collect them without a login on the host. */

const KEPT_MS = 3_600_000;
const KEPT_LETTERS = 400_000;
/** Longer lines are truncated, or a stack trace or list of settings would evict all others. */
const LINE_LETTERS = 4000;
/** The prefix for the systemd journal. */
const PRIORITY = /^<\d>/;

export interface LogLine {
  /** ISO 8601, or null if the line has no timestamp. */
  readonly at: string | null;
  readonly level: string | null;
  readonly mark: string | null;
  readonly text: string;
}

export class RecentLines {
  private readonly lines: { readonly atMs: number; readonly line: string }[] = [];
  private letters = 0;
  private dropped = false;

  constructor(private readonly nowMs: () => number = Date.now) {}

  readonly add = (line: string): void => {
    const kept = line.length > LINE_LETTERS ? shortened(line) : line;
    this.lines.push({ atMs: this.nowMs(), line: kept });
    this.letters += kept.length;
    while (this.letters > KEPT_LETTERS) this.drop();
  };

  /** Oldest first. `whole` is true if the size limit evicted no line of the last hour. */
  read(): { readonly whole: boolean; readonly lines: readonly LogLine[] } {
    const fromMs = this.nowMs() - KEPT_MS;
    const lines = this.lines.filter(({ atMs }) => atMs >= fromMs);
    return { whole: !this.dropped || lines.length < this.lines.length, lines: lines.map(({ line }) => readLine(line)) };
  }

  private drop(): void {
    this.letters -= this.lines.shift()?.line.length ?? this.letters;
    this.dropped = true;
  }
}

/** Truncates only the message, so that the line remains valid JSON. */
function shortened(line: string): string {
  const { at, level, mark, text } = readLine(line);
  const { event, role } = parsed(line.replace(PRIORITY, "")) ?? {};
  return JSON.stringify({ time: at, level, mark, event, role, msg: `${text.slice(0, LINE_LETTERS / 4)} ...` });
}

/**
 * Extracts the time, level, event name, and the message with its error reason. Other fields are dropped, because a
 * PostgreSQL error can contain row data and a callback's output can contain anything.
 */
export function readLine(line: string): LogLine {
  const text = line.replace(PRIORITY, "").trimEnd();
  const read = parsed(text);
  if (read === null) return { at: null, level: null, mark: null, text };
  const { time, level, mark, msg, err } = read;
  const reason = typeof err === "object" && err !== null && "message" in err ? err.message : null;
  const said = typeof msg === "string" ? msg : "";
  const why = typeof reason !== "string" || said.includes(reason) ? "" : `: ${reason}`;
  return { at: word(time), level: word(level), mark: word(mark), text: callbackFailure(read) ?? `${said}${why}` };
}

function parsed(text: string): Readonly<Record<string, unknown>> | null {
  if (!text.startsWith("{")) return null;
  try {
    return JSON.parse(text) as Readonly<Record<string, unknown>>;
  } catch {
    return null;
  }
}

function word(value: unknown): string | null {
  return typeof value === "string" ? value : null;
}

/** Before 0.2.0 a failed callback was logged without an event name. This matches those logs; do not reword it. */
const LEGACY_CALLBACK_FAILURE = /^callbacks\.(?<event>\w+) failed for (?<role>\w+)/;

/** Replaces the message of a failed callback, which contains its command and output. Null for any other line. */
function callbackFailure(line: Readonly<Record<string, unknown>>): string | null {
  const failed = line.mark === "callback_failed" ? line : LEGACY_CALLBACK_FAILURE.exec(word(line.msg) ?? "")?.groups;
  if (failed === undefined) return null;
  return `callbacks.${word(failed.event)} failed for ${word(failed.role)}; see the sidecar log for details`;
}
