import { readdir, readFile, readlink, rename, stat, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseDocument } from "yaml";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { firstSkip } from "../../../support/runner/skip.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { waitForValue } from "../../harness/waiting.js";
import { privateModulePath } from "../../server_harness/commit_guard.js";
import { Bouncer, NEEDS_PGBOUNCER } from "../pooler/harness/bouncer.js";
import { PooledClients } from "../pooler/harness/pooled_clients.js";
import {
  CONSENT,
  countEvents,
  expectRefused,
  expectUpgraded,
  expectWhole,
  majorOf,
  NEEDS_PAIR,
  oldCluster,
  PAIR,
  upgrade,
} from "./harness/upgrade.js";

async function command(cluster: TestCluster, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await quorate([...args, "-c", cluster.home.config]);
  expect(code, stderr).toBe(0);
  return stdout;
}

test("two data nodes and a witness upgrade under load, and no client of the pooler gets an error", {
  ...firstSkip(NEEDS_PAIR, NEEDS_PGBOUNCER),
}, async (context) => {
  const plan = { settings: { shared_preload_libraries: "pg_stat_statements" } };
  const cluster = await oldCluster(context, { plan, customize: withLastAsWitness });
  cluster.startAll();
  const before = await cluster.untilHealthy();
  await cluster.queryValue(before.leader, "create extension pg_stat_statements; create table held (n int primary key)");
  await command(cluster, "config", "set", "work_mem=7MB", "--yes");
  const path = (await cluster.queryValue(before.leader, "select pg_relation_filepath('held')")) ?? "";
  const inodes = () =>
    Promise.all(["n1", "n2"].map(async (id) => (await stat(join(cluster.node(id).dataDir, "pgdata", path))).ino));
  const [linked, clones] = [await inodes(), countEvents(cluster, "swapped")];
  const bouncer = await Bouncer.start(cluster, "110s");
  const clients = new PooledClients([await bouncer.client(), await bouncer.client()], 50);
  await clients.waitForProgress();

  // PostgreSQL 15 and 16 have the same version of the extension.
  const outdated = PAIR.next.major === 16 ? [] : [{ database: "postgres", name: "pg_stat_statements" }];
  expect(await expectUpgraded(cluster)).toMatchObject({ plan: { nodes: cluster.ids, outdated_extensions: outdated } });
  await clients.waitForProgress();
  expect(await clients.end()).toEqual([]);
  expect(await expectWhole(cluster)).toBe(PAIR.next.major);
  expect([await inodes(), countEvents(cluster, "swapped")]).toEqual([linked, clones]);
  expect(await upgrade(cluster)).toMatchObject({ code: 0, json: { outcome: "upgraded" } });

  const leader = await cluster.leader();
  await cluster.killNode(leader);
  const successor = await cluster.untilLeader([leader]);
  const value = (sql: string) => cluster.queryValue(successor, sql);
  expect(await value("select count(*) from held")).toBe(String(clients.acked.length));
  expect(await value("select count(*) from pg_stats where tablename = 'held'")).toBe("1");
  expect(await value("insert into held values (0); show work_mem")).toBe("7MB");
  expect(await command(cluster, "history", "-o", "json")).toMatch(new RegExp(`"term": *${before.term},`));
});

