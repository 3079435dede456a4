import { join, resolve } from "node:path";
import type * as z from "zod";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { failOver, leaderOf, recoverAfter } from "../src/local_cluster/failover.js";
import { FAULTS } from "../src/local_cluster/fault.js";
import { Ledger } from "../src/local_cluster/ledger.js";
import { HOST } from "../src/local_cluster/plan.js";
import { createTable, findLostRows, readAllNodes, verifyRows } from "../src/local_cluster/verify.js";
import { LocalClusterError, pause } from "../src/local_cluster/waiting.js";
import { CLIENTS, RETRY_MS, Writer } from "../src/local_cluster/writer.js";
import { type Bench, type ClusterOptions, describeMachine, runBench, startCluster } from "./bench.js";
import type { benchFailoverShape } from "./json_schemas.js";
import { flag, integerFlag, UsageError } from "./options.js";
import { quantile, rounded } from "./statistics.js";
import { measureSwitchover, type SwitchoverResult } from "./switchover.js";

/**
 * Measures the write downtime of a failover. Kills the leader of one cluster repeatedly while clients try to write
 * every 10 ms, and finally checks that every node has every acknowledged row.
 *
 * While there is no leader, the clients poll the sidecars' health checks, as a proxy does. With `--find postgres` they
 * connect to each PostgreSQL server instead. Each rejected connection costs a process, and these take half of the
 * nodes' CPU time.
 *
 * `--beside DIR` alternates the trials with another version, given as a built checkout, so that varying machine load
 * affects both alike. `--wal-segment 4MB --beside .` compares two segment sizes.
 */

type Result = z.output<typeof benchFailoverShape>;
type Trial = Result["trials"][number];
type Fault = Trial["fault"];

/** The demo's crash faults, and a switchover. */
const KNOWN_FAULTS: readonly Fault[] = [...FAULTS, "switchover"];

const WRITE_BEFORE_MS = 500;
const WRITE_AFTER_MS = 300;
const RECOVERY_TIMEOUT_MS = 90_000;
const STUCK = { outage_ms: null, unserved_ms: null, phases: null, term: null, lost: 0 } as const;

/** The trials of one version, which has its own cluster. */
interface Series {
  readonly bench: Bench;
  readonly cluster: LocalCluster;
  readonly writer: Writer;
  readonly ledger: Ledger;
  readonly beside: boolean;
  /** The highest row number at the end of each trial. */
  readonly bounds: number[];
  readonly trials: Trial[];
}

async function measure(bench: Bench): Promise<Result> {
  const faults = readFaults(flag(bench.flags, "fault"));
  const each = integerFlag(bench.flags, "trials", 1);
  const other = flag(bench.flags, "beside");
  const otherHome = other === "" ? null : await createClusterDir(join(bench.home.dir, "beside"));
  const all: Series[] = [];
  try {
    const walSegment = flag(bench.flags, "wal-segment");
    all.push(await startSeries(bench, walSegment === "" ? {} : { walSegment }));
    if (otherHome !== null)
      all.push(await startSeries({ ...bench, home: otherHome }, { entryPoint: join(resolve(other), "dist/main.js") }));
    for (let round = 0; round < each; round++) {
      // Alternate faults and versions, so that each runs at about the same cluster age.
      for (const fault of faults) for (const series of all) await trial(series, fault);
    }
    for (const series of all) await countLost(series);
    const [current, beside] = all;
    if (current === undefined) throw new Error("unreachable: no cluster was started");
    const { plan } = current.cluster;
    const summaryOf = ({ trials }: Series) =>
      Object.fromEntries(faults.map((fault) => [fault, summarize(trials.filter((t) => t.fault === fault))]));
    return {
      schema: "quorate.bench/1",
      bench: "failover",
      machine: describeMachine(bench.binaries),
      settings: {
        nodes: plan.nodes.length,
        policy: plan.policy,
        clients: integerFlag(bench.flags, "clients", 1),
        retry_ms: RETRY_MS,
        find: flag(bench.flags, "find"),
      },
      trials: all.flatMap(({ trials }) => trials),
      summary: summaryOf(current),
      ...(beside === undefined ? {} : { beside: summaryOf(beside) }),
    };
  } finally {
    for (const { writer, ledger } of all) {
      await writer.abort();
      await ledger.close();
    }
    const left = otherHome === null ? [] : await destroyLocalCluster(otherHome);
    if (left.length > 0) bench.log(`could not clean up: ${left.join("; ")}`);
  }
}

