/** Which nodes can relay WAL or be relayed, and which currently are (design/regions.md#relays). */

import { lookUp } from "../lookup.js";
import type { RelayAssignment, RelayStatus } from "../messages/relays.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { regionOf } from "../ruleset/regions.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import { switchPoint } from "../wal/history.js";
import { isFresh } from "./peers.js";
import { hasVote } from "./self.js";

/** Whether this node has a region: as a member in its newest ruleset, or else in its configuration. */
export function hasRegion({ config, volatile }: State): boolean {
  const newest = effectiveRulesetsOf(volatile.postgres.rulesets)?.newest;
  const member = newest === undefined ? undefined : memberOf(newest, config.self);
  return regionOf(member ?? config.initial.nodes.find(({ id }) => id === config.self)) !== null;
}

/**
 * Whether PostgreSQL has replayed WAL of the followed term and can run a walreceiver. Both ends of a relayed connection
 * need this, so no timeline switch passes through a relay.
 */
function isOnLeadersTimeline(state: State): boolean {
  const { following, postgres } = state.volatile;
  if (following?.ready == null || state.config.witness === true) return false;
  if (postgres.process !== "running" || postgres.delay !== "none" || postgres.relay.isInterim) return false;
  const timelineStart = switchPoint(following.ready.history) ?? 0n;
  return postgres.position.timeline === following.term && (postgres.replayLsn ?? 0n) > timelineStart;
}

export function canRelay(state: State): boolean {
  const { following, postgres } = state.volatile;
  const { receiver, streaming } = postgres;
  const isDirect = streaming && receiver?.term === following?.term && receiver?.relay === undefined;
  return isDirect && postgres.relay.serveAtMs === null && isOnLeadersTimeline(state) && hasRegion(state);
}

/** A non-voter streams directly, so that no other instance of it can use its slot on the leader. */
export function acceptsRelay(state: State): boolean {
  const { relay, receiver } = state.volatile.postgres;
  // A sidecar that has just reattached to a relayed server has not polled it yet.
  const isOnTimeline = receiver?.relay !== undefined || isOnLeadersTimeline(state);
  return !relay.synchronizesSlots && relay.retryAtMs === null && isOnTimeline && hasRegion(state) && hasVote(state);
}

/** The assignments in the leader's last status. They remain valid while only this node cannot reach the leader. */
export function assignmentsOfLeader({ volatile }: State): readonly RelayAssignment[] {
  const { following, peers } = volatile;
  const status = following === null ? null : lookUp(peers, following.leader)?.status;
  return status?.role === "leader" && status.term === following?.term ? (status.relays ?? []) : [];
}

/** The relay that is assigned to this node, if it is streaming in the same term and has a slot for this node. */
export function usableRelay(state: State): NodeId | undefined {
  const { self } = state.config;
  const relay = assignmentsOfLeader(state).find(({ node }) => node === self)?.relay;
  const peer = relay === undefined ? undefined : lookUp(state.volatile.peers, relay);
  if (!isFresh(state, peer) || !acceptsRelay(state)) return undefined;
  const { term, canRelay: isForwarding, relaying } = peer.status;
  const isReady = term === state.volatile.following?.term && isForwarding === true && relaying?.includes(self) === true;
  return isReady ? relay : undefined;
}

/** The leader, if this node streams from a relay; otherwise null. */
export function leaderBehindRelay({ volatile: { postgres } }: State): NodeId | null {
  return postgres.receiver?.relay === undefined ? null : postgres.receiver.leader;
}

/** The nodes that this leader has assigned to a relay, and that report that they are streaming. */
export function relayedFollowers(state: State): NodeId[] {
  const { leading, peers } = state.volatile;
  return (leading?.relays ?? []).flatMap(({ node }) => {
    const peer = lookUp(peers, node);
    return isFresh(state, peer) && peer.status.streaming ? [node] : [];
  });
}

/** Whether a node's relay was withdrawn so recently that the node may still be connecting to this leader. */
export function isRecalled({ recalled, senders }: Leading, id: NodeId): boolean {
  return recalled.some(({ node }) => node === id) && lookUp(senders, id) === undefined;
}

/** How long a node gets to return from its relay to the leader, and the minimum time that it then stays, in ms. */
export function recallMs({ config }: Pick<State, "config">): number {
  return config.timings.detectMs * 3;
}

export function relayStatusOf(state: State): RelayStatus {
  const { leading, postgres } = state.volatile;
  const status: { -readonly [K in keyof RelayStatus]: RelayStatus[K] } = {};
  if (postgres.receiver?.relay !== undefined) status.upstream = postgres.receiver.relay;
  if (leading !== null && leading.relays.length > 0) status.relays = leading.relays;
  if (acceptsRelay(state)) status.acceptsRelay = true;
  if (!canRelay(state)) return status;
  status.canRelay = true;
  const { served } = postgres.relay;
  if (served !== null && served.length > 0) status.relaying = served;
  return status;
}
