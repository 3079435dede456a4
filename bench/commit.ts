import { join } from "node:path";
import type * as z from "zod";
import { type ConnectTarget, connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { leaderOf } from "../src/local_cluster/failover.js";
import { HOST, parsePolicy } from "../src/local_cluster/plan.js";
import { buildCommitGuard } from "../src/postgres/commit_guard/install.js";
import { startBaselineCluster } from "./baseline_cluster.js";
import { type Bench, describeMachine, runBench, startCluster } from "./bench.js";
import { measureCommits, prepareLoad } from "./commit_load.js";
import type { benchCommitShape } from "./json_schemas.js";
import { choicesFlag, flag, integerFlag, integerListFlag, millisecondsFlag, UsageError } from "./options.js";
import { pairedRatio, rounded } from "./statistics.js";

/**
 * Measures commit throughput against a baseline without Quorate that has the same `synchronous_standby_names` and
 * settings. Both clusters run throughout and receive load in turn, in alternating order.
 */

type Result = z.output<typeof benchCommitShape>;
type Pair = Result["pairs"][number];

const NODES = 3;
const MEASURE_MS = 2_000;
const RECOVERY_TIMEOUT_MS = 90_000;

async function measure(bench: Bench): Promise<Result> {
  const levels = integerListFlag(bench.flags, "clients");
  const count = integerFlag(bench.flags, "pairs", 1);
  const policy = parsePolicy(flag(bench.flags, "policy"));
  if (policy === null)
    throw new UsageError(
      `invalid value for --policy: "${flag(bench.flags, "policy")}". Specify majority, at_least:2 or zones:2.`,
    );
  if (millisecondsFlag(bench.flags, "delay") > 0)
    throw new UsageError("--delay is not supported: this benchmark cannot add network latency");
  // The baseline standbys do not start with less than the value of initdb.
  const settings = { max_connections: Math.max(100, ...levels.map((clients) => clients + 20)) };
  const commitGuard = choicesFlag(bench.flags, "commit-guard", ["on", "off"]).includes("on");
  if (commitGuard) {
    await buildCommitGuard(join(import.meta.dirname, "../commit_guard"), bench.binaries, bench.home.dir);
    process.env.QUORATE_COMMIT_GUARD_DIR = bench.home.dir;
  }
  const cluster = await startCluster(bench, { policy, nodes: NODES, settings, commitGuard });
  if (commitGuard)
    await cluster.untilStatus("the commit guard", RECOVERY_TIMEOUT_MS, ({ nodes }) =>
      nodes.every((n) => n.commit_guard),
    );
  const { quorate, plain, needed } = await startBoth(bench, cluster);
  const pairs: Pair[] = [];
  for (let round = 0; round < count; round++) {
    for (const clients of levels) {
      const pair = await measurePair(bench, { quorate, plain, clients, quorateFirst: round % 2 === 0 });
      pairs.push(pair);
      bench.log(
        `pair ${round + 1}/${count}, ${clients} clients: baseline ${pair.baseline_tps}, Quorate ${pair.tps} ` +
          "commits/s",
      );
    }
  }
  return {
    schema: "quorate.bench/1",
    bench: "commit",
    machine: describeMachine(bench.binaries),
    settings: {
      nodes: NODES,
      policy,
      commit_guard: commitGuard,
      measure_ms: MEASURE_MS,
      names: `ANY ${needed} of ${NODES - 1}`,
    },
    pairs,
    summary: Object.fromEntries(levels.map((clients) => [String(clients), summarize(pairs, clients)])),
  };
}

/** Returns Quorate's primary and the baseline primary, each with an empty table. */
async function startBoth(bench: Bench, cluster: LocalCluster) {
  const status = await cluster.untilHealthy("a leader", RECOVERY_TIMEOUT_MS);
  const leader = leaderOf(status);
  // The baseline waits for as many standbys as the leader does.
  const names = status.enforced?.names ?? "";
  const needed = Number(/^ANY (\d+) /.exec(names)?.[1]);
  if (!Number.isInteger(needed)) throw new Error(`could not parse the leader's synchronous_standby_names: '${names}'`);
  const quorate = { host: HOST, port: leader.port };
  const model = await connect(quorate, LONG_CONNECT_TIMEOUT_MS);
  try {
    const plain = await startBaselineCluster({ bench, model, standbys: NODES - 1, needed });
    for (const address of [quorate, plain]) await prepareLoad(address);
    return { quorate, plain, needed };
  } finally {
    disconnect(model);
  }
}

interface PairOptions {
  readonly quorate: ConnectTarget;
  readonly plain: ConnectTarget;
  readonly clients: number;
  readonly quorateFirst: boolean;
}

async function measurePair({ signal }: Bench, { quorate, plain, clients, quorateFirst }: PairOptions): Promise<Pair> {
  const load = (address: ConnectTarget) => measureCommits(address, clients, MEASURE_MS, signal);
  const first = await load(quorateFirst ? quorate : plain);
  const second = await load(quorateFirst ? plain : quorate);
  const [tps, baseline_tps] = quorateFirst ? [first, second] : [second, first];
  return { clients, baseline_tps: rounded(baseline_tps, 1), tps: rounded(tps, 1) };
}

function summarize(pairs: readonly Pair[], clients: number): Result["summary"][string] {
  const matching = pairs.filter((pair) => pair.clients === clients);
  const { ratio, ci95 } = pairedRatio(
    matching.map(({ baseline_tps, tps }) => ({ baseline: baseline_tps, value: tps })),
  );
  return { ratio: rounded(ratio, 4), ci95: [rounded(ci95[0], 4), rounded(ci95[1], 4)] };
}

function render({ summary }: Result): string {
  return Object.entries(summary)
    .map(([clients, { ratio, ci95 }]) => `${clients} clients: ratio ${ratio} (95 %: ${ci95[0]} to ${ci95[1]})`)
    .join("\n");
}

await runBench(
  { clients: "1,8,32", pairs: "10", policy: "majority", "commit-guard": "off", delay: "" },
  measure,
  render,
);
