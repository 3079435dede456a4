/**
 * How a diverged node rejoins: by a clone beside its data, or by a rewind in place (docs/development/protocol.md#rejoining).
 *
 * A clone costs no vote. The node clones if that is quick, if its vote may be needed meanwhile, and in doubt. A rewind
 * destroys the log that the node would answer with. So the node is durably a non-voter before the rewind begins, until
 * it has flushed up to the end that its leader reports after that (`regainVote`). Its data is `rewind_incomplete` until
 * the rewind is done.
 */

import { REWIND_FROM_BYTES } from "../limits.js";
import type { Position } from "../log/position.js";
import { formatPosition, POSITION_EMPTY } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { RejoinOptions } from "../messages/postgres_facts.js";
import { nothingCopied } from "../messages/postgres_facts.js";
import { suffices } from "../quorum/sufficiency.js";
import { inForce } from "../ruleset/in_force.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { Incarnation, NodeId, Ruleset } from "../ruleset/ruleset.js";
import type { LocalPostgres } from "../state/postgres.js";
import { STOPPED } from "../state/postgres.js";
import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";
import { hasVote } from "../view/self.js";
import { isCloneDue } from "./next_clone.js";

export interface RejoinChoiceFacts {
  readonly rejoinOptions: RejoinOptions | null;
  /** A node with less data than this clones. */
  readonly fromBytes: number;
  /** A rewind was tried under this term, and the node is still diverged. */
  readonly tried: boolean;
  /** Whether the other nodes could elect a leader alone. `not_yet`: only with some that do not stream yet. */
  readonly others: "suffice" | "not_yet" | "too_few";
  /** The leader is in office, and has checkpointed under its term. */
  readonly checkpointed: boolean;
  /** Since this node accepted its leader. */
  readonly waitedMs: number;
  /** How long this node waits for the other nodes, and for the checkpoint. */
  readonly othersWithinMs: number;
  readonly checkpointWithinMs: number;
}

export type RejoinMethod =
  | { readonly way: "rewind" | "wait" }
  | { readonly way: "clone"; readonly code: string; readonly why: string };

export function chooseRejoinMethod(facts: RejoinChoiceFacts): RejoinMethod {
  const { rejoinOptions, fromBytes, waitedMs } = facts;
  const clone = (code: string, why: string): RejoinMethod => ({ way: "clone", code, why });
  if (rejoinOptions === null) return clone("options_unknown", "it is not known whether its data can be rewound");
  if (facts.tried) return clone("rewind_ineffective", "it was rewound under this term, and has diverged all the same");
  if (rejoinOptions.noRewind !== null) return clone("rewind_unavailable", rejoinOptions.noRewind);
  if (rejoinOptions.bytes === null) return clone("size_unknown", "the size of its data is not known");
  // If there is no room for a clone, even little data is rewound.
  if (rejoinOptions.bytes < fromBytes && (rejoinOptions.noClone ?? null) === null)
    return clone("small_data", `${megabytes(rejoinOptions.bytes)} are cloned quickly, and a clone costs no vote`);
  if (facts.others === "too_few" || (facts.others === "not_yet" && waitedMs >= facts.othersWithinMs))
    return clone(
      "vote_needed",
      "the other voters that stream could not elect a leader: its vote may be needed meanwhile",
    );
  if (facts.others === "suffice" && facts.checkpointed) return { way: "rewind" };
  if (waitedMs >= facts.checkpointWithinMs)
    return clone("no_checkpoint", "its leader has not checkpointed under its term");
  return { way: "wait" };
}

function megabytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MB`;
}

/** Begins a rewind, or waits for what it needs. False: this diverged node has to clone, and the log says why. */
export function rewindsInstead(ctx: StepContext, following: Following): boolean {
  const { postgres } = ctx;
  if (postgres.clone !== null || postgres.finalPosition === null) return false;
  const way = chooseRejoinMethod(factsOf(ctx, following));
  if (way.way !== "clone") {
    if (way.way === "rewind") beginRewind(ctx, following);
    else noteWait(ctx, following);
    return true;
  }
  if (postgres.rejoinOptions !== null && isCloneDue(ctx, following.term))
    ctx.note("info", "clone_instead_of_rewind", `is cloned and not rewound: ${way.why}`, {
      leader: following.leader,
      code: way.code,
    });
  return false;
}

function factsOf(ctx: StepContext, following: Following): RejoinChoiceFacts {
  const { config, postgres, nowMs, volatile } = ctx;
  const leader = lookUp(volatile.peers, following.leader);
  const status = isFresh(ctx.state(), leader) ? leader.status : null;
  const leads = status !== null && status.role === "leader" && status.term === following.term;
  return {
    rejoinOptions: postgres.rejoinOptions,
    fromBytes: config.rewindFromBytes ?? REWIND_FROM_BYTES,
    tried: postgres.rewindTerm === following.term,
    others: hasVote(ctx) ? othersOf(ctx, following, inForce(status?.rulesets ?? [])?.all ?? []) : "suffice",
    checkpointed: leads && status.established && status.checkpointed,
    waitedMs: nowMs - following.sinceMs,
    othersWithinMs: config.timings.detectMs,
    checkpointWithinMs: config.timings.unservedMs,
  };
}

/**
 * Whether the other nodes could elect a leader without this one, by all rules in force in the leader's log. The leader
 * and the followers that stream from it count: none of them can be about to rewind as well. If the leader is not heard,
 * there are no rules to go by, and the answer is `too_few`.
 */
function othersOf(
  ctx: StepContext,
  { leader, term }: Following,
  rulesets: readonly Ruleset[],
): RejoinChoiceFacts["others"] {
  const state = ctx.state();
  const heard: NodeId[] = [];
  const streaming: NodeId[] = [];
  const liveIncarnations: Record<NodeId, Incarnation> = {};
  for (const [id, peer] of Object.entries(ctx.volatile.peers)) {
    if (!isFresh(state, peer) || peer.forgotPromise || !peer.status.voter || peer.status.term !== term) continue;
    liveIncarnations[id] = peer.status.incarnation;
    heard.push(id);
    if (id === leader || peer.status.streaming) streaming.push(id);
  }
  const rules = withLiveIncarnations(rulesets, liveIncarnations);
  const suffice = (ids: readonly NodeId[]) => {
    const set = new Set(ids);
    return rules.length > 0 && ids.some((candidate) => suffices(rules, set, candidate));
  };
  return suffice(streaming) ? "suffice" : suffice(heard) ? "not_yet" : "too_few";
}

/** Why this node cannot stream as it is. */
export function divergedText(position: Position): string {
  return `its position ${formatPosition(position)} is not in the leader's history`;
}

function noteWait(ctx: StepContext, { leader, term }: Following): void {
  if (ctx.volatile.rejoin?.term === term) return;
  const old = ctx.postgres.finalPosition?.position ?? POSITION_EMPTY;
  const work = { source: leader, attempt: 1, reason: divergedText(old), ...nothingCopied("waiting") };
  ctx.set({ rejoin: { term, method: "rewind", ms: 0, percent: 0, work } });
  const text = `is to be rewound from ${leader} once ${leader} has checkpointed under term ${term} and the other voters stream`;
  ctx.note("info", "rewind_awaited", text, { term: Number(term), leader });
}

/** Gives up the vote first: from the moment the rewind begins, this node has no log to vote with. */
function beginRewind(ctx: StepContext, { leader, term }: Following): void {
  const old = ctx.postgres.finalPosition?.position ?? POSITION_EMPTY;
  ctx.promise({ nonVoter: true });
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
  const why = divergedText(old);
  const work = { source: leader, attempt: 1, reason: why, ...nothingCopied("copying") };
  ctx.set({ rejoin: { term, method: "rewind", ms: 0, percent: 0, work } });
  ctx.note("info", "rewinding", `rewinds from ${leader}, and does not vote meanwhile: ${why}`, {
    term: Number(term),
    leader,
    from: formatPosition(old),
  });
}

/** The data is a log again, and the next standstill shows its position. The vote comes back later, by `regainVote`. */
export function onRewound(ctx: StepContext): void {
  ctx.setPostgres({ data: "present", process: "stopped", finalPosition: null });
  ctx.note("info", "rewound", "its data is rewound, and it follows its leader again", {});
}

/** What a failed rewind leaves is no log, and no later failure of another operation makes it one. */
export function dataAfterFailure(
  before: LocalPostgres["data"],
  failed: string | null,
  left: "absent" | "present",
): LocalPostgres["data"] {
  if (before === "wrong_system_id") return "wrong_system_id";
  if (before === "wal_damaged" && left === "present") return "wal_damaged";
  return left === "present" && (before === "rewind_incomplete" || failed === "rewind") ? "rewind_incomplete" : left;
}
