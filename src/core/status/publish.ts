/** When this node tells the others its status. */

import type { NodeStatus } from "../messages/nodes.js";
import { hasPassed } from "../state/clock.js";
import type { Peer, State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { stampDue } from "../term/lease_held.js";
import { leaseParts, makeStatus } from "./status.js";
import { type Differences, differences } from "./told_when.js";

/**
 * Publishes a status that has changed: at once if other nodes act on the change, at the pace of the heartbeat if only
 * positions moved. Changes that are only shown wait a little: each message takes processor time from a failover.
 */
export function publishIfChanged(ctx: StepContext): void {
  // Rounded down: a lease must not count from later than the request for it.
  if (stampDue(ctx.state())) ctx.set({ lease: { ...ctx.volatile.lease, askedMs: Math.floor(ctx.nowMs) } });
  const current = currentStatus(ctx.state());
  const { status } = current;
  const standsStill = ctx.postgres.finalPosition !== null;
  const { published, publishedMs } = ctx.volatile;
  const { heartbeatMs, publishSoonMs } = ctx.config.timings;
  const changed = changedSince(published?.status, current);
  const urgent = changed.acted;
  const soon = changed.shown || published?.standsStill !== standsStill;
  const paced = changed.paced && hasPassed(ctx, publishedMs, heartbeatMs);
  if (!urgent && !paced && !(soon && hasPassed(ctx, publishedMs, publishSoonMs))) {
    if (ctx.volatile.publishSoon !== soon) ctx.set({ publishSoon: soon });
    return;
  }
  ctx.set({ published: { status, standsStill }, publishedMs: ctx.nowMs, publishSoon: false });
  ctx.emit({ kind: "publish", status });
}

const EVERYTHING: Differences = { acted: true, shown: true, paced: true };

/** A status, the state that it was made from, and how it differs from the one that was published last. */
interface CachedStatus {
  readonly durable: State["durable"];
  readonly volatile: State["volatile"];
  readonly seen: readonly Peer["seen"][];
  readonly status: NodeStatus;
  comparedWith: NodeStatus | null;
  changed: Differences;
}

/**
 * The last status of each sidecar. Most steps change nothing in it, and making it each time took a tenth of a step.
 * `step` stays a function: a status depends only on the lease and on what `isUnchangedButLease` compares.
 */
const lastStatus = new WeakMap<State["config"], CachedStatus>();

/** The status of now: the same object as last time if nothing in it has changed. */
export function currentStatus(state: State): CachedStatus {
  const before = lastStatus.get(state.config);
  const { durable, volatile } = state;
  const renewed = before !== undefined && isUnchangedButLease(before, state);
  if (renewed && before.volatile.lease === volatile.lease) return before;
  // A lease is renewed several times a second. All other parts stay the same objects then: the transport relies on it.
  const status = renewed ? { ...before.status, ...leaseParts(state) } : makeStatus(state, before?.status);
  const seen = Object.values(volatile.peers).map((peer) => peer.seen);
  const now: CachedStatus = { durable, volatile, seen, status, comparedWith: null, changed: EVERYTHING };
  lastStatus.set(state.config, now);
  return now;
}

/** A change may wait for many steps until it is told, and is looked for once. */
function changedSince(published: NodeStatus | undefined, now: CachedStatus): Differences {
  if (published === undefined) return EVERYTHING;
  if (now.comparedWith !== published) {
    now.comparedWith = published;
    now.changed = differences(published, now.status);
  }
  return now.changed;
}

/** Whether every part of the state that `makeStatus` reads, but the lease, is the same object, or value, as before. */
function isUnchangedButLease(cached: CachedStatus, { durable, volatile: v }: State): boolean {
  const was = cached.volatile;
  if (
    cached.durable !== durable ||
    was.postgres !== v.postgres ||
    was.leading !== v.leading ||
    was.following !== v.following ||
    was.progress.probes !== v.progress.probes ||
    was.election !== v.election ||
    was.suspicion !== v.suspicion ||
    was.blocked !== v.blocked ||
    was.backWithinMs !== v.backWithinMs ||
    was.phases !== v.phases ||
    was.rejoin !== v.rejoin
  )
    return false;
  if (was.peers === v.peers) return true;
  // A status tells what was seen of the peers, not when. Peers are only ever added, so their order stays.
  const peers = Object.values(v.peers);
  return peers.length === cached.seen.length && peers.every((peer, i) => peer.seen === cached.seen[i]);
}
