/** The recruitment stage: one attempt at a term, until the replies are sufficient or another attempt outbids it. */

import { comparePositions, TERM_FIRST, TERM_NONE } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { Unreachable } from "../messages/events.js";
import { type RecruitRequest, type RecruitResult, type Refusal, sameAttempt } from "../messages/nodes.js";
import { canElectWithoutSelf } from "../orders/failover.js";
import { isReplayed } from "../proposal/decide.js";
import { isUp } from "../proposal/from_statuses.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Recruiting } from "../state/election.js";
import type { Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { canOutbid, highestTerm } from "../view/leaders.js";
import { isMember } from "../view/membership.js";
import { isFresh, seenOf } from "../view/peers.js";
import { decideOnAnswers, electorate, giveUp, overtaken } from "./answers.js";
import { acceptsUnreplayed, askingAgain, hasNodeBehindInReplay, hasReplayed } from "./awaiting_replay.js";
import { carryOut } from "./catching_up.js";

export function begin(ctx: StepContext, reason: Suspicion, failedAttempts: number): void {
  const { timings } = ctx.config;
  const next = highestTerm(ctx) + 1n;
  const term = next < TERM_FIRST ? TERM_FIRST : next;
  // The sidecar's start ID and the operation number make the attempt unique, even across restarts.
  const attempt = { node: ctx.self, nonce: `${ctx.config.sidecarStart}-${ctx.volatile.nextOp}` };
  const started = reason.term === TERM_NONE ? ctx.volatile.startedMs : ctx.nowMs;
  const election: Recruiting = {
    stage: "recruiting",
    term,
    attempt,
    cause: reason.cause,
    suspectedMs: reason.sinceMs,
    startedMs: ctx.nowMs,
    askAgainMs: ctx.nowMs + timings.askAgainMs,
    graceUntilMs: ctx.nowMs + timings.graceMs,
    askLateMs: ctx.nowMs + (hasNodeBehindInReplay(ctx) ? timings.askLateBehindMs : timings.askLateMs),
    awaitAllUntilMs: reason.term === TERM_NONE ? started + 2 * timings.detectMs : ctx.nowMs,
    asked: [],
    widened: false,
    answers: {},
    answeredMs: {},
    refusals: {},
    failedCatchUps: [],
    awaitsReplaySinceMs: null,
    failedAttempts,
  };
  ctx.set({ election, nextOp: ctx.volatile.nextOp + 1 });
  ctx.note("info", "recruiting", `starting an election for term ${term}: ${reason.cause}`, {
    term: Number(term),
    cause: reason.cause,
    first_hand: reason.firstHand,
  });
  goOnRecruiting(ctx, election);
}

export function goOnRecruiting(ctx: StepContext, was: Recruiting): void {
  let election = was;
  if (overtaken(ctx, election))
    return giveUp(
      ctx,
      election,
      "superseded",
      "this node promised a higher term, or the term already has a leader",
      false,
    );
  if (hasPassed(ctx, election.askAgainMs)) {
    election = {
      ...election,
      asked: election.asked.filter((id) => hasReplayed(election, id) || lookUp(election.refusals, id) !== undefined),
      askAgainMs: ctx.nowMs + ctx.config.timings.askAgainMs,
      widened: election.widened || !decideOnAnswers(ctx, election).ok,
    };
  }
  election = ask(ctx, election);
  ctx.set({ election });
  conclude(ctx, election);
}

/**
 * Recruits nodes with a running PostgreSQL immediately, and the others after a delay. They would have to start
 * PostgreSQL first, which takes CPU time from the election.
 */
function ask(ctx: StepContext, election: Recruiting): Recruiting {
  const state = ctx.state();
  const { term, attempt } = election;
  const asked = [...election.asked];
  const spared = canElectWithoutSelf(ctx);
  const { adopting } = ctx.durable;
  const adopts = adopting == null ? {} : { adopts: adopting.systemIdentifier };
  const voters = electorate(ctx, election);
  const serves = servesUntilLast(ctx, election, voters);
  for (const id of voters) {
    if (asked.includes(id)) continue;
    const peer = lookUp(ctx.volatile.peers, id);
    if (id === ctx.self && serves) continue;
    const quick = id === ctx.self ? !spared : isFresh(state, peer) && isUp(peer.status);
    if (!quick && !hasPassed(ctx, election.askLateMs)) continue;
    asked.push(id);
    const request: RecruitRequest = {
      term,
      attempt,
      seen: seenOf(state, id),
      acceptsUnreplayed: acceptsUnreplayed(ctx, election, id),
      ...adopts,
    };
    ctx.emit({ kind: "send_recruit", to: id, request });
  }
  return asked.length === election.asked.length ? election : { ...election, asked };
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
    const answers = { ...election.answers, [peer]: result.answer };
    const answered = { ...election, answers, answeredMs: { ...election.answeredMs, [peer]: ctx.nowMs } };
    ctx.set({ election: isReplayed(result.answer) ? answered : askingAgain(answered, peer) });
  } else if (result.refusal.code !== "not_ready" && result.refusal.code !== "stopping") {
    ctx.note("info", "recruit_refused", `${peer} refused to promise term ${request.term}: ${result.refusal.reason}`, {
      peer,
      code: result.refusal.code,
    });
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
function conclude(ctx: StepContext, election: Recruiting): void {
  const decision = decideOnAnswers(ctx, election);
  if (!decision.ok) {
    // Without any reply, the decision would wrongly report that no cluster exists.
    if (Object.keys(election.answers).length > 0) ctx.set({ blocked: decision.blocked });
    const lost = Object.entries(election.refusals).some(([id, refusal]) => isOutbidBy(ctx, election, id, refusal));
    if (lost) giveUp(ctx, election, "outbid", "superseded by another election attempt", true);
    return;
  }
  const silent = electorate(ctx, election).filter(
    (id) => lookUp(election.answers, id) === undefined && lookUp(election.refusals, id) === undefined,
  );
  const state = ctx.state();
  const worthWaiting = silent.filter((id) => {
    if (!hasPassed(ctx, election.awaitAllUntilMs)) return true;
    const peer = lookUp(ctx.volatile.peers, id);
    return !hasPassed(ctx, election.graceUntilMs) && isFresh(state, peer) && peer.status.postgres === "running";
  });
  if (worthWaiting.length === 0) carryOut(ctx, election, decision.proposal);
}

/**
 * Whether this node is the primary being adopted and must keep serving clients. Recruiting it stops PostgreSQL, so it
 * is recruited last, when no missing reply can prolong the downtime. If another node has more WAL, it is never stopped.
 */
function servesUntilLast(ctx: StepContext, election: Recruiting, electorate: readonly NodeId[]): boolean {
  const { unadopted } = ctx.postgres;
  if (unadopted === null) return false;
  return electorate.some((id) => {
    if (id === ctx.self) return false;
    const answer = lookUp(election.answers, id);
    return answer === undefined || !answer.voter || comparePositions(answer.position, unadopted.position) > 0;
  });
}
