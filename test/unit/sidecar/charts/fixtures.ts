import type { StatusSample } from "../../../../src/core/status/recent_samples.js";
import type { ReportedTerm } from "../../../../src/sidecar/charts/timeline.js";

/** Fixtures for six hours of history. Times are minutes after `BEGIN_MS`. */

export const BEGIN_MS = Date.UTC(2026, 0, 1, 12);

export const at = (minutes: number): number => BEGIN_MS + minutes * 60_000;

export function term(
  number: number,
  leader: string,
  minutes: number,
  change: Partial<ReportedTerm> = {},
): ReportedTerm {
  return {
    term: number,
    leader,
    at: new Date(at(minutes)).toISOString(),
    established: true,
    cause: "it was silent",
    founding: number === 1,
    changes: [],
    ...change,
  };
}

export function sampleAt(
  minutes: number,
  leader: string | null,
  behind: StatusSample["behind"] = {},
  waits = false,
): StatusSample {
  return { at_ms: at(minutes), leader, waits, behind };
}
