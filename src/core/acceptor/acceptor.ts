/**
 * The acceptor: keeps this node's promises (docs/development/protocol.md#recruitment).
 *
 * A node promises a term to one attempt, ever. It follows no leader whose term is below its promise. It begins at most
 * one promotion a term. Each of the three is on disk before the node answers. The answer to a `Recruit` needs the final
 * position: the keeper first stops replication, then `answerPending` replies.
 */

import { PENDING_CALLS_MAX, TERM_REAL_MAX } from "../limits.js";
import { contains } from "../log/history.js";
import { formatLsn } from "../log/lsn.js";
import { comparePositions, formatPosition, isEmptyPosition, TERM_NONE, type Term } from "../log/position.js";
import { lookUp } from "../look_up.js";
import {
  type FollowRequest,
  type NodeStatus,
  type PromoteRequest,
  type RecruitRequest,
  type Refusal,
  type RefusalCode,
  type Sender,
  sameAttempt,
} from "../messages/nodes.js";
import { inForce } from "../ruleset/in_force.js";
import type { StepContext } from "../state/step_context.js";
import { leasesLeft } from "../term/lease_granted.js";
import { beginLease } from "../term/lease_held.js";
import { beginLeading, stepDown } from "../term/office.js";
import { whyNotTakenOver } from "../view/adoption.js";
import { isCopied } from "../view/copied.js";
import { isLeap } from "../view/leaders.js";
import { isMember, isNamedBy, mayLeadTerm } from "../view/membership.js";
import { yields } from "../view/office.js";
import { allSeen } from "../view/peers.js";
import { finalPositionOf, flushedPositionOf } from "../view/postgres.js";
import { foundingText, foundsNothing, hasLostItsData, hasVote, otherSystemId } from "../view/self.js";
import { move } from "./copied.js";

const NO_VOTE_YET = "its data_dir is a copy, and another one could still vote";

export function refuse(ctx: StepContext, code: RefusalCode, reason: string): { ok: false; refusal: Refusal } {
  return { ok: false, refusal: { code, reason, promise: ctx.durable.promise.term } };
}

/**
 * Refuses a sender that no rules name, and a term far above all that members show (docs/development/protocol.md#unknown-nodes). The
 * code makes an honest sender ask again: this node may not have heard the newer rules or the other members yet.
 */
function refusesStranger(
  ctx: StepContext,
  from: Sender,
  term: Term,
  isKnown: boolean,
  reply: (code: RefusalCode, reason: string) => void,
): boolean {
  const why = !isKnown
    ? `no ruleset that ${ctx.self} knows names ${from.node} (${from.incarnation})`
    : isLeap(ctx, term)
      ? `term ${term} is far above all that the members show`
      : null;
  if (why === null) return false;
  const key = `${from.node} ${from.incarnation} ${isKnown}`;
  if (ctx.volatile.strangerNoted !== key) {
    ctx.set({ strangerNoted: key });
    ctx.note("warn", "stranger_refused", `promises nothing to ${from.node}: ${why}`, {
      peer: from.node,
      term: Number(term),
    });
  }
  reply("not_ready", why);
  return true;
}

export function onRecruit(ctx: StepContext, call: string, from: Sender, request: RecruitRequest): void {
  const reply = (code: RefusalCode, reason: string) =>
    ctx.emit({ kind: "answer_recruit", call, result: refuse(ctx, code, reason) });
  const { promise } = ctx.durable;
  if (ctx.volatile.stopping) return reply("stopping", `${ctx.self} is being stopped`);
  const other = otherSystemId(ctx, from);
  if (other !== null) return reply("foreign_cluster", other);
  // The coordinator was restored from a snapshot and does not know it yet. It would count its own answer, although it
  // has forgotten promises (docs/development/protocol.md#restored-and-foreign-data).
  if (lookUp(ctx.volatile.peers, from.node)?.forgotPromise === true)
    return reply("non_voter", `${from.node} was restored from a snapshot and has not caught up: it may not elect`);
  if (yields(ctx)) return reply("not_ready", `${ctx.self} gave up its term so that another node can lead`);
  if (request.term > TERM_REAL_MAX)
    return reply("stale_term", `term ${request.term} is beyond what a timeline can count`);
  if (request.term < promise.term) return reply("stale_term", `${ctx.self} has promised term ${promise.term}`);
  if (request.term === promise.term) {
    if (!sameAttempt(promise.attempt, request.attempt))
      return reply("promised_to_another", `${ctx.self} has promised term ${promise.term} to another attempt`);
    if (ctx.volatile.following !== null || ctx.volatile.leading !== null)
      return reply("already_follows", `${ctx.self} already takes part in term ${promise.term}`);
    return enqueue(ctx, call, request);
  }
  if (refusesStranger(ctx, from, request.term, isMember(ctx.state(), from), reply)) return;
  const untouched = whyNotTakenOver(ctx.state(), from.node, request.adopts);
  if (untouched !== null) return reply("not_ready", untouched);
  failPending(ctx, "stale_term", `${ctx.self} has promised term ${request.term} meanwhile`);
  ctx.promise({ promise: { term: request.term, attempt: request.attempt } });
  stepDown(ctx, "higher_promise", `promised term ${request.term} to ${request.attempt.node}`);
  takeOver(ctx);
  ctx.set({ following: null });
  cancelClone(ctx);
  ctx.note("info", "promised", `promised term ${request.term} to ${request.attempt.node}`, {
    term: Number(request.term),
    coordinator: request.attempt.node,
  });
  enqueue(ctx, call, request);
}

