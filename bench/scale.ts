import { execFile } from "node:child_process";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type * as z from "zod";
import { Failure } from "../src/core/failure.js";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import { type ConnectTarget, connect, disconnect } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { isHealthy, type LocalStatus } from "../src/local_cluster/cluster_status.js";
import { failOver } from "../src/local_cluster/failover.js";
import { HOST, type NodePlan } from "../src/local_cluster/plan.js";
import { isStillRunning, readEntry, sendSignal } from "../src/local_cluster/proc_files.js";
import { quorateCommand } from "../src/local_cluster/sidecars.js";
import { createTable } from "../src/local_cluster/verify.js";
import { pause, until } from "../src/local_cluster/waiting.js";
import { CLIENTS, Writer } from "../src/local_cluster/writer.js";
import { readSettings } from "./baseline_cluster.js";
import { measureCrashRestart, measurePromotion } from "./baseline_recovery.js";
import { type Bench, describeMachine, leaderIn, runBench, startCluster } from "./bench.js";
import type { benchScaleShape } from "./json_schemas.js";
import { choicesFlag, flag, integerFlag } from "./options.js";
import { sidecarUsage } from "./process_usage.js";
import { DIMENSIONS, type Size, sizeOf } from "./scale_sizes.js";
import { quantile, rounded } from "./statistics.js";

/**
 * Measures a cluster of baseline size, and clusters that are large in one dimension each: the write downtime after
 * killing the leader's postmaster, the highest idle sidecar usage, and the duration of `quorate status`. For
 * comparison, it also measures promotion and crash recovery of standalone PostgreSQL on the same data.
 */

const run = promisify(execFile);

type Result = z.output<typeof benchScaleShape>;
type Row = Result["sizes"][number];

const RECOVERY_TIMEOUT_MS = 300_000;
/** Much shorter than V8 needs to collect the garbage from bootstrap, but equal for all sizes. */
const SETTLE_MS = 5_000;
const STATUS_TIMES = 5;
const STATUS_MAX_MS = 30_000;
const WRITE_BEFORE_MS = 500;
const STOP_MAX_MS = 120_000;

async function measure(bench: Bench): Promise<Result> {
  const chosen = choicesFlag(bench.flags, "only", DIMENSIONS);
  const settings = { trials: integerFlag(bench.flags, "trials", 1), idle_s: integerFlag(bench.flags, "seconds", 1) };
  const sizes: Row[] = [];
  for (const name of ["usual", ...chosen] as const) {
    const row = await measureSize(bench, sizeOf(name), settings);
    bench.log(describe(row));
    sizes.push(row);
  }
  return {
    schema: "quorate.bench/1",
    bench: "scale",
    machine: describeMachine(bench.binaries),
    settings: { ...settings, clients: CLIENTS },
    sizes,
  };
}

interface Options {
  readonly trials: number;
  readonly idle_s: number;
}

async function measureSize(outer: Bench, size: Size, { trials, idle_s }: Options): Promise<Row> {
  const bench = { ...outer, home: await createClusterDir(undefined) };
  const { log, signal } = bench;
  const fromMs = performance.now();
  const elapsed = () => `${Math.round((performance.now() - fromMs) / 1000)} s`;
  try {
    const cluster = await startCluster(bench, size);
    const first = addressOf(await leaderIn(cluster));
    await size.fill(first, signal);
    await cluster.untilStatus("the followers to catch up", RECOVERY_TIMEOUT_MS, hasRecovered);
    log(`${size.name}: filled after ${elapsed()}`);
    const release = await size.applyLoad(first, signal);
    await pause(SETTLE_MS, signal);
    const idle = await sidecarUsage(cluster, idle_s, signal);
    const status_ms = await statusTime(bench.home.config, signal);
    release();
    log(`${size.name}: idle ${idle.cpu_percent} % and ${idle.pss_mb} MB, status ${status_ms} ms, after ${elapsed()}`);
    const results = await failovers(bench, cluster, size, trials);
    const model = await connect(addressOf(await leaderIn(cluster)));
    const settings = await readSettings(model).finally(() => disconnect(model));
    const [crashNode, standbyNode] = cluster.plan.nodes;
    await stopSidecars(cluster, signal);
    if (crashNode === undefined || standbyNode === undefined)
      throw new Failure("demo_failed", "the cluster has too few nodes");
    const promote_ms = rounded(await measurePromotion(bench, standbyNode, settings), 0);
    const restart_ms = rounded(await measureCrashRestart(bench, crashNode, settings, size.applyLoad), 0);
    // `rm` removes several hundred thousand files ten times faster than `destroyLocalCluster` does.
    await run("rm", ["-rf", ...cluster.plan.nodes.map(({ dataDir }) => join(dataDir, "pgdata", "base"))]);
    log(`${size.name}: done after ${elapsed()}`);
    const median = (of: (trial: (typeof results)[number]) => number) => rounded(quantile(results.map(of), 0.5) ?? 0, 0);
    return {
      size: size.name,
      what: size.what,
      trials: results,
      outage_ms: median((trial) => trial.outage_ms),
      rejoin_ms: median((trial) => trial.rejoin_ms),
      status_ms,
      ...idle,
      plain: { promote_ms, restart_ms },
    };
  } catch (error) {
    if (!signal.aborted) log(`${size.name}: ${String(error)}`);
    throw error;
  } finally {
    const logs = flag(bench.flags, "logs");
    if (logs !== "") await cp(bench.home.logs, join(logs, size.name), { recursive: true });
    for (const left of await destroyLocalCluster(bench.home)) log(`could not clean up: ${left}`);
  }
}

