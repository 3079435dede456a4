/**
 * The failure detector derives a suspicion from the statuses received and their timing
 * (design/detection.md#failure-detection).
 *
 * First-hand evidence needs no confirmation: the leader's own sidecar reports that it has stepped down. Missing
 * heartbeats are second-hand evidence, because this node may be the isolated one. An election then starts only if other
 * nodes cannot reach the leader either.
 */

import { decodeMessage } from "../hints.js";
import { lookUp } from "../lookup.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed, isLeaderlessFor, leaderlessSinceMs } from "../state/clock.js";
import type { Peer, State, Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { nodesAwaitedBy, overdueAtMs } from "../view/advance.js";
import { hasActiveLeader, isExpectedBack, type KnownLeader, knownLeader } from "../view/leaders.js";
import { membersWithStatus } from "../view/membership.js";
import { isFresh } from "../view/peers.js";
import { isOtherSidecar, lastSupervisionMs } from "../view/supervision.js";
import { busyPeerTimeoutMs } from "../view/timeout_scaling.js";
import { TERM_NONE } from "../wal/position.js";
import { excusedUntilMs, wasEstablished } from "./contact.js";

/** Tracks whether an active leader is observed, and when one was last observed. */
export function trackLeader(ctx: StepContext): void {
  const isSeen = hasActiveLeader(ctx.state());
  if (isSeen === (ctx.volatile.leaderSeenMs === null)) return;
  ctx.set({ leaderSeenMs: isSeen ? null : ctx.lastStepMs });
}

/** A suspicion whose cause is formatted only if the suspicion is new. */
interface Finding extends Pick<Suspicion, "term" | "leader" | "firstHand"> {
  readonly cause: () => string;
}

/** Re-evaluates the suspicion. Called after every event. */
export function detectFailure(ctx: StepContext): void {
  const finding = suspect(ctx.state(), knownLeader(ctx.state()));
  const before = ctx.volatile.suspicion;
  if (finding === null) {
    if (before !== null) ctx.set({ suspicion: null });
    return;
  }
  const { term, leader, firstHand } = finding;
  if (before !== null && before.term === term && before.firstHand === firstHand) return;
  const cause = finding.cause();
  ctx.set({ suspicion: { term, leader, firstHand, cause, sinceMs: ctx.nowMs } });
  ctx.logEvent("warn", firstHand ? "suspected_first_hand" : "suspected", cause, { term: Number(term), leader });
}

function suspect(state: State, known: KnownLeader | null): Finding | null {
  const { volatile, config } = state;
  if (volatile.stopping) return null;
  if (known === null) return suspectNoLeader(state);
  const { leader, term, sinceMs } = known;
  if (leader === config.self) return null;
  const peer = lookUp(volatile.peers, leader);
  if (isFresh(state, peer) && peer.status.ledUntil >= term && !isOtherSidecar(state, leader)) {
    const { stepDownReason } = peer.status;
    // The cause is stored in the history, where a hint has no use.
    const detail = () => (stepDownReason === undefined ? "" : `: ${decodeMessage(stepDownReason).reason}`);
    const cause = () => `${leader} stepped down as leader of term ${term}${detail()}`;
    return { term, leader, firstHand: true, cause };
  }
  const { timings } = config;
  const isEstablished = wasEstablished(state, known);
  const toleratedMs = stallGraceMs(state) + (isEstablished ? timings.detectMs : busyPeerTimeoutMs(state, peer));
  const isUnresponsive =
    hasPassed(state, sinceMs, toleratedMs) &&
    (peer === undefined || hasPassed(state, lastSupervisionMs(state, leader), toleratedMs));
  if (isEstablished && !hasPassed(state, excusedUntilMs(state, leader))) return null;
  if (isUnresponsive && !isExpectedBack(state, known)) {
    const lastContactMs = Math.max(lastSupervisionMs(state, leader), sinceMs);
    const cause = () =>
      `no heartbeat from ${leader}, leader of term ${term}, for ${Math.round(volatile.nowMs - lastContactMs)} ms`;
    return { term, leader, firstHand: false, cause };
  }
  if (isEstablished) return null;
  const wait = {
    sinceMs: leaderlessSinceMs(volatile, sinceMs),
    nodes: nodesAwaitedBy(state, leader, term),
    leasesMs: reportedLeaseWaitMs(known, peer),
    isBootstrap: volatile.postgres.data === "absent",
  };
  if (!hasPassed(state, overdueAtMs(state, wait))) return null;
  const cause = () => {
    const unestablishedMs = Math.round(volatile.nowMs - leaderlessSinceMs(volatile, sinceMs));
    return `${leader} was chosen for term ${term} but is still not established as leader after ${unestablishedMs} ms`;
  };
  return { term, leader, firstHand: false, cause };
}

/** How long the leader reports that it waits for earlier leases; 0 if its last status was for another term. */
function reportedLeaseWaitMs({ term }: KnownLeader, peer: Peer | undefined): number {
  const { role, term: led, awaitsMs } = peer?.status ?? {};
  return role === "leader" && led === term ? (awaitsMs ?? 0) : 0;
}

/**
 * With no known leader, as after a power failure, raises a suspicion once all nodes are reachable or after `detect`.
 */
function suspectNoLeader(state: State): Finding | null {
  const { volatile, config } = state;
  const others = config.initial.nodes.map((n) => n.id).filter((id) => id !== config.self);
  const settled = (id: NodeId) => {
    const peer = lookUp(volatile.peers, id);
    return isFresh(state, peer) && peer.status.postgres !== "starting";
  };
  // While one coordinator is recruiting, a second would only outbid it.
  const electing =
    volatile.election.stage !== "idle" ||
    membersWithStatus(state).some(([, peer]) => isFresh(state, peer) && peer.status.electing > TERM_NONE);
  const all =
    !electing &&
    others.every(settled) &&
    (volatile.postgres.data === "absent" || volatile.postgres.finalPosition !== null);
  if (!all && !isLeaderlessFor(state, config.timings.detectMs + stallGraceMs(state))) return null;
  const cause = () =>
    all
      ? "all nodes are reachable and none is the leader"
      : `no known leader for ${Math.round(volatile.nowMs - leaderlessSinceMs(volatile))} ms`;
  return { term: TERM_NONE, leader: null, firstHand: all, cause };
}

/**
 * Handles a stall of this sidecar. Messages that arrived meanwhile are read only after the timers have run, so missing
 * heartbeats are not yet evidence of a failure.
 */
export function onLocalStall(ctx: StepContext, lateMs: number): void {
  const { detectMs } = ctx.config.timings;
  ctx.set({ suspendDetectionUntilMs: ctx.nowMs + Math.min(lateMs, detectMs) });
}

/**
 * Extra heartbeat timeout after a local stall, in ms. It is bounded, so a node that stalls repeatedly still suspects.
 */
function stallGraceMs({ volatile, config }: State): number {
  return hasPassed({ volatile }, volatile.suspendDetectionUntilMs) ? 0 : config.timings.detectMs;
}
