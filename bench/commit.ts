import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type * as z from "zod";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import { type ConnectTarget, connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { type ClusterPaths, createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { leaderOf } from "../src/local_cluster/failover.js";
import { dataNodes, HOST, parsePolicy, withLastAsWitness } from "../src/local_cluster/plan.js";
import { type ProcEntry, readEntry, sendSignal } from "../src/local_cluster/proc_files.js";
import { listPostgres } from "../src/local_cluster/processes.js";
import { buildCommitGuard } from "../src/postgres/commit_guard/install.js";
import { startBaselineCluster } from "./baseline_cluster.js";
import { type Bench, describeMachine, leaderIn, runBench, startCluster } from "./bench.js";
import { measureCommits, prepareLoad, transactionBlock } from "./commit_load.js";
import type { benchCommitShape } from "./json_schemas.js";
import { choicesFlag, flag, integerFlag, integerListFlag, UsageError } from "./options.js";
import { pairedRatio, quantile, rounded } from "./statistics.js";

/**
 * Measures commit throughput against a baseline without Quorate that has the same `synchronous_standby_names` and
 * settings. Both clusters run throughout and receive load in turn, in alternating order.
 *
 * With `--witness on`, one cluster serves both sides: commits wait only for its witness, or as the baseline only for its
 * standby. The other node is frozen meanwhile. With `--beside DIR`, the baseline is the witness of that built checkout.
 *
 * With `--token on`, one cluster serves both sides too: BEGIN, INSERT and COMMIT with and without a commit token.
 */

type Result = z.output<typeof benchCommitShape>;
type Pair = Result["pairs"][number];

/** One side of the comparison. Measures commits per second. */
type Side = (clients: number) => Promise<number>;

const NODES = 3;
const MEASURE_MS = 2_000;
const FROZEN_MS = 1_500;
const RECOVERY_TIMEOUT_MS = 90_000;

async function measureAndClean(bench: Bench): Promise<Result> {
  if (flag(bench.flags, "beside") === "") return measure(bench, null);
  const otherHome = await createClusterDir(join(bench.home.dir, "beside"));
  try {
    return await measure(bench, otherHome);
  } finally {
    for (const left of await destroyLocalCluster(otherHome)) bench.log(`could not clean up: ${left}`);
  }
}

async function measure(bench: Bench, otherHome: ClusterPaths | null): Promise<Result> {
  const levels = integerListFlag(bench.flags, "clients");
  const count = integerFlag(bench.flags, "pairs", 1);
  const policy = parsePolicy(flag(bench.flags, "policy"));
  if (policy === null)
    throw new UsageError(
      `invalid value for --policy: "${flag(bench.flags, "policy")}". Specify majority, at_least:2 or zones:2.`,
    );
  const witness = choicesFlag(bench.flags, "witness", ["on", "off"]).includes("on");
  if (witness && policy !== "majority") throw new UsageError("--witness on requires --policy majority");
  if (otherHome !== null && !witness) throw new UsageError("--beside requires --witness on");
  const token = choicesFlag(bench.flags, "token", ["on", "off"]).includes("on");
  if (token && witness) throw new UsageError("--token on cannot be combined with --witness on");
  // The baseline standbys do not start with less than the value of initdb.
  const settings = { max_connections: Math.max(100, ...levels.map((clients) => clients + 20)) };
  const commitGuard = choicesFlag(bench.flags, "commit-guard", ["on", "off"]).includes("on");
  if (commitGuard) {
    await buildCommitGuard(join(import.meta.dirname, "../commit_guard"), bench.binaries, bench.home.dir);
    process.env.QUORATE_COMMIT_GUARD_DIR = bench.home.dir;
  }
  const options = { policy, nodes: NODES, settings, commitGuard, ...(witness && { adjustNodes: withLastAsWitness }) };
  const cluster = await startCluster(bench, options);
  if (commitGuard)
    await cluster.untilStatus("the commit guard", RECOVERY_TIMEOUT_MS, ({ nodes }) =>
      nodes.every((n) => n.commit_guard || n.role === "witness"),
    );
  const compare = token ? againstNoToken : againstPlain;
  const { measured, needed, ...own } = await (witness ? againstStandby : compare)(bench, cluster);
  const entryPoint = resolve(flag(bench.flags, "beside"), "bin/quorate.js");
  const other = otherHome && (await startCluster({ ...bench, home: otherHome }, { ...options, entryPoint }));
  const baseline = other === null ? own.baseline : (await againstStandby(bench, other)).measured;
  const pairs: Pair[] = [];
  for (let round = 0; round < count; round++) {
    for (const clients of levels) {
      const pair = await measurePair(measured, baseline, clients, round % 2 === 0);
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
      witness,
      token,
      commit_guard: commitGuard,
      measure_ms: witness ? FROZEN_MS : MEASURE_MS,
      names: `ANY ${needed} of ${NODES - 1}`,
    },
    pairs,
    summary: Object.fromEntries(levels.map((clients) => [String(clients), summarize(pairs, clients)])),
  };
}

/** The primary's address, and the number of standbys that its commits wait for. */
async function findPrimary(cluster: LocalCluster) {
  const status = await cluster.untilHealthy("a leader", RECOVERY_TIMEOUT_MS);
  const leader = leaderOf(status);
  const names = status.enforced?.names ?? "";
  const needed = Number(/^ANY (\d+) /.exec(names)?.[1]);
  if (!Number.isInteger(needed)) throw new Error(`could not parse the leader's synchronous_standby_names: '${names}'`);
  return { quorate: { host: HOST, port: leader.port }, needed };
}

async function againstNoToken({ signal }: Bench, cluster: LocalCluster) {
  const { quorate, needed } = await findPrimary(cluster);
  await prepareLoad(quorate, await readFile(join(import.meta.dirname, "../deploy/commit_outcome.sql"), "utf8"));
  const side = (suffix?: string) => (clients: number) =>
    measureCommits(quorate, clients, MEASURE_MS, signal, transactionBlock(suffix));
  return { measured: side("returning quorate_commits.token()"), baseline: side(), needed };
}

async function againstPlain(bench: Bench, cluster: LocalCluster) {
  const { quorate, needed } = await findPrimary(cluster);
  const model = await connect(quorate, LONG_CONNECT_TIMEOUT_MS);
  try {
    const plain = await startBaselineCluster({ bench, model, standbys: NODES - 1, needed });
    for (const address of [quorate, plain]) await prepareLoad(address);
    const side = (address: ConnectTarget) => (clients: number) =>
      measureCommits(address, clients, MEASURE_MS, bench.signal);
    return { measured: side(quorate), baseline: side(plain), needed };
  } finally {
    disconnect(model);
  }
}

async function againstStandby({ signal }: Bench, cluster: LocalCluster) {
  const leader = await leaderIn(cluster);
  const address = { host: HOST, port: leader.pgPort };
  await prepareLoad(address);
  const { nodes } = cluster.plan;
  const standby = dataNodes(nodes).find((node) => node !== leader);
  const witness = readEntry(cluster.pidOf(nodes.at(-1)?.id ?? "") ?? 0);
  if (standby === undefined || witness === null) throw new Error("the standby or the witness is not running");
  const without = (processes: () => readonly ProcEntry[]) => async (clients: number) => {
    await cluster.untilHealthy("the frozen node to recover", RECOVERY_TIMEOUT_MS);
    const frozen = processes();
    for (const entry of frozen) sendSignal(entry, "SIGSTOP");
    return measureCommits(address, clients, FROZEN_MS, signal).finally(() => {
      for (const entry of frozen) sendSignal(entry, "SIGCONT");
    });
  };
  return { measured: without(() => listPostgres(standby.dataDir)), baseline: without(() => [witness]), needed: 1 };
}

async function measurePair(measured: Side, baseline: Side, clients: number, baselineLast: boolean): Promise<Pair> {
  const first = await (baselineLast ? measured : baseline)(clients);
  const second = await (baselineLast ? baseline : measured)(clients);
  const [tps, baseline_tps] = baselineLast ? [first, second] : [second, first];
  return { clients, baseline_tps: rounded(baseline_tps, 1), tps: rounded(tps, 1) };
}

function summarize(pairs: readonly Pair[], clients: number): Result["summary"][string] {
  const matching = pairs.filter((pair) => pair.clients === clients);
  const { ratio, ci95 } = pairedRatio(
    matching.map(({ baseline_tps, tps }) => ({ baseline: baseline_tps, value: tps })),
  );
  const latency = (rate: "tps" | "baseline_tps") => {
    const times = matching.map((pair) => (1000 * clients) / pair[rate]);
    return rounded(quantile(times, 0.5) ?? 0, 2);
  };
  return {
    commit_ms: latency("tps"),
    baseline_commit_ms: latency("baseline_tps"),
    ratio: rounded(ratio, 4),
    ci95: [rounded(ci95[0], 4), rounded(ci95[1], 4)],
  };
}

function render({ summary }: Result): string {
  return Object.entries(summary)
    .map(
      ([clients, { ratio, ci95, commit_ms, baseline_commit_ms }]) =>
        `${clients} clients: ratio ${ratio} (95 %: ${ci95[0]} to ${ci95[1]}), ` +
        `median latency ${commit_ms} ms against ${baseline_commit_ms} ms`,
    )
    .join("\n");
}

await runBench(
  {
    clients: "1,8,32",
    pairs: "10",
    policy: "majority",
    "commit-guard": "off",
    witness: "off",
    token: "off",
    beside: "",
  },
  measureAndClean,
  render,
);
