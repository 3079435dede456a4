import { Failure } from "../core/failure.js";
import { abortAfter } from "../platform/polling.js";
import type { LocalCluster } from "./cluster.js";
import { isHealthy, type LocalStatus, type LocalStatusNode, type NodePhases } from "./cluster_status.js";
import { type AnyFault, injectFault } from "./fault.js";
import type { Writer } from "./writer.js";

export interface Failover {
  readonly fault: AnyFault;
  /** The killed nodes, including the leader. */
  readonly struck: readonly string[];
  readonly old_leader: string;
  readonly new_leader: string;
  readonly term: number;
  readonly timeline: number;
  readonly outage_ms: number;
  readonly phases: OutagePhases;
}

export interface Rejoin {
  readonly node: string;
  readonly method: "stream" | "rewind" | "clone";
  readonly ms: number;
  /** True if the old leader restarted and was elected again, so it did not rejoin another leader. */
  readonly led_again: boolean;
}

const OUTAGE_MAX_MS = 60_000;
const PHASES_MAX_MS = 5_000;
const RECOVERY_MAX_MS = 90_000;

export interface FailoverOptions {
  readonly cluster: LocalCluster;
  readonly writer: Writer;
  readonly fault: AnyFault;
  readonly signal: AbortSignal;
  /** Called immediately after the kill. */
  readonly onKilled?: (nodes: readonly LocalStatusNode[], killed: readonly number[]) => void;
}

/** Kills the leader under load and waits until the new leader acknowledges a write. */
export async function failOver(options: FailoverOptions): Promise<Failover> {
  const { cluster, fault, signal } = options;
  const before = await cluster.untilHealthy("a healthy cluster before the fault", RECOVERY_MAX_MS);
  const victim = leaderOf(before);
  const label = fault === "zone" || fault === "region" ? fault : null;
  const sharesLabel = ({ labels }: LocalStatusNode) => label !== null && labels[label] === victim.labels[label];
  const victims = [victim, ...before.nodes.filter((node) => node !== victim && sharesLabel(node))];
  if (fault !== "postmaster") for (const { id } of victims) cluster.expectDeath(id);
  const kills = await Promise.all(victims.map((node) => injectFault(fault, cluster.paths, node, signal)));
  const atMs = Math.min(...kills.map((each) => each.atMs));
  options.onKilled?.(
    victims,
    kills.flatMap(({ killed }) => killed),
  );
  const outage_ms = rounded((await firstAck(options, atMs)) - atMs);
  const term = before.term ?? 0;
  const after = await cluster.untilStatus("the status to show the new leader", PHASES_MAX_MS, (status) => {
    return (status.term ?? 0) > term && status.established && mergePhases(status, status.term ?? 0) !== null;
  });
  const leader = leaderOf(after);
  const phases = mergePhases(after, after.term ?? 0);
  if (phases === null || after.term === null || leader.timeline === null)
    throw new Failure("demo_failed", `cluster status contains no election timings for term ${after.term}`);
  return {
    fault,
    struck: victims.map(({ id }) => id),
    old_leader: victim.id,
    new_leader: leader.id,
    term: after.term,
    timeline: leader.timeline,
    outage_ms,
    phases: splitOutage(atMs, outage_ms, phases),
  };
}

async function firstAck({ cluster, writer, signal }: FailoverOptions, atMs: number): Promise<number> {
  try {
    return await writer.firstAckSince(atMs, abortAfter(OUTAGE_MAX_MS, signal));
  } catch (error) {
    signal.throwIfAborted();
    // Unless the cluster is healthy, this throws a more specific error with the reason from the status.
    await cluster.untilHealthy(`a write within ${OUTAGE_MAX_MS} ms of the fault`, 0);
    throw error;
  }
}

/** Restarts the killed sidecars and waits until the old leader has rejoined and the cluster is healthy. */
export async function recoverAfter(cluster: LocalCluster, failover: Failover): Promise<Rejoin> {
  const node = failover.old_leader;
  const startedAt = performance.now();
  if (failover.fault !== "postmaster") for (const id of failover.struck) cluster.start(id);
  const status = await cluster.untilStatus(`${node} to rejoin`, RECOVERY_MAX_MS, (now) => {
    return isHealthy(now) && (now.leader === node || rejoinOf(now, failover) !== null);
  });
  const rejoin = rejoinOf(status, failover);
  if (rejoin !== null) return { node, method: rejoin.method, ms: rounded(rejoin.ms), led_again: false };
  return { node, method: "stream", ms: rounded(performance.now() - startedAt), led_again: true };
}

function rejoinOf(status: LocalStatus, { old_leader, term }: Failover): LocalStatusNode["rejoin"] {
  const rejoin = status.nodes.find(({ id }) => id === old_leader)?.rejoin ?? null;
  return rejoin !== null && rejoin.percent === null && rejoin.term >= term ? rejoin : null;
}

export function leaderOf(status: LocalStatus): LocalStatusNode {
  const leader = status.nodes.find(({ id }) => id === status.leader);
  if (leader === undefined)
    throw new Failure("demo_failed", "cluster status shows no leader", { hint: "check the sidecar logs" });
  return leader;
}

/** Consecutive phases of the outage that a client observed. */
export interface OutagePhases {
  readonly detect_ms: number;
  readonly recruit_ms: number;
  readonly promote_ms: number;
  readonly establish_ms: number;
}

/**
 * Combines the timings of one term, which the coordinator and the new leader each measure in part. Null until both have
 * reported.
 */
export function mergePhases(status: LocalStatus, term: number): NodePhases | null {
  const reported = status.nodes.flatMap(({ phases }) => (phases?.term === term ? [phases] : []));
  const coordinator = reported.find((phases) => phases.started_unix_ms > 0 && phases.recruit_ms > 0);
  const promote_ms = Math.max(0, ...reported.map((phases) => phases.promote_ms));
  if (coordinator === undefined || promote_ms === 0) return null;
  const establish_ms = Math.max(0, ...reported.map((phases) => phases.establish_ms));
  return { ...coordinator, promote_ms, establish_ms };
}

/**
 * Splits the outage measured by a client into the phases measured by the sidecars. The last phase also includes opening
 * client access and the client's next attempt. Clocks of different processes can differ by a millisecond, so phases are
 * clamped: none is negative, and they add up to the outage.
 */
export function splitOutage(
  killedAtMs: number,
  outageMs: number,
  phases: Pick<NodePhases, "started_unix_ms" | "recruit_ms" | "promote_ms">,
): OutagePhases {
  let remainingMs = outageMs;
  const take = (ms: number) => {
    const part = rounded(Math.min(remainingMs, Math.max(0, ms)));
    remainingMs -= part;
    return part;
  };
  const detect_ms = take(phases.started_unix_ms - killedAtMs);
  const recruit_ms = take(phases.recruit_ms);
  const promote_ms = take(phases.promote_ms);
  return { detect_ms, recruit_ms, promote_ms, establish_ms: rounded(Math.max(0, remainingMs)) };
}

export function rounded(ms: number): number {
  return Math.round(ms * 10) / 10;
}
