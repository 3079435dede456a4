/**
 * Restarts the local PostgreSQL at an operator's request.
 *
 * A follower shuts PostgreSQL down cleanly. The standby manager then treats it like any stopped server: it starts it
 * safely with the current settings and follows the leader again. The restart is refused if commits would have to wait
 * for this node. A leader switches over first, unless it is the only member, a parameter is to be lowered, or a
 * switchover would lose a slot or unlogged rows (`primary_restart.ts`).
 */

import { RESTART_SWITCHOVER_TIMEOUT_MS } from "../limits.js";
import { lookUp } from "../lookup.js";
import type { AdminRefusal, RestartRequest } from "../messages/admin_requests.js";
import type { OpId } from "../messages/postgres.js";
import { requiresPrimaryFirst, requiresStandbysFirst } from "../messages/postgres_facts.js";
import { isBehind } from "../messages/takeover.js";
import { satisfiedAll } from "../quorum/policy.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { memberOf } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import type { RestartOperation } from "../state/operations.js";
import { NOT_STREAMING } from "../state/postgres.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { knownLeader } from "../view/leaders.js";
import { isFresh } from "../view/peers.js";
import { areSettingsChecked, pendingSettingsOf, postgresState } from "../view/postgres.js";
import { everySwitchoverLosesSlot } from "../view/slot_loss.js";
import { drainPoolerReaders, readerTicksMs } from "./pooler_pause.js";
import { advancePrimaryRestart, beginPrimaryRestart, checkPrimaryRestart } from "./primary_restart.js";
import { completeRestart, refuseRestart, replyToRestart } from "./replies.js";
import { onSwitchover, transferInProgress } from "./switchover.js";

export function onRestart(ctx: StepContext, call: string, request: RestartRequest): void {
  const { leading, restart } = ctx.volatile;
  if (restart?.call === call) return;
  const isChecked = areSettingsChecked(ctx.postgres);
  const { pending = [] } = pendingSettingsOf(ctx.postgres) ?? {};
  if (request.pendingOnly && isChecked && pending.length === 0) {
    const refused = refusalForProblem(ctx, "setting_refused");
    return refused === null ? replyToRestart(ctx, call, { kind: "not_needed" }) : refuseRestart(ctx, call, refused);
  }
  const { force, deadlineMs, cause } = request;
  const unchecked = request.pendingOnly && !isChecked ? settingsNotChecked() : null;
  const inPlace =
    leading !== null &&
    (request.inPlace === true ||
      leading.ruleset.members.length === 1 ||
      pending.some(requiresPrimaryFirst) ||
      everySwitchoverLosesSlot(ctx));
  const refusal =
    checkPreconditions(ctx) ??
    unchecked ??
    (inPlace ? checkRestartInPlace(ctx, leading, force) : force ? null : checkAvailability(ctx));
  if (refusal !== null) return refuseRestart(ctx, call, refusal);
  ctx.logEvent("info", "restart_asked", `PostgreSQL restart requested: ${cause}`, { force });
  const restartRequest = {
    call,
    force,
    postmasterPid: ctx.postgres.postmasterPid,
    untilMs: ctx.nowMs + deadlineMs,
    cause,
  };
  // The standby manager begins the deferred recovery. Without a leader, there is no stream to wait for.
  if (ctx.postgres.tail.deferral !== null) {
    const untilMs = ctx.nowMs + Math.min(deadlineMs, 2 * ctx.config.timings.detectMs);
    return ctx.set({ restart: { ...restartRequest, untilMs, stage: "returning", led: null, op: null } });
  }
  if (leading === null || inPlace) {
    const op = ctx.background({ kind: "checkpoint", purpose: { kind: "restart", pacedMs: deadlineMs / 2 } });
    return ctx.set({ restart: { ...restartRequest, stage: "flushing", led: leading?.term ?? null, op } });
  }
  ctx.set({ restart: { ...restartRequest, stage: "handing_over", led: leading.term, op: null } });
  const timeoutMs = Math.min(deadlineMs, RESTART_SWITCHOVER_TIMEOUT_MS);
  onSwitchover(ctx, call, { to: null, deadlineMs: timeoutMs, cause, force, acceptsUnfit: request.acceptsUnfit });
}

