/** Arranges the terms and write outages of `quorate history` on a time axis. */
import { operatorReason } from "../../core/messages/admin_requests.js";
import type { ReportedOutage } from "../../core/status/outages.js";
import type { StatusSample } from "../../core/status/recent_samples.js";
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
  readonly changes: readonly { readonly at: string; readonly state: string; readonly cause: string }[];
}

export interface LeaderPeriod extends Span {
  readonly leader: string;
}

/** An outage of unknown duration is drawn as a line at its end. */
export interface Outage extends Span, ReportedOutage {}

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
  readonly outages: readonly ReportedOutage[];
}

/**
 * Minimum length of the time axis. The axis shrinks to the cluster's age, so that a new cluster is not drawn as a dot.
 */
const MIN_SPAN_MS = 60_000;

/** The last `longestMs`, or the time since `firstMs` if that is shorter. */
export function recentSpan(toMs: number, longestMs: number, firstMs: number | undefined): Span {
  return { fromMs: Math.max(toMs - longestMs, Math.min(firstMs ?? toMs, toMs - MIN_SPAN_MS)), toMs };
}

/** The time of the oldest data, if any. */
export function earliestMs([term]: readonly ReportedTerm[], [sample]: readonly StatusSample[]): number | undefined {
  return term === undefined ? sample?.at_ms : Math.min(Date.parse(term.at), sample?.at_ms ?? Number.POSITIVE_INFINITY);
}

/** Bounds the size of the page in a cluster with constant elections. */
const ITEMS_MAX = 300;

/** Whatever is later than the span, by the clock of another node, is kept, and drawn at the end of the axis. */
export function buildTimeline({ span, terms, outages: reported }: TimelineSources): LeadershipTimeline {
  const inView = ({ toMs }: Span) => toMs > span.fromMs;
  const outages = reported
    .map((outage) => {
      const toMs = outage.to_unix_ms ?? Math.max(span.toMs, outage.from_unix_ms ?? 0);
      return { ...outage, fromMs: outage.from_unix_ms ?? toMs, toMs };
    })
    .filter(inView)
    .slice(-ITEMS_MAX);
  const changes = outages.filter(({ reason }) => reason === "no_leader");
  const recent = terms.slice(-ITEMS_MAX);
  const leaderPeriods = recent.map(({ leader, term, at }, i) => {
    const next = recent[i + 1];
    const endMs = changes.find((outage) => outage.term === null || outage.term > term)?.fromMs ?? span.toMs;
    const fromMs = changes.find((outage) => outage.term === term)?.toMs ?? Date.parse(at);
    return { leader, fromMs, toMs: next === undefined ? endMs : Math.min(endMs, Date.parse(next.at)) };
  });
  return {
    span,
    // A term that lies within an outage never served.
    leaderPeriods: leaderPeriods.filter((period) => inView(period) && period.toMs >= period.fromMs),
    outages,
    events: recent
      .flatMap(eventsOf)
      .filter(({ atMs }) => atMs >= span.fromMs)
      .sort((a, b) => a.atMs - b.atMs),
  };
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
