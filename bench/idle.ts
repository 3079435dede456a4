import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type * as z from "zod";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { HOST } from "../src/local_cluster/plan.js";
import { listProc, type ProcEntry } from "../src/local_cluster/proc_files.js";
import { quorateCommand } from "../src/local_cluster/sidecars.js";
import { type Bench, describeMachine, leaderIn, runBench, startCluster } from "./bench.js";
import { commandOf, programIn, scriptFor } from "./build.js";
import type { benchIdleShape } from "./json_schemas.js";
import { monitor } from "./monitoring_load.js";
import { choicesFlag, flag, integerFlag } from "./options.js";
import {
  failsafePids,
  formatUsage,
  peakOwnMegabytes,
  postgresUsage,
  processUsage,
  sidecarUsage,
} from "./process_usage.js";
import { fillDatabases } from "./scale_sizes.js";
import { measureStart, type Start, summarizeStarts } from "./sidecar_start.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Measures what an idle, healthy cluster costs: the CPU time and memory of its sidecars (unless `--seconds 0`), the
 * start of one, and the CPU time of frequent commands. `--beside DIR` measures another version at the same time, and
 * `--checkout DIR` replaces this one.
 * DIR is a built checkout, or an unpacked tarball, which runs on its own Node.js.
 * With `--monitored on`, the sidecars serve health checks and metrics meanwhile.
 */

type Result = z.output<typeof benchIdleShape>;

/**
 * The first minute is measured separately: V8 compiles code, and needs about 25 s to collect the garbage from
 * bootstrap.
 */
const WARM_UP_SECONDS = 60;
const CATCH_UP_MS = 240_000;

const COMMANDS = [
  ["status"],
  ["explain"],
  ["history"],
  ["uri"],
  ["psql", "--", "-c", "select 1"],
  ["config", "check"],
  ["--help"],
  ["--version"],
] as const;

/** Prints the user and system CPU seconds of the command and its children, and discards its output. */
const TIMED = 'TIMEFORMAT="%3U %3S"; time "$@" > /dev/null 2>&1';

async function measure(bench: Bench): Promise<Result> {
  const seconds = integerFlag(bench.flags, "seconds", 0);
  const rounds = integerFlag(bench.flags, "rounds", 1);
  const [ownDir, otherDir] = [flag(bench.flags, "checkout"), flag(bench.flags, "beside")];
  const program = ownDir === "" ? quorateCommand() : programIn(ownDir);
  const other = otherDir === "" ? null : programIn(otherDir);
  const cluster = await startCluster(bench, { entryPoint: await scriptFor(program, bench.home.dir) });
  const { costs, starts } = await withClusters(bench, cluster, other, async (clusters) => ({
    costs: seconds === 0 ? [] : await measureSidecars(bench, clusters, seconds),
    starts: await measureStarts(bench, clusters, rounds),
  }));
  return {
    schema: "quorate.bench/1",
    bench: "idle",
    machine: describeMachine(bench.binaries),
    settings: { nodes: cluster.plan.nodes.length, seconds, rounds },
    summary: costs[0] ?? null,
    beside: costs[1] ?? null,
    start: starts[0],
    beside_start: starts[1],
    commands: await measureCommands(bench, program, other, rounds),
  };
}

/** Passes this version's cluster to `use`, followed by a cluster of the other version, if there is one. */
async function withClusters<T>(
  bench: Bench,
  own: LocalCluster,
  other: string | null,
  use: (clusters: readonly LocalCluster[]) => Promise<T>,
): Promise<T> {
  if (other === null) return use([own]);
  const home = await createClusterDir(join(bench.home.dir, "beside"));
  try {
    return await use([own, await startCluster({ ...bench, home }, { entryPoint: await scriptFor(other, home.dir) })]);
  } finally {
    for (const left of await destroyLocalCluster(home)) bench.log(`could not clean up: ${left}`);
  }
}

async function measureSidecars(bench: Bench, clusters: readonly LocalCluster[], seconds: number) {
  const isMonitored = choicesFlag(bench.flags, "monitored", ["on", "off"]).includes("on");
  const costOf = async (cluster: LocalCluster, postmasters: readonly number[]) => {
    bench.log(`measuring for ${WARM_UP_SECONDS} s, and then for ${seconds} s`);
    const first = await sidecarUsage(cluster, WARM_UP_SECONDS, bench.signal);
    const isOwn = ({ parent }: ProcEntry) => cluster.plan.nodes.some(({ id }) => cluster.pidOf(id) === parent);
    const failsafes = failsafePids(listProc().filter(isOwn));
    const [later, postgres, failsafe, own_mb, health_check] = await Promise.all([
      sidecarUsage(cluster, seconds, bench.signal),
      postgresUsage(postmasters, seconds, bench.signal),
      failsafes.length === 0 ? undefined : processUsage(failsafes, seconds, bench.signal),
      peakOwnMegabytes(cluster, seconds, bench.signal),
      isMonitored ? monitor(cluster, seconds, bench.signal) : undefined,
    ]);
    const sidecar = { first_minute_cpu_percent: first.cpu_percent, ...later, own_mb, health_check };
    return { ...sidecar, postgres_cpu_percent: postgres, failsafe };
  };
  // One cluster at a time, because the combined load can cause a failover.
  const prepared: [LocalCluster, number[]][] = [];
  for (const cluster of clusters) prepared.push([cluster, await createDatabases(bench, cluster)]);
  return Promise.all(prepared.map(([cluster, postmasters]) => costOf(cluster, postmasters)));
}

