/**
 * Reconstructs leaders and write outages over time from the leadership history and a sidecar's recent status samples.
 */
import { operatorReason } from "../core/messages/admin_requests.js";
import type { StatusSample } from "../core/status/recent_samples.js";
import type { Span } from "./markup.js";

/** The subset of a term in `quorate history -o json` that the timeline needs. */
export interface ReportedTerm {
  readonly term: number;
  readonly leader: string;
  readonly at: string;
  readonly established: boolean;
  readonly cause: string;
  /** Whether this term bootstrapped the cluster. */
  readonly founding: boolean | null;
  /** Start of the election. Null, like the fields of `phases`, if the coordinator did not report it. */
  readonly started_unix_ms: number | null;
  readonly phases: {
    readonly detect_ms: number | null;
    readonly recruit_ms: number | null;
    readonly promote_ms: number;
    readonly establish_ms: number;
  } | null;
  readonly changes: readonly { readonly at: string; readonly state: string; readonly cause: string }[];
}

export interface LeaderPeriod extends Span {
  readonly leader: string;
}

export interface Outage extends Span {
  readonly reason: "no_leader" | "commits_blocked";
}

export interface TimelineEvent {
  readonly atMs: number;
  /** `request` is a leader change requested by an operator. */
  readonly kind: "bootstrap" | "failover" | "request" | "ruleset";
  readonly description: string;
}

export interface LeadershipTimeline {
  readonly span: Span;
  /** All three lists are sorted oldest first. */
  readonly leaderPeriods: readonly LeaderPeriod[];
  readonly outages: readonly Outage[];
  readonly events: readonly TimelineEvent[];
}

export interface TimelineSources {
  readonly span: Span;
  /** Oldest first. */
  readonly terms: readonly ReportedTerm[];
  /** Oldest first. Empty if no sidecar provided samples. */
  readonly samples: readonly StatusSample[];
}

/**
 * Minimum length of the time axis. The axis shrinks to the cluster's age, so that a new cluster is not drawn as a dot.
 */
const MIN_SPAN_MS = 60_000;

/** The last `longestMs`, or the time since `firstMs` if that is shorter. */
export function recentSpan(toMs: number, longestMs: number, firstMs: number | undefined): Span {
  return { fromMs: Math.max(toMs - longestMs, Math.min(firstMs ?? toMs, toMs - MIN_SPAN_MS)), toMs };
}

/**
 * The time of the oldest data, if any. A witness has no terms, and neither has a node that cannot query PostgreSQL yet.
 */
export function earliestMs([term]: readonly ReportedTerm[], [sample]: readonly StatusSample[]): number | undefined {
  return term === undefined ? sample?.at_ms : Math.min(Date.parse(term.at), sample?.at_ms ?? Number.POSITIVE_INFINITY);
}

/** A sample is valid until the next one, but at most this long, because the sidecar may have been down in between. */
export const SAMPLE_VALID_MS = 25_000;

export function buildTimeline({ span, terms, samples }: TimelineSources): LeadershipTimeline {
  const leaderPeriods = extendWithSamples(leaderPeriodsOf(terms, span.toMs), samples, span.toMs);
  const between = leaderPeriods.flatMap((period, i): Outage[] => {
    const next = leaderPeriods[i + 1];
    return next === undefined || next.fromMs <= period.toMs
      ? []
      : [{ fromMs: period.toMs, toMs: next.fromMs, reason: "no_leader" }];
  });
  const last = leaderPeriods.at(-1);
  const now = last === undefined || last.toMs >= span.toMs ? [] : [{ fromMs: last.toMs, toMs: span.toMs }];
  const outages = [...between, ...now.map((out): Outage => ({ ...out, reason: "no_leader" })), ...waits(samples, span)];
  const inView = (range: Span) => range.toMs > span.fromMs && range.fromMs < span.toMs;
  return {
    span,
    leaderPeriods: leaderPeriods.filter(inView),
    outages: outages.filter(inView).sort((a, b) => a.fromMs - b.fromMs),
    events: terms
      .flatMap(eventsOf)
      .filter(({ atMs }) => atMs >= span.fromMs && atMs <= span.toMs)
      .sort((a, b) => a.atMs - b.atMs),
  };
}

