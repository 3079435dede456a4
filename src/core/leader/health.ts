/** Tracks for how long each health probe has failed: docs/protocol.md#health-probes. `progress.ts` decides whether to step down. */

import type { ProbeKind, ProbeReport } from "../messages/probes.js";
import { hasPassed } from "../state/clock.js";
import type { ProbeFailure } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { PROBE_KINDS, probedAs, troubleOf } from "../view/health.js";

export function onProbed(ctx: StepContext, { probe, result }: ProbeReport): void {
  const before = ctx.volatile.progress.probes[probe];
  if (result.kind === "ok") {
    if (before?.confirmed === true) ctx.note("info", "probe_recovered", `the ${probe} probe succeeds again`, { probe });
    if (before !== null) setFailure(ctx, probe, null);
    return;
  }
  const error = result.kind === "failed" ? result.error : null;
  if (before === null) {
    const sinceMs = ctx.nowMs - (result.kind === "pending" ? result.ms : 0);
    setFailure(ctx, probe, { sinceMs, error, flushLsn: ctx.postgres.flushLsn, confirmed: false });
  } else if (error !== null && error !== before.error) setFailure(ctx, probe, { ...before, error });
}

/** Confirms a failure that has outlasted a tolerated stall, and drops the results of a server that is no longer probed. */
export function watchProbes(ctx: StepContext): void {
  for (const probe of PROBE_KINDS) {
    const failure = ctx.volatile.progress.probes[probe];
    if (failure === null) continue;
    const role = probedAs(ctx.state());
    if (role === null) setFailure(ctx, probe, null);
    else if (probe === "flush" && role === "primary" && ctx.postgres.flushLsn !== failure.flushLsn)
      // The disk is slow, or the probe waits behind a huge record. Neither is a fault while the flush LSN advances.
      setFailure(ctx, probe, { ...failure, sinceMs: ctx.nowMs, flushLsn: ctx.postgres.flushLsn, confirmed: false });
    else if (!failure.confirmed && hasPassed(ctx, failure.sinceMs, ctx.config.timings.stallMs)) {
      setFailure(ctx, probe, { ...failure, confirmed: true });
      const { code, text } = troubleOf(probe, failure);
      ctx.note("error", "probe_failed", text, { probe, code });
    }
  }
}

function setFailure(ctx: StepContext, probe: ProbeKind, failure: ProbeFailure | null): void {
  const { progress } = ctx.volatile;
  ctx.set({ progress: { ...progress, probes: { ...progress.probes, [probe]: failure } } });
}
