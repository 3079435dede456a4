/** Follows docs/installation/converting.md#migrating-by-streaming-replication. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, type TestContext, test } from "vitest";
import { parse, stringify } from "yaml";
import { missingBinaries } from "../../../../bench/patroni.js";
import { callJsonRpc } from "../../../../src/admin_client/sidecars/json_request.js";
import { loadConfig } from "../../../../src/config/load.js";
import { readFinalCheckpoint } from "../../../../src/features/adoption/command/source_input.js";
import { adoptSourceShape, SOURCE_RPC } from "../../../../src/features/adoption/schema.js";
import { Ledger } from "../../../../src/local_cluster/ledger.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { logFile, quorateCommand } from "../../../../src/local_cluster/sidecars.js";
import { Writer } from "../../../../src/local_cluster/writer.js";
import { chownToUser, spawnIdentity } from "../../../../src/platform/process/os_user.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { type CustomizeNodes, HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitForValue } from "../../harness/waiting.js";
import { testUser } from "../../server_harness/instance.js";
import { startPatroni } from "./harness/patroni.js";
import {
  startAsConfigured,
  startUnmanaged,
  startUnmanagedWithStandbys,
  stopUnmanaged,
  unmanagedDataDir,
} from "./harness/unmanaged.js";

const PASSWORD = "n0t:in-any-l0g";
const SLOTS = "select count(*) from pg_replication_slots";

/** `old` provides only directories and ports. */
async function createClusters(context: TestContext, customize?: CustomizeNodes, nodes = 3) {
  const old = await TestCluster.create();
  onTestFinished(() => old.destroy());
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(nodes, { sections: { adopt: true } }, customize),
  );
  const args = (...more: string[]) => ["adopt", "-c", cluster.home.config, "-o", "json", "--yes", ...more];
  const adopt = async (...more: string[]) => {
    const result = await quorate(args(...more), HEAL_MS);
    expect(result.stdout + result.stderr).not.toContain("in-any-l0g");
    const json = JSON.parse(result.stdout || "{}");
    const nodes = "nodes" in json ? adoptSourceShape.parse(json).nodes : [];
    const blockers = [...new Set(nodes.flatMap((node) => node.blockers.map(({ code }) => code)))].sort();
    return { ...result, nodes, blockers, refused: json.refusal?.code };
  };
  const succeed = async (...more: string[]) => {
    const result = await adopt(...more);
    expect(result.code, result.stderr).toBe(0);
    return result;
  };
  return { old, cluster, args, adopt, succeed };
}

async function saveControlData(cluster: TestCluster, id: string): Promise<string> {
  const binary = join((await clusterBinaries()).binDir, "pg_controldata");
  const { stdout } = await promisify(execFile)(binary, [unmanagedDataDir(cluster, id)], { env: { LC_ALL: "C" } });
  const path = join(cluster.home.dir, `final-${Date.now()}.txt`);
  await writeFile(path, stdout);
  return path;
}

function untilTrue(cluster: TestCluster, id: string, condition: string) {
  return waitForValue(`${condition} on ${id}`, HEAL_MS, async () =>
    (await cluster.queryValue(id, `select (${condition})::text`).catch(() => null)) === "true" ? true : null,
  );
}

async function editYaml(path: string, edit: (document: ReturnType<typeof parse>) => void): Promise<void> {
  const document = parse(await readFile(path, "utf8"));
  edit(document);
  await writeFile(path, stringify(document));
}

async function startWaiting(cluster: TestCluster): Promise<void> {
  cluster.startAll();
  await cluster.untilStatus("the nodes to wait for the adoption", ({ blocked }) => blocked?.code === "not_adopted");
}

