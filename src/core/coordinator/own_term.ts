/**
 * Why a leader itself starts an election: its own term cannot go on. It knows that first-hand, so no corroboration is
 * needed.
 */

import { establishWithinMs } from "../lease_bounds.js";
import { suffices } from "../quorum/sufficiency.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { awaitedMs } from "../term/lease_held.js";
import { waitsForQuorum } from "../view/office.js";
import { patience } from "../view/patience.js";
import { isFresh } from "../view/peers.js";

export function ownTermIsOver(ctx: StepContext): Suspicion | null {
  const { leading } = ctx.volatile;
  if (leading === null || leading.stage === "promoting") return null;
  return refusedByAMember(ctx, leading) ?? neverEstablished(ctx, leading) ?? marksInVain(ctx, leading);
}

/**
 * A member has promised a higher term and refuses this leader for good, so the leader elects for a term above that. It
 * does so before it is established as well: if it is the only node with a log, no other node could win.
 */
function refusedByAMember(ctx: StepContext, leading: Leading): Suspicion | null {
  if (leading.refusedSinceMs === null || !hasPassed(ctx, leading.refusedSinceMs, ctx.config.timings.detectMs))
    return null;
  return over(
    ctx,
    leading,
    leading.refusedSinceMs,
    `a member has promised a term above ${leading.term} and refuses this one`,
  );
}

/**
 * The leader was not established in time, perhaps because nodes of its recruitment are gone. Another candidate may need
 * fewer nodes: this leader's own copy does not count under rules that do not let it lead. The other nodes suspect it as
 * well, but may need its answer to elect.
 */
function neverEstablished(ctx: StepContext, leading: Leading): Suspicion | null {
  if (leading.stage === "established") return null;
  const { timings } = ctx.config;
  const withinMs = leading.request.founding ? timings.foundMs : establishWithinMs(timings, awaitedMs(ctx));
  // A promotion that took long has ended well: now the followers have their time.
  const sinceMs = Math.max(leading.startedMs, leading.promotedMs) + withinMs * patience(ctx.state());
  if (!hasPassed(ctx, sinceMs) || isBecoming(ctx, leading, "cloning")) return null;
  // Its clone has ended a moment ago, or its Postgres is slow: another term would end this start as well.
  if (!hasPassed(ctx, sinceMs + withinMs) && isBecoming(ctx, leading, "starting")) return null;
  return over(ctx, leading, sinceMs, `term ${leading.term} was not established in time`);
}

/** Whether a follower of this term clones, which takes as long as the data is large, or starts. */
function isBecoming(ctx: StepContext, leading: Leading, what: "cloning" | "starting"): boolean {
  const state = ctx.state();
  return Object.values(ctx.volatile.peers).some(
    (peer) => isFresh(state, peer) && peer.status.postgres === what && peer.status.term === leading.term,
  );
}

/**
 * The leader has marked a ruleset decided, and nodes that the older rules need are gone. A mark is never taken back,
 * and without these nodes the leader may not leave the older rules. An election among nodes that have the mark goes by
 * the new rules alone, and the connected ones suffice for it (docs/development/protocol.md#the-decided-mark).
 */
function marksInVain(ctx: StepContext, leading: Leading): Suspicion | null {
  const mark = undurableMark(ctx, leading);
  if (mark === null || !hasPassed(ctx, mark.untilMs) || waitsForQuorum(ctx) === null) return null;
  const having = Object.entries(leading.senders).filter(([, sender]) => sender.flushLsn >= mark.lsn);
  const there = new Set([ctx.self, ...having.map(([id]) => id)]);
  const rules = withLiveIncarnations([mark.ruleset], leading.liveIncarnations);
  if (![...there].some((candidate) => suffices(rules, there, candidate))) return null;
  return over(ctx, leading, mark.untilMs, "new rules are marked decided, and nodes that the old rules need are gone");
}

function undurableMark(ctx: StepContext, { change, mark, establishedMs, ruleset }: Leading) {
  if (change?.stage === "marked" && change.markedLsn !== null)
    return { lsn: change.markedLsn, ruleset: change.target, untilMs: change.untilMs };
  if (typeof mark !== "bigint" || establishedMs === null) return null;
  return { lsn: mark, ruleset, untilMs: establishedMs + ctx.config.timings.changeMs };
}

function over(ctx: StepContext, leading: Leading, sinceMs: number, cause: string): Suspicion {
  return { term: leading.term, leader: ctx.self, firstHand: true, cause, sinceMs };
}
