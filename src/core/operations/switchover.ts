/**
 * The part of a planned switchover that runs while the old leader still leads.
 *
 * The leader rejects new clients, terminates its sessions, and waits until the target has all WAL. It then steps down
 * and coordinates the target's election in a higher term. Once clients are rejected, the old term cannot resume: after
 * any failure a higher term is won, by the old leader if necessary.
 */

import { beginAction, observeFault } from "../automation/backoff.js";
import { LAG_CAUGHT_UP_BYTES } from "../limits.js";
import { lookUp } from "../lookup.js";
import type { AdminRefusal, HandoverRequest } from "../messages/admin_requests.js";
import type { Observation } from "../messages/postgres.js";
import { isHarmful, unfitHint } from "../messages/takeover.js";
import { COLLATION_DIFFERS } from "../proposal/consent.js";
import { decide } from "../proposal/decide.js";
import { byRank, predictReplies } from "../proposal/pre_vote.js";
import { preferredHomeNodes } from "../ruleset/home.js";
import { regionOf } from "../ruleset/regions.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import type { Fault } from "../state/automatic_actions.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { LeaderTransfer } from "../state/operations.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { describeConflictingChange } from "../view/active_requests.js";
import { hasFullDisk, refineBlocked } from "../view/blocked.js";
import { isSwitchingOver } from "../view/leadership.js";
import { isFresh, isNonVoter } from "../view/peers.js";
import { isRecalled } from "../view/relays.js";
import { describeRisks, fittestOf, switchoverRisks, takeoverOf } from "../view/takeover.js";
import { reportsRecovery } from "../view/without_sql.js";
import { pausePoolerClients } from "./pooler_pause.js";
import { refuseLeaderTransfer } from "./replies.js";
import { afterCheckpoint, beginCheckpoint, lagsOnlyByCheckpoint } from "./switchover_checkpoint.js";

/** Polls required after client access is closed. The first may have started while clients were still writing. */
const POLLS_NEEDED = 2;

/** Time limit for the switchover of a leader whose commits no longer wait for a quorum, in ms. */
const FAST_SWITCHOVER_TIMEOUT_MS = 1000;

export function onSwitchover(ctx: StepContext, call: string, request: HandoverRequest): void {
  const { leading, leaderTransfer, following } = ctx.volatile;
  if (leaderTransfer?.call === call) return;
  const refusal =
    leaderTransfer !== null
      ? transferInProgress(leaderTransfer)
      : leading?.stage !== "established"
        ? notLeader(ctx, following?.leader ?? null)
        : null;
  if (refusal !== null || leading === null) return refuseLeaderTransfer(ctx, call, refusal ?? notLeader(ctx, null));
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
      polls: 0,
      waitsFor: "",
      ...(request.force === true ? { force: true } : {}),
      ...(request.acceptsUnfit === true ? { acceptsUnfit: true } : {}),
      ...(request.isShutdown === true ? { isShutdown: true } : {}),
    },
  });
  ctx.logEvent(
    "info",
    "switchover_asked",
    `switchover to ${request.to ?? "the best available follower"} requested: ${request.cause}`,
    {
      term: Number(leading.term),
      to: request.to,
    },
  );
}

export function transferInProgress({ kind, to, stage, cause }: LeaderTransfer): AdminRefusal {
  return {
    code: "handover_under_way",
    reason: `another ${kind}${to === null ? "" : ` to ${to}`} is in progress (${stage}): ${cause}`,
    missing: [],
    nextStep:
      stage === "waiting"
        ? "wait until it has finished, or cancel it with quorate cancel"
        : "wait until it has finished, then retry",
  };
}

function notLeader(ctx: StepContext, leader: NodeId | null): AdminRefusal {
  return {
    code: "not_leader",
    reason: `${ctx.self} is not an established leader, so it cannot switch over`,
    missing: [],
    nextStep: leader === null ? "retry when a leader is established" : `send the request to ${leader}`,
  };
}

/** Takes the next step of a switchover, up to its election. */
export function advanceSwitchover(ctx: StepContext): void {
  const { leaderTransfer, leading } = ctx.volatile;
  if (leaderTransfer?.kind !== "switchover" || leaderTransfer.stage === "electing") return;
  if (leading === null || leading.term !== leaderTransfer.term) return onLeadershipLost(ctx, leaderTransfer);
  if (leaderTransfer.stage === "draining") return considerElecting(ctx, leaderTransfer);
  const waiting = afterCheckpoint(ctx, leaderTransfer);
  if (waiting !== null) considerDraining(ctx, leading, waiting);
}

