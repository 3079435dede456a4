/** The types of single values in quorate.yaml, and the errors for invalid ones. */
import * as z from "zod";
import { DETECT_MAX_MS, DETECT_MIN_MS, SUSPEND_LIMIT_MAX_MS } from "./derive.js";
import { readHost } from "./hosts.js";
import { formatKilobytes, parseDuration, parseKilobytes, readBoolean, readInteger } from "./units.js";

/** Describes the accepted input of a type with a custom parser, which zod cannot describe itself. */
export type ValueForm =
  | { readonly kind: "integer"; readonly min: number; readonly max: number }
  | { readonly kind: "duration"; readonly minMs: number; readonly maxMs: number }
  | { readonly kind: "size"; readonly bounds: Size }
  | { readonly kind: "log_level"; readonly levels: readonly string[] }
  | {
      readonly kind: "boolean" | "boolean_or_auto" | "host" | "name" | "label" | "hba" | "node" | "policy" | "schedule";
    };

/**
 * Records the form of a type for the generated reference and JSON Schema. Unlike `meta()`, it does not copy the type.
 */
export function withForm<T extends z.ZodType>(form: ValueForm, type: T): T {
  z.globalRegistry.add(type, { form });
  return type;
}

/** Formats a value for an error message, truncated to one line. Never called for a password. */
function formatValue(value: unknown): string {
  if (value === null || value === undefined) return "an empty value";
  const text = typeof value === "bigint" ? String(value) : JSON.stringify(value);
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}

export const invalidValue = (what: string, hint: string) => (issue: { readonly input?: unknown }) =>
  `${formatValue(issue.input)} is not ${what}; ${hint}`;

/** A type that is parsed by `read` and then checked by `valid`. Either failure produces one error. */
function parsedType<T>(
  read: (value: unknown) => T | undefined,
  error: ErrorFormatter,
  valid: (value: T) => boolean = () => true,
) {
  return z.unknown().transform((value, context): T => {
    const parsed = read(value);
    if (parsed !== undefined && valid(parsed)) return parsed;
    context.issues.push({ code: "custom", message: error({ input: value }), input: value });
    return z.NEVER;
  });
}

type ErrorFormatter = ReturnType<typeof invalidValue>;

export const integerInRange = (what: string, min: number, max: number) =>
  withForm(
    { kind: "integer", min, max },
    parsedType(readInteger, invalidValue(what, `use an integer from ${min} to ${max}`), (n) => n >= min && n <= max),
  );

export const portNumber = integerInRange("a valid port number", 1, 65535);

export const booleanKey = (key: string) =>
  withForm(
    { kind: "boolean" },
    parsedType(readBoolean, invalidValue("true or false", `use \`${key}: true\`, or remove this key`)),
  );

export const booleanOrAuto = withForm(
  { kind: "boolean_or_auto" },
  parsedType(
    (value) => (typeof value === "string" && /^\s*auto\s*$/i.test(value) ? ("auto" as const) : readBoolean(value)),
    invalidValue("auto, true or false", "use one of them, or remove this key"),
  ),
);

export const nonEmpty = (what: string, hint: string) =>
  z.string({ error: invalidValue(what, hint) }).min(1, { error: invalidValue(what, hint) });

const hostType = z.unknown().transform((value, context): string => {
  const read = readHost(value);
  if ("host" in read) return read.host;
  context.issues.push({
    code: "custom",
    message: invalidValue("a valid host", read.hint)({ input: value }),
    input: value,
  });
  return z.NEVER;
});

export const hostName = withForm({ kind: "host" }, hostType);

export const settingValue = z.union([z.string(), z.number(), z.boolean()], {
  error: invalidValue("a valid PostgreSQL parameter value", "use a string, number or boolean"),
});

function durationBetween(minMs: number, maxMs: number, what: string) {
  const type = z.unknown().transform((value, context) => {
    const ms = typeof value === "string" ? parseDuration(value) : undefined;
    const refuse = (message: string) => {
      context.issues.push({ code: "custom", message, input: value });
      return z.NEVER;
    };
    const bare = readInteger(value);
    if (bare !== undefined) return refuse(`${bare} has no unit; write ${bare}${bare < DETECT_MIN_MS ? "s" : "ms"}`);
    if (ms === undefined)
      return refuse(`${formatValue(value)} is not a valid duration; use a value such as 1500ms or 2s`);
    if (ms < minMs)
      return refuse(`${String(value)} is too short and would treat brief delays as failures; use ${minMs}ms or more`);
    if (ms > maxMs) return refuse(`${String(value)} is too long for ${what}; use ${maxMs / 1000}s or less`);
    return ms;
  });
  return withForm({ kind: "duration", minMs, maxMs }, type);
}

export const duration = durationBetween(DETECT_MIN_MS, DETECT_MAX_MS, "a failure detection timeout");
export const suspendLimit = durationBetween(0, SUSPEND_LIMIT_MAX_MS, "a suspension");

interface Size {
  readonly min: number;
  readonly max: number;
  readonly of: string;
  readonly word?: string;
  readonly perSecond?: true;
}

const sizeType = (bounds: Size) =>
  z.unknown().transform((value, context) => {
    const refuse = (message: string) => {
      context.issues.push({ code: "custom", message, input: value });
      return z.NEVER;
    };
    const { min, max, of, word, perSecond } = bounds;
    if (word !== undefined && typeof value === "string" && value.trim().toLowerCase() === word) return null;
    const or = word === undefined ? "" : `, or ${word}`;
    if (readInteger(value) !== undefined) return refuse(`${String(value)} has no unit; write ${value}MB${or}`);
    const text = typeof value === "string" ? value : "";
    const kb = parseKilobytes(perSecond ? text.replace(/\/s\s*$/, "") : text);
    if (kb === undefined) return refuse(`${formatValue(value)} is not a valid size; use a value such as 100MB${or}`);
    if (kb < min || kb > max)
      return refuse(
        `${String(value)} is out of range for ${of}; use ${formatKilobytes(min)} to ${formatKilobytes(max)}${or}`,
      );
    return kb;
  });

export const size = (bounds: Size) => withForm({ kind: "size", bounds }, sizeType(bounds));

const LOCALE_HINT = "use a name such as C.UTF-8 or de_DE.UTF-8 (`locale -a` lists the installed locales)";

const WAL_SEGMENT = { min: 1024, max: 2 ** 20, of: "the WAL segment size" } as const;
export const walSegment = size(WAL_SEGMENT).refine((kb) => kb === null || Number.isInteger(Math.log2(kb)), {
  error: "the WAL segment size must be a power of two; use a value such as 4MB or 16MB",
});

/** A new cluster uses UTF-8, and initdb rejects a locale with another encoding. */
export const locale = z
  .string({ error: invalidValue("a locale", LOCALE_HINT) })
  .regex(/^(C|[A-Za-z][\w@-]*\.[Uu][Tt][Ff]-?8(@\w+)?)$/, {
    error: invalidValue("a UTF-8 locale", LOCALE_HINT),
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
  parsedType(readLevel, invalidValue("a valid log level", `use one of ${LEVELS.join(", ")}`)),
);
