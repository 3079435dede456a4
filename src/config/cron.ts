/** Cron expressions, always in UTC, so that all nodes compute the same times and no hour is skipped or repeated. */

import { Cron } from "croner";
import { errorMessage } from "../platform/errors.js";

/** Contains only the expressions of the configuration, which are evaluated every second. */
const parsed = new Map<string, Cron>();

/** Without a function, the library starts no timer. */
function parse(expression: string): Cron {
  return parsed.getOrInsertComputed(expression, () => new Cron(expression, { utcOffset: 0, mode: "5-or-6-parts" }));
}

/** Returns why the expression is not a recurring schedule, or null. A sixth field, in front, gives the second. */
export function cronError(expression: string): string | null {
  // The library would take a time stamp as a schedule that runs once.
  if (expression.includes(":")) return "expected five fields: minute, hour, day of the month, month, day of the week";
  try {
    return nextRunMs(expression, Date.now()) === null ? "the expression matches no date" : null;
  } catch (error) {
    return errorMessage(error).replace(/^CronPattern: /, "");
  }
}

/** The first scheduled time after `afterMs`, in Unix milliseconds. */
export function nextRunMs(expression: string, afterMs: number): number | null {
  return parse(expression).nextRun(new Date(afterMs))?.getTime() ?? null;
}

/** The last scheduled time that is not after `nowMs`, in Unix milliseconds. */
export function lastRunMs(expression: string, nowMs: number): number | null {
  // The library excludes the reference time itself.
  const [run] = parse(expression).previousRuns(1, new Date(nowMs + 1));
  return run?.getTime() ?? null;
}
