/**
 * Detects that this node was reverted to a snapshot (design/rejoining.md#restored-and-foreign-data).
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
import { lookUp } from "../lookup.js";
import type { PeerRecord } from "../messages/nodes.js";
import { hasLostPromise, LOCATION_SUPERSEDED, withPromise } from "../state/durable.js";
import type { StepContext } from "../state/step_context.js";
import { recordDiscardedWal } from "../term/discarded_wal.js";
import { stepDown } from "../term/leadership.js";
import { dropPositionOnlyVote } from "../term/position_only_vote.js";
import { isVoteUnsafe, peersHaveLeader } from "../view/electability.js";
import { isFresh } from "../view/peers.js";
import { isNewerRelocation, isRelocating, relocationOf } from "../view/relocation.js";
import { formatLsn } from "../wal/lsn.js";
import { cancelClone, failPendingRecruits } from "./acceptor.js";

/** Handles a peer's record of this node's promise. If this node has no such promise, it runs on an older snapshot. */
export function onPeerReportedPromise(ctx: StepContext, reporter: string, observed: PeerRecord): void {
  if (observed.node !== ctx.self || observed.incarnation !== ctx.durable.incarnation || observed.term > TERM_REAL_MAX)
    return;
  // Evaluate this before recording the relocation, which also restores the lost promise.
  const forgot = [observed, observed.moved].some(
    (made) => made !== undefined && hasLostPromise(ctx.durable.promises, made),
  );
  const isSuperseded = recordOwnRelocation(ctx, observed.moved);
  const { promise, promises } = ctx.durable;
  const isBehindPromise = observed.term > promise.term;
  if (!isSuperseded && !isBehindPromise && !forgot) return;
  const reason = isSuperseded
    ? `stale data_dir: ${reporter} reports that this node has since started from another location`
    : `this node was restored from a snapshot: ${reporter} reports a promise for term ${observed.term} that is missing from ` +
      "the state file";
  if (isBehindPromise || isSuperseded) {
    failPendingRecruits(ctx, "stale_term", `${ctx.self} previously promised term ${observed.term}`);
    ctx.set({ following: null });
    cancelClone(ctx);
  }
  // If this node is the leader, its election may have depended on its own invalid vote.
  stepDown(ctx, "stale_data_dir", reason);
  dropPositionOnlyVote(ctx);
  // A relocation allows for lost promises.
  const isNewCopy = isRelocating(ctx) && !isSuperseded;
  ctx.persist({
    promise: isBehindPromise ? { term: observed.term, attempt: null } : promise,
    promises: withPromise(promises, { term: observed.term, sidecarStart: observed.sidecarStart }),
    ...(isNewCopy ? { conditionalVote: true } : { nonVoter: true }),
    ...(isSuperseded ? { location: LOCATION_SUPERSEDED } : {}),
  });
  ctx.logEvent("error", "from_the_past", `${reason}. This node cannot vote until it has caught up.`, {
    peer: reporter,
    promise: Number(promise.term),
    before: Number(observed.term),
  });
}

/** Records this node's latest relocation. Returns whether the node has relocated away from this instance. */
function recordOwnRelocation(ctx: StepContext, moved: PeerRecord["moved"]): boolean {
  if (moved === undefined || !isNewerRelocation(moved, ctx.durable.moved)) return false;
  const { term, sidecarStart } = moved;
  ctx.persist({ moved: relocationOf(moved), promises: withPromise(ctx.durable.promises, { term, sidecarStart }) });
  return ctx.config.location !== undefined && moved.location !== ctx.config.location;
}

/**
 * Restores the vote once this node follows a leader whose term is not below its promise, and has all WAL that it may
 * have acknowledged. Without a leader, it votes if that is harmless: a two-node cluster needs both votes.
 */
export function regainVote(ctx: StepContext): void {
  const { following, postgres, peers } = ctx.volatile;
  const { nonVoter, conditionalVote } = ctx.durable;
  if ((!nonVoter && conditionalVote !== true) || isRelocating(ctx)) return;
  if (nonVoter && postgres.data === "present" && !peersHaveLeader(ctx.state()) && !isVoteUnsafe(ctx.state())) {
    ctx.persist({ nonVoter: false });
    // A snapshot has also lost the terms in which this node led.
    recordDiscardedWal(ctx, ctx.durable.promise.term);
    return ctx.logEvent(
      "info",
      "vote_is_needed",
      "voting again without catching up: no election that includes this node can lose an acknowledged commit",
      {},
    );
  }
  if (following === null || !postgres.streaming || postgres.flushLsn === null) return;
  const leader = lookUp(peers, following.leader);
  if (!isFresh(ctx.state(), leader) || leader.lostPromise) return;
  const { status } = leader;
  if (status.role !== "leader" || status.term !== following.term || !status.established) return;
  const end = status.seen.find((s) => s.node === ctx.self)?.end;
  if (end == null || end.sidecarStart !== ctx.config.sidecarStart || postgres.flushLsn < end.lsn) return;
  ctx.persist({ nonVoter: false, conditionalVote: undefined });
  ctx.logEvent(
    "info",
    "caught_up_from_the_past",
    `voting again: caught up with the WAL of leader ${following.leader}`,
    {
      leader: following.leader,
      end: formatLsn(end.lsn),
    },
  );
}
