/**
 * Assigns one relay in each remote region to the nodes whose copies cannot count under this leader
 * (design/regions.md#relays). No decision depends on an assignment: only direct connections count.
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { RelayAssignment } from "../messages/relays.js";
import { mayCount } from "../quorum/may_count.js";
import { followerName } from "../quorum/sync_standby_names.js";
import { regionOf } from "../ruleset/regions.js";
import { memberOf, type NodeId, priorityOf, type Ruleset } from "../ruleset/ruleset.js";
import { sameItems } from "../shallow_equal.js";
import { hasPassed, isUnresponsiveFor } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import { type StepContext, updateLeading } from "../state/step_context.js";
import { reportsFailingProbe } from "../view/health.js";
import { isFresh } from "../view/peers.js";
import { recallMs } from "../view/relays.js";
import { evaluateChange } from "./change/readiness.js";
import { servedIncarnation } from "./slots.js";

/** A node becomes a relay only if it is at most this far behind the leader. */
const NEW_RELAY_LAG_BYTES = 16n << 20n;
/** A relay is replaced beyond this lag. It is high because more streams do not help if the link is the bottleneck. */
const RELAY_LAG_BYTES = 256n << 20n;

export function assignRelays(ctx: StepContext): void {
  const { leading, leaderTransfer } = ctx.volatile;
  if (leading?.stage !== "established") return;
  const home = regionOf(memberOf(leading.ruleset, ctx.self));
  if (home === null && leading.relays.length + leading.recalled.length === 0) return;
  // Any node may be the target of a switchover, or belong to the successor's quorum.
  const next = home === null || leaderTransfer !== null ? [] : chooseAssignments(ctx, leading, home);
  const relays = next.map((now) => leading.relays.find((was) => isSame(was, now)) ?? now);
  const withdrawn = leading.relays.filter(({ node }) => !relays.some((now) => now.node === node));
  const recalled = [
    ...leading.recalled.filter(({ atMs }) => !hasPassed(ctx, atMs, recallMs(ctx))),
    ...withdrawn.map(({ node }) => ({ node, atMs: ctx.nowMs })),
  ];
  if (!sameItems(recalled, leading.recalled)) updateLeading(ctx, { recalled });
  if (sameItems(relays, leading.relays)) return;
  updateLeading(ctx, { relays });
  const pairs = relays.map(({ node, relay }) => `${node} from ${relay}`);
  const what = pairs.length === 0 ? "all nodes stream from the leader" : `streaming ${pairs.join(", ")}`;
  ctx.logEvent("info", "relays_assigned", `relays changed: ${what}`, {
    term: Number(leading.term),
    nodes: relays.map(({ node }) => node),
    relays: relays.map(({ relay }) => relay),
  });
}

function isSame(a: RelayAssignment, b: RelayAssignment): boolean {
  return a.node === b.node && a.relay === b.relay;
}

function chooseAssignments(ctx: StepContext, leading: Leading, home: string): RelayAssignment[] {
  const regions = remoteFollowers(ctx, leading, home);
  if (regions.size === 0) return [];
  const requested = requestedRuleset(ctx, leading);
  return [...regions.values()].flatMap((followers) => {
    const direct = followers.filter((status) => mustStreamDirectly(ctx, leading, requested, status));
    const relay = chooseRelay(ctx, leading, followers, direct);
    if (relay === undefined) return [];
    return followers
      .filter((status) => status.node !== relay && !direct.includes(status) && mayBeRelayed(leading, status, relay))
      .map(({ node }) => ({ node, relay }));
  });
}

/** The reachable followers of this term in each region except the leader's. */
function remoteFollowers(ctx: StepContext, leading: Leading, home: string): Map<string, NodeStatus[]> {
  const regions = new Map<string, NodeStatus[]>();
  for (const { id } of leading.served) {
    const peer = lookUp(ctx.volatile.peers, id);
    const status = peer?.status;
    if (peer === undefined || status == null) continue;
    // A restarted sidecar reattaches only to a server that is still streaming.
    const isRelayed = leading.relays.some(({ node }) => node === id);
    if (isRelayed ? isUnresponsiveFor(ctx, peer, ctx.config.timings.backWithinMs) : !isFresh(ctx.state(), peer))
      continue;
    if (status.term !== leading.term || status.incarnation !== servedIncarnation(leading, id)) continue;
    const region = regionOf(memberOf(leading.ruleset, id) ?? status.facts);
    if (region !== null && region !== home) regions.set(region, [...(regions.get(region) ?? []), status]);
  }
  return regions;
}

