/**
 * Chooses how a diverged node rejoins: by a clone beside its data, or by a rewind in place
 * (design/rejoining.md#rejoining).
 *
 * A node can still become leader during a clone, so it clones if that is quick, if it may be needed, or in case of
 * doubt. A rewind destroys its WAL, so it first persists its position, and votes with that alone until it has data again.
 * Its data is `rewind_incomplete` until the rewind ends.
 */

import { REWIND_FROM_BYTES } from "../limits.js";
import { lookUp } from "../lookup.js";
import type { RejoinOptions } from "../messages/postgres_facts.js";
import { initialCopyProgress } from "../messages/postgres_facts.js";
import { suffices } from "../quorum/sufficiency.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { Incarnation, NodeId, Ruleset } from "../ruleset/ruleset.js";
import type { LocalPostgres } from "../state/postgres.js";
import { STOPPED } from "../state/postgres.js";
import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { recordDiscardedWal } from "../term/discarded_wal.js";
import { dropPositionOnlyVote, keepPositionOnlyVote } from "../term/position_only_vote.js";
import { isFresh } from "../view/peers.js";
import { previousDataToKeep } from "../view/restore.js";
import { hasVote } from "../view/self.js";
import type { Position } from "../wal/position.js";
import { comparePositions, formatPosition, POSITION_EMPTY } from "../wal/position.js";
import { isCloneDue } from "./clone_retry.js";
import { clonesKeepFailing } from "./clone_source.js";

export interface RejoinChoiceFacts {
  readonly rejoinOptions: RejoinOptions | null;
  /** A node with less data than this clones. */
  readonly fromBytes: number;
  /** A rewind was tried in this term, and the node is still diverged. */
  readonly tried: boolean;
  readonly clonesKeepFailing: boolean;
  /** Whether the other nodes alone could elect a leader. `not_yet`: only with nodes that are not streaming yet. */
  readonly others: "suffice" | "not_yet" | "too_few";
  /** The leader is established and has completed a checkpoint in its term. */
  readonly checkpointed: boolean;
  /** Time since this node accepted its leader. */
  readonly waitedMs: number;
  /** How long this node waits for the other nodes, and for the checkpoint. */
  readonly othersWithinMs: number;
  readonly checkpointWithinMs: number;
}

export type RejoinMethod =
  { readonly method: "rewind" | "wait" } | { readonly method: "clone"; readonly code: string; readonly why: string };

/** A clone from the leader would wait for the same checkpoint, so this limit is only for one that fails. */
const CHECKPOINT_WAIT_MS = 600_000;

const KEEP_DATA: RejoinMethod = {
  method: "clone",
  code: "previous_data",
  why: "the data must be kept, because it may have acknowledged commits that the leader lacks",
};

export function chooseRejoinMethod(facts: RejoinChoiceFacts): RejoinMethod {
  const { rejoinOptions, fromBytes, waitedMs } = facts;
  const clone = (code: string, reason: string): RejoinMethod => ({ method: "clone", code, why: reason });
  if (rejoinOptions === null) return clone("options_unknown", "could not determine whether the data can be rewound");
  if (facts.tried) return clone("rewind_ineffective", "the data is still diverged after a rewind in this term");
  if (rejoinOptions.noRewind !== null) return clone("rewind_unavailable", rejoinOptions.noRewind);
  if (rejoinOptions.bytes === null) return clone("size_unknown", "the data size is unknown");
  // If a clone would not fit on the disk or keeps failing, even a small data directory is rewound.
  if (rejoinOptions.bytes < fromBytes && (rejoinOptions.noClone ?? null) === null && !facts.clonesKeepFailing)
    return clone(
      "small_data",
      `cloning ${megabytes(rejoinOptions.bytes)} is fast, and the node keeps its data meanwhile`,
    );
  if (facts.others === "too_few" || (facts.others === "not_yet" && waitedMs >= facts.othersWithinMs))
    return clone(
      "vote_needed",
      "this node may be needed, because the other streaming voters could not elect a leader or have no second database",
    );
  if (facts.others === "suffice" && facts.checkpointed) return { method: "rewind" };
  if (waitedMs >= facts.checkpointWithinMs)
    return clone("no_checkpoint", "the leader has not completed a checkpoint in its term");
  return { method: "wait" };
}

function megabytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MB`;
}

/** Starts a rewind or waits for its preconditions. Returns false, and logs the reason, if the node must clone. */
export function tryRewind(ctx: StepContext, following: Following): boolean {
  const { postgres } = ctx;
  if (postgres.clone !== null || postgres.finalPosition === null) return false;
  const mustKeep = previousDataToKeep(ctx.state()) !== null || ctx.durable.discardedCommits !== undefined;
  const method = mustKeep ? KEEP_DATA : chooseRejoinMethod(rejoinFacts(ctx, following));
  if (method.method !== "clone") {
    if (method.method === "rewind") beginRewind(ctx, following);
    else reportRewindWait(ctx, following);
    return true;
  }
  if (postgres.rejoinOptions !== null && postgres.cloneWait?.term !== following.term && isCloneDue(ctx, following))
    ctx.logEvent("info", "clone_instead_of_rewind", `cloning instead of rewinding: ${method.why}`, {
      leader: following.leader,
      code: method.code,
    });
  return false;
}

function rejoinFacts(ctx: StepContext, following: Following): RejoinChoiceFacts {
  const { config, postgres, nowMs, volatile } = ctx;
  const leader = lookUp(volatile.peers, following.leader);
  const status = isFresh(ctx.state(), leader) ? leader.status : null;
  const leads = status !== null && status.role === "leader" && status.term === following.term;
  const askedMs = postgres.rewindWait?.term === following.term ? postgres.rewindWait.sinceMs : nowMs;
  return {
    rejoinOptions: postgres.rejoinOptions,
    fromBytes: config.rewindFromBytes ?? REWIND_FROM_BYTES,
    tried: postgres.rewindTerm === following.term,
    clonesKeepFailing: clonesKeepFailing(ctx, following),
    others: hasVote(ctx)
      ? sufficiencyWithoutSelf(ctx, following, effectiveRulesetsOf(status?.rulesets ?? [])?.all ?? [])
      : "suffice",
    checkpointed: leads && status.established && status.checkpointed,
    waitedMs: nowMs - following.sinceMs,
    othersWithinMs: config.timings.detectMs,
    checkpointWithinMs:
      leads && status.established ? askedMs - following.sinceMs + CHECKPOINT_WAIT_MS : config.timings.unservedMs,
  };
}

/**
 * Whether the other nodes could elect a leader without this one, under all rulesets in effect in the leader's WAL. Only
 * the leader and its streaming followers count, since none of them can be about to rewind too. If the leader is
 * unreachable, the rulesets are unknown and the result is `too_few`.
 *
 * Example: five nodes use `majority`, n1 leads, and n4 and n5 have diverged. Both may rewind while n2 and n3 stream. If
 * n3 is down, neither may count on the other: two rewinds would leave only n1 and n2 with data.
 */
function sufficiencyWithoutSelf(
  ctx: StepContext,
  { leader, term }: Following,
  rulesets: readonly Ruleset[],
): RejoinChoiceFacts["others"] {
  const state = ctx.state();
  const reachable: NodeId[] = [];
  const streaming: NodeId[] = [];
  const liveIncarnations: Record<NodeId, Incarnation> = {};
  for (const [id, peer] of Object.entries(ctx.volatile.peers)) {
    if (!isFresh(state, peer) || peer.lostPromise || !peer.status.voter || peer.status.term !== term) continue;
    liveIncarnations[id] = peer.status.incarnation;
    reachable.push(id);
    if (id === leader || peer.status.streaming) streaming.push(id);
  }
  const rules = withLiveIncarnations(rulesets, liveIncarnations);
  // If the leader had the only other database, its loss during the rewind would leave none. An operator's own
  // threshold takes precedence.
  const hasDatabase = (id: NodeId) => id !== leader && lookUp(ctx.volatile.peers, id)?.status?.witness === undefined;
  const { rewindFromBytes = REWIND_FROM_BYTES } = ctx.config;
  const canClone = (ctx.postgres.rejoinOptions?.noClone ?? null) === null && rewindFromBytes === REWIND_FROM_BYTES;
  const suffice = (ids: readonly NodeId[]) => {
    if (canClone && !ids.some(hasDatabase)) return false;
    const set = new Set(ids);
    return rules.length > 0 && ids.some((candidate) => suffices(rules, set, candidate));
  };
  return suffice(streaming) ? "suffice" : suffice(reachable) ? "not_yet" : "too_few";
}

/** Describes why a diverged node cannot stream. */
export function describeDivergence(position: Position): string {
  return `WAL position ${formatPosition(position)} has diverged from the leader's timeline history`;
}

