import { exec, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { appendFile, chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { assert, expect, onTestFinished, type TestContext, test, vi } from "vitest";
import { parse } from "yaml";
import { loadConfig } from "../../../../src/config/load.js";
import { notifyPeers } from "../../../../src/features/adoption/command/leave/notify_peers.js";
import { leaveShape } from "../../../../src/features/adoption/schema.js";
import { NOT_RUNNING_NOTE } from "../../../../src/features/adoption/service/plan_stopped.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { quorateCommand } from "../../../../src/local_cluster/sidecars.js";
import { chownToUser, spawnIdentity } from "../../../../src/platform/process/os_user.js";
import { KEPT_UNLOGGED_DIR } from "../../../../src/postgres/data_directory/kept_unlogged.js";
import { CLUSTER_NAME_FILE } from "../../../../src/postgres/data_directory/origin.js";
import { durableCodec } from "../../../../src/sidecar/state_files/durable_codec.js";
import { StateFile } from "../../../../src/sidecar/state_files/state_file.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { untilHint, untilRepaired } from "../../harness/hints.js";
import { Load } from "../../harness/load.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitForValue } from "../../harness/waiting.js";
import { testUser } from "../../server_harness/instance.js";
import { createDebianServer, runSudoHint } from "./harness/debian.js";
import {
  adoptUnmanaged,
  startAsConfigured,
  startUnmanagedWithStandbys,
  stopUnmanaged,
  unmanagedDataDir,
} from "./harness/unmanaged.js";

async function leave(cluster: TestCluster, id: string, ...extraArgs: string[]) {
  const { code, stdout, stderr } = await quorate(
    ["uninstall", id, "-c", cluster.home.config, "-o", "json", "--yes", ...extraArgs],
    HEAL_MS,
  );
  const json = stdout === "" ? null : leaveShape.parse(JSON.parse(stdout));
  return { code, stderr, json, refused: json?.refusal?.code ?? null };
}

async function pause(cluster: TestCluster): Promise<void> {
  expect((await quorate(["pause", "-c", cluster.home.config])).code).toBe(0);
}

/** Runs the exact start command that `quorate uninstall` printed. */
async function runPrintedStartCommand(steps: readonly string[]): Promise<void> {
  const [, command = "no command"] = /sudo -u \S+ (.+ start)$/m.exec(steps.join("\n")) ?? [];
  await promisify(exec)(command, { ...spawnIdentity(testUser), cwd: "/" });
}

const QUORATE_OBJECT_COUNT = `select (select count(*) from pg_replication_slots) + (select count(*) from pg_namespace where nspname = 'quorate')
  + (select count(*) from pg_roles where rolname like 'quorate%')`;

test("converts an adopted cluster under load to a standalone primary and standbys without data loss", async (context) => {
  const cluster = await dedicatedCluster(context);
  await cluster.configure({ work_mem: "5MB" });
  await startUnmanagedWithStandbys(cluster, ["n2", "n3"]);
  cluster.startAll();
  await adoptUnmanaged(cluster);
  await cluster.untilHealthy();
  const load = await Load.start(cluster);
  onTestFinished(() => load.abandon());
  await load.expectProgress();
  // A node cannot leave while the cluster is active.
  expect((await leave(cluster, "n1")).refused).toBe("sidecar_runs");
  expect((await leave(cluster, "n3", "--standby")).refused).toBe("member");
  await pause(cluster);
  // As with systemd, PostgreSQL keeps running until the fencing watchdog expires.
  expect(await cluster.stopSidecar("n1", "SIGTERM")).toBe("exit code 0");
  const { code, json, stderr } = await leave(cluster, "n1");
  expect(code, stderr).toBe(0);
  expect(json).toMatchObject({ ok: true, as: "primary", timeline: 3 });
  await runPrintedStartCommand(json?.next_steps ?? []);
  await load.expectProgress();
  expect(await cluster.queryValue("n1", "select count(*) from kept")).toBe("1000");
  expect(await cluster.queryValue("n1", QUORATE_OBJECT_COUNT)).toBe("0");
  expect(await cluster.queryValue("n1", "show work_mem")).toBe("5MB");
  await cluster.queryValue("n1", "create role standby login replication password 'secret'");
  const passfile = join(cluster.home.dir, "standby.pgpass");
  await writeFile(passfile, `${HOST}:*:*:standby:secret\n`, { mode: 0o644 });
  for (const id of ["n2", "n3"]) {
    expect(await cluster.stopSidecar(id, "SIGINT")).toBe("exit code 130");
    if (id === "n2") {
      expect((await leave(cluster, id, "--standby", `host=${HOST} passfile=${passfile}`)).refused).toBe(
        "password_file",
      );
      await chmod(passfile, 0o600);
      await chownToUser(testUser, passfile);
    }
    // A restore from an archive leaves this setting behind. If it stayed in effect, the standby would never follow.
    await appendFile(join(unmanagedDataDir(cluster, id), "postgresql.auto.conf"), "recovery_target_timeline = '1'\n");
    const conninfo = `host=${HOST} port=${cluster.node("n1").pgPort} user=standby passfile='${passfile}'`;
    const result = await leave(cluster, id, "--standby", conninfo);
    expect(result.code, result.stderr).toBe(0);
    await startAsConfigured(cluster, id);
  }
  await load.stopAndVerifyOn(cluster.ids, "n1");
  for (const id of ["n2", "n3", "n1"]) await stopUnmanaged(cluster, id);
});

test("a node that was shut down cleanly keeps its unlogged rows, also after a dry run", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  cluster.startAll();
  await cluster.queryValue(await cluster.leader(), "create unlogged table cache as select 7 as n");
  await pause(cluster);
  await cluster.stopSidecar("n1", "SIGHUP");
  expect(await leave(cluster, "n1", "--dry-run")).toMatchObject({ code: 0 });
  expect(await leave(cluster, "n1")).toMatchObject({ code: 0 });
  expect(existsSync(join(unmanagedDataDir(cluster, "n1"), "base", KEPT_UNLOGGED_DIR))).toBe(false);
  await startAsConfigured(cluster, "n1");
  expect(await cluster.queryValue("n1", "select n from cache")).toBe("7");
  expect(await cluster.queryValue("n1", "show recovery_end_command")).toBe("");
  await stopUnmanaged(cluster, "n1");
});

test("advises adopting uninstalled nodes, although a standby still has the schema", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(2));
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const [follower = ""] = cluster.others(leader);
  await cluster.queryValue(
    leader,
    "create table kept as select 7 as n; create role standby login replication password 'secret'",
  );
  await pause(cluster);
  await cluster.stopSidecar(leader, "SIGINT");
  const nameFile = join(unmanagedDataDir(cluster, leader), CLUSTER_NAME_FILE);
  expect(existsSync(nameFile)).toBe(true);
  expect(await leave(cluster, leader)).toMatchObject({ code: 0 });
  expect(existsSync(nameFile)).toBe(false);
  await cluster.stopSidecar(follower, "SIGINT");
  const passfile = join(cluster.home.dir, "standby.pgpass");
  await writeFile(passfile, `${HOST}:*:*:standby:secret\n`, { mode: 0o600 });
  await chownToUser(testUser, passfile);
  const conninfo = `host=${HOST} port=${cluster.node(leader).pgPort} user=standby passfile='${passfile}'`;
  expect(await leave(cluster, follower, "--standby", conninfo)).toMatchObject({ code: 0 });

  cluster.startAll();
  await cluster.untilStatus(
    "the advice to adopt",
    ({ blocked, nodes }) =>
      blocked?.code === "not_adopted" && nodes.every(({ why_not }) => why_not?.includes("quorate adopt")),
  );
  for (const id of [leader, follower]) await startAsConfigured(cluster, id);
  await adoptUnmanaged(cluster);
  await cluster.untilHealthy();
  expect(await cluster.queryValue(leader, "select n from kept")).toBe("7");
});

