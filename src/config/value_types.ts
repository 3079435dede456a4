/** The types of single values in quorate.yaml, and the errors for invalid ones. */
import * as z from "zod";
import { DETECT_MAX_MS, DETECT_MIN_MS } from "./derive.js";
import { readHost } from "./hosts.js";
import { kilobytesText, parseDuration, parseKilobytes, readBoolean, readWhole } from "./units.js";

/** Describes the accepted input of a type with a custom parser, which zod cannot describe itself. */
export type ValueForm =
  | { readonly kind: "integer"; readonly min: number; readonly max: number }
  | { readonly kind: "duration"; readonly minMs: number; readonly maxMs: number }
  | { readonly kind: "size"; readonly bounds: Size }
  | { readonly kind: "log_level"; readonly levels: readonly string[] }
  | { readonly kind: "boolean" | "host" | "name" | "label" | "hba" | "node" | "policy" };

/** Records the form of a type for the generated reference and JSON Schema. Unlike `meta()`, it does not copy the type. */
export function withForm<T extends z.ZodType>(form: ValueForm, type: T): T {
  z.globalRegistry.add(type, { form });
  return type;
}

/** Formats a value for an error message, truncated to one line. Never called for a password. */
function shown(value: unknown): string {
  if (value === null || value === undefined) return "an empty value";
  const text = typeof value === "bigint" ? String(value) : JSON.stringify(value);
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}

export const not = (what: string, todo: string) => (issue: { readonly input?: unknown }) =>
  `${shown(issue.input)} is not ${what}; ${todo}`;

/** A type that is parsed by `read` and then checked by `valid`. Either failure produces one error. */
function readable<T>(
  read: (value: unknown) => T | undefined,
  error: Refusal,
  valid: (value: T) => boolean = () => true,
) {
  return z.unknown().transform((value, context): T => {
    const taken = read(value);
    if (taken !== undefined && valid(taken)) return taken;
    context.issues.push({ code: "custom", message: error({ input: value }), input: value });
    return z.NEVER;
  });
}

type Refusal = ReturnType<typeof not>;

export const whole = (what: string, min: number, max: number) =>
  withForm(
    { kind: "integer", min, max },
    readable(readWhole, not(what, `use an integer from ${min} to ${max}`), (n) => n >= min && n <= max),
  );

export const portNumber = whole("a valid port number", 1, 65535);

export const yesOrNo = (key: string) =>
  withForm(
    { kind: "boolean" },
    readable(readBoolean, not("true or false", `use \`${key}: true\`, or remove this key`)),
  );

export const nonEmpty = (what: string, todo: string) =>
  z.string({ error: not(what, todo) }).min(1, { error: not(what, todo) });

const readableHost = z.unknown().transform((value, context): string => {
  const read = readHost(value);
  if ("host" in read) return read.host;
  context.issues.push({ code: "custom", message: not("a valid host", read.todo)({ input: value }), input: value });
  return z.NEVER;
});

export const hostName = withForm({ kind: "host" }, readableHost);

export const settingValue = z.union([z.string(), z.number(), z.boolean()], {
  error: not("a valid PostgreSQL parameter value", "use a string, number or boolean"),
});

const readableDuration = z.unknown().transform((value, context) => {
  const ms = typeof value === "string" ? parseDuration(value) : undefined;
  const refuse = (message: string) => {
    context.issues.push({ code: "custom", message, input: value });
    return z.NEVER;
  };
  const bare = readWhole(value);
  if (bare !== undefined) return refuse(`${bare} has no unit; write ${bare}${bare < DETECT_MIN_MS ? "s" : "ms"}`);
  if (ms === undefined) return refuse(`${shown(value)} is not a valid duration; use a value such as 1500ms or 2s`);
  if (ms < DETECT_MIN_MS)
    return refuse(
      `${String(value)} is too short and would treat brief delays as failures; use ${DETECT_MIN_MS}ms or more`,
    );
  if (ms > DETECT_MAX_MS)
    return refuse(`${String(value)} is too long for a failure detection timeout; use ${DETECT_MAX_MS / 1000}s or less`);
  return ms;
});

export const duration = withForm({ kind: "duration", minMs: DETECT_MIN_MS, maxMs: DETECT_MAX_MS }, readableDuration);

interface Size {
  readonly min: number;
  readonly max: number;
  readonly of: string;
  readonly word?: string;
  readonly perSecond?: true;
}

const readableSize = (bounds: Size) =>
  z.unknown().transform((value, context) => {
    const refuse = (message: string) => {
      context.issues.push({ code: "custom", message, input: value });
      return z.NEVER;
    };
    const { min, max, of, word, perSecond } = bounds;
    if (word !== undefined && typeof value === "string" && value.trim().toLowerCase() === word) return null;
    const or = word === undefined ? "" : `, or ${word}`;
    if (readWhole(value) !== undefined) return refuse(`${String(value)} has no unit; write ${value}MB${or}`);
    const text = typeof value === "string" ? value : "";
    const kb = parseKilobytes(perSecond ? text.replace(/\/s\s*$/, "") : text);
    if (kb === undefined) return refuse(`${shown(value)} is not a valid size; use a value such as 100MB${or}`);
    if (kb < min || kb > max)
      return refuse(
        `${String(value)} is out of range for ${of}; use ${kilobytesText(min)} to ${kilobytesText(max)}${or}`,
      );
    return kb;
  });

export const size = (bounds: Size) => withForm({ kind: "size", bounds }, readableSize(bounds));

const LOCALE_FORM = "use a name such as C.UTF-8 or de_DE.UTF-8 (`locale -a` lists the installed locales)";

const WAL_SEGMENT = { min: 1024, max: 2 ** 20, of: "the WAL segment size" } as const;
export const walSegment = size(WAL_SEGMENT).refine((kb) => kb === null || Number.isInteger(Math.log2(kb)), {
  error: "the WAL segment size must be a power of two; use a value such as 4MB or 16MB",
});

/** A new cluster uses UTF-8, and initdb rejects a locale with another encoding. */
export const locale = z
  .string({ error: not("a locale", LOCALE_FORM) })
  .regex(/^(C|[A-Za-z][\w@-]*\.(UTF-8|utf-?8)(@\w+)?)$/, {
    error: not("a UTF-8 locale", LOCALE_FORM),
  });

const LEVELS = ["trace", "debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof LEVELS)[number];

/** Also accepts spellings from other tools, such as `WARNING` and `Info`. */
function readLevel(value: unknown): LogLevel | undefined {
  const word = typeof value === "string" ? value.trim().toLowerCase() : "";
  return LEVELS.find((level) => level === (word === "warning" ? "warn" : word));
}

export const logLevel = withForm(
  { kind: "log_level", levels: LEVELS },
  readable(readLevel, not("a valid log level", `use one of ${LEVELS.join(", ")}`)),
);
