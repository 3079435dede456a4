/**
 * Missing heartbeats are no evidence against a leader while this node is itself cut off or stalled, or while only the
 * leader's sidecar is silent (design/detection.md#transient-faults). All delays are bounded.
 */

import { lookUp } from "../lookup.js";
import type { Event } from "../messages/events.js";
import { revokes } from "../quorum/sufficiency.js";
import type { NodeId } from "../ruleset/node_names.js";
import { hasPassed, lastContactMsOf } from "../state/clock.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { type KnownLeader, knownLeader } from "../view/leaders.js";
import { membersWithStatus, newestTrustedRulesets } from "../view/membership.js";
import { isOtherSidecar, lastSupervisionMs } from "../view/supervision.js";
import { isHiddenFromClients, walContactMs } from "../view/unsupervised.js";

/** Restarts the heartbeat timeout if this event ends a stall or an isolation. Runs before the event is recorded. */
export function trackOwnContact(ctx: StepContext, before: State, event: Event): void {
  const { heartbeatMs, suspendLimitMs } = ctx.config.timings;
  if (suspendLimitMs === 0) return;
  // Steps and statuses occur at least once per heartbeat interval.
  const silentMs = 2 * heartbeatMs;
  const wasSilent = (id: NodeId) => hasPassed(ctx, lastContactMsOf(before.volatile, id), silentMs);
  const endsIsolation =
    event.kind === "peer_status" && wasSilent(event.peer) && wasCutOff(before, event.peer, wasSilent);
  const known = endsIsolation || hasPassed(ctx, ctx.lastStepMs, silentMs) ? knownLeader(before) : null;
  if (known === null) return;
  const { reconnected } = ctx.volatile;
  const isRepeated = reconnected !== null && reconnected.firstMs > lastContactMsOf(before.volatile, known.leader);
  const firstMs = isRepeated ? reconnected.firstMs : ctx.nowMs;
  // A node whose contact keeps failing must still suspect a dead leader.
  if (!hasPassed(ctx, firstMs, suspendLimitMs)) ctx.set({ reconnected: { firstMs, lastMs: ctx.nowMs } });
}

/** Whether the silent members, which include `peer`, could have had a quorum among themselves. */
function wasCutOff(state: State, peer: NodeId, wasSilent: (id: NodeId) => boolean): boolean {
  const members = membersWithStatus(state).map(([id]) => id);
  if (!members.includes(peer)) return false;
  const reached = new Set([state.config.self, ...members.filter((id) => !wasSilent(id))]);
  return newestTrustedRulesets(state)?.effectiveRulesets.some((ruleset) => !revokes(ruleset, reached)) === true;
}

export function onLeaderHostProbed(ctx: StepContext, node: NodeId, accepted: boolean): void {
  if (knownLeader(ctx.state())?.leader === node)
    ctx.set({ leaderHost: accepted ? { node, acceptedMs: ctx.nowMs } : null });
}

/** Until when the silence of this established leader raises no suspicion, in addition to the heartbeat timeout. */
export function excusedUntilMs(state: State, leader: NodeId): number {
  const { reconnected, leaderHost } = state.volatile;
  const { detectMs } = state.config.timings;
  const contactMs = Math.max(reconnected?.lastMs ?? -detectMs, walContactMs(state, leader) ?? -detectMs);
  const ownMs = contactMs + detectMs;
  if (leaderHost?.node !== leader || isHiddenFromClients(state, leader)) return ownMs;
  return Math.max(ownMs, Math.min(leaderHost.acceptedMs + detectMs, suspensionEndsMs(state, leader)));
}

/** When a leader whose sidecar has stopped working is fenced by its watchdog. */
function suspensionEndsMs(state: State, leader: NodeId): number {
  const { config, volatile } = state;
  const silentSinceMs = Math.max(lastStatusOrWalMs(state, leader), volatile.reconnected?.lastMs ?? 0);
  return silentSinceMs + config.timings.leaseMs + config.timings.suspendLimitMs;
}

function lastStatusOrWalMs(state: State, leader: NodeId): number {
  return walContactMs(state, leader) ?? lastSupervisionMs(state, leader);
}

/** After a restart of this sidecar, or once another has taken the leader's name, only its WAL may show that the leader is established. */
export function wasEstablished(state: State, { leader, term }: Pick<KnownLeader, "leader" | "term">): boolean {
  const status = lookUp(state.volatile.peers, leader)?.status;
  if (status == null || isOtherSidecar(state, leader)) return walContactMs(state, leader) !== null;
  return status.role === "leader" && status.term === term && status.established;
}

export interface HostProbe {
  readonly leader: NodeId;
  /** A connection attempt is due at this time, and then every `intervalMs` unless the state changes. */
  readonly fromMs: number;
  readonly intervalMs: number;
}

/**
 * When to connect to the leader's PostgreSQL port; null if the result would change nothing. The kernel accepts the
 * connection also for a suspended server, and a new connection is not delayed by the backoff of an old one.
 */
export function nextHostProbe(state: State): HostProbe | null {
  const { config, volatile } = state;
  const { suspendLimitMs, heartbeatMs, leaseRenewMs, detectMs } = config.timings;
  const leader = knownLeader(state)?.leader;
  if (suspendLimitMs === 0 || leader === undefined || leader === config.self) return null;
  if (!(lookUp(volatile.peers, leader)?.status?.established ?? walContactMs(state, leader) !== null)) return null;
  if (hasPassed(state, suspensionEndsMs(state, leader))) return null;
  const overdueMs = lastStatusOrWalMs(state, leader) + 2 * leaseRenewMs;
  // Each accepted connection stays in the listen queue of a suspended server.
  const repeatMs = volatile.leaderHost?.node === leader ? volatile.leaderHost.acceptedMs + heartbeatMs : 0;
  return { leader, fromMs: Math.max(overdueMs, repeatMs), intervalMs: detectMs / 20 };
}
