/** Elections that an operator requests: their cause, the permitted candidates, and the reply to the operator. */

import { lookUp } from "../lookup.js";
import { type AdminRefusal, type HandoverRequest, operatorCause } from "../messages/admin_requests.js";
import { COLLATION_DIFFERS, withConsent } from "../proposal/consent.js";
import { decide } from "../proposal/decide.js";
import type { CandidateRule } from "../proposal/decision_cache.js";
import { anyNode } from "../proposal/decision_cache.js";
import { byRank, predictReplies } from "../proposal/pre_vote.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import type { LeaderTransfer } from "../state/operations.js";
import type { State, Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { refineBlocked } from "../view/blocked.js";
import { lastCopyProblems } from "../view/last_copy.js";
import { knownLeader } from "../view/leaders.js";
import { isSwitchingOver } from "../view/leadership.js";
import { mayLeadTerm, reachableMembers } from "../view/membership.js";
import { isFresh } from "../view/peers.js";
import { mayElect } from "../view/self.js";
import { permitsOtherOrder } from "../view/takeover.js";
import type { Term } from "../wal/position.js";
import { TERM_NONE } from "../wal/position.js";
import { checkRegion } from "./confirm_region.js";
import { areForceRemoved, checkForceRemoval, formatRemovedNodes, resolveForceRemoval } from "./force_remove.js";
import { refuseLeaderTransfer, replyToLeaderTransfer } from "./replies.js";
import { restoreInProgress } from "./restore.js";
import { transferInProgress } from "./switchover.js";

/** Handles a failover request. It replaces only failure detection; all other conditions of an election apply. */
export function onFailover(ctx: StepContext, call: string, request: HandoverRequest): void {
  const { leaderTransfer } = ctx.volatile;
  if (leaderTransfer?.call === call) return;
  const known = knownLeader(ctx.state());
  const removal = request.giveUp === undefined ? null : resolveForceRemoval(ctx, request.giveUp);
  if (removal?.ok === false) return refuseLeaderTransfer(ctx, call, removal.refusal);
  const requested: LeaderTransfer = {
    kind: "failover",
    stage: "electing",
    call,
    to: request.to,
    polls: 0,
    waitsFor: "",
    from: known?.leader ?? null,
    term: known?.term ?? TERM_NONE,
    cause: request.cause,
    confirmRegion: request.confirmRegion,
    ...(request.acceptsUnfit === true ? { acceptsUnfit: true } : {}),
    sinceMs: ctx.nowMs,
    untilMs: ctx.nowMs + request.deadlineMs,
    ...(removal === null ? {} : { forceRemoval: removal.forceRemoval, minTerm: removal.minTerm }),
  };
  const refusal =
    leaderTransfer !== null
      ? transferInProgress(leaderTransfer)
      : (restoreInProgress(ctx) ?? checkFailover(ctx, requested));
  if (refusal !== null) return refuseLeaderTransfer(ctx, call, refusal);
  ctx.set({ leaderTransfer: requested });
  const { confirmRegion: region } = request;
  if (region !== undefined)
    ctx.logEvent("warn", "region_confirmed", `an operator confirmed region ${region}: ${request.cause}`, { region });
  ctx.logEvent(
    "warn",
    "failover_asked",
    requested.forceRemoval === undefined
      ? `failover${requested.from === null ? "" : ` from ${requested.from}`} requested by an operator: ${request.cause}`
      : `forced removal of ${formatRemovedNodes(requested.forceRemoval)} requested by an operator: ${request.cause}`,
    {
      term: Number(requested.term),
      to: request.to,
    },
  );
}

function otherCoordinatorHint(state: State): string {
  const voters = reachableMembers(state).flatMap(({ node, voter }) => (voter ? [node] : []));
  if (voters.length > 0) return `send the request to ${voters.join(" or ")}`;
  return lastCopyProblems(state)[0]?.next ?? "no voting member is reachable; run quorate explain";
}

/** Runs a pre-vote for the request, which disturbs no node. Returns the refusal if the election would fail. */
function checkFailover(ctx: StepContext, requested: LeaderTransfer): AdminRefusal | null {
  const { to, from } = requested;
  const refusal = (code: AdminRefusal["code"], reason: string, missing: readonly NodeId[], nextStep: string) => ({
    code,
    reason,
    missing,
    nextStep,
  });
  if (ctx.volatile.stopping)
    return refusal("stopping", `${ctx.self} is shutting down`, [], "repeat the command with a sidecar that is running");
  if (ctx.volatile.notMember)
    return refusal(
      "not_member",
      `${ctx.self} is not a member, so it cannot coordinate an election`,
      [],
      otherCoordinatorHint(ctx.state()),
    );
  if (!mayElect(ctx))
    return refusal(
      "no_vote",
      `${ctx.self} cannot vote, so it cannot coordinate an election`,
      [ctx.self],
      otherCoordinatorHint(ctx.state()),
    );
  if (to !== null && to === from)
    return refusal("target_leads", `${to} is already the leader`, [to], "specify another node");
  const predicted = predictReplies(ctx.state(), suspicionFor(requested));
  const answers = withConsent(predicted, (id) => permitsOtherOrder(requested, id));
  const rank = byRank(ctx.state());
  if (requested.forceRemoval !== undefined) return checkForceRemoval(ctx, requested.forceRemoval, answers);
  const decision = decide(answers, ctx.config.initial, rank, [], (id) => isRequestedLeader(requested, id));
  if (decision.ok && !decision.proposal.bootstrapping)
    return checkRegion(ctx.self, decision.proposal, answers, requested.confirmRegion);
  if (decision.ok)
    return refusal(
      "no_cluster",
      "the cluster has not been bootstrapped yet",
      [],
      "start all nodes in the configuration to bootstrap the cluster",
    );
  if (decision.blocked.code === COLLATION_DIFFERS) return { ...decision.blocked, code: "target_unfit" };
  const unrestricted = decide(answers, ctx.config.initial, rank);
  if (!unrestricted.ok) {
    const { reason, missing, nextStep } = refineBlocked(ctx.state(), unrestricted.blocked);
    return refusal("not_possible", reason, missing, nextStep);
  }
  const rules = effectiveRulesetsOf(ctx.postgres.rulesets)?.newest;
  if (to !== null && rules !== undefined && memberOf(rules, to)?.eligible === false)
    return refusal(
      "target_not_eligible",
      `${to} is not eligible to lead under the current ruleset`,
      [to],
      "specify another node",
    );
  const reason =
    to === null
      ? `no node other than ${from} can become leader now`
      : `${to} cannot become leader now: it is unreachable, is not eligible, or has no data`;
  return refusal(
    "nobody_to_lead",
    reason,
    to === null ? [] : [to],
    "check why_not in quorate status, or specify another node",
  );
}

function isRequestedLeader({ to, from, forceRemoval }: LeaderTransfer, id: NodeId): boolean {
  if (forceRemoval !== undefined) return true;
  return to === null ? id !== from : id === to;
}

function suspicionFor(transfer: LeaderTransfer): Suspicion {
  const { kind, call, term, from, cause, sinceMs, forceRemoval, confirmRegion } = transfer;
  const plain = confirmRegion === undefined ? kind : `${kind} with confirmation of region ${confirmRegion}`;
  const what = forceRemoval === undefined ? plain : `forced removal of ${formatRemovedNodes(forceRemoval)}`;
  const requested = call === null ? cause : operatorCause(what, cause);
  return { term, leader: from, firstHand: true, cause: requested, sinceMs };
}

/** The cause of the election that an operator requested; null if none is due. */
export function requestedElection(ctx: StepContext): Suspicion | null {
  const { leaderTransfer, following, leading, suspicion } = ctx.volatile;
  if (leaderTransfer?.stage !== "electing") return null;
  // Another coordinator was faster, and this node is already the leader.
  if (leading !== null && leading.term > leaderTransfer.term && leaderTransfer.to === ctx.self) return null;
  // The request ends once the new leader is established. While that leader is healthy, another election would only
  // depose it.
  if (following !== null && following.term > leaderTransfer.term && suspicion === null) return null;
  return suspicionFor(leaderTransfer);
}

/**
 * Whether an operator's failover replaces this election, however well it advances. It does if the request is directed
 * against that election's candidate, or if the election had already taken long.
 */
export function isOverriddenByFailover(ctx: StepContext, term: Term, startedMs: number): boolean {
  const { leaderTransfer } = ctx.volatile;
  if (leaderTransfer?.kind !== "failover" || startedMs >= leaderTransfer.sinceMs) return false;
  return term <= leaderTransfer.term || startedMs + ctx.config.timings.establishMs <= leaderTransfer.sinceMs;
}

/** Which nodes this coordinator may promote, how it breaks ties, and which members it force-removes. */
export function candidateRule(ctx: StepContext): CandidateRule {
  const { leaderTransfer } = ctx.volatile;
  const unrestricted = { mayBeCandidate: anyNode, prefer: byRank(ctx.state()), forceRemoval: null };
  if (leaderTransfer?.stage !== "electing") return unrestricted;
  const { kind, to, from, forceRemoval } = leaderTransfer;
  if (forceRemoval !== undefined) return { ...unrestricted, forceRemoval };
  const { prefer } = unrestricted;
  const isPastDeadline = ctx.nowMs >= leaderTransfer.untilMs;
  const isTargetReachable = to === ctx.self || (to !== null && isFresh(ctx.state(), lookUp(ctx.volatile.peers, to)));
  if (!isPastDeadline && isTargetReachable) return { ...unrestricted, mayBeCandidate: (id) => id === to };
  // The target is unreachable or the deadline has passed, so the old leader is preferred, in a new term.
  if (kind === "switchover")
    return { ...unrestricted, prefer: (a, b) => Number(b === ctx.self) - Number(a === ctx.self) || prefer(a, b) };
  return { ...unrestricted, mayBeCandidate: isPastDeadline ? anyNode : (id) => id !== from };
}

/**
 * Whether the other nodes are sufficient to elect the switchover target. If so, the former leader recruits itself late,
 * to avoid starting its fenced PostgreSQL while the successor is being promoted.
 */
export function canElectWithoutSelf(ctx: StepContext): boolean {
  const { leaderTransfer, leading } = ctx.volatile;
  if (leaderTransfer?.kind !== "switchover" || leaderTransfer.stage !== "electing" || leading !== null) return false;
  const { mayBeCandidate, prefer } = candidateRule(ctx);
  if (mayBeCandidate(ctx.self)) return false;
  const others = predictReplies(ctx.state(), suspicionFor(leaderTransfer)).filter(({ id }) => id !== ctx.self);
  return decide(others, ctx.config.initial, prefer, [], mayBeCandidate).ok;
}

/** Replies to the request when a leader of a higher term is established, or on timeout. */
export function concludeLeaderTransfer(ctx: StepContext): void {
  const { leaderTransfer, stopping } = ctx.volatile;
  if (leaderTransfer === null || (leaderTransfer.stage !== "electing" && !stopping)) return;
  const next = establishedAbove(ctx, leaderTransfer.term);
  const { detectMs, establishMs } = ctx.config.timings;
  const graceMs = detectMs + 2 * establishMs;
  if (next === null && !stopping && ctx.nowMs < leaderTransfer.untilMs + graceMs) return;
  // The term cannot resume: client access was closed, or is in an unknown state because closing it failed.
  if (isSwitchingOver(ctx)) stepDown(ctx, "handover_ended", `the switchover to ${leaderTransfer.to} has ended`);
  if (next !== null) {
    if (leaderTransfer.forceRemoval !== undefined && !areForceRemoved(ctx, leaderTransfer.forceRemoval, next.leader)) {
      const reason = `no node was force-removed, because enough nodes were available to elect ${next.leader}`;
      return replyToLeaderTransfer(ctx, leaderTransfer.call, { kind: "failed", ...next, reason });
    }
    if (isRequestedLeader(leaderTransfer, next.leader))
      return replyToLeaderTransfer(ctx, leaderTransfer.call, { kind: "done", ...next });
    const reason = `${leaderTransfer.to ?? "another node"} was not elected in time`;
    return replyToLeaderTransfer(ctx, leaderTransfer.call, { kind: "failed", ...next, reason });
  }
  const reason = stopping ? `${ctx.self} is shutting down` : "no leader is established yet";
  replyToLeaderTransfer(ctx, leaderTransfer.call, { kind: "unknown", reason, nextStep: "check quorate status" });
}

function establishedAbove(ctx: StepContext, term: Term): { leader: NodeId; term: Term } | null {
  const { leading, peers } = ctx.volatile;
  const state = ctx.state();
  if (leading?.stage === "established" && leading.term > term) return { leader: ctx.self, term: leading.term };
  for (const [leader, peer] of Object.entries(peers)) {
    if (!isFresh(state, peer)) continue;
    const { role, established, term: led } = peer.status;
    if (role === "leader" && established && led > term && mayLeadTerm(state, peer.status, led))
      return { leader, term: led };
  }
  return null;
}

/** Until when the request restricts the candidates; null if it does not. */
export function candidateRuleEndsMs(ctx: StepContext): number | null {
  const { leaderTransfer, nowMs } = ctx.volatile;
  return leaderTransfer?.stage === "electing" && nowMs < leaderTransfer.untilMs ? leaderTransfer.untilMs : null;
}

/** The times at which the request needs another step, in ms on the clock of `nowMs`. */
export function leaderTransferTicksMs({ volatile }: State): number[] {
  const { leaderTransfer, nowMs } = volatile;
  return leaderTransfer !== null && leaderTransfer.untilMs > nowMs ? [leaderTransfer.untilMs] : [];
}
