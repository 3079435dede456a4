/**
 * Restarts the local PostgreSQL at an operator's request.
 *
 * A follower shuts PostgreSQL down cleanly. The standby manager then treats it like any stopped server: it starts it
 * safely with the current settings and follows the leader again. The restart is refused if commits would have to wait
 * for this node. A leader switches over first.
 */

import { RESTART_HANDOVER_MS } from "../limits.js";
import { lookUp } from "../look_up.js";
import type { OrderRefusal, RestartRequest } from "../messages/operators.js";
import type { OpId } from "../messages/postgres.js";
import { isRaiseForStandbys } from "../messages/postgres_facts.js";
import { satisfiedAll } from "../quorum/policy.js";
import { inForce } from "../ruleset/in_force.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import type { RestartOrder } from "../state/orders.js";
import { NOT_STREAMING } from "../state/postgres.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { knownLeader } from "../view/leaders.js";
import { isFresh } from "../view/peers.js";
import { postgresState, settingsShown } from "../view/postgres.js";
import { answerRestart, refuseRestart } from "./answers.js";
import { readersHaveLeft, readerTicksMs } from "./held_clients.js";
import { onSwitchover, underWay } from "./switchover.js";

export function onRestart(ctx: StepContext, call: string, request: RestartRequest): void {
  const { leading, restart } = ctx.volatile;
  if (restart?.call === call) return;
  const looked = ctx.postgres.settings?.postmasterPid === ctx.postgres.postmasterPid;
  const { pending = [] } = settingsShown(ctx.postgres) ?? {};
  if (request.pendingOnly && looked && pending.length === 0) {
    const refused = troubled(ctx, "setting_refused");
    return refused === null ? answerRestart(ctx, call, { kind: "not_needed" }) : refuseRestart(ctx, call, refused);
  }
  const { force, deadlineMs, cause } = request;
  const unseen = request.pendingOnly && !looked ? notLooked() : null;
  const refusal = notNow(ctx) ?? unseen ?? (force ? null : unsafe(ctx));
  if (refusal !== null) return refuseRestart(ctx, call, refusal);
  ctx.note("info", "restart_asked", `PostgreSQL restart requested: ${cause}`, { force });
  const order = { call, force, postmasterPid: ctx.postgres.postmasterPid, untilMs: ctx.nowMs + deadlineMs, cause };
  if (leading === null) {
    const flush = ctx.background({ kind: "checkpoint" });
    return ctx.set({ restart: { ...order, stage: "flushing", led: null, flush } });
  }
  ctx.set({ restart: { ...order, stage: "handing_over", led: leading.term, flush: null } });
  onSwitchover(ctx, call, { to: null, deadlineMs: Math.min(deadlineMs, RESTART_HANDOVER_MS), cause, force });
}

function no(
  code: OrderRefusal["code"],
  reason: string,
  nextStep: string,
  missing: readonly NodeId[] = [],
): OrderRefusal {
  return { code, reason, missing, nextStep };
}

/** The refusal for a detected problem that the restart would run into. */
function troubled(ctx: StepContext, code: "setting_refused" | "would_not_start"): OrderRefusal | null {
  const trouble = ctx.postgres.troubles.find((each) => each.code === code);
  return trouble === undefined ? null : no(code, trouble.text, trouble.next);
}

function notLooked(): OrderRefusal {
  return no("not_looked", "the settings pending a restart have not been checked yet", "retry shortly");
}

/** The refusals that `--force` does not override. */
function notNow(ctx: StepContext): OrderRefusal | null {
  const { stopping, restart, leaderTransfer, leading } = ctx.volatile;
  if (ctx.config.witness === true)
    return no("no_postgres", `${ctx.self} is a witness and does not run PostgreSQL`, "specify another node");
  if (stopping)
    return no("stopping", `${ctx.self} is shutting down`, "start the sidecar, which also starts PostgreSQL");
  if (restart !== null) return no("restart_under_way", "a restart is already in progress", "check quorate status");
  if (leaderTransfer !== null) return underWay(leaderTransfer);
  const does = postgresState(ctx.state());
  if (leading !== null || does === "running") return troubled(ctx, "would_not_start");
  return no(
    "not_running",
    `PostgreSQL on ${ctx.self} is not running (${does}); the sidecar will start it as soon as possible`,
    "check the node's why_not in quorate status",
  );
}

