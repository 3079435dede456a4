import { execFile, spawn } from "node:child_process";
import { rm } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect, disconnect } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { HOST } from "../src/local_cluster/plan.js";
import { pause } from "../src/local_cluster/waiting.js";
import { fetchClusterStatus } from "../test/cluster/harness/cluster_status.js";
import type { Bench } from "./bench.js";
import type { StallingDisks } from "./stalling_disk.js";

/** Background load and storage stalls for a cluster in which no node has failed. */

const run = promisify(execFile);

export const DISTURBANCES = [
  "none",
  "dump",
  "load",
  "busy",
  "storage-leader",
  "storage-follower",
  "storage-all",
] as const;
export type Disturbance = (typeof DISTURBANCES)[number];

/** Batch size, small enough for one query to meet its timeout on a slow machine. */
const LOAD_MB = 10;
const BUSY_PER_CORE = 10;
const STALL_S = 1;
const BETWEEN_STALLS_MS = 8_000;

export interface DisturbanceContext {
  readonly bench: Bench;
  readonly cluster: LocalCluster;
  /** Null if the data directories are on the machine's own disk. */
  readonly disks: StallingDisks | null;
  /** The size of the table that is loaded or dumped. */
  readonly megabytes: number;
}

/** Runs the disturbance until `stopSignal` aborts. */
export async function disturb(kind: Disturbance, context: DisturbanceContext, stopSignal: AbortSignal): Promise<void> {
  if (kind === "none") return;
  if (kind === "busy") return saturateCpus(stopSignal);
  while (!stopSignal.aborted) {
    if (kind === "dump") await dump(context, stopSignal);
    else if (kind === "load") await loadTable(context, "bench_load", context.megabytes, stopSignal);
    else await stall(kind, context, stopSignal);
  }
}

/** Recreates the table and fills it with poorly compressible rows. The caller retries after a failover. */
export async function loadTable(
  { bench, cluster }: Pick<DisturbanceContext, "bench" | "cluster">,
  table: string,
  megabytes: number,
  stopSignal: AbortSignal,
): Promise<void> {
  const leader = await currentLeader(cluster);
  const client = leader && (await connect({ host: HOST, port: leader.pgPort }).catch(() => undefined));
  if (client === undefined) return sleep(1000, stopSignal);
  try {
    await client.query(`drop table if exists public.${table}`);
    await client.query(`create table public.${table} (n int, filler text)`);
    const text = `insert into public.${table}
      select i, (select string_agg(md5(random()::text || part), '') from generate_series(1, 31) part)
        from generate_series(1, ${LOAD_MB * 1000}) i`;
    for (let done = 0; done < megabytes && !stopSignal.aborted; done += LOAD_MB) await client.query(text);
    bench.log(`loaded table ${table}`);
  } catch (error) {
    bench.log(`could not load table ${table}: ${(error as Error).message}`);
    await sleep(1000, stopSignal);
  } finally {
    disconnect(client);
  }
}

/** Dumps the leader's database to the disk that holds the cluster. */
async function dump({ bench, cluster }: DisturbanceContext, stopSignal: AbortSignal): Promise<void> {
  const leader = await currentLeader(cluster);
  if (leader === undefined) return sleep(1000, stopSignal);
  const file = join(bench.home.dir, "nightly.dump");
  const to = ["-h", HOST, "-p", String(leader.pgPort), "-U", "postgres", "-f", file, "postgres"];
  try {
    await run(join(bench.binaries.binDir, "pg_dump"), to, { signal: stopSignal });
    bench.log("pg_dump completed");
  } catch (error) {
    if (!stopSignal.aborted) bench.log(`pg_dump failed: ${(error as Error).message}`);
  } finally {
    await rm(file, { force: true });
  }
}

/** Each process gets its own session, because some kernels divide CPU time equally among sessions. */
async function saturateCpus(stopSignal: AbortSignal): Promise<void> {
  const all = Array.from({ length: BUSY_PER_CORE * availableParallelism() }, () =>
    spawn("sh", ["-c", "while :; do :; done"], { detached: true, stdio: "ignore" }),
  );
  await sleep(2 ** 31 - 1, stopSignal);
  for (const child of all) child.kill("SIGKILL");
}

async function stall(
  kind: Disturbance,
  { cluster, disks }: DisturbanceContext,
  stopSignal: AbortSignal,
): Promise<void> {
  const leader = await currentLeader(cluster);
  const followers = cluster.plan.nodes.filter((node) => node !== leader);
  const chosen = { "storage-leader": [leader], "storage-follower": followers.slice(0, 1) }[kind as string];
  const paths = (chosen ?? cluster.plan.nodes).flatMap((node) => node?.dataDir ?? []);
  await disks?.stall(paths, STALL_S);
  await sleep(BETWEEN_STALLS_MS, stopSignal);
}

async function currentLeader({ plan }: LocalCluster): Promise<LocalCluster["plan"]["nodes"][number] | undefined> {
  const status = await fetchClusterStatus(plan);
  return plan.nodes.find(({ id }) => id === status?.leader);
}

/** Sleeps, and returns early when the disturbance ends. */
function sleep(ms: number, stopSignal: AbortSignal): Promise<void> {
  return pause(ms, stopSignal).catch(() => undefined);
}
