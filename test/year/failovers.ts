import { wallMs } from "../../src/local_cluster/waiting.js";
import type { Rng } from "../sim/world/prng.js";
import type { YearCluster } from "./cluster.js";
import type { YearLoad } from "./load.js";

/** The ways in which the leader is replaced after a scenario. */
export const BLOWS = ["postgres killed", "node killed", "switchover"] as const;
export type Blow = (typeof BLOWS)[number];

export function drawBlow(rng: Rng): Blow {
  return rng.pick(BLOWS);
}

export interface Failover {
  readonly blow: Blow;
  readonly outageMs: number;
  /** From the fault until `quorate status` exited with 0 and all nodes were running. */
  readonly backMs: number;
}

const OUTAGE_MAX_MS = 45_000;

export interface FailoverPlan {
  readonly cluster: YearCluster;
  readonly load: YearLoad;
  readonly blow: Blow;
  readonly leader: string;
  /** The problem that `quorate status` keeps reporting. Absent if the cluster must be healthy again. */
  readonly named?: RegExp | undefined;
}

/** Injects the fault, and waits until writes resume and all nodes have recovered. */
export async function failOver({ cluster, load, blow, leader, named }: FailoverPlan): Promise<Failover> {
  const began = performance.now();
  const { outageMs } = await load.outageDuring(async () => {
    const struckAt = wallMs();
    await strike(cluster, blow, leader);
    await load.goesOnAnew(struckAt, OUTAGE_MAX_MS);
  });
  // A machine that lost power boots only after another node has become the leader.
  if (blow === "node killed") cluster.tested.start(leader);
  await cluster.settled(`all nodes to recover after the failover (${blow})`, { named });
  return { blow, outageMs, backMs: Math.round(performance.now() - began) };
}

async function strike(cluster: YearCluster, blow: Blow, leader: string): Promise<void> {
  switch (blow) {
    case "postgres killed":
      return cluster.tested.killPostmaster(leader);
    case "node killed":
      return cluster.tested.killNode(leader);
    case "switchover":
      await cluster.done("switchover");
  }
}
