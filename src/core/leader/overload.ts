/** Records the reports of a server that waits for CPU time or memory, also on a follower. */

import type { StarvationReport } from "../messages/probes.js";
import { hasPassed } from "../state/clock.js";
import type { StepContext } from "../state/step_context.js";
import { OVERLOAD_ENDS_MS, overloadProblem, REPORTS_MS } from "../view/overload.js";

export function onStarved(ctx: StepContext, { work, shortage }: StarvationReport): void {
  const { progress } = ctx.volatile;
  const { reportedMs = {}, isLasting: wasLasting = false } = progress.overload ?? {};
  const continues = Object.values(reportedMs).some((ms) => !hasPassed(ctx, ms, REPORTS_MS));
  const sinceMs = continues ? (progress.overload?.sinceMs ?? ctx.nowMs) : ctx.nowMs;
  const isLasting = wasLasting || hasPassed(ctx, sinceMs, ctx.config.timings.stallMs);
  const overload = { shortage, sinceMs, isLasting, reportedMs: { ...reportedMs, [work]: ctx.nowMs } };
  ctx.set({ progress: { ...progress, overload } });
  if (isLasting && !wasLasting) ctx.logEvent("warn", "overloaded", overloadProblem(shortage).text, { shortage, work });
}

export function expireOverload(ctx: StepContext): void {
  const { progress } = ctx.volatile;
  if (progress.overload == null) return;
  const lastMs = Math.max(...Object.values(progress.overload.reportedMs));
  if (hasPassed(ctx, lastMs, OVERLOAD_ENDS_MS)) ctx.set({ progress: { ...progress, overload: null } });
}
