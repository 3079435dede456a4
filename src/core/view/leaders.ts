/** The highest term, the known leader and its state, and which peers confirm a suspicion. */

import { TERM_LEAP_MAX, TERM_REAL_MAX } from "../limits.js";
import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { UnmanagedPostgres } from "../messages/unmanaged.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { isUnresponsiveFor, lastContactMsOf } from "../state/clock.js";
import { memoizeByState } from "../state/memoize.js";
import type { State, Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import type { Term } from "../wal/position.js";
import { TERM_FIRST, TERM_NONE } from "../wal/position.js";
import { mayLeadTerm, membersWithStatus } from "./membership.js";
import { isFresh } from "./peers.js";

/** The highest term of this node and the members. The next attempt uses this term plus 1. */
export function highestTerm(ctx: StepContext): Term {
  const { settled, shown } = reportedTerms(ctx);
  return max([settled, ...shown.filter((term) => term <= settled + TERM_LEAP_MAX)]);
}

/** The term of this node's next attempt. */
export function nextTerm(ctx: StepContext): Term {
  return max([highestTerm(ctx) + 1n, TERM_FIRST]);
}

/**
 * Whether a term is far above the others and reported by at most one node. Accepting such terms could exhaust them. A
 * node that was down refuses a valid term only briefly, until two members have reported it.
 */
export function isExcessiveTerm(ctx: StepContext, term: Term): boolean {
  return term > highestTerm(ctx) + TERM_LEAP_MAX;
}

/** Whether this node's next attempt would outbid a promise of this term. */
export function canOutbid(ctx: StepContext, term: Term): boolean {
  return term <= reportedTerms(ctx).settled + TERM_LEAP_MAX;
}

/**
 * `shown` is the highest term of each known member. `settled` is the highest term of this node, or reported by two
 * members.
 */
const computeReportedTerms = memoizeByState(
  (state: State): { readonly settled: Term; readonly shown: readonly Term[] } => {
    const { durable, volatile } = state;
    const { postgres } = volatile;
    const shown = membersWithStatus(state)
      .map(([, { status }]) =>
        max(
          [
            status.promise,
            status.ledUntil,
            status.position.timeline,
            ledTerm(status),
            highestUnmanagedTimeline(status.unmanaged),
          ].filter((t) => t <= TERM_REAL_MAX),
        ),
      )
      .sort((a, b) => (a < b ? 1 : a > b ? -1 : 0));
    const localTerms = [
      ...[durable.promise.term, durable.promotionStarted, postgres.position.timeline],
      highestUnmanagedTimeline(postgres.unmanaged),
    ];
    const activeTerms = [volatile.leading?.term ?? TERM_NONE, volatile.following?.term ?? TERM_NONE];
    return { settled: max([...localTerms, ...activeTerms, shown[1] ?? TERM_NONE]), shown };
  },
);

function reportedTerms(ctx: StepContext): ReturnType<typeof computeReportedTerms> {
  return computeReportedTerms(ctx.state());
}

/** The first leader's term must be higher than every timeline in the adopted data. */
function highestUnmanagedTimeline(unmanaged: UnmanagedPostgres | null | undefined): Term {
  return unmanaged?.highestTimeline ?? TERM_NONE;
}

function ledTerm({ role, term }: NodeStatus): Term {
  return role === "leader" ? term : TERM_NONE;
}

function max(terms: readonly Term[]): Term {
  return terms.reduce((highest, term) => (term > highest ? term : highest), TERM_NONE);
}

/** The leader of the highest known term. */
export interface KnownLeader {
  readonly leader: NodeId;
  readonly term: Term;
  /** When this node started to lead or follow in this term. For any other leader, the time of its last status. */
  readonly sinceMs: number;
}

export const knownLeader = memoizeByState((state: State): KnownLeader | null => {
  const { leading, following, peers } = state.volatile;
  let known: KnownLeader | null = null;
  const isLater = (term: Term) => known === null || term > known.term;
  if (leading !== null) known = { leader: state.config.self, term: leading.term, sinceMs: leading.startedMs };
  if (following !== null && isLater(following.term))
    known = { leader: following.leader, term: following.term, sinceMs: following.sinceMs };
  for (const id in peers) {
    const status = lookUp(peers, id)?.status;
    if (status?.role === "leader" && isLater(status.term) && mayLeadTerm(state, status, status.term))
      known = { leader: id, term: status.term, sinceMs: lastContactMsOf(state.volatile, id) };
  }
  return known;
});

/** Whether there is an active leader: this node, or a reachable node that reports that it is established. */
export function hasActiveLeader(state: State, known = knownLeader(state)): boolean {
  if (known === null) return false;
  if (known.leader === state.config.self) return true;
  const peer = lookUp(state.volatile.peers, known.leader);
  return (
    isFresh(state, peer) && peer.status.role === "leader" && peer.status.term === known.term && peer.status.established
  );
}

/**
 * Whether this node is waiting for the leader's sidecar to return from an announced restart
 * (design/leases.md#sidecar-restarts). It waits for the requested time, up to its own limit, and only while
 * WAL from that leader is streaming.
 */
export function isExpectedBack({ volatile, config }: State, known: Pick<KnownLeader, "leader" | "term">): boolean {
  const peer = lookUp(volatile.peers, known.leader);
  const { receiver, streaming } = volatile.postgres;
  if (peer?.status == null || peer.status.backWithinMs === 0 || peer.status.term !== known.term) return false;
  if (!streaming || receiver?.leader !== known.leader || receiver.term !== known.term) return false;
  return !isUnresponsiveFor({ volatile }, peer, Math.min(peer.status.backWithinMs, config.timings.backWithinMs));
}

/** The suspected term of a node that has no known leader: initdb's timeline, which never has one. */
const NO_LEADER_TERM: Term = 1n;

/** The suspicion that this node reports: the highest term whose leader it considers failed. */
export function suspectedTerm(state: State): Term {
  const { suspicion } = state.volatile;
  if (suspicion === null) return TERM_NONE;
  return suspicion.term > TERM_NONE ? suspicion.term : NO_LEADER_TERM;
}

/**
 * Whether another node's suspicion confirms this one: it suspects the same or a later leader, or has no known leader. A
 * node that can reach its leader confirms no suspicion.
 */
export function corroborates(suspects: Term, suspicion: Suspicion): boolean {
  if (suspects === TERM_NONE) return false;
  return suspects === NO_LEADER_TERM || suspects >= suspicion.term;
}