test("drops the archive slot on every node, lists other slots, and keeps unarchived WAL", async (context) => {
  const cluster = await dedicatedCluster(context);
  const hold = join(cluster.home.dir, "hold");
  await cluster.configure({ archive_command: `test ! -e ${hold}` });
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const [follower = ""] = cluster.others(leader);
  await cluster.queryValue(leader, "select pg_create_physical_replication_slot('barman', true)");
  const slots = "select string_agg(slot_name, ' ') from pg_replication_slots";
  await waitForValue("the follower to copy both slots", HEAL_MS, async () => {
    const names = (await cluster.queryValue(follower, slots)) ?? "";
    return names.includes("barman") && names.includes("quorate_archive") ? true : null;
  });
  await pause(cluster);
  await cluster.stopSidecar(follower, "SIGINT");
  await cluster.queryValue(leader, "select pg_drop_replication_slot('barman')");
  await writeFile(hold, "");
  await cluster.queryValue(leader, "create table unarchived ()");
  const segment = await cluster.queryValue(leader, "select pg_walfile_name(pg_switch_wal())");
  await cluster.stopSidecar(leader, "SIGINT");

  expect(await leave(cluster, leader)).toMatchObject({ code: 0 });
  await startAsConfigured(cluster, leader);
  expect(await cluster.queryValue(leader, slots)).toBeNull();
  for (const file of [`${segment}`, `archive_status/${segment}.ready`])
    expect(existsSync(join(unmanagedDataDir(cluster, leader), "pg_wal", file)), file).toBe(true);

  const { json, stderr } = await leave(cluster, follower, "--standby");
  expect(json?.next_steps, stderr).toContainEqual(expect.stringContaining("('barman')"));
  await startAsConfigured(cluster, follower);
  expect(await cluster.queryValue(follower, slots)).toBe("barman");
  for (const id of [follower, leader]) await stopUnmanaged(cluster, id);
});

