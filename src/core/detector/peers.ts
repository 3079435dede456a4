/**
 * What this node learns from the statuses of its peers: when each was heard, the last promise it showed, and whether
 * the cluster exists. By the remembered promises a peer that was restored from a snapshot is noticed.
 */

import { TERM_REAL_MAX } from "../limits.js";
import { TERM_NONE } from "../log/position.js";
import { lookUp, withEntry } from "../look_up.js";
import { BOOT_UNKNOWN, type Move, type NodeStatus, type PromiseMade, type Seen } from "../messages/nodes.js";
import { type Incarnation, memberOf, type NodeId } from "../ruleset/ruleset.js";
import { sameFields } from "../same_items.js";
import { hasForgotten } from "../state/durable.js";
import type { Peer } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isNewer, moveIn } from "../view/copied.js";
import { mayCoordinate, rulesKnown } from "../view/membership.js";
import { isAwaited } from "../view/patience.js";

/**
 * A node that no ruleset in force names is an observer, or was removed. It follows and promises like a member, but it
 * coordinates no election, and its copy never counts. Each change is logged once.
 */
export function noteMembership(ctx: StepContext): void {
  const outside = !mayCoordinate(ctx.state(), ctx.self, ctx.durable.incarnation);
  if (outside === ctx.volatile.notInCohort) return;
  ctx.set({ notInCohort: outside });
  if (outside && ctx.durable.givenUp !== true) {
    const named = rulesKnown(ctx.state())?.all.some((ruleset) => memberOf(ruleset, ctx.self) !== undefined) ?? true;
    const waits = named
      ? "it starts no election, and its copy is not counted"
      : `it waits for \`quorate join ${ctx.self}\``;
    ctx.note("info", "outside", `is no member by the rules in force: ${waits}`, {});
  }
  if (!outside) ctx.note("info", "inside", "is a member by the rules in force", {});
}

/**
 * Remembers that the cluster exists, so that this node never founds another one. An established leader or a decided
 * ruleset proves it: a founding that failed has neither.
 */
export function rememberCluster(ctx: StepContext, status: NodeStatus): void {
  const { hadData: held, sawCluster, adopting } = ctx.durable;
  // Adopted data has no ruleset yet: it must not found a second cluster either.
  if ((held && adopting == null) || sawCluster === true) return;
  if (!status.established && !status.rulesets.some((record) => record.state === "decided")) return;
  ctx.promise({ sawCluster: true });
  ctx.note("info", "saw_cluster", `${status.node} shows that the cluster exists: this node will never found one`, {
    peer: status.node,
  });
}

/** Stores the status of a peer, and the last promise that the peer ever showed. */
export function hearPeer(ctx: StepContext, id: NodeId, status: NodeStatus): void {
  const known = lookUp(ctx.volatile.peers, id) ?? neverHeard(ctx, id);
  // The time in which a coordinator waits for this node does not count against it: it needs time to use the answer.
  const isNews =
    known.status?.electing !== status.electing ||
    (status.electing > TERM_NONE && isAwaited(ctx)) ||
    (ctx.config.witness === true && catchesUp(known.status, status));
  const isReal = known.seen !== null && known.seen.term <= TERM_REAL_MAX;
  const seen = isReal && known.seen?.incarnation === status.incarnation ? known.seen : null;
  const forgot = seen !== null && isForgotten(status, seen);
  if (forgot && !known.forgotPromise) {
    ctx.note(
      "error",
      "peer_from_the_past",
      `${id} shows promise ${status.promise} and has forgotten that it promised term ${seen.term}: it was restored from a snapshot, and does not vote until it has caught up`,
      {
        peer: id,
        promise: Number(status.promise),
        before: Number(seen.term),
      },
    );
  }
  const heard: Peer = {
    id,
    status: known.status !== null && isRenewal(known.status, status) ? known.status : status,
    connected: true,
    lost: null,
    electingSinceMs: isNews ? ctx.nowMs : known.electingSinceMs,
    // A promise that the peer has forgotten is kept until the peer gives it again.
    seen: forgot || (seen !== null && status.promise < seen.term) ? seen : shownBy(id, status, seen),
    forgotPromise: forgot,
  };
  if (!sameFields(known, heard)) ctx.set({ peers: withEntry(ctx.volatile.peers, id, heard) });
}

