import { wallMs } from "../../../src/local_cluster/waiting.js";
import type { Rng } from "../../simulation/world/prng.js";
import type { YearCluster } from "./cluster.js";
import type { YearLoad } from "./load.js";

/** The ways in which the leader is replaced after a scenario. */
export const LEADER_FAULTS = ["postgres killed", "node killed", "switchover"] as const;
export type LeaderFault = (typeof LEADER_FAULTS)[number];

export function drawFault(rng: Rng): LeaderFault {
  return rng.pick(LEADER_FAULTS);
}

export interface Failover {
  readonly fault: LeaderFault;
  readonly outageMs: number;
  /** From the fault until `quorate status` exited with 0 and all nodes were running. */
  readonly recoveryMs: number;
}

const OUTAGE_MAX_MS = 45_000;

export interface FailoverPlan {
  readonly cluster: YearCluster;
  readonly load: YearLoad;
  readonly fault: LeaderFault;
  readonly leader: string;
  /** The problem that `quorate status` keeps reporting. Absent if the cluster must be healthy again. */
  readonly expectedProblem?: RegExp | undefined;
}

/** Injects the fault, and waits until writes resume and all nodes have recovered. */
export async function failOver({ cluster, load, fault, leader, expectedProblem }: FailoverPlan): Promise<Failover> {
  const began = performance.now();
  const { outageMs } = await load.outageDuring(async () => {
    const faultAt = wallMs();
    await injectFault(cluster, fault, leader);
    await load.waitForWritesOnNewConnection(faultAt, OUTAGE_MAX_MS);
  });
  // A machine that lost power boots only after another node has become the leader.
  if (fault === "node killed") cluster.tested.start(leader);
  await cluster.waitUntilSettled(`all nodes to recover after the failover (${fault})`, { expectedProblem });
  return { fault, outageMs, recoveryMs: Math.round(performance.now() - began) };
}

async function injectFault(cluster: YearCluster, fault: LeaderFault, leader: string): Promise<void> {
  switch (fault) {
    case "postgres killed":
      return cluster.tested.killPostmaster(leader);
    case "node killed":
      return cluster.tested.killNode(leader);
    case "switchover":
      await cluster.mustRun("switchover", "--yes");
  }
}
