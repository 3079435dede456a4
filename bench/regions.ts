import { DETECT_DEFAULT_MS } from "../src/config/derive.js";
import { errorMessage } from "../src/platform/errors.js";
import type { Topology } from "../test/cluster/features/regions/harness/region_examples.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import { choicesFlag, flag, integerFlag, millisecondsFlag } from "./options.js";
import { SiteCluster } from "./regions/cluster.js";
import { forcePromotion } from "./regions/forced_promotion.js";
import { measureLatency, underLoad } from "./regions/load.js";
import { failOverAndBack } from "./regions/region_failover.js";
import { describeRound, missedTargets, type Results, renderResults } from "./regions/report.js";
import { Sites } from "./regions/sites.js";
import { createBridge } from "./rto/network.js";

/** Measures the examples in deploy/examples/regions with 40 ms between the regions: design/testing.md#benchmarks */

const TOPOLOGIES: readonly Topology[] = ["A", "B", "C"];

async function measure(bench: Bench) {
  const { flags, log, signal } = bench;
  const topologies = choicesFlag(flags, "topologies", TOPOLOGIES);
  const settings = {
    rounds: integerFlag(flags, "rounds", 1),
    detect: flag(flags, "detect"),
    target_ms: millisecondsFlag(flags, "target"),
  };
  await createBridge();
  const sites = await Sites.create(bench.home.dir);
  try {
    await sites.connect();
    const round_trips = await sites.measureRoundTrips();
    const results: Results = { round_trips, latency: {}, rounds: [], forced_promotion: null, errors: [] };
    for (const topology of topologies) {
      log(`topology ${topology}: starting the cluster`);
      try {
        await SiteCluster.with(bench, sites, topology, (cluster) =>
          measureOn(cluster, topology, settings.rounds, results),
        );
      } catch (error) {
        signal.throwIfAborted();
        results.errors.push(`topology ${topology}: ${errorMessage(error)}`);
        log(`  failed: ${errorMessage(error)}`);
      }
    }
    const missed = missedTargets(results, settings.target_ms);
    if (missed.length > 0) process.exitCode = 1;
    const machine = describeMachine(bench.binaries);
    return { schema: "quorate.bench/1", bench: "regions", machine, settings, delay: sites.delay, ...results, missed };
  } finally {
    await sites.remove();
  }
}

async function measureOn(cluster: SiteCluster, topology: Topology, rounds: number, results: Results): Promise<void> {
  const { log } = cluster.bench;
  const leader = await cluster.healthyIn("east");
  const latency = await measureLatency(cluster, leader);
  results.latency[topology] = latency;
  log(`  commit latency: median ${latency.median_ms} ms, 99th percentile ${latency.p99_ms} ms`);
  if (topology === "A") {
    log("  forced promotion of the west, and return of the east");
    results.forced_promotion = await underLoad(cluster, leader, (load) => forcePromotion(cluster, load));
  }
  if (topology === "C")
    await underLoad(cluster, leader, async (load) => {
      for (let number = 1; number <= rounds; number++) {
        const round = await failOverAndBack(cluster, load, number % 2 === 1);
        results.rounds.push(round);
        log(`  [${number}/${rounds}${round.west_lagged ? ", west lagging" : ""}] ${describeRound(round)}`);
      }
    });
}

await runBench(
  { topologies: TOPOLOGIES.join(","), rounds: "20", detect: `${DETECT_DEFAULT_MS}ms`, target: "5000ms", logs: "" },
  measure,
  (result) =>
    [
      `Regions with PostgreSQL ${result.machine.postgres} on ${result.machine.cpus} cores, delay by ${result.delay}`,
      renderResults(result),
      result.missed.length === 0 ? "All criteria are met." : `Failed:\n- ${result.missed.join("\n- ")}`,
    ].join("\n\n"),
);
