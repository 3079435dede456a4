/**
 * Reconstructs leaders and write outages over time from the leadership history and a sidecar's recent status samples.
 */
import { operatorReason } from "../core/messages/operators.js";
import type { Sight } from "../core/status/lately.js";
import type { Span } from "./markup.js";

/** The subset of a term in `quorate history -o json` that the timeline needs. */
export interface TermTold {
  readonly term: number;
  readonly leader: string;
  readonly at: string;
  readonly established: boolean;
  readonly cause: string;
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

export interface Reign extends Span {
  readonly leader: string;
}

export interface Outage extends Span {
  readonly why: "no_leader" | "commits_blocked";
}

export interface PastEvent {
  readonly atMs: number;
  /** `order` is a leader change requested by an operator. */
  readonly kind: "founded" | "failover" | "order" | "rules";
  readonly says: string;
}

export interface Past {
  readonly span: Span;
  /** All three lists are sorted oldest first. */
  readonly reigns: readonly Reign[];
  readonly outages: readonly Outage[];
  readonly events: readonly PastEvent[];
}

export interface Sources {
  readonly span: Span;
  /** Oldest first. */
  readonly terms: readonly TermTold[];
  /** Oldest first. Empty if no sidecar provided samples. */
  readonly sights: readonly Sight[];
}

/**
 * Minimum length of the time axis. The axis shrinks to the cluster's age, so that a new cluster is not drawn as a dot.
 */
const SHORTEST_MS = 60_000;

/** The last `longestMs`, or the time since `firstMs` if that is shorter. */
export function lastPart(toMs: number, longestMs: number, firstMs: number | undefined): Span {
  return { fromMs: Math.max(toMs - longestMs, Math.min(firstMs ?? toMs, toMs - SHORTEST_MS)), toMs };
}

/** The time of the oldest data, if any. A witness has no terms, and neither has a node that cannot query PostgreSQL yet. */
export function earliestMs([term]: readonly TermTold[], [sight]: readonly Sight[]): number | undefined {
  return term === undefined ? sight?.at_ms : Math.min(Date.parse(term.at), sight?.at_ms ?? Number.POSITIVE_INFINITY);
}

/** A sample is valid until the next one, but at most this long, because the sidecar may have been down in between. */
export const SIGHT_LASTS_MS = 25_000;

export function pastOf({ span, terms, sights }: Sources): Past {
  const reigns = withSights(reignsOf(terms, span.toMs), sights, span.toMs);
  const between = reigns.flatMap((reign, i): Outage[] => {
    const next = reigns[i + 1];
    return next === undefined || next.fromMs <= reign.toMs
      ? []
      : [{ fromMs: reign.toMs, toMs: next.fromMs, why: "no_leader" }];
  });
  const last = reigns.at(-1);
  const now = last === undefined || last.toMs >= span.toMs ? [] : [{ fromMs: last.toMs, toMs: span.toMs }];
  const outages = [...between, ...now.map((out): Outage => ({ ...out, why: "no_leader" })), ...waits(sights, span)];
  const inView = (one: Span) => one.toMs > span.fromMs && one.fromMs < span.toMs;
  return {
    span,
    reigns: reigns.filter(inView),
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
function changeTo({ at, started_unix_ms: startedMs, phases }: TermTold): Span {
  const begun = Date.parse(at);
  if (startedMs === null || phases === null) return { fromMs: begun, toMs: begun };
  const { detect_ms, recruit_ms, promote_ms, establish_ms } = phases;
  return {
    fromMs: startedMs - (detect_ms ?? 0),
    toMs: startedMs + (recruit_ms ?? 0) + promote_ms + establish_ms,
  };
}

function reignsOf(terms: readonly TermTold[], nowMs: number): Reign[] {
  const changes = terms.map(changeTo);
  return terms.map(({ leader }, i) => {
    const fromMs = changes[i]?.toMs ?? nowMs;
    return { leader, fromMs, toMs: Math.max(fromMs, changes[i + 1]?.fromMs ?? nowMs) };
  });
}

/**
 * Extends the history with samples. The history does not record when the last leader stopped leading, and lacks any
 * newer leader whose record has not been read yet.
 */
function withSights(reigns: readonly Reign[], sights: readonly Sight[], nowMs: number): readonly Reign[] {
  const last = reigns.at(-1);
  const newer = sights.filter(({ at_ms: atMs }) => last === undefined || atMs > last.fromMs);
  const changed = newer.findIndex(({ leader }) => leader !== last?.leader);
  const first = newer[changed];
  if (first === undefined) return reigns;
  const ended = last === undefined ? [] : [...reigns.slice(0, -1), { ...last, toMs: first.at_ms }];
  const seen = newer.slice(changed).flatMap(({ leader, at_ms: fromMs }, i, all): Reign[] => {
    const toMs = all[i + 1]?.at_ms ?? nowMs;
    return leader === null ? [] : [{ leader, fromMs, toMs }];
  });
  return [...ended, ...joined(seen)];
}

/** Merges adjacent periods with the same leader. */
function joined(reigns: readonly Reign[]): readonly Reign[] {
  const whole: Reign[] = [];
  for (const reign of reigns) {
    const before = whole.at(-1);
    if (before?.leader === reign.leader && before.toMs === reign.fromMs)
      whole[whole.length - 1] = { ...before, toMs: reign.toMs };
    else whole.push(reign);
  }
  return whole;
}

function waits(sights: readonly Sight[], { toMs: nowMs }: Span): readonly Outage[] {
  const whole: Outage[] = [];
  sights.forEach(({ waits: isOut, leader, at_ms: fromMs }, i) => {
    if (!isOut || leader === null) return;
    const toMs = Math.min(sights[i + 1]?.at_ms ?? nowMs, fromMs + SIGHT_LASTS_MS);
    const before = whole.at(-1);
    if (before?.toMs === fromMs) whole[whole.length - 1] = { ...before, toMs };
    else whole.push({ fromMs, toMs, why: "commits_blocked" });
  });
  return whole;
}

function eventsOf({ at, term, leader, cause, founding, changes }: TermTold): readonly PastEvent[] {
  const reason = operatorReason(cause);
  const kind = founding === true ? "founded" : reason === null ? "failover" : "order";
  // A bootstrap with an operator's reason is an adoption, which the core treats as a failover.
  const why = founding === true && reason !== null ? `adopted: ${reason}` : cause;
  const begun: PastEvent = { atMs: Date.parse(at), kind, says: `${leader} became leader in term ${term}: ${why}` };
  const decided = changes.filter(({ state }) => state === "decided");
  return [
    begun,
    ...decided.map((change): PastEvent => ({ atMs: Date.parse(change.at), kind: "rules", says: change.cause })),
  ];
}
