/** Sizes and durations in messages. Sizes are multiples of 1024, as in PostgreSQL. */

export const MB = 2 ** 20;

const SIZE_UNITS = ["B", "kB", "MB", "GB", "TB"];

/** Bytes of a parameter value that PostgreSQL accepts, or NaN. @param unitBytes applies to a value without a unit. */
export function parameterBytes(value: string, unitBytes: number): number {
  const power = SIZE_UNITS.indexOf(/[kMGT]?B/.exec(value)?.[0] ?? "");
  return Number.parseFloat(value) * (power === -1 ? unitBytes : 1024 ** power);
}

/** `17 MB`. @param round `Math.ceil` for required space, `Math.floor` for free space. */
export function formatMegabytes(bytes: number, round: (megabytes: number) => number = Math.round): string {
  return `${round(bytes / MB)} MB`;
}

/** `3.5 MB`, and no decimal from 10 MB. */
export function formatBytes(bytes: number): string {
  return `${(bytes / MB).toFixed(bytes < 10 * MB ? 1 : 0)} MB`;
}

/** `2.5 s`. */
export function formatSeconds(ms: number, decimals = 1): string {
  return `${(ms / 1000).toFixed(decimals)} s`;
}

/** `90 s`, `15 min` or `2.5 h`. Seconds are rounded up. */
export function formatDuration(ms: number): string {
  const s = Math.ceil(ms / 1000);
  if (s < 120) return `${s} s`;
  return s < 7200 ? `${Math.round(s / 60)} min` : `${(s / 3600).toFixed(1)} h`;
}

/** `2026-03-01T14:05:09.123456Z`, from microseconds of Unix time. */
export function formatMicros(micros: bigint): string {
  const seconds = new Date(Number(micros / 1000n)).toISOString().slice(0, -5);
  return `${seconds}.${String(micros % 1_000_000n).padStart(6, "0")}Z`;
}
