import { mergePhases, type OutagePhases, splitOutage } from "../../src/local_cluster/failover.js";
import type { WriteLoad } from "../rto/clients.js";
import { ensure } from "../rto/faults.js";
import { longestPause, rounded } from "../statistics.js";
import type { SiteCluster } from "./cluster.js";

const WRITE_BEFORE_MS = 500;
const WEST_LAG_MS = 300;

export interface FailoverRound {
  /** The west received nothing shortly before the fault, so only the witness had the last commits. */
  readonly west_lagged: boolean;
  readonly new_leader: string;
  /** The longest interval without an acknowledged commit, from the fault until the east has rejoined. */
  readonly downtime_ms: number;
  /** From the fault to the first commit in the west. */
  readonly phases: OutagePhases;
  /** From the start of the east's sidecars to a healthy cluster. */
  readonly return_ms: number;
  readonly switchover_pause_ms: number;
  /** The acknowledged rows of all rounds so far that were missing after the failover or after the switchover. */
  readonly lost: number;
}

/** Loses the home region under load, brings it back, and switches back to it. */
export async function failOverAndBack(
  cluster: SiteCluster,
  load: WriteLoad,
  westLags: boolean,
): Promise<FailoverRound> {
  const { east, west } = cluster.sites.hosts;
  // Jitter, so that the fault does not always hit the same phase of the sidecars' timers.
  const before = await load.commitAfter(WRITE_BEFORE_MS * (1 + Math.random()));
  ensure(before.node.host === east, "the leader left the east before the fault");
  if (westLags) {
    await west.block([east.address]);
    await load.commitAfter(WEST_LAG_MS);
  }
  const faultMs = await cluster.crash("east");
  const resumed = await load.commit("in the west", ({ timeline }) => timeline > before.timeline);
  ensure(resumed.atMs > faultMs, "the leader changed before the fault");
  ensure((await east.droppedPackets()) > 0, "the east dropped no packet");
  const phases = await phasesOf(cluster, faultMs, resumed.atMs, resumed.timeline);

  const returnMs = performance.now();
  for (const host of [east, west]) await host.unblock();
  await cluster.start(cluster.nodesIn("east"));
  const westLeader = await cluster.healthyIn("west");
  const returnedMs = performance.now();
  const lostInFailover = await load.missingOn(westLeader);

  const last = await load.commitAfter(0);
  await cluster.command("east", "switchover", "--region", "east");
  const back = await load.commit("in the east", ({ node, atMs }) => node.host === east && atMs > last.atMs);
  const lostInSwitchover = await load.missingOn(await cluster.healthyIn("east"));
  const times = load.acked().map(({ atMs }) => Math.max(atMs, faultMs));
  return {
    west_lagged: westLags,
    new_leader: resumed.node.id,
    downtime_ms: rounded(longestPause(times, faultMs, last.atMs), 0),
    phases,
    return_ms: rounded(returnedMs - returnMs, 0),
    switchover_pause_ms: rounded(longestPause(times, last.atMs, back.atMs), 0),
    lost: new Set([...lostInFailover, ...lostInSwitchover].map(({ n }) => n)).size,
  };
}

async function phasesOf(cluster: SiteCluster, faultMs: number, resumedMs: number, term: number) {
  const status = await cluster.untilStatus(cluster.nodesIn("west"), `the timings of term ${term}`, (now) => {
    return mergePhases(now, term) !== null || (now.term ?? 0) > term;
  });
  const reported = mergePhases(status, term);
  if (reported === null) throw new Error(`invalid measurement: another election followed term ${term}`);
  return splitOutage(performance.timeOrigin + faultMs, resumedMs - faultMs, reported);
}
