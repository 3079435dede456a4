/**
 * Decides when a server that rejects clients runs without a TCP listener (design/rejoining.md#tcp-listener).
 * A multi-host driver tries its next host after a refused connection, but stops at a rejection by pg_hba.conf.
 *
 * Example: n1 is cut off from n2 and n3, which elect n2. If n1 kept listening, libpq with `host=n1,n2,n3` would not
 * reach n2 until the partition ended.
 *
 * The state is `ListenerState`. It begins as `on`, and "off" stands for the other four. `changeListener` makes the
 * first of these transitions that applies:
 *
 *   From            To              When                                                         Function
 *   --------------  --------------  -----------------------------------------------------------  -----------------------
 *   any             files_unusable  This node's own check shows that its logins fail             stopForLoginFault
 *   any             login_fails     Only other nodes report that its logins fail                 stopForLoginFault
 *   on              cut_off         Cut off, no election, and PostgreSQL is not running          stopsBeforeStart
 *   on              cut_off         Cut off and rejecting clients; an election delays this       stopForRejection
 *   on              not_streaming   Rejecting clients for too long, or at all once removed       stopForRejection
 *   off             on              No other node can serve clients, and this one may be needed  startsAgain
 *   cut_off         on              May stream from a leader, or is ready for clients            startsAgain
 *   not_streaming   on              Ready for clients                                            startsAgain
 *   files_unusable  on              Ready for clients, and the backoff has passed                startsAgain
 *   login_fails     on              Ready for clients, and the backoff has passed                startsAgain
 *   cut_off         not_streaming   Removed from the cluster                                     nextState
 *
 * A login fault requires a reachable leader and, to leave `on`, probes of the primary that pass. The four rows about
 * being ready for clients apply only while another node may serve them.
 *
 * These transitions accompany an operation that starts PostgreSQL anyway, so they cause no restart and no log event:
 *
 *   off             on              This node leads                                              startForPromotion
 *   off             on              A swap or a rewind replaces the data                         startListenerForNewData
 *   off             on              A deferred crash recovery begins (deferred_recovery.ts)      beginRecovery
 */

import { beginAction, observeFault } from "../automation/backoff.js";
import { lookUp } from "../lookup.js";
import { revokes } from "../quorum/sufficiency.js";
import { hasPassed } from "../state/clock.js";
import type { ListenerState } from "../state/postgres.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { mayShowOwnWal } from "../term/durable_reads.js";
import { stepDown } from "../term/leadership.js";
import { pathFailures } from "../view/client_path.js";
import { lacksLeadersSettings } from "../view/cluster_settings.js";
import { newestTrustedRulesets, reachableMembers } from "../view/membership.js";
import { postgresState } from "../view/postgres.js";
import { mayStream } from "../view/restore.js";
import { awaitsRepair } from "../view/ruleset_record.js";
import { isRemoved } from "../view/standing.js";
import { timeoutFactor } from "../view/timeout_scaling.js";
import { TERM_NONE } from "../wal/position.js";

type OffState = Exclude<ListenerState, "on">;

/** After these operations, PostgreSQL starts on data with which it can stream. */
const REPLACES_DATA: readonly (string | undefined)[] = ["swap", "swap_copy", "rewind"];

/** @returns whether the listener was turned on or off, which takes a restart of PostgreSQL. */
export function changeListener(ctx: StepContext): boolean {
  const before = ctx.postgres.listener;
  const listener = nextState(ctx, before);
  if (listener === before) return false;
  ctx.setPostgres({ listener, rejectsSinceMs: null });
  // A force-removed node needs hot standby to save its lost commits.
  if (before !== "on" && listener !== "on") return ctx.postgres.withoutHotStandby;
  if (before === "not_streaming" && ctx.postgres.streaming)
    ctx.setPostgres({ listenerRetries: ctx.postgres.listenerRetries + 1 });
  if (listener === "on") ctx.logEvent("info", "listener_started", "restarting PostgreSQL with its TCP listener", {});
  else
    ctx.logEvent(
      "warn",
      "listener_stopped",
      "restarting PostgreSQL without a TCP listener, so that clients try another host while this node cannot serve them",
      { code: listener },
    );
  return true;
}

function nextState(ctx: StepContext, from: ListenerState): ListenerState {
  const fault = stopForLoginFault(ctx);
  if (fault !== null) return fault;
  if (from === "on") return stopsBeforeStart(ctx) ? "cut_off" : stopForRejection(ctx);
  if (startsAgain(ctx, from)) return "on";
  return from === "cut_off" && isRemoved(ctx) ? "not_streaming" : from;
}

