/**
 * Restarts the leader's PostgreSQL as a primary, in the same term, to lower `max_connections` or a related parameter
 * (design/requests.md#lowering-parameters), to keep slots and unlogged rows, or because there is no other member.
 *
 * The leader keeps its lease meanwhile. Any failure after clients were rejected ends the term, and the next start is a
 * standby start with whatever values pg_control has by then.
 */

import type { AdminRefusal } from "../messages/admin_requests.js";
import type { PrimaryRestarted } from "../messages/postgres.js";
import type { Leading } from "../state/leading.js";
import type { RestartOperation } from "../state/operations.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/leadership.js";
import { describeConflictingChange } from "../view/active_requests.js";
import { overdueAtMs } from "../view/advance.js";
import { waitsForQuorum } from "../view/leadership.js";
import { completeRestart, refuseRestart } from "./replies.js";

/**
 * The fraction of `unservedMs` that the restart may take without advancing. A follower that its leader has not served
 * for that long would start a clone.
 */
const TIME_LIMIT_FRACTION = 2 / 3;

/** Why the primary cannot be restarted now. `--force` overrides none of these. */
export function checkPrimaryRestart(ctx: StepContext, leading: Leading): AdminRefusal | null {
  if (leading.change !== null)
    return { code: "change_under_way", missing: [], ...describeConflictingChange(leading.change) };
  if (leading.stage !== "established" || leading.decidedMarker !== "durable")
    return {
      code: "not_decided",
      reason: `the leader of term ${leading.term} is still committing its membership and durability policy`,
      missing: [],
      nextStep: "retry shortly",
    };
  const blocked = waitsForQuorum(ctx);
  return blocked === null ? null : { ...blocked, code: "commits_would_wait" };
}

export function beginPrimaryRestart(ctx: StepContext, restart: RestartOperation, leading: Leading): void {
  const { term, syncStandbyNames } = leading;
  const deadlineMs = Math.floor(ctx.config.timings.unservedMs * TIME_LIMIT_FRACTION);
  ctx.logEvent("info", "restarting", "stopping the primary to restart it without a switchover", {});
  const op = ctx.operate({ kind: "restart_primary", syncStandbyNames, deadlineMs }, term);
  ctx.set({ restart: { ...restart, stage: "restarting", op, untilMs: ctx.nowMs + deadlineMs } });
}

export function onPrimaryRestarted(ctx: StepContext, { flushLsn, declined }: PrimaryRestarted): void {
  const { restart } = ctx.volatile;
  if (restart?.stage === "restarting") ctx.set({ restart: { ...restart, outcome: { flushLsn, declined } } });
}

/** Takes the next step of a restart in the stage `restarting` or `reopening`. */
export function advancePrimaryRestart(ctx: StepContext, restart: RestartOperation): void {
  const { leading } = ctx.volatile;
  const { call, outcome } = restart;
  if (leading?.term !== restart.led) return abandon(ctx, restart, "the leader has stepped down");
  if (outcome === undefined && ctx.postgres.op?.id !== restart.op)
    return abandon(ctx, restart, ctx.postgres.fault ?? "the operation failed");
  if (restart.stage === "reopening" && ctx.postgres.clientAccess === "open")
    return outcome?.declined == null
      ? completeRestart(ctx, call, { leader: ctx.self, term: leading.term, handedOver: false })
      : refuseRestart(ctx, call, { code: "would_not_start", missing: [], ...outcome.declined });
  const overdueMs = overdueAtMs(ctx.state(), { sinceMs: 0, nodes: [ctx.self] });
  if (ctx.nowMs >= Math.max(restart.untilMs, overdueMs)) return abandon(ctx, restart, "it has stopped advancing");
  // The restart has made every commit in the WAL visible, also those that were still waiting
  // (design/postgres.md#trap-14).
  if (restart.stage === "restarting" && outcome !== undefined && leading.quorumLsn >= outcome.flushLsn)
    ctx.set({ restart: { ...restart, stage: "reopening" } });
}

function abandon(ctx: StepContext, { call, led }: RestartOperation, cause: string): void {
  const reason = `could not restart the primary: ${cause}`;
  if (ctx.volatile.leading?.term === led) stepDown(ctx, "restart_failed", reason);
  ctx.set({ restart: null });
  const nextStep = "wait until a leader is elected, check quorate status, then repeat the command";
  ctx.emit({ kind: "answer_restart", call, result: { kind: "unknown", reason, nextStep } });
}