function enqueue(ctx: StepContext, call: string, request: RecruitRequest): void {
  const calls = ctx.volatile.pending?.calls ?? [];
  if (calls.length >= PENDING_CALLS_MAX) {
    ctx.emit({
      kind: "answer_recruit",
      call,
      result: refuse(ctx, "not_ready", `${ctx.self} already has ${calls.length} calls waiting for its position`),
    });
    return;
  }
  const { term, attempt, acceptsUnreplayed = null } = request;
  const sinceMs = ctx.volatile.pending?.sinceMs ?? ctx.nowMs;
  ctx.set({ pending: { term, attempt, sinceMs, acceptsUnreplayed, calls: [...calls, call] } });
}

export function failPending(ctx: StepContext, code: RefusalCode, reason: string): void {
  for (const call of ctx.volatile.pending?.calls ?? [])
    ctx.emit({ kind: "answer_recruit", call, result: refuse(ctx, code, reason) });
  ctx.set({ pending: null });
}

/** Answers the recruitment as soon as the position is final: at once for a node without data. */
export function answerPending(ctx: StepContext): void {
  const pending = ctx.volatile.pending;
  if (pending === null || pending.calls.length === 0) return;
  const held = pending.acceptsUnreplayed === true ? flushedPositionOf(ctx) : finalPositionOf(ctx);
  if (held === null) return;
  for (const call of pending.calls) {
    ctx.emit({
      kind: "answer_recruit",
      call,
      result: {
        ok: true,
        answer: {
          position: held.position,
          rulesets: held.rulesets ?? [],
          voter: hasVote(ctx),
          incarnation: ctx.durable.incarnation,
          systemIdentifier: ctx.durable.systemIdentifier,
          initial: foundingText(ctx),
          leases: leasesLeft(ctx.state()),
          promises: ctx.durable.promises,
          seen: allSeen(ctx.state()),
          ...(ctx.postgres.walFrom === null ? {} : { walFrom: ctx.postgres.walFrom }),
          ...(held.replayLsn === null ? {} : { replayLsn: held.replayLsn }),
          ...(held.partialRecord || held.receivedMore ? { partialRecord: true } : {}),
        },
      },
    });
  }
  ctx.note(
    "info",
    "recruited",
    `answered ${pending.attempt.node} for term ${pending.term} with position ${formatPosition(held.position)}`,
    {
      term: Number(pending.term),
      position: formatPosition(held.position),
      ...(held.replayLsn === null ? {} : { replay_lsn: formatLsn(held.replayLsn) }),
    },
  );
  ctx.set({ pending: { ...pending, calls: [] } });
}

