import { ownVoteDueMs } from "./coordinator/recruiting.js";
import { excusedUntilMs } from "./detector/contact.js";
import { leaseTicksMs } from "./leader/lease.js";
import { leaderTransferTicksMs } from "./operations/failover.js";
import { poolerPauseTicksMs } from "./operations/pooler_pause.js";
import { restartTicksMs } from "./operations/restart.js";
import { lastContactMsOf } from "./state/clock.js";
import type { State } from "./state/state.js";
import { receiptPollsFromMs } from "./term/wal_receipt.js";

/** The time at which `step` must run again even without an event, in ms of the monotonic clock. */
export function nextTickMs(state: State): number {
  const { volatile, config } = state;
  const { timings } = config;
  const now = volatile.nowMs;
  // This runs after every step, so track only the minimum instead of building a list.
  let due = now + timings.heartbeatMs;
  const schedule = (ms: number) => {
    if (ms < due) due = ms;
  };
  const scheduleIfFuture = (ms: number) => {
    if (ms > now) schedule(ms);
  };
  // Most nodes are not the leader and have no request in progress.
  if (volatile.leading !== null) for (const ms of leaseTicksMs(state)) schedule(ms);
  if (volatile.leaderTransfer !== null) {
    for (const ms of leaderTransferTicksMs(state)) schedule(ms);
    for (const ms of poolerPauseTicksMs(state)) scheduleIfFuture(ms);
  }
  if (volatile.restart !== null) for (const ms of restartTicksMs(state)) schedule(ms);
  if (volatile.postgres.op === null) {
    scheduleIfFuture(volatile.postgres.retryAtMs);
    scheduleIfFuture(volatile.leading?.recordFailure?.retryAtMs ?? 0);
    scheduleIfFuture(volatile.postgres.restartAtMs);
    scheduleIfFuture(volatile.postgres.restartAtMs - timings.restartByMs + timings.restartDelayMs);
  }
  scheduleIfFuture(volatile.suspendDetectionUntilMs);
  if (volatile.following !== null) scheduleIfFuture(excusedUntilMs(state, volatile.following.leader));
  scheduleIfFuture(receiptPollsFromMs(state));
  if (volatile.publishSoon) schedule(volatile.publishedMs + timings.publishSoonMs);
  const { election, suspicion, peers } = volatile;
  if (election.stage === "recruiting") {
    schedule(election.resendAtMs);
    scheduleIfFuture(election.graceUntilMs);
    scheduleIfFuture(election.recruitLateAtMs);
    scheduleIfFuture(ownVoteDueMs(state, election));
    scheduleIfFuture(election.awaitAllUntilMs);
  }
  if (election.stage === "catching_up") schedule(Math.min(election.resendAtMs, election.deadlineMs ?? due));
  if (election.stage === "promoting" && !election.accepted) schedule(election.resendAtMs);
  if (election.stage === "idle" && suspicion !== null)
    schedule(Math.max(election.notBeforeMs, now + timings.rankDelayMs / 2));
  for (const id in peers) scheduleIfFuture(lastContactMsOf(volatile, id) + timings.detectMs);
  return Math.max(now + 1, due);
}
