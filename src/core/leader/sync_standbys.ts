/**
 * Selects the followers from which `synchronous_standby_names` is built
 * (docs/concepts/durability.md#enforcement-by-postgresql).
 *
 * An exact setting never changes, because it accepts every sufficient set of followers. A stricter one may depend on a
 * follower that is down or slow although others would suffice, so the leader selects again as soon as one fails. A
 * follower that returns is included after a delay, and only if that relaxes the setting: each change stalls commits for
 * a few milliseconds.
 */

import { LAG_CAUGHT_UP_BYTES } from "../limits.js";
import { lookUp } from "../lookup.js";
import type { WalSenderInfo } from "../messages/postgres.js";
import { enforcementFor, isLooser } from "../quorum/enforcement.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { sameFields, sameItems } from "../shallow_equal.js";
import { hasPassed } from "../state/clock.js";
import type { Leading, SenderState } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";
import type { Lsn } from "../wal/lsn.js";

/** Updates the state of one follower's connection from a new observation. */
export function updateSenderState(
  ctx: StepContext,
  before: SenderState | undefined,
  observed: Pick<WalSenderInfo, "pid" | "flushLsn" | "address">,
  leaderFlushLsn: Lsn,
  quorumLsn: Lsn,
): SenderState {
  const isSameConnection = before?.pid === observed.pid && !isSlow(ctx, before);
  const changed = before === undefined || before.flushLsn !== observed.flushLsn;
  const hasPendingWal = observed.flushLsn < leaderFlushLsn;
  const lags = observed.flushLsn + LAG_CAUGHT_UP_BYTES < quorumLsn;
  const now: SenderState = {
    pid: observed.pid,
    address: observed.address,
    flushLsn: observed.flushLsn,
    sinceMs: isSameConnection ? before.sinceMs : ctx.nowMs,
    changedMs: changed ? ctx.nowMs : before.changedMs,
    stalledSinceMs: hasPendingWal ? (changed ? ctx.nowMs : (before.stalledSinceMs ?? ctx.nowMs)) : null,
    lagsSinceMs: lags ? (before?.lagsSinceMs ?? ctx.nowMs) : null,
  };
  return before !== undefined && sameFields(before, now) ? before : now;
}

/**
 * How the followers relate to the current selection, `leading.counted`.
 *
 * Example: the setting is inexact, and a, b and c are selected. If b stalls and commits can continue with a and c, that
 * is `reduced`; if they would also need d, it is `insufficient`. Once b has been dropped the selection is `intact`, and
 * b is among `steady` again after it has kept up for `detect`.
 */
type Selection =
  /** The setting does not depend on the selection: it is exact, or none satisfies the rulesets. */
  | { readonly kind: "irrelevant" }
  /** Too few followers respond, so commits wait under any setting. */
  | { readonly kind: "no_quorum" }
  /** The term is not established, or nothing has been selected yet. */
  | { readonly kind: "initial"; readonly responsive: readonly NodeId[] }
  /** The selected followers that still respond are no quorum, so commits need the others at once. */
  | { readonly kind: "insufficient"; readonly responsive: readonly NodeId[] }
  /** A selected follower has failed, but the rest are a quorum. `steady` has them, and others that have kept up. */
  | { readonly kind: "reduced"; readonly steady: readonly NodeId[] }
  /** All selected followers respond. */
  | { readonly kind: "intact"; readonly steady: readonly NodeId[] };

/** The followers from which the synchronous standbys are now chosen. Returns the same array if they are unchanged. */
export function countedFollowers(ctx: StepContext, leading: Leading, senders: Leading["senders"]): Leading["counted"] {
  const { counted } = leading;
  const select = (ids: readonly NodeId[]) => (counted !== null && sameItems(ids, counted) ? counted : ids);
  const selection = assessSelection(ctx, leading, senders);
  switch (selection.kind) {
    case "irrelevant":
    case "no_quorum":
      return counted;
    case "initial":
    case "insufficient":
      return select(selection.responsive);
    case "reduced":
      return select(selection.steady);
    case "intact": {
      const next = select(selection.steady);
      return next !== counted && relaxesSetting(ctx, leading, next) ? next : counted;
    }
  }
}

