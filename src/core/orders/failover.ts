/** Elections that an operator requests: their cause, the permitted candidates, and the reply to the operator. */

import type { Term } from "../log/position.js";
import { TERM_NONE } from "../log/position.js";
import { lookUp } from "../look_up.js";
import { type HandoverRequest, type OrderRefusal, operatorCause } from "../messages/operators.js";
import { decide } from "../proposal/decide.js";
import type { CandidateRule } from "../proposal/decide_again.js";
import { anyNode } from "../proposal/decide_again.js";
import { answersFromStatuses, byRank } from "../proposal/from_statuses.js";
import { inForce } from "../ruleset/in_force.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import type { LeaderTransfer } from "../state/orders.js";
import type { State, Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/office.js";
import { fitted } from "../view/blocked.js";
import { knownLeader } from "../view/leaders.js";
import { mayLeadTerm } from "../view/membership.js";
import { isHandingOver } from "../view/office.js";
import { isFresh } from "../view/peers.js";
import { hasVote } from "../view/self.js";
import { answerHandover, refuseHandover } from "./answers.js";
import { areGivenUp, membersToGiveUp, namesOf, whyNotGivenUp } from "./give_up.js";
import { underWay } from "./switchover.js";

/** Handles a failover request. It replaces only failure detection; all other conditions of an election apply. */
export function onFailover(ctx: StepContext, call: string, request: HandoverRequest): void {
  const { leaderTransfer } = ctx.volatile;
  if (leaderTransfer?.call === call) return;
  const known = knownLeader(ctx.state());
  const gone = request.giveUp === undefined ? null : membersToGiveUp(ctx, request.giveUp);
  if (gone?.ok === false) return refuseHandover(ctx, call, gone.refusal);
  const ordered: LeaderTransfer = {
    kind: "failover",
    stage: "electing",
    call,
    to: request.to,
    looks: 0,
    waitsFor: "",
    from: known?.leader ?? null,
    term: known?.term ?? TERM_NONE,
    cause: request.cause,
    sinceMs: ctx.nowMs,
    untilMs: ctx.nowMs + request.deadlineMs,
    ...(gone === null ? {} : { givingUp: gone.givingUp }),
  };
  const refusal = leaderTransfer !== null ? underWay(leaderTransfer) : notPossible(ctx, ordered);
  if (refusal !== null) return refuseHandover(ctx, call, refusal);
  ctx.set({ leaderTransfer: ordered });
  ctx.note(
    "warn",
    "failover_asked",
    ordered.givingUp === undefined
      ? `failover${ordered.from === null ? "" : ` from ${ordered.from}`} requested by an operator: ${request.cause}`
      : `forced removal of ${namesOf(ordered.givingUp)} requested by an operator: ${request.cause}`,
    {
      term: Number(ordered.term),
      to: request.to,
    },
  );
}

/** Runs a pre-vote for the request, which disturbs no node. Returns the refusal if the election would fail. */
function notPossible(ctx: StepContext, ordered: LeaderTransfer): OrderRefusal | null {
  const { to, from } = ordered;
  const refusal = (code: OrderRefusal["code"], reason: string, missing: readonly NodeId[], nextStep: string) => ({
    code,
    reason,
    missing,
    nextStep,
  });
  if (ctx.volatile.stopping)
    return refusal("stopping", `${ctx.self} is shutting down`, [], "send the request to another node");
  if (ctx.volatile.notInCohort)
    return refusal(
      "not_member",
      `${ctx.self} is not a member, so it cannot coordinate an election`,
      [],
      "send the request to a member of the cluster",
    );
  if (!hasVote(ctx))
    return refusal(
      "no_vote",
      `${ctx.self} cannot vote, so it cannot coordinate an election`,
      [ctx.self],
      "send the request to another node",
    );
  if (to !== null && to === from)
    return refusal("target_leads", `${to} is already the leader`, [to], "specify another node");
  const answers = answersFromStatuses(ctx.state(), reasonOf(ordered));
  const rank = byRank(ctx.state());
  if (ordered.givingUp !== undefined) return whyNotGivenUp(ctx, ordered.givingUp, answers);
  const decision = decide(answers, ctx.config.initial, rank, [], (id) => isWanted(ordered, id));
  if (decision.ok && !decision.proposal.founding) return null;
  if (decision.ok)
    return refusal(
      "no_cluster",
      "the cluster has not been bootstrapped yet",
      [],
      "start all nodes in the configuration to bootstrap the cluster",
    );
  const anybody = decide(answers, ctx.config.initial, rank);
  if (!anybody.ok) {
    const { reason, missing, nextStep } = fitted(ctx.state(), anybody.blocked);
    return refusal("not_possible", reason, missing, nextStep);
  }
  const rules = inForce(ctx.postgres.rulesets)?.newest;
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

function isWanted({ to, from, givingUp }: LeaderTransfer, id: NodeId): boolean {
  if (givingUp !== undefined) return true;
  return to === null ? id !== from : id === to;
}

function reasonOf({ kind, call, term, from, cause, sinceMs, givingUp }: LeaderTransfer): Suspicion {
  const what = givingUp === undefined ? kind : `forced removal of ${namesOf(givingUp)}`;
  const ordered = call === null ? cause : operatorCause(what, cause);
  return { term, leader: from, firstHand: true, cause: ordered, sinceMs };
}

/** The cause of the election that an operator requested; null if none is due. */
export function orderedElection(ctx: StepContext): Suspicion | null {
  const { leaderTransfer, following, leading, suspicion } = ctx.volatile;
  if (leaderTransfer?.stage !== "electing") return null;
  // Another coordinator was faster, and this node is already the leader.
  if (leading !== null && leading.term > leaderTransfer.term && leaderTransfer.to === ctx.self) return null;
  // The request ends once the new leader is established. While that leader is healthy, another election would only
  // depose it.
  if (following !== null && following.term > leaderTransfer.term && suspicion === null) return null;
  return reasonOf(leaderTransfer);
}

/** Which nodes this coordinator may promote, how it breaks ties, and which members it force-removes. */
export function candidateRule(ctx: StepContext): CandidateRule {
  const { leaderTransfer } = ctx.volatile;
  const anybody = { mayBeCandidate: anyNode, prefer: byRank(ctx.state()), givingUp: null };
  if (leaderTransfer?.stage !== "electing") return anybody;
  const { kind, to, from, givingUp } = leaderTransfer;
  if (givingUp !== undefined) return { ...anybody, givingUp };
  const { prefer } = anybody;
  const late = ctx.nowMs >= leaderTransfer.untilMs;
  const there = to === ctx.self || (to !== null && isFresh(ctx.state(), lookUp(ctx.volatile.peers, to)));
  if (!late && there) return { ...anybody, mayBeCandidate: (id) => id === to };
  // The target is unreachable or the deadline has passed, so the old leader is preferred, in a new term.
  if (kind === "switchover")
    return { ...anybody, prefer: (a, b) => Number(b === ctx.self) - Number(a === ctx.self) || prefer(a, b) };
  return { ...anybody, mayBeCandidate: late ? anyNode : (id) => id !== from };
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
  const others = answersFromStatuses(ctx.state(), reasonOf(leaderTransfer)).filter(({ id }) => id !== ctx.self);
  return decide(others, ctx.config.initial, prefer, [], mayBeCandidate).ok;
}

/** Replies to the request when a leader of a higher term is established, or on timeout. */
export function concludeLeaderTransfer(ctx: StepContext): void {
  const { leaderTransfer, stopping } = ctx.volatile;
  if (leaderTransfer === null || (leaderTransfer.stage !== "electing" && !stopping)) return;
  const next = establishedAbove(ctx, leaderTransfer.term);
  const { detectMs, establishMs } = ctx.config.timings;
  const patienceMs = detectMs + 2 * establishMs;
  if (next === null && !stopping && ctx.nowMs < leaderTransfer.untilMs + patienceMs) return;
  // The term cannot resume: client access was closed, or is in an unknown state because closing it failed.
  if (isHandingOver(ctx)) stepDown(ctx, "handover_ended", `the switchover to ${leaderTransfer.to} has ended`);
  if (next !== null) {
    if (leaderTransfer.givingUp !== undefined && !areGivenUp(ctx, leaderTransfer.givingUp, next.leader)) {
      const reason = `no node was force-removed, because enough nodes were available to elect ${next.leader}`;
      return answerHandover(ctx, leaderTransfer.call, { kind: "failed", ...next, reason });
    }
    if (isWanted(leaderTransfer, next.leader))
      return answerHandover(ctx, leaderTransfer.call, { kind: "done", ...next });
    const reason = `${leaderTransfer.to ?? "another node"} was not elected in time`;
    return answerHandover(ctx, leaderTransfer.call, { kind: "failed", ...next, reason });
  }
  const reason = stopping ? `${ctx.self} is shutting down` : "no leader is established yet";
  answerHandover(ctx, leaderTransfer.call, { kind: "unknown", reason, nextStep: "check quorate status" });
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
