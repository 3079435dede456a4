/**
 * A leader that cannot write its ruleset records keeps its term and retries:
 * design/elections.md#a-leader-that-cannot-write
 *
 * Example: PostgreSQL has run out of transaction IDs, and would refuse the proposal on every node. The leader is
 * established once a quorum has the WAL record of its promotion, so that clients can read and a DBA can run VACUUM.
 */

import { LEADER_FAILURES_MAX } from "../limits.js";
import type { PostgresReport } from "../messages/postgres.js";
import { type StepContext, updateLeading } from "../state/step_context.js";
import { stepDownAfterFailures } from "../term/leadership.js";
import { retryDelayMs } from "../timings.js";
import { mayDeferProposal } from "../view/ruleset_record.js";
import { switchPoint } from "../wal/history.js";

/** @returns whether the report is about a record with which the term begins. */
export function onRecordFailed(ctx: StepContext, report: Extract<PostgresReport, { kind: "failed" }>): boolean {
  const { leading } = ctx.volatile;
  const { op } = ctx.before.postgres;
  if (leading === null || op?.id !== report.op || op.what !== "write_record") return false;
  if (leading.decidedMarker === "durable" || (leading.stage === "writing" && leading.request.bootstrapping))
    return false;
  const { reason, replicatedFault } = report;
  const count = (leading.recordFailure?.count ?? 0) + 1;
  if (reason !== leading.recordFailure?.reason)
    ctx.logEvent("error", "postgres_failed", `operation on the local PostgreSQL server failed: ${reason}`, {
      reason,
      failures: count,
    });
  const retryAtMs = ctx.nowMs + retryDelayMs(ctx.config.timings, count);
  updateLeading(ctx, { recordFailure: { reason, hint: replicatedFault?.hint ?? null, count, retryAtMs } });
  if (leading.decidedMarker === "writing") updateLeading(ctx, { decidedMarker: "none" });
  if (replicatedFault === undefined && count >= LEADER_FAILURES_MAX) stepDownAfterFailures(ctx, count, reason);
  return true;
}

/**
 * Any record of this term makes a follower's position newer than those of all earlier terms, which is all that
 * establishment needs. The leader satisfies every ruleset in effect until it has written the proposal and its marker.
 */
export function deferProposal(ctx: StepContext): void {
  const { leading, postgres } = ctx.volatile;
  if (leading === null || !mayDeferProposal(leading) || leading.history === null || postgres.op !== null) return;
  const start = switchPoint(leading.history);
  if (start === undefined || leading.flushLsn <= start) return;
  updateLeading(ctx, { stage: "establishing", firstRecord: leading.flushLsn, lateProposal: "due" });
}
