import type { Term } from "../log/position.js";
import type { NodeStatus } from "../messages/nodes.js";
import { inForce } from "../ruleset/in_force.js";
import { isSilentFor } from "../state/clock.js";
import type { Peer, State } from "../state/state.js";

/** The term before the first leader. */
const TERM_BEFORE_ALL: Term = 1n;
const LONGER_EACH_TIME = 4;
const TIMES_MAX = 2;

/**
 * The factor by which this node extends its timeouts for busy peers. A term without an established leader shows that a
 * start, promotion or reply takes longer than the timings allow, and another election would only abort and restart that
 * work. Leases are never extended.
 */
export function patience(state: State): number {
  return longerAfter(termsInVain(state) - 1);
}

/** The factor for the delay before an election, where the current term counts as failed too. */
export function patienceBefore(state: State): number {
  return longerAfter(termsInVain(state));
}

/** Whether enough consecutive terms have failed to indicate a persistent fault. */
export function failsAgainAndAgain(state: State): boolean {
  return termsInVain(state) >= TIMES_MAX;
}

function longerAfter(terms: number): number {
  return LONGER_EACH_TIME ** Math.min(TIMES_MAX, Math.max(0, terms));
}

/**
 * How long a coordinator or candidate may be unresponsive, in ms. On a slow host its statuses are infrequent. A
 * disconnected node is more likely to be dead, so it gets less time.
 */
export function silenceBorneMs(state: State, peer: Peer | undefined): number {
  const times = patience(state);
  return state.config.timings.detectMs * (peer?.connected === true ? times : Math.min(times, LONGER_EACH_TIME));
}

export function mayBeAtWork(state: State, peer: Peer | undefined): peer is Peer & { readonly status: NodeStatus } {
  return peer?.status != null && !isSilentFor(state, peer, silenceBorneMs(state, peer));
}

/** Whether a coordinator is waiting for this node's final position, replay or catch-up. */
export function isAwaited({ volatile: { pending, catchUp, postgres } }: Pick<State, "volatile">): boolean {
  const isReplaying = pending !== null && postgres.finalPosition?.replayLsn != null;
  return (pending?.calls.length ?? 0) > 0 || isReplaying || catchUp !== null;
}

/**
 * The number of terms from the last one with an established leader to this node's promise, including the current term.
 */
function termsInVain({ durable, volatile }: State): number {
  const led = inForce(volatile.postgres.rulesets)?.decidedNumber.term ?? TERM_BEFORE_ALL;
  return Number(durable.promise.term - led);
}
