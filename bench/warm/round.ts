/** One leader change to a rebooted standby, under a read load. */
import { pause } from "../../src/local_cluster/waiting.js";
import { integerFlag } from "../options.js";
import { mean, rounded } from "../statistics.js";
import { cachedMegabytes, evict, reclaimMeter, tableFiles } from "./disks.js";
import { type System, waitFor } from "./systems.js";
import { Readers, readAll, withClient } from "./workload.js";

export const BEFORE_S = 5;
export const FAULTS = ["crash", "switchover"] as const;

export interface Scenario {
  readonly hotMb: number;
  readonly buffersMb: number;
  readonly pages: readonly number[];
}

export type Round = Awaited<ReturnType<typeof measureRound>>;

/** Gives the primary all hot pages, and starts the standby without any. */
export async function rebootStandby(system: System, { pages, hotMb, buffersMb }: Scenario): Promise<void> {
  const { disks, primary, standby } = system;
  await system.stop(standby);
  await evict(tableFiles(standby));
  disks.throttle(primary, false);
  await readAll(primary, pages);
  await withClient(primary, (client) => client.query("checkpoint"));
  // The nodes share the machine's memory.
  if (hotMb < buffersMb) await evict(tableFiles(primary));
  for (const node of [primary, standby]) disks.throttle(node, true);
  system.start(standby);
}

export async function measureRound(system: System, scenario: Scenario, fault: (typeof FAULTS)[number]) {
  const { bench, disks, primary, standby } = system;
  const seconds = integerFlag(bench.flags, "observe", 1);
  await rebootStandby(system, scenario);
  const reclaimed = reclaimMeter();
  const startedMs = performance.now();
  const readers = new Readers([primary, standby], scenario.pages, integerFlag(bench.flags, "queries", 1));
  try {
    const listedMb = Math.min(scenario.hotMb, scenario.buffersMb);
    await Promise.all([system.untilReady(listedMb), pause((BEFORE_S + 1) * 1000, bench.signal)]);
    const cached_mb = await cachedMegabytes(tableFiles(standby));
    const faultMs = performance.now();
    const before = mean(readers.rates(faultMs - BEFORE_S * 1000, BEFORE_S));
    if (before === 0) throw new Error(`the clients could not read: ${readers.lastError}`);
    const observe = async () => {
      const commitMs = await waitFor(bench, "a commit", async () => readers.firstCommitMs.get(standby.id));
      const diskReads = disks.meter(standby);
      await pause(seconds * 1000, bench.signal);
      return { commitMs, disk_reads_per_s: diskReads() };
    };
    const [{ commitMs, ...reads }] = await Promise.all([
      observe(),
      fault === "crash" ? system.crash() : system.switchOver(),
    ]);
    system.primary = standby;
    const after = readers.rates(commitMs, seconds);
    const isFast = (rate: number) => rate >= 0.9 * before;
    return {
      system: system.name,
      fault,
      hot_mb: scenario.hotMb,
      buffers_mb: scenario.buffersMb,
      ready_s: Math.round((faultMs - startedMs) / 1000),
      cached_mb,
      before: Math.round(before),
      first_commit_s: rounded((commitMs - faultMs) / 1000, 1),
      /** The end of the first second at 90%. Null if there was none. */
      at_90_s: after.findIndex(isFast) + 1 || null,
      slow_s: seconds - after.filter(isFast).length,
      mean_percent: Math.round((100 * mean(after)) / before),
      ...reads,
      reclaimed_mb: reclaimed(),
      /** Per second, from `BEFORE_S` before the fault. */
      rates: readers.rates(faultMs - BEFORE_S * 1000, BEFORE_S + Math.floor((commitMs - faultMs) / 1000) + seconds),
    };
  } finally {
    await readers.stop();
  }
}
