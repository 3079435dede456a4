/** Tests changes by administrators to the roles, passwords and database that the sidecars depend on. */
import { afterAll, describe, expect, test } from "vitest";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { replicationLogsIn } from "../harness/replication_login.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const PASSWORD_VARIABLE = "QUORATE_REPLICATION_PASSWORD";
const MANY_RESTARTS_MS = 400_000;
const END_STREAMS = "select count(pg_terminate_backend(pid)) from pg_stat_replication";

describe("roles and databases that the sidecars depend on", () => {
  const shared = sharedCluster();
  afterAll(() => {
    delete process.env[PASSWORD_VARIABLE];
  });

  /** Runs statements as this superuser, each in a transaction of its own. */
  async function runAs(cluster: TestCluster, id: string, user: string, sql: readonly string[], database = "postgres") {
    const client = await connect({ host: HOST, port: cluster.node(id).pgPort, user, database }, HEAL_MS);
    try {
      for (const statement of sql) await client.query(statement);
    } finally {
      disconnect(client);
    }
  }

  /** Kills the leader, waits for a new leader, and restarts the old one. */
  async function failOver(cluster: TestCluster, leader: string): Promise<string> {
    await cluster.killNode(leader);
    const next = await cluster.untilLeader([leader]);
    cluster.start(leader);
    return next;
  }

  test("repairs a replication role that was broken by SQL, so that streaming and failover work", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const leader = await cluster.leader();
    const role = "alter role quorate_replication";
    await runAs(cluster, leader, "postgres", [
      `${role} nologin connection limit 0 valid until '2020-01-01' password 'by SQL'`,
      "revoke connect on database postgres from public",
      END_STREAMS,
    ]);
    await load.expectProgress();
    await cluster.untilHealthy();
    await failOver(cluster, leader);
    await load.stopAndVerify();
    await cluster.untilHealthy();
  });

  test("failover and sidecar restarts work when the superuser can no longer log in", async () => {
    const cluster = shared();
    const leader = await cluster.leader();
    await runAs(cluster, leader, "postgres", ["create role boss superuser login"]);
    await runAs(cluster, leader, "boss", [
      "alter role postgres nologin",
      "alter role quorate_sidecar nologin",
      "alter role postgres set role = 'quorate_replication'",
      "alter database postgres set session_preload_libraries = 'missing'",
    ]);
    const [follower = ""] = cluster.others(leader);
    const canLogIn = "select rolcanlogin::text from pg_roles where rolname = 'quorate_sidecar'";
    const boss = await connect(
      { host: HOST, port: cluster.node(leader).pgPort, user: "boss", database: "template1" },
      HEAL_MS,
    );
    await waitFor("the repair", HEAL_MS, async () => (await boss.query(canLogIn)).rows[0]?.rolcanlogin === "true");
    disconnect(boss);
    await cluster.stopSidecar(follower);
    cluster.start(follower);
    const next = await failOver(cluster, leader);
    await runAs(
      cluster,
      next,
      "boss",
      ["alter role postgres login", "alter role postgres reset all", "alter database postgres reset all"],
      "template1",
    );
    await cluster.untilHealthy();
  });

  test(
    "rotates the replication password node by node in either order; an outdated file does not revert it",
    async () => {
      const cluster = shared();
      const load = await loadOn(cluster);
      let leader = await cluster.leader();
      for (const [password, leaderFirst] of [
        ["rotated-4711", false],
        ["rotated-4712", true],
      ] as const) {
        const followers = cluster.others(leader);
        const [outdated = ""] = followers;
        const order = leaderFirst ? [leader, ...followers] : [...followers, leader];
        const restart = async (id: string) => {
          process.env[PASSWORD_VARIABLE] = password;
          await cluster.stopSidecar(id);
          cluster.start(id);
          await cluster.untilHealthy();
        };
        // In the second round one node keeps its old configuration.
        for (const id of order) if (!leaderFirst || id !== outdated) await restart(id);
        leader = await cluster.leader();
        // On a busy machine a slow restart can cause a failover, and a leader applies only its own configuration.
        if (leaderFirst && leader === outdated) await restart(outdated);
        leader = await cluster.leader();
        await waitFor(`replication to accept the password ${password}`, HEAL_MS, () =>
          replicationLogsIn(cluster.node(leader).pgPort, password),
        );
        await runAs(cluster, leader, "postgres", [END_STREAMS]);
        await load.expectProgress();
        leader = await failOver(cluster, leader);
        await cluster.untilHealthy();
        expect(await replicationLogsIn(cluster.node(leader).pgPort, password)).toBe(true);
      }
      await load.stopAndVerify();
    },
    MANY_RESTARTS_MS,
  );

  test("recreates a dropped postgres database together with the ruleset", async () => {
    const cluster = shared();
    const leader = await cluster.leader();
    await runAs(cluster, leader, "postgres", ["drop database postgres with (force)"], "template1");
    await waitFor("the ruleset to be restored on every node", HEAL_MS, async () => {
      const countRulesets = (id: string) =>
        cluster.queryValue(id, "select count(*) from quorate.current_ruleset").catch(() => null);
      return (await Promise.all(cluster.ids.map(countRulesets))).every((count) => count === "1");
    });
    await cluster.untilHealthy();
    await failOver(cluster, leader);
    await cluster.untilHealthy();
  });
});
