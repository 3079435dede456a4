const DURATION_TEXT = /^\s*(\d{1,9}(?:\.\d{1,3})?)\s*([a-z]+)\s*$/i;
const UNIT_MS = new Map([
  ...["ms", "msec", "millisecond", "milliseconds"].map((unit) => [unit, 1] as const),
  ...["s", "sec", "secs", "second", "seconds"].map((unit) => [unit, 1000] as const),
  ...["m", "min", "mins", "minute", "minutes"].map((unit) => [unit, 60_000] as const),
  ...["h", "hour", "hours"].map((unit) => [unit, 3_600_000] as const),
]);

/** Parses `1500ms`, `1.5 s` or `1min`. Returns undefined for anything else, including a number without a unit. */
export function parseDuration(text: string): number | undefined {
  const [, number, unit] = DURATION_TEXT.exec(text) ?? [];
  // `5M` is ambiguous: it could mean months or millions.
  const factor = unit === "M" ? undefined : UNIT_MS.get(unit?.toLowerCase() ?? "");
  return factor === undefined ? undefined : Math.round(Number(number) * factor);
}

/** Accepts `M`, `MB` and `MiB`, but not `Mb`, which in a rate could mean megabits. */
const SIZE_TEXT = /^\s*(\d{1,9}(?:\.\d{1,6})?)\s*(?:([kKMGT])(?:i?B)?|([kmgt]b?))\s*$/;
const UNIT_KB = { kB: 1, MB: 1024, GB: 1024 ** 2, TB: 1024 ** 3 } as const;
const UNIT_OF = { k: "kB", m: "MB", g: "GB", t: "TB" } as const;

/**
 * Parses `512kB`, `100 MB`, `1.5GB` or `10G`, with multiples of 1024 as in PostgreSQL. Returns undefined for anything
 * else, including a number without a unit.
 */
export function parseKilobytes(text: string): number | undefined {
  const [, number, upper, lower] = SIZE_TEXT.exec(text) ?? [];
  if (number === undefined) return undefined;
  const letter = (upper ?? lower ?? "").charAt(0).toLowerCase() as keyof typeof UNIT_OF;
  return Math.round(Number(number) * UNIT_KB[UNIT_OF[letter]]);
}

/** Formats a size in the largest unit that gives an integer. */
export function formatKilobytes(kb: number): string {
  const units = ["TB", "GB", "MB"] as const;
  const unit = units.find((name) => kb >= UNIT_KB[name] && kb % UNIT_KB[name] === 0) ?? "kB";
  return `${kb / UNIT_KB[unit]}${unit}`;
}

// The parsers below accept several spellings of a scalar value, and return undefined for ambiguous input.

const TRUE = new Set(["true", "yes", "on"]);
const FALSE = new Set(["false", "no", "off"]);

/** `true`, `Yes`, `on`, `"true"` and their opposites. */
export function readBoolean(value: unknown): boolean | undefined {
  if (typeof value === "boolean") return value;
  const word = typeof value === "string" ? value.trim().toLowerCase() : "";
  return TRUE.has(word) ? true : FALSE.has(word) ? false : undefined;
}

/** `5432`, `"5432"` and `5_432`. */
export function readInteger(value: unknown): number | undefined {
  if (typeof value === "number") return Number.isInteger(value) ? value : undefined;
  if (typeof value !== "string" || !/^\s*\d{1,3}(\d*|(_\d{3})+)\s*$/.test(value)) return undefined;
  const number = Number(value.replaceAll("_", ""));
  return Number.isSafeInteger(number) ? number : undefined;
}
