import { appendFile } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { SMALL } from "../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { Mirror } from "./cluster/mirror.js";
import { ownCluster } from "./cluster/scenarios.js";
import { waitFor, waitForValue } from "./cluster/waiting.js";

/** The smallest bound that the configuration takes. Every node keeps 1 GB anyway, so that much is written. */
const KEPT_MB = 256;
const KEPT_ANYWAY_MB = 1024;

test("a consumer that stays away fills no disk, and is told that its place is gone", async (context) => {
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
  const spared = await waitForValue("the bound of the slot", HEAL_MS, async () => {
    return (await first.feed.progress())?.sparedBytes ?? null;
  });
  expect(spared > 0n && spared <= BigInt(KEPT_ANYWAY_MB + 2 * 16) * 1_048_576n, `${spared} bytes are spared`).toBe(
    true,
  );
  await first.stop();

  const status = "select wal_status from pg_replication_slots where slot_name = 'late'";
  await waitFor("Postgres to give up the slot", HEAL_MS, async () => {
    await ask(
      "select count(pg_logical_emit_message(false, 'late', repeat('x', 1000000))) from generate_series(1, 100)",
    );
    await ask("checkpoint");
    return (await ask(status)) === "lost";
  });
  const second = new Mirror(cluster, "n", options);
  onTestFinished(() => second.stop());
  await waitFor("the consumer to be told", HEAL_MS, () => second.failure !== null);
  expect(second.failure).toMatchObject({ code: "place_lost" });
  expect(await ask(status), "the slot still exists").toBe("lost");

  // It begins anew under the same name.
  await ask("insert into late values (1)");
  const third = new Mirror(cluster, "n", { ...options, start: "snapshot" });
  onTestFinished(() => third.stop());
  await third.has(1, HEAL_MS);
});
