/** `recovery_min_apply_delay`, which makes an observer a delayed standby: design/promotion.md#delayed-observers */
import { lookUp } from "../core/lookup.js";
import type { NodeConfig } from "./cluster_config.js";

export const APPLY_DELAY = "recovery_min_apply_delay";

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, min: 60_000, h: 3_600_000, d: 86_400_000 };
/** PostgreSQL stores the delay as a 32-bit number of milliseconds. */
const DELAY_MAX_MS = 2 ** 31 - 1;

/** Returns the delay in milliseconds, or null if the value is invalid. */
export function parseApplyDelay(value: string): number | null {
  const [, amount, unit = "ms"] = /^\s*(\d+(?:\.\d+)?)\s*(ms|s|min|h|d)?\s*$/.exec(value) ?? [];
  const ms = Math.round(Number(amount) * (lookUp(UNIT_MS, unit) ?? 1));
  return ms <= DELAY_MAX_MS ? ms : null;
}

/** Returns why the value is invalid in an observer's own settings, or undefined if it is valid. */
export function applyDelayError(value: string): string | undefined {
  return parseApplyDelay(value) === null
    ? `${value} is not a duration of at most 24 days; use a number with the unit ms, s, min, h or d, such as 4h`
    : undefined;
}

/** The configured delay in milliseconds, or 0. */
export function applyDelayOf({ postgres }: NodeConfig): number {
  return parseApplyDelay(lookUp(postgres.settings, APPLY_DELAY) ?? "0") ?? 0;
}

/** Uses the largest unit that is exact, as `SHOW` does. */
export function formatApplyDelay(ms: number): string {
  const [unit, factor] = Object.entries(UNIT_MS).findLast(([, size]) => ms % size === 0) ?? ["ms", 1];
  return `${ms / factor}${unit}`;
}
