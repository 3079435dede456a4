/** A cluster on small volumes and with few connection slots. */
import { appendFile, readFile, writeFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { Client } from "pg";
import { expect, onTestFinished, type TestContext, test } from "vitest";
import { parseLsn } from "../../../src/core/wal/lsn.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { MB } from "../../../src/platform/format.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { untilHint } from "../harness/hints.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { canMountDisks, SmallDisk } from "../harness/small_disk.js";
import { waitFor } from "../harness/waiting.js";

const WAL_BYTES = BigInt(5 * 1024 * MB);

async function start(context: TestContext, settings = {}) {
  context.skip(!canMountDisks(), "cannot mount file systems");
  const created = await TestCluster.create(3, {
    walSegment: "16MB",
    detect: "5s",
    settings: { max_connections: 20, ...settings },
  });
  // Users have the default.
  const { config } = created.home;
  await writeFile(config, (await readFile(config, "utf8")).replace(/^ *max_wal_size: .*\n/m, ""));
  expect(await readFile(config, "utf8")).not.toContain("max_wal_size");
  const disks = new Map(created.ids.map((id) => [id, new SmallDisk(created.node(id).dataDir, 1024)]));
  const cluster = await dedicatedCluster(context, created);
  onTestFinished(async () => {
    await cluster.killNodes(cluster.ids);
    for (const disk of disks.values()) disk.unmount();
  });
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  const query = (sql: string) => cluster.queryValue(leader, sql);
  await query("create role app login password 'app'; create table t(n int); grant all on t to app");
  const connect = async (database = "postgres") => {
    const client = new Client({
      host: HOST,
      port: cluster.node(leader).pgPort,
      user: "app",
      password: "app",
      database,
    });
    await client.connect();
    return client;
  };
  /** Logs in each time, so that a lack of connection slots fails too. */
  const write = async (sql: string, database?: string) => {
    const client = await connect(database);
    await client.query(sql).finally(() => client.end());
  };
  return { cluster, disks, leader, term, query, connect, write };
}

test("writes 5 GB of WAL on 1 GiB volumes with one standby absent, which then rejoins", {
  timeout: 1_200_000,
}, async (context) => {
  const { cluster, leader, term, query, write } = await start(context);
  const [absent = "", present = ""] = cluster.others(leader);
  await query("create table bulk(v text); alter table bulk alter v set storage plain; grant all on bulk to app");
  await cluster.killNode(absent);
  const clones = cluster.logEvents(present, "swapped").length;
  const position = async () => parseLsn((await query("select pg_current_wal_lsn()")) ?? "");
  const end = (await position()) + WAL_BYTES;
  // A commit waits for the standby. Within one transaction, nothing keeps it from falling behind.
  await write("select count(pg_logical_emit_message(true, '', repeat('x', 8000))) from generate_series(1, 130000)");
  let rows = 0;
  for (; (await position()) < end; rows++)
    await write(
      `truncate bulk; insert into bulk select repeat('x', 8000) from generate_series(1, 2000); insert into t values (1)`,
    );
  cluster.start(absent);
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  expect(cluster.logEvents(present, "swapped")).toHaveLength(clones);
  for (const id of cluster.ids)
    await expect.poll(() => cluster.queryValue(id, "select count(*) from t"), { timeout: HEAL_MS }).toBe(String(rows));
});

test("releases retained WAL when other files fill every disk, and retains it again afterwards", async (context) => {
  const { cluster, disks, leader, term, query, write } = await start(context);
  const writeSegments = async (count: number) => {
    for (let i = 0; i < count; i++) {
      await write("insert into t values (1)");
      await query("select pg_switch_wal()");
      await delay(300);
    }
  };
  const limitMb = async () =>
    Number(await query("select setting from pg_settings where name = 'max_slot_wal_keep_size'"));
  await cluster.killNode(cluster.others(leader)[0] ?? "");
  await writeSegments(14);
  for (const disk of disks.values()) disk.shrink(80);
  await waitFor("WAL to be released", HEAL_MS, async () => {
    const retained = await query(
      "select count(*) from pg_ls_waldir() where name <= pg_walfile_name(pg_current_wal_lsn()) and size > 1e6",
    );
    return Number(retained) < 10;
  });
  await writeSegments(30);
  expect(await cluster.status()).toMatchObject({ leader, term });
  expect(await limitMb()).toBeLessThan(200);
  for (const disk of disks.values()) disk.grow();
  await waitFor("the limit to rise", HEAL_MS, async () => (await limitMb()) > 200);

  await appendFile(`${await query("show data_directory")}/postgresql.auto.conf`, "max_slot_wal_keep_size = -1\n");
  await query("select pg_reload_conf()");
  const overrides = "select count(*) from pg_file_settings where name = 'max_slot_wal_keep_size' and setting = '-1'";
  await waitFor(
    "the override to be reverted",
    HEAL_MS,
    async () => (await query(overrides)) === "0" && (await limitMb()) > 200,
  );
});

test("releases an absent member's WAL first, and a consumer's only when the disk is about to be full", async (context) => {
  const { cluster, disks, leader, term, query, write } = await start(context, { wal_level: "logical" });
  const writeSegments = async (count: number) => {
    for (let i = 0; i < count; i++) {
      await write("insert into t values (1)");
      await query("select pg_switch_wal()");
    }
  };
  const slots = (condition: string) => query(`select count(*) from pg_replication_slots where ${condition}`);
  const intact = () => slots("slot_type = 'logical' and wal_status in ('reserved', 'extended')");
  const older = () => slots("restart_lsn < (select restart_lsn from pg_replication_slots where slot_name = 'cdc')");
  await cluster.killNode(cluster.others(leader)[0] ?? "");
  await writeSegments(2);
  // A migration's slot has the same prefix as a member's.
  for (const name of ["cdc", "quorate_move_1"])
    await query(`select pg_create_logical_replication_slot('${name}', 'pgoutput')`);
  for (let i = 0; i < 10; i++) await writeSegments(3).then(() => delay(700));
  await untilHint(cluster, "slot_disk_space_low", leader);
  // The write rate of the last seconds must be zero.
  await delay(6_000);
  expect(await older()).toBe("1");

  disks.get(leader)?.shrink(160);
  await expect.poll(older, { timeout: HEAL_MS }).toBe("0");
  await query("checkpoint");
  expect(await intact()).toBe("2");

  disks.get(leader)?.shrink(50);
  await expect.poll(() => slots("slot_type = 'logical' and wal_status = 'lost'"), { timeout: HEAL_MS }).toBe("2");
  await expect.poll(() => disks.get(leader)?.freeMb, { timeout: HEAL_MS }).toBeGreaterThan(100);
  await writeSegments(5);
  expect(await cluster.status()).toMatchObject({ leader, term });
});

test("an abandoned slot makes no write fail on 1 GiB volumes", { timeout: 600_000 }, async (context) => {
  const { cluster, leader, term, query, write } = await start(context);
  await query("select pg_create_physical_replication_slot('abandoned', true)");
  await cluster.killNode(cluster.others(leader)[0] ?? "");
  for (let i = 0; i < 100; i++)
    await write("select count(pg_logical_emit_message(true, '', repeat('x', 8000))) from generate_series(1, 2000)");
  expect(await query("select wal_status from pg_replication_slots where slot_name = 'abandoned'")).toBe("lost");
  expect(await cluster.status()).toMatchObject({ leader, term });
});
