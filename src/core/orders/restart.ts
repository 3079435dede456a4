/**
 * A restart of this node's Postgres, ordered by an operator.
 *
 * A follower stops its Postgres cleanly. The keeper then treats it like any stopped Postgres: it starts it safely with
 * the present settings, and follows the leader again. The restart is refused if commits would have to wait for this
 * node. A leader hands over first.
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

/** An operator orders this node to restart its Postgres. */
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
  ctx.note("info", "restart_asked", `is to restart its Postgres: ${cause}`, { force });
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

/** This node knows of a trouble that a restart would run into. */
function troubled(ctx: StepContext, code: "setting_refused" | "would_not_start"): OrderRefusal | null {
  const trouble = ctx.postgres.troubles.find((each) => each.code === code);
  return trouble === undefined ? null : no(code, trouble.text, trouble.next);
}

function notLooked(): OrderRefusal {
  return no("not_looked", "it is not known yet which settings wait for a restart", "ask again in a moment");
}

/** The refusals that `--force` does not override. */
function notNow(ctx: StepContext): OrderRefusal | null {
  const { stopping, restart, leaderTransfer, leading } = ctx.volatile;
  if (ctx.config.witness === true)
    return no("no_postgres", `${ctx.self} is a witness and has no Postgres`, "name another node");
  if (stopping) return no("stopping", `${ctx.self} is being stopped`, "start its sidecar: Postgres is started with it");
  if (restart !== null) return no("restart_under_way", "a restart is under way", "see quorate status");
  if (leaderTransfer !== null) return underWay(leaderTransfer);
  const does = postgresState(ctx.state());
  if (leading !== null || does === "running") return troubled(ctx, "would_not_start");
  return no(
    "not_running",
    `the Postgres of ${ctx.self} does not run (${does}), and its sidecar starts it as soon as it can`,
    "see its why_not in quorate status",
  );
}

/** The refusals that `--force` overrides. They are checked again right before Postgres is stopped. */
function unsafe(ctx: StepContext): OrderRefusal | null {
  const { leading } = ctx.volatile;
  return leading === null ? commitsWouldWait(ctx) : (followersFirst(ctx) ?? nextWouldWait(ctx, leading));
}

/** If this node's copy counts, the leader and the other followers that stream now must be a quorum without it. */
function commitsWouldWait(ctx: StepContext): OrderRefusal | null {
  const state = ctx.state();
  const known = knownLeader(state);
  const leader = known === null ? undefined : lookUp(ctx.volatile.peers, known.leader);
  const there = isFresh(state, leader) && leader.status.term === known?.term && leader.status.established;
  if (known === null || !there)
    return no(
      "no_leader",
      `no established leader is heard, and ${ctx.self} may be needed to elect one`,
      "wait until a leader is established, or insist with --force",
    );
  const rulesInForce = inForce(leader.status.rulesets)?.rulesInForce ?? [];
  if (!rulesInForce.some((ruleset) => memberOf(ruleset, ctx.self)?.incarnation === ctx.durable.incarnation))
    return null;
  const copies = new Set([known.leader, ...streamingBeside(state, rulesInForce, known.term)]);
  if (rulesInForce.length > 0 && satisfiedAll(rulesInForce, known.leader, copies)) return null;
  return waitsFor(ctx, rulesInForce, copies);
}

/**
 * While this leader restarts, the next one and the followers that stream now must be a quorum. Where every member is
 * needed anyway, or none streams, the handover itself says what is so.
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
    missing.length === 0 ? "it is needed" : `${missing.join(" and ")} ${missing.length > 1 ? "do" : "does"} not stream`;
  return no(
    "commits_would_wait",
    `without ${ctx.self} no commit could complete: ${who}`,
    "bring the missing nodes back, or insist with --force: commits then wait until this node is back",
    missing,
  );
}

/** The other followers that stream from the leader of this term, and whose copy counts. */
function streamingBeside(state: State, rulesInForce: readonly Ruleset[], term: bigint): NodeId[] {
  return Object.entries(state.volatile.peers).flatMap(([id, peer]) => {
    if (!isFresh(state, peer) || !peer.status.voter || peer.forgotPromise) return [];
    const { streaming, incarnation, term: follows, role } = peer.status;
    const counts = rulesInForce.every((ruleset) => (memberOf(ruleset, id)?.incarnation ?? incarnation) === incarnation);
    return role === "follower" && streaming && follows === term && counts ? [id] : [];
  });
}

