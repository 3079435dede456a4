import { leaderOf } from "../src/local_cluster/failover.js";
import { HOST, withLastAsWitness } from "../src/local_cluster/plan.js";
import { readEntry, sendSignal } from "../src/local_cluster/proc_files.js";
import { listPostgres } from "../src/local_cluster/processes.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import { measureCommits, prepareLoad } from "./commit_load.js";
import { integerFlag } from "./options.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Measures commit latency when only the follower acknowledges, and when only the witness does. The two alternate, and
 * the other node is frozen meanwhile.
 */
const MEASURE_MS = 1_500;
const RECOVERY_TIMEOUT_MS = 90_000;

interface Turn {
  readonly waits_for: "follower" | "witness";
  readonly commit_ms: number;
}

async function measure(bench: Bench) {
  const clients = integerFlag(bench.flags, "clients", 1);
  const cluster = await startCluster(bench, { adjustNodes: withLastAsWitness });
  const leader = leaderOf(await cluster.untilHealthy("a leader", RECOVERY_TIMEOUT_MS));
  const address = { host: HOST, port: leader.port };
  await prepareLoad(address);
  const { nodes } = cluster.plan;
  const follower = nodes.find(({ id, witness }) => witness !== true && id !== leader.id);
  const witness = readEntry(cluster.pidOf(nodes.at(-1)?.id ?? "") ?? 0);
  if (follower === undefined || witness === null) throw new Error("the follower or the witness is not running");
  const turns: Turn[] = [];
  for (let turn = 0; turn < integerFlag(bench.flags, "turns", 1); turn++)
    for (const waitsFor of ["follower", "witness"] as const) {
      const frozen = waitsFor === "follower" ? [witness] : listPostgres(follower.dataDir);
      for (const entry of frozen) sendSignal(entry, "SIGSTOP");
      const perSecond = await measureCommits(address, clients, MEASURE_MS, bench.signal).finally(() => {
        for (const entry of frozen) sendSignal(entry, "SIGCONT");
      });
      turns.push({ waits_for: waitsFor, commit_ms: rounded((1000 * clients) / perSecond, 2) });
      bench.log(`commit latency with the ${waitsFor}: ${turns.at(-1)?.commit_ms} ms`);
      await cluster.untilHealthy("the frozen node to recover", RECOVERY_TIMEOUT_MS);
    }
  const median = (of: Turn["waits_for"]) =>
    quantile(
      turns.filter((turn) => turn.waits_for === of).map((turn) => turn.commit_ms),
      0.5,
    ) ?? 0;
  const summary = { follower_ms: median("follower"), witness_ms: median("witness") };
  return {
    schema: "quorate.bench/1",
    bench: "witness",
    machine: describeMachine(bench.binaries),
    settings: { clients },
    turns,
    summary: { ...summary, ratio: rounded(summary.witness_ms / summary.follower_ms, 2) },
  } as const;
}

await runBench({ clients: "1", turns: "5" }, measure, ({ summary, turns }) =>
  [
    `median commit latency of ${turns.length / 2} rounds: ${summary.follower_ms} ms with the follower, ` +
      `${summary.witness_ms} ms with the witness`,
    `ratio ${summary.ratio}`,
  ].join("\n"),
);
