import type { Term } from "../log/position.js";
import type { NodeStatus } from "../messages/nodes.js";
import { inForce } from "../ruleset/in_force.js";
import { isSilentFor } from "../state/clock.js";
import type { Peer, State } from "../state/state.js";

/** Before the first leader. */
const TERM_BEFORE_ALL: Term = 1n;
const LONGER_EACH_TIME = 4;
const TIMES_MAX = 2;

/**
 * How many times as long as usual this node waits for others that are at work. A term that no leader came out of shows that
 * a start, a promotion or an answer takes longer here than the timings allow for. Another election would end that very work,
 * and begin it anew. Leases are never longer for it.
 */
export function patience(state: State): number {
  return longerAfter(termsInVain(state) - 1);
}

/** The same for the pause before an election: the last term is then in vain as well. */
export function patienceBefore(state: State): number {
  return longerAfter(termsInVain(state));
}

/** Whether it was not chance that no leader came out of the last terms. */
export function failsAgainAndAgain(state: State): boolean {
  return termsInVain(state) >= TIMES_MAX;
}

function longerAfter(terms: number): number {
  return LONGER_EACH_TIME ** Math.min(TIMES_MAX, Math.max(0, terms));
}

/**
 * How long a node that coordinates or is promoted may be silent, in ms: on a slow machine it is heard rarely meanwhile. One
 * whose connection has ended is more probably dead.
 */
export function silenceBorneMs(state: State, peer: Peer | undefined): number {
  const times = patience(state);
  return state.config.timings.detectMs * (peer?.connected === true ? times : Math.min(times, LONGER_EACH_TIME));
}

export function mayBeAtWork(state: State, peer: Peer | undefined): peer is Peer & { readonly status: NodeStatus } {
  return peer?.status != null && !isSilentFor(state, peer, silenceBorneMs(state, peer));
}

/** Whether a coordinator waits for this node: for its final position, its replay, or the end of its catch-up. */
export function isAwaited({ volatile: { pending, catchUp, postgres } }: Pick<State, "volatile">): boolean {
  const isReplaying = pending !== null && postgres.finalPosition?.replayLsn != null;
  return (pending?.calls.length ?? 0) > 0 || isReplaying || catchUp !== null;
}

/** Terms that this node has promised since the last one with an established leader. The one under way is among them. */
function termsInVain({ durable, volatile }: State): number {
  const led = inForce(volatile.postgres.rulesets)?.decidedNumber.term ?? TERM_BEFORE_ALL;
  return Number(durable.promise.term - led);
}
