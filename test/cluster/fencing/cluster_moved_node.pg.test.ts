/** A node starts on a new host while the server on its former host is still running, without a sidecar. */
import { execFile } from "node:child_process";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, type TestContext, test } from "vitest";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { configText } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "../harness/cluster.js";
import { listPostgresOf } from "../harness/processes.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { beginUnderLoad, outlastLease, POLL, statusOf } from "./unsupervised.js";

async function begin(context: TestContext) {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  return { cluster, ...(await beginUnderLoad(cluster)) };
}

/** Kills only the sidecar, and starts the node with other ports. Returns the former `data_dir`. */
async function move(cluster: TestCluster, id: string, { withData = true } = {}): Promise<string> {
  const former = cluster.node(id);
  const dataDir = `${former.dataDir}-moved`;
  if (cluster.sidecarRuns(id)) await cluster.killSidecar(id);
  if (withData) {
    const thaw = cluster.freezeNode(id);
    await promisify(execFile)("cp", ["-a", former.dataDir, dataDir]).finally(thaw);
    // On another host, these would name no running process.
    for (const file of ["pgdata/postmaster.pid", "state/postgres"])
      await rm(join(dataDir, file), { recursive: true, force: true });
  }
  const [port = 0, pgPort = 0, httpPort = 0] = await freePorts(3);
  const nodes = cluster.plan.nodes.map((node) =>
    node === former ? { ...node, port, pgPort, httpPort, dataDir } : node,
  );
  cluster.plan = { ...cluster.plan, nodes };
  await writeFile(cluster.home.config, configText(cluster.plan).replace(`data_dir: ${id}`, `data_dir: ${dataDir}`));
  cluster.start(id);
  return former.dataDir;
}

function slotsOf(cluster: TestCluster, leader: string, id: string): Promise<string | null> {
  return cluster.queryValue(
    leader,
    `select string_agg(slot_name, ' ') from pg_replication_slots where slot_name ~ '_${id}_'`,
  );
}

async function expectFormerServerReported(cluster: TestCluster, leader: string, id: string): Promise<void> {
  expect(cluster.logEvents(leader, "former_server_disconnected")).toMatchObject([
    { data: { peer: id, address: "127.0.0.1" } },
  ]);
  const { nodes } = await statusOf(cluster);
  const { troubles } = nodes.find((node: { id: string }) => node.id === leader);
  expect(troubles).toContainEqual(expect.objectContaining({ code: "former_server" }));
}

test("a moved standby votes only after its former server has lost its slot", { tags: ["gate"] }, async (context) => {
  const { cluster, leader, term, followers, checker, expectNoLoss } = await begin(context);
  const [moved = "", other = ""] = followers;
  const clones = cluster.logEvents(moved, "cloning").length;
  const formerSlot = await slotsOf(cluster, leader, moved);
  await move(cluster, moved);
  await expect.poll(() => cluster.logEvents(moved, "caught_up_from_the_past"), POLL).toHaveLength(1);
  const slot = await slotsOf(cluster, leader, moved);
  expect(slot?.split(" ")).toEqual([expect.not.stringContaining(formerSlot ?? "")]);
  expect(cluster.logEvents(moved, "cloning")).toHaveLength(clones);
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  await expectFormerServerReported(cluster, leader, moved);

  // Restarted sidecars keep the new slot and its connection.
  const walsender = `select active_pid from pg_replication_slots where slot_name = '${slot}'`;
  const pid = await cluster.queryValue(leader, walsender);
  for (const id of [moved, leader]) {
    await cluster.stopSidecar(id);
    cluster.start(id);
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  }
  expect(await cluster.queryValue(leader, walsender)).toBe(pid);

  // Only the moved node has the last commits.
  await cluster.killNode(other);
  await checker.untilCommitOn([leader]);
  await cluster.killNode(leader);
  cluster.start(other);
  await cluster.untilLeader([leader]);
  cluster.start(leader);
  await expectNoLoss();
});

test("a copy of the leader does not shorten the wait for the former primary's lease", {
  tags: ["gate"],
}, async (context) => {
  const { cluster, leader, followers, checker, expectNoLoss } = await begin(context);
  const former = await move(cluster, leader);
  await checker.untilCommitOn(followers);
  await outlastLease();
  await expectNoLoss();
  await expect.poll(() => listPostgresOf(former), POLL).toEqual([]);
});

test("an empty host replaces a standby whose former server is still streaming", async (context) => {
  const { cluster, leader, term, followers, expectNoLoss } = await begin(context);
  const [replaced = ""] = followers;
  const former = await move(cluster, replaced, { withData: false });
  await expect.poll(() => cluster.logEvents(leader, "replaces_wiped"), POLL).toHaveLength(1);
  expect(await expectNoLoss()).toMatchObject({ leader, term });
  await expectFormerServerReported(cluster, leader, replaced);
  await expect.poll(() => listPostgresOf(former), POLL).toEqual([]);
});