/** The refusals that `--force` overrides. They are checked again immediately before PostgreSQL is stopped. */
function unsafe(ctx: StepContext): OrderRefusal | null {
  const { leading } = ctx.volatile;
  return leading === null ? commitsWouldWait(ctx) : (followersFirst(ctx) ?? nextWouldWait(ctx, leading));
}

/**
 * If this node counts toward the quorum, the leader and the other streaming followers must form a quorum without it.
 */
function commitsWouldWait(ctx: StepContext): OrderRefusal | null {
  const state = ctx.state();
  const known = knownLeader(state);
  const leader = known === null ? undefined : lookUp(ctx.volatile.peers, known.leader);
  const there = isFresh(state, leader) && leader.status.term === known?.term && leader.status.established;
  if (known === null || !there)
    return no(
      "no_leader",
      `no established leader is reachable, and ${ctx.self} may be needed to elect one`,
      "wait until a leader is established, or use --force",
    );
  const rulesInForce = inForce(leader.status.rulesets)?.rulesInForce ?? [];
  if (!rulesInForce.some((ruleset) => memberOf(ruleset, ctx.self)?.incarnation === ctx.durable.incarnation))
    return null;
  const copies = new Set([known.leader, ...streamingBeside(state, rulesInForce, known.term)]);
  if (rulesInForce.length > 0 && satisfiedAll(rulesInForce, known.leader, copies)) return null;
  return waitsFor(ctx, rulesInForce, copies);
}

/**
 * While this leader restarts, its successor and the streaming followers must form a quorum. If every member is required
 * anyway, or none is streaming, the decision is left to the switchover.
 */
function nextWouldWait(ctx: StepContext, { rulesInForce, term }: Leading): OrderRefusal | null {
  const copies = new Set(streamingBeside(ctx.state(), rulesInForce, term));
  if (copies.size === 0 || [...copies].some((next) => satisfiedAll(rulesInForce, next, copies))) return null;
  const refusal = waitsFor(ctx, rulesInForce, copies);
  return refusal.missing.length === 0 ? null : refusal;
}

function waitsFor(ctx: StepContext, rules: readonly Ruleset[], copies: ReadonlySet<NodeId>): OrderRefusal {
  const members = new Set(rules.flatMap(({ cohort }) => cohort.map(({ id }) => id)));
  const missing = [...members].filter((id) => id !== ctx.self && !copies.has(id));
  const who =
    missing.length === 0
      ? "every quorum requires this node"
      : `${missing.join(" and ")} ${missing.length > 1 ? "are" : "is"} not streaming`;
  return no(
    "commits_would_wait",
    `commits would block without ${ctx.self}: ${who}`,
    "bring the missing nodes back online, or use --force to let commits wait until this node has restarted",
    missing,
  );
}

/** The other followers that stream from the leader of this term and count toward the quorum. */
function streamingBeside(state: State, rulesInForce: readonly Ruleset[], term: bigint): NodeId[] {
  return Object.entries(state.volatile.peers).flatMap(([id, peer]) => {
    if (!isFresh(state, peer) || !peer.status.voter || peer.forgotPromise) return [];
    const { streaming, incarnation, term: follows, role } = peer.status;
    const counts = rulesInForce.every((ruleset) => (memberOf(ruleset, id)?.incarnation ?? incarnation) === incarnation);
    return role === "follower" && streaming && follows === term && counts ? [id] : [];
  });
}

/** The next leader writes its settings to the WAL, and a follower with a lower value stops replay at that record. */
function followersFirst(ctx: StepContext): OrderRefusal | null {
  const { leading, peers } = ctx.volatile;
  const waiting = (leading?.ruleset.cohort ?? []).filter(({ id }) => {
    const peer = lookUp(peers, id);
    return isFresh(ctx.state(), peer) && (peer.status.settings?.pending ?? []).some(isRaiseForStandbys);
  });
  if (waiting.length === 0) return null;
  const ids = waiting.map(({ id }) => id);
  return no(
    "followers_first",
    `${ids.join(" and ")} ${ids.length > 1 ? "need" : "needs"} a restart to raise a parameter that must be at ` +
      "least as high on a standby as on the primary",
    `restart ${ids.join(", then ")} first, then the leader`,
    ids,
  );
}

/** The restart's checkpoint is complete, so the shutdown will be fast. */
export function onFlushed(ctx: StepContext, op: OpId): void {
  const { restart } = ctx.volatile;
  if (restart?.stage === "flushing" && restart.flush === op) ctx.set({ restart: { ...restart, stage: "due" } });
}

