/**
 * Measures the write downtime of `quorate upgrade` for clients of PgBouncer, and that of a single server with the same
 * data: a fast shutdown, `pg_upgrade --link` and a start.
 */
import { cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import type { UpgradeJson } from "../src/features/upgrade/schema.js";
import { destroyLocalCluster } from "../src/local_cluster/cleanup.js";
import { connect, disconnect } from "../src/local_cluster/client.js";
import type { LocalCluster } from "../src/local_cluster/cluster.js";
import { createClusterDir } from "../src/local_cluster/cluster_dir.js";
import { freePorts } from "../src/local_cluster/free_ports.js";
import { findBinary } from "../src/local_cluster/pgbouncer.js";
import { HOST, type NodePlan } from "../src/local_cluster/plan.js";
import { logFile, quorateCommand } from "../src/local_cluster/sidecars.js";
import { readAllNodes } from "../src/local_cluster/verify.js";
import { pause } from "../src/local_cluster/waiting.js";
import { chooseOsUser, chownToUser } from "../src/platform/process/os_user.js";
import { programOutput } from "../src/platform/process/run_program.js";
import type { Binaries } from "../src/postgres/binaries/binaries.js";
import { readControlData } from "../src/postgres/data_directory/control_data.js";
import { fence } from "../src/postgres/server/fence.js";
import { PersistentClients } from "../test/cluster/harness/persistent_clients.js";
import { killChild, prepareBouncer, runBouncer, runPooler } from "../test/cluster/harness/pgbouncer.js";
import { type Bench, chooseBinaries, describeMachine, leaderIn, runBench, startCluster } from "./bench.js";
import { choicesFlag, flag, integerFlag, UsageError } from "./options.js";
import { rounded } from "./statistics.js";

const SIZES = {
  "0.5gb": { pages: 2 ** 16, tables: 0 },
  "5gb": { pages: 10 * 2 ** 16, tables: 0 },
  tables: { pages: 0, tables: 10_000 },
};
type Size = keyof typeof SIZES;

const CLIENTS = 4;
const PAUSE_MS = 20;
const WARM_UP_MS = 2_000;
const user = await chooseOsUser({});

function run({ binDir }: Binaries, name: string, args: readonly string[], more: { input?: string; cwd?: string } = {}) {
  const env = { PATH: process.env.PATH, PGUSER: "postgres" };
  return programOutput(join(binDir, name), args, { user, cwd: "/", env, ...more });
}

/** One row per page gives large files with little WAL. */
function fill({ binaries }: Bench, { pgPort }: NodePlan, size: Size) {
  const input = `
    create table demo_ledger (n bigint primary key);
    set synchronous_commit = off;
    create table filler (id int primary key, body text) with (fillfactor = 10, autovacuum_enabled = off);
    select format('insert into filler select i, repeat(md5(i::text), 16) from generate_series(%s, %1$s + 8191) i', n)
      from generate_series(1, ${SIZES[size].pages}, 8192) n \\gexec
    select format('create table t%s (id int primary key, n int); insert into t%1$s values (1)', i)
      from generate_series(1, ${SIZES[size].tables}) i \\gexec
    checkpoint;`;
  return run(binaries, "psql", ["-h", HOST, "-p", String(pgPort), "-Xq", "-v", "ON_ERROR_STOP=1"], { input });
}

async function plainDowntimeMs({ binaries, home }: Bench, next: Binaries, leader: NodePlan): Promise<number> {
  const cwd = join(home.dir, "plain");
  const [from, to] = [join(cwd, "old"), join(cwd, "new")];
  await mkdir(cwd);
  await chownToUser(user, cwd);
  const start = (of: Binaries, dir: string) =>
    run(of, "pg_ctl", ["-D", dir, "-l", `${dir}.log`, "-t", "600", "-o", `-k ${cwd} -h ''`, "start"]);
  try {
    const socket = join(leader.dataDir, "state", "socket");
    await run(binaries, "pg_basebackup", [
      "-h",
      socket,
      "-p",
      String(leader.pgPort),
      "-c",
      "fast",
      "--no-manifest",
      "-D",
      from,
    ]);
    await rm(join(from, "standby.signal"), { force: true });
    await writeFile(join(from, "postgresql.auto.conf"), "max_locks_per_transaction = 1024\n");
    await writeFile(join(from, "pg_hba.conf"), "local all all trust\n");
    const segmentMb = (await readControlData(from)).walSegmentBytes / 2 ** 20;
    await run(next, "initdb", ["-k", "-U", "postgres", `--wal-segsize=${segmentMb}`, "-D", to]);
    await start(binaries, from);
    // design/upgrade.md#column-versions
    const input = "update pg_attribute set attoptions = null where attoptions::text ~ 'pg_attver'; checkpoint";
    await run(binaries, "psql", ["-h", cwd, "-X"], { input });
    const startedMs = performance.now();
    await run(binaries, "pg_ctl", ["-D", from, "stop"]);
    const jobs = String(availableParallelism());
    await run(next, "pg_upgrade", ["--link", "-j", jobs, "-b", binaries.binDir, "-d", from, "-D", to], { cwd });
    await start(next, to);
    return performance.now() - startedMs;
  } finally {
    for (const dataDir of [from, to]) await fence({ dataDir });
    await programOutput("rm", ["-rf", cwd]);
  }
}

/** The clients never reconnect, so any error fails the benchmark. */
async function underLoad<T>({ signal }: Bench, port: number, work: () => Promise<T>) {
  const acks: { readonly n: number; readonly atMs: number }[] = [];
  const target = { host: HOST, port, queryTimeoutMs: 600_000 };
  const clients = await Promise.all(Array.from({ length: CLIENTS }, () => connect(target, 60_000)));
  const inserts = clients.map((client) => async (n: number) => {
    await client.query(`insert into demo_ledger values (${n})`);
    acks.push({ n, atMs: Date.now() });
  });
  const load = new PersistentClients(inserts, PAUSE_MS);
  try {
    const result = await pause(WARM_UP_MS, signal).then(work);
    const errors = await load.end();
    if (errors.length > 0) throw new Error(`clients of PgBouncer saw errors: ${errors.join("; ")}`);
    return { result, acks };
  } finally {
    // After a failure, this also stops the clients that PgBouncer still holds.
    for (const client of clients) disconnect(client);
  }
}

async function upgradeBehindPooler(bench: Bench, cluster: LocalCluster, next: Binaries) {
  const { home, signal } = bench;
  const binary = findBinary("pgbouncer");
  if (binary === null) throw new UsageError("PgBouncer is not installed");
  const [port = 0] = await freePorts(1);
  const bouncer = { binary, directory: join(home.dir, "bouncer"), port, user };
  await prepareBouncer(bouncer, "query_wait_timeout = 600\n");
  const children = [runPooler(bouncer, home.config, ["--hold", "300s"]), runBouncer(bouncer)];
  try {
    await pause(WARM_UP_MS, signal);
    const args = ["upgrade", "--to", String(next.major), "--yes", "--without-backup", "-o", "json", "-c", home.config];
    const command = () => programOutput(process.execPath, [quorateCommand(), ...args], { signal });
    const { result, acks } = await underLoad(bench, port, command);
    const nodes = await readAllNodes(cluster.plan.nodes, (await leaderIn(cluster)).id, signal);
    const present = nodes.map(({ rows }) => new Set(rows));
    const gaps = acks.map(({ atMs }, i) => ({ atMs, ms: atMs - (acks[i - 1]?.atMs ?? atMs) }));
    const longest = gaps.reduce((a, b) => (b.ms > a.ms ? b : a));
    return {
      downtime_s: rounded(longest.ms / 1000, 1),
      estimate_s: rounded(((JSON.parse(result) as UpgradeJson).plan?.estimated_downtime_ms ?? 0) / 1000, 1),
      all_streaming_s: rounded(((await lastStreamingMs(bench, cluster)) - longest.atMs) / 1000, 1),
      lost_rows: acks.filter(({ n }) => !present.every((rows) => rows.has(n))).length,
    };
  } finally {
    for (const child of children) await killChild(child);
  }
}

/** When the last follower began to stream. */
async function lastStreamingMs({ home }: Bench, { plan }: LocalCluster): Promise<number> {
  const logs = await Promise.all(plan.nodes.map(({ id }) => readFile(logFile(home, id), "utf8")));
  const lines = logs.flatMap((log) => log.split("\n")).filter((line) => line.includes('"mark":"streaming"'));
  return Math.max(...lines.map((line) => new Date(JSON.parse(line).time).getTime()));
}

async function measureRound(outer: Bench, next: Binaries, size: Size) {
  const bench = { ...outer, home: await createClusterDir(undefined) };
  try {
    const cluster = await startCluster(bench, { upgradeBinDir: next.binDir });
    await fill(bench, await leaderIn(cluster), size);
    const plain_s = rounded((await plainDowntimeMs(bench, next, await leaderIn(cluster))) / 1000, 1);
    return { size, ...(await upgradeBehindPooler(bench, cluster, next)), plain_s };
  } finally {
    const logs = flag(bench.flags, "logs");
    if (logs !== "") await cp(bench.home.logs, join(logs, size), { recursive: true });
    for (const left of await destroyLocalCluster(bench.home)) bench.log(`could not clean up: ${left}`);
  }
}

type Round = Awaited<ReturnType<typeof measureRound>>;

function describe({ size, downtime_s, estimate_s, all_streaming_s, lost_rows, plain_s }: Round): string {
  return (
    `${size}: write downtime ${downtime_s} s (estimated ${estimate_s} s), all standbys streamed ${all_streaming_s} s ` +
    `after it, ${lost_rows} rows lost; pg_upgrade --link on one server ${plain_s} s`
  );
}

async function measure(bench: Bench) {
  const next = await chooseBinaries(flag(bench.flags, "to"));
  const rounds: Round[] = [];
  for (const size of choicesFlag(bench.flags, "only", Object.keys(SIZES) as Size[]))
    for (let left = integerFlag(bench.flags, "rounds", 1); left > 0; left--) {
      const round = await measureRound(bench, next, size);
      bench.log(describe(round));
      rounds.push(round);
    }
  return { machine: describeMachine(bench.binaries), to: next.version, rounds };
}

const DEFAULTS = { to: "18", only: Object.keys(SIZES).join(), rounds: "3", logs: "" };
await runBench(DEFAULTS, measure, ({ rounds }) => rounds.map(describe).join("\n"));
