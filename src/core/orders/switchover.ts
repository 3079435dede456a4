/**
 * A planned switchover, as long as the old leader is in office.
 *
 * The leader shuts its door, ends its sessions, and waits until the target has the rest of the log. Then it leaves
 * office, and coordinates the election of the target under a higher term. From the shut door on there is no way back
 * into the old term: whatever fails, a higher one is won, by the old leader if need be.
 */

import { LAG_CAUGHT_UP_BYTES } from "../limits.js";
import { lookUp } from "../look_up.js";
import type { HandoverRequest, OrderRefusal } from "../messages/operators.js";
import type { Observation } from "../messages/postgres.js";
import { decide } from "../proposal/decide.js";
import { answersFromStatuses, byRank } from "../proposal/from_statuses.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { LeaderTransfer } from "../state/orders.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/office.js";
import { fitted, hasFullDisk } from "../view/blocked.js";
import { isHandingOver } from "../view/office.js";
import { changeInTheWay } from "../view/orders.js";
import { isDoubted, isFresh } from "../view/peers.js";
import { refuseHandover } from "./answers.js";
import { holdsClients } from "./held_clients.js";

/** Looks at Postgres since the door is shut: the first may have begun while clients were still writing. */
const LOOKS_NEEDED = 2;

/** A leader whose commits no longer wait for a quorum hands over within this time, in ms. */
const HAND_OVER_WITHIN_MS = 1000;

/** An operator asks this leader to let another node lead. */
export function onSwitchover(ctx: StepContext, call: string, request: HandoverRequest): void {
  const { leading, leaderTransfer, following } = ctx.volatile;
  if (leaderTransfer?.call === call) return;
  const refusal =
    leaderTransfer !== null
      ? underWay(leaderTransfer)
      : leading?.stage !== "established"
        ? notLeader(ctx, following?.leader ?? null)
        : null;
  if (refusal !== null || leading === null) return refuseHandover(ctx, call, refusal ?? notLeader(ctx, null));
  ctx.set({
    leaderTransfer: {
      kind: "switchover",
      stage: "waiting",
      call,
      to: request.to,
      from: ctx.self,
      term: leading.term,
      cause: request.cause,
      sinceMs: ctx.nowMs,
      untilMs: ctx.nowMs + request.deadlineMs,
      looks: 0,
      waitsFor: "",
      ...(request.force === true ? { force: true } : {}),
    },
  });
  ctx.note(
    "info",
    "switchover_asked",
    `is to hand over to ${request.to ?? "the best-placed follower"}: ${request.cause}`,
    {
      term: Number(leading.term),
      to: request.to,
    },
  );
}

export function underWay({ kind, to, stage, cause }: LeaderTransfer): OrderRefusal {
  return {
    code: "handover_under_way",
    reason: `another ${kind}${to === null ? "" : ` to ${to}`} is under way (${stage}): ${cause}`,
    missing: [],
    nextStep:
      stage === "waiting"
        ? "wait until it is done, or take it back with quorate cancel"
        : "wait until it is done, then ask again",
  };
}

function notLeader(ctx: StepContext, leader: NodeId | null): OrderRefusal {
  return {
    code: "not_leader",
    reason: `${ctx.self} does not lead, or is not established yet; an established leader hands over`,
    missing: [],
    nextStep: leader === null ? "ask again once a leader is established" : `ask ${leader}`,
  };
}

/** Takes the next step of a switchover, up to its election. */
export function handOver(ctx: StepContext): void {
  const { leaderTransfer, leading } = ctx.volatile;
  if (leaderTransfer?.kind !== "switchover" || leaderTransfer.stage === "electing") return;
  if (leading === null || leading.term !== leaderTransfer.term) return leftOffice(ctx, leaderTransfer);
  if (leaderTransfer.stage === "waiting") considerDraining(ctx, leading, leaderTransfer);
  else considerElecting(ctx, leaderTransfer);
}

