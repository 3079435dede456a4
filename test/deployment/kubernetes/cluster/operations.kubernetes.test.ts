/** Changes to a release that was installed with the chart of the last release. */
import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { needsLastRelease } from "../../../cluster/harness/released.js";
import { firstSkip } from "../../../support/runner/skip.js";
import { attempt, eventually, run } from "./commands.js";
import { expectNoLoss, installLastRelease, NEEDS_KUBERNETES, sharedTestbed } from "./fixture.js";
import { CHART, TIMEOUT } from "./release.js";
import { VALUES } from "./testbed.js";

const values = { ...VALUES, pooler: { ...VALUES.pooler, replicas: 1 }, storage: { size: "1.5Gi" } };

describe("operations", firstSkip(NEEDS_KUBERNETES, await needsLastRelease()), () => {
  const testbed = sharedTestbed(values, "-operations", installLastRelease);
  const psql = (pod: string, ...statements: string[]) =>
    testbed().release.exec(
      pod,
      "psql",
      "-h/var/lib/quorate/node/state/socket",
      "-XAtq",
      "-dapp",
      ...statements.map((text) => `-c${text}`),
    );
  const onLeader = async (...statements: string[]) =>
    (await run(psql((await testbed().release.status()).leader!, ...statements))).trim();
  const passwordIn = async (secret: string) =>
    atob(await testbed().release.kubectl("get", "secret", secret, "-o", "jsonpath={.data.password}"));
  const logsIn = async (host: string, user: string, password: string) => {
    const uri = `postgresql://${user}:${password}@${host}/${user}`;
    return (await attempt(testbed().release.exec("pg-0", "psql", uri, "-c", ""))).code === 0;
  };

  test("chart-upgrade: keeps every object, and clients of the pooler see no error", async () => {
    const { release } = testbed();
    const kinds = "statefulsets,deployments,services,pvc,configmaps,serviceaccounts,roles,pdb";
    const objects = async () =>
      (await release.kubectl("get", kinds, "-o", "custom-columns=:.metadata.name,:.metadata.uid")).split(/\s+/);
    const before = await objects();
    await expectNoLoss(testbed(), { errorFree: true }, async () => {
      const upgrade = release.command("helm", "upgrade", "pg", CHART, "--reuse-values", "-f", "-", TIMEOUT);
      await run(upgrade, JSON.stringify(release.values));
      await release.untilRolledOut("statefulset/pg", "deployment/pg-pooler");
    });
    expect(await objects()).toEqual(expect.arrayContaining(before));
  });

  test("narrow-hba: the superuser is refused, but the pooler and the Jobs keep their access", async () => {
    const { release } = testbed();
    const password = await passwordIn("pg-superuser");
    const hba = ["hostssl app,second app all scram-sha-256", "hostssl all all all reject"];
    await expectNoLoss(testbed(), { errorFree: true }, async () => {
      await release.upgrade({ postgres: { hba }, app: { database: "second" } });
      expect(await logsIn("pg-rw", "postgres", password)).toBe(false);
      // The setup Job has created the database that this uses, so PgBouncer has no connection to it yet.
      await run(release.command("helm", "test", "pg", TIMEOUT));
      await release.upgrade({ postgres: {}, app: {} });
      expect(await logsIn("pg-rw", "postgres", password)).toBe(true);
    });
  });

  test("replay-lag: standbys stay in pg-ro while queries delay their replay", async () => {
    const { release, writer } = testbed();
    await release.upgrade({ postgres: { settings: { max_standby_streaming_delay: -1 } } });
    await onLeader("create table report (line text)");
    const { status, pods } = await release.untilHealthy();
    const standbys = pods.filter(({ name, component }) => component === "database" && name !== status.leader);
    const untilAll = async (query: string) => {
      for (const { name } of standbys)
        await eventually(query, async () => assert.equal(await run(psql(name, query)), "t\n"));
    };
    const sleeping = "from pg_stat_activity where wait_event = 'PgSleep'";
    await untilAll("select to_regclass('report') is not null");
    const reports = standbys.map(({ name }) => attempt(psql(name, "select from report; select pg_sleep(200)")));
    await untilAll(`select true ${sleeping}`);
    try {
      await onLeader("truncate report", "insert into report select repeat('x', 1000) from generate_series(1, 20000)");
      // Longer than the three failed probes after which a pod is not ready.
      await writer.untilAcknowledged((await writer.now()) + 12_000);
      await untilAll("select pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 16 * 2 ^ 20");
      expect((await release.pods()).filter(({ ready }) => !ready)).toEqual([]);
      expect(await writer.server(release.service("ro"))).toMatchObject({ standby: true });
    } finally {
      await untilAll(`select pg_terminate_backend(pid) ${sleeping}`);
      await Promise.all(reports);
    }
  });

  test("hibernate: scaling to zero and back loses no row", async () => {
    const { release } = testbed();
    await expectNoLoss(testbed(), { errorFree: false }, async () => {
      await release.upgrade({ hibernate: true });
      await eventually("no pods", async () => assert.deepEqual(await release.pods(), []));
      await expect(release.upgrade({ hibernate: false, replicas: 2 })).rejects.toThrow("replicas=3");
      await release.upgrade({ hibernate: false });
    });
  });

  // This must be the last test, because the writer keeps its password.
  test("passwords: changed and regenerated Secrets reach the database", async () => {
    const { release, writer } = testbed();
    await writer.stop();
    const { pods } = await release.untilHealthy();
    const old = { postgres: await passwordIn("pg-superuser"), app: await passwordIn("pg-app") };
    await release.kubectl("patch", "secret", "pg-superuser", "-p", '{"stringData":{"password":"rotated"}}');
    await release.kubectl("delete", "secret", "pg-app", "pg-pooler-auth");
    await release.upgrade({});
    const app = await passwordIn("pg-app");
    expect([await logsIn("pg-rw", "postgres", "rotated"), await logsIn("pg-rw", "app", app)]).toEqual([true, true]);
    for (const [user, password] of Object.entries(old)) expect(await logsIn("pg-rw", user, password)).toBe(false);
    await release.refreshMounts();
    await onLeader("select pg_terminate_backend(pid) from pg_stat_activity where usename in ('quorate_pooler', 'app')");
    await eventually("a login through the pooler", async () => assert(await logsIn("pg-pooler", "app", app)));
    expect((await release.untilHealthy()).pods).toEqual(pods);
  });
});
