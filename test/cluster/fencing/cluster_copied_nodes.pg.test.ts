/** Nodes start from copies of their `data_dir`: design/rejoining.md#conditional-votes */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { rename, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, type TestContext, test } from "vitest";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { configText, HOST } from "../../../src/local_cluster/plan.js";
import type { TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { buildLastRelease, needsLastRelease } from "../harness/released.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { beginUnderLoad, isFailsafeReady, POLL } from "./unsupervised.js";

const ROWS = 20;
const COUNT = "select count(*) from copied";

async function begin(context: TestContext) {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  for (const id of cluster.ids) await expect.poll(() => isFailsafeReady(cluster, id), POLL).toBe(true);
  await cluster.queryValue(leader, "create table copied (n int)");
  const commitRows = () => cluster.queryValue(leader, `insert into copied select generate_series(1, ${ROWS})`);
  return { cluster, leader, term, followers: cluster.others(leader), commitRows };
}

/** Copies a `data_dir` as a snapshot would. A server that was running continues afterwards. */
async function copy(cluster: TestCluster, id: string): Promise<void> {
  const { dataDir } = cluster.node(id);
  const thaw = cluster.freezeNode(id);
  await promisify(execFile)("cp", ["-a", dataDir, `${dataDir}-copy`]).finally(thaw);
  // On another host, these would name no running process.
  for (const file of ["pgdata/postmaster.pid", "state/postgres"])
    await rm(join(`${dataDir}-copy`, file), { recursive: true, force: true });
}

/** Leaves the servers running, so that they acknowledge commits that the copies lack. */
async function copyWithoutSidecars(cluster: TestCluster, ids: readonly string[]): Promise<void> {
  for (const id of ids) await cluster.killSidecar(id);
  for (const id of ids) await copy(cluster, id);
}

/** Puts the copy in the place of a stopped node's `data_dir`. */
async function replaceDisk(cluster: TestCluster, id: string): Promise<void> {
  const { dataDir } = cluster.node(id);
  await rm(dataDir, { recursive: true });
  await rename(`${dataDir}-copy`, dataDir);
}

/** Starts the copies with other ports, beside their former servers. */
async function startOnNewHosts(cluster: TestCluster, ids: readonly string[]): Promise<void> {
  const ports = await freePorts(3 * ids.length);
  const nodes = cluster.plan.nodes.map((node) => {
    if (!ids.includes(node.id)) return node;
    const [port = 0, pgPort = 0, httpPort = 0] = ports.slice(3 * ids.indexOf(node.id));
    return { ...node, port, pgPort, httpPort, dataDir: `${node.dataDir}-copy` };
  });
  cluster.plan = { ...cluster.plan, nodes };
  const withCopy = (text: string, id: string) =>
    text.replace(`data_dir: ${id}`, `data_dir: ${cluster.node(id).dataDir}`);
  await writeFile(cluster.home.config, ids.reduce(withCopy, configText(cluster.plan)));
  for (const id of ids) cluster.start(id);
}

/** Makes every start of PostgreSQL fail. @returns a function that ends this. */
async function occupyPort(cluster: TestCluster, id: string): Promise<() => void> {
  const server = createServer((socket) => socket.destroy()).listen(cluster.node(id).pgPort, HOST);
  await once(server, "listening");
  const release = () => void server.close();
  onTestFinished(release);
  return release;
}

async function expectAllRows(cluster: TestCluster): Promise<void> {
  expect(await cluster.queryValue(await cluster.untilLeader(), COUNT)).toBe(String(ROWS));
  await cluster.untilHealthy();
}

test("two moved standbys catch up with their leader", async (context) => {
  const { cluster, leader, followers, commitRows } = await begin(context);
  await copyWithoutSidecars(cluster, followers);
  await commitRows();
  await startOnNewHosts(cluster, followers);
  expect(await cluster.untilHealthy()).toMatchObject({ leader });
  await expectAllRows(cluster);
});

test("two moved standbys elect no leader without the commits of a restarting primary", async (context) => {
  const { cluster, leader, followers, commitRows } = await begin(context);
  await copyWithoutSidecars(cluster, followers);
  await commitRows();
  await cluster.killNodes(cluster.ids);
  for (const id of followers) await replaceDisk(cluster, id);
  for (const id of followers) cluster.start(id);
  for (const id of followers) await expect.poll(() => cluster.logEvents(id, "copied"), POLL).toHaveLength(1);
  await cluster.untilStatus("the copies to run", ({ nodes }) =>
    nodes.every(({ id, postgres }) => id === leader || postgres === "running"),
  );
  cluster.start(leader);
  await expectAllRows(cluster);
});

test("a moved and a lagging standby wait for a primary that fails to start", { tags: ["gate"] }, async (context) => {
  const { cluster, leader, followers, commitRows } = await begin(context);
  const [moved = "", lagging = ""] = followers;
  await cluster.killNode(lagging);
  await expect.poll(() => isFailsafeReady(cluster, moved), POLL).toBe(true);
  await copyWithoutSidecars(cluster, [moved]);
  await commitRows();
  await cluster.killNodes([leader, moved]);
  await replaceDisk(cluster, moved);
  const release = await occupyPort(cluster, leader);
  cluster.startAll();
  await cluster.untilStatus(`${leader} to fail`, ({ nodes }) =>
    nodes.some(({ id, postgres }) => id === leader && postgres === "failed"),
  );
  await expect.poll(() => cluster.logEvents(moved, "settled"), POLL).toHaveLength(1);
  const { blocked } = await cluster.untilStatus(
    "an election to end or wait",
    (now) => now.established || now.blocked?.missing.join() === leader,
  );
  expect(blocked).toMatchObject({ code: "not_enough" });
  release();
  await expectAllRows(cluster);
});

test("a leader that is moved to a new disk during a pause leads again", async (context) => {
  const { cluster, leader, term, commitRows } = await begin(context);
  expect(await quorate(["pause", "-c", cluster.home.config])).toMatchObject({ code: 0 });
  await commitRows();
  await cluster.killNode(leader);
  await copy(cluster, leader);
  await replaceDisk(cluster, leader);
  cluster.start(leader);
  expect(await cluster.untilLeaderAfter(term)).toBe(leader);
  expect(await cluster.queryValue(leader, COUNT)).toBe(String(ROWS));
});

test(
  "a cluster of the last release with a moved node is upgraded node by node without a clone",
  await needsLastRelease(),
  async (context) => {
    const released = await buildLastRelease();
    const cluster = await dedicatedCluster(context);
    for (const id of cluster.ids) cluster.entryPoints.set(id, released);
    cluster.startAll();
    const { leader, term, followers, expectNoLoss } = await beginUnderLoad(cluster);
    const clones = () => cluster.ids.flatMap((id) => cluster.logEvents(id, "cloning"));
    const before = clones();
    const move = async (id: string) => {
      await cluster.killNode(id);
      await copy(cluster, id);
      await replaceDisk(cluster, id);
      cluster.start(id);
      await cluster.untilHealthy();
    };
    const [moved = "", other = ""] = followers;
    await move(moved);
    for (const id of [other, moved, leader]) {
      await cluster.restartSidecarWith(id, null);
      await cluster.untilHealthy();
      // The leader and the moved node still run the last release, and confirm this relocation.
      if (id === other) await move(other);
    }
    expect(await expectNoLoss()).toMatchObject({ leader, term });
    expect(clones()).toEqual(before);
  },
);

test("a moved leader that crashed within a record is not taken for an outdated copy", async (context) => {
  const { cluster, leader, followers, commitRows } = await begin(context);
  const [moved = "", staying = ""] = followers;
  await commitRows();
  await cluster.killNode(moved);
  // The WAL writer flushes only the complete pages of the record.
  const emit = "select pg_logical_emit_message(true, 'large', repeat('x', 200000)), pg_sleep(60)";
  const interrupted = expect(cluster.queryValue(leader, emit)).rejects.toThrow();
  const hasPart = "select (pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 100000)::text";
  await expect.poll(() => cluster.queryValue(staying, hasPart), POLL).toBe("true");
  await cluster.killNode(leader);
  await interrupted;
  for (const id of [leader, moved]) {
    await copy(cluster, id);
    await replaceDisk(cluster, id);
    cluster.start(id);
  }
  await expectAllRows(cluster);
});