function onLeadershipLost(ctx: StepContext, leaderTransfer: LeaderTransfer): void {
  if (leaderTransfer.stage === "waiting") return refuseLeaderTransfer(ctx, leaderTransfer.call, notLeader(ctx, null));
  // PostgreSQL exited after clients were rejected, or this node was recruited. The target should still be elected.
  ctx.set({ leaderTransfer: { ...leaderTransfer, stage: "electing" } });
}

function considerDraining(ctx: StepContext, leading: Leading, leaderTransfer: LeaderTransfer): void {
  const to = leaderTransfer.to ?? bestSuccessor(ctx, leading);
  const blocker =
    to === null
      ? noCandidate(ctx, leading)
      : (findTargetBlocker(ctx, leading, to) ??
        findElectionBlocker(ctx, leading, to) ??
        (leaderTransfer.acceptsUnfit === true ? null : findFitnessBlocker(ctx, to)));
  if (blocker !== null) {
    const late = ctx.nowMs >= leaderTransfer.untilMs;
    if (!blocker.isTransient || late) return refuseLeaderTransfer(ctx, leaderTransfer.call, blocker.refusal);
    const waitsFor = blocker.refusal.reason;
    if (waitsFor === leaderTransfer.waitsFor) return;
    // The wait may be long, so let poolers that have already paused resume their clients.
    const { pauseRequestedMs: _, ...rest } = leaderTransfer;
    return ctx.set({ leaderTransfer: { ...rest, waitsFor } });
  }
  if (beginCheckpoint(ctx, leading, leaderTransfer)) return;
  if (ctx.postgres.op === null && pausePoolerClients(ctx, leaderTransfer))
    drain(ctx, { ...leaderTransfer, to, stage: "draining", waitsFor: "" });
}

function drain(ctx: StepContext, leaderTransfer: LeaderTransfer): void {
  const { to, term, untilMs } = leaderTransfer;
  ctx.set({ leaderTransfer });
  ctx.logEvent(
    "info",
    "draining",
    `switchover to ${to}: rejecting new client connections and waiting for ${to} to receive the remaining WAL`,
    {
      term: Number(term),
      to,
    },
  );
  ctx.operate({ kind: "drain", deadlineMs: Math.max(0, untilMs - ctx.nowMs) }, term);
}

/**
 * Steps down while PostgreSQL is still running. If another node can take over, it first receives the remaining WAL,
 * because stepping down immediately would end the replication connections.
 */
export function stepDownGracefully(ctx: StepContext, code: string, cause: string): void {
  if (!startAutomaticSwitchover(ctx, null, cause)) stepDown(ctx, code, cause);
}

/**
 * Starts an automatic switchover if one is possible now, and returns whether it started.
 * @param fault The fault whose backoff applies.
 * @param isAcceptable Selects the acceptable successors.
 */
export function startAutomaticSwitchover(
  ctx: StepContext,
  fault: Fault | null,
  cause: string,
  isAcceptable: (id: NodeId) => boolean = () => true,
): boolean {
  const { leading, leaderTransfer } = ctx.volatile;
  // While elections are paused, a leader starts no automatic switchover.
  const may = leaderTransfer === null && ctx.postgres.op === null && !ctx.durable.pause.paused;
  // It cannot wait for a follower that is still connecting.
  const isReady = (id: NodeId) => lookUp(leading?.senders, id) !== undefined && isAcceptable(id);
  const to = leading === null || !may ? null : bestSuccessor(ctx, leading, isReady);
  if (leading === null || to === null) return false;
  if (findTargetBlocker(ctx, leading, to) !== null || findElectionBlocker(ctx, leading, to) !== null) return false;
  if (fault !== null && !beginAction(ctx, fault)) return false;
  drain(ctx, {
    kind: "switchover",
    stage: "draining",
    call: null,
    to,
    from: ctx.self,
    term: leading.term,
    cause,
    sinceMs: ctx.nowMs,
    untilMs: ctx.nowMs + Math.min(ctx.config.timings.detectMs, FAST_SWITCHOVER_TIMEOUT_MS),
    polls: 0,
    waitsFor: "",
  });
  return true;
}

interface Blocker {
  readonly refusal: AdminRefusal;
  /** The blocker may clear by itself, so the request waits until its deadline. */
  readonly isTransient: boolean;
}

function blocker(isTransient: boolean, refusal: AdminRefusal): Blocker {
  return { isTransient, refusal };
}

