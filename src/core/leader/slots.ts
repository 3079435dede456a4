/**
 * Which incarnation may stream under which name in this term, and the slots for them.
 *
 * Postgres counts a copy for each name in `synchronous_standby_names`. So a wiped node gets its old name only once the
 * names in force do not count it (docs/development/protocol.md#h8), and a node may dial only once it has a slot of its own.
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

/** Gives each name to the incarnation that shows up under it. The names in force follow, and then the slots. */
export function admitNewIncarnations(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  for (const id of followersToServe(ctx, leading)) {
    const shown = shownIncarnation(ctx, id);
    const now = ctx.volatile.leading;
    if (shown === undefined || now === null || lookUp(now.liveIncarnations, id) === shown) continue;
    // A `Follow` would make it clone over what may be the only copy of lost commits.
    if (wasGivenUp(ctx, { id, incarnation: shown })) continue;
    if (lookUp(now.liveIncarnations, id) !== undefined && !mayTake(ctx, now, id, shown)) continue;
    const liveIncarnations = { ...now.liveIncarnations, [id]: shown };
    // Without the old incarnation there may be no quorum at all: then the new one has to wait.
    if (!enforcementFor(now.rulesInForce, ctx.self, liveIncarnations).ok) continue;
    updateLeading(ctx, { liveIncarnations });
    ctx.note(
      "info",
      "seated",
      `${id} may stream as incarnation ${shown}: its copy counts if a ruleset names that incarnation`,
      {
        peer: id,
        term: Number(now.term),
      },
    );
  }
}

/**
 * A node that streams keeps its name. A free name goes to an incarnation that the rules name, to a wiped member that is to
 * be one again, or to an observer.
 */
function mayTake(ctx: StepContext, leading: Leading, id: NodeId, shown: Incarnation): boolean {
  if (lookUp(leading.senders, id) !== undefined) return false;
  if (ctx.config.admitObservers) return true;
  const isNamed = leading.ruleset.cohort.some((m) => m.id === id && m.incarnation === shown);
  return isNamed || leading.change?.request.cohort?.some((m) => m.id === id && m.again) === true;
}

/** Makes the slots that are needed now. `advanceLeader` first sets the names: they must not count a wiped node. */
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

/** The slots are as `serve` asked for: followers without one are released. */
export function onFollowersSet(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  const gone = leading.served.map((s) => s.id).filter((id) => !leading.serving.some((s) => s.id === id));
  updateLeading(ctx, { served: leading.serving, sweepAtMs: null });
  if (gone.length > 0)
    ctx.note("info", "released", `keeps no slot for ${gone.join(" and ")} any more`, {
      nodes: gone,
    });
}

/** Whether the slots are those that are needed now. */
export function isServed(ctx: StepContext, leading: Leading): boolean {
  return sameIdentities(toServe(ctx, leading), leading.served);
}

/** The incarnation that may dial under this name; undefined before its slot is there. */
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