/** A fault that fails logins on this standby only. If the primary has it too, no other host would help. */
function stopForLoginFault(ctx: StepContext): "files_unusable" | "login_fails" | null {
  const { following } = ctx.volatile;
  if (ctx.config.timings.rejectMs === 0 || following === null) return null;
  const failures = pathFailures(ctx.state());
  const own = failures.filter(({ node, failsLogin }) => node === ctx.self && failsLogin);
  if (own.length === 0 || !reachesLeader(ctx.state())) return null;
  const { leader } = following;
  const reports = [ctx.postgres.clientPaths, lookUp(ctx.volatile.peers, leader)?.status?.clientPaths];
  if (ctx.postgres.listener === "on" && !reports.every((paths) => paths?.passed.includes(leader))) return null;
  observeFault(ctx, "logins_fail", own[0]?.error);
  return own.some(({ reporter }) => reporter === ctx.self) ? "files_unusable" : "login_fails";
}

/** A server that started with a listener would have to repeat its crash recovery without one. */
function stopsBeforeStart(ctx: StepContext): boolean {
  if (ctx.postgres.process === "running" || ctx.config.timings.rejectMs === 0 || ctx.config.witness === true)
    return false;
  const state = ctx.state();
  return !isRemoved(ctx) && !reachesLeader(state) && isCutOff(state) && electionOf(state) === null;
}

function stopForRejection(ctx: StepContext): "on" | "cut_off" | "not_streaming" {
  const { rejectsSinceMs, listenerRetries } = ctx.postgres;
  if (rejectsSinceMs === null || isReadyToOpen(ctx, 0)) return "on";
  const state = ctx.state();
  const { rejectMs } = ctx.config.timings;
  const isDue = (ms: number) => isRemoved(ctx) || hasPassed(ctx, rejectsSinceMs, ms);
  // An election is also blocked until its last reply has arrived.
  if (!reachesLeader(state) && isCutOff(state)) return isDue(rejectMs) || electionOf(state) === null ? "cut_off" : "on";
  // A server that always needs longer to stream after a start would otherwise restart forever.
  return isDue(rejectMs * 2 ** listenerRetries) ? "not_streaming" : "on";
}

function startsAgain(ctx: StepContext, from: OffState): boolean {
  const state = ctx.state();
  // In an election, the candidate and the source of a catch-up must listen. Other nodes vote sooner without a restart.
  if (!mayBeServedElsewhere(state)) return !reachesLaterTimeline(state);
  // A stream also starts if the required WAL is gone, and then ends immediately.
  const isReady = () => isReadyToOpen(ctx, ctx.config.timings.detectMs);
  switch (from) {
    case "cut_off":
      return mayStreamFromLeader(ctx) || isReady();
    case "not_streaming":
      return isReady();
    // The restart may have repaired the fault, which only a login over TCP can show. The backoff applies to this
    // attempt rather than to the next stop, because failing logins would keep multi-host drivers from the primary.
    case "files_unusable":
    case "login_fails":
      return isReady() && beginAction(ctx, "logins_fail");
  }
}

/** A promotion starts the listener itself. */
function startForPromotion(ctx: StepContext): void {
  if (ctx.postgres.listener !== "on" && ctx.volatile.leading !== null) ctx.setPostgres({ listener: "on" });
}

/** Must follow the start of operations in a step, because a quick swap ends with the next event. */
export function startListenerForNewData(ctx: StepContext): void {
  const { listener, op } = ctx.postgres;
  if (listener !== "on" && REPLACES_DATA.includes(op?.what)) ctx.setPostgres({ listener: "on" });
}

/** Tracks for how long this server has rejected clients that another node might serve. */
export function trackRejection(ctx: StepContext): void {
  const { postgres, config } = ctx;
  const { leading } = ctx.volatile;
  if (config.timings.rejectMs === 0 || config.witness === true) return;
  startForPromotion(ctx);
  if (postgres.clientAccess === "open" && postgres.listenerRetries > 0) ctx.setPostgres({ listenerRetries: 0 });
  const rejects = rejectsClients(ctx) && mayBeServedElsewhere(ctx.state());
  // The time does not begin during a restart. Otherwise a slow one would be the reason for the next.
  const mayBeRestarting = postgres.op?.what === "revoke";
  const rejectsSinceMs = rejects ? (postgres.rejectsSinceMs ?? (mayBeRestarting ? null : ctx.nowMs)) : null;
  if (rejectsSinceMs !== postgres.rejectsSinceMs) ctx.setPostgres({ rejectsSinceMs });
  if (leading === null || rejectsSinceMs === null || leading.request.bootstrapping || awaitsRepair(leading)) return;
  if (hasPassed(ctx, rejectsSinceMs, config.timings.rejectMs * timeoutFactor(ctx.state())))
    stepDown(ctx, "cut_off", "this leader is not established, and the other nodes may have elected another");
}