function leftOffice(ctx: StepContext, leaderTransfer: LeaderTransfer): void {
  if (leaderTransfer.stage === "waiting") return refuseHandover(ctx, leaderTransfer.call, notLeader(ctx, null));
  // Its Postgres died behind the shut door, or it was recruited: the target is still to lead.
  ctx.set({ leaderTransfer: { ...leaderTransfer, stage: "electing" } });
}

function considerDraining(ctx: StepContext, leading: Leading, leaderTransfer: LeaderTransfer): void {
  const to = leaderTransfer.to ?? bestPlaced(ctx, leading);
  const obstacle =
    to === null ? noCandidate(ctx, leading) : (obstacleTo(ctx, leading, to) ?? obstacleNow(ctx, leading, to));
  if (obstacle !== null) {
    const late = ctx.nowMs >= leaderTransfer.untilMs;
    if (!obstacle.passing || late) return refuseHandover(ctx, leaderTransfer.call, obstacle.refusal);
    const waitsFor = obstacle.refusal.reason;
    if (waitsFor === leaderTransfer.waitsFor) return;
    // Poolers that hold their clients already let them go: this may take long.
    const { askedMs: _, ...rest } = leaderTransfer;
    return ctx.set({ leaderTransfer: { ...rest, waitsFor } });
  }
  if (ctx.postgres.op === null && holdsClients(ctx, leaderTransfer))
    drain(ctx, { ...leaderTransfer, to, stage: "draining", waitsFor: "" });
}

function drain(ctx: StepContext, leaderTransfer: LeaderTransfer): void {
  const { to, term, untilMs } = leaderTransfer;
  ctx.set({ leaderTransfer });
  ctx.note("info", "draining", `shuts its door: ${to} takes the rest of the log, and is to lead`, {
    term: Number(term),
    to,
  });
  ctx.operate({ kind: "drain", deadlineMs: Math.max(0, untilMs - ctx.nowMs) }, term);
}

/**
 * Leaves office although Postgres still serves. If another node can take over, it gets the rest of the log first:
 * leaving at once would end the connections over which the followers receive it.
 */
export function leaveInOrder(ctx: StepContext, code: string, cause: string): void {
  if (!handOverByItself(ctx, cause)) stepDown(ctx, code, cause);
}

/**
 * Begins a switchover that nobody has ordered, if it can be carried out now. Returns whether it has begun.
 * @param suits which nodes may lead next.
 */
export function handOverByItself(
  ctx: StepContext,
  cause: string,
  suits: (id: NodeId) => boolean = () => true,
): boolean {
  const { leading, leaderTransfer } = ctx.volatile;
  // While elections are paused a leader starts no switchover by itself.
  const may = leaderTransfer === null && ctx.postgres.op === null && !ctx.durable.pause.paused;
  const to = leading === null || !may ? null : bestPlaced(ctx, leading, suits);
  if (leading === null || to === null) return false;
  if (obstacleTo(ctx, leading, to) !== null || obstacleNow(ctx, leading, to) !== null) return false;
  drain(ctx, {
    kind: "switchover",
    stage: "draining",
    call: null,
    to,
    from: ctx.self,
    term: leading.term,
    cause,
    sinceMs: ctx.nowMs,
    untilMs: ctx.nowMs + Math.min(ctx.config.timings.detectMs, HAND_OVER_WITHIN_MS),
    looks: 0,
    waitsFor: "",
  });
  return true;
}

interface Obstacle {
  readonly refusal: OrderRefusal;
  /** The obstacle may go away by itself, so the order waits until its deadline. */
  readonly passing: boolean;
}

function obstacle(passing: boolean, refusal: OrderRefusal): Obstacle {
  return { passing, refusal };
}

function noCandidate(ctx: StepContext, leading: Leading): Obstacle {
  const full = ableToLead(ctx, leading).filter((id) => hasFullDisk(ctx.state(), id));
  if (full.length > 0)
    return obstacle(false, {
      code: "nobody_to_lead",
      reason: `only ${full.join(" and ")} could lead, without room on the disk`,
      missing: full,
      nextStep: `make room there, or name ${full.join(" or ")}`,
    });
  const reason = "no follower that may lead streams from this leader";
  return obstacle(false, {
    code: "nobody_to_lead",
    reason,
    missing: [],
    nextStep: "see in quorate status why none streams, then ask again",
  });
}

