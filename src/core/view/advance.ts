/**
 * The one rule for slow work (design/detection.md#slow-work): an election or a new leader is abandoned only
 * when the nodes that it waits for have stopped advancing. Another term would restart their work, and be no faster.
 */

import { establishWithinMs } from "../lease_bounds.js";
import { lookUp } from "../lookup.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/node_names.js";
import type { State } from "../state/state.js";
import type { Term } from "../wal/position.js";
import { membersWithStatus, newestTrustedRulesets } from "./membership.js";
import { mayBeBusy, timeoutFactor } from "./timeout_scaling.js";

/** The last time that one of these nodes advanced; 0 if none has. */
export function lastAdvanceMs({ volatile }: Pick<State, "volatile">, nodes: readonly NodeId[]): number {
  return Math.max(0, ...nodes.map((id) => lookUp(volatile.advanced, id)?.lastAdvanceMs ?? 0));
}

/** This node, and the members that have promised this term. */
export function nodesInTerm(state: State, term: Term): readonly NodeId[] {
  const others = membersWithStatus(state).flatMap(([id, { status }]) => (status.promise === term ? [id] : []));
  return state.durable.promise.term === term ? [state.config.self, ...others] : others;
}

/**
 * The nodes whose work keeps a term without an established leader going: its leader, this node, and the followers that
 * any leader would need. Other followers do not count, because a quorum without them would finish sooner.
 */
export function nodesAwaitedBy(state: State, leader: NodeId, term: Term): readonly NodeId[] {
  const awaited = new Set([leader, state.config.self]);
  const rulesets = newestTrustedRulesets(state)?.effectiveRulesets ?? [];
  const inTerm = nodesInTerm(state, term);
  const reachable = membersWithStatus(state).flatMap(([id, peer]) => (mayBeBusy(state, peer) ? [id] : []));
  for (const id of reachable.sort((a, b) => lastAdvanceMs(state, [a]) - lastAdvanceMs(state, [b]))) {
    if (rulesets.length === 0 || [...awaited].some((candidate) => satisfiedAll(rulesets, candidate, awaited))) break;
    awaited.add(id);
  }
  return [leader, state.config.self, ...inTerm.filter((id) => awaited.has(id))];
}

export interface Wait {
  readonly sinceMs: number;
  readonly nodes: readonly NodeId[];
  /** How long after `sinceMs` the leases of earlier leaders expire. */
  readonly leasesMs?: number;
  readonly isBootstrap?: boolean;
}

/** When this wait is abandoned unless one of its nodes advances. After a failed term, the next one gets longer. */
export function overdueAtMs(state: State, { sinceMs, nodes, leasesMs = 0, isBootstrap = false }: Wait): number {
  const { timings } = state.config;
  const limitMs = (isBootstrap ? timings.bootstrapMs : timings.establishMs) * timeoutFactor(state);
  // It takes two polls to observe that a position has grown.
  const idleMs = Math.max(limitMs, 2 * timings.observeIdleMs);
  const advancedMs = Math.max(sinceMs, lastAdvanceMs(state, nodes));
  return Math.max(advancedMs + idleMs, sinceMs + establishWithinMs(timings, leasesMs));
}

/**
 * Whether a quorum has flushed new WAL of this leader recently, and certainly after `sinceMs`. This uses the followers'
 * statuses, because a busy primary may be slow to answer its own sidecar.
 */
export function isCommitting(state: State, sinceMs: number): boolean {
  const { leading, advanced, nowMs } = state.volatile;
  if (leading === null || leading.suspension !== null) return false;
  const { observeIdleMs, heartbeatMs, stallMs } = state.config.timings;
  // A position is reported after the follower's next poll, with its next heartbeat.
  const afterMs = Math.max(nowMs - stallMs, sinceMs + observeIdleMs + heartbeatMs);
  const flushing = nodesInTerm(state, leading.term).filter((id) => (lookUp(advanced, id)?.flushMs ?? 0) > afterMs);
  const { self } = state.config;
  const rulesets = withLiveIncarnations(leading.effectiveRulesets, leading.liveIncarnations);
  return flushing.length > 0 && satisfiedAll(rulesets, self, new Set([self, ...flushing]));
}
