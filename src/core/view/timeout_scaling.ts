import type { NodeStatus } from "../messages/nodes.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { isUnresponsiveFor } from "../state/clock.js";
import type { Peer, State } from "../state/state.js";
import type { Term } from "../wal/position.js";

/** The term before the first leader. */
const TERM_BEFORE_FIRST: Term = 1n;
const BACKOFF_BASE = 4;
const BACKOFF_EXPONENT_MAX = 2;

/**
 * The factor by which this node extends its timeouts for busy peers. A term without an established leader shows that a
 * start, promotion or reply takes longer than the timings allow, and another election would only abort and restart that
 * work. Leases are never extended.
 */
export function timeoutFactor(state: State): number {
  return backoffFactor(failedTerms(state) - 1);
}

/** The factor for the delay before an election, where the current term counts as failed too. */
export function electionDelayFactor(state: State): number {
  return backoffFactor(failedTerms(state));
}

/** Whether enough consecutive terms have failed to indicate a persistent fault. */
export function electionsKeepFailing(state: State): boolean {
  return failedTerms(state) >= BACKOFF_EXPONENT_MAX;
}

function backoffFactor(terms: number): number {
  return BACKOFF_BASE ** Math.min(BACKOFF_EXPONENT_MAX, Math.max(0, terms));
}

/**
 * How long a coordinator or candidate may be unresponsive, in ms. On a slow host its statuses are infrequent. A
 * disconnected node is more likely to be dead, so it gets less time.
 */
export function busyPeerTimeoutMs(state: State, peer: Peer | undefined): number {
  const factor = timeoutFactor(state);
  const { detectMs, heartbeatMs } = state.config.timings;
  // Its last status may already be a heartbeat interval old when first that node stalls, and then this one.
  return peer?.connected === true ? detectMs * factor + heartbeatMs : detectMs * Math.min(factor, BACKOFF_BASE);
}

export function mayBeBusy(state: State, peer: Peer | undefined): peer is Peer & { readonly status: NodeStatus } {
  return peer?.status != null && !isUnresponsiveFor(state, peer, busyPeerTimeoutMs(state, peer));
}

/** Whether a coordinator is waiting for this node's final position, replay or catch-up. */
export function isAwaited({ volatile: { pending, catchUp, postgres } }: Pick<State, "volatile">): boolean {
  const isReplaying = pending !== null && postgres.finalPosition?.replayLsn != null;
  return (pending?.calls.length ?? 0) > 0 || isReplaying || catchUp !== null;
}

/**
 * The number of terms from the last one with an established leader to this node's promise, including the current term.
 */
function failedTerms({ durable, volatile }: State): number {
  const lastEstablished = effectiveRulesetsOf(volatile.postgres.rulesets)?.decidedNumber.term ?? TERM_BEFORE_FIRST;
  return Number(durable.promise.term - lastEstablished);
}