export function advanceRestart(ctx: StepContext): void {
  const { restart, stopping } = ctx.volatile;
  // `onHandedOver` continues from that stage.
  if (restart === null || restart.stage === "handing_over") return;
  if (restart.stage === "returning") return awaitReturn(ctx, restart);
  if (stopping)
    return refuseRestart(
      ctx,
      restart.call,
      no("stopping", `${ctx.self} is shutting down`, "retry when the sidecar is running"),
    );
  // PostgreSQL has exited or is being started for another reason, so the next start serves as the restart.
  if (ctx.postgres.process !== "running") return ctx.set({ restart: { ...restart, stage: "returning" } });
  if (restart.stage === "due") return considerStop(ctx, restart);
  if (ctx.nowMs >= restart.untilMs) refuseRestart(ctx, restart.call, tooSlow());
}

function tooSlow(): OrderRefusal {
  return no(
    "too_slow",
    "the checkpoint or another PostgreSQL operation did not finish before the deadline",
    "retry with a longer --deadline",
  );
}

function considerStop(ctx: StepContext, restart: RestartOrder): void {
  const { leading, pending, catchUp } = ctx.volatile;
  if (leading !== null)
    return refuseRestart(
      ctx,
      restart.call,
      no(
        "leads_now",
        `${ctx.self} has become the leader since the request`,
        "retry; the node will then switch over first",
      ),
    );
  const refusal = restart.force ? null : unsafe(ctx);
  if (refusal !== null) return refuseRestart(ctx, restart.call, refusal);
  // The settings were validated together with the checkpoint.
  const stays = troubled(ctx, "would_not_start");
  if (stays !== null) return refuseRestart(ctx, restart.call, stays);
  const { op, retryAtMs, postmasterPid } = ctx.postgres;
  // The postmaster PID must be known, because the restart is complete when a different process is running.
  if (pending !== null || catchUp !== null || op !== null || ctx.nowMs < retryAtMs || postmasterPid === null) {
    if (ctx.nowMs >= restart.untilMs) refuseRestart(ctx, restart.call, tooSlow());
    return;
  }
  if (!readersHaveLeft(ctx, restart)) return;
  ctx.note("info", "restarting", "stopping PostgreSQL for a restart", {});
  ctx.operate({ kind: "stop" }, ctx.durable.promise.term);
  ctx.setPostgres(NOT_STREAMING);
  ctx.set({ restart: { ...restart, stage: "returning", postmasterPid } });
}

/** Replies to the operator once a new postmaster accepts clients. */
function awaitReturn(ctx: StepContext, order: RestartOrder): void {
  const { call, led } = order;
  const { leading, following } = ctx.volatile;
  const { process, streaming, door, postmasterPid } = ctx.postgres;
  // The shutdown failed and the old postmaster is streaming again, so retry it.
  if (leading === null && streaming && postmasterPid !== null && postmasterPid === order.postmasterPid)
    return ctx.set({ restart: { ...order, stage: "due" } });
  if (postmasterPid === null || postmasterPid === order.postmasterPid) return giveUpLate(ctx, order);
  if (leading?.stage === "established" && leading.term > (led ?? 0n))
    return back(ctx, call, { leader: ctx.self, term: leading.term, handedOver: led !== null });
  if (leading === null && following !== null && process === "running" && streaming && door === "open")
    return back(ctx, call, { leader: following.leader, term: following.term, handedOver: led !== null });
  giveUpLate(ctx, order);
}

function giveUpLate(ctx: StepContext, { call, untilMs }: RestartOrder): void {
  const { stopping } = ctx.volatile;
  if (!stopping && ctx.nowMs < untilMs) return;
  const reason = stopping ? `${ctx.self} is shutting down` : `${ctx.self} is not streaming yet`;
  answerRestart(ctx, call, { kind: "unknown", reason, nextStep: "check the node's why_not in quorate status" });
}

function back(
  ctx: StepContext,
  call: string,
  result: { readonly leader: NodeId; readonly term: bigint; readonly handedOver: boolean },
): void {
  ctx.note("info", "restarted", `PostgreSQL restarted; ${result.leader} is the leader of term ${result.term}`, {
    term: Number(result.term),
    leader: result.leader,
  });
  answerRestart(ctx, call, { kind: "done", ...result });
}

/** The times at which the restart needs another step, in ms on the clock of `nowMs`. */
export function restartTicksMs({ volatile: { restart, nowMs } }: State): readonly number[] {
  return restart === null ? [] : [restart.untilMs, ...readerTicksMs(restart)].filter((ms) => ms > nowMs);
}