function noCandidate(ctx: StepContext, leading: Leading): Blocker {
  const full = possibleSuccessors(ctx, leading).filter((id) => hasFullDisk(ctx.state(), id));
  if (full.length > 0)
    return blocker(false, {
      code: "nobody_to_lead",
      reason: `all possible leaders are low on disk space: ${full.join(" and ")}`,
      missing: full,
      nextStep: `free up disk space, or specify ${full.join(" or ")} as the target`,
    });
  const activities = leading.ruleset.members.flatMap(({ id, eligible }) => {
    const activity = eligible ? rejoinActivity(ctx, leading, id) : null;
    return activity === null ? [] : [`; on ${id}, ${activity}`];
  });
  const reason = `no eligible follower is streaming from this leader${activities.join("")}`;
  return blocker(leading.recalled.length + activities.length > 0, {
    code: "nobody_to_lead",
    reason,
    missing: [],
    nextStep: "check in quorate status why no follower is streaming, then retry",
  });
}

/** Why node `to` cannot take over from this leader. */
function findTargetBlocker(ctx: StepContext, leading: Leading, to: NodeId): Blocker | null {
  const member = memberOf(leading.ruleset, to);
  const permanentBlocker = (code: AdminRefusal["code"], reason: string, nextStep: string) =>
    blocker(false, { code, reason, missing: [to], nextStep });
  if (to === ctx.self) return permanentBlocker("target_leads", `${to} is already the leader`, "specify another node");
  if (member === undefined)
    return permanentBlocker("target_unknown", `${to} is not a member of the cluster`, "check quorate status");
  if (!member.eligible)
    return permanentBlocker(
      "target_not_eligible",
      `${to} is not eligible to lead under the current ruleset`,
      member.outsideHome
        ? `to move the home region, run quorate switchover --region ${regionOf(member)} --to ${to}`
        : "specify another node",
    );
  if (isRecalled(leading, to))
    return blocker(true, {
      code: "target_not_streaming",
      reason: `${to} is changing its streaming connection from a relay to ${ctx.self}`,
      missing: [to],
      nextStep: "retry with a longer --deadline",
    });
  const sender = lookUp(leading.senders, to);
  const status = lookUp(ctx.volatile.peers, to)?.status;
  const activity = rejoinActivity(ctx, leading, to);
  if (activity !== null) return rejoining(to, activity);
  if (sender === undefined || lookUp(leading.liveIncarnations, to) !== member.incarnation || status == null)
    return permanentBlocker(
      "target_not_streaming",
      `${to} is not streaming from ${ctx.self}`,
      `check ${to} in quorate status, or specify another node`,
    );
  if (isNonVoter(lookUp(ctx.volatile.peers, to)))
    return blocker(true, {
      code: "target_without_vote",
      reason: `${to} may be missing WAL that it acknowledged, and cannot vote until it has caught up`,
      missing: [to],
      nextStep: "wait until the node has caught up, or specify another node",
    });
  const unflushed = leading.flushLsn - sender.flushLsn;
  const unreplayed = (status.flushLsn ?? 0n) - (status.replayLsn ?? status.flushLsn ?? 0n);
  const behind = unflushed > unreplayed ? unflushed : unreplayed;
  if (behind <= LAG_CAUGHT_UP_BYTES) return null;
  if (unflushed <= LAG_CAUGHT_UP_BYTES && lagsOnlyByCheckpoint(ctx, status)) return null;
  const paused = status.problems?.find(({ code }) => code === "replay_paused");
  return blocker(true, {
    code: "target_lags",
    reason: `${to} has a replication lag of ${behind} bytes, which would prolong the write downtime`,
    missing: [to],
    nextStep: paused?.next ?? "wait until the node has caught up, or retry with a longer --deadline",
  });
}

function rejoining(to: NodeId, activity: string): Blocker {
  return blocker(true, {
    code: "target_not_streaming",
    reason: `${to} is not ready to take over yet: ${activity}`,
    missing: [to],
    nextStep: `check ${to} in quorate status, or retry with a longer --deadline`,
  });
}

