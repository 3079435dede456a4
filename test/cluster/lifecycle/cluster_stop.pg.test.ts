import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { LocalStatus, LocalStatusNode } from "../../../src/local_cluster/cluster_status.js";
import { readControlData } from "../../../src/postgres/data_directory/control_data.js";
import { readPostmasterPid } from "../../../src/postgres/data_directory/postmaster_pid.js";
import { TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, loadOn, sharedCluster } from "../harness/scenarios.js";

describe("stopping a sidecar", () => {
  const shared = sharedCluster();

  test("a leader switches over on SIGHUP or SIGTERM with --stop-postgres, and fences PostgreSQL on SIGINT", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const stopped = await cluster.leader();
    expect(await cluster.stopSidecar(stopped)).toBe("exit code 0");
    cluster.start(stopped, ["--stop-postgres"]);
    expect((await cluster.untilHealthy()).leader).toBe(stopped);
    // A container runtime sends SIGTERM, and a reboot sends SIGHUP.
    const second = await expectSwitchoverOnStop(cluster, stopped, "SIGTERM");
    await load.expectProgress();
    const next = await expectSwitchoverOnStop(cluster, second, "SIGHUP");
    await load.expectProgress();
    // The leader notifies the others that it stepped down, so they need not wait for the failure detection timeout.
    expect(await cluster.stopSidecar(next, "SIGINT")).toBe("exit code 130");
    expect(cluster.postgresOf(next)).toEqual([]);
    const last = await cluster.untilLeader([next]);
    expect(stepDownNotifications(cluster, next).length).toBeGreaterThan(0);
    cluster.start(next);
    await cluster.untilHealthy();
    // A follower needs no switchover and shuts down cleanly, so its next start needs no crash recovery.
    const [follower = ""] = cluster.others(last);
    await cluster.stopSidecar(follower);
    cluster.start(follower, ["--stop-postgres"]);
    await cluster.untilHealthy();
    expect(await cluster.stopSidecar(follower)).toBe("exit code 0");
    await expectCleanShutdown(cluster, follower);
    cluster.start(follower);
    await load.stopAndVerify();
  });

  test("a second sidecar on a running node's state directory is refused without affecting the cluster", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    const { code, stderr } = await cluster.run(leader);
    expect(code).toBe(1);
    expect(stderr).toContain(String(cluster.sidecarOf(leader).pid));
    await load.stopAndVerify();
    const after = await cluster.untilHealthy();
    expect([after.leader, after.term]).toEqual([leader, term]);
  });
});

test("a primary without a successor returns from a smart shutdown, and shuts down cleanly on SIGHUP", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  cluster.startAll();
  const load = await loadOn(cluster);
  const { term } = await cluster.untilHealthy();
  const postmaster = (await readPostmasterPid(join(cluster.node("n1").dataDir, "pgdata"))) ?? expect.unreachable();
  process.kill(postmaster.pid, "SIGTERM");
  await cluster.untilLeaderAfter(term);
  await load.expectProgress();
  expect(await cluster.stopSidecar("n1", "SIGHUP")).toBe("exit code 0");
  expect((await readControlData(join(cluster.node("n1").dataDir, "pgdata"))).state).toBe("shut down");
  cluster.startAll();
  await load.expectProgress();
  await load.stopAndVerify();
});

test("a leader that the others need for their quorum stops without a switchover, and returns during a pause", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  const [down = ""] = cluster.others(leader);
  expect((await quorate(["pause", "-c", cluster.home.config])).code).toBe(0);
  expect(await cluster.stopSidecar(down, "SIGHUP")).toBe("exit code 0");
  expect(await cluster.stopSidecar(leader, "SIGHUP")).toBe("exit code 0");
  expect(cluster.logEvents(leader, "draining")).toEqual([]);
  expect((await readControlData(join(cluster.node(leader).dataDir, "pgdata"))).state).toBe("shut down");
  cluster.start(leader);
  expect(await cluster.untilLeaderAfter(term)).toBe(leader);
});