function reportRewindWait(ctx: StepContext, { leader, term }: Following): void {
  if (ctx.postgres.rewindWait?.term !== term) ctx.setPostgres({ rewindWait: { term, sinceMs: ctx.nowMs } });
  if (ctx.volatile.rejoin?.term === term) return;
  const old = ctx.postgres.finalPosition?.position ?? POSITION_EMPTY;
  const work = { source: leader, attempt: 1, reason: describeDivergence(old), ...initialCopyProgress("waiting") };
  ctx.set({ rejoin: { term, method: "rewind", ms: 0, percent: 0, work } });
  const text =
    `waiting to rewind from ${leader} until ${leader} has completed a checkpoint in term ${term} and the other ` +
    "voters are streaming";
  ctx.logEvent("info", "rewind_awaited", text, { term: Number(term), leader });
}

/**
 * Persists the position first: once the rewind starts, this node has no valid WAL to read it from.
 *
 * Example: n3 has acknowledged 2:0/50, and restarts during its rewind. If it voted as an empty node, it could help to
 * elect n2 at 2:0/40. Its persisted position rules out every candidate with older WAL.
 */
function beginRewind(ctx: StepContext, { leader, term }: Following): void {
  const old = ctx.postgres.finalPosition?.position ?? POSITION_EMPTY;
  recordDiscardedWal(ctx, ctx.durable.promotionStarted);
  keepPositionOnlyVote(ctx, old);
  ctx.persist({ nonVoter: true });
  ctx.operate({ kind: "rewind", leader, term }, term);
  ctx.setPostgres({
    data: "rewind_incomplete",
    ...STOPPED,
    rewindTerm: term,
    position: POSITION_EMPTY,
    flushLsn: null,
    replayLsn: null,
    postmasterPid: null,
  });
  const reason = describeDivergence(old);
  const work = { source: leader, attempt: 1, reason, ...initialCopyProgress("copying") };
  ctx.set({ rejoin: { term, method: "rewind", ms: 0, percent: 0, work } });
  ctx.logEvent("info", "rewinding", `rewinding from ${leader}: ${reason}. This node cannot become leader meanwhile.`, {
    term: Number(term),
    leader,
    from: formatPosition(old),
  });
}

/** The data is usable again, and stopping replication reports its position. */
export function onRewound(ctx: StepContext): void {
  ctx.setPostgres({ data: "present", process: "stopped", finalPosition: null });
  ctx.logEvent("info", "rewound", "rewind complete; following the leader again", {});
}

/**
 * Ends the position-only vote, before this node can acknowledge anything. Data that covers the old position has a full
 * vote, like a clone (design/invariants.md#h7).
 */
export function endPositionOnlyVote(ctx: StepContext, position: Position): void {
  const { rewindsFrom } = ctx.durable;
  if (rewindsFrom === undefined) return;
  dropPositionOnlyVote(ctx);
  ctx.persist({ nonVoter: comparePositions(position, rewindsFrom) < 0 });
}

/** The state of the data after a failed operation. Data from a failed rewind stays unusable, whatever fails later. */
export function dataAfterFailure(
  before: LocalPostgres["data"],
  failed: string | null,
  remaining: "absent" | "present",
): LocalPostgres["data"] {
  if (before === "wrong_system_id") return "wrong_system_id";
  if (before === "wal_damaged" && remaining === "present") return "wal_damaged";
  return remaining === "present" && (before === "rewind_incomplete" || failed === "rewind")
    ? "rewind_incomplete"
    : remaining;
}
