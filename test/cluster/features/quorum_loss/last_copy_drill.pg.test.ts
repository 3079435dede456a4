/** A drill of `quorate force-remove --keep` on a snapshot, whose isolation from the live cluster ends by mistake. */
import { execFile } from "node:child_process";
import { rename, rm } from "node:fs/promises";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { paste } from "../../harness/hints.js";
import { TestNetwork } from "../../harness/network.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { forceRemove } from "./harness/last_copy.js";

const ALL_ROWS = "select string_agg(n::text, ',' order by n) from kept";

/** Runs a copy of the node at its address. @returns a function that destroys the copy and starts the original. */
async function openSnapshot(cluster: TestCluster, network: TestNetwork, id: string): Promise<() => Promise<void>> {
  const { dataDir } = cluster.node(id);
  const original = `${dataDir}.original`;
  await cluster.killNode(id);
  network.isolate(id);
  await rename(dataDir, original);
  await promisify(execFile)("cp", ["-a", original, dataDir]);
  // The replay check covers the history of the original nodes.
  cluster.start(id, ["--record", cluster.recording("copy")]);
  await waitFor("the copy to start", HEAL_MS, () => cluster.logEvents(id, "copied").length > 0);
  const { code, stdout, stderr } = await network.commandOn(id, ["force-remove", "--keep", id, "--yes"]);
  expect(code, stdout + stderr).toBe(0);
  return async () => {
    await cluster.killNode(id);
    await rm(dataDir, { recursive: true });
    await rename(original, dataDir);
    cluster.start(id);
  };
}

test("members that a drill has stopped recover with every acknowledged row", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { detect: "5s" }));
  const network = await TestNetwork.create(cluster);
  onTestFinished(() => network.close());
  cluster.startAll();
  const leader = await cluster.leader();
  const [copied = "", follower = ""] = cluster.others(leader);
  const acknowledged: string[] = [];
  const insert = async () => {
    const n = String(acknowledged.length + 1);
    await cluster.queryValue(leader, `insert into kept values (${n})`);
    acknowledged.push(n);
  };
  await cluster.queryValue(leader, "create table kept (n int)");
  await insert();
  const hasRows = async (id: string) =>
    (await cluster.queryValue(id, ALL_ROWS).catch(() => null)) === acknowledged.join();
  await waitFor("the first row in the snapshot", HEAL_MS, () => hasRows(copied));

  const destroyCopy = await openSnapshot(cluster, network, copied);
  await cluster.queryValue(copied, "insert into kept values (-1)");
  await insert();
  network.heal();
  const fails = (work: Promise<unknown>) =>
    work.then(
      () => false,
      () => true,
    );
  await waitFor("the leader to stop", HEAL_MS, () => fails(insert()));
  await waitFor("the follower to stop", HEAL_MS, () => fails(cluster.queryValue(follower, "select")));

  await destroyCopy();
  await cluster.untilStatus("the original", (now) => now.leader === null && now.nodes.every((node) => node.reachable));
  const opened = await forceRemove(cluster, `--keep ${leader} --yes`);
  expect(opened, JSON.stringify(opened)).toMatchObject({ ok: true });
  const { code, stdout, stderr } = await paste(cluster, "quorate readmit --yes");
  expect(code, stdout + stderr).toBe(0);

  await waitFor(
    "quorate status to exit with 0",
    HEAL_MS,
    async () => (await paste(cluster, "quorate status")).code === 0,
  );
  expect((await cluster.status())?.ruleset?.cohort.toSorted()).toEqual(cluster.ids);
  // The insert that failed may have committed.
  await cluster.queryValue(leader, `delete from kept where n = ${acknowledged.length + 1}`);
  await insert();
  for (const id of cluster.ids) await waitFor(`exactly the acknowledged rows on ${id}`, HEAL_MS, () => hasRows(id));
});
