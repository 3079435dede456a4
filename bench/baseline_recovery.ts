import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../src/core/failure.js";
import { type ConnectTarget, connect, disconnect } from "../src/local_cluster/client.js";
import { HOST, type NodePlan } from "../src/local_cluster/plan.js";
import { sendSignal } from "../src/local_cluster/proc_files.js";
import { listPostgres } from "../src/local_cluster/processes.js";
import { until } from "../src/local_cluster/waiting.js";
import { chooseOsUser, chownToUser } from "../src/platform/process/os_user.js";
import { readPostmasterPid } from "../src/postgres/data_directory/postmaster_pid.js";
import { stopFast } from "../src/postgres/server/fence.js";
import { startPostgres } from "./baseline_cluster.js";
import type { Bench } from "./bench.js";

/**
 * Measures how long PostgreSQL without Quorate takes to accept writes again, on the data of a stopped Quorate cluster.
 */

const DEADLINE_MS = 180_000;
const EVERY_MS = 10;

type Settings = Readonly<Record<string, string>>;
type BenchContext = Pick<Bench, "home" | "binaries" | "signal">;

/** Measures the time from killing the postmaster to the first write after a restart. */
export async function measureCrashRestart(
  context: BenchContext,
  node: NodePlan,
  settings: Settings,
  applyLoad: (address: ConnectTarget, signal: AbortSignal) => Promise<() => void>,
): Promise<number> {
  const dataDir = join(node.dataDir, "pgdata");
  const address = { host: HOST, port: node.pgPort };
  await rm(join(dataDir, "standby.signal"), { force: true });
  await start(context, node, settings);
  await write(context, address);
  const release = await applyLoad(address, context.signal);
  const pid = (await readPostmasterPid(dataDir))?.pid;
  const postmaster = listPostgres(dataDir).find((entry) => entry.pid === pid);
  if (postmaster === undefined) throw new Failure("demo_failed", `no postmaster is running in ${dataDir}`);
  const atMs = performance.now();
  sendSignal(postmaster, "SIGKILL");
  // A new postmaster refuses to start until all processes of the old one have exited. The dying postmaster loses its
  // command line before it exits, so check its PID as well.
  const allExited = () => (!existsSync(`/proc/${postmaster.pid}`) && listPostgres(dataDir).length === 0 ? true : null);
  await until(allExited, { ...waitOptions(context, "the processes of the killed server to exit"), everyMs: EVERY_MS });
  await start(context, node, settings);
  await write(context, address);
  const tookMs = performance.now() - atMs;
  release();
  await stopFast({ dataDir, deadlineMs: DEADLINE_MS });
  return tookMs;
}

/** Measures the time from a promotion request to the first write. */
export async function measurePromotion(context: BenchContext, node: NodePlan, settings: Settings): Promise<number> {
  const dataDir = join(node.dataDir, "pgdata");
  const signalFile = join(dataDir, "standby.signal");
  await writeFile(signalFile, "");
  await chownToUser(await chooseOsUser({}), signalFile);
  await start(context, node, { ...settings, primary_conninfo: "" });
  const address = { host: HOST, port: node.pgPort };
  const client = await until(
    () => connect(address).catch(() => null),
    waitOptions(context, "the standby to accept connections"),
  );
  const atMs = performance.now();
  await client.query("select pg_promote(false)").finally(() => disconnect(client));
  await write(context, address);
  const tookMs = performance.now() - atMs;
  await stopFast({ dataDir, deadlineMs: DEADLINE_MS });
  return tookMs;
}

async function start(context: BenchContext, node: NodePlan, settings: Settings): Promise<void> {
  const hba = join(context.home.dir, "plain_hba.conf");
  await writeFile(hba, `host all all ${HOST}/32 trust\n`, { mode: 0o644 });
  await startPostgres(context, await chooseOsUser({}), join(node.dataDir, "pgdata"), {
    ...settings,
    port: String(node.pgPort),
    listen_addresses: HOST,
    hba_file: hba,
    synchronous_standby_names: "",
    archive_mode: "off",
  });
}

/** Retries on new connections until a write is acknowledged. */
async function write(context: BenchContext, address: ConnectTarget): Promise<void> {
  const attempt = async () => {
    const client = await connect(address).catch(() => null);
    if (client === null) return null;
    const done = client.query(
      "create table if not exists public.plain_written as select now() as at; insert into public.plain_written values (now())",
    );
    return done
      .then(
        () => true,
        () => null,
      )
      .finally(() => disconnect(client));
  };
  await until(attempt, { ...waitOptions(context, "a write on the standalone server"), everyMs: EVERY_MS });
}

function waitOptions({ signal }: BenchContext, what: string) {
  return { what, deadlineMs: DEADLINE_MS, signal };
}
