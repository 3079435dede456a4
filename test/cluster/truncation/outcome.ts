import type { LogEntry } from "../harness/log_reader.js";

export interface RejoinOutcome {
  readonly method: "streamed" | "truncated" | "rewound" | "cloned";
  /** The code with which the check refused a truncation. */
  readonly refusal: string | null;
}

/** The most expensive first, because a node may fall back from one method to another. */
const METHODS = [
  ["cloning", "cloned"],
  ["rewinding", "rewound"],
  ["wal_truncated", "truncated"],
] as const;

/** How a former primary rejoined, according to its log since the fault. */
export function rejoinOutcome(log: readonly Pick<LogEntry, "mark" | "data">[]): RejoinOutcome {
  const find = (event: string) => log.find(({ mark }) => mark === event);
  const refused = find("truncation_refused");
  return {
    method: METHODS.find(([event]) => find(event))?.[1] ?? "streamed",
    refusal: refused === undefined ? null : String(refused.data.code),
  };
}

export function describeOutcome({ method, refusal }: RejoinOutcome): string {
  return refusal === null ? method : `${method} (${refusal})`;
}

export function countOutcomes(outcomes: readonly RejoinOutcome[]) {
  const diverged = outcomes.filter(({ method }) => method !== "streamed");
  const copied = diverged.filter(({ method }) => method !== "truncated");
  const refused: Record<string, number> = {};
  for (const code of copied.map(({ refusal }) => refusal ?? "not_checked")) refused[code] = (refused[code] ?? 0) + 1;
  return { diverged: diverged.length, truncated: diverged.length - copied.length, refused };
}

export function summarizeOutcomes(outcomes: readonly RejoinOutcome[]): string {
  const { diverged, truncated, refused } = countOutcomes(outcomes);
  const codes = Object.entries(refused).map(([code, count]) => `, ${count} ${code}`);
  return `${diverged} of ${outcomes.length} diverged, ${truncated} truncated${codes.join("")}`;
}
