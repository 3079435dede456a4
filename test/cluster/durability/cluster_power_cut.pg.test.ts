/** @module-tag gate */
/** These tests verify that the power cuts of the nemesis really discard unsynced data. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { controlFilesAfterCut, LoopDisk, powerCutUnsupportedReason, withTemporaryDisk } from "../harness/loop_disk.js";
import { onLoopDisks } from "../harness/power.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";

const SKIP_REASON = await powerCutUnsupportedReason();
if (SKIP_REASON !== null) process.stderr.write(`skipping power cut tests: ${SKIP_REASON}\n`);
beforeEach(({ skip }) => skip(SKIP_REASON !== null, SKIP_REASON ?? ""));

test("a power cut keeps a synced file and drops an unsynced one", async () => {
  const { synced, unsynced } = await withTemporaryDisk(controlFilesAfterCut);
  expect([synced, unsynced ?? ""]).toEqual(["synced", ""]);
});

test("a power cut works while another mount namespace still has the file system", () =>
  withTemporaryDisk(async (disk) => {
    const holder = spawn("unshare", ["--mount", "sh", "-c", "echo; exec sleep 600"]);
    onTestFinished(() => void holder.kill());
    await once(holder.stdout, "data");
    const { synced, unsynced } = await controlFilesAfterCut(disk);
    expect([synced, unsynced ?? ""]).toEqual(["synced", ""]);
  }));

test("another file system at the mount point is not shut down", () =>
  withTemporaryDisk(async (outer) => {
    // Both file systems belong to this test, so a broken guard harms nothing else.
    const inner = await LoopDisk.create(join(outer.path, "inner"));
    await inner.unmount();
    execFileSync("mount", ["--bind", outer.path, inner.path]);
    try {
      await expect(inner.cutPower()).rejects.toThrow(`${inner.path}.img`);
      await writeFile(join(outer.path, "still_writable"), "", { flush: true });
    } finally {
      execFileSync("umount", [inner.path]);
    }
  }));

test("all nodes lose power under load, seconds after the bootstrap: no acknowledged row is lost", async (context) => {
  const cluster = await dedicatedCluster(context);
  const cutPower = await onLoopDisks(cluster);
  cluster.startAll();
  const load = await loadOn(cluster, "saturating");
  await load.expectProgress();
  await cutPower(cluster.ids);
  cluster.startAll();
  await load.stopAndVerify();
});
