/**
 * A node that was restored from a snapshot has forgotten promises and WAL, and cannot know it by itself. Its peers
 * remember the last promise that they saw of it, and tell it with each status and each `Recruit`. The node then
 * promises that term again and becomes a non-voter, both on disk before it answers anything more. It votes again once
 * it has flushed the LSN that its leader reported after this sidecar started
 * (docs/development/protocol.md#restored-and-foreign-data).
 *
 * Two losses stay unnoticed: a promise that no running peer remembers, because none heard it or their sidecars have
 * restarted since, and WAL that was lost without a promise.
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

/** A peer remembers a promise of this node. If this node does not know it, its snapshot is older than the promise. */
export function onPromiseRemembered(ctx: StepContext, by: string, seen: Seen): void {
  if (seen.node !== ctx.self || seen.incarnation !== ctx.durable.incarnation || seen.term > TERM_REAL_MAX) return;
  // Judged before the move is taken in, which teaches this node the promise that it has forgotten.
  const forgot = [seen, seen.moved].some((made) => made !== undefined && hasForgotten(ctx.durable.promises, made));
  const left = hearMove(ctx, seen.moved);
  const { promise, promises } = ctx.durable;
  const fell = seen.term > promise.term;
  if (!left && !fell && !forgot) return;
  const why = left
    ? `${by} remembers that this node has moved: its data_dir is an old copy`
    : `${by} remembers that this node promised term ${seen.term}, which it has forgotten: it was restored from a snapshot`;
  if (fell || left) {
    failPending(ctx, "stale_term", `${ctx.self} has promised term ${seen.term} before`);
    ctx.set({ following: null });
    cancelClone(ctx);
  }
  // If this node leads, it may have been elected by its own vote.
  stepDown(ctx, "stale_data_dir", why);
  ctx.promise({
    promise: fell ? { term: seen.term, attempt: null } : promise,
    promises: withPromise(promises, { term: seen.term, sidecarStart: seen.sidecarStart }),
    nonVoter: true,
    ...(left ? { place: LEFT } : {}),
  });
  ctx.note("error", "from_the_past", `${why}, and does not vote until it has caught up`, {
    peer: by,
    promise: Number(promise.term),
    before: Number(seen.term),
  });
}

/** Takes in the last move of this node. Returns whether it has moved away from here. */
function hearMove(ctx: StepContext, moved: Seen["moved"]): boolean {
  if (moved === undefined || !isNewer(moved, ctx.durable.moved)) return false;
  const { term, sidecarStart } = moved;
  ctx.promise({ moved: moveIn(moved), promises: withPromise(ctx.durable.promises, { term, sidecarStart }) });
  return ctx.config.place !== undefined && moved.place !== ctx.config.place;
}

/**
 * Gives the vote back once this node has all WAL that may have been acknowledged with its copy, and follows a leader
 * whose term is not below its promise. Without a leader it votes where that can do no harm: two nodes need both votes.
 */
export function regainVote(ctx: StepContext): void {
  const { following, postgres, peers } = ctx.volatile;
  if (!ctx.durable.nonVoter || isCopied(ctx)) return;
  if (postgres.data === "present" && !isLed(ctx.state()) && !mayTipElection(ctx.state())) {
    ctx.promise({ nonVoter: false });
    return ctx.note("info", "vote_is_needed", "votes again: no election with it can miss what was acknowledged", {});
  }
  if (following === null || !postgres.streaming || postgres.flushLsn === null) return;
  const leader = lookUp(peers, following.leader);
  if (!isFresh(ctx.state(), leader) || leader.forgotPromise) return;
  const { status } = leader;
  if (status.role !== "leader" || status.term !== following.term || !status.established) return;
  const end = status.seen.find((s) => s.node === ctx.self)?.end;
  if (end == null || end.sidecarStart !== ctx.config.sidecarStart || postgres.flushLsn < end.lsn) return;
  ctx.promise({ nonVoter: false });
  ctx.note("info", "caught_up_from_the_past", `has all WAL that ${following.leader} had, and votes again`, {
    leader: following.leader,
    end: formatLsn(end.lsn),
  });
}
