/** A leader that shuts down together with PostgreSQL switches over first, so that no commit has an unknown outcome. */

import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { lookUp } from "../../core/lookup.js";
import { satisfiedAll } from "../../core/quorum/policy.js";
import type { State } from "../../core/state/state.js";
import { hasSuccessor } from "../../core/view/electability.js";
import { isFresh } from "../../core/view/peers.js";
import { isUnitStop } from "../../platform/systemd/stop.js";
import type { SystemClock } from "../event_loop/clock.js";
import type { Loop } from "../event_loop/loop.js";
import type { LocalNode } from "./local_node.js";

/**
 * How long the checkpoint may take, and then the target to receive all WAL. After that, PostgreSQL is fenced and the
 * other nodes hold an election.
 */
const CATCH_UP_TIMEOUT_MS = 5_000;
const POLL_INTERVAL_MS = 5;
/** How long the former primary may take to restart as a standby. After being killed, it has WAL to replay. */
const STANDBY_START_TIMEOUT_MS = 5_000;
/**
 * After this many consecutive polls without a possible successor (about 300 ms), the sidecar stops waiting: all nodes
 * are being stopped, as with `docker compose stop`. Polls are counted instead of time, because a stalled process
 * receives no heartbeats.
 */
const NO_SUCCESSOR_POLLS = 60;
/** How long after its start a sidecar may still be reconnecting to its peers. */
const RECONNECT_MS = 3_000;

interface SwitchoverContext {
  readonly loop: Loop;
  readonly clock: SystemClock;
  readonly kubernetes?: { preferredSuccessor(loop: Loop): Promise<string | null> } | null;
}

/**
 * Switches over, unless an operator stops the unit while failover is paused: the procedures that stop a whole cluster
 * depend on that. A primary without a successor, or whose successor would lose its quorum with this node, shuts down
 * cleanly. Any other is fenced afterwards.
 */
export async function endLeadership(
  context: SwitchoverContext,
  local: Pick<LocalNode, "shutDownPrimary">,
): Promise<void> {
  const { loop } = context;
  await waitForPeers(context);
  const { durable, volatile } = loop.state;
  const isIdle = volatile.leaderTransfer === null;
  const isStopped = isIdle && durable.pause.paused && isUnitStop(process.env);
  const isNeeded = isIdle && !isStopped && (await isNeededForQuorum(loop));
  // During a pause, a reboot would otherwise end the writes that a switchover would have resumed.
  if (!isNeeded || !hasSuccessor(loop.state)) loop.deliver({ kind: "stop_requested" });
  const staysLeader = isStopped || isNeeded;
  if (!staysLeader) await switchOverBeforeShutdown(context);
  if ((staysLeader || !hasSuccessor(loop.state)) && hasStreamingQuorum(loop.state)) await local.shutDownPrimary?.();
}

/**
 * Whether this node is a healthy leader, and no other could commit without it. Such a successor would accept no write,
 * and its first records might remain its own. If the others elected a leader first, it would then need a clone.
 */
async function isNeededForQuorum(loop: Loop): Promise<boolean> {
  for (let polls = 0; polls < NO_SUCCESSOR_POLLS; polls++) {
    const { state } = loop;
    const { leading, peers } = state.volatile;
    if (leading === null || !hasStreamingQuorum(state)) return false;
    const others = new Set(Object.keys(peers).filter((id) => isFresh(state, lookUp(peers, id))));
    if ([...others].some((id) => satisfiedAll(leading.effectiveRulesets, id, others))) return false;
    await delay(POLL_INTERVAL_MS);
  }
  return true;
}

/** A restarted sidecar resumes its term before it has the status of any successor. */
async function waitForPeers({ loop, clock }: SwitchoverContext): Promise<void> {
  const isReconnecting = ({ volatile }: State) =>
    volatile.leading !== null && clock.nowMs() < volatile.startedMs + RECONNECT_MS;
  while (isReconnecting(loop.state) && !(hasSuccessor(loop.state) && hasStreamingQuorum(loop.state)))
    await delay(POLL_INTERVAL_MS);
}

