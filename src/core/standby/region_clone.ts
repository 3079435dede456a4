/**
 * Keeps clones within a region (design/regions.md#clones-within-a-region). These choices affect only speed:
 * whatever its source, a clone is validated before the swap.
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import { initialCopyProgress } from "../messages/postgres_facts.js";
import { satisfiedAll } from "../quorum/policy.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import { regionOf } from "../ruleset/regions.js";
import { hasPassed } from "../state/clock.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";
import { reportsNoSql } from "../view/without_sql.js";
import { isEmptyPosition, type Term } from "../wal/position.js";
import { failuresInLastHour } from "./clone_retry.js";
import type { Leader } from "./damaged_wal.js";

/** The leader must still have the WAL that follows the clone, and its `wal_keep_size` is larger than this. */
const SOURCE_LAG_MAX_BYTES = 64n * 2n ** 20n;

interface Region {
  readonly leader: NodeStatus;
  /** The other reachable nodes of this node's region that can serve a base backup, sorted by name. */
  readonly nodes: readonly NodeStatus[];
  /** The clones of this node that failed in this term. */
  readonly failures: number;
}

export function reachableStatuses(ctx: StepContext): NodeStatus[] {
  const state = ctx.state();
  return Object.values(ctx.volatile.peers).flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []));
}

/** Null unless this node and the leader are known to be in different regions. */
function remoteRegion(ctx: StepContext, { leader: id, term }: Leader): Region | null {
  const { config, postgres, volatile } = ctx;
  const own = regionOf(config.initial.nodes.find((node) => node.id === ctx.self));
  const leader = lookUp(volatile.peers, id)?.status ?? null;
  if (own === null || leader === null || config.witness === true) return null;
  if ((regionOf(leader.facts) ?? own) === own) return null;
  // The leader lacks the WAL after this node's last clone, and another one from the region could end as early.
  if (postgres.slotLostInTerm === term && volatile.rejoin?.method === "clone" && postgres.cloneWait?.term !== term)
    return null;
  const failed = failuresInLastHour(ctx);
  const nodes = reachableStatuses(ctx)
    .filter((status) => regionOf(status.facts) === own && hasUsableData(status))
    .filter(
      ({ node }) =>
        !postgres.unreached.includes(node) && !failed.some((each) => each.sourceIsCorrupt && each.source === node),
    )
    .sort((a, b) => (a.node < b.node ? -1 : 1));
  return { leader, nodes, failures: failed.filter((each) => each.term === term).length };
}

export function hasUsableData({ witness, facts, cannotConnect, problems = [] }: NodeStatus): boolean {
  const isHealthy = cannotConnect !== true && !problems.some(({ code }) => code === "corrupt_pages");
  return isHealthy && !reportsNoSql({ problems }) && witness === undefined && facts.applyDelayMs === undefined;
}

function lagOf({ replayLsn }: NodeStatus, leader: NodeStatus): bigint {
  return (leader.flushLsn ?? 0n) - (replayLsn ?? 0n);
}

/** The node of this region to clone from, if any. */
export function regionalSource(ctx: StepContext, following: Leader): string | null {
  const region = remoteRegion(ctx, following);
  if (region === null) return null;
  const { term } = following;
  const { position } = ctx.postgres;
  const isSource = (status: NodeStatus) =>
    status.streaming &&
    status.term === term &&
    lagOf(status, region.leader) <= SOURCE_LAG_MAX_BYTES &&
    // A base backup of a standby ends at its replay position, which must not be before this node's old position.
    effectiveRulesetsOf(status.rulesets)?.newestNumber.term === term &&
    (position.timeline < term || (status.replayLsn ?? 0n) >= position.lsn);
  return region.nodes.find(isSource)?.node ?? null;
}

/** Whether a node is cloning or rewinding for the first time in this term, or has done so and is catching up. */
function isCopying(
  { term: followed, postgres, streaming, whyNot, facts: { rejoin } }: NodeStatus,
  term: Term,
): boolean {
  if (followed !== term || rejoin?.term !== term || rejoin.method === "stream") return false;
  // A clone from a backup does not cross regions, so this node can build its own meanwhile.
  if (rejoin.work !== null && (rejoin.work.attempt > 1 || rejoin.work.origin !== undefined)) return false;
  const isStartingCopy = rejoin.work?.phase !== "waiting" && whyNot === null;
  return postgres === "cloning" || postgres === "rewinding" || isStartingCopy || streaming;
}