test("lets only the confirmed last leader leave as primary, and resumes an interrupted leave", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const [follower = "", other = ""] = cluster.others(leader);
  await cluster.queryValue(leader, "create table kept as select generate_series(1, 1000) as n");
  const stop = async (id: string) => expect(await cluster.stopSidecar(id, "SIGINT")).toBe("exit code 130");
  await stop(follower);
  // The two remaining nodes could still elect a leader.
  expect((await leave(cluster, follower)).refused).toBe("not_paused");
  await cluster.queryValue(leader, "create table written_without_it ()");
  await pause(cluster);
  expect((await leave(cluster, follower)).refused).toBe("has_more");
  // A restarted node refrains from elections only if it has received the pause.
  cluster.start(follower);
  await waitForValue(
    "the follower to receive the pause",
    HEAL_MS,
    () => cluster.logEvents(follower, "paused")[0] ?? null,
  );
  for (const id of [follower, other, leader]) await stop(id);
  expect(await leave(cluster, leader, "--dry-run")).toMatchObject({ refused: "silent", code: 4 });
  expect(await leave(cluster, leader)).toMatchObject({ refused: "silent", code: 4 });
  // A refusal leaves the node unchanged.
  cluster.start(follower);
  await cluster.untilStatus("the follower to respond", ({ paused }) => paused);
  // A sidecar that is still starting may respond too late, and then counts as unreachable.
  const dryRun = await waitForValue("leave to reach the follower", HEAL_MS, async () => {
    const attempt = await leave(cluster, leader, "--dry-run");
    return attempt.refused === "silent" ? null : attempt;
  });
  expect(dryRun.json, dryRun.stderr).toMatchObject({ ok: true, dry_run: true, as: "primary", kept: [] });
  expect(cluster.postgresOf(leader)).toEqual([]);
  expect(existsSync(join(cluster.node(leader).dataDir, "state", "quorate.state"))).toBe(true);
  const leaving = spawn(process.execPath, [quorateCommand(), "uninstall", leader, "-c", cluster.home.config, "--yes"]);
  const ended = once(leaving, "exit");
  const decided = join(cluster.node(leader).dataDir, "leaving", "decided");
  await waitForValue("leave to record its decision", HEAL_MS, () => (existsSync(decided) ? true : null));
  leaving.kill("SIGKILL");
  await ended;
  expect((await leave(cluster, leader, "--standby")).refused).toBe("other_role");
  const { code, json, stderr } = await leave(cluster, leader);
  expect(code, stderr).toBe(0);
  expect(json?.kept.length).toBeGreaterThan(0);
  expect((await leave(cluster, leader)).refused).toBe("not_here");
  await startAsConfigured(cluster, leader);
  expect(await cluster.queryValue(leader, "insert into kept values (1001) returning n")).toBe("1001");
  expect(await cluster.queryValue(leader, "select count(*) from kept")).toBe("1001");
  expect(await cluster.queryValue(leader, QUORATE_OBJECT_COUNT)).toBe("0");
  // A sidecar started by mistake does not touch the standalone server.
  const postmaster = cluster.postgresOf(leader)[0]?.pid;
  cluster.start(leader);
  await waitForValue("the sidecar to start", HEAL_MS, () => cluster.logEvents(leader, "started").at(1) ?? null);
  await stop(leader);
  expect(cluster.postgresOf(leader)[0]?.pid).toBe(postmaster);
  await stopUnmanaged(cluster, leader);
});