test("moves a Patroni cluster in and back under load without data loss, and refuses after a cut stream", {
  timeout: 4 * HEAL_MS,
}, async (context) => {
  context.skip(missingBinaries.length > 0, `not installed: ${missingBinaries.join(", ")}`);
  const { old, cluster, adopt, succeed } = await createClusters(context);
  const patroni = await startPatroni(old);
  await cluster.configure({ max_connections: "50" });
  const replicationLine = `host replication mover ${HOST}/32 scram-sha-256`;
  await editYaml(cluster.home.config, ({ postgres }) => postgres.hba.push(replicationLine));
  await startWaiting(cluster);
  const first = await patroni.healthy();
  await untilTrue(old, first, "select count(replay_lsn) = 2 and bool_or(sync_state = 'sync') from pg_stat_replication");
  await old.queryValue(first, `create role mover superuser login password '${PASSWORD}'`);
  await old.queryValue(first, "create table demo_ledger (n bigint primary key)");
  const ledger = new Ledger();
  const targets = [...old.plan.nodes, ...cluster.plan.nodes].map(({ pgPort }) => ({ host: HOST, port: pgPort }));
  const writer = new Writer({ targets, ledger, clients: 3, retryMs: 100, pauseMs: 10 });
  writer.start();
  onTestFinished(() => writer.abort());
  const expectAllRows = async (on: TestCluster, id: string) => {
    await writer.waitForWrites(HEAL_MS);
    const acked = `select unnest('{${ledger.get("acked")}}'::bigint[])`;
    expect(await on.queryValue(id, `select count(*) from (${acked} except table public.demo_ledger) lost`)).toBe("0");
  };

  const passfile = join(old.home.dir, "old.pgpass");
  await writeFile(passfile, `*:*:*:mover:${PASSWORD.replace(":", "\\:")}\n`, { mode: 0o600 });
  const uriOf = (ids: readonly string[]) =>
    `postgres://mover@${ids.map((id) => `${HOST}:${old.node(id).pgPort}`)}?passfile=${passfile}`;
  expect((await adopt("--from", uriOf([first]))).blockers).toEqual(["no_replication", "unlisted_standbys"]);
  for (const id of old.ids) {
    await editYaml(patroni.fileOf(id), ({ postgresql }) =>
      postgresql.pg_hba.unshift(replicationLine, `host all mover ${HOST}/32 scram-sha-256`),
    );
    process.kill(patroni.pidOf(id), "SIGHUP");
    await untilTrue(old, id, "exists (select from pg_hba_file_rules where user_name = '{mover}')");
  }
  const from = ["--from", uriOf(old.ids)];
  await succeed(...from);

  // The copies follow a switchover of the source.
  const primary = (await old.queryValue(
    first,
    "select application_name from pg_stat_replication where sync_state = 'sync'",
  ))!;
  await patroni.ctl("failover", "--candidate", primary, "--force");
  await untilTrue(old, primary, "select count(*) = 5 from pg_stat_replication where state = 'streaming'");
  const status = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
  expect(status.stdout).toContain('"adopting_source"');
  expect(status.stdout).not.toContain("in-any-l0g");
  expect((await adopt()).refused).toBe("nothing_to_adopt");

  // The stream is cut right after a restart, so every copy ends with a shutdown checkpoint.
  await patroni.ctl("pause", "--wait");
  await stopUnmanaged(old, primary);
  const outdated = await saveControlData(old, primary);
  expect((await adopt("--cutover", outdated)).refused).toBe("old_manager");
  await Promise.all(old.ids.map((id) => patroni.stop(id)));
  const hbaFile = join(unmanagedDataDir(old, primary), "pg_hba.conf");
  const hba = await readFile(hbaFile, "utf8");
  await writeFile(hbaFile, hba.replace(replicationLine, ""));
  await startAsConfigured(old, primary);
  await writer.waitForWrites(HEAL_MS);
  expect((await adopt("--cutover", outdated, "--assume-stopped")).refused).toBe("source_running");
  const polled = "select count(*) = 3 from pg_stat_activity where usename = 'mover' and query ~ 'slot_advance'";
  await untilTrue(old, primary, `${polled} and query_start > '${new Date().toISOString()}'`);
  await stopUnmanaged(old, primary);
  expect((await adopt("--cutover", outdated)).refused).toBe("checkpoint_outdated");
  expect(await adopt("--cutover", await saveControlData(old, primary))).toMatchObject({
    code: 4,
    refused: "wal_missing",
  });

  await writeFile(hbaFile, hba);
  await startAsConfigured(old, primary);
  await succeed(...from);
  await writer.waitForWrites(HEAL_MS);
  await stopUnmanaged(old, primary);
  expect((await adopt("--cutover", outdated)).refused).toBe("checkpoint_outdated");
  const final = await saveControlData(old, primary);
  const standby = old.others(primary)[0]!;
  await stopUnmanaged(old, standby);
  expect((await adopt("--cutover", final)).refused).toBe("source_unconfirmed");
  await succeed("--cutover", final, "--assume-stopped", "--dry-run");
  await startAsConfigured(old, standby);
  await succeed("--cutover", final);
  const { leader } = await cluster.untilHealthy();
  await expectAllRows(cluster, leader);
  expect(await cluster.queryValue(leader, "show work_mem")).toBe("7MB");
  expect((await adopt("--cancel")).code).toBe(4);
  for (const id of cluster.ids) {
    const state = join(cluster.node(id).dataDir, "state");
    expect(cluster.logEvents(id, "cloning")).toEqual([]);
    expect(existsSync(join(state, "adopt_source"))).toBe(false);
    for (const path of [logFile(cluster.home, id), cluster.recording(id), join(state, "postgres", "source.log")])
      expect(await readFile(path, "utf8")).not.toContain("in-any-l0g");
  }

  // Rollback.
  await chownToUser(testUser, passfile);
  await writeFile(join(unmanagedDataDir(old, primary), "standby.signal"), "");
  await startAsConfigured(old, primary);
  const upstream = `postgres://mover@${cluster.plan.nodes.map(({ pgPort }) => `${HOST}:${pgPort}`)}?passfile=${passfile}&target_session_attrs=primary`;
  for (const sql of [
    `alter system set primary_conninfo = '${upstream}'`,
    "alter system set primary_slot_name = ''",
    "select pg_reload_conf()",
  ])
    await old.queryValue(primary, sql);
  expect(await old.queryValue(primary, `${SLOTS} where slot_name !~ '^n[123]$'`)).toBe("0");
  const isStreaming = "exists (select from pg_stat_wal_receiver where status = 'streaming')";
  await untilTrue(old, primary, isStreaming);
  expect((await quorate(["pause", "-c", cluster.home.config])).code).toBe(0);
  await cluster.stopSidecar(leader);
  const uninstalled = await quorate(["uninstall", leader, "-c", cluster.home.config, "--yes"]);
  expect(uninstalled.code, uninstalled.stderr).toBe(0);
  await startAsConfigured(cluster, leader);
  for (const id of cluster.others(leader)) await cluster.stopSidecar(id);
  await untilTrue(old, primary, `${isStreaming} and to_regnamespace('quorate') is null`);
  await stopUnmanaged(cluster, leader);
  const { lsn } = await readFinalCheckpoint(await saveControlData(cluster, leader));
  await untilTrue(old, primary, `pg_last_wal_replay_lsn() > '${lsn}'`);
  for (const sql of [
    "select pg_promote()",
    "alter system reset primary_conninfo",
    "alter system reset primary_slot_name",
  ])
    await old.queryValue(primary, sql);
  for (const id of [primary, ...old.others(primary)]) patroni.startNode(id);
  expect(await patroni.healthy()).toBe(primary);
  await patroni.ctl("resume", "--wait");
  await expectAllRows(old, primary);
});