/**
 * A node that has promised the term that it tries for takes WAL from no leader, so it soon has replayed all. An election by a
 * witness would only begin the same catch-up anew.
 */
function catchesUp(was: NodeStatus, is: NodeStatus): boolean {
  return is.electing === is.promise && was.replayLsn !== null && is.replayLsn !== null && is.replayLsn > was.replayLsn;
}

/** Whether a status only renews a lease, which `exchangeLease` takes from the message itself. */
function isRenewal(was: NodeStatus, is: NodeStatus): boolean {
  if (was === is) return true;
  if (Object.keys(was).length !== Object.keys(is).length) return false;
  for (const name in is) {
    const key = name as keyof NodeStatus;
    if (was[key] !== is[key] && key !== "leaseAsk" && key !== "leaseGrant") return false;
  }
  return true;
}

/**
 * Whether a peer has forgotten the promise that it was seen with. A lower promise of the same sidecar proves nothing:
 * that status is older.
 */
function isForgotten(status: NodeStatus, seen: Seen & { readonly under: string }): boolean {
  return seen.term > status.promise ? status.sidecarStart !== seen.under : hasForgotten(status.promises, seen);
}

/**
 * @param before what was seen of this incarnation; returned as it is if nothing is new, so that `===` tells a change.
 */
function shownBy(id: NodeId, status: NodeStatus, before: Peer["seen"]): NonNullable<Peer["seen"]> {
  const { incarnation, promise, promises, sidecarStart } = status;
  const last = promises.at(-1);
  const made: PromiseMade = last?.term === promise ? last : { term: promise, sidecarStart: BOOT_UNKNOWN };
  if (
    before !== null &&
    before.term === made.term &&
    before.sidecarStart === made.sidecarStart &&
    before.under === sidecarStart
  )
    return before;
  return { node: id, incarnation, ...made, end: null, under: sidecarStart };
}

export function losePeer(ctx: StepContext, id: NodeId, reason: string): void {
  const known = lookUp(ctx.volatile.peers, id) ?? neverHeard(ctx, id);
  ctx.set({ peers: { ...ctx.volatile.peers, [id]: { ...known, connected: false, lost: reason } } });
}

function neverHeard(ctx: StepContext, id: NodeId): Peer {
  return {
    id,
    status: null,
    connected: false,
    lost: null,
    electingSinceMs: ctx.nowMs,
    seen: null,
    forgotPromise: false,
  };
}

/**
 * The last move of each other node (docs/development/protocol.md#copied-nodes). Members keep it on disk, since an old copy may show up when
 * their sidecars have restarted, and the new one is out of reach. They tell it to each other, as a node may hear only one copy.
 */
export function rememberMoves(ctx: StepContext, { node, incarnation, moved, seen }: NodeStatus): void {
  if (moved !== undefined) remember(ctx, node, incarnation, moved);
  for (const of of seen) if (of.moved !== undefined) remember(ctx, of.node, of.incarnation, of.moved);
}

function remember(ctx: StepContext, node: NodeId, incarnation: Incarnation, move: Move): void {
  const rules = rulesKnown(ctx.state());
  // What others remember of a member that was wiped since would come back for ever.
  if (node === ctx.self || rules === undefined || memberOf(rules.newest, node)?.incarnation !== incarnation) return;
  const kept = ctx.durable.moves ?? [];
  const before = kept.find((one) => one.node === node);
  if (before?.incarnation === incarnation && !isNewer(move, before)) return;
  ctx.promise({ moves: [...kept.filter((one) => one.node !== node), { node, incarnation, ...moveIn(move) }] });
}