test("elects no second primary after the leader is uninstalled, unless forced", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const [notified = "", down = ""] = cluster.others(leader);
  const run = (...args: string[]) => quorate([...args, "-c", cluster.home.config], HEAL_MS);
  const expectRefusal = async (...args: string[]) => {
    const result = await run(...args);
    expect([result.code, errorCode(result)], result.stderr).toEqual([4, "uninstalled"]);
  };
  const restart = async () => {
    await cluster.stopSidecar(notified, "SIGINT");
    cluster.start(notified);
    await cluster.untilStatus("the notice to be read", ({ blocked }) => blocked?.code === "uninstalled");
  };
  await cluster.queryValue(leader, "create table kept as select 1 as n");
  await pause(cluster);
  for (const id of [down, leader]) await cluster.stopSidecar(id, "SIGINT");
  expect(await leave(cluster, leader, "--dry-run")).toMatchObject({ code: 0 });
  const noticeFile = join(cluster.node(notified).dataDir, "state", "uninstall.json");
  expect(existsSync(noticeFile)).toBe(false);
  expect(await leave(cluster, leader)).toMatchObject({ code: 0, stderr: expect.stringContaining(down) });
  await expectRefusal("force-remove", leader, down, "--yes");
  await restart();
  await writeFile(noticeFile, "");
  await restart();

  cluster.start(down);
  await cluster.untilStatus("a quorum", ({ nodes }) => nodes.filter(({ reachable }) => reachable).length === 2);
  await expectRefusal("resume", "--node", down);
  await expectRefusal("failover", "--node", down);
  await expectRefusal("restore", "--undo", "--yes");

  expect(await run("resume", "--force")).toMatchObject({ code: 0 });
  const elected = await cluster.untilStatus("a leader", ({ established }) => established);
  const read = () => cluster.queryValue(elected.leader ?? "", "select n from kept").catch(() => null);
  expect(await waitForValue("the leader to accept clients", HEAL_MS, read)).toBe("1");
  // The notice does not apply to a later pause.
  await pause(cluster);
  expect(await run("resume")).toMatchObject({ code: 0 });
});

test("uninstall notices a resume while it runs, and an abandoned uninstall does not block the cluster", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  const loaded = await loadConfig({ file: cluster.home.config, env: {}, secrets: "skip" });
  assert(loaded.kind === "loaded" && term !== null);
  const { config } = loaded;
  const directory = join(cluster.node(leader).dataDir, "state");
  const state = await new StateFile({ directory, cluster: config.cluster, node: leader, codec: durableCodec }).read();
  assert(state.kind === "ok");
  const notify = (term: number) =>
    notifyPeers(
      { config, tls: cluster.adminTls },
      { node: leader, incarnation: state.value.incarnation, term },
      expect.unreachable,
    );
  const refusal = { code: "not_paused", missing: cluster.others(leader) };
  expect(await notify(term)).toMatchObject(refusal);
  await pause(cluster);
  expect(await notify(term - 1)).toMatchObject(refusal);

  await cluster.stopSidecar(leader, "SIGINT");
  expect(await notify(term)).toBeNull();
  await cluster.untilStatus("the notice", ({ blocked }) => blocked?.code === "uninstalled");
  cluster.start(leader);
  const resume = async () => (await quorate(["resume", "-c", cluster.home.config])).code;
  await expect.poll(resume, { timeout: HEAL_MS, interval: 1000 }).toBe(0);
  await cluster.untilHealthy();
});

