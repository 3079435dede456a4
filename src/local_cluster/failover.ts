import type { LocalCluster } from "./cluster.js";
import { type DemoStatus, type DemoStatusNode, isHealthy, type NodePhases } from "./cluster_status.js";
import { type AnyFault, strike } from "./fault.js";
import { DemoFailed } from "./waiting.js";
import type { Writer } from "./writer.js";

export interface Failover {
  readonly fault: AnyFault;
  /** The nodes that were killed, the leader among them. */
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
const HEAL_MAX_MS = 90_000;

export interface FailoverOptions {
  readonly cluster: LocalCluster;
  readonly writer: Writer;
  readonly fault: AnyFault;
  readonly signal: AbortSignal;
  /** Called right after the kill. */
  readonly onStruck?: (nodes: readonly DemoStatusNode[], killed: readonly number[]) => void;
}

/** Kills the leader under load and waits for the first acknowledgement of the next one. */
export async function failOver(options: FailoverOptions): Promise<Failover> {
  const { cluster, fault, signal } = options;
  const before = await cluster.untilHealthy("a healthy cluster before the fault", HEAL_MAX_MS);
  const victim = leaderOf(before);
  const beside = before.nodes.filter(({ id, labels }) => id !== victim.id && labels.zone === victim.labels.zone);
  const victims = fault === "zone" ? [victim, ...beside] : [victim];
  if (fault !== "postmaster") for (const { id } of victims) cluster.expectDeath(id);
  const strikes = await Promise.all(victims.map((node) => strike(fault, cluster.home, node, signal)));
  const atMs = Math.min(...strikes.map((each) => each.atMs));
  options.onStruck?.(
    victims,
    strikes.flatMap(({ killed }) => killed),
  );
  const outage_ms = rounded((await firstAck(options, atMs)) - atMs);
  const term = before.term ?? 0;
  const after = await cluster.untilStatus("the new leader in the status", PHASES_MAX_MS, (status) => {
    return (status.term ?? 0) > term && status.established && mergePhases(status, status.term ?? 0) !== null;
  });
  const leader = leaderOf(after);
  const phases = mergePhases(after, after.term ?? 0);
  if (phases === null || after.term === null || leader.timeline === null)
    throw new DemoFailed(`the status has no phases of term ${after.term}`);
  return {
    fault,
    struck: victims.map(({ id }) => id),
    old_leader: victim.id,
    new_leader: leader.id,
    term: after.term,
    timeline: leader.timeline,
    outage_ms,
    phases: cutOutage(atMs, outage_ms, phases),
  };
}

async function firstAck({ cluster, writer, signal }: FailoverOptions, atMs: number): Promise<number> {
  const deadline = AbortSignal.timeout(OUTAGE_MAX_MS);
  try {
    return await writer.firstAckSince(atMs, AbortSignal.any([signal, deadline]));
  } catch (error) {
    signal.throwIfAborted();
    // This throws with the reason that the status gives, unless the cluster is healthy.
    await cluster.untilHealthy(`a write within ${OUTAGE_MAX_MS} ms of the fault`, 0);
    throw error;
  }
}

/** Starts the killed sidecars again, and waits until the cluster is healthy, with the old leader back in it. */
export async function healAfter(cluster: LocalCluster, failover: Failover): Promise<Rejoin> {
  const node = failover.old_leader;
  const startedAt = performance.now();
  if (failover.fault !== "postmaster") for (const id of failover.struck) cluster.start(id);
  const status = await cluster.untilStatus(`${node} to come back`, HEAL_MAX_MS, (now) => {
    return isHealthy(now) && (now.leader === node || rejoinOf(now, failover) !== null);
  });
  const rejoin = rejoinOf(status, failover);
  if (rejoin !== null) return { node, method: rejoin.method, ms: rounded(rejoin.ms), led_again: false };
  return { node, method: "stream", ms: rounded(performance.now() - startedAt), led_again: true };
}

function rejoinOf(status: DemoStatus, { old_leader, term }: Failover): DemoStatusNode["rejoin"] {
  const rejoin = status.nodes.find(({ id }) => id === old_leader)?.rejoin ?? null;
  return rejoin !== null && rejoin.percent === null && rejoin.term >= term ? rejoin : null;
}

export function leaderOf(status: DemoStatus): DemoStatusNode {
  const leader = status.nodes.find(({ id }) => id === status.leader);
  if (leader === undefined) throw new DemoFailed("the status names no leader; read the sidecars' logs");
  return leader;
}

/** Consecutive parts of the outage that a client saw. */
export interface OutagePhases {
  readonly detect_ms: number;
  readonly recruit_ms: number;
  readonly promote_ms: number;
  readonly establish_ms: number;
}

/** The phases of one term: the coordinator and the new leader measure a part each. Null until both have reported. */
export function mergePhases(status: DemoStatus, term: number): NodePhases | null {
  const told = status.nodes.flatMap(({ phases }) => (phases?.term === term ? [phases] : []));
  const coordinator = told.find((phases) => phases.started_unix_ms > 0 && phases.recruit_ms > 0);
  const promote_ms = Math.max(0, ...told.map((phases) => phases.promote_ms));
  if (coordinator === undefined || promote_ms === 0) return null;
  const establish_ms = Math.max(0, ...told.map((phases) => phases.establish_ms));
  return { ...coordinator, promote_ms, establish_ms };
}

/**
 * Divides the outage that a client measured into the phases that the sidecars measured. The last part also contains the
 * opening of the door and the client's next try. The clocks of several processes may differ by a millisecond: still no part
 * is negative, and the sum is the outage.
 */
export function cutOutage(
  struckAtMs: number,
  outageMs: number,
  phases: Pick<NodePhases, "started_unix_ms" | "recruit_ms" | "promote_ms">,
): OutagePhases {
  let left = outageMs;
  const take = (ms: number) => {
    const part = rounded(Math.min(left, Math.max(0, ms)));
    left -= part;
    return part;
  };
  const detect_ms = take(phases.started_unix_ms - struckAtMs);
  const recruit_ms = take(phases.recruit_ms);
  const promote_ms = take(phases.promote_ms);
  return { detect_ms, recruit_ms, promote_ms, establish_ms: rounded(Math.max(0, left)) };
}

export function rounded(ms: number): number {
  return Math.round(ms * 10) / 10;
}