/** The ruleset of a change that has not begun. From then on it is among the rulesets in effect. */
function requestedRuleset(ctx: StepContext, leading: Leading): Ruleset | null {
  if (leading.change?.stage !== "waiting") return null;
  const evaluation = evaluateChange(ctx, leading, leading.change.request);
  return evaluation.kind === "no_rules" ? null : evaluation.target;
}

/** Whether the node's copy may count now or under the requested ruleset, or the node is about to become a member. */
function mustStreamDirectly(ctx: StepContext, leading: Leading, requested: Ruleset | null, status: NodeStatus) {
  const { node } = status;
  const rulesets = requested === null ? leading.effectiveRulesets : [...leading.effectiveRulesets, requested];
  if (rulesets.some((ruleset) => mayCount(ruleset, ctx.self, node))) return true;
  if (leading.syncStandbyNames.includes(`"${followerName(node, leading.term)}"`)) return true;
  const member = memberOf(leading.ruleset, node);
  if (member !== undefined) return member.incarnation !== status.incarnation;
  return !ctx.config.observers.includes(node) || rulesets.some((ruleset) => memberOf(ruleset, node) !== undefined);
}

function mayBeRelayed({ relays, recalled }: Leading, status: NodeStatus, relay: NodeId): boolean {
  if (status.acceptsRelay !== true || status.unreached?.includes(relay) === true) return false;
  const current = relays.find(({ node }) => node === status.node);
  if (current !== undefined) return current.relay === relay;
  return status.streaming && !recalled.some(({ node }) => node === status.node);
}

/**
 * Keeps the current relay while it is healthy. Otherwise prefers a node that streams directly anyway, and then the node
 * that should lead this region, because an automatic switchover needs a direct connection.
 */
function chooseRelay(
  ctx: StepContext,
  leading: Leading,
  followers: readonly NodeStatus[],
  direct: readonly NodeStatus[],
): NodeId | undefined {
  const current = followers.find(({ node }) => leading.relays.some(({ relay }) => relay === node));
  if (current !== undefined && isHealthyRelay(ctx, leading, current, RELAY_LAG_BYTES)) return current.node;
  const rank = (status: NodeStatus) => {
    const member = memberOf(leading.ruleset, status.node);
    return [direct.includes(status), member?.eligible === true, member !== undefined, priorityOf(member ?? {})];
  };
  const compare = (a: NodeStatus, b: NodeStatus) =>
    rank(b).reduce<number>((order, value, i) => order || Number(value) - Number(rank(a)[i]), 0);
  // A better node may report `canRelay` a poll later, and should not lose for that reason.
  const isStarting = ({ node, canRelay, witness }: NodeStatus) =>
    canRelay !== true &&
    witness === undefined &&
    !hasPassed(ctx, lookUp(leading.senders, node)?.sinceMs ?? leading.establishedMs ?? 0, ctx.config.timings.detectMs);
  const best = followers
    .filter((status) => isStarting(status) || isHealthyRelay(ctx, leading, status, NEW_RELAY_LAG_BYTES))
    .sort(compare)[0];
  return best?.canRelay === true ? best.node : undefined;
}

function isHealthyRelay(ctx: StepContext, leading: Leading, status: NodeStatus, lagBytes: bigint): boolean {
  const sender = lookUp(leading.senders, status.node);
  if (sender === undefined || status.canRelay !== true) return false;
  if (status.room?.lacking === true || reportsFailingProbe(status)) return false;
  const isStalled = hasPassed(ctx, sender.stalledSinceMs ?? ctx.nowMs, ctx.config.timings.stallMs);
  return !isStalled && sender.flushLsn + lagBytes >= leading.flushLsn;
}
