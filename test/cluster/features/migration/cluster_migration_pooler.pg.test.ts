import { spawn } from "node:child_process";
import { once } from "node:events";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST, LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { quorateCommand } from "../../../../src/local_cluster/sidecars.js";
import { firstSkip } from "../../../support/runner/skip.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster, sharedCluster } from "../../harness/scenarios.js";
import { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";
import { Bouncer, installOtherConfig, NEEDS_PGBOUNCER } from "../pooler/harness/bouncer.js";
import { PooledClients } from "../pooler/harness/pooled_clients.js";
import { pauseCutoverAt } from "./harness/paused_cutover.js";
import { NEEDS_DUMP, untilProblem } from "./harness/running_migration.js";

const SETTINGS = { ...LOW_MEMORY_SETTINGS, wal_level: "logical" };
/** Leaves CPU time to the apply worker and the commands. */
const WRITE_PAUSE_MS = 100;

async function query(port: number, sql: string, database = "shop"): Promise<unknown> {
  const client = await connect({ host: HOST, port, database }, LONG_CONNECT_TIMEOUT_MS);
  const { rows } = await client.query<[unknown]>({ text: sql, rowMode: "array" }).finally(() => disconnect(client));
  return rows[0]?.[0];
}

const leaderPort = async (cluster: TestCluster) => cluster.node((await cluster.untilHealthy()).leader).pgPort;

/**
 * Kills `move back` after its decision but before it opens the source. A table lock holds the command at that point.
 */
async function killRollbackAfterDecision(
  source: StandaloneServer,
  { home }: TestCluster,
  targetPort: number,
): Promise<void> {
  const lock = await connect({ host: HOST, port: source.port, database: "quorate_move" }, LONG_CONNECT_TIMEOUT_MS);
  // A transaction with a lock in this mode does not write, so no slot waits for it.
  await lock.query("begin; lock table quorate_move.door in share mode");
  const args = [quorateCommand(), "migrate", "back", "--deadline", "10s", "-c", home.config];
  const command = spawn(process.execPath, args, { stdio: "ignore" });
  const writeBlockState = () => query(targetPort, "select state from quorate_move.door", "quorate_move");
  await waitFor(
    "the target to switch to replicating from the source",
    HEAL_MS,
    async () => (await writeBlockState()) === "follows",
  );
  const ended = once(command, "exit");
  command.kill("SIGKILL");
  await ended;
  await lock.query("select pg_terminate_backend(pid, 10000) from pg_locks where not granted");
  disconnect(lock);
}

describe("clients of a PgBouncer managed by quorate pooler", firstSkip(NEEDS_PGBOUNCER, NEEDS_DUMP), () => {
  const shared = sharedCluster({ settings: SETTINGS, cluster: "next" });

  async function startMigration(context: Parameters<typeof dedicatedCluster>[0]) {
    const [source, target] = [
      await dedicatedCluster(context, await TestCluster.create(2, { settings: SETTINGS })),
      shared(),
    ];
    source.startAll();
    const port = await leaderPort(source);
    await query(port, "create database shop", "postgres");
    await query(port, "create table held (n int primary key)");
    const runMigration = async (...args: readonly string[]) => {
      const { code, stderr } = await quorate(["migrate", ...args, "-c", target.home.config], HEAL_MS);
      return code === 0 ? "" : `${code} ${stderr}`;
    };
    onTestFinished(async () => {
      for (const end of ["cancel", "end"]) await runMigration(end);
      await query(await leaderPort(target), "drop database if exists shop with (force)", "postgres");
    });
    const bouncer = await Bouncer.start(source, "60s", ["--target-config", await installOtherConfig(target)]);
    expect(await runMigration("start", `postgresql://postgres@${HOST}:${port}/`)).toBe("");
    expect(await runMigration("status", "--wait")).toBe("");
    await untilProblem(source, "move_under_way");
    return { source, target, bouncer, runMigration };
  }

  test("see no error during a migration between Quorate clusters and its rollback", async (context) => {
    const { source, target, bouncer, runMigration } = await startMigration(context);
    const clients = await Promise.all(Array.from({ length: 8 }, () => bouncer.client("shop")));
    const writers = new PooledClients(clients, WRITE_PAUSE_MS);
    await writers.waitForProgress();

    const [slow, probeClient] = [await bouncer.client("shop"), await bouncer.client("shop")];
    await slow.query("begin; select 1");
    // The pooler has half of the deadline to report the transaction.
    const refused = await runMigration("switch", "--deadline", "8s");
    expect(errorCode({ stderr: refused })).toBe("pooler_transaction_open");
    expect(refused, refused).toMatch(/app1.*postgres.*127\.0\.0\.1:\d+/);
    await slow.query("insert into held values (0); commit");
    await writers.waitForProgress();

    await (await pauseCutoverAt(target, "shut")).kill();
    const writeBlockState = () =>
      leaderPort(source).then((port) => query(port, "select state from quorate_move.door", "quorate_move"));
    await waitFor("the source to accept writes again", HEAL_MS, async () => (await writeBlockState()) === "open");
    await writers.waitForProgress();

    // --force terminates the open transaction. All other clients only wait.
    await slow.query("begin; select 1");
    expect(await runMigration("switch", "--deadline", "2s", "--force")).toBe("");
    await expect(slow.query("commit")).rejects.toThrow();
    expect(await runMigration("back")).toBe("");
    await writers.waitForProgress();

    for (const [args, cluster] of [
      ["switch", target],
      ["back", source],
      ["switch", target],
      ["end", target],
    ] as const) {
      expect(await runMigration(args)).toBe("");
      await writers.waitForProgress();
      const port = await probeClient.query<{ port: number }>("select inet_server_port() as port");
      expect([args, port.rows[0]?.port]).toEqual([args, await leaderPort(cluster)]);
    }
    expect(await writers.end()).toEqual([]);
    await untilProblem(source, "moved_away");
    const sql = `select count(*) from held where n = any('{${writers.acked.join(",")}}')`;
    expect(Number(await query(await leaderPort(target), sql))).toBe(writers.acked.length);
  });

  test("see no error during a migration from a standalone server and its rollback", async () => {
    const target = shared();
    const source = await StandaloneServer.start(target.home.dir);
    await source.query("create database shop");
    await source.query("create table held (n int primary key)", "shop");
    const runMigration = async (...args: readonly string[]) => {
      const { code, stderr } = await quorate(["migrate", ...args, "-c", target.home.config], HEAL_MS);
      return code === 0 ? "" : `${code} ${stderr}`;
    };
    onTestFinished(async () => {
      for (const end of ["cancel", "end"]) await runMigration(end);
      await query(await leaderPort(target), "drop database if exists shop with (force)", "postgres");
    });
    const bouncer = await Bouncer.start(target, "60s", ["--from", `${HOST}:${source.port}`]);
    const clients = await Promise.all(Array.from({ length: 8 }, () => bouncer.client("shop")));
    const writers = new PooledClients(clients, WRITE_PAUSE_MS);
    await writers.waitForProgress();
    expect(await runMigration("start", source.uri)).toBe("");
    expect(await runMigration("status", "--wait")).toBe("");
    const probeClient = await bouncer.client("shop");
    expect(await runMigration("switch")).toBe("");
    await killRollbackAfterDecision(source, target, await leaderPort(target));
    const pauseRequests = async () =>
      query(await leaderPort(target), "select count(attempt)::int from quorate_move.clients", "quorate_move");
    expect(await pauseRequests()).toBe(1);
    expect(await runMigration("back")).toBe("");
    // The request of the killed command would pause the clients until it expires.
    expect(await pauseRequests()).toBe(0);
    await writers.waitForProgress();
    for (const args of ["switch", "back", "switch", "end"]) {
      expect(await runMigration(args)).toBe("");
      await writers.waitForProgress();
      const { rows } = await probeClient.query<{ port: number }>("select inet_server_port() as port");
      expect([args, rows[0]?.port]).toEqual([args, args === "back" ? source.port : await leaderPort(target)]);
    }
    expect(await writers.end()).toEqual([]);
    const sql = `select count(*) from held where n = any('{${writers.acked.join(",")}}')`;
    expect(Number(await query(await leaderPort(target), sql))).toBe(writers.acked.length);
  });
});