/** A shutdown checkpoint that no quorum receives could diverge from the next timeline, and would then cost a clone. */
function hasStreamingQuorum(state: State): boolean {
  const { leading, leaderTransfer, peers } = state.volatile;
  if (leading?.stage !== "established" || leading.suspension !== null || leaderTransfer !== null) return false;
  const streaming = Object.keys(leading.senders).filter((id) => {
    const peer = lookUp(peers, id);
    return isFresh(state, peer) && peer.status.streaming;
  });
  return satisfiedAll(leading.effectiveRulesets, state.config.self, new Set([state.config.self, ...streaming]));
}

/**
 * Sends the core the same request as `quorate switchover`. If no other node can become leader, or the request times
 * out, the sidecar exits without a switchover and the core logs the reason.
 */
export async function switchOverBeforeShutdown({ loop, clock, kubernetes }: SwitchoverContext): Promise<void> {
  const { leading } = loop.state.volatile;
  if (leading?.stage !== "established") return;
  const preferred = kubernetes == null ? null : await kubernetes.preferredSuccessor(loop);
  const hasEnded = await switchOver(loop, clock, preferred);
  // The preferred node was refused, so the core chooses.
  const isStillLeader = loop.state.volatile.leading?.term === leading.term;
  if (preferred !== null && hasEnded && isStillLeader) await switchOver(loop, clock, null);
  if (loop.state.volatile.leading === null) await waitForStandby(loop, clock);
}

/** @returns false if the switchover is still in progress when the sidecar stops waiting for it. */
async function switchOver(loop: Loop, clock: SystemClock, to: string | null): Promise<boolean> {
  const { timings, self } = loop.state.config;
  // An operator's switchover can wait for minutes, for example for a transaction behind a pooler. A shutdown cannot.
  cancelIfWaiting(loop);
  const call = randomUUID();
  const request = {
    to,
    deadlineMs: CATCH_UP_TIMEOUT_MS,
    cause: shutdownCause(self),
    force: true,
    // Without a switchover, an election would promote the same node.
    acceptsUnfit: to === null,
    isShutdown: true,
  };
  loop.deliver({ kind: "switchover", call, request });
  const timeoutAtMs = clock.nowMs() + 2 * CATCH_UP_TIMEOUT_MS + timings.establishMs;
  // This also waits for a switchover that was already in progress. It ends when the next leader is established.
  const isInProgress = () => !loop.settled || loop.state.volatile.leaderTransfer !== null;
  for (
    let pollsWithoutSuccessor = 0;
    isInProgress() && clock.nowMs() < timeoutAtMs && pollsWithoutSuccessor < NO_SUCCESSOR_POLLS;
  ) {
    pollsWithoutSuccessor = hasSuccessor(loop.state) ? 0 : pollsWithoutSuccessor + 1;
    await delay(POLL_INTERVAL_MS);
  }
  const hasEnded = !isInProgress();
  // A primary that has not begun to reject clients can still shut down cleanly.
  cancelIfWaiting(loop);
  return hasEnded;
}

function cancelIfWaiting(loop: Loop): void {
  const { leaderTransfer } = loop.state.volatile;
  if (leaderTransfer?.stage === "waiting")
    loop.deliver({ kind: "cancel_request", call: randomUUID(), request: { cause: leaderTransfer.cause } });
}

/** A switchover fences PostgreSQL, which can be shut down cleanly only after it has restarted as a standby. */
async function waitForStandby(loop: Loop, clock: SystemClock): Promise<void> {
  const timeoutAtMs = clock.nowMs() + STANDBY_START_TIMEOUT_MS;
  const isStandbyRunning = () => {
    const { process, op, sql } = loop.state.volatile.postgres;
    return process === "running" && op === null && sql !== "recovering";
  };
  while (!isStandbyRunning() && clock.nowMs() < timeoutAtMs) await delay(POLL_INTERVAL_MS);
}

/** The cause of the next term, as `quorate history` reports it. */
export function shutdownCause(node: string): string {
  return `shutdown of the sidecar and PostgreSQL on ${node}`;
}