test("plans and adopts a stopped server in Debian's layout, and pg_ctlcluster starts it after leave", (context) =>
  leaveDebian(context, false));

test("adopts and leaves a Debian cluster whose configuration only root may write", async (context) => {
  context.skip(process.geteuid?.() !== 0, "requires root");
  await leaveDebian(context, true);
});

async function leaveDebian(context: TestContext, rootOwned: boolean): Promise<void> {
  const cluster = await dedicatedCluster(context, await TestCluster.create(2));
  // Without archive_mode the command has no effect, so the plan can omit it.
  const unusedArchiving = { archive_command: "'cp %p /archive/%f'" };
  const debian = await createDebianServer(
    cluster,
    "n1",
    { ...unusedArchiving, work_mem: "'6MB'", datestyle: "'iso, dmy'" },
    rootOwned,
  );
  vi.stubEnv("PG_CLUSTER_CONF_ROOT", debian.root);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { stdout, stderr, code } = await quorate(["adopt", "--plan", unmanagedDataDir(cluster, "n1")]);
  expect(code, stderr).toBe(0);
  expect(stdout.replaceAll(/[\s#]+/g, " ")).toContain(NOT_RUNNING_NOTE);
  const { postgres } = parse(stdout) as { postgres: { settings: Record<string, string>; port: number; hba: string[] } };
  expect(postgres).toMatchObject({
    port: cluster.node("n1").pgPort,
    socket_dirs: [cluster.node("n1").dataDir],
    hba: ["local all all trust", `host all all ${HOST}/32 trust`],
  });
  expect(postgres.settings).toMatchObject({ work_mem: "6MB", datestyle: "ISO, DMY" });
  expect(postgres.settings).not.toHaveProperty("archive_command");
  const { ident_file: _, ...settings } = postgres.settings;
  await cluster.configure(settings);
  await debian.start();
  cluster.startAll();
  await cluster.untilStatus("the nodes to wait for the adoption", ({ blocked }) => blocked?.code === "not_adopted");
  expect(debian.isRegistered()).toBe(true);
  await adoptUnmanaged(cluster);
  if (rootOwned) {
    await runSudoHint(await untilHint(cluster, "debian_cluster_registered", "n1"));
    await untilRepaired(cluster, "debian_cluster_registered");
  }
  await expect.poll(debian.isRegistered, { timeout: HEAL_MS }).toBe(false);
  // The command returns once the leader is established. PostgreSQL accepts clients shortly afterwards.
  await waitForValue("n1 to accept clients", HEAL_MS, () => cluster.queryValue("n1", "select 1").catch(() => null));
  expect(await cluster.queryValue("n1", "create table kept as select 1 as n")).toBeNull();
  await pause(cluster);
  expect(await cluster.stopSidecar("n1", "SIGINT")).toBe("exit code 130");
  const result = await leave(cluster, "n1");
  expect(result.code, result.stderr).toBe(0);
  expect(result.json?.next_steps.join("\n")).toContain(`pg_ctlcluster ${debian.name} start`);
  if (rootOwned) await runSudoHint(result.json?.next_steps[0] ?? "");
  expect(debian.isRegistered()).toBe(true);
  await debian.start();
  expect(await cluster.queryValue("n1", "insert into kept values (2) returning n")).toBe("2");
  expect(await cluster.queryValue("n1", "select current_setting('work_mem') || current_setting('datestyle')")).toBe(
    "6MBISO, DMY",
  );
  await stopUnmanaged(cluster, "n1");
}
