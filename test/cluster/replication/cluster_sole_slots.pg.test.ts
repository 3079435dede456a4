/** The only node that has a logical slot leads again after a fault that was not its own. */
import { expect, test } from "vitest";
import { isHealthy } from "../../../src/local_cluster/cluster_status.js";
import { LOW_MEMORY_SETTINGS } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { TestNetwork } from "../harness/network.js";
import { dedicatedCluster } from "../harness/scenarios.js";

const POLL = { timeout: HEAL_MS, interval: 200 };

test("a logical slot survives an outage of the whole network, and a crash of all nodes", async (context) => {
  const settings = { ...LOW_MEMORY_SETTINGS, wal_level: "logical" };
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { settings }));
  const network = await TestNetwork.create(cluster);
  cluster.beforeRemoval.push(() => network.close());
  cluster.startAll();
  // Among equal nodes, this one would be elected last.
  if ((await cluster.untilHealthy()).leader !== "n3")
    expect(await quorate(["switchover", "--to", "n3", "-c", cluster.home.config])).toMatchObject({ code: 0 });
  let { term } = await cluster.untilHealthy();
  await cluster.queryValue("n3", "create table orders (n int)");
  await cluster.queryValue("n3", "select pg_create_logical_replication_slot('cdc', 'test_decoding')");
  const isRecorded = () =>
    cluster.queryValue("n3", `select evidence ? 'slots' from quorate.leadership_history where term = ${term}`);

  const faults = [
    async () => {
      for (const id of cluster.ids) network.isolate(id);
      const deferred = cluster.logEvents("n3", "recovery_deferred").length;
      await expect.poll(() => cluster.logEvents("n3", "recovery_deferred").length, POLL).toBeGreaterThan(deferred);
      network.heal();
    },
    async () => {
      await Promise.all(cluster.ids.map((id) => cluster.killNode(id)));
      cluster.startAll();
    },
  ];
  for (const inject of faults) {
    await expect.poll(isRecorded, POLL).toBe("true");
    await cluster.queryValue("n3", "insert into orders values (1)");
    await inject();
    // Since PostgreSQL 17, a slot without `failover` keeps `quorate status` degraded.
    const healthy = await cluster.untilStatus("a new term", (status) => isHealthy(status) && status.term !== term);
    expect(healthy.leader).toBe("n3");
    term = healthy.term;
    const inserts = "select count(*) from pg_logical_slot_get_changes('cdc', null, null) where data ~ 'orders: INSERT'";
    // After a crash, a slot can repeat changes.
    expect(Number(await cluster.queryValue("n3", inserts))).toBeGreaterThan(0);
  }
  await expect.poll(isRecorded, POLL).toBe("true");
  expect(cluster.logEvents("n3", "logical_slots_lost")).toEqual([]);
});