test("reports all blockers, survives interruptions, and leaves no slot when cancelled", {
  timeout: 3 * HEAL_MS,
}, async (context) => {
  const { old, cluster, args, adopt, succeed } = await createClusters(context, (nodes) =>
    nodes.map((node) => (node.id === "n3" ? { ...node, witness: true } : node)),
  );
  await startWaiting(cluster);
  await startUnmanagedWithStandbys(old, []);
  await stopUnmanaged(old, "n1");
  const cwd = unmanagedDataDir(old, "n1");
  const selfSigned = "req -x509 -newkey rsa:2048 -nodes -subj /CN=old -keyout server.key -out server.crt";
  await promisify(execFile)("openssl", selfSigned.split(" "), { cwd, ...spawnIdentity(testUser) });
  await startUnmanaged(old, "n1", ["wal_level=logical", "wal_keep_size=0", "ssl=on"]);
  const run = async (...statements: string[]) => {
    for (const sql of statements) await old.queryValue("n1", sql);
  };
  const tablespace = join(old.home.dir, "space");
  await mkdir(tablespace);
  await chownToUser(testUser, tablespace);
  await run(
    `create tablespace space location '${tablespace}'`,
    "alter table kept set tablespace space",
    "create collation older (provider = icu, locale = 'de', version = '1.0')",
    "create collation unversioned (locale = 'C.UTF-8')",
    "create unlogged table words (a text collate older unique, b text collate unversioned unique)",
    "insert into words values ('a', 'b')",
    "select pg_create_logical_replication_slot('cdc', 'pgoutput')",
    "create function absent() returns language_handler language c as '$libdir/plpgsql', 'plpgsql_call_handler'",
    "update pg_proc set probin = '$libdir/absent' where proname = 'absent'",
    "create collation absent from unversioned",
    "create table foreign_words (a text collate absent unique)",
    "update pg_collation set collcollate = 'xx_XX.UTF-8', collversion = '2.17' where collname = 'absent'",
  );
  const from = [
    "--from",
    `postgres://postgres@${HOST}:${old.node("n1").pgPort}?sslmode=verify-ca&sslrootcert=${cwd}/server.crt`,
  ];
  expect(await adopt(...from, "--dry-run")).toMatchObject({
    code: 4,
    blockers: ["collation_mismatch", "library_missing", "locale_missing", "logical_slots_lost", "unlogged_tables"],
  });
  await run("drop function absent", "drop table foreign_words");
  from.push("--empty-unlogged", "--discard-logical-slots");
  expect(await adopt(...from)).toMatchObject({
    blockers: ["collation_mismatch"],
    nodes: [{ phase: "empty" }, { phase: "empty" }],
  });
  await run("alter collation older refresh version", "select pg_drop_replication_slot('cdc')");
  expect((await succeed(...from, "--dry-run")).nodes.map(({ phase }) => phase)).toEqual(["empty", "empty"]);

  const command = spawn(process.execPath, [quorateCommand(), ...args(...from)], { stdio: "ignore" });
  const exited = once(command, "exit");
  await untilTrue(old, "n1", `(${SLOTS} where slot_name ~ '^quorateadopt') = 2`);
  command.kill("SIGKILL");
  await Promise.all([exited, cluster.killNode("n1")]);
  cluster.start("n1");
  const bothStream = "select count(replay_lsn) = 2 from pg_stat_replication join pg_stat_ssl using (pid) where ssl";
  await untilTrue(old, "n1", bothStream);
  const cancelled = await succeed("--cancel");
  for (const { kept } of cancelled.nodes) expect(existsSync(join(kept ?? "", "PG_VERSION"))).toBe(true);
  await untilTrue(old, "n1", `(${SLOTS}) = 0`);

  // An idle source sends nothing, which is no error.
  await succeed(...from);
  const states = await Promise.all(["n1", "n2"].map((id) => readFile(cluster.recording(id), "utf8")));
  expect(states.join()).toContain('"adopting_source"');
  expect(states.join()).not.toContain('"source_copy_failed"');

  // The source removes WAL while one sidecar is down.
  await cluster.killSidecarAndFailsafe("n2");
  await untilTrue(old, "n1", `(${SLOTS}) = 2`);
  const segment = await old.queryValue("n1", "select pg_walfile_name(pg_current_wal_insert_lsn())");
  await waitForValue("the source to remove WAL", HEAL_MS, async () => {
    await run("update kept set n = n", "select pg_switch_wal()", "checkpoint");
    return existsSync(join(unmanagedDataDir(old, "n1"), "pg_wal", segment ?? "")) ? null : true;
  });
  cluster.start("n2");
  expect((await succeed(...from)).nodes.map(({ phase }) => phase)).toEqual(["following", "following"]);

  // A cutover is interrupted after one copy has stopped, and both hosts then lose power.
  await run("insert into kept values (0)");
  await stopUnmanaged(old, "n1");
  const file = await saveControlData(old, "n1");
  await succeed("--cutover", file, "--dry-run");
  const loaded = await loadConfig({ file: cluster.home.config, env: {}, secrets: "skip" });
  if (loaded.kind !== "loaded") throw new Error("invalid configuration");
  const { config } = loaded;
  const seal = { kind: "seal", checkpoint: await readFinalCheckpoint(file), assumeStopped: false } as const;
  expect(
    await callJsonRpc({ config, tls: cluster.adminTls }, config.nodes[0]!, SOURCE_RPC, seal, HEAL_MS),
  ).toMatchObject({
    result: { copy: { phase: "sealed" } },
  });
  await cluster.killNodes(["n1", "n2"]);
  for (const id of ["n1", "n2"]) cluster.start(id);
  // Once the decision is stored, the cutover completes without the command.
  const cutover = adopt("--cutover", file);
  await waitForValue("the decision", HEAL_MS, async () => cluster.logEvents("n1", "adoption_asked")[0] ?? null);
  await cluster.killNode("n1");
  cluster.start("n1");
  expect((await cutover).code).not.toBe(4);
  const { leader } = await cluster.untilHealthy();
  expect(await cluster.queryValue(leader, "select count(*) from kept")).toBe("1001");
  expect((await adopt("--cutover", file)).code).toBe(1);
});