/** A former primary streams during its crash recovery, but a failover to it would wait for that recovery. */
function hasRecovered(status: LocalStatus): boolean {
  return isHealthy(status) && status.nodes.every(({ id, promotable }) => id === status.leader || promotable === true);
}

function addressOf({ pgPort }: NodePlan): ConnectTarget {
  return { host: HOST, port: pgPort };
}

/** Measures the whole command, including process startup. */
async function statusTime(config: string, signal: AbortSignal): Promise<number> {
  const times: number[] = [];
  while (times.length < STATUS_TIMES) {
    const fromMs = performance.now();
    const args = [quorateCommand(), "status", "-c", config, "-o", "json"];
    await run(process.execPath, args, { timeout: STATUS_MAX_MS, signal });
    times.push(performance.now() - fromMs);
  }
  return rounded(quantile(times, 0.5) ?? 0, 0);
}

async function failovers(bench: Bench, cluster: LocalCluster, size: Size, each: number): Promise<Row["trials"]> {
  const { signal, log } = bench;
  await createTable(await leaderIn(cluster));
  const writer = new Writer({ targets: cluster.plan.nodes.map(addressOf), clients: CLIENTS });
  const trials: Row["trials"] = [];
  writer.start();
  try {
    while (trials.length < each) {
      const release = await size.applyLoad(addressOf(await leaderIn(cluster)), signal);
      await pause(WRITE_BEFORE_MS, signal);
      const failover = await failOver({ cluster, writer, fault: "postmaster", signal });
      release();
      const fromMs = performance.now();
      await cluster.untilStatus("the old leader to rejoin", RECOVERY_TIMEOUT_MS, hasRecovered);
      const rejoin_ms = rounded(performance.now() - fromMs, 0);
      trials.push({ outage_ms: failover.outage_ms, rejoin_ms });
      const { detect_ms, recruit_ms, promote_ms, establish_ms } = failover.phases;
      log(
        `${size.name} ${trials.length}/${each}: ${failover.outage_ms} ms (detection ${detect_ms}, recruitment ` +
          `${recruit_ms}, promotion ${promote_ms}, first write ${establish_ms}); the old leader rejoined after ` +
          `${rejoin_ms} ms`,
      );
    }
    await writer.stop();
  } finally {
    await writer.abort();
  }
  return trials;
}

/** Each sidecar shuts its PostgreSQL server down cleanly. */
async function stopSidecars(cluster: LocalCluster, signal: AbortSignal): Promise<void> {
  const sidecars = cluster.plan.nodes.flatMap(({ id }) => readEntry(cluster.pidOf(id) ?? 0) ?? []);
  for (const { id } of cluster.plan.nodes) cluster.expectDeath(id);
  for (const sidecar of sidecars) sendSignal(sidecar, "SIGINT");
  const allExited = () => (sidecars.some(isStillRunning) ? null : true);
  await until(allExited, { what: "the sidecars to exit", deadlineMs: STOP_MAX_MS, signal });
}

function describe({ size, what, outage_ms, rejoin_ms, cpu_percent, pss_mb, status_ms, plain }: Row): string {
  return (
    `${size} (${what}): write downtime ${outage_ms} ms, rejoin ${rejoin_ms} ms, idle sidecar ${cpu_percent} % and ` +
    `${pss_mb} MB, status ${status_ms} ms; standalone PostgreSQL: promotion ${plain.promote_ms} ms, crash recovery ` +
    `${plain.restart_ms} ms`
  );
}

function render({ sizes }: Result): string {
  return sizes.map(describe).join("\n");
}

await runBench({ only: DIMENSIONS.join(","), trials: "3", seconds: "20", logs: "" }, measure, render);