/** Why node `to` cannot take over from this leader. */
function obstacleTo(ctx: StepContext, leading: Leading, to: NodeId): Obstacle | null {
  const member = memberOf(leading.ruleset, to);
  const no = (code: OrderRefusal["code"], reason: string, nextStep: string) =>
    obstacle(false, { code, reason, missing: [to], nextStep });
  if (to === ctx.self) return no("target_leads", `${to} leads already`, "name another node");
  if (member === undefined) return no("target_unknown", `${to} is no member of the cohort`, "see quorate status");
  if (!member.eligible) return no("target_not_eligible", `the rules do not let ${to} lead`, "name another node");
  const sender = lookUp(leading.senders, to);
  const status = lookUp(ctx.volatile.peers, to)?.status;
  if (sender === undefined || lookUp(leading.liveIncarnations, to) !== member.incarnation || status == null)
    return no(
      "target_not_streaming",
      `${to} does not stream from ${ctx.self}`,
      `see in quorate status what ${to} lacks, or name another node`,
    );
  if (isDoubted(lookUp(ctx.volatile.peers, to)))
    return obstacle(true, {
      code: "target_without_vote",
      reason: `${to} may lack what it acknowledged, and has no vote until it has caught up`,
      missing: [to],
      nextStep: "wait until it has caught up, or name another node",
    });
  const unflushed = leading.flushLsn - sender.flushLsn;
  const unreplayed = (status.flushLsn ?? 0n) - (status.replayLsn ?? status.flushLsn ?? 0n);
  const behind = unflushed > unreplayed ? unflushed : unreplayed;
  if (behind <= LAG_CAUGHT_UP_BYTES) return null;
  return obstacle(true, {
    code: "target_lags",
    reason: `${to} is ${behind} bytes behind, and writes would have to wait for it`,
    missing: [to],
    nextStep: "wait until it has caught up, or ask with a later deadline",
  });
}

/** Why this leader cannot leave now: its rules are being changed, or too few nodes could elect the next leader. */
function obstacleNow(ctx: StepContext, leading: Leading, to: NodeId): Obstacle | null {
  if (leading.change !== null)
    return obstacle(false, {
      code: "change_under_way",
      missing: [],
      ...changeInTheWay(leading.change),
    });
  if (leading.mark !== "durable")
    return obstacle(true, {
      code: "not_decided",
      reason: `the ruleset that term ${leading.term} began with is not decided yet`,
      missing: [],
      nextStep: "ask again in a moment",
    });
  const reason = { term: leading.term, leader: ctx.self, firstHand: true, cause: "", sinceMs: ctx.nowMs };
  const answers = answersFromStatuses(ctx.state(), reason);
  const decision = decide(answers, ctx.config.initial, byRank(ctx.state()), [], (id) => id === to);
  if (decision.ok) return null;
  const { reason: why, missing, nextStep } = fitted(ctx.state(), decision.blocked);
  return obstacle(false, { code: "not_possible", reason: `${to} could not be elected: ${why}`, missing, nextStep });
}

/** The followers that could lead, now or in a moment. */
function ableToLead(ctx: StepContext, leading: Leading): NodeId[] {
  return Object.keys(leading.senders).filter((id) => {
    const found = obstacleTo(ctx, leading, id);
    return found === null || found.passing;
  });
}

/**
 * Of the followers that could lead and have room on their disks, the one that has most of the log; among equals by rank.
 */
