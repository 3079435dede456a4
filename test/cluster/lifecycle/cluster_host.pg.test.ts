import { existsSync } from "node:fs";
import { access, appendFile, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import type { LocalStatus } from "../../../src/local_cluster/cluster_status.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const MB = 2 ** 20;

describe("changes to the host of a running cluster", () => {
  // A busy machine needs longer to start a sidecar.
  const shared = sharedCluster({ detect: "6s" });

  test("reports a wrong bin_dir and a removed socket while PostgreSQL keeps running", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const load = await loadOn(cluster);
    const before = postmasters(cluster);

    // Point postgres.bin_dir to a directory without binaries, as after a package upgrade.
    const originalConfig = await readFile(cluster.home.config, "utf8");
    await writeFile(cluster.home.config, originalConfig.replace(/bin_dir: .*/, "bin_dir: /usr/lib/postgresql/0/bin"));
    await cluster.stopSidecar(leader);
    cluster.start(leader);
    await cluster.untilStatus("the wrong bin_dir to be reported", reportsProblem(leader, "wrong_bin_dir"));
    expect(postmasters(cluster)).toEqual(before);
    await writeFile(cluster.home.config, originalConfig);
    await cluster.stopSidecar(leader);
    cluster.start(leader);
    const after = await cluster.untilHealthy();
    expect([after.leader, after.term, postmasters(cluster)]).toEqual([leader, term, before]);

    const [follower = ""] = cluster.others(leader);
    for (const [id, ...command] of [
      [follower, "restart", follower],
      [leader, "failover"],
    ] as const) {
      const { dataDir, pgPort } = cluster.node(id);
      const names = ["socket", "postgres"].map((dir) => join(dataDir, "state", dir, `.s.PGSQL.${pgPort}`));
      // The socket has two paths, and a removed one is restored from the other.
      const running = postmasters(cluster);
      for (const name of names) {
        await rm(name);
        await waitFor(`${name} to be restored`, HEAL_MS, () => existsSync(name));
      }
      expect(postmasters(cluster)).toEqual(running);
      for (const name of names) await rm(name);
      await cluster.untilStatus("the missing socket to be reported", reportsProblem(id, "socket_removed"));
      // On a busy machine the command may time out before the response arrives, so check the socket instead of the exit
      // code.
      await quorate([...command, "-c", cluster.home.config]);
      await cluster.untilHealthy();
      for (const name of names) await access(name);
    }

    await load.stopAndVerify();
  });

  test("limits the size of the PostgreSQL log when every statement is logged", async () => {
    const cluster = shared();
    const next = await cluster.leader();
    await appendFile(cluster.home.config, "log: { postgres: 4MB }\n");
    await cluster.stopSidecar(next);
    cluster.start(next);
    await cluster.untilHealthy();
    await fillLog(cluster, next, 24);
    const dir = join(cluster.node(next).dataDir, "state/postgres");
    const logs = async () => (await readdir(dir)).filter((name) => name.startsWith("postgres.log"));
    await waitFor("the log to shrink below its limit", HEAL_MS, async () => {
      const sizes = await Promise.all((await logs()).map(async (name) => (await stat(join(dir, name))).size));
      return sizes.reduce((sum, size) => sum + size, 0) <= 5 * MB;
    });
    // The most recent lines are kept in a rotated file next to the current log.
    expect((await logs()).length).toBeGreaterThan(1);
  });

  test("fails over after the sockets of all nodes are removed, by restarting the unreachable servers", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const load = await loadOn(cluster);
    for (const { dataDir, pgPort } of cluster.plan.nodes) await rm(join(dataDir, "state/socket", `.s.PGSQL.${pgPort}`));
    await cluster.killPostmaster(leader);
    await cluster.untilLeaderAfter(term);
    await load.stopAndVerify();
    await cluster.untilHealthy();
  });
});

/** Writes `megabytes` MB of statements to the PostgreSQL log of this node. */
async function fillLog(cluster: TestCluster, id: string, megabytes: number): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(id).pgPort }, HEAL_MS);
  try {
    await client.query("set log_statement = 'all'");
    for (let i = 0; i < megabytes; i++) await client.query(`select length('${"x".repeat(MB)}')`);
  } finally {
    disconnect(client);
  }
}

function reportsProblem(id: string, code: string): (status: LocalStatus) => boolean {
  return ({ nodes }) =>
    nodes.find((node) => node.id === id)?.troubles?.some((problem) => problem.code === code) === true;
}

function postmasters(cluster: TestCluster): readonly (number | undefined)[] {
  return cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);
}