async function startSeries(bench: Bench, options: Pick<ClusterOptions, "entryPoint" | "walSegment">): Promise<Series> {
  const cluster = await startCluster(bench, options);
  await createTable(nodeOf(cluster, leaderOf(await cluster.untilHealthy("a leader", RECOVERY_TIMEOUT_MS)).id));
  const ledger = new Ledger(bench.home.ledger);
  const usesHealthChecks = readFinder(flag(bench.flags, "find"));
  const addresses = cluster.plan.nodes.map(({ pgPort, httpPort }) => ({
    host: HOST,
    port: pgPort,
    ...(usesHealthChecks ? { healthPort: httpPort } : {}),
  }));
  const writer = new Writer({ targets: addresses, ledger, clients: integerFlag(bench.flags, "clients", 1) });
  writer.pause();
  writer.start();
  return { bench, cluster, writer, ledger, beside: options.entryPoint !== undefined, bounds: [], trials: [] };
}

async function trial(series: Series, fault: Fault): Promise<void> {
  const { bench, writer, ledger, trials, bounds, beside } = series;
  writer.resume();
  const done = await tryOnce(series, fault);
  writer.pause();
  trials.push(beside ? { ...done, beside } : done);
  bounds.push(ledger.highest());
  bench.log(`${trials.length}${beside ? " (other version)" : ""} ${describe(done)}`);
}

/**
 * Injects one fault. The trial is stuck if the cluster misses a deadline; the series continues once it has recovered.
 */
async function tryOnce(series: Series, fault: Fault): Promise<Trial> {
  const { bench, cluster, ledger } = series;
  const { signal } = bench;
  await pause(WRITE_BEFORE_MS, signal);
  const before = ledger.counts().acked;
  try {
    const { outage_ms, unserved_ms, phases, term } = await injectFault(series, fault);
    const acked = ledger.counts().acked - before;
    return { fault, outage_ms, unserved_ms, phases: { ...phases }, acked, lost: 0, term };
  } catch (error) {
    if (signal.aborted || !(error instanceof LocalClusterError)) throw error;
    bench.log(`stuck: ${error.message}\n${await cluster.logTails()}`);
    for (const { id } of cluster.plan.nodes) if (cluster.pidOf(id) === null) cluster.start(id);
    await cluster.untilHealthy("the cluster to recover after a stuck trial", RECOVERY_TIMEOUT_MS);
    return { ...STUCK, fault, acked: ledger.counts().acked - before };
  }
}

type FaultResult = Omit<SwitchoverResult, "unserved_ms"> & { readonly unserved_ms: number | null };

async function injectFault({ bench, cluster, writer }: Series, fault: Fault): Promise<FaultResult> {
  const { signal } = bench;
  if (fault === "switchover") {
    const switchover = await measureSwitchover(cluster, writer, signal);
    await pause(WRITE_AFTER_MS, signal);
    await cluster.untilHealthy("the old leader to follow", RECOVERY_TIMEOUT_MS);
    return switchover;
  }
  const failover = await failOver({ cluster, writer, fault, signal });
  await pause(WRITE_AFTER_MS, signal);
  await recoverAfter(cluster, failover);
  return { ...failover, unserved_ms: null };
}

