import { wallMs } from "../../src/local_cluster/waiting.js";
import type { Rng } from "../sim/world/prng.js";
import type { YearCluster } from "./cluster.js";
import type { YearLoad } from "./load.js";

/** How the leader goes away after each act. */
export const BLOWS = ["postgres killed", "node killed", "switchover"] as const;
export type Blow = (typeof BLOWS)[number];

export function drawBlow(rng: Rng): Blow {
  return rng.pick(BLOWS);
}

export interface Failover {
  readonly blow: Blow;
  readonly outageMs: number;
  /** From the blow until `quorate status` ended with 0, with all nodes. */
  readonly backMs: number;
}

const OUTAGE_MAX_MS = 45_000;

export interface FailoverPlan {
  readonly cluster: YearCluster;
  readonly load: YearLoad;
  readonly blow: Blow;
  readonly leader: string;
  /** What `quorate status` goes on to name; absent if it is to be green again. */
  readonly named?: RegExp | undefined;
}

/** Takes the leader away, and waits until writes go on and all nodes are back. */
export async function failOver({ cluster, load, blow, leader, named }: FailoverPlan): Promise<Failover> {
  const began = performance.now();
  const { outageMs } = await load.outageDuring(async () => {
    const struckAt = wallMs();
    await strike(cluster, blow, leader);
    await load.goesOnAnew(struckAt, OUTAGE_MAX_MS);
  });
  // A machine that lost its power boots while another node leads already.
  if (blow === "node killed") cluster.tested.start(leader);
  await cluster.settled(`all nodes to be back after the failover (${blow})`, { named });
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