export function onPromote(ctx: StepContext, call: string, from: Sender, request: PromoteRequest): void {
  const reply = (code: RefusalCode, reason: string) =>
    ctx.emit({ kind: "answer_promote", call, result: refuse(ctx, code, reason) });
  const { promise, promotionStarted } = ctx.durable;
  const { leading, following } = ctx.volatile;
  if (ctx.volatile.stopping) return reply("stopping", `${ctx.self} is being stopped`);
  const other = otherSystemId(ctx, from);
  if (other !== null) return reply("foreign_cluster", other);
  if (ctx.config.witness === true) return reply("cannot_lead", `${ctx.self} is a witness: it has no Postgres`);
  // A coordinator repeats its request until it is answered: the same one again changes nothing.
  if (leading !== null && leading.term === request.term && sameAttempt(leading.request.attempt, request.attempt)) {
    ctx.emit({ kind: "answer_promote", call, result: { ok: true } });
    return;
  }
  // An attempt is no secret: only its own coordinator may use it.
  if (from.node !== request.attempt.node)
    return reply("not_promised", `${ctx.self} has promised term ${promise.term} to ${request.attempt.node}`);
  if (promise.term !== request.term || !sameAttempt(promise.attempt, request.attempt)) {
    return reply(
      "not_promised",
      `${ctx.self} has promised term ${promise.term}, not term ${request.term} to this attempt`,
    );
  }
  if (promotionStarted >= request.term)
    return reply(
      "promotion_already_started",
      `${ctx.self} has already begun a promotion under term ${promotionStarted}, and begins one a term`,
    );
  if (following !== null && following.term >= request.term)
    return reply("already_follows", `${ctx.self} follows ${following.leader} under term ${following.term}`);
  if (hasLostItsData(ctx.state())) return reply("non_voter", `${ctx.self} has lost its data`);
  if (ctx.durable.nonVoter) return reply("non_voter", `${ctx.self} has no vote until it has caught up`);
  if (isCopied(ctx)) return reply("non_voter", NO_VOTE_YET);
  const held = finalPositionOf(ctx);
  if (held === null) return reply("not_ready", `${ctx.self} has no final position yet`);
  if (comparePositions(held.position, request.position) !== 0) {
    return reply(
      "position_moved",
      `${ctx.self} stands at ${formatPosition(held.position)}, not at ${formatPosition(request.position)}`,
    );
  }
  // Founding discards a data directory without a ruleset: only one that this node created, by its own state file.
  const fromNothing = request.founding && isEmptyPosition(request.position);
  if (fromNothing && ctx.postgres.data === "present" && ctx.durable.founding === TERM_NONE) {
    return reply("foreign_cluster", `${ctx.self} has a data directory that it did not create`);
  }
  if (request.founding && !fromNothing && ctx.durable.adopting == null)
    return reply("cannot_lead", `${ctx.self} has data that no operator adopted, and founds no cluster with it`);
  if (request.founding && foundsNothing(ctx))
    return reply("cannot_lead", `${ctx.self} knows that the cluster exists, and founds no other one`);
  failPending(ctx, "already_follows", `${ctx.self} is promoted under term ${request.term}`);
  ctx.promise({ promotionStarted: request.term, founding: fromNothing ? request.term : ctx.durable.founding });
  beginLease(ctx, request.leases);
  beginLeading(ctx, request);
  ctx.emit({ kind: "answer_promote", call, result: { ok: true } });
}

export function onFollow(ctx: StepContext, call: string, from: Sender, request: FollowRequest): void {
  const reply = (code: RefusalCode, reason: string) =>
    ctx.emit({ kind: "answer_follow", call, result: refuse(ctx, code, reason) });
  const { promise } = ctx.durable;
  const { leading } = ctx.volatile;
  if (ctx.volatile.stopping) return reply("stopping", `${ctx.self} is being stopped`);
  const other =
    otherSystemId(ctx, from) ??
    otherSystemId(ctx, { ...from, systemIdentifier: request.ready?.systemIdentifier ?? null });
  if (other !== null) return reply("foreign_cluster", other);
  if (request.term < promise.term) return reply("stale_term", `${ctx.self} has promised term ${promise.term}`);
  if (request.term > TERM_REAL_MAX)
    return reply("stale_term", `term ${request.term} is beyond what a timeline can count`);
  if (request.leader === ctx.self || (leading !== null && leading.term === request.term))
    return reply("already_follows", `${ctx.self} leads term ${request.term} itself`);
  if (request.memberIncarnation !== ctx.durable.incarnation) {
    return reply(
      "incarnation_unknown",
      `${ctx.self} is incarnation ${ctx.durable.incarnation}, and the ruleset names ${request.memberIncarnation}: a wiped node does not count as the member that it was`,
    );
  }
  const { following } = ctx.volatile;
  if (following !== null && following.term === request.term && following.leader !== request.leader) {
    // A term has one leader (docs/development/protocol.md#i3), and this request names a second one.
    return reply("already_follows", `${ctx.self} follows ${following.leader} under term ${request.term}`);
  }
  if (ctx.postgres.data === "unadopted")
    return reply("not_ready", `${ctx.self} holds a Postgres that no operator has adopted`);
  if (hasLostItsData(ctx.state()) && ctx.postgres.data !== "rewind_incomplete" && ctx.postgres.data !== "wal_damaged") {
    return reply(
      "non_voter",
      `the data directory of ${ctx.self} is gone: bring it back, or remove its state directory as well, and it joins as a new node`,
    );
  }
  if (ctx.durable.givenUp === true)
    return reply("non_voter", `${ctx.self} was given up: its data may be the only copy of what was lost`);
  const isKnown = mayLeadTerm(ctx.state(), from, request.term);
  if (refusesStranger(ctx, from, request.term, isKnown, reply)) return;
  if (isCopied(ctx)) {
    // Its copy would count, and another one could be elected without it. This is the one that the leader hears.
    move(ctx);
    return reply("not_ready", NO_VOTE_YET);
  }
  if (request.term > promise.term) ctx.promise({ promise: { term: request.term, attempt: request.attempt } });
  acceptLeader(ctx, request);
  ctx.emit({ kind: "answer_follow", call, result: { ok: true, contained: containedIn(ctx, request) } });
}

