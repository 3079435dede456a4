import { expect, onTestFinished, test } from "vitest";
import { LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { MB } from "../../../../src/platform/format.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { untilHint } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { canMountDisks, SmallDisk } from "../../harness/small_disk.js";
import { waitFor } from "../../harness/waiting.js";
import { Mirror } from "./harness/mirror.js";

/** The lowest limit that the configuration accepts. It applies only to members. */
const KEEP_WAL_MB = 256;
const DISK_MB = 3072;

test("retains a stopped consumer's WAL until the disk is nearly full, and then fails with place_lost", async (context) => {
  context.skip(!canMountDisks(), "cannot mount file systems");
  const settings = { ...LOW_MEMORY_SETTINGS, wal_level: "logical" };
  const created = await TestCluster.create(2, { settings, sections: { rejoin: { keep_wal: `${KEEP_WAL_MB}MB` } } });
  const disks = new Map(created.ids.map((id) => [id, new SmallDisk(created.node(id).dataDir, DISK_MB)]));
  const cluster = await dedicatedCluster(context, created);
  onTestFinished(async () => {
    await cluster.killNodes(cluster.ids);
    for (const disk of disks.values()) disk.unmount();
  });
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const query = (sql: string) => cluster.queryValue(leader, sql);
  await query("create table late (n int primary key)");
  await query("create publication late for table late");
  const options = { publication: "late", slot: "late" };
  const first = new Mirror(cluster, "n", { ...options, start: "snapshot" });
  onTestFinished(() => first.stop());
  const sparedMb = async () => Number((await first.feed.progress())?.sparedBytes ?? 0n) / MB;
  await expect.poll(sparedMb, { timeout: HEAL_MS }).toBeGreaterThan(2 * KEEP_WAL_MB);
  expect(await sparedMb()).toBeLessThan(DISK_MB);
  await first.stop();

  const status = "select wal_status from pg_replication_slots where slot_name = 'late'";
  const lag = "select (pg_current_wal_lsn() - restart_lsn) / 2 ^ 20 from pg_replication_slots where slot_name = 'late'";
  while (Number(await query(lag)) < 2 * KEEP_WAL_MB) {
    await query(
      "select count(pg_logical_emit_message(true, 'late', repeat('x', 1000000))) from generate_series(1, 50)",
    );
    await query("checkpoint");
    expect(await query(status)).toMatch(/^(reserved|extended)$/);
  }
  await untilHint(cluster, "slot_retains_wal", leader);

  disks.get(leader)?.shrink(50);
  await expect.poll(() => query(status), { timeout: HEAL_MS }).toBe("lost");
  await untilHint(cluster, "slot_cut_off", leader);
  disks.get(leader)?.grow();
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
