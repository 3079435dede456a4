/**
 * Which health probes this node runs, and what their results mean for clients:
 * design/detection.md#health-probes
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import type { ProbeKind } from "../messages/probes.js";
import type { ProbeFailure } from "../state/leading.js";
import type { State } from "../state/state.js";
import { isSuspended, isSwitchingOver } from "./leadership.js";
import { overloadProblems } from "./overload.js";

export const PROBE_KINDS: readonly ProbeKind[] = ["connect", "flush"];

/**
 * The role in which the local server is probed; null if it is not. A primary is probed while it accepts clients. A
 * standby is probed while a probe of its primary fails, so that the leader can determine whether a failover would help,
 * and then until its own probes succeed.
 */
export function probedAs(state: State): "primary" | "standby" | null {
  const { config, volatile } = state;
  const { leading, following, postgres } = volatile;
  if (config.timings.walHeartbeatIntervalMs === 0 || config.witness === true || postgres.process !== "running")
    return null;
  if (leading !== null)
    return leading.stage === "established" &&
      postgres.clientAccess === "open" &&
      !isSwitchingOver(state) &&
      !isSuspended(state)
      ? "primary"
      : null;
  if (isProbeFailing(state)) return "standby";
  const leader = following === null ? null : lookUp(volatile.peers, following.leader)?.status;
  return leader?.role === "leader" && reportsFailingProbe(leader) ? "standby" : null;
}

/** Whether a probe of this node fails or hangs, however briefly. */
export function isProbeFailing({ volatile }: Pick<State, "volatile">): boolean {
  const { connect, flush } = volatile.progress.probes;
  return connect !== null || flush !== null;
}

/** The same for another node. */
export function reportsFailingProbe({ cannotConnect, cannotFlush }: NodeStatus): boolean {
  return cannotConnect === true || cannotFlush === true;
}

/**
 * Whether the server has answered new connections with an error for longer than a tolerated stall. Clients must then
 * not be sent to this node. A probe that hangs is not enough: a proxy would end sessions that may still work, with no
 * other primary to go to.
 */
export function refusesConnections({ volatile }: Pick<State, "volatile">): boolean {
  const { connect } = volatile.progress.probes;
  return connect?.confirmed === true && connect.error !== null;
}

export const LATE_SIDECAR_HINT =
  "the leader's own sidecar was late in renewing the lease: check the CPU and memory of the leader's host";

const SUSPENDED: Problem = {
  code: "primary_suspended",
  text: "the primary is suspended, because the leader lease has expired: all sessions wait",
  next: "check the network and the followers' sidecars; the primary resumes as soon as the lease is renewed",
};

export function healthProblems({ volatile }: Pick<State, "volatile">): readonly Problem[] {
  if (isSuspended({ volatile }))
    return [volatile.leading?.suspension?.wasLate === true ? { ...SUSPENDED, next: LATE_SIDECAR_HINT } : SUSPENDED];
  const failures = PROBE_KINDS.flatMap((kind) => {
    const failure = volatile.progress.probes[kind];
    return failure?.confirmed === true ? [probeProblem(kind, failure)] : [];
  });
  return [...failures, ...overloadProblems({ volatile })];
}

export function probeProblem(kind: ProbeKind, { error }: ProbeFailure): Problem {
  return kind === "connect"
    ? {
        code: "cannot_connect",
        text: `could not open a new connection to PostgreSQL: ${error ?? "the server does not respond"}`,
        next: "check the PostgreSQL log and the data directory of this node",
      }
    : {
        code: "cannot_flush",
        text: `could not flush WAL: ${error ?? "the disk does not respond"}`,
        next: "check the storage of this node, and its kernel log (dmesg)",
      };
}
