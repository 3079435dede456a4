/**
 * Out of which followers the names in force are chosen (docs/concepts/durability.md#enforcement-by-postgresql).
 *
 * An exact setting never changes: it lets every sufficient set of followers through. A stricter one may need a follower
 * that is away or slow, although the others would do. So the leader chooses anew at once when one is gone. One that came
 * back counts after a while, and only if that makes the setting looser: each choice holds up commits for some
 * milliseconds.
 */

import { LAG_CAUGHT_UP_BYTES } from "../limits.js";
import type { Lsn } from "../log/lsn.js";
import { lookUp } from "../look_up.js";
import { enforcementFor, isLooser } from "../quorum/enforcement.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { sameFields, sameItems } from "../same_items.js";
import { hasPassed } from "../state/clock.js";
import type { Leading, SenderState } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";

/** What the leader knows of one follower's connection after another look at it. */
export function senderSeen(
  ctx: StepContext,
  before: SenderState | undefined,
  seen: { readonly pid: number; readonly flushLsn: Lsn },
  leaderFlushLsn: Lsn,
  quorumLsn: Lsn,
): SenderState {
  const goesOn = before?.pid === seen.pid && !isSlow(ctx, before);
  const changed = before === undefined || before.flushLsn !== seen.flushLsn;
  const owes = seen.flushLsn < leaderFlushLsn;
  const lags = seen.flushLsn + LAG_CAUGHT_UP_BYTES < quorumLsn;
  const now: SenderState = {
    pid: seen.pid,
    flushLsn: seen.flushLsn,
    sinceMs: goesOn ? before.sinceMs : ctx.nowMs,
    changedMs: changed ? ctx.nowMs : before.changedMs,
    owesSinceMs: owes ? (changed ? ctx.nowMs : (before.owesSinceMs ?? ctx.nowMs)) : null,
    lagsSinceMs: lags ? (before?.lagsSinceMs ?? ctx.nowMs) : null,
  };
  return before !== undefined && sameFields(before, now) ? before : now;
}

/** The followers out of which the names are chosen from now on. */
export function countedFollowers(ctx: StepContext, leading: Leading, senders: Leading["senders"]): Leading["counted"] {
  const { counted, rulesInForce, liveIncarnations } = leading;
  const best = enforcementFor(rulesInForce, ctx.self, liveIncarnations);
  if (!best.ok || best.rule.exact) return counted;
  const there = Object.entries(senders)
    .filter(([, sender]) => !isSlow(ctx, sender))
    .map(([id]) => id)
    .sort();
  const holds = (ids: readonly NodeId[]) =>
    satisfiedAll(withLiveIncarnations(rulesInForce, liveIncarnations), ctx.self, new Set([ctx.self, ...ids]));
  // Too few are there: commits wait, whatever the names are.
  if (!holds(there)) return counted;
  const staying = there.filter((id) => counted?.includes(id));
  const mayWait = leading.stage === "established" && counted !== null && holds(staying);
  const next = mayWait
    ? there.filter((id) => staying.includes(id) || isSteady(ctx, leading, lookUp(senders, id)))
    : there;
  if (counted === null) return next;
  const isNoneGone = mayWait && staying.length === counted.length;
  return sameItems(next, counted) || (isNoneGone && !isWorthIt(ctx, leading, next)) ? counted : next;
}

function isWorthIt(ctx: StepContext, { rulesInForce, liveIncarnations, counted }: Leading, next: readonly NodeId[]) {
  const [now, then] = [counted, next].map((ids) => enforcementFor(rulesInForce, ctx.self, liveIncarnations, ids));
  return now?.ok === true && then?.ok === true && isLooser(then.rule, now.rule);
}

/**
 * The part of `detect` after which commits wait for a slow follower no longer. In the rest of it the leader notices, and
 * changes the names: commits wait for `detect` in all.
 */
const PATIENCE = 0.9;
/** The part of that patience after which the leader looks often, so that it notices the end in time. */
const NEARLY = 0.8;

/**
 * A follower that for long has flushed nothing although WAL waits for it, or was far behind what a quorum has: commits
 * would wait for it, and not for the others.
 */
function isSlow(ctx: StepContext, sender: SenderState): boolean {
  return patienceUsed(ctx, sender) >= 1;
}

function patienceUsed({ nowMs, config }: StepContext, { owesSinceMs, lagsSinceMs }: SenderState): number {
  const sinceMs = Math.min(owesSinceMs ?? nowMs, lagsSinceMs ?? nowMs);
  return (nowMs - sinceMs) / (config.timings.detectMs * PATIENCE);
}

function isSteady({ nowMs, config }: StepContext, { quorumLsn }: Leading, sender: SenderState | undefined): boolean {
  if (sender === undefined || nowMs - sender.sinceMs < config.timings.detectMs) return false;
  return sender.flushLsn + LAG_CAUGHT_UP_BYTES >= quorumLsn;
}

/**
 * Whether the leader should look at its Postgres now: a follower on which commits depend will soon have been slow for too
 * long, or its sidecar has told, before Postgres, that it streams no more.
 */
export function mayHaveLostOne(ctx: StepContext): boolean {
  const state = ctx.state();
  return neededFollowers(ctx).some(([id, sender]) => {
    const peer = lookUp(ctx.volatile.peers, id);
    const used = patienceUsed(ctx, sender);
    return (used >= NEARLY && used <= 1) || !(isFresh(state, peer) && peer.status.streaming);
  });
}

/** Whether commits may wait for one follower alone: it has not flushed all WAL, or clients have written a moment ago. */
export function mayWaitForOne(ctx: StepContext): boolean {
  const { detectMs } = ctx.config.timings;
  return neededFollowers(ctx).some(
    ([, { owesSinceMs, changedMs }]) => owesSinceMs !== null || !hasPassed(ctx, changedMs, detectMs),
  );
}

/** The connected followers on which commits may depend although others would do: those of a setting that is not exact. */
function neededFollowers(ctx: StepContext): readonly [NodeId, SenderState][] {
  const { leading } = ctx.volatile;
  if (leading?.stage !== "established") return [];
  const found = enforcementFor(leading.rulesInForce, ctx.self, leading.liveIncarnations, leading.counted);
  if (!found.ok || found.rule.exact) return [];
  return Object.entries(leading.senders).filter(([id]) => found.rule.followers.includes(id));
}