function assessSelection(ctx: StepContext, leading: Leading, senders: Leading["senders"]): Selection {
  const { counted, effectiveRulesets, liveIncarnations } = leading;
  const best = enforcementFor(effectiveRulesets, ctx.self, liveIncarnations);
  if (!best.ok || best.rule.exact) return { kind: "irrelevant" };
  const responsive = Object.entries(senders)
    .filter(([, sender]) => !isSlow(ctx, sender))
    .map(([id]) => id)
    .sort();
  const isQuorum = (ids: readonly NodeId[]) =>
    satisfiedAll(withLiveIncarnations(effectiveRulesets, liveIncarnations), ctx.self, new Set([ctx.self, ...ids]));
  if (!isQuorum(responsive)) return { kind: "no_quorum" };
  if (leading.stage !== "established" || counted === null) return { kind: "initial", responsive };
  const staying = responsive.filter((id) => counted.includes(id));
  if (!isQuorum(staying)) return { kind: "insufficient", responsive };
  const steady = responsive.filter((id) => staying.includes(id) || isSteady(ctx, leading, lookUp(senders, id)));
  return { kind: staying.length === counted.length ? "intact" : "reduced", steady };
}

function relaxesSetting(
  ctx: StepContext,
  { effectiveRulesets, liveIncarnations, counted }: Leading,
  next: readonly NodeId[],
) {
  const [now, then] = [counted, next].map((ids) => enforcementFor(effectiveRulesets, ctx.self, liveIncarnations, ids));
  return now?.ok === true && then?.ok === true && isLooser(then.rule, now.rule);
}

/**
 * The fraction of `detect` after which a slow follower is dropped. The leader needs the rest to detect this and change
 * the setting, so commits wait for `detect` in total.
 */
const SLOW_FOLLOWER_TIMEOUT_FRACTION = 0.9;
/** The fraction of that timeout after which the leader polls frequently, to detect its expiry in time. */
const FAST_POLL_FRACTION = 0.8;

/**
 * Whether a follower has for too long flushed none of the pending WAL, or lagged far behind the quorum LSN. Commits
 * would then wait for this follower alone.
 */
function isSlow(ctx: StepContext, sender: SenderState): boolean {
  return timeoutFractionUsed(ctx, sender) >= 1;
}

function timeoutFractionUsed({ nowMs, config }: StepContext, { stalledSinceMs, lagsSinceMs }: SenderState): number {
  const sinceMs = Math.min(stalledSinceMs ?? nowMs, lagsSinceMs ?? nowMs);
  return (nowMs - sinceMs) / (config.timings.detectMs * SLOW_FOLLOWER_TIMEOUT_FRACTION);
}

function isSteady({ nowMs, config }: StepContext, { quorumLsn }: Leading, sender: SenderState | undefined): boolean {
  if (sender === undefined || nowMs - sender.sinceMs < config.timings.detectMs) return false;
  return sender.flushLsn + LAG_CAUGHT_UP_BYTES >= quorumLsn;
}

/**
 * Whether the leader should poll PostgreSQL now: a follower on which commits depend is about to time out, or its
 * sidecar has reported, ahead of PostgreSQL, that it stopped streaming.
 */
export function mayHaveLostSyncStandby(ctx: StepContext): boolean {
  const state = ctx.state();
  return neededFollowers(ctx).some(([id, sender]) => {
    const peer = lookUp(ctx.volatile.peers, id);
    const used = timeoutFractionUsed(ctx, sender);
    return (used >= FAST_POLL_FRACTION && used <= 1) || !(isFresh(state, peer) && peer.status.streaming);
  });
}

/** Whether commits may be waiting for a single follower, because it has unflushed WAL or clients wrote recently. */
export function mayWaitForSingleStandby(ctx: StepContext): boolean {
  const { detectMs } = ctx.config.timings;
  return neededFollowers(ctx).some(
    ([, { stalledSinceMs, changedMs }]) => stalledSinceMs !== null || !hasPassed(ctx, changedMs, detectMs),
  );
}

/** The connected followers in an inexact setting. Commits may depend on them although others would suffice. */
function neededFollowers(ctx: StepContext): readonly [NodeId, SenderState][] {
  const { leading } = ctx.volatile;
  if (leading?.stage !== "established") return [];
  const enforcement = enforcementFor(leading.effectiveRulesets, ctx.self, leading.liveIncarnations, leading.counted);
  if (!enforcement.ok || enforcement.rule.exact) return [];
  return Object.entries(leading.senders).filter(([id]) => enforcement.rule.followers.includes(id));
}