function makeRefusal(
  code: AdminRefusal["code"],
  reason: string,
  nextStep: string,
  missing: readonly NodeId[] = [],
): AdminRefusal {
  return { code, reason, missing, nextStep };
}

/** The refusal for a detected problem that the restart would run into. */
function refusalForProblem(ctx: StepContext, code: "setting_refused" | "would_not_start"): AdminRefusal | null {
  const problem = ctx.postgres.problems.find((each) => each.code === code);
  return problem === undefined ? null : makeRefusal(code, problem.text, problem.next);
}

function settingsNotChecked(): AdminRefusal {
  return makeRefusal("not_looked", "the settings pending a restart have not been checked yet", "retry shortly");
}

/** The refusals that `--force` does not override. */
function checkPreconditions(ctx: StepContext): AdminRefusal | null {
  const { stopping, restart, leaderTransfer, leading } = ctx.volatile;
  if (ctx.config.witness === true)
    return makeRefusal("no_postgres", `${ctx.self} is a witness and does not run PostgreSQL`, "specify another node");
  if (stopping)
    return makeRefusal("stopping", `${ctx.self} is shutting down`, "start the sidecar, which also starts PostgreSQL");
  if (restart !== null)
    return makeRefusal("restart_under_way", "a restart is already in progress", "check quorate status");
  if (leaderTransfer !== null) return transferInProgress(leaderTransfer);
  const serverState = postgresState(ctx.state());
  if (leading !== null || serverState === "running" || ctx.postgres.tail.deferral !== null)
    return refusalForProblem(ctx, "would_not_start");
  return makeRefusal(
    "not_running",
    `PostgreSQL on ${ctx.self} is not running (${serverState}); the sidecar will start it as soon as possible`,
    "check the node's details in quorate status",
  );
}

/** The refusals that `--force` overrides. They are checked again immediately before PostgreSQL is stopped. */
function checkAvailability(ctx: StepContext): AdminRefusal | null {
  const { leading } = ctx.volatile;
  return leading === null
    ? checkQuorumWithoutFollower(ctx)
    : (checkFollowersRestarted(ctx) ?? checkSuccessorQuorum(ctx, leading));
}

function checkRestartInPlace(ctx: StepContext, leading: Leading, force: boolean): AdminRefusal | null {
  const { leaderTransfer } = ctx.volatile;
  if (leaderTransfer !== null) return transferInProgress(leaderTransfer);
  return checkPrimaryRestart(ctx, leading) ?? (force ? null : checkFollowersRestarted(ctx));
}

/**
 * If this node counts toward the quorum, the leader and the other streaming followers must form a quorum without it.
 */
function checkQuorumWithoutFollower(ctx: StepContext): AdminRefusal | null {
  const state = ctx.state();
  const known = knownLeader(state);
  const leader = known === null ? undefined : lookUp(ctx.volatile.peers, known.leader);
  const isLeaderReachable = isFresh(state, leader) && leader.status.term === known?.term && leader.status.established;
  if (known === null || !isLeaderReachable)
    return makeRefusal(
      "no_leader",
      `no established leader is reachable, and ${ctx.self} may be needed to elect one`,
      "wait until a leader is established, or use --force",
    );
  const rulesets = effectiveRulesetsOf(leader.status.rulesets)?.effectiveRulesets ?? [];
  if (!rulesets.some((ruleset) => memberOf(ruleset, ctx.self)?.incarnation === ctx.durable.incarnation)) return null;
  const replicas = new Set([known.leader, ...otherStreamingVoters(state, rulesets, known.term)]);
  if (rulesets.length > 0 && satisfiedAll(rulesets, known.leader, replicas)) return null;
  return commitsWouldBlock(ctx, rulesets, replicas);
}

/**
 * While this leader restarts, its successor and the streaming followers must form a quorum. If every member is required
 * anyway, or none is streaming, the decision is left to the switchover.
 */
