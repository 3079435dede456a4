/** Decides when this node publishes its status. */

import type { NodeStatus } from "../messages/nodes.js";
import { hasPassed } from "../state/clock.js";
import type { Peer, State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isLeaseRenewalDue } from "../term/lease_held.js";
import { runsBesidePreviousRelease } from "../view/peers.js";
import { buildStatus, leaseParts } from "./status.js";
import { diffStatus, type StatusDiff } from "./status_diff.js";

/**
 * Publishes a changed status: immediately if other nodes act on the change, and at the heartbeat interval if only
 * positions advanced. Display-only changes are delayed briefly, because each message takes CPU time from a failover.
 */
export function publishIfChanged(ctx: StepContext): void {
  // Round down: a lease must not be counted from later than its request.
  if (isLeaseRenewalDue(ctx.state())) ctx.set({ lease: { ...ctx.volatile.lease, requestedMs: Math.floor(ctx.nowMs) } });
  const current = currentStatus(ctx.state());
  const { status } = current;
  const replicationStopped = ctx.postgres.finalPosition !== null;
  const { published, publishedMs } = ctx.volatile;
  const { heartbeatMs, publishSoonMs } = ctx.config.timings;
  const changed = changedSince(published?.status, current);
  const urgent = changed.acted;
  const publishSoon = changed.shown || published?.replicationStopped !== replicationStopped;
  const paced = changed.paced && hasPassed(ctx, publishedMs, heartbeatMs);
  if (!urgent && !paced && !(publishSoon && hasPassed(ctx, publishedMs, publishSoonMs))) {
    if (ctx.volatile.publishSoon !== publishSoon) ctx.set({ publishSoon });
    return;
  }
  ctx.set({ published: { status, replicationStopped }, publishedMs: ctx.nowMs, publishSoon: false });
  ctx.emit({ kind: "publish", status });
}

const ALL_CHANGED: StatusDiff = { acted: true, shown: true, paced: true };

/** A status, the state from which it was built, and its differences from the last published status. */
interface CachedStatus {
  readonly durable: State["durable"];
  readonly volatile: State["volatile"];
  readonly seen: readonly Peer["seen"][];
  readonly status: NodeStatus;
  comparedWith: NodeStatus | null;
  changed: StatusDiff;
}

/**
 * The last status of each sidecar. Most steps do not change it, and rebuilding it took a tenth of a step's time. `step`
 * remains pure, because a status depends only on the lease and on what `isUnchangedButLease` compares.
 */
const lastStatus = new WeakMap<State["config"], CachedStatus>();

/** Returns the current status, reusing the previous object if nothing has changed. */
export function currentStatus(state: State): CachedStatus {
  const before = lastStatus.get(state.config);
  const { durable, volatile } = state;
  const reusable = before !== undefined && isUnchangedButLease(before, state);
  if (reusable && before.volatile.lease === volatile.lease) return before;
  // A lease is renewed several times a second. All other fields then keep their identity, which the transport relies
  // on.
  const status = reusable ? { ...before.status, ...leaseParts(state) } : buildStatus(state, before?.status);
  const seen = Object.values(volatile.peers).map((peer) => peer.seen);
  const now: CachedStatus = { durable, volatile, seen, status, comparedWith: null, changed: ALL_CHANGED };
  lastStatus.set(state.config, now);
  return now;
}

/** A change may stay unpublished for many steps, so the comparison is cached. */
function changedSince(published: NodeStatus | undefined, now: CachedStatus): StatusDiff {
  if (published === undefined) return ALL_CHANGED;
  if (now.comparedWith !== published) {
    now.comparedWith = published;
    now.changed = diffStatus(published, now.status);
  }
  return now.changed;
}

/** Whether every part of the state that `buildStatus` reads, except the lease, is identical to the cached one. */
function isUnchangedButLease(cached: CachedStatus, { durable, volatile: v }: State): boolean {
  const was = cached.volatile;
  if (
    cached.durable !== durable ||
    was.postgres !== v.postgres ||
    was.leading !== v.leading ||
    was.leaderTransfer !== v.leaderTransfer ||
    was.restart !== v.restart ||
    was.following !== v.following ||
    was.progress.probes !== v.progress.probes ||
    was.automaticActions.records !== v.automaticActions.records ||
    was.automaticActions.suspended !== v.automaticActions.suspended ||
    was.election !== v.election ||
    was.suspicion !== v.suspicion ||
    was.blocked !== v.blocked ||
    was.forkProblems !== v.forkProblems ||
    was.backWithinMs !== v.backWithinMs ||
    was.work?.published !== v.work?.published ||
    was.phases !== v.phases ||
    was.restarted !== v.restarted ||
    was.rejoin !== v.rejoin
  )
    return false;
  if (was.peers === v.peers) return true;
  if (runsBesidePreviousRelease(cached) !== runsBesidePreviousRelease({ volatile: v })) return false;
  // A status includes the peer records, but not the contact times. Peers are only ever added, so their order is stable.
  const peers = Object.values(v.peers);
  return peers.length === cached.seen.length && peers.every((peer, i) => peer.seen === cached.seen[i]);
}