/** What a reachable follower of this term does before it can take over; null if nothing, or if it is no such follower. */
function rejoinActivity(ctx: StepContext, { ruleset, term, senders }: Leading, id: NodeId): string | null {
  const peer = lookUp(ctx.volatile.peers, id);
  if (!isFresh(ctx.state(), peer)) return null;
  const { status } = peer;
  if (status.term !== term || status.incarnation !== memberOf(ruleset, id)?.incarnation) return null;
  const { rejoin } = status.facts;
  if (rejoin?.term === term && rejoin.percent !== null) return `the ${rejoin.method} is ${rejoin.percent}% complete`;
  if (reportsRecovery(status)) return "PostgreSQL is in crash recovery";
  if (lookUp(senders, id) !== undefined) return null;
  if (status.streaming) return `the standby has connected, but pg_stat_replication on ${ctx.self} does not show it`;
  return status.postgres === "running"
    ? `the standby is connecting to ${ctx.self}`
    : `PostgreSQL is ${status.postgres}`;
}

/**
 * Whether the member's own sidecar reports that it streams from this leader. `senders` confirms that only at the next
 * poll, and only after the walsender has caught up.
 */
function reportsStreaming(ctx: StepContext, { ruleset, term, relays }: Leading, id: NodeId): boolean {
  const peer = lookUp(ctx.volatile.peers, id);
  if (!isFresh(ctx.state(), peer) || relays.some(({ node }) => node === id)) return false;
  const { status } = peer;
  return status.streaming && status.term === term && status.incarnation === memberOf(ruleset, id)?.incarnation;
}

/** Why a switchover to `to` needs the operator's consent. */
function findFitnessBlocker(ctx: StepContext, to: NodeId): Blocker | null {
  const risks = switchoverRisks(ctx, to);
  if (risks.length === 0 && takeoverOf(ctx, to).takeover?.isComplete !== false) return null;
  const reason =
    risks.length === 0
      ? `${to} has not finished its takeover checks`
      : `${to} is unfit to take over: ${describeRisks(ctx, to, risks)}`;
  const mayEnd = risks.every(({ code }) => code === "logical_slot_synchronizing");
  return blocker(mayEnd, { code: "target_unfit", reason, missing: [to], nextStep: unfitHint(to) });
}

/**
 * Why this leader cannot step down now: a ruleset change is in progress, or too few nodes could elect the successor.
 */
function findElectionBlocker(ctx: StepContext, leading: Leading, to: NodeId): Blocker | null {
  if (leading.change !== null)
    return blocker(false, {
      code: "change_under_way",
      missing: [],
      ...describeConflictingChange(leading.change),
    });
  if (leading.decidedMarker !== "durable" && leading.recordFailure === null)
    return blocker(true, {
      code: "not_decided",
      reason: `the leader of term ${leading.term} is still committing its membership and durability policy`,
      missing: [],
      nextStep: "retry shortly",
    });
  const reason = { term: leading.term, leader: ctx.self, firstHand: true, cause: "", sinceMs: ctx.nowMs };
  const answers = predictReplies(ctx.state(), reason);
  const decision = decide(answers, ctx.config.initial, byRank(ctx.state()), [], (id) => id === to);
  if (decision.ok) return null;
  if (decision.blocked.code === COLLATION_DIFFERS) return findFitnessBlocker(ctx, to);
  const { reason: why, missing, nextStep } = refineBlocked(ctx.state(), decision.blocked);
  return blocker(false, { code: "not_possible", reason: `${to} cannot be elected: ${why}`, missing, nextStep });
}

/** The followers that could become leader, now or shortly. */
function possibleSuccessors(ctx: StepContext, leading: Leading): NodeId[] {
  const connecting = leading.ruleset.members.map(({ id }) => id).filter((id) => reportsStreaming(ctx, leading, id));
  return [...new Set([...Object.keys(leading.senders), ...connecting])].filter((id) => {
    const targetBlocker = findTargetBlocker(ctx, leading, id);
    return targetBlocker === null || targetBlocker.isTransient;
  });
}

/** Among the fittest possible successors with free disk space: the home region, the most WAL, then the best rank. */
function bestSuccessor(
  ctx: StepContext,
  leading: Leading,
  isAcceptable: (id: NodeId) => boolean = () => true,
): NodeId | null {
  const byName = byRank(ctx.state());
  const possible = possibleSuccessors(ctx, leading).filter((id) => !hasFullDisk(ctx.state(), id) && isAcceptable(id));
  const able = fittestOf(ctx, possible);
  const waiting = new Set(able.filter((id) => findTargetBlocker(ctx, leading, id) !== null));
  const waits = (id: NodeId) => Number(waiting.has(id));
  const lsn = (id: NodeId) => lookUp(leading.senders, id)?.flushLsn ?? 0n;
  able.sort((a, b) => waits(a) - waits(b) || (lsn(a) === lsn(b) ? byName(a, b) : lsn(a) > lsn(b) ? -1 : 1));
  const atHome = preferredHomeNodes(leading.ruleset, able, byName);
  return able.find((id) => atHome.has(id)) ?? able[0] ?? null;
}

