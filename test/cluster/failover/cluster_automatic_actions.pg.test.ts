/** An automatic action is no wider than its fault, and is not repeated if it does not help. */
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { followHint, untilHint } from "../harness/hints.js";
import {
  breakEachPrimary,
  deleteSharedMemory,
  leaderActions,
  RECURRING_SETTINGS,
  untilProblem,
  untilReplayed,
} from "../harness/recurring_faults.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { SqlClients } from "../harness/sql_clients.js";
import { waitFor } from "../harness/waiting.js";

const shared = sharedCluster({ settings: RECURRING_SETTINGS });

const resume = () => quorate(["resume", "-c", shared().home.config]);

// Follows core/automation/backoff.ts: resume
test("a fault that follows the workload costs one switchover, until an operator intervenes", async () => {
  const cluster = shared();
  await resume();
  const before = leaderActions(cluster);
  const load = await loadOn(cluster);
  const repair = await breakEachPrimary(cluster);
  const { term } = await untilProblem(cluster, "action_suspended");
  expect(leaderActions(cluster) - before).toBe(1);
  await load.expectProgress();
  await followHint(cluster, await untilHint(cluster, "action_suspended"), "quorate resume");
  await cluster.untilLeaderAfter(term);
  await repair();
  await load.stopAndVerify();
});

test("the missing library of one role stops no listener and moves no leader", async () => {
  const cluster = shared();
  const { leader, term } = await cluster.untilHealthy();
  const stopped = () => cluster.logs().filter(({ mark }) => mark === "listener_stopped").length;
  const before = stopped();
  await cluster.queryValue(leader, "create role debug; alter role debug set session_preload_libraries = missing");
  for (const id of cluster.ids) await untilProblem(cluster, "client_files_unusable", id);
  for (const id of cluster.ids) expect(await cluster.queryValue(id, "select 1")).toBe("1");
  await cluster.queryValue(leader, "drop role debug");
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  expect(stopped()).toBe(before);
});

test("deleted shared memory is repaired on one standby, and on all nodes", async () => {
  const cluster = shared();
  await resume();
  const { leader, term } = await cluster.untilHealthy();
  const [standby = ""] = cluster.others(leader);
  const postmaster = cluster.postgresOf(standby)[0]?.pid;
  await deleteSharedMemory(cluster, [standby]);
  await waitFor("a restart", HEAL_MS, () => cluster.postgresOf(standby)[0]?.pid !== postmaster);
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  await deleteSharedMemory(cluster, cluster.ids);
  await cluster.untilLeaderAfter(term);
  await cluster.untilHealthy();
});

test("a standby session that cannot be interrupted costs no term", async () => {
  const cluster = shared();
  const { leader, term } = await cluster.untilHealthy();
  const [port] = await freePorts(1);
  let connections = 0;
  const silent = createServer((socket) => {
    connections++;
    socket.on("error", () => undefined);
    onTestFinished(() => void socket.destroy());
  }).listen(port, HOST);
  onTestFinished(() => void silent.close());
  await cluster.queryValue(
    leader,
    `create extension postgres_fdw;
     create server far foreign data wrapper postgres_fdw options (host '${HOST}', port '${port}');
     create user mapping for postgres server far; create foreign table far (n int) server far`,
  );
  await untilReplayed(cluster, leader);
  for (const id of cluster.others(leader)) {
    const clients = new SqlClients(cluster.node(id).pgPort);
    onTestFinished(() => clients.close());
    (await clients.open()).query("select * from far").catch(() => undefined);
  }
  await waitFor("both connection attempts", HEAL_MS, () => connections === 2);
  await cluster.killNode(leader);
  await cluster.untilLeaderAfter(term);
  expect(cluster.logs().filter(({ data }) => data.code === "promotion_failed")).toEqual([]);
  cluster.start(leader);
  await cluster.untilHealthy();
});
