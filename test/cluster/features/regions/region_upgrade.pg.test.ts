import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configText } from "../../../../src/local_cluster/plan.js";
import { needsReleasedSidecars, releasedEntryPoints } from "../../harness/released.js";
import { RegionCluster } from "./harness/regions.js";
import { untilOneStream } from "./harness/relays.js";

const NEEDS_RELEASED = await needsReleasedSidecars();
const releasedBinary = releasedEntryPoints(NEEDS_RELEASED, ["ae7a391f"]);

test("regions fail over with mixed versions, and get a home once all are upgraded", NEEDS_RELEASED, async (context) => {
  const nodeKeys = { a1: { priority: 9 }, a2: { priority: 8 } };
  const regions = await RegionCluster.create(context, "B", { olderSpelling: true, nodeKeys, plan: { detect: "10s" } });
  const { cluster } = regions;
  regions.connectDirectly();
  for (const id of cluster.ids) cluster.entryPoints.set(id, releasedBinary("ae7a391f"));
  cluster.startAll();
  await cluster.queryValue(await cluster.leader(), "create table public.demo_ledger (n bigint primary key)");
  const rows: number[] = [];
  const expectReplication = async () => {
    rows.push(...(await regions.write(await cluster.leader(), 3)));
    for (const region of ["east", "west"] as const) await regions.untilRowsIn(region, rows);
  };
  const upgrade = async (...ids: string[]) => {
    for (const id of ids) {
      await cluster.restartSidecarWith(id, null);
      await expectReplication();
    }
  };
  const file = join(cluster.home.dir, "with-home.yaml");
  await writeFile(file, configText({ ...cluster.plan, sections: { regions: { home: "east" } } }));
  const setHome = async () => JSON.parse((await regions.commandOn("b1", ["policy", "set", file, "-o", "json"])).stdout);

  await upgrade("b1");
  const refusedByOldLeader = await regions.commandOn("b1", ["policy", "set", file]);
  expect(refusedByOldLeader.code, `${refusedByOldLeader.stdout}${refusedByOldLeader.stderr}`).toBe(4);
  await upgrade("a1");
  expect(await setHome()).toMatchObject({ ok: false, refusal: { missing: ["a2", "b2"] } });
  const { leader, term } = await cluster.untilHealthy();
  await cluster.killPostmaster(leader);
  await cluster.untilLeaderAfter(term);
  await expectReplication();

  await upgrade("a2", "b2");
  expect(await setHome()).toMatchObject({ ok: true });
  const { code, stderr } = await regions.commandOn("b1", ["switchover", "--region", "west"]);
  expect(code, stderr).toBe(0);
  await untilOneStream(regions, await regions.untilLeaderIn("west"), regions.ids("east"));
  await expectReplication();
});
