/**
 * A delayed observer is never rewound or cloned automatically while it has usable data: both would apply the deletions
 * that it exists to survive (design/promotion.md#delayed-observers).
 */

import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { applyDelayMsOf, describeStoppedDelay } from "../view/apply_delay.js";
import { lacksLeadersSettings } from "../view/cluster_settings.js";
import { isRemoved } from "../view/standing.js";
import type { History } from "../wal/history.js";
import { TERM_NONE } from "../wal/position.js";
import { listenerOption } from "./tcp_listener.js";

/** Whether the running server has a delay that it must not have, or the reverse. Stopping replication restarts it. */
export function hasWrongDelay(ctx: StepContext): boolean {
  const { process, delay } = ctx.postgres;
  return process === "running" && (delay !== "none") !== applyDelayMsOf(ctx.state()) > 0;
}

/** Discards the diverged WAL, which succeeds if none of it has been replayed. Otherwise keeps the data and retries. */
export function discardDivergedWal(ctx: StepContext, following: Following, history: History): void {
  // This WAL may have acknowledged commits that a restore has replaced.
  if (ctx.postgres.position.timeline <= (ctx.durable.restoreTerm ?? TERM_NONE))
    return void keepDelayedData(ctx, following, "diverged");
  if (ctx.postgres.delay === "discarding" || ctx.postgres.delay === "diverged") {
    if (keepDelayedData(ctx, following, "diverged")) return;
    ctx.setPostgres({ retryAtMs: ctx.nowMs + ctx.config.timings.unservedMs });
  } else ctx.setPostgres({ delay: "discarding" });
  ctx.operate(
    { kind: "revoke", ...listenerOption(ctx), syncStandbyNames: null, followers: [], discardOutside: history },
    following.term,
  );
  ctx.setPostgres({ finalPosition: null });
}

/** Reports that the node cannot stream, and admits clients to read its data. Returns true if it began an operation. */
export function keepDelayedData(ctx: StepContext, { term }: Following, cause: "diverged" | "unserved"): boolean {
  if (ctx.postgres.delay !== cause) {
    ctx.setPostgres({ delay: cause });
    ctx.logEvent("error", "delayed_data_kept", describeStoppedDelay(cause), { code: cause });
  }
  if (ctx.postgres.clientAccess === "open" || isRemoved(ctx) || lacksLeadersSettings(ctx)) return false;
  ctx.operate({ kind: "set_client_access", open: true }, term);
  return true;
}
