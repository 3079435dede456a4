/**
 * Detects that this node was restored from a snapshot (docs/development/protocol.md#restored-and-foreign-data).
 *
 * Such a node has lost promises and WAL, and cannot detect that alone. Its peers include its last observed promise in
 * each status and `Recruit`. The node then promises that term again and becomes a non-voter, and persists both before
 * it sends another reply. It votes again once it has flushed the LSN that its leader reported after this sidecar
 * started.
 *
 * Two losses are not detected: a promise that no running peer has on record, because none received it or their sidecars
 * have restarted, and WAL that was lost without a promise.
 */

import { TERM_REAL_MAX } from "../limits.js";
import { formatLsn } from "../log/lsn.js";
import { lookUp } from "../look_up.js";
import type { Seen } from "../messages/nodes.js";
import { hasForgotten, LEFT, withPromise } from "../state/durable.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/office.js";
import { isCopied, isNewer, moveIn } from "../view/copied.js";
import { isLed, mayTipElection } from "../view/electability.js";
import { isFresh } from "../view/peers.js";
import { cancelClone, failPending } from "./acceptor.js";

/** Handles a peer's record of this node's promise. If this node has no such promise, it runs on an older snapshot. */
export function onPromiseRemembered(ctx: StepContext, by: string, seen: Seen): void {
  if (seen.node !== ctx.self || seen.incarnation !== ctx.durable.incarnation || seen.term > TERM_REAL_MAX) return;
  // Evaluate this before recording the relocation, which also restores the lost promise.
  const forgot = [seen, seen.moved].some((made) => made !== undefined && hasForgotten(ctx.durable.promises, made));
  const left = hearMove(ctx, seen.moved);
  const { promise, promises } = ctx.durable;
  const fell = seen.term > promise.term;
  if (!left && !fell && !forgot) return;
  const why = left
    ? `stale data_dir: ${by} reports that this node has since started from another location`
    : `this node was restored from a snapshot: ${by} reports a promise for term ${seen.term} that is missing from ` +
      "the state file";
  if (fell || left) {
    failPending(ctx, "stale_term", `${ctx.self} previously promised term ${seen.term}`);
    ctx.set({ following: null });
    cancelClone(ctx);
  }
  // If this node is the leader, its election may have depended on its own invalid vote.
  stepDown(ctx, "stale_data_dir", why);
  ctx.promise({
    promise: fell ? { term: seen.term, attempt: null } : promise,
    promises: withPromise(promises, { term: seen.term, sidecarStart: seen.sidecarStart }),
    nonVoter: true,
    ...(left ? { place: LEFT } : {}),
  });
  ctx.note("error", "from_the_past", `${why}. This node cannot vote until it has caught up.`, {
    peer: by,
    promise: Number(promise.term),
    before: Number(seen.term),
  });
}

/** Records this node's latest relocation. Returns whether the node has relocated away from this instance. */
function hearMove(ctx: StepContext, moved: Seen["moved"]): boolean {
  if (moved === undefined || !isNewer(moved, ctx.durable.moved)) return false;
  const { term, sidecarStart } = moved;
  ctx.promise({ moved: moveIn(moved), promises: withPromise(ctx.durable.promises, { term, sidecarStart }) });
  return ctx.config.place !== undefined && moved.place !== ctx.config.place;
}

/**
 * Restores the vote once this node follows a leader whose term is not below its promise, and has all WAL that it may
 * have acknowledged. Without a leader, it votes if that is harmless: a two-node cluster needs both votes.
 */
export function regainVote(ctx: StepContext): void {
  const { following, postgres, peers } = ctx.volatile;
  if (!ctx.durable.nonVoter || isCopied(ctx)) return;
  if (postgres.data === "present" && !isLed(ctx.state()) && !mayTipElection(ctx.state())) {
    ctx.promise({ nonVoter: false });
    return ctx.note(
      "info",
      "vote_is_needed",
      "voting again without catching up: no election that includes this node can lose an acknowledged commit",
      {},
    );
  }
  if (following === null || !postgres.streaming || postgres.flushLsn === null) return;
  const leader = lookUp(peers, following.leader);
  if (!isFresh(ctx.state(), leader) || leader.forgotPromise) return;
  const { status } = leader;
  if (status.role !== "leader" || status.term !== following.term || !status.established) return;
  const end = status.seen.find((s) => s.node === ctx.self)?.end;
  if (end == null || end.sidecarStart !== ctx.config.sidecarStart || postgres.flushLsn < end.lsn) return;
  ctx.promise({ nonVoter: false });
  ctx.note("info", "caught_up_from_the_past", `voting again: caught up with the WAL of leader ${following.leader}`, {
    leader: following.leader,
    end: formatLsn(end.lsn),
  });
}
