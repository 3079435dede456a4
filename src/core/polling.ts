import { mayHaveLostSyncStandby, mayWaitForSingleStandby } from "./leader/sync_standbys.js";
import { awaitsQuorum } from "./state/change.js";
import { hasPassed } from "./state/clock.js";
import type { StepContext } from "./state/step_context.js";
import { receiptPollsFromMs } from "./term/wal_receipt.js";
import { isSwitchingOver } from "./view/leadership.js";
import { mayDeferProposal } from "./view/ruleset_record.js";
import { LSN_ZERO } from "./wal/lsn.js";
import { TERM_NONE } from "./wal/position.js";

/** Sets the role in which PostgreSQL is polled, and the polling interval. */
export function updatePolling(ctx: StepContext): void {
  const { leading, following, postgres } = ctx.volatile;
  const as =
    leading !== null && leading.stage !== "promoting" ? "leader" : postgres.process === "running" ? "follower" : "idle";
  const closely = mayWaitForSingleStandby(ctx);
  const was = postgres.observing;
  const awaitsWalSinceMs = awaitsWal(ctx) ? (was?.awaitsWalSinceMs ?? ctx.nowMs) : null;
  const everyMs = pollIntervalMs(ctx, closely, awaitsWalSinceMs);
  const term = leading?.term ?? following?.term ?? TERM_NONE;
  const isSame = was?.as === as && was.everyMs === everyMs && was.closely === closely && was.term === term;
  if (isSame && was.awaitsWalSinceMs === awaitsWalSinceMs) return;
  ctx.setPostgres({ observing: { as, everyMs, closely, term, awaitsWalSinceMs } });
  if (!isSame) ctx.background({ kind: "observe", everyMs, as, closely });
}

/** The polling interval in ms. The first matching case applies. */
function pollIntervalMs(ctx: StepContext, closely: boolean, awaitsWalSinceMs: number | null): number {
  const { leading, following, postgres, progress } = ctx.volatile;
  const { observeFastMs, observeIdleMs, detectMs } = ctx.config.timings;
  const soonMs = observeFastMs * 10;
  // Slower than the polling that a decision waits for, which postpones maintenance.
  const timesPerDetect = (times: number) => Math.min(observeIdleMs, Math.max(soonMs * 2, Math.floor(detectMs / times)));
  // A quorum that needs a clone can take hours.
  if (awaitsWalSinceMs !== null) return hasPassed(ctx, awaitsWalSinceMs, detectMs) ? timesPerDetect(20) : observeFastMs;
  if (following !== null && postgres.receiver !== null && !postgres.streaming) return soonMs;
  if (mayHaveLostSyncStandby(ctx)) return soonMs;
  // Commits may depend on a single follower, so the leader must detect promptly that it has become unresponsive.
  if (closely) return timesPerDetect(20);
  if (hasPassed(ctx, receiptPollsFromMs(ctx.state()))) return timesPerDetect(20);
  // WAL is waiting for a quorum, and `watchProgress` detects a stall only at a poll.
  if (leading !== null && progress.walWaitingSinceMs !== null) return timesPerDetect(4);
  return observeIdleMs;
}

/** Whether the leader's next action waits for a quorum to flush some WAL. */
function awaitsWal(ctx: StepContext): boolean {
  const { leading } = ctx.volatile;
  if (leading === null) return false;
  const { stage, quorumLsn, firstRecord, decidedMarker, change } = leading;
  return (
    mayDeferProposal(leading) ||
    (typeof leading.lateProposal === "bigint" && quorumLsn < leading.lateProposal) ||
    (stage === "establishing" && quorumLsn < (firstRecord ?? LSN_ZERO)) ||
    decidedMarker === "writing" ||
    typeof decidedMarker === "bigint" ||
    awaitsQuorum(change) ||
    isSwitchingOver(ctx)
  );
}