function checkSuccessorQuorum(ctx: StepContext, { effectiveRulesets, term }: Leading): AdminRefusal | null {
  const replicas = new Set(otherStreamingVoters(ctx.state(), effectiveRulesets, term));
  if (replicas.size === 0 || [...replicas].some((next) => satisfiedAll(effectiveRulesets, next, replicas))) return null;
  const refusal = commitsWouldBlock(ctx, effectiveRulesets, replicas);
  return refusal.missing.length === 0 ? null : refusal;
}

function commitsWouldBlock(ctx: StepContext, rules: readonly Ruleset[], replicas: ReadonlySet<NodeId>): AdminRefusal {
  const members = new Set(rules.flatMap(({ members }) => members.map(({ id }) => id)));
  const missing = [...members].filter((id) => id !== ctx.self && !replicas.has(id));
  const who =
    missing.length === 0
      ? "every quorum requires this node"
      : `${missing.join(" and ")} ${missing.length > 1 ? "are" : "is"} not streaming`;
  return makeRefusal(
    "commits_would_wait",
    `commits would block without ${ctx.self}: ${who}`,
    "bring the missing nodes back online, or use --force to let commits wait until this node has restarted",
    missing,
  );
}

/** The other followers that stream from the leader of this term and count toward the quorum. */
function otherStreamingVoters(state: State, rulesets: readonly Ruleset[], term: bigint): NodeId[] {
  return Object.entries(state.volatile.peers).flatMap(([id, peer]) => {
    if (!isFresh(state, peer) || !peer.status.voter || peer.lostPromise || isBehind(peer.status)) return [];
    const { streaming, incarnation, term: follows, role } = peer.status;
    const counts = rulesets.every((ruleset) => (memberOf(ruleset, id)?.incarnation ?? incarnation) === incarnation);
    return role === "follower" && streaming && follows === term && counts ? [id] : [];
  });
}

/** The next leader writes its settings to the WAL, and a follower with a lower value stops replay at that record. */
function checkFollowersRestarted(ctx: StepContext): AdminRefusal | null {
  const { leading, peers } = ctx.volatile;
  const waiting = (leading?.ruleset.members ?? []).filter(({ id }) => {
    const peer = lookUp(peers, id);
    return isFresh(ctx.state(), peer) && (peer.status.settings?.pending ?? []).some(requiresStandbysFirst);
  });
  if (waiting.length === 0) return null;
  const ids = waiting.map(({ id }) => id);
  return makeRefusal(
    "followers_first",
    `${ids.join(" and ")} ${ids.length > 1 ? "need" : "needs"} a restart to raise a parameter that must be at ` +
      "least as high on a standby as on the primary",
    `restart ${ids.join(", then ")} first, then the leader`,
    ids,
  );
}

/** The restart's checkpoint is complete, so the shutdown will be fast. */
export function onRestartCheckpointed(ctx: StepContext, op: OpId): void {
  const { restart } = ctx.volatile;
  if (restart?.stage === "flushing" && restart.op === op) ctx.set({ restart: { ...restart, stage: "due" } });
}

export function advanceRestart(ctx: StepContext): void {
  const { restart, stopping } = ctx.volatile;
  // `onRestartSwitchoverEnded` continues from that stage.
  if (restart === null || restart.stage === "handing_over") return;
  if (restart.stage === "returning") return awaitReturn(ctx, restart);
  if (restart.stage === "restarting" || restart.stage === "reopening") return advancePrimaryRestart(ctx, restart);
  if (stopping)
    return refuseRestart(
      ctx,
      restart.call,
      makeRefusal("stopping", `${ctx.self} is shutting down`, "retry when the sidecar is running"),
    );
  // Only a leader that restarts without a switchover has started a checkpoint.
  if (restart.led !== null && restart.op !== null && ctx.volatile.leading?.term !== restart.led)
    return refuseRestart(
      ctx,
      restart.call,
      makeRefusal("not_leader", `${ctx.self} has stepped down since the request`, "retry when a leader is established"),
    );
  // PostgreSQL has exited or is being started for another reason, so the next start serves as the restart.
  if (ctx.postgres.process !== "running") return ctx.set({ restart: { ...restart, stage: "returning" } });
  if (restart.stage === "due") return considerStop(ctx, restart);
  if (ctx.nowMs >= restart.untilMs) refuseRestart(ctx, restart.call, tooSlow());
}

