/** Write outages, for display only: docs/operations/monitoring.md#leader-changes-and-downtime */

export const OUTAGE_REASONS = ["no_leader", "commits_blocked", "primary_unavailable"] as const;
export type OutageReason = (typeof OUTAGE_REASONS)[number];

/** An outage that has ended, as it is stored. Both times are from the clock of one node. */
export interface OutageRecord {
  /** The terms that served clients before and after the outage. */
  readonly served_term: number;
  readonly term: number;
  /** `no_leader` whenever the terms differ. */
  readonly reason: OutageReason;
  readonly from_unix_ms: number;
  readonly to_unix_ms: number;
  /** The sidecar was down for part of the time, so the old leader may have served for longer. */
  readonly upper_bound: boolean;
  /** For how much of that time the primary was suspended, if it then resumed. */
  readonly suspended_ms?: number | undefined;
}

/** An outage in `quorate history -o json`. */
export interface ReportedOutage {
  /** The term in which writes resumed. Null, like `to_unix_ms`, while the outage lasts. */
  readonly term: number | null;
  readonly reason: string;
  /** Null, like `duration_ms`, if unknown. */
  readonly from_unix_ms: number | null;
  readonly to_unix_ms: number | null;
  readonly duration_ms: number | null;
  readonly suspended_ms?: number | undefined;
  readonly upper_bound: boolean;
}

/** Limits a response to a size far below the maximum message size. */
const OUTAGES_MAX = 4_000;

/**
 * Lists the outages, oldest first. Every leader change has one: its duration is unknown unless a record covers it.
 * @param terms oldest first.
 * @param records of two records of one outage, the first is used.
 */
export function listOutages(
  terms: readonly { readonly term: number; readonly atMs: number }[],
  records: readonly OutageRecord[],
): ReportedOutage[] {
  const sorted = distinctOutages(records).sort((a, b) => a.term - b.term || a.to_unix_ms - b.to_unix_ms);
  const recorded = sorted.map(({ served_term, ...record }, i) => {
    const previous = sorted[i - 1];
    // A node that was down or cut off may have missed the end of the previous outage.
    const hasMissed = previous !== undefined && (previous.term > served_term || record.upper_bound);
    const fromMs = hasMissed ? Math.max(record.from_unix_ms, previous.to_unix_ms) : record.from_unix_ms;
    return { ...record, ...startAndDuration(fromMs, record.to_unix_ms), upper_bound: record.upper_bound || hasMissed };
  });
  const unknown = terms
    .slice(1)
    .filter(({ term }) => !sorted.some((record) => record.served_term < term && term <= record.term))
    .map(({ term, atMs }) => ({ ...UNKNOWN_OUTAGE, term, to_unix_ms: atMs }));
  return [...unknown, ...recorded].sort((a, b) => a.term - b.term).slice(-OUTAGES_MAX);
}

/** A term that began during the ongoing outage has not ended one of its own. */
export function withOngoing(outages: readonly ReportedOutage[], ongoing: ReportedOutage): ReportedOutage[] {
  const sinceMs = ongoing.from_unix_ms ?? Number.POSITIVE_INFINITY;
  return [...outages.filter((each) => each.duration_ms !== null || (each.to_unix_ms ?? 0) < sinceMs), ongoing];
}

export const UNKNOWN_OUTAGE: ReportedOutage = {
  term: null,
  reason: "no_leader",
  from_unix_ms: null,
  to_unix_ms: null,
  duration_ms: null,
  upper_bound: false,
};

/** Both are unknown if a clock was set back to before the start. */
export function startAndDuration(fromMs: number, toMs: number): Pick<ReportedOutage, "from_unix_ms" | "duration_ms"> {
  return fromMs <= toMs
    ? { from_unix_ms: fromMs, duration_ms: toMs - fromMs }
    : { from_unix_ms: null, duration_ms: null };
}

/** Several nodes may have measured the same leader change. */
export function distinctOutages(records: readonly OutageRecord[]): OutageRecord[] {
  const byKey = new Map<string, OutageRecord>();
  for (const record of records) {
    const key = `${record.term} ${record.served_term === record.term ? record.to_unix_ms : "start"}`;
    if (!byKey.has(key)) byKey.set(key, record);
  }
  return [...byKey.values()];
}

/** A suspension that begins within this time of the previous one's end belongs to the same run. */
const RUN_GAP_MS = 10_000;

/** Combines each run of suspensions in one term. Its durations are the sums. */
export function mergeSuspensions(outages: readonly ReportedOutage[]): (ReportedOutage & { readonly count: number })[] {
  const merged: (ReportedOutage & { readonly count: number })[] = [];
  for (const next of outages) {
    const last = merged.at(-1);
    const isSameRun =
      last?.suspended_ms !== undefined &&
      next.suspended_ms !== undefined &&
      next.to_unix_ms !== null &&
      last.term === next.term &&
      last.reason === next.reason &&
      (next.from_unix_ms ?? Number.POSITIVE_INFINITY) - (last.to_unix_ms ?? 0) <= RUN_GAP_MS;
    if (!isSameRun || last.duration_ms === null || next.duration_ms === null) merged.push({ ...next, count: 1 });
    else
      merged[merged.length - 1] = {
        ...last,
        to_unix_ms: next.to_unix_ms,
        duration_ms: last.duration_ms + next.duration_ms,
        suspended_ms: (last.suspended_ms ?? 0) + (next.suspended_ms ?? 0),
        upper_bound: last.upper_bound || next.upper_bound,
        count: last.count + 1,
      };
  }
  return merged;
}

export function outageLabel({ reason }: ReportedOutage): string {
  return reason.replaceAll("_", " ");
}

/** Such as "for 4.2 s". Shared by `quorate history` and the web page. */
export function outageLength({ duration_ms: ms, to_unix_ms: toMs, upper_bound, suspended_ms }: ReportedOutage): string {
  const length = ms === null ? "an unknown time" : `${formatLength(ms)}${upper_bound ? " at most" : ""}`;
  const suspended = suspended_ms === undefined ? "" : ` (primary suspended for ${formatLength(suspended_ms)})`;
  return `for ${length}${suspended}${toMs === null ? ", ongoing" : ""}`;
}

function formatLength(ms: number): string {
  if (ms < 120_000) return `${(Math.ceil(ms / 100) / 10).toFixed(1)} s`;
  const s = Math.ceil(ms / 1000);
  return `${s < 3600 ? "" : `${Math.floor(s / 3600)} h `}${Math.floor(s / 60) % 60} min ${s % 60} s`;
}