export function listenerOption({ postgres }: StepContext): { withoutListener?: true; isCutOff?: true } {
  if (postgres.listener === "on") return {};
  return postgres.listener === "cut_off" ? { withoutListener: true, isCutOff: true } : { withoutListener: true };
}

function rejectsClients(ctx: StepContext): boolean {
  const { clientAccess, listener, process, data, op } = ctx.postgres;
  if (clientAccess === "open" || listener !== "on" || ctx.volatile.leading?.stage === "established") return false;
  // A server without SQL answers 57P03.
  if (REPLACES_DATA.includes(op?.what) || ctx.postgres.sql !== "accepted") return false;
  // A start can also fail after PostgreSQL has begun to listen.
  return process === "running" || (data === "present" && postgresState(ctx.state()) === "failed");
}

function mayStreamFromLeader(ctx: StepContext): boolean {
  const history = ctx.volatile.following?.ready?.history;
  return history !== undefined && reachesLeader(ctx.state()) && mayStream(ctx, ctx.postgres.position, history);
}

function isReadyToOpen(ctx: StepContext, streamingForMs: number): boolean {
  const { following } = ctx.volatile;
  if (servesKeptData(ctx)) return true;
  const sinceMs = ctx.postgres.streaming ? ctx.postgres.receiver?.streamsSinceMs : null;
  if (following?.ready == null || sinceMs == null || !hasPassed(ctx, sinceMs, streamingForMs)) return false;
  return !lacksLeadersSettings(ctx) && mayShowOwnWal(ctx, following);
}

/** A delayed observer that cannot stream admits clients, which may need the rows that only it still has. */
function servesKeptData(ctx: StepContext): boolean {
  const { delay } = ctx.postgres;
  if (delay !== "diverged" && delay !== "unserved") return false;
  const hasLeader = ctx.volatile.following?.ready != null && reachesLeader(ctx.state());
  return hasLeader && !isRemoved(ctx) && !lacksLeadersSettings(ctx);
}

function mayBeServedElsewhere(state: State): boolean {
  return isRemoved(state) || reachesLeader(state) || (isCutOff(state) && electionOf(state) !== "advancing");
}

/** The election to which this node has promised its term. Nodes that are cut off complete one only by a forced removal. */
function electionOf(state: State): "advancing" | "blocked" | null {
  const { election, blocked, leaderTransfer } = state.volatile;
  const { term } = state.durable.promise;
  const isForcing = election.stage !== "idle" && leaderTransfer?.forceRemoval != null;
  const own = isForcing ? [{ electing: election.term, blocked }] : [];
  const coordinator = [...own, ...reachableMembers(state)].find(({ electing }) => electing === term);
  if (coordinator === undefined || term === TERM_NONE) return null;
  return coordinator.blocked === null ? "advancing" : "blocked";
}

/** Whether an established leader is reachable, or a member streams from a leader that is not. */
function reachesLeader(state: State): boolean {
  const members = reachableMembers(state);
  const isUnreachable = (id: string | null) => id !== state.config.self && members.every(({ node }) => node !== id);
  return members.some(
    ({ established, streaming, suspects, leader }) =>
      established || (streaming && suspects === TERM_NONE && isUnreachable(leader)),
  );
}

/** Whether the unreachable members could have a leader among them. */
function isCutOff(state: State): boolean {
  const { config, volatile } = state;
  if (volatile.nowMs < volatile.startedMs + config.timings.peerDiscoveryMs) return false;
  const reachable = new Set([config.self, ...reachableMembers(state).map(({ node }) => node)]);
  return newestTrustedRulesets(state)?.effectiveRulesets.some((ruleset) => !revokes(ruleset, reachable)) === true;
}

function reachesLaterTimeline(state: State): boolean {
  const { timeline } = state.volatile.postgres.position;
  return reachableMembers(state).some(
    ({ voter, witness, postgres, position }) =>
      voter && witness === undefined && postgres === "running" && position.timeline > timeline,
  );
}
