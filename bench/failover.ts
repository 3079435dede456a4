import { join, resolve } from "node:path";
import type * as z from "zod";
import { hasPublicCode } from "../src/core/failure.js";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import { createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { FAULTS } from "../src/local_cluster/fault.js";
import { HOST } from "../src/local_cluster/plan.js";
import { createTable, findLostRows, readAllNodes, verifyRows } from "../src/local_cluster/verify.js";
import { pause } from "../src/local_cluster/waiting.js";
import { CLIENTS, RETRY_MS, Writer } from "../src/local_cluster/writer.js";
import { type Bench, describeMachine, runBench } from "./bench.js";
import type { benchFailoverShape } from "./json_schemas.js";
import { choicesFlag, type Flags, flag, integerFlag, UsageError } from "./options.js";
import { missingBinaries, patroniVersion } from "./patroni.js";
import { type BenchFault, PATRONI_NAMES, type Peer, patroniPeer, quoratePeer } from "./peer_clusters.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Measures the write downtime of a failover. Kills the leader of one cluster repeatedly while clients try to write
 * every 10 ms, and finally checks that every node has every acknowledged row.
 *
 * While there is no leader, the clients poll the sidecars' health checks, as a proxy does. With `--find postgres` they
 * connect to each PostgreSQL server instead. Each rejected connection costs a process, and these take half of the
 * nodes' CPU time.
 *
 * `--beside DIR` alternates the trials with another version, given as a built checkout, so that varying machine load
 * affects both alike. `--wal-segment 4MB --beside .` compares two segment sizes. `--peers patroni,patroni_quick`
 * alternates with Patroni in the same way. Clients write only to the cluster under test.
 */

type Result = z.output<typeof benchFailoverShape>;
type Trial = Result["trials"][number];

/** The demo's crash faults, and a switchover. */
const KNOWN_FAULTS: readonly BenchFault[] = [...FAULTS, "switchover"];

const WRITE_BEFORE_MS = 500;
const WRITE_AFTER_MS = 300;

/** The trials of one cluster. */
interface Series {
  /** `quorate`, `beside` for the other version, or the name of a Patroni configuration. */
  readonly name: string;
  readonly peer: Peer;
  readonly writer: Writer;
  /** The highest row number at the end of each trial. */
  readonly bounds: number[];
  readonly trials: Trial[];
}

async function measure(bench: Bench): Promise<Result> {
  const { flags } = bench;
  const faults = choicesFlag(flags, "fault", KNOWN_FAULTS);
  const each = integerFlag(flags, "trials", 1);
  const clients = integerFlag(flags, "clients", 1);
  const [find] = choicesFlag(flags, "find", ["health", "postgres"]);
  const patronis = readPeers(flags, faults);
  const other = flag(flags, "beside");
  const otherHome = other === "" ? null : await createClusterDir(join(bench.home.dir, "beside"));
  const all: Series[] = [];
  const add = async (name: string, peer: Peer) => {
    all.push({ name, peer, writer: await pausedWriter(peer, clients, find === "health"), bounds: [], trials: [] });
  };
  try {
    const walSegment = flag(flags, "wal-segment");
    await add("quorate", await quoratePeer(bench, walSegment === "" ? {} : { walSegment }));
    if (otherHome !== null)
      await add(
        "beside",
        await quoratePeer({ ...bench, home: otherHome }, { entryPoint: resolve(other, "dist/main.js") }),
      );
    for (const name of patronis) await add(name, await patroniPeer(bench, name));
    for (let round = 0; round < each; round++) {
      // Alternate faults and clusters, so that each runs at about the same age.
      for (const fault of faults) for (const series of all) await trial(bench, series, fault, (round + 0.5) / each);
    }
    for (const series of all) await countLost(bench, series);
  } finally {
    for (const { writer } of all) await writer.abort();
    const left = otherHome === null ? [] : await destroyLocalCluster(otherHome);
    if (left.length > 0) bench.log(`could not clean up: ${left.join("; ")}`);
  }
  const trials = all.flatMap((series) => series.trials);
  const summaryOf = (peer: string) =>
    Object.fromEntries(
      faults.map((fault) => [fault, summarize(trials.filter((t) => t.peer === peer && t.fault === fault))]),
    );
  return {
    schema: "quorate.bench/1",
    bench: "failover",
    machine: describeMachine(bench.binaries),
    settings: { nodes: 3, policy: "majority", clients, retry_ms: RETRY_MS, find },
    trials,
    summary: summaryOf("quorate"),
    beside: otherHome === null ? undefined : summaryOf("beside"),
    peers: Object.fromEntries(patronis.map((name) => [name, summaryOf(name)])),
    patroni_version: patronis.length === 0 ? undefined : await patroniVersion(),
  };
}

function readPeers(flags: Flags, faults: readonly BenchFault[]) {
  if (flag(flags, "peers") === "") return [];
  if (missingBinaries.length > 0)
    throw new UsageError(
      `not installed: ${missingBinaries.join(", ")}. Hint: run apt-get install patroni etcd-server.`,
    );
  if (flag(flags, "find") !== "postgres" || faults.includes("switchover"))
    throw new UsageError("--peers requires --find postgres, and does not support --fault switchover");
  return choicesFlag(flags, "peers", PATRONI_NAMES);
}

async function pausedWriter(peer: Peer, clients: number, usesHealthChecks: boolean): Promise<Writer> {
  await createTable(await peer.healthy());
  const targets = peer.nodes.map(({ pgPort: port, httpPort }) =>
    usesHealthChecks ? { host: HOST, port, healthPort: httpPort } : { host: HOST, port },
  );
  const writer = new Writer({ targets, clients });
  writer.pause();
  writer.start();
  return writer;
}

/**
 * Injects one fault. The trial is stuck if the cluster misses a deadline; the series continues once it has recovered.
 * @param phase the point in the manager's cycle at which the fault occurs, from 0 to 1.
 */
async function trial({ signal, log }: Bench, series: Series, fault: BenchFault, phase: number): Promise<void> {
  const { name, peer, writer, trials, bounds } = series;
  const leader = await peer.healthy();
  writer.resume();
  await pause(WRITE_BEFORE_MS + phase * peer.cycleMs, signal);
  const before = writer.ledger.counts().acked;
  const outage = await peer.failOver(fault, leader, writer).catch((error: unknown) => {
    if (signal.aborted || !hasPublicCode(error)) throw error;
    log(`stuck: ${error.message}`);
    return null;
  });
  await pause(WRITE_AFTER_MS, signal);
  writer.pause();
  peer.restartKilled();
  await peer.healthy();
  const done: Trial = {
    peer: name,
    beside: name === "beside",
    fault,
    outage_ms: outage?.outage_ms ?? null,
    unserved_ms: outage?.unserved_ms ?? null,
    phases: outage?.phases === undefined ? null : { ...outage.phases },
    term: outage?.term ?? null,
    acked: writer.ledger.counts().acked - before,
    lost: 0,
  };
  trials.push(done);
  bounds.push(writer.ledger.highest());
  log(`${trials.length} ${name}, ${describe(done)}`);
}

/** Counts the lost rows of each trial. Rows are numbered, and `bounds` holds the highest number of each trial. */
async function countLost(bench: Bench, { name, peer, writer, trials, bounds }: Series): Promise<void> {
  const { ledger } = writer;
  await writer.stop();
  const nodes = await readAllNodes(peer.nodes, (await peer.healthy()).id, bench.signal);
  for (const n of findLostRows(ledger.get("acked"), nodes)) {
    const during = trials[bounds.findIndex((bound) => n <= bound)] ?? trials.at(-1);
    if (during !== undefined) during.lost++;
  }
  const { lost, duplicated, phantom } = verifyRows(ledger, nodes);
  bench.log(
    `${name}, on every node: ${lost} lost, ${duplicated} duplicated, ${phantom} phantom of ${ledger.counts().acked} rows`,
  );
  if (duplicated + phantom > 0)
    throw new Error(`found ${duplicated} duplicated and ${phantom} phantom rows; report this as a bug`);
}

function summarize(trials: readonly Trial[]): NonNullable<Result["summary"][BenchFault]> {
  const outages = trials.flatMap(({ outage_ms }) => outage_ms ?? []);
  const unserved = trials.flatMap(({ unserved_ms }) => unserved_ms ?? []);
  const at = (fraction: number, of: readonly number[] = outages) => {
    const value = quantile(of, fraction);
    return value === null ? null : rounded(value, 1);
  };
  return {
    n: trials.length,
    min_ms: at(0),
    median_ms: at(0.5),
    unserved_median_ms: at(0.5, unserved),
    p90_ms: at(0.9),
    max_ms: at(1),
    lost: trials.reduce((sum, { lost }) => sum + lost, 0),
    stuck: trials.filter(({ outage_ms }) => outage_ms === null).length,
  };
}

function describe(trial: Trial): string {
  if (trial.outage_ms === null) return `${trial.fault}: stuck`;
  if (trial.phases === null) return `${trial.fault}: ${trial.outage_ms} ms`;
  const { detect_ms, recruit_ms, promote_ms, establish_ms } = trial.phases;
  const unserved = trial.unserved_ms == null ? "" : `, ${trial.unserved_ms} ms since the last acknowledgement`;
  return (
    `${trial.fault}: ${trial.outage_ms} ms${unserved} (detection ${detect_ms}, recruitment ${recruit_ms}, ` +
    `promotion ${promote_ms}, first write ${establish_ms}), term ${trial.term}`
  );
}

function render({ summary, beside = {}, peers = {}, patroni_version }: Result): string {
  const lines = (of: Result["summary"], suffix: string) =>
    Object.entries(of).map(
      ([fault, s]) =>
        `${fault}${suffix}: n ${s.n}, median ${s.median_ms} ` +
        `ms${s.unserved_median_ms == null ? "" : ` from the request and ${s.unserved_median_ms} ms from the last acknowledgement`}, ` +
        `min ${s.min_ms} ms, p90 ${s.p90_ms} ms, max ${s.max_ms} ms, lost ${s.lost}, stuck ${s.stuck}`,
    );
  const others = Object.entries(peers).flatMap(([name, of]) => lines(of, ` (${name}, version ${patroni_version})`));
  return [...lines(summary, ""), ...lines(beside, " (other version)"), ...others].join("\n");
}

await runBench(
  {
    fault: "postmaster,node",
    trials: "20",
    clients: String(CLIENTS),
    find: "health",
    beside: "",
    peers: "",
    "wal-segment": "",
  },
  measure,
  render,
);
