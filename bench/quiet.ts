import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { DETECT_DEFAULT_MS } from "../src/config/derive.js";
import { parseDuration } from "../src/config/units.js";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import { createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { HOST } from "../src/local_cluster/plan.js";
import { createTable } from "../src/local_cluster/verify.js";
import { pause, wallMs } from "../src/local_cluster/waiting.js";
import { CLIENTS, Writer } from "../src/local_cluster/writer.js";
import { type Bench, describeMachine, entryPointOf, leaderIn, runBench, startCluster } from "./bench.js";
import { setSidecarPriority } from "./cpu_priority.js";
import { DISTURBANCES, type Disturbance, type DisturbanceContext, disturb, loadTable } from "./disturbances.js";
import { electionEventsSince } from "./elections.js";
import { choicesFlag, flag, integerFlag, UsageError } from "./options.js";
import { StallingDisks } from "./stalling_disk.js";
import { longestPause } from "./statistics.js";

/**
 * Counts spurious elections in a healthy cluster under a disturbance: a dump, CPU saturation, or storage that
 * repeatedly stalls for a second. There should be none.
 *
 * `taskset -c 1 npm run bench:quiet` uses one core, with ten busy processes. `--priority 10` runs the sidecars and
 * watchdogs at nice -10.
 */

const RECOVERY_TIMEOUT_MS = 300_000;
/** The clients pause between writes, so that the disturbance is the main load. */
const THINK_TIME_MS = 10;

interface Row {
  readonly disturbance: Disturbance;
  readonly detect_ms: number;
  readonly leader_changes: number;
  readonly terms: number;
  /** The longest time without an acknowledged commit. */
  readonly longest_wait_ms: number;
}

interface Result {
  readonly schema: "quorate.bench/1";
  readonly bench: "quiet";
  readonly machine: ReturnType<typeof describeMachine>;
  readonly settings: { readonly minutes: number; readonly megabytes: number; readonly clients: number };
  readonly rows: readonly Row[];
}

interface Options {
  readonly kinds: readonly Disturbance[];
  readonly minutes: number;
  readonly megabytes: number;
}

async function measure(bench: Bench): Promise<Result> {
  const options = {
    kinds: choicesFlag(bench.flags, "disturbance", DISTURBANCES),
    minutes: integerFlag(bench.flags, "minutes", 1),
    megabytes: integerFlag(bench.flags, "megabytes", 0),
  };
  const detects = flag(bench.flags, "detect").split(",").map(readDetect);
  const rows: Row[] = [];
  for (const detectMs of detects) rows.push(...(await measureDetect(bench, options, detectMs)));
  const { minutes, megabytes } = options;
  return {
    schema: "quorate.bench/1",
    bench: "quiet",
    machine: describeMachine(bench.binaries),
    settings: { minutes, megabytes, clients: CLIENTS },
    rows,
  };
}

/** Measures one failure detection timeout in a new cluster. */
async function measureDetect(outer: Bench, options: Options, detectMs: number): Promise<readonly Row[]> {
  const bench = { ...outer, home: await createClusterDir(undefined) };
  const disks = options.kinds.some((kind) => kind.startsWith("storage")) ? await makeDisks(bench) : null;
  let writer: Writer | null = null;
  try {
    const prepare = async (dataDir: string) => disks?.mount(dataDir);
    const cluster = await startCluster(bench, { detect: `${detectMs}ms`, prepare, entryPoint: entryPointOf(bench) });
    await createTable(await leaderIn(cluster));
    const priority = integerFlag(bench.flags, "priority", 0);
    for (const pid of cluster.plan.nodes.map(({ id }) => cluster.pidOf(id)))
      if (priority > 0 && pid !== null) await setSidecarPriority(pid, -priority);
    const { megabytes } = options;
    if (options.kinds.includes("dump")) await loadTable({ bench, cluster }, "bench_dumped", megabytes, bench.signal);
    const addresses = cluster.plan.nodes.map(({ pgPort, httpPort }) => ({
      host: HOST,
      port: pgPort,
      healthPort: httpPort,
    }));
    writer = new Writer({ targets: addresses, clients: CLIENTS, pauseMs: THINK_TIME_MS });
    writer.start();
    const rows: Row[] = [];
    for (const kind of options.kinds)
      rows.push(await measureOne({ bench, cluster, disks, megabytes, writer }, kind, options.minutes, detectMs));
    return rows;
  } finally {
    await writer?.abort();
    // Stop the processes before unmounting the disks, and unmount before removing the directory.
    if (disks !== null) await destroyLocalCluster(bench.home);
    await disks?.unmount();
    for (const left of await destroyLocalCluster(bench.home)) bench.log(`could not clean up: ${left}`);
  }
}

async function measureOne(
  context: DisturbanceContext & { readonly writer: Writer },
  disturbance: Disturbance,
  minutes: number,
  detectMs: number,
): Promise<Row> {
  const { bench, cluster, writer } = context;
  const before = await cluster.untilHealthy(`a healthy cluster before "${disturbance}"`, RECOVERY_TIMEOUT_MS);
  const fromMs = wallMs();
  const finished = new AbortController();
  const disturbing = disturb(disturbance, context, AbortSignal.any([finished.signal, bench.signal]));
  try {
    await pause(minutes * 60_000, bench.signal);
  } finally {
    finished.abort();
    await disturbing;
  }
  const toMs = wallMs();
  const after = await cluster.untilHealthy(`a healthy cluster after "${disturbance}"`, RECOVERY_TIMEOUT_MS);
  const events = await electionEventsSince(cluster, fromMs);
  for (const { atMs, node, mark, text } of events)
    bench.log(`  ${((atMs - fromMs) / 1000).toFixed(1)} s ${node} ${mark}: ${text}`);
  const leaders = [before.leader, ...events.flatMap(({ mark, node }) => (mark === "established" ? [node] : []))];
  const acks = writer.ledger.ackTimesMs;
  const row = {
    disturbance,
    detect_ms: detectMs,
    leader_changes: leaders.filter((leader, i) => i > 0 && leader !== leaders[i - 1]).length,
    terms: (after.term ?? 0) - (before.term ?? 0),
    longest_wait_ms: Math.round(longestPause(acks, fromMs, toMs)),
  };
  bench.log(JSON.stringify(row));
  return row;
}

async function makeDisks({ home }: Bench): Promise<StallingDisks> {
  if (process.geteuid?.() !== 0)
    throw new UsageError("storage stalls require root. Hint: omit them from --disturbance.");
  const files = join(home.dir, "disks");
  await mkdir(files);
  return new StallingDisks(files);
}

function readDetect(text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined)
    throw new UsageError(`invalid value for --detect: "${text}". Specify comma-separated durations such as 1500ms.`);
  return ms;
}

function render({ settings, rows }: Result): string {
  return [
    "| disturbance | `detect` | minutes | leader changes | terms | longest commit wait |",
    "|---|---|---|---|---|---|",
    ...rows.map(({ disturbance, detect_ms, leader_changes, terms, longest_wait_ms }) => {
      const cells = [disturbance, `${detect_ms} ms`, settings.minutes, leader_changes, terms, `${longest_wait_ms} ms`];
      return `| ${cells.join(" | ")} |`;
    }),
  ].join("\n");
}

await runBench(
  {
    disturbance: DISTURBANCES.join(","),
    detect: `${DETECT_DEFAULT_MS}ms`,
    minutes: "3",
    megabytes: "1000",
    checkout: "",
    priority: "0",
  },
  measure,
  render,
);
