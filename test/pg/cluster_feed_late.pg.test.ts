import { appendFile } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { SMALL } from "../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { Mirror } from "./cluster/mirror.js";
import { ownCluster } from "./cluster/scenarios.js";
import { waitFor, waitForValue } from "./cluster/waiting.js";

/**
 * The lowest limit that the configuration accepts. Every node retains 1 GB regardless, so the test must write that
 * much.
 */
const KEPT_MB = 256;
const KEPT_ANYWAY_MB = 1024;

test("limits WAL retention for a stopped consumer, which then fails with place_lost", async (context) => {
  const settings = { ...SMALL, wal_level: "logical" };
  const cluster = await ownCluster(context, await TestCluster.create(2, { settings }));
  await appendFile(cluster.home.config, `rejoin:\n  keep_wal: ${KEPT_MB}MB\n`);
  cluster.startAll();
  const { leader } = await cluster.healed();
  const ask = (sql: string) => cluster.askPostgres(leader, sql);
  await ask("create table late (n int primary key)");
  await ask("create publication late for table late");
  const options = { publication: "late", slot: "late" };
  const first = new Mirror(cluster, "n", { ...options, start: "snapshot" });
  onTestFinished(() => first.stop());
  const spared = await waitForValue("the slot's WAL retention limit", HEAL_MS, async () => {
    return (await first.feed.progress())?.sparedBytes ?? null;
  });
  expect(
    spared > 0n && spared <= BigInt(KEPT_ANYWAY_MB + 2 * 16) * 1_048_576n,
    `remaining WAL retention: ${spared} bytes`,
  ).toBe(true);
  await first.stop();

  const status = "select wal_status from pg_replication_slots where slot_name = 'late'";
  await waitFor("PostgreSQL to invalidate the slot", HEAL_MS, async () => {
    await ask(
      "select count(pg_logical_emit_message(false, 'late', repeat('x', 1000000))) from generate_series(1, 100)",
    );
    await ask("checkpoint");
    return (await ask(status)) === "lost";
  });
  const second = new Mirror(cluster, "n", options);
  onTestFinished(() => second.stop());
  await waitFor("the consumer to fail", HEAL_MS, () => second.failure !== null);
  expect(second.failure).toMatchObject({ code: "place_lost" });
  expect(await ask(status), "the slot still exists").toBe("lost");

  // A new snapshot can reuse the slot name.
  await ask("insert into late values (1)");
  const third = new Mirror(cluster, "n", { ...options, start: "snapshot" });
  onTestFinished(() => third.stop());
  await third.has(1, HEAL_MS);
});