/** Once clients are rejected and no commit is waiting, each poll shows whether the target has all WAL. */
export function onSwitchoverPoll(ctx: StepContext, observation: Observation): void {
  const { leaderTransfer, leading } = ctx.volatile;
  if (
    leaderTransfer === null ||
    leaderTransfer.stage !== "draining" ||
    !isSwitchingOver(ctx) ||
    ctx.postgres.clientAccess !== "closed"
  )
    return;
  const polls = Math.min(leaderTransfer.polls + 1, POLLS_NEEDED);
  const targetFlushLsn = lookUp(leading?.senders, leaderTransfer.to ?? "")?.flushLsn ?? -1n;
  const drained = polls >= POLLS_NEEDED && targetFlushLsn >= observation.flushLsn;
  ctx.set({ leaderTransfer: { ...leaderTransfer, polls, stage: drained ? "electing" : "draining" } });
  if (!drained) return;
  ctx.logEvent("info", "drained", `switchover target ${leaderTransfer.to} has received all WAL`, {
    term: Number(leaderTransfer.term),
    to: leaderTransfer.to,
  });
  stepDown(ctx, "switchover", `switching over to ${leaderTransfer.to}`);
}

/**
 * Starts the election early if the deadline has passed, client access could not be closed, or the target is
 * unreachable.
 */
function considerElecting(ctx: StepContext, leaderTransfer: LeaderTransfer): void {
  const { postgres, peers } = ctx.volatile;
  const isTargetUnreachable = !isFresh(ctx.state(), lookUp(peers, leaderTransfer.to ?? ""));
  const failed = postgres.op === null && postgres.clientAccess === "open";
  if (!isTargetUnreachable && !failed && ctx.nowMs < leaderTransfer.untilMs) return;
  const reason = isTargetUnreachable
    ? `target ${leaderTransfer.to} is unreachable`
    : failed
      ? "could not reject client connections"
      : "the deadline has passed";
  // Once client access was closed, the term cannot resume. A higher one is won, by this node if the target is not
  // elected in time. If closing failed, the target gets less time, because writes are unavailable until a leader is
  // established.
  const untilMs = failed
    ? Math.min(leaderTransfer.untilMs, ctx.nowMs + FAST_SWITCHOVER_TIMEOUT_MS)
    : leaderTransfer.untilMs;
  ctx.set({ leaderTransfer: { ...leaderTransfer, stage: "electing", untilMs } });
  ctx.logEvent(
    "warn",
    "switchover_failed",
    `could not complete the switchover as planned: ${reason}. Term ${leaderTransfer.term} ends, and a leader will be ` +
      "elected in a higher term.",
    {
      code: isTargetUnreachable ? "target_unreachable" : failed ? "clients_not_rejected" : "deadline",
      term: Number(leaderTransfer.term),
      to: leaderTransfer.to,
    },
  );
}

/**
 * The successor needs this many times the leader's free space. Nodes with equal disks fill up together, and a
 * switchover would only pass the fault back and forth.
 */
const FREE_SPACE_FACTOR = 4;
/** The followers write the same data a moment later, and measure a nearly full disk twice a second. */
const FOLLOWERS_REPORT_MS = 1_000;

/**
 * A leader that is low on disk space switches over before PostgreSQL can no longer write. A full tablespace fails only
 * the statements that write to it.
 */
export function switchOverIfDiskFull(ctx: StepContext): void {
  const { leading, stopping } = ctx.volatile;
  const { room, diskFullSinceMs } = ctx.postgres;
  if (room === null || diskFullSinceMs === null || leading?.stage !== "established" || stopping) return;
  const cause = `${ctx.self} is low on disk space`;
  observeFault(ctx, "disk_full", cause);
  if (!hasPassed(ctx, diskFullSinceMs, FOLLOWERS_REPORT_MS)) return;
  const hasMore = (id: NodeId) => {
    const peerSpace = lookUp(ctx.volatile.peers, id)?.status?.room;
    if (switchoverRisks(ctx, id).some(isHarmful)) return false;
    return peerSpace !== undefined && !peerSpace.lacking && peerSpace.freeBytes >= FREE_SPACE_FACTOR * room.freeBytes;
  };
  startAutomaticSwitchover(ctx, "disk_full", cause, hasMore);
}
