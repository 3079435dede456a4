import { expect, test } from "vitest";
import { HEAL_MS } from "../harness/cluster.js";
import { sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const shared = sharedCluster({ detect: "3s", sections: { rejoin: { keep_wal: "256MB" } } });

// Since PostgreSQL 18, a lost slot refuses connections.
test("two of three nodes accept writes after one clone, whose checkpoint invalidates the node's slot", async () => {
  const cluster = shared();
  const { leader, term } = await cluster.untilHealthy();
  const [lagging = "", other = ""] = cluster.others(leader);
  const query = (sql: string) => cluster.queryValue(leader, sql);
  const writeSegments = async (count: number) => {
    for (let i = 0; i < count; i++) {
      await query("insert into t default values");
      await query("select pg_switch_wal()");
    }
  };
  const slotStatus = () =>
    query(`select wal_status from pg_replication_slots where slot_name like 'quorate_${lagging}%'`);
  await query("create table t(n serial)");
  await cluster.killNode(lagging);
  await writeSegments(20);
  await query("checkpoint");
  await waitFor("the slot to be recreated", HEAL_MS, async () => (await slotStatus()) === "reserved");
  await writeSegments(18);
  await cluster.killNode(other);
  await waitFor("the leader to step down", HEAL_MS, () => cluster.logEvents(leader, "stepped_down").length > 0);
  const clones = cluster.logEvents(lagging, "swapped").length;

  cluster.start(lagging);
  await waitFor("a clone", 2 * HEAL_MS, () => cluster.logEvents(lagging, "swapped").length > clones);
  expect(await cluster.untilLeaderAfter(term)).toBe(leader);
  await query("insert into t default values");
  expect(cluster.logEvents(lagging, "swapped")).toHaveLength(clones + 1);
  cluster.start(other);
  await cluster.untilHealthy();
});