function acceptLeader(ctx: StepContext, request: FollowRequest): void {
  const current = ctx.volatile.following;
  if (current !== null && current.term === request.term) {
    ctx.set({ following: { ...current, ready: current.ready ?? request.ready, calledMs: ctx.nowMs } });
    return;
  }
  stepDown(ctx, "newer_leader", `follows ${request.leader} under term ${request.term}`);
  failPending(ctx, "already_follows", `${ctx.self} follows ${request.leader} under term ${request.term}`);
  if (ctx.postgres.clone !== null && ctx.postgres.clone.term !== request.term) cancelClone(ctx);
  ctx.set({
    following: {
      term: request.term,
      attempt: request.attempt,
      leader: request.leader,
      ready: request.ready,
      beginsAt: request.beginsAt,
      sinceMs: ctx.nowMs,
      calledMs: ctx.nowMs,
    },
    leaderSeenMs: ctx.nowMs,
    rejoin: null,
  });
  ctx.note("info", "follows", `follows ${request.leader} under term ${request.term}`, {
    term: Number(request.term),
    leader: request.leader,
  });
}

function containedIn(ctx: StepContext, request: FollowRequest): boolean | null {
  const held = flushedPositionOf(ctx);
  return held === null || request.ready === null ? null : contains(request.ready.history, held.position);
}

/** A clone taken from the leader of another term is of no use, and must never be swapped in. */
export function cancelClone(ctx: StepContext): void {
  // Once the swap is under way the clone is the data: its report ends the operation.
  if (ctx.postgres.clone === null || ctx.postgres.op?.what === "swap") return;
  ctx.background({ kind: "cancel_clone" });
  ctx.setPostgres({ clone: null });
  // `status` would go on showing its progress, also if this node leads next.
  ctx.set({ rejoin: null });
}

/**
 * From now on the data that an operator adopts is this node's own. The state file says so before anything is done to its
 * Postgres, which the keeper then stops and starts as a standby.
 */
function takeOver(ctx: StepContext): void {
  const { unadopted } = ctx.postgres;
  if (unadopted === null) return;
  const { systemIdentifier } = unadopted;
  ctx.promise({ hadData: true, systemIdentifier, adopting: { systemIdentifier } });
  ctx.setPostgres({ data: "present", unadopted: null });
  ctx.note("warn", "taken_over", `takes over the Postgres of system ${systemIdentifier}, which an operator adopts`, {
    system: systemIdentifier,
  });
}

// A node that an operator gave up hears of it once it runs again (docs/development/protocol.md#force-removing-lost-nodes). It then stands still
// for ever: the others have decided without it, and its data may be the only copy of what they lost.

/** @param status of a member: the order is in the log of every node that has followed since. */
export function heedGivenUp(ctx: StepContext, status: NodeStatus): void {
  const { durable, self } = ctx;
  if (durable.givenUp === true) return;
  if (!isNamedBy(inForce(status.rulesets), { id: self, incarnation: durable.incarnation })) return;
  const why = `${status.node} says that an operator gave this node up`;
  failPending(ctx, "non_voter", why);
  cancelClone(ctx);
  stepDown(ctx, "force_removed", why);
  ctx.set({ following: null });
  ctx.promise({ givenUp: true });
  ctx.note("error", "given_up", `${why}: it never leads, votes or follows again, and its data stays as it is`, {
    peer: status.node,
  });
}
