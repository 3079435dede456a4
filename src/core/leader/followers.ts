/**
 * The nodes that a leader serves: the members of every ruleset in effect and of a requested one, plus a limited number
 * of observers, which are either configured or invited by a join request. No other node receives passwords or data.
 */

import { OBSERVERS_MAX } from "../limits.js";
import { lookUp } from "../lookup.js";
import { followersOf } from "../ruleset/members.js";
import { findConflictingName } from "../ruleset/node_names.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { RequestedRuleset } from "../state/change.js";
import { isUnresponsiveFor } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";

/**
 * Only an operator request gives new nodes access to data and passwords. They may clone while the request waits, and
 * even after it was refused, until the term ends.
 */
export function invitedWith(
  leading: Leading | null,
  { targetMembers: members }: Pick<RequestedRuleset, "targetMembers">,
): readonly NodeId[] {
  return [...new Set([...(leading?.invited ?? []), ...(members ?? []).map(({ id }) => id)])].sort();
}

/** The observers with recent contact. One that is down for longer loses its slot, because a slot retains WAL. */
function activeObservers(ctx: StepContext, { invited }: Leading): readonly NodeId[] {
  const { admitObservers, observers, timings } = ctx.config;
  if (!admitObservers || invited.length + observers.length === 0) return [];
  const { observerTimeoutMs } = timings;
  return [...new Set([...observers, ...invited])].filter((id) => {
    const peer = lookUp(ctx.volatile.peers, id);
    return peer !== undefined && peer.status !== null && !isUnresponsiveFor(ctx, peer, observerTimeoutMs);
  });
}

/**
 * The last result of `memberFollowers` for each list of rulesets in effect. The list keeps its identity until the
 * rulesets change.
 */
const memberFollowersCache = new WeakMap<
  Leading["effectiveRulesets"],
  { readonly ruleset: Leading["ruleset"]; readonly leader: NodeId; readonly ids: readonly NodeId[] }
>();

/** The followers in the current rulesets, sorted. Cached, because the leader needs them several times per step. */
function memberFollowers({ effectiveRulesets, ruleset }: Leading, leader: NodeId): readonly NodeId[] {
  const last = memberFollowersCache.get(effectiveRulesets);
  if (last?.ruleset === ruleset && last.leader === leader) return last.ids;
  const ids = followersOf([...effectiveRulesets, ruleset], leader);
  memberFollowersCache.set(effectiveRulesets, { ruleset, leader, ids });
  return ids;
}

/** All nodes that the leader sends `Follow` to and serves, sorted. */
export function followersToServe(ctx: StepContext, leading: Leading): readonly NodeId[] {
  const members = memberFollowers(leading, ctx.self);
  const requested = leading.change?.request.targetMembers ?? [];
  const observing = activeObservers(ctx, leading);
  if (requested.length === 0 && observing.length === 0) return members;
  const ids = new Set(members);
  for (const { id } of requested) ids.add(id);
  ids.delete(ctx.self);
  // An observer that is already served keeps its slot, even during a short outage. New observers rank after it.
  const serves = new Set([...Object.keys(leading.senders), ...leading.served.map(({ id }) => id)]);
  const has = (id: NodeId) => Number(serves.has(id));
  // PostgreSQL would count an observer toward the quorum if its name is equivalent to a member's.
  const mayObserve = (id: NodeId) => !ids.has(id) && findConflictingName(id, [...ids]) === undefined;
  const observers = observing.filter(mayObserve).sort((a, b) => has(b) - has(a) || (a < b ? -1 : 1));
  return [...ids, ...observers.slice(0, OBSERVERS_MAX)].sort();
}
