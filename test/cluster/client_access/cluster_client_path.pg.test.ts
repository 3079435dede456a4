/** Faults that only clients would notice: a node that rejects them, and a primary that they cannot use. */
import { chmod, copyFile, readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { probe } from "../../../src/postgres/session/startup_probe.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { TestNetwork } from "../harness/network.js";
import { untilProblem } from "../harness/recurring_faults.js";
import { dedicatedCluster, loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const shared = sharedCluster({ settings: { allow_in_place_tablespaces: "on" } });

async function expectRefused(cluster: TestCluster, id: string, isFormerPrimary = false): Promise<void> {
  await waitFor(`${id} to stop listening`, HEAL_MS, async () => {
    const response = await probe({ host: HOST, port: cluster.node(id).pgPort }, HEAL_MS);
    const isRefused = response.kind === "unknown" && response.reason.includes("ECONNREFUSED");
    if (isFormerPrimary) return isRefused && cluster.logEvents(id, "recovery_deferred").length > 0;
    return isRefused && cluster.logEvents(id, "listener_stopped").length > 0 && cluster.postgresOf(id).length > 2;
  });
}

test("a node that is cut off or cannot stream refuses TCP connections, and can lead again", async (context) => {
  const created = await TestCluster.create();
  const network = await TestNetwork.create(created);
  onTestFinished(() => network.close());
  const cluster = await dedicatedCluster(context, created);
  cluster.startAll();
  const { leader: first } = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  network.isolate(first);
  await cluster.untilLeader([first]);
  await expectRefused(cluster, first, true);
  network.heal();
  const { leader: second } = await cluster.untilHealthy();
  const third = cluster.others(first).find((id) => id !== second) ?? "";
  network.blockPostgresPort(third, cluster.node(second));
  await cluster.killPostmaster(third);
  await expectRefused(cluster, third);
  expect(await untilProblem(cluster, "no_tcp_listener", third)).toMatchObject({ leader: second });
  await cluster.killNode(second);
  await cluster.untilLeader([second]);
  await load.expectProgress();
  network.heal();
  cluster.start(second);
  await load.stopAndVerify();
});

test("a cut-off leader is promoted without repeating its crash recovery, or follows with hot standby", async (context) => {
  // Otherwise its recovery would be deferred.
  const sections = { rejoin: { truncate: false } };
  const created = await TestCluster.create(3, { sections, settings: { max_wal_size: "2GB" } });
  const network = await TestNetwork.create(created);
  onTestFinished(() => network.close());
  const cluster = await dedicatedCluster(context, created);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const [down = "", other = ""] = cluster.others(leader);
  const cutOff = async () => {
    await cluster.queryValue(leader, "checkpoint");
    for (let i = 0; i < 8; i++) await cluster.queryValue(leader, "select pg_current_xact_id(), pg_switch_wal()");
    network.isolate(leader);
    await cluster.queryValue(leader, "set synchronous_commit = local; select pg_logical_emit_message(true, '', '')");
    const blocked = cluster.logEvents(leader, "hot_standby_blocked").length;
    await waitFor(
      "the end of recovery",
      HEAL_MS,
      () => cluster.logEvents(leader, "hot_standby_blocked").length > blocked,
    );
    await expect(cluster.queryValue(leader, "select")).rejects.toMatchObject({ code: "57P03" });
  };
  await cluster.killNode(down);
  await cutOff();
  const postmaster = cluster.postgresOf(leader)[0]?.pid;
  network.heal();
  expect(await cluster.untilLeader()).toBe(leader);
  expect(cluster.postgresOf(leader)[0]?.pid).toBe(postmaster);
  cluster.start(down);
  await cluster.untilHealthy();
  await cutOff();
  expect([down, other]).toContain(await cluster.untilLeader([leader]));
  network.heal();
  await cluster.untilHealthy();
});

test("a primary with an unreadable tablespace switches over", async () => {
  const cluster = shared();
  const { leader } = await cluster.untilHealthy();
  await cluster.queryValue(leader, "create tablespace second location ''");
  const links = join(cluster.node(leader).dataDir, "pgdata", "pg_tblspc");
  const location = join(links, (await readdir(links))[0] ?? "");
  await chmod(location, 0o000);
  const next = await cluster.untilLeader([leader]);
  await untilProblem(cluster, "client_files_unusable", leader);
  await chmod(location, 0o700);
  await cluster.untilHealthy();
  await cluster.queryValue(next, "drop tablespace second");
});

test("a session library moves leadership only to a node that has it, and the faulty node stops listening", async () => {
  const cluster = shared();
  const resetBackoff = () => quorate(["resume", "-c", cluster.home.config]);
  await resetBackoff();
  const { leader, term } = await cluster.untilHealthy();
  const libdir = await cluster.queryValue(leader, "select setting from pg_config where name = 'PKGLIBDIR'");
  const libraryOf = (id: string) => join(cluster.node(id).dataDir, "library.so");
  const install = async (id: string) => {
    await copyFile(join(libdir ?? "", "auto_explain.so"), `${libraryOf(id)}.new`);
    await rename(`${libraryOf(id)}.new`, libraryOf(id));
  };
  await cluster.queryValue(leader, "alter role all set session_preload_libraries = '../library.so'");
  for (const id of cluster.ids) await untilProblem(cluster, "client_files_unusable", id);
  expect(await untilProblem(cluster, "clients_cannot_connect", leader)).toMatchObject({ leader, term });
  expect(cluster.logs().filter(({ data }) => data.code === "files_unusable")).toEqual([]);
  const [other = "", intact = ""] = cluster.others(leader);
  await install(intact);
  expect(await cluster.untilLeader([leader])).toBe(intact);
  await untilProblem(cluster, "no_tcp_listener", leader);
  await expectRefused(cluster, leader);
  for (const id of [leader, other]) await install(id);
  await cluster.untilHealthy();

  // Only a login shows that a library is damaged.
  await resetBackoff();
  await rm(libraryOf(intact));
  await writeFile(libraryOf(intact), "damaged");
  await cluster.untilLeader([intact]);
  await expectRefused(cluster, intact);
  await install(intact);
  await resetBackoff();
  await cluster.untilHealthy();
});
