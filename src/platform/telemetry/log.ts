import { type Logger, pino } from "pino";
import { LogWriter, stderrWriter } from "./log_writer.js";
import { HIDDEN, redact, redactText } from "./redact.js";

export type { Logger };

export interface LogOptions {
  readonly level: "trace" | "debug" | "info" | "warn" | "error" | "silent";
  /** Fields added to every line, such as the cluster and node. */
  readonly base: Readonly<Record<string, string | number>>;
  /** Defaults to 2 (stderr), because stdout is reserved for command output. */
  readonly fd?: number;
  /** Prefixes each line with its priority, which the systemd journal strips and uses for filtering (sd-daemon(3)). */
  readonly prefixed?: boolean;
  /** Called with each line that is written. */
  readonly onLine?: (line: string) => void;
}

export interface Log {
  readonly logger: Logger;
  /**
   * Creates a logger for the lines of another program. It ignores `level`, and bypasses `onLine` because such lines can
   * contain row data.
   */
  forwardingLogger(): Logger;
  /** Whether lines are accumulating in memory because the reader is slow. */
  isBackedUp(): boolean;
}

/** Creates a JSON Lines logger that redacts passwords. */
export function createLog(options: LogOptions): Log {
  const output = options.fd === undefined ? stderrWriter() : new LogWriter(options.fd);
  const logger = createLogger(
    options,
    options.onLine === undefined ? output : withLineListener(output, options.onLine),
  );
  output.onDropped = (dropped) =>
    logger.warn({ dropped }, `could not write ${dropped} log lines, because the log was blocked or its disk was full`);
  return {
    logger,
    forwardingLogger: () => createLogger({ ...options, level: "info" }, output),
    isBackedUp: () => output.isBackedUp,
  };
}

function createLogger(options: LogOptions, written: { write(line: string): void }): Logger {
  return pino(
    {
      level: options.level,
      base: { ...options.base },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: {
        level: (label) => ({ level: label }),
        bindings: (fields) => redact(fields) as Record<string, unknown>,
        log: (fields) => redact(fields) as Record<string, unknown>,
      },
      // The fields of a child logger bypass the formatters.
      redact: { paths: ["password", "*.password", "superuserPassword", "replicationPassword"], censor: HIDDEN },
      // `redact` has already processed errors. pino's default serializer would restore their original text.
      serializers: { err: (value: unknown) => redact(value) },
      hooks: {
        logMethod(args, method) {
          method.apply(this, redactArguments(args) as Parameters<typeof method>);
        },
      },
    },
    options.prefixed === true ? withPriorityPrefix(written) : written,
  );
}

/** Maps pino levels to syslog(3) priorities. */
function priorityOf(level: number): number {
  if (level >= 60) return 2;
  if (level >= 50) return 3;
  if (level >= 40) return 4;
  return level >= 30 ? 6 : 7;
}

function withLineListener(destination: { write(line: string): unknown }, onLine: (line: string) => void) {
  return {
    write(line: string) {
      destination.write(line);
      onLine(line);
    },
  };
}

function withPriorityPrefix(destination: { write(line: string): unknown }) {
  return {
    // This symbol makes pino set `lastLevel` before each write.
    [Symbol.for("pino.metadata")]: true,
    lastLevel: 30,
    write(line: string) {
      destination.write(`<${priorityOf(this.lastLevel)}>${line}`);
    },
  };
}

/** If an error is logged without a message, pino uses the error's unredacted message. Pass a redacted one instead. */
function redactArguments(args: readonly unknown[]): readonly unknown[] {
  const [first, ...rest] = args.map((arg) => (typeof arg === "string" ? redactText(arg) : arg));
  const error = first instanceof Error ? first : errOf(first);
  if (error === undefined) return [first, ...rest];
  const fields = first instanceof Error ? { err: first } : first;
  return rest.length === 0 ? [fields, redactText(error.message)] : [fields, ...rest];
}

function errOf(fields: unknown): Error | undefined {
  if (typeof fields !== "object" || fields === null || !("err" in fields)) return undefined;
  return fields.err instanceof Error ? fields.err : undefined;
}