/** The versions alternate, so that both see the same changes of the machine's speed. */
async function measureStarts(bench: Bench, clusters: readonly LocalCluster[], rounds: number) {
  const runs = clusters.map((cluster) => ({ cluster, starts: [] as Start[] }));
  for (let round = 1; round <= rounds; round++) {
    bench.log(`starts: round ${round} of ${rounds}`);
    for (const { cluster, starts } of runs) starts.push(await measureStart(bench, cluster));
  }
  return runs.map(({ starts }) => summarizeStarts(starts));
}

/** Adds databases until there are `--databases`. @returns the process IDs of the postmasters. */
async function createDatabases({ flags, signal }: Bench, cluster: LocalCluster): Promise<number[]> {
  const leader = { host: HOST, port: (await leaderIn(cluster)).pgPort };
  await fillDatabases(leader, signal, integerFlag(flags, "databases", 1));
  const { nodes } = await cluster.untilHealthy("the followers to catch up", CATCH_UP_MS);
  return nodes.flatMap(({ postmaster_pid }) => postmaster_pid ?? []);
}

async function measureCommands(bench: Bench, program: string, other: string | null, rounds: number) {
  const runs = COMMANDS.map((args) => ({ args, own: [] as number[], beside: [] as number[] }));
  for (let round = 1; round <= rounds; round++) {
    bench.log(`commands: round ${round} of ${rounds}`);
    for (const { args, own, beside } of runs) {
      own.push(await measureCpuMs(bench, [...commandOf(program), ...args]));
      if (other !== null) beside.push(await measureCpuMs(bench, [...commandOf(other), ...args]));
    }
  }
  const median = (times: readonly number[]) => rounded(quantile(times, 0.5) ?? 0, 0);
  return runs.map(({ args, own, beside }) => ({
    command: args.join(" "),
    cpu_ms: median(own),
    beside_cpu_ms: other === null ? undefined : median(beside),
  }));
}

async function measureCpuMs({ home, signal }: Bench, command: readonly string[]): Promise<number> {
  const env: NodeJS.ProcessEnv = { ...process.env, QUORATE_CONFIG: home.config };
  // With this variable, Node.js loads all system certificates at startup.
  delete env.NODE_EXTRA_CA_CERTS;
  const { stderr } = await promisify(execFile)("bash", ["-c", TIMED, "bash", ...command], { env, signal });
  const [user, system] = stderr.trim().split(" ").map(Number);
  return ((user ?? Number.NaN) + (system ?? Number.NaN)) * 1000;
}

function render({ summary, beside, start, beside_start, commands }: Result): string {
  const lines: string[] = [];
  for (const [name, cost] of Object.entries({ "idle sidecar": summary, "other version": beside })) {
    if (cost === null) continue;
    const { first_minute_cpu_percent: first, cpu_percent: later, pss_mb, own_mb, health_check: check } = cost;
    lines.push(
      `${name}: ${first} % of a core in its first minute, then ${later} %, ${pss_mb} MB, at most ${own_mb} MB of its own`,
      ...(check === undefined
        ? []
        : [
            `  a health check: median ${check.median_ms} ms, 99% within ${check.p99_ms} ms, worst ${check.worst_ms} ms`,
          ]),
      `  its PostgreSQL: ${cost.postgres_cpu_percent} % of a core`,
      ...(cost.failsafe === undefined ? [] : [`  its failsafe process: ${formatUsage(cost.failsafe)}`]),
    );
  }
  for (const [name, times] of Object.entries({ "start of a sidecar": start, "other version": beside_start }))
    if (times !== undefined)
      lines.push(`${name}: median ${times.median_ms} ms, worst ${times.worst_ms} ms, ${times.cpu_ms} ms of CPU time`);
  lines.push("median CPU time per command");
  for (const { command, cpu_ms, beside_cpu_ms } of commands) {
    const other = beside_cpu_ms === undefined ? "" : `, other version ${beside_cpu_ms} ms`;
    lines.push(`  ${command.padEnd(22)} ${cpu_ms} ms${other}`);
  }
  return lines.join("\n");
}

const DEFAULTS = { seconds: "60", rounds: "15", checkout: "", beside: "", databases: "1", monitored: "off" };
await runBench(DEFAULTS, measure, render);