/** Whether a node may be about to clone. It may not have received `Follow` yet. */
function mayBeginClone({ term: followed, streaming, position, facts }: NodeStatus, term: Term): boolean {
  return !streaming && (followed === term || isEmptyPosition(position)) && (facts.rejoin?.work?.attempt ?? 1) === 1;
}

/** Whether commits, or the establishment of the leader, may need this node in addition to the awaited one. */
function isNeeded(ctx: StepContext, { leader, term }: Leader, region: Region, awaited: NodeStatus): boolean {
  const rules = effectiveRulesetsOf(region.leader.rulesets)?.effectiveRulesets;
  // At bootstrap, the leader's first ruleset and the other nodes' clones are reported a moment after `Follow`.
  const { cloneWait } = ctx.postgres;
  const isEarly = cloneWait?.term !== term || !hasPassed(ctx, cloneWait.sinceMs, ctx.config.timings.detectMs);
  if (rules === undefined) return !isEarly;
  const willCount = (status: NodeStatus) =>
    (status.streaming && status.term === term) ||
    isCopying(status, term) ||
    (isEarly && !region.nodes.includes(status));
  const counted = [region.leader, awaited, ...reachableStatuses(ctx).filter(willCount)];
  const incarnations = Object.fromEntries(counted.map(({ node, incarnation }) => [node, incarnation]));
  return !satisfiedAll(withLiveIncarnations(rules, incarnations), leader, new Set(Object.keys(incarnations)));
}

/**
 * Whether this node postpones its clone until another node of its region can be the source. Of the nodes that need a
 * clone at the same time, the first by name copies the leader.
 */
export function waitsForRegion(ctx: StepContext, following: Leader): boolean {
  const { term } = following;
  const region = remoteRegion(ctx, following);
  if (region === null || region.failures > 0) return false;
  const awaited = findAwaited(ctx, region.nodes, term);
  if (awaited === null || isNeeded(ctx, following, region, awaited.status)) return false;
  const { peerDiscoveryMs, bootstrapMs } = ctx.config.timings;
  const progressMs = trackProgress(ctx, term, awaited, region.leader);
  return !hasPassed(ctx, progressMs, awaited.kind === "about_to_copy" ? peerDiscoveryMs : 2 * bootstrapMs);
}

/** The node of this region that copies the data first. */
interface Awaited {
  readonly kind: "copying" | "about_to_copy";
  readonly status: NodeStatus;
}

function findAwaited(ctx: StepContext, nodes: readonly NodeStatus[], term: Term): Awaited | null {
  const copying = nodes.find((status) => isCopying(status, term));
  if (copying !== undefined) return { kind: "copying", status: copying };
  const first = nodes.find((status) => status.node < ctx.self && mayBeginClone(status, term));
  return first === undefined ? null : { kind: "about_to_copy", status: first };
}

/** Returns when the awaited node last made progress. */
function trackProgress(ctx: StepContext, term: Term, { kind, status }: Awaited, leader: NodeStatus): number {
  const { node, streaming, facts } = status;
  const stage = kind === "copying" ? `${facts.rejoin?.work?.phase} ${facts.rejoin?.work?.bytes}` : "";
  const lagBytes = kind === "copying" && streaming ? lagOf(status, leader) : 0n;
  const before = ctx.postgres.cloneWait;
  const isSameNode = before?.term === term && before.node === node;
  if (isSameNode && before.stage === stage && before.lagBytes <= lagBytes) return before.progressMs;
  const sinceMs = before?.term === term ? before.sinceMs : ctx.nowMs;
  ctx.setPostgres({ cloneWait: { term, sinceMs, node, stage, lagBytes, progressMs: ctx.nowMs } });
  if (isSameNode) return ctx.nowMs;
  const reason = `${node} is copying the data into this region first`;
  const work = { source: node, attempt: 1, reason, ...initialCopyProgress("waiting") };
  ctx.set({ rejoin: { term, method: "clone", ms: 0, percent: 0, work } });
  ctx.logEvent("info", "clone_waits_for_region", `waiting to clone from ${node}: ${reason}`, { peer: node });
  return ctx.nowMs;
}