function bestPlaced(ctx: StepContext, leading: Leading, suits: (id: NodeId) => boolean = () => true): NodeId | null {
  const byName = byRank(ctx.state());
  const able = ableToLead(ctx, leading).filter((id) => !hasFullDisk(ctx.state(), id) && suits(id));
  const waiting = new Set(able.filter((id) => obstacleTo(ctx, leading, id) !== null));
  const waits = (id: NodeId) => Number(waiting.has(id));
  const lsn = (id: NodeId) => lookUp(leading.senders, id)?.flushLsn ?? 0n;
  able.sort((a, b) => waits(a) - waits(b) || (lsn(a) === lsn(b) ? byName(a, b) : lsn(a) > lsn(b) ? -1 : 1));
  return able[0] ?? null;
}

/** After the door is shut and no commit waits, a look at Postgres shows whether the target has the whole log. */
export function onLook(ctx: StepContext, seen: Observation): void {
  const { leaderTransfer, leading } = ctx.volatile;
  if (
    leaderTransfer === null ||
    leaderTransfer.stage !== "draining" ||
    !isHandingOver(ctx) ||
    ctx.postgres.door !== "shut"
  )
    return;
  const looks = Math.min(leaderTransfer.looks + 1, LOOKS_NEEDED);
  const has = lookUp(leading?.senders, leaderTransfer.to ?? "")?.flushLsn ?? -1n;
  const drained = looks >= LOOKS_NEEDED && has >= seen.flushLsn;
  ctx.set({ leaderTransfer: { ...leaderTransfer, looks, stage: drained ? "electing" : "draining" } });
  if (!drained) return;
  ctx.note("info", "drained", `${leaderTransfer.to} has the whole log`, {
    term: Number(leaderTransfer.term),
    to: leaderTransfer.to,
  });
  stepDown(ctx, "switchover", `hands over to ${leaderTransfer.to}`);
}

/** Begins the election early: when the deadline is over, the door could not be shut, or the target is gone. */
function considerElecting(ctx: StepContext, leaderTransfer: LeaderTransfer): void {
  const { postgres, peers } = ctx.volatile;
  const gone = !isFresh(ctx.state(), lookUp(peers, leaderTransfer.to ?? ""));
  const failed = postgres.op === null && postgres.door === "open";
  if (!gone && !failed && ctx.nowMs < leaderTransfer.untilMs) return;
  const why = gone
    ? `${leaderTransfer.to} is not heard any more`
    : failed
      ? "the door could not be shut"
      : "the deadline is over";
  // A term whose door was shut is not resumed: a higher one is won, by this node if the target is not elected in time.
  // Where the door could not be shut, the target has less time: writes are out until a leader is established.
  const untilMs = failed ? Math.min(leaderTransfer.untilMs, ctx.nowMs + HAND_OVER_WITHIN_MS) : leaderTransfer.untilMs;
  ctx.set({ leaderTransfer: { ...leaderTransfer, stage: "electing", untilMs } });
  ctx.note("warn", "switchover_failed", `${why}: goes on under a higher term, not under ${leaderTransfer.term}`, {
    code: gone ? "target_unreachable" : failed ? "clients_not_rejected" : "deadline",
    term: Number(leaderTransfer.term),
    to: leaderTransfer.to,
  });
}

// A leader whose disk is full lets a node with room lead, before its Postgres can write no more.

/**
 * The next leader needs so many times the room that is left here. Where all nodes hold the same data on equal disks, all fill
 * at the same time: a handover would only move the fault, and come back.
 */
const MORE_ROOM = 4;

export function leaveFullDisk(ctx: StepContext): void {
  const { leading, stopping, startedMs } = ctx.volatile;
  const { room } = ctx.postgres;
  if (room?.lacking !== true || leading?.stage !== "established" || stopping) return;
  // One handover a minute at most, however the nodes take turns to fill.
  if (!hasPassed(ctx, leading.establishedMs ?? startedMs, ctx.config.timings.stallAgainMs)) return;
  const hasMore = (id: NodeId) => {
    const theirs = lookUp(ctx.volatile.peers, id)?.status?.room;
    return theirs !== undefined && !theirs.lacking && theirs.freeBytes >= MORE_ROOM * room.freeBytes;
  };
  handOverByItself(ctx, `the disk of ${ctx.self} is full`, hasMore);
}
