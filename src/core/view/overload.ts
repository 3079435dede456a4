/** A server that is slow because its host is overloaded is not replaced: design/detection.md#overload */

import type { Problem } from "../messages/postgres_facts.js";
import type { AwaitedWork } from "../messages/probes.js";
import { hasPassed } from "../state/clock.js";
import type { State } from "../state/state.js";

type View = Pick<State, "config" | "volatile">;

/** A shortage is reported twice per second while it lasts, but not between two attempts to log in. */
export const REPORTS_MS = 3_000;
const LIMIT_MIN_MS = 300_000;
/** The warning outlasts a pause in the shortage. */
export const OVERLOAD_ENDS_MS = 10_000;

/**
 * Whether this work is waiting for CPU time or memory.
 * @param sinceMs when it last completed. One wait is tolerated for five minutes, or 20 × `detect` if that is longer.
 */
export function isStarved({ config, volatile }: View, work: AwaitedWork, sinceMs = volatile.nowMs): boolean {
  const lastMs = volatile.progress.overload?.reportedMs[work];
  if (lastMs === undefined || hasPassed({ volatile }, lastMs, REPORTS_MS)) return false;
  return !hasPassed({ volatile }, sinceMs, Math.max(LIMIT_MIN_MS, 20 * config.timings.detectMs));
}

export function overloadProblems({ volatile }: Pick<State, "volatile">): readonly Problem[] {
  const { overload } = volatile.progress;
  if (overload?.isLasting !== true) return [];
  return [overloadProblem(overload.shortage)];
}

export function overloadProblem(shortage: "cpu" | "memory"): Problem {
  return {
    code: "host_overloaded",
    text: `host is overloaded: PostgreSQL responds slowly because it is waiting for ${shortage === "cpu" ? "CPU time" : "memory"}`,
    next:
      shortage === "cpu"
        ? "cancel expensive queries, limit the active sessions with a pooler, or add CPUs; a failover would only move the load"
        : "lower work_mem or the number of sessions, or add memory; a failover would only move the load",
  };
}
