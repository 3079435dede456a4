/** The leader's `Follow` calls. */

import { lookUp, withEntry } from "../lookup.js";
import type { Unreachable } from "../messages/events.js";
import type { FollowRequest, FollowResult } from "../messages/nodes.js";
import type { Incarnation, NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { updateLeading } from "../state/step_context.js";
import { earlyConnectPosition } from "../term/leadership.js";
import { ownRemoval } from "../view/forks.js";
import { isStaleInstance } from "../view/relocation.js";
import { followersToServe } from "./followers.js";
import { servedIncarnation } from "./slots.js";

export function repeatFollowCalls(ctx: StepContext): void {
  sendFollow(ctx, false);
}

/** Repeats `Follow`, which is idempotent, to every member that is not following in this term. */
export function sendFollow(ctx: StepContext, urgently: boolean): void {
  const { leading, peers } = ctx.volatile;
  if (leading === null) return;
  // Followers log in with a role that the bootstrap record creates, so they cannot connect earlier.
  if (leading.history !== null && leading.request.bootstrapping && leading.firstRecord === null) return;
  let sent = leading.followSentMs;
  for (const id of followersToServe(ctx, leading)) {
    const peer = lookUp(peers, id);
    const last = lookUp(sent, id);
    const due = urgently || last === undefined || hasPassed(ctx, last, ctx.config.timings.followIntervalMs);
    if (!due || (!urgently && isFollowing(ctx, leading, id))) continue;
    const incarnation = servedIncarnation(leading, id);
    // A wiped node must not stream under its old name, which would count toward the quorum
    // (design/invariants.md#h8).
    if (incarnation === undefined || (peer?.status != null && peer.status.incarnation !== incarnation)) continue;
    if (!urgently && peer?.connected !== true) continue;
    if (peer?.status != null && peer.status.promise > leading.term) continue;
    if (isStaleInstance(ctx.state(), id)) continue;
    sent = withEntry(sent, id, ctx.nowMs);
    ctx.emit({ kind: "send_follow", to: id, request: followRequest(ctx, leading, incarnation) });
  }
  if (sent !== leading.followSentMs) updateLeading(ctx, { followSentMs: sent });
}

export function onFollowResult(ctx: StepContext, peer: NodeId, result: FollowResult | Unreachable): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  const { [peer]: loggedReason, ...others } = leading.followRefused;
  if (result.ok === "unreachable") {
    if (loggedReason === undefined) updateLeading(ctx, { followRefused: { ...others, [peer]: "unreachable" } });
    return;
  }
  if (result.ok) {
    if (loggedReason !== undefined) updateLeading(ctx, { followRefused: others });
    return;
  }
  const { code, reason } = result.refusal;
  if (loggedReason === reason) return;
  updateLeading(ctx, { followRefused: { ...others, [peer]: reason } });
  ctx.logEvent("info", "follow_refused", `${peer} refused to follow this leader: ${reason}`, { peer, code });
}

/**
 * A node that connected during the promotion streams without the history, but needs it to accept clients. A restarted
 * sidecar does not know which calls of its predecessor arrived.
 */
function isFollowing(ctx: StepContext, leading: Leading, id: NodeId): boolean {
  const status = lookUp(ctx.volatile.peers, id)?.status;
  return (
    (leading.history === null || lookUp(leading.followSentMs, id) !== undefined) &&
    lookUp(leading.followRefused, id) === undefined &&
    status != null &&
    status.role === "follower" &&
    status.term === leading.term &&
    (leading.history === null || status.streaming || ["cloning", "rewinding"].includes(status.postgres))
  );
}

function followRequest(ctx: StepContext, leading: Leading, memberIncarnation: Incarnation): FollowRequest {
  const { history, systemIdentifier, request } = leading;
  return {
    term: leading.term,
    attempt: request.attempt,
    leader: ctx.self,
    leaderIncarnation: ctx.durable.incarnation,
    memberIncarnation,
    ready: history === null || systemIdentifier === null ? null : { history, systemIdentifier },
    beginsAt: earlyConnectPosition(request),
    restoreTerm: ctx.durable.restoreTerm,
    removal: ownRemoval(ctx.state()) ?? undefined,
  };
}