/** The next leader writes its own settings into the WAL. A follower with a lower value stops replay there. */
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
    `${ids.join(" and ")} ${ids.length > 1 ? "wait" : "waits"} for a restart that raises a setting, which a standby needs at least as high as its leader`,
    `restart ${ids.join(", then ")} first, then the leader`,
    ids,
  );
}

/** The checkpoint of the order is done: a stop of Postgres is short now. */
export function onFlushed(ctx: StepContext, op: OpId): void {
  const { restart } = ctx.volatile;
  if (restart?.stage === "flushing" && restart.flush === op) ctx.set({ restart: { ...restart, stage: "due" } });
}

/** The next step of a restart. */
export function advanceRestart(ctx: StepContext): void {
  const { restart, stopping } = ctx.volatile;
  // `onHandedOver` goes on from there.
  if (restart === null || restart.stage === "handing_over") return;
  if (restart.stage === "returning") return awaitReturn(ctx, restart);
  if (stopping) return refuseRestart(ctx, restart.call, no("stopping", `${ctx.self} is being stopped`, "ask again"));
  // Postgres has died meanwhile, or is being started for another reason: the next start is the restart.
  if (ctx.postgres.process !== "running") return ctx.set({ restart: { ...restart, stage: "returning" } });
  if (restart.stage === "due") return considerStop(ctx, restart);
  if (ctx.nowMs >= restart.untilMs) refuseRestart(ctx, restart.call, tooSlow());
}

function tooSlow(): OrderRefusal {
  return no(
    "too_slow",
    "its checkpoint or another operation on its Postgres takes longer than the deadline",
    "ask again with a longer --deadline",
  );
}

function considerStop(ctx: StepContext, restart: RestartOrder): void {
  const { leading, pending, catchUp } = ctx.volatile;
  if (leading !== null)
    return refuseRestart(
      ctx,
      restart.call,
      no("leads_now", `${ctx.self} was elected meanwhile`, "ask again: it hands over first"),
    );
  const refusal = restart.force ? null : unsafe(ctx);
  if (refusal !== null) return refuseRestart(ctx, restart.call, refusal);
  // Its settings were tried with the checkpoint.
  const stays = troubled(ctx, "would_not_start");
  if (stays !== null) return refuseRestart(ctx, restart.call, stays);
  const { op, retryAtMs, postmasterPid } = ctx.postgres;
  // The process id has to be known: the restart is done once another process runs.
  if (pending !== null || catchUp !== null || op !== null || ctx.nowMs < retryAtMs || postmasterPid === null) {
    if (ctx.nowMs >= restart.untilMs) refuseRestart(ctx, restart.call, tooSlow());
    return;
  }
  if (!readersHaveLeft(ctx, restart)) return;
  ctx.note("info", "restarting", "stops its Postgres, to start it again", {});
  ctx.operate({ kind: "stop" }, ctx.durable.promise.term);
  ctx.setPostgres(NOT_STREAMING);
  ctx.set({ restart: { ...restart, stage: "returning", postmasterPid } });
}

/** Answers the operator once clients can read again, from another process than before. */
function awaitReturn(ctx: StepContext, order: RestartOrder): void {
  const { call, led } = order;
  const { leading, following } = ctx.volatile;
  const { process, streaming, door, postmasterPid } = ctx.postgres;
  // The stop failed, and the old process streams again: stop it once more.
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
  const reason = stopping ? `${ctx.self} is being stopped` : `${ctx.self} does not stream yet`;
  answerRestart(ctx, call, { kind: "unknown", reason, nextStep: "see its why_not in quorate status" });
}

function back(
  ctx: StepContext,
  call: string,
  result: { readonly leader: NodeId; readonly term: bigint; readonly handedOver: boolean },
): void {
  ctx.note("info", "restarted", `its Postgres was started again, under ${result.leader} in term ${result.term}`, {
    term: Number(result.term),
    leader: result.leader,
  });
  answerRestart(ctx, call, { kind: "done", ...result });
}

/** When the order needs the next step, in ms of `nowMs`'s clock. */
export function restartTicksMs({ volatile: { restart, nowMs } }: State): readonly number[] {
  return restart === null ? [] : [restart.untilMs, ...readerTicksMs(restart)].filter((ms) => ms > nowMs);
}