test("whatever can be known is refused while the cluster serves", NEEDS_PAIR, async (context) => {
  const cluster = await oldCluster(context, { nodes: 1, plan: { settings: { wal_level: "logical" } } });
  cluster.startAll();
  await cluster.untilHealthy();
  const sql = (text: string) => cluster.queryValue("n1", text);
  const started = await sql("select pg_postmaster_start_time()");
  await expectRefused(cluster, "upgrade_unsupported", CONSENT, 14);

  // pg_upgrade --check accepts this. Only the restore of the schema fails.
  await sql("create function pg_catalog.only_here() returns int return 1; create view broken as select only_here()");
  expect(await expectRefused(cluster, "pg_upgrade_failed")).toContain("only_here");
  await sql("drop function only_here cascade");

  if (PAIR.old.major < 17 && PAIR.next.major >= 17) {
    await command(cluster, "config", "set", "trace_recovery_messages=log", "--yes");
    expect(await expectRefused(cluster, "setting_refused")).toContain("trace_recovery_messages");
    await command(cluster, "config", "set", "--unset", "trace_recovery_messages", "--yes");
  }
  if (PAIR.old.major < 16) {
    await sql("create role tuned; alter role tuned set force_parallel_mode = off");
    expect(await expectRefused(cluster, "pg_upgrade_failed")).toContain("force_parallel_mode");
    await sql("drop role tuned");
  }

  await sql("select pg_create_logical_replication_slot('consumer', 'pgoutput')");
  expect(await upgrade(cluster, ["--dry-run"])).toMatchObject({
    code: 0,
    json: {
      outcome: "rehearsed",
      needs: ["--without-backup", "--drop-slots"],
      plan: { lost_slots: ["slot consumer"] },
    },
  });
  await expectRefused(cluster, "no_recent_backup", ["--yes", "--drop-slots"]);
  await expectRefused(cluster, "slots_would_be_lost");
  expect(await sql("select pg_postmaster_start_time()")).toBe(started);

  await expectUpgraded(cluster, [...CONSENT, "--drop-slots"]);
  expect(await expectWhole(cluster)).toBe(PAIR.next.major);
});

test("with TLS, the commit guard, a separate WAL disk and observers", NEEDS_PAIR, async (context) => {
  await privateModulePath();
  const installGuard = async (binDir: string) => {
    const { code, stderr } = await quorate(["commit-guard", "install", "--bin-dir", binDir]);
    expect(code, stderr).toBe(0);
  };
  await installGuard(PAIR.old.binDir);
  const cluster = await oldCluster(context, {
    nodes: 5,
    plan: { commitGuard: true },
    customize: (nodes) => [
      ...withLastAsWitness(nodes.slice(0, 3)),
      ...nodes.slice(3).map((node) => ({ ...node, keys: { observer: true } })),
    ],
  });
  const config = parseDocument(await readFile(cluster.home.config, "utf8"));
  config.setIn(["nodes", "n5", "postgres", "settings", "recovery_min_apply_delay"], "1s");
  await writeFile(cluster.home.config, config.toString());
  cluster.startAll();
  await cluster.untilHealthy();
  const disk = join(cluster.node("n2").dataDir, "wal_disk");
  const link = join(cluster.node("n2").dataDir, "pgdata", "pg_wal");
  await cluster.stopSidecar("n2", "SIGHUP");
  await rename(link, disk);
  await symlink(disk, link);
  cluster.start("n2");
  await cluster.untilHealthy();
  await cluster.untilStatus("all nodes to stream", ({ nodes }) => nodes.filter((node) => node.streaming).length === 4);

  await expectRefused(cluster, "commit_guard_failed");
  await installGuard(PAIR.next.binDir);
  const clones = countEvents(cluster, "swapped");
  expect(await expectUpgraded(cluster)).toMatchObject({ plan: { delayed_observers: ["n5"] } });
  await cluster.queryValue(await cluster.untilLeader(), "create table afterwards as select 1 as n");
  for (const id of ["n1", "n2", "n4"]) {
    await waitForValue(`the row on ${id}`, HEAL_MS, () => cluster.queryValue(id, "table afterwards").catch(() => null));
    expect(await cluster.queryValue(id, "show shared_preload_libraries")).toContain("quorate_commit_guard");
  }
  expect([await readlink(link), countEvents(cluster, "swapped")]).toEqual([disk, clones]);
  expect(await majorOf(cluster, "n5")).toBe(PAIR.old.major);

  await cluster.stopSidecar("n5", "SIGHUP");
  await command(cluster, "reinit", "n5", "--yes");
  cluster.start("n5");
  await waitForValue("the row on n5", HEAL_MS, () => cluster.queryValue("n5", "table afterwards").catch(() => null));
  expect(await expectWhole(cluster)).toBe(PAIR.next.major);
  expect(await readdir(disk)).not.toContain("quorate_old");
});
