import { leaseTicksMs } from "./leader/lease.js";
import { leaderTransferTicksMs } from "./orders/failover.js";
import { holdTicksMs } from "./orders/held_clients.js";
import { restartTicksMs } from "./orders/restart.js";
import { heardMsOf } from "./state/clock.js";
import type { State } from "./state/state.js";

/** The time at which `step` must run again even without an event, in ms of the monotonic clock. */
export function nextTickMs(state: State): number {
  const { volatile, config } = state;
  const { timings } = config;
  const now = volatile.nowMs;
  // This runs after every step, so track only the minimum instead of building a list.
  let due = now + timings.heartbeatMs;
  const at = (ms: number) => {
    if (ms < due) due = ms;
  };
  const atIfAhead = (ms: number) => {
    if (ms > now) at(ms);
  };
  // Most nodes are not the leader and have no request in progress.
  if (volatile.leading !== null) for (const ms of leaseTicksMs(state)) at(ms);
  if (volatile.leaderTransfer !== null) {
    for (const ms of leaderTransferTicksMs(state)) at(ms);
    for (const ms of holdTicksMs(state)) atIfAhead(ms);
  }
  if (volatile.restart !== null) for (const ms of restartTicksMs(state)) at(ms);
  if (volatile.postgres.op === null) {
    atIfAhead(volatile.postgres.retryAtMs);
    atIfAhead(volatile.postgres.restartAtMs);
    atIfAhead(volatile.postgres.restartAtMs - timings.restartByMs + timings.restartDelayMs);
  }
  atIfAhead(volatile.deafUntilMs);
  if (volatile.publishSoon) at(volatile.publishedMs + timings.publishSoonMs);
  const { election, suspicion, peers } = volatile;
  if (election.stage === "recruiting") {
    at(election.askAgainMs);
    atIfAhead(election.graceUntilMs);
    atIfAhead(election.askLateMs);
    atIfAhead(election.awaitAllUntilMs);
  }
  if (election.stage === "catching_up") at(Math.min(election.askAgainMs, election.giveUpMs));
  if (election.stage === "promoting") {
    at(election.giveUpMs);
    if (!election.accepted) at(election.askAgainMs);
  }
  if (election.stage === "idle" && suspicion !== null)
    at(Math.max(election.notBeforeMs, now + timings.rankDelayMs / 2));
  for (const id in peers) atIfAhead(heardMsOf(volatile, id) + timings.detectMs);
  return Math.max(now + 1, due);
}
