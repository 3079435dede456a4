import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";

test("standbys that are promoted by hand rejoin, and their timeline wins no election", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const load = await loadOn(cluster);
  const promote = (id: string) => cluster.queryValue(id, "select pg_promote(false)");
  const keptData = (id: string) => join(cluster.node(id).dataDir, "pgdata.damaged");

  // Without any standby, the leader has no quorum until a clone is complete.
  const standbys = cluster.others((await cluster.untilHealthy()).leader);
  await Promise.all(standbys.map(promote));
  await cluster.untilStatus("both clones", () => standbys.every((id) => existsSync(keptData(id))));
  const { leader } = await cluster.untilHealthy();
  await load.expectProgress();

  // The data that was kept prevents another clone, so this node misses commits and then takes part in an election.
  const promoted = standbys.find((id) => id !== leader) ?? expect.unreachable();
  await promote(promoted);
  await cluster.untilStatus("the report", () => cluster.logEvents(promoted, "promoted_outside").length === 2);
  expect(cluster.postgresOf(promoted)).toEqual([]);
  await load.expectProgress();
  await cluster.killNodes([leader, promoted]);
  await rm(keptData(promoted), { recursive: true });
  cluster.start(promoted);
  expect(await cluster.untilLeader([leader])).not.toBe(promoted);
  cluster.start(leader);
  await cluster.untilHealthy();
  cluster.expectOneLeaderPerTerm();
  await load.stopAndVerify();
});