describe("a node restarts after losing data", () => {
  test("does not vote without its data directory or state, reports why, and is recloned after a full wipe", async (context) => {
    const cluster = await dedicatedCluster(context);
    cluster.startAll();
    const load = await loadOn(cluster);
    const [wiped = ""] = cluster.others(await cluster.leader()).slice(-1);
    const { dataDir } = cluster.node(wiped);
    const pgdata = join(dataDir, "pgdata");
    const backupPath = join(cluster.home.dir, "aside");

    await cluster.killNode(wiped);
    await rename(pgdata, backupPath);
    cluster.start(wiped);
    await cluster.untilStatus(
      "the lost data directory to be reported",
      isNonVoter(wiped, ({ why_not }) => why_not?.includes(`quorate reinit ${wiped}`) === true),
    );
    expect(cluster.postgresOf(wiped)).toEqual([]);
    await load.expectProgress();

    // With its data restored, the node votes again.
    await cluster.killNode(wiped);
    await rename(backupPath, pgdata);
    cluster.start(wiped);
    await cluster.untilHealthy();

    await cluster.killNode(wiped);
    await rm(dataDir, { recursive: true, force: true });
    cluster.start(wiped);
    await cluster.untilStatus(
      "the wiped node to be reported as a non-member",
      isNonVoter(wiped, ({ member }) => member === false),
    );
    await load.expectProgress();

    // The two other nodes survive the death of their leader's postmaster.
    const victim = await cluster.untilLeader();
    await cluster.killPostmaster(victim);
    await cluster.untilStatus("the two other nodes to recover", ({ leader, established, nodes }) =>
      nodes.every(
        ({ id, role, voter, streaming }) =>
          id === wiped || (voter && established && (id === leader || (role === "follower" && streaming))),
      ),
    );
    await load.expectProgress();
    // Once the wiped node has cloned, the leader makes it a member again.
    await cluster.untilHealthy();
    cluster.expectOneLeaderPerTerm();
    await load.stopAndVerify();
  });
});

/** Stops a leader's sidecar and PostgreSQL, restarts both, and returns the next leader. */
async function expectSwitchoverOnStop(
  cluster: TestCluster,
  stopped: string,
  signal: "SIGTERM" | "SIGHUP",
): Promise<string> {
  const { term } = await cluster.untilHealthy();
  const drained = cluster.logEvents(stopped, "drained").length;
  expect(await cluster.stopSidecar(stopped, signal)).toBe("exit code 0");
  expect(cluster.postgresOf(stopped)).toEqual([]);
  await expectCleanShutdown(cluster, stopped);
  // Before the sidecar exited, another leader with the complete WAL was established.
  const next = await cluster.untilLeader([stopped]);
  expect(cluster.logEvents(stopped, "drained").length).toBe(drained + 1);
  cluster.start(stopped);
  const after = await cluster.untilHealthy();
  expect(after.leader).toBe(next);
  // A busy machine may have needed a second election.
  expect(after.term).toBeGreaterThan(Number(term));
  return next;
}

async function expectCleanShutdown(cluster: TestCluster, node: string): Promise<void> {
  const { state } = await readControlData(join(cluster.node(node).dataDir, "pgdata"));
  expect(state).toBe("shut down in recovery");
}

/** Returns the events of nodes that this leader notified directly when it stepped down. */
function stepDownNotifications(cluster: TestCluster, leader: string) {
  return cluster.logs().filter(({ mark, data }) => mark === "suspected_first_hand" && data.leader === leader);
}

/** Matches a status with an established leader in which this node is a non-voter for the given cause. */
function isNonVoter(id: string, hasCause: (node: LocalStatusNode) => boolean): (status: LocalStatus) => boolean {
  return ({ leader, established, nodes }) => {
    const node = nodes.find((candidate) => candidate.id === id);
    return leader !== null && established && node?.voter === false && hasCause(node);
  };
}