/**
 * The leader change that began a term: from the first suspicion until a quorum had flushed the new leader's first
 * record.
 */
function leaderChangeSpan({ at, started_unix_ms: startedMs, phases }: ReportedTerm): Span {
  const termStart = Date.parse(at);
  if (startedMs === null || phases === null) return { fromMs: termStart, toMs: termStart };
  const { detect_ms, recruit_ms, promote_ms, establish_ms } = phases;
  return {
    fromMs: startedMs - (detect_ms ?? 0),
    toMs: startedMs + (recruit_ms ?? 0) + promote_ms + establish_ms,
  };
}

function leaderPeriodsOf(terms: readonly ReportedTerm[], nowMs: number): LeaderPeriod[] {
  const changes = terms.map(leaderChangeSpan);
  return terms.map(({ leader }, i) => {
    const fromMs = changes[i]?.toMs ?? nowMs;
    return { leader, fromMs, toMs: Math.max(fromMs, changes[i + 1]?.fromMs ?? nowMs) };
  });
}

/**
 * Extends the history with samples. The history does not record when the last leader stopped leading, and lacks any
 * newer leader whose record has not been read yet.
 */
function extendWithSamples(
  leaderPeriods: readonly LeaderPeriod[],
  samples: readonly StatusSample[],
  nowMs: number,
): readonly LeaderPeriod[] {
  const last = leaderPeriods.at(-1);
  const newer = samples.filter(({ at_ms: atMs }) => last === undefined || atMs > last.fromMs);
  const changed = newer.findIndex(({ leader }) => leader !== last?.leader);
  const first = newer[changed];
  if (first === undefined) return leaderPeriods;
  const ended = last === undefined ? [] : [...leaderPeriods.slice(0, -1), { ...last, toMs: first.at_ms }];
  const sampled = newer.slice(changed).flatMap(({ leader, at_ms: fromMs }, i, all): LeaderPeriod[] => {
    const toMs = all[i + 1]?.at_ms ?? nowMs;
    return leader === null ? [] : [{ leader, fromMs, toMs }];
  });
  return [...ended, ...mergeAdjacent(sampled)];
}

/** Merges adjacent periods with the same leader. */
function mergeAdjacent(leaderPeriods: readonly LeaderPeriod[]): readonly LeaderPeriod[] {
  const merged: LeaderPeriod[] = [];
  for (const period of leaderPeriods) {
    const before = merged.at(-1);
    if (before?.leader === period.leader && before.toMs === period.fromMs)
      merged[merged.length - 1] = { ...before, toMs: period.toMs };
    else merged.push(period);
  }
  return merged;
}

function waits(samples: readonly StatusSample[], { toMs: nowMs }: Span): readonly Outage[] {
  const merged: Outage[] = [];
  samples.forEach(({ waits: isBlocked, leader, at_ms: fromMs }, i) => {
    if (!isBlocked || leader === null) return;
    const toMs = Math.min(samples[i + 1]?.at_ms ?? nowMs, fromMs + SAMPLE_VALID_MS);
    const before = merged.at(-1);
    if (before?.toMs === fromMs) merged[merged.length - 1] = { ...before, toMs };
    else merged.push({ fromMs, toMs, reason: "commits_blocked" });
  });
  return merged;
}

function eventsOf({ at, term, leader, cause, founding, changes }: ReportedTerm): readonly TimelineEvent[] {
  const reason = operatorReason(cause);
  const kind = founding === true ? "bootstrap" : reason === null ? "failover" : "request";
  // A bootstrap with an operator's reason is an adoption, which the core treats as a failover.
  const detail = founding === true && reason !== null ? `adopted: ${reason}` : cause;
  const termStart: TimelineEvent = {
    atMs: Date.parse(at),
    kind,
    description: `${leader} became leader in term ${term}: ${detail}`,
  };
  const decided = changes.filter(({ state }) => state === "decided");
  return [
    termStart,
    ...decided.map(
      (change): TimelineEvent => ({ atMs: Date.parse(change.at), kind: "ruleset", description: change.cause }),
    ),
  ];
}