/** Counts the lost rows of each trial. Rows are numbered, and `bounds` holds the highest number of each trial. */
async function countLost({ bench, cluster, writer, ledger, trials, bounds }: Series): Promise<void> {
  await writer.stop();
  const status = await cluster.untilHealthy("a healthy cluster to verify", RECOVERY_TIMEOUT_MS);
  const nodes = await readAllNodes(cluster.plan.nodes, leaderOf(status).id, bench.signal);
  for (const n of findLostRows(ledger.get("acked"), nodes)) {
    const during = trials[bounds.findIndex((bound) => n <= bound)] ?? trials.at(-1);
    if (during !== undefined) during.lost++;
  }
  const { lost, duplicated, phantom } = verifyRows(ledger, nodes);
  bench.log(
    `on every node: ${lost} lost, ${duplicated} duplicated, ${phantom} phantom of ${ledger.counts().acked} rows`,
  );
  if (duplicated + phantom > 0)
    throw new Error(`found ${duplicated} duplicated and ${phantom} phantom rows; report this as a bug`);
}

function summarize(trials: readonly Trial[]): NonNullable<Result["summary"][Fault]> {
  const outages = trials.flatMap(({ outage_ms }) => outage_ms ?? []);
  const unserved = trials.flatMap(({ unserved_ms }) => unserved_ms ?? []);
  const at = (fraction: number, of: readonly number[] = outages) => {
    const value = quantile(of, fraction);
    return value === null ? null : rounded(value, 1);
  };
  return {
    n: trials.length,
    median_ms: at(0.5),
    unserved_median_ms: at(0.5, unserved),
    p90_ms: at(0.9),
    max_ms: at(1),
    lost: trials.reduce((sum, { lost }) => sum + lost, 0),
    stuck: trials.filter(({ outage_ms }) => outage_ms === null).length,
  };
}

function nodeOf(cluster: LocalCluster, id: string): LocalCluster["plan"]["nodes"][number] {
  const node = cluster.plan.nodes.find((candidate) => candidate.id === id);
  if (node === undefined) throw new Error(`${id} is not a node of this cluster`);
  return node;
}

/** Whether clients find the leader through the sidecars' health checks instead of connecting to each server. */
function readFinder(text: string): boolean {
  if (text !== "health" && text !== "postgres")
    throw new UsageError(`invalid value for --find: "${text}". Specify health or postgres.`);
  return text === "health";
}

export function readFaults(text: string): readonly Fault[] {
  return text.split(",").map((name) => {
    const fault = KNOWN_FAULTS.find((known) => known === name);
    if (fault === undefined)
      throw new UsageError(`invalid value for --fault: "${text}". Choose from ${KNOWN_FAULTS.join(",")}.`);
    return fault;
  });
}

function describe(trial: Trial): string {
  if (trial.outage_ms === null || trial.phases === null) return `${trial.fault}: stuck`;
  const { detect_ms, recruit_ms, promote_ms, establish_ms } = trial.phases;
  const unserved = trial.unserved_ms == null ? "" : `, ${trial.unserved_ms} ms since the last acknowledgement`;
  return (
    `${trial.fault}: ${trial.outage_ms} ms${unserved} (detection ${detect_ms}, recruitment ${recruit_ms}, ` +
    `promotion ${promote_ms}, first write ${establish_ms}), term ${trial.term}`
  );
}

function render({ summary, beside }: Result): string {
  const lines = (of: Result["summary"], suffix: string) =>
    Object.entries(of).map(
      ([fault, s]) =>
        `${fault}${suffix}: n ${s.n}, median ${s.median_ms} ` +
        `ms${s.unserved_median_ms == null ? "" : ` from the request and ${s.unserved_median_ms} ms from the last acknowledgement`}, ` +
        `p90 ${s.p90_ms} ms, max ${s.max_ms} ms, lost ${s.lost}, stuck ${s.stuck}`,
    );
  return [...lines(summary, ""), ...(beside === undefined ? [] : lines(beside, " (other version)"))].join("\n");
}

await runBench(
  { fault: "postmaster,node", trials: "20", clients: String(CLIENTS), find: "health", beside: "", "wal-segment": "" },
  measure,
  render,
);