// Follows features/adoption/service/source/cutover_checks.ts: adopt
test("the cutover is refused while a standby of the source is ahead, and then loses no row", async (context) => {
  const { old, cluster, adopt, succeed } = await createClusters(context, undefined, 2);
  await Promise.all([startWaiting(cluster), startUnmanagedWithStandbys(old, ["n2"])]);
  const from = ["--from", `postgres://postgres@${["n1", "n2"].map((id) => `${HOST}:${old.node(id).pgPort}`)}`];
  await untilTrue(old, "n1", "select count(replay_lsn) = 1 from pg_stat_replication");
  await succeed(...from);
  await stopUnmanaged(old, "n1");
  const outdated = await saveControlData(old, "n1");

  // The primary runs once more, on a port that only its standby uses.
  const port = `port=${old.node("n3").pgPort}`;
  await startUnmanaged(old, "n1", [port]);
  await old.queryValue("n2", `alter system set primary_conninfo = 'host=${HOST} ${port} user=postgres'`);
  await old.queryValue("n2", "select pg_reload_conf()");
  await old.queryValue("n3", "insert into kept values (0)");
  await untilTrue(old, "n2", "select count(*) = 1001 from kept");
  expect(await adopt("--cutover", outdated, "--assume-stopped")).toMatchObject({ code: 4, refused: "source_ahead" });

  await stopUnmanaged(old, "n1");
  await startUnmanaged(old, "n1");
  await old.queryValue(
    "n2",
    `alter system set primary_conninfo = 'host=${HOST} port=${old.node("n1").pgPort} user=postgres'`,
  );
  await old.queryValue("n2", "select pg_reload_conf()");
  await succeed(...from);
  await stopUnmanaged(old, "n1");
  await succeed("--cutover", await saveControlData(old, "n1"));
  await cluster.untilHealthy();
  for (const id of cluster.ids) expect(await cluster.queryValue(id, "select count(*) from kept")).toBe("1001");
});
