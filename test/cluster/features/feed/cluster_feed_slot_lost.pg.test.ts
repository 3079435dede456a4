import { appendFile } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor, waitForValue } from "../../harness/waiting.js";
import { Mirror } from "./harness/mirror.js";

/**
 * The lowest limit that the configuration accepts. Every node retains 1 GB regardless, so the test must write that
 * much.
 */
const KEEP_WAL_MB = 256;
const MIN_RETAINED_MB = 1024;

test("limits WAL retention for a stopped consumer, which then fails with place_lost", async (context) => {
  const settings = { ...LOW_MEMORY_SETTINGS, wal_level: "logical" };
  const cluster = await dedicatedCluster(context, await TestCluster.create(2, { settings }));
  await appendFile(cluster.home.config, `rejoin:\n  keep_wal: ${KEEP_WAL_MB}MB\n`);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const query = (sql: string) => cluster.queryValue(leader, sql);
  await query("create table late (n int primary key)");
  await query("create publication late for table late");
  const options = { publication: "late", slot: "late" };
  const first = new Mirror(cluster, "n", { ...options, start: "snapshot" });
  onTestFinished(() => first.stop());
  const remainingBytes = await waitForValue("the slot's WAL retention limit", HEAL_MS, async () => {
    return (await first.feed.progress())?.sparedBytes ?? null;
  });
  expect(
    remainingBytes > 0n && remainingBytes <= BigInt(MIN_RETAINED_MB + 2 * 16) * 1_048_576n,
    `remaining WAL retention: ${remainingBytes} bytes`,
  ).toBe(true);
  await first.stop();

  const status = "select wal_status from pg_replication_slots where slot_name = 'late'";
  await waitFor("PostgreSQL to invalidate the slot", HEAL_MS, async () => {
    await query(
      "select count(pg_logical_emit_message(false, 'late', repeat('x', 1000000))) from generate_series(1, 100)",
    );
    await query("checkpoint");
    return (await query(status)) === "lost";
  });
  const second = new Mirror(cluster, "n", options);
  onTestFinished(() => second.stop());
  await waitFor("the consumer to fail", HEAL_MS, () => second.failure !== null);
  expect(second.failure).toMatchObject({ code: "place_lost" });
  expect(await query(status), "the slot still exists").toBe("lost");

  // A new snapshot can reuse the slot name.
  await query("insert into late values (1)");
  const third = new Mirror(cluster, "n", { ...options, start: "snapshot" });
  onTestFinished(() => third.stop());
  await third.untilRow(1, HEAL_MS);
});
