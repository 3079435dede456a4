/**
 * A follower's side of relaying (design/regions.md#relays): forwarding WAL to the nodes that the leader has
 * assigned, and changing between the leader and a relay.
 */

import { withHint } from "../failure.js";
import { lookUp } from "../lookup.js";
import type { Observation } from "../messages/postgres.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { sameFields, sameItems } from "../shallow_equal.js";
import { hasPassed } from "../state/clock.js";
import type { Receiver } from "../state/postgres.js";
import type { RelayState } from "../state/relay.js";
import type { StepContext } from "../state/step_context.js";
import { assignmentsOfLeader, canRelay, usableRelay } from "../view/relays.js";

/** With more replay lag, stopping replication would start the interim receiver, which connects to the leader. */
const REPLAY_LAG_BYTES = 8n << 20n;
/** The pause after a failed relay starts at 10 × `detect` and doubles up to this many times. */
const PAUSE_DOUBLINGS_MAX = 6;

export function updateRelayState(ctx: StepContext, change: Partial<RelayState>): void {
  const { relay } = ctx.postgres;
  if (!sameFields(relay, change)) ctx.setPostgres({ relay: { ...relay, ...change } });
}

export function observeRelay(ctx: StepContext, { isInterim, synchronizesSlots }: Observation): void {
  updateRelayState(ctx, { isInterim: isInterim === true, synchronizesSlots: synchronizesSlots === true });
}

function endOfPause(ctx: StepContext, earlierFailures: number): number {
  return ctx.nowMs + 10 * ctx.config.timings.detectMs * 2 ** Math.min(earlierFailures, PAUSE_DOUBLINGS_MAX);
}

/**
 * A failed operation stops replication, which disconnects all relayed nodes. A success does not reset the count, because
 * the slots may suffice for only some of the nodes.
 */
export function pauseRelaying(ctx: StepContext): void {
  const { slotFailures } = ctx.postgres.relay;
  updateRelayState(ctx, { slotFailures: slotFailures + 1, serveAtMs: endOfPause(ctx, slotFailures) });
}

/** Tracks whether the relay delivers WAL, and ends the pauses after failures. */
export function trackRelay(ctx: StepContext): void {
  const { receiver, relay, flushLsn } = ctx.postgres;
  if (relay.retryAtMs !== null && hasPassed(ctx, relay.retryAtMs)) updateRelayState(ctx, { retryAtMs: null });
  if (relay.serveAtMs !== null && hasPassed(ctx, relay.serveAtMs)) updateRelayState(ctx, { serveAtMs: null });
  if (receiver?.relay === undefined || flushLsn === null) return;
  const isBehind = (lookUp(ctx.volatile.peers, receiver.relay)?.status?.flushLsn ?? 0n) > flushLsn;
  const waiting = relay.waiting?.flushLsn === flushLsn ? relay.waiting : { flushLsn, sinceMs: ctx.nowMs };
  const hasWorked = hasPassed(ctx, receiver.streamsSinceMs ?? ctx.nowMs, ctx.config.timings.unservedMs);
  updateRelayState(ctx, { waiting: isBehind ? waiting : null, failures: hasWorked ? 0 : relay.failures });
}

/** Whether replication must stop, so that this node can connect to a relay or return to the leader. */
export function changesUpstream(ctx: StepContext): boolean {
  const { receiver, streaming, flushLsn, replayLsn } = ctx.postgres;
  if (receiver === null || receiver.term !== ctx.volatile.following?.term) return false;
  const relay = usableRelay(ctx.state());
  if (receiver.relay === undefined)
    return relay !== undefined && streaming && (flushLsn ?? 0n) <= (replayLsn ?? 0n) + REPLAY_LAG_BYTES;
  // After reattaching, the first statuses and the first poll are still on their way.
  if (streaming && relay === undefined && !hasPassed(ctx, ctx.volatile.startedMs, ctx.config.timings.detectMs))
    return false;
  const code = relay !== receiver.relay ? "unavailable" : relayFailure(ctx, receiver);
  if (code === null) return false;
  if (code !== "unavailable") {
    const { failures } = ctx.postgres.relay;
    updateRelayState(ctx, { failures: failures + 1, retryAtMs: endOfPause(ctx, failures) });
  }
  ctx.logEvent("info", "relay_left", `stopped streaming from relay ${receiver.relay}: ${REASONS[code]}`, {
    relay: receiver.relay,
    code,
  });
  return true;
}

const REASONS = {
  unavailable: "the relay is no longer assigned, reachable or streaming",
  not_streaming: withHint(
    "streaming does not start",
    "check the PostgreSQL logs of both nodes and the network between them",
    "open",
  ),
  stalled: "the relay has more WAL, but none arrives",
} as const;

function relayFailure(ctx: StepContext, { connectStartedMs }: Receiver): "not_streaming" | "stalled" | null {
  const { detectMs, stallMs } = ctx.config.timings;
  if (!ctx.postgres.streaming) return hasPassed(ctx, connectStartedMs, detectMs) ? "not_streaming" : null;
  return hasPassed(ctx, ctx.postgres.relay.waiting?.sinceMs ?? ctx.nowMs, stallMs) ? "stalled" : null;
}

/** Connects to the assigned relay if it is usable and this node already has WAL of the term. */
export function connectToRelay(ctx: StepContext): boolean {
  const { following } = ctx.volatile;
  const relay = usableRelay(ctx.state());
  if (following === null || relay === undefined) return false;
  const { leader, term } = following;
  ctx.operate({ kind: "follow", leader, term, begins: null, relay }, term);
  const receiver = { leader, term, relay, connectStartedMs: ctx.nowMs, streamsSinceMs: null };
  ctx.setPostgres({ finalPosition: null, receiver, streaming: false });
  updateRelayState(ctx, { waiting: null });
  ctx.logEvent("info", "relayed", `streaming the WAL of leader ${leader} from relay ${relay}`, {
    term: Number(term),
    relay,
  });
  return true;
}

/** Keeps a relay slot for exactly the nodes that the leader has assigned to this node. */
export function serveRelayed(ctx: StepContext): void {
  const { following, postgres, stopping } = ctx.volatile;
  if (following === null || stopping || postgres.op !== null || !canRelay(ctx.state())) return;
  // After a restart of this sidecar, the existing slots stay until the leader's assignments are known.
  if (lookUp(ctx.volatile.peers, following.leader)?.status == null) return;
  const assigned = assignmentsOfLeader(ctx.state()).filter(({ relay }) => relay === ctx.self);
  const nodes: readonly NodeId[] = assigned.map(({ node }) => node).sort();
  const { served } = postgres.relay;
  if (served !== null && sameItems(served, nodes)) return;
  updateRelayState(ctx, { mayHaveSlots: true });
  ctx.operate({ kind: "set_relayed", term: following.term, nodes }, following.term);
}
