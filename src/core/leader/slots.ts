/**
 * Tracks which incarnation may stream under each name in this term, and manages the replication slots.
 *
 * PostgreSQL counts standbys by their names in `synchronous_standby_names`. A wiped node therefore gets its old name
 * only once the setting no longer counts that name (docs/development/protocol.md#h8), and a node may connect only once
 * it has its own slot.
 */

import { lookUp } from "../look_up.js";
import { enforcementFor } from "../quorum/enforcement.js";
import type { NodeIdentity } from "../ruleset/members.js";
import type { Incarnation, NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { updateLeading } from "../state/step_context.js";
import { wasGivenUp } from "../view/membership.js";
import { shownIncarnation } from "../view/peers.js";
import { followersToServe } from "./followers.js";

/**
 * Assigns each name to the incarnation that reports it. `synchronous_standby_names` is updated next, and then the
 * slots.
 */
export function admitNewIncarnations(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  for (const id of followersToServe(ctx, leading)) {
    const shown = shownIncarnation(ctx, id);
    const now = ctx.volatile.leading;
    if (shown === undefined || now === null || lookUp(now.liveIncarnations, id) === shown) continue;
    // `Follow` would make the node clone over what may be the only copy of lost commits.
    if (wasGivenUp(ctx, { id, incarnation: shown })) continue;
    if (lookUp(now.liveIncarnations, id) !== undefined && !mayTake(ctx, now, id, shown)) continue;
    const liveIncarnations = { ...now.liveIncarnations, [id]: shown };
    // If no quorum is possible without the old incarnation, the new one must wait.
    if (!enforcementFor(now.rulesInForce, ctx.self, liveIncarnations).ok) continue;
    updateLeading(ctx, { liveIncarnations });
    ctx.note(
      "info",
      "seated",
      `allowing ${id} to stream as incarnation ${shown}; it counts toward the quorum only if a ruleset lists ` +
        "that incarnation",
      {
        peer: id,
        term: Number(now.term),
      },
    );
  }
}

/**
 * A streaming node keeps its name. A free name goes to an incarnation in the ruleset, to a wiped member that is being
 * readmitted, or to an observer.
 */
function mayTake(ctx: StepContext, leading: Leading, id: NodeId, shown: Incarnation): boolean {
  if (lookUp(leading.senders, id) !== undefined) return false;
  if (ctx.config.admitObservers) return true;
  const isNamed = leading.ruleset.cohort.some((m) => m.id === id && m.incarnation === shown);
  return isNamed || leading.change?.request.cohort?.some((m) => m.id === id && m.again) === true;
}

/**
 * Updates the slots. `advanceLeader` sets `synchronous_standby_names` first, so that it does not count a wiped node.
 */
export function serve(ctx: StepContext): void {
  const { leading, postgres } = ctx.volatile;
  if (leading === null || postgres.op !== null) return;
  const { sweepAtMs } = leading;
  if (sweepAtMs !== null && !hasPassed(ctx, sweepAtMs)) return;
  const followers = toServe(ctx, leading);
  if (sweepAtMs === null && sameIdentities(followers, leading.served)) return;
  updateLeading(ctx, { serving: followers });
  ctx.operate({ kind: "set_followers", followers }, leading.term);
}

/** The slots requested by `serve` are in place, and those of other followers are dropped. */
export function onFollowersSet(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  const gone = leading.served.map((s) => s.id).filter((id) => !leading.serving.some((s) => s.id === id));
  updateLeading(ctx, { served: leading.serving, sweepAtMs: null });
  if (gone.length > 0)
    ctx.note("info", "released", `dropped the replication slot of ${gone.join(" and ")}`, {
      nodes: gone,
    });
}

/** Whether exactly the required slots exist. */
export function isServed(ctx: StepContext, leading: Leading): boolean {
  return sameIdentities(toServe(ctx, leading), leading.served);
}

/** The incarnation that may connect under this name; undefined until its slot exists. */
export function servedAs(leading: Leading, id: NodeId): Incarnation | undefined {
  const live = lookUp(leading.liveIncarnations, id);
  return leading.served.some((s) => s.id === id && s.incarnation === live) ? live : undefined;
}

function toServe(ctx: StepContext, leading: Leading): NodeIdentity[] {
  return followersToServe(ctx, leading).flatMap((id) => {
    const incarnation = lookUp(leading.liveIncarnations, id);
    return incarnation === undefined ? [] : [{ id, incarnation }];
  });
}

function sameIdentities(a: readonly NodeIdentity[], b: readonly NodeIdentity[]): boolean {
  return a.length === b.length && a.every((s, i) => s.id === b[i]?.id && s.incarnation === b[i]?.incarnation);
}
