/** The recruitment stage: one attempt at a term, until the replies are sufficient or another attempt outbids it. */

import { lookUp } from "../lookup.js";
import type { Unreachable } from "../messages/events.js";
import { type RecruitRequest, type RecruitResult, type Refusal, sameAttempt } from "../messages/nodes.js";
import { findAdoptionBlocker } from "../operations/adopt.js";
import { canElectWithoutSelf } from "../operations/failover.js";
import { isReplayed } from "../proposal/decide.js";
import { isUp } from "../proposal/pre_vote.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Recruiting } from "../state/election.js";
import type { State, Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { canOutbid, nextTerm } from "../view/leaders.js";
import { isElectingSuccessor } from "../view/leadership.js";
import { isMember } from "../view/membership.js";
import { isFresh, peerRecordOf, reportsVote } from "../view/peers.js";
import { finalPositionOf } from "../view/postgres.js";
import { requestedRemoval } from "../view/region_evidence.js";
import { comparePositions, TERM_NONE, type Term } from "../wal/position.js";
import { acceptsUnreplayed, anyNodeHasReplayLag, hasReplayed, withRecruitDue } from "./awaiting_replay.js";
import { executeProposal } from "./catching_up.js";
import { abandonElection, allowsOnlyReturn, decideOnReplies, electorate, isElectionSuperseded } from "./election.js";
import { awaitsPreferredReply } from "./preferences.js";

export function startElection(ctx: StepContext, reason: Suspicion, failedAttempts: number, restoreTerm?: Term): void {
  const { timings, upgrade } = ctx.config;
  const { cause } =
    typeof upgrade === "object" && ctx.postgres.position.timeline === upgrade.timeline ? upgrade : reason;
  const [next, minTerm = TERM_NONE] = [nextTerm(ctx), ctx.volatile.leaderTransfer?.minTerm];
  const term = restoreTerm ?? (minTerm > next ? minTerm : next);
  // The sidecar's start ID and the operation number make the attempt unique, even across restarts.
  const attempt = { node: ctx.self, nonce: `${ctx.config.sidecarStart}-${ctx.volatile.nextOp}` };
  const started = reason.term === TERM_NONE ? ctx.volatile.startedMs : ctx.nowMs;
  const mayWait = anyNodeHasReplayLag(ctx) || canElectWithoutSelf(ctx);
  const election: Recruiting = {
    stage: "recruiting",
    term,
    attempt,
    cause,
    restores: restoreTerm !== undefined,
    ...(restoreTerm === undefined && allowsOnlyReturn(ctx) ? { isReturn: true } : {}),
    removes: requestedRemoval(ctx.state()),
    suspectedMs: reason.sinceMs,
    startedMs: ctx.nowMs,
    resendAtMs: ctx.nowMs + timings.resendIntervalMs,
    graceUntilMs: ctx.nowMs + timings.graceMs,
    recruitLateAtMs: ctx.nowMs + (mayWait ? timings.recruitDelayWithLagMs : timings.recruitDelayMs),
    awaitAllUntilMs: reason.term === TERM_NONE ? started + 2 * timings.detectMs : ctx.nowMs,
    contacted: [],
    widened: false,
    replies: {},
    repliedMs: {},
    refusals: {},
    failedCatchUps: [],
    awaitsReplaySinceMs: null,
    failedAttempts,
  };
  ctx.set({ election, nextOp: ctx.volatile.nextOp + 1 });
  ctx.logEvent("info", "recruiting", `starting an election for term ${term}: ${cause}`, {
    term: Number(term),
    cause,
    first_hand: reason.firstHand,
  });
  advanceRecruiting(ctx, election);
}

export function advanceRecruiting(ctx: StepContext, previous: Recruiting): void {
  let election = previous;
  if (isElectionSuperseded(ctx, election))
    return abandonElection(
      ctx,
      election,
      "superseded",
      "this node promised a higher term, or the term already has a leader",
      false,
    );
  if (hasPassed(ctx, election.resendAtMs)) {
    election = {
      ...election,
      contacted: election.contacted.filter(
        (id) => hasFinalReply(election, id) || lookUp(election.refusals, id) !== undefined,
      ),
      resendAtMs: ctx.nowMs + ctx.config.timings.resendIntervalMs,
      widened: election.widened || !decideOnReplies(ctx, election).ok,
    };
  }
  election = sendRecruits(ctx, election);
  ctx.set({ election });
  if (!election.restores) concludeRecruitment(ctx, election);
}

/** A node that is replaying or rewinding may be able to lead when it has finished, and one that offers no WAL may offer it. */
function hasFinalReply(election: Recruiting, id: NodeId): boolean {
  const reply = lookUp(election.replies, id);
  return hasReplayed(election, id) && reply?.rewindsFrom === undefined && reply?.walFrom !== reply?.position.lsn;
}

/**
 * Recruits nodes with a running PostgreSQL immediately, and the others after a delay. They would have to start
 * PostgreSQL first, which takes CPU time from the election.
 */
function sendRecruits(ctx: StepContext, election: Recruiting): Recruiting {
  const state = ctx.state();
  const { term, attempt } = election;
  const contacted = [...election.contacted];
  const isSelfOptional = canElectWithoutSelf(ctx) && !hasPassed(ctx, ownVoteDueMs(state, election));
  const { adopting } = ctx.durable;
  const adopts = adopting == null ? {} : { adopts: adopting.systemIdentifier };
  const voters = electorate(ctx, election);
  const serves = mustKeepServing(ctx, election, voters);
  for (const id of voters) {
    if (contacted.includes(id)) continue;
    const peer = lookUp(ctx.volatile.peers, id);
    if (id === ctx.self && serves) continue;
    const isReady = id === ctx.self ? !isSelfOptional : isFresh(state, peer) && isUp(peer.status);
    if (!isReady && !hasPassed(ctx, election.recruitLateAtMs)) continue;
    contacted.push(id);
    const request: RecruitRequest = {
      term,
      attempt,
      seen: peerRecordOf(state, id),
      acceptsUnreplayed: acceptsUnreplayed(ctx, election, id),
      restores: election.restores,
      ...adopts,
      ...(election.removes === undefined ? {} : { removes: election.removes }),
    };
    ctx.emit({ kind: "send_recruit", to: id, request: request });
  }
  return contacted.length === election.contacted.length ? election : { ...election, contacted };
}

/** When a former leader stops waiting for the other votes that its target needs: shortly after the target's own. */
export function ownVoteDueMs({ volatile, config }: State, { repliedMs }: Recruiting): number {
  const { kind, to = null } = volatile.leaderTransfer ?? {};
  const sinceMs = kind === "switchover" && to !== null ? lookUp(repliedMs, to) : undefined;
  return (sinceMs ?? Number.POSITIVE_INFINITY) + config.timings.graceMs;
}

export function onRecruitResult(
  ctx: StepContext,
  peer: NodeId,
  request: RecruitRequest,
  result: RecruitResult | Unreachable,
): void {
  const { election } = ctx.volatile;
  if (
    election.stage !== "recruiting" ||
    election.term !== request.term ||
    !sameAttempt(election.attempt, request.attempt)
  )
    return;
  if (result.ok === "unreachable") return;
  if (result.ok) {
    const answers = { ...election.replies, [peer]: result.answer };
    const answered = { ...election, replies: answers, repliedMs: { ...election.repliedMs, [peer]: ctx.nowMs } };
    // A former leader that is asked to replay starts PostgreSQL, and then cannot follow its successor at once.
    const isFinal = isReplayed(result.answer) || (peer === ctx.self && isElectingSuccessor(ctx.state()));
    ctx.set({ election: isFinal ? answered : withRecruitDue(answered, peer) });
  } else if (result.refusal.code !== "not_ready" && result.refusal.code !== "stopping") {
    ctx.logEvent(
      "info",
      "recruit_refused",
      `${peer} refused to vote in the leader election for term ${request.term}: ${result.refusal.reason}`,
      {
        peer,
        code: result.refusal.code,
      },
    );
    ctx.set({ election: { ...election, refusals: { ...election.refusals, [peer]: result.refusal } } });
  }
}

/**
 * Whether a refusal shows that another attempt has recruited the node, so that a higher term is needed. The election
 * continues without an unknown node, whose promise does not count, and without a node whose promise is too high to
 * outbid.
 */
function isOutbidBy(ctx: StepContext, election: Recruiting, id: NodeId, { promise, code }: Refusal): boolean {
  const status = lookUp(ctx.volatile.peers, id)?.status;
  if (status != null && !isMember(ctx.state(), status)) return false;
  return (promise > election.term && canOutbid(ctx, promise)) || code === "promised_to_another";
}

/** Executes the decision once the replies are sufficient and no outstanding reply is worth waiting for. */
function concludeRecruitment(ctx: StepContext, election: Recruiting): void {
  const decision = decideOnReplies(ctx, election);
  if (!decision.ok) {
    // Without any reply, the decision would wrongly report that no cluster exists.
    if (Object.keys(election.replies).length > 0) ctx.set({ blocked: decision.blocked });
    else if (ctx.postgres.unmanaged !== null) ctx.set({ blocked: findAdoptionBlocker(ctx) });
    const isOutbid = Object.entries(election.refusals).some(([id, refusal]) => isOutbidBy(ctx, election, id, refusal));
    if (isOutbid) abandonElection(ctx, election, "outbid", "superseded by another election attempt", true);
    return;
  }
  // Another attempt has won. Its leader may have changed the ruleset, so that the two recruitments need not intersect.
  if (decision.proposal.position.timeline >= election.term)
    return abandonElection(ctx, election, "outbid", "a node has WAL of this term or a later one", true);
  const outstanding = electorate(ctx, election).filter(
    (id) => lookUp(election.replies, id) === undefined && lookUp(election.refusals, id) === undefined,
  );
  const state = ctx.state();
  const worthWaiting = outstanding.filter((id) => {
    if (!hasPassed(ctx, election.awaitAllUntilMs)) return true;
    if (awaitsPreferredReply(ctx, election, decision.proposal, id)) return true;
    // Only this node has the restored data, so faster replies from the others would elect the replaced state.
    if (id === ctx.self && ctx.volatile.restore?.swapStarted === true) return finalPositionOf(ctx) !== null;
    const peer = lookUp(ctx.volatile.peers, id);
    return !hasPassed(ctx, election.graceUntilMs) && isFresh(state, peer) && peer.status.postgres === "running";
  });
  if (worthWaiting.length === 0) executeProposal(ctx, election, decision.proposal);
}

/**
 * Whether this node is the primary being adopted and must keep serving clients. Recruiting it stops PostgreSQL, so it
 * is recruited last, when no missing reply can prolong the downtime. If another node has more WAL, it is never stopped.
 */
function mustKeepServing(ctx: StepContext, election: Recruiting, electorate: readonly NodeId[]): boolean {
  const { unmanaged } = ctx.postgres;
  if (unmanaged === null) return false;
  return electorate.some((id) => {
    if (id === ctx.self) return false;
    const answer = lookUp(election.replies, id);
    return answer === undefined || !reportsVote(answer) || comparePositions(answer.position, unmanaged.position) > 0;
  });
}
