import { execFile, spawn } from "node:child_process";
import { rm } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect, hangUp } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { askCluster } from "../src/local_cluster/cluster_status.js";
import { HOST } from "../src/local_cluster/plan.js";
import { pause } from "../src/local_cluster/waiting.js";
import type { Bench } from "./bench.js";
import type { StallingDisks } from "./stalling_disk.js";

/** What troubles a cluster in which nothing is broken. */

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

/** So much is written at once: one query takes less than its deadline also on a slow machine. */
const LOAD_MB = 10;
const BUSY_PER_CORE = 10;
const STALL_S = 1;
const BETWEEN_STALLS_MS = 8_000;

export interface Scene {
  readonly bench: Bench;
  readonly cluster: LocalCluster;
  /** Null: the data directories are on the disk of this machine. */
  readonly disks: StallingDisks | null;
  /** The size of what is loaded and dumped. */
  readonly megabytes: number;
}

/** Troubles the cluster until `over` aborts, and then resolves. */
export async function disturb(kind: Disturbance, scene: Scene, over: AbortSignal): Promise<void> {
  if (kind === "none") return;
  if (kind === "busy") return keepBusy(over);
  while (!over.aborted) {
    if (kind === "dump") await dump(scene, over);
    else if (kind === "load") await load(scene, "bench_load", scene.megabytes, over);
    else await stall(kind, scene, over);
  }
}

/** Makes the table anew, with rows that compress badly. After a failover it begins again. */
export async function load(
  { bench, cluster }: Pick<Scene, "bench" | "cluster">,
  table: string,
  megabytes: number,
  over: AbortSignal,
): Promise<void> {
  const leader = await leaderNow(cluster);
  const client = leader && (await connect({ host: HOST, port: leader.pgPort }).catch(() => undefined));
  if (client === undefined) return breathe(1000, over);
  try {
    await client.query(`drop table if exists public.${table}`);
    await client.query(`create table public.${table} (n int, filler text)`);
    const text = `insert into public.${table}
      select i, (select string_agg(md5(random()::text || part), '') from generate_series(1, 31) part)
        from generate_series(1, ${LOAD_MB * 1000}) i`;
    for (let done = 0; done < megabytes && !over.aborted; done += LOAD_MB) await client.query(text);
    bench.say(`${table} is loaded`);
  } catch (error) {
    bench.say(`${table} was not loaded: ${(error as Error).message}`);
    await breathe(1000, over);
  } finally {
    hangUp(client);
  }
}

/** Dumps the database of the leader to the disk on which the cluster lies. */
async function dump({ bench, cluster }: Scene, over: AbortSignal): Promise<void> {
  const leader = await leaderNow(cluster);
  if (leader === undefined) return breathe(1000, over);
  const file = join(bench.home.dir, "nightly.dump");
  const to = ["-h", HOST, "-p", String(leader.pgPort), "-U", "postgres", "-f", file, "postgres"];
  try {
    await run(join(bench.binaries.binDir, "pg_dump"), to, { signal: over });
    bench.say("a dump is complete");
  } catch (error) {
    if (!over.aborted) bench.say(`a dump failed: ${(error as Error).message}`);
  } finally {
    await rm(file, { force: true });
  }
}

/** The processes are in sessions of their own, since some kernels give each session the same share of a core. */
async function keepBusy(over: AbortSignal): Promise<void> {
  const all = Array.from({ length: BUSY_PER_CORE * availableParallelism() }, () =>
    spawn("sh", ["-c", "while :; do :; done"], { detached: true, stdio: "ignore" }),
  );
  await breathe(2 ** 31 - 1, over);
  for (const child of all) child.kill("SIGKILL");
}

async function stall(kind: Disturbance, { cluster, disks }: Scene, over: AbortSignal): Promise<void> {
  const leader = await leaderNow(cluster);
  const followers = cluster.plan.nodes.filter((node) => node !== leader);
  const chosen = { "storage-leader": [leader], "storage-follower": followers.slice(0, 1) }[kind as string];
  const paths = (chosen ?? cluster.plan.nodes).flatMap((node) => node?.dataDir ?? []);
  await disks?.stall(paths, STALL_S);
  await breathe(BETWEEN_STALLS_MS, over);
}

async function leaderNow({ plan }: LocalCluster): Promise<LocalCluster["plan"]["nodes"][number] | undefined> {
  const status = await askCluster(plan);
  return plan.nodes.find(({ id }) => id === status?.leader);
}

/** A pause that the end of the disturbance cuts short. */
function breathe(ms: number, over: AbortSignal): Promise<void> {
  return pause(ms, over).catch(() => undefined);
}