function tooSlow(): AdminRefusal {
  return makeRefusal(
    "too_slow",
    "the checkpoint or another PostgreSQL operation did not finish before the deadline",
    "retry with a longer --deadline",
  );
}

function considerStop(ctx: StepContext, restart: RestartOperation): void {
  const { leading, pending, catchUp } = ctx.volatile;
  if (leading !== null && leading.term !== restart.led)
    return refuseRestart(
      ctx,
      restart.call,
      makeRefusal(
        "leads_now",
        `${ctx.self} has become the leader since the request`,
        "retry; the node will then switch over first",
      ),
    );
  const { force } = restart;
  const refusal = leading !== null ? checkRestartInPlace(ctx, leading, force) : force ? null : checkAvailability(ctx);
  if (refusal !== null) return refuseRestart(ctx, restart.call, refusal);
  // The settings were validated together with the checkpoint.
  const startRefusal = refusalForProblem(ctx, "would_not_start");
  if (startRefusal !== null) return refuseRestart(ctx, restart.call, startRefusal);
  const { op, retryAtMs, postmasterPid } = ctx.postgres;
  // The postmaster PID must be known, because the restart is complete when a different process is running.
  if (pending !== null || catchUp !== null || op !== null || ctx.nowMs < retryAtMs || postmasterPid === null) {
    if (ctx.nowMs >= restart.untilMs) refuseRestart(ctx, restart.call, tooSlow());
    return;
  }
  if (!drainPoolerReaders(ctx, restart)) return;
  if (leading !== null) return beginPrimaryRestart(ctx, restart, leading);
  ctx.logEvent("info", "restarting", "stopping PostgreSQL for a restart", {});
  ctx.operate({ kind: "stop" }, ctx.durable.promise.term);
  ctx.setPostgres(NOT_STREAMING);
  ctx.set({ restart: { ...restart, stage: "returning", postmasterPid } });
}

/** Replies to the operator once a new postmaster accepts clients. */
function awaitReturn(ctx: StepContext, restartRequest: RestartOperation): void {
  const { call, led } = restartRequest;
  const { leading, following } = ctx.volatile;
  const { process, streaming, clientAccess, postmasterPid } = ctx.postgres;
  // The shutdown failed and the old postmaster is streaming again, so retry it.
  if (leading === null && streaming && postmasterPid !== null && postmasterPid === restartRequest.postmasterPid)
    return ctx.set({ restart: { ...restartRequest, stage: "due" } });
  if (postmasterPid === null || postmasterPid === restartRequest.postmasterPid)
    return replyIfTimedOut(ctx, restartRequest);
  if (leading?.stage === "established" && leading.term > (led ?? 0n))
    return completeRestart(ctx, call, { leader: ctx.self, term: leading.term, handedOver: led !== null });
  if (leading === null && following !== null && process === "running" && streaming && clientAccess === "open")
    return completeRestart(ctx, call, { leader: following.leader, term: following.term, handedOver: led !== null });
  replyIfTimedOut(ctx, restartRequest);
}

function replyIfTimedOut(ctx: StepContext, { call, untilMs }: RestartOperation): void {
  const { stopping } = ctx.volatile;
  if (!stopping && ctx.nowMs < untilMs) return;
  const isAlone = ctx.postgres.process === "running" && knownLeader(ctx.state()) === null;
  const waiting = isAlone ? "runs PostgreSQL, but has no leader to stream from" : "is not streaming yet";
  const reason = `${ctx.self} ${stopping ? "is shutting down" : waiting}`;
  replyToRestart(ctx, call, { kind: "unknown", reason, nextStep: "check the node's details in quorate status" });
}

/** The times at which the restart needs another step, in ms on the clock of `nowMs`. */
export function restartTicksMs({ volatile: { restart, nowMs } }: State): readonly number[] {
  return restart === null ? [] : [restart.untilMs, ...readerTicksMs(restart)].filter((ms) => ms > nowMs);
}
