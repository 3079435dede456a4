import { readdir, rm, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { describe, test } from "vitest";
import { expectFencedAnew } from "./cluster/expectations.js";
import { expectExplained, expectHistory } from "./cluster/insight.js";
import { loadOn, sharedCluster } from "./cluster/scenarios.js";

describe("a process or a node dies under load", () => {
  const shared = sharedCluster();

  test("the leader's postmaster: another one leads, and it comes back by itself", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const victim = await cluster.leader();
    await cluster.killPostmaster(victim);
    const successor = await cluster.untilLed([victim]);
    await load.settle();
    await expectHistory(cluster, victim, successor);
  });

  test("the leader's node: another one leads, and it comes back when it is started again", {
    tags: ["gate", "gate-newest"],
  }, async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const victim = await cluster.leader();
    await cluster.killNode(victim);
    await cluster.untilLed([victim]);
    await load.goesOn();
    cluster.start(victim);
    await load.settle();
  });

  test("a follower's Postgres: it comes back by itself, under the same leader", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const { leader, term } = await cluster.healed();
    const [victim = ""] = cluster.others(leader);
    const [before] = cluster.postgresOf(victim);
    await cluster.killPostmaster(victim);
    await load.settle();
    const after = await cluster.healed();
    expect([after.leader, after.term]).toEqual([leader, term]);
    expect(cluster.postgresOf(victim)[0]?.pid).not.toBe(before?.pid);
  });

  test("a follower's node: commits go on, and it comes back when it is started again", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const { leader, term } = await cluster.healed();
    const [victim = ""] = cluster.others(leader);
    await cluster.killNode(victim);
    await cluster.untilStatus(`${victim} to be missed`, ({ nodes }) =>
      nodes.some(({ id, reachable }) => id === victim && !reachable),
    );
    await expectExplained(cluster, leader, victim);
    await load.goesOn();
    cluster.start(victim);
    await load.settle();
    const after = await cluster.healed();
    expect([after.leader, after.term]).toEqual([leader, term]);
  });

  test("the leader's sidecar alone: the others elect, and started again it fences what it finds", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const victim = await cluster.leader();
    const orphaned = cluster.postgresOf(victim);
    await cluster.killSidecar(victim);
    // Without its sidecar the old leader still takes writes, and acknowledges none. Some clients hang there meanwhile.
    await cluster.untilLed([victim]);
    cluster.start(victim);
    await load.settle();
    expectFencedAnew(cluster, victim, orphaned);
  });

  test("the leader's sidecar alone, started again at once, before another node suspects it", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const victim = await cluster.leader();
    const orphaned = cluster.postgresOf(victim);
    await cluster.killSidecar(victim);
    cluster.start(victim);
    await load.settle();
    expectFencedAnew(cluster, victim, orphaned);
  });

  test("the leader's node, and its WAL files are empty afterwards: it re-clones, and keeps the old data", {
    tags: ["gate"],
  }, async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const victim = await cluster.leader();
    await cluster.killNode(victim);
    const pgdata = join(cluster.node(victim).dataDir, "pgdata");
    const segments = (await readdir(join(pgdata, "pg_wal"))).filter((name) => /^[0-9A-F]{24}$/.test(name));
    for (const name of segments) await truncate(join(pgdata, "pg_wal", name));
    cluster.start(victim);
    await cluster.untilLed([victim]);
    await load.settle();
    const { nodes } = await cluster.healed();
    expect(nodes.find(({ id }) => id === victim)).toMatchObject({
      voter: true,
      troubles: expect.arrayContaining([expect.objectContaining({ code: "damaged_data_kept" })]),
    });
    expect(cluster.marks(victim, "wal_damaged")).toHaveLength(1);
    expect((await stat(join(`${pgdata}.damaged`, "pg_wal", segments.toSorted().at(-1) ?? ""))).size).toBe(0);
    await rm(`${pgdata}.damaged`, { recursive: true });
  });

  // Whether Postgres still runs then depends on how soon its fuse fires: test/pg/cluster_restart has the time for that.
  test("a follower's sidecar alone: commits go on, and started again it follows the same leader", async ({
    expect,
  }) => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const { leader, term } = await cluster.healed();
    const [victim = ""] = cluster.others(leader);
    await cluster.killSidecar(victim);
    await load.goesOn();
    cluster.start(victim);
    await load.settle();
    const after = await cluster.healed();
    expect([after.leader, after.term]).toEqual([leader, term]);
  });
});
