import { expect, test } from "vitest";
import { errorCode } from "../cli/cli_run.js";
import { RegionCluster } from "./cluster/regions.js";

test("a restarted region elects no leader without another region or a confirmation", async (context) => {
  const regions = await RegionCluster.start(context, "A");
  const confirm = (region: string, ...args: string[]) =>
    regions.commandOn("a1", ["failover", "--confirm-region", region, ...args]);
  const restartEast = async () => {
    regions.startRegion("east");
    const status = await regions.untilStatusIn(
      "east",
      "a leader or a blocked election",
      ({ established, blocked }) => established || blocked?.code === "region_unconfirmed",
    );
    expect(status).toMatchObject({ established: false, blocked: { missing: ["b1", "b2"] } });
  };
  expect(errorCode(await confirm("east", "--yes"))).toBe("not_needed");

  // Both regions lose power, and only the east returns. To the east, that is the same as a network partition.
  const kept = await regions.write(await regions.untilLeaderIn("east"), 2);
  await regions.untilRowsIn("west", kept);
  await regions.cluster.killNodes(regions.cluster.ids);
  await restartEast();
  const plain = await regions.commandOn("a1", ["failover", "-o", "json"]);
  expect(JSON.parse(plain.stdout)).toMatchObject({ ok: false, refusal: { code: "not_possible" } });
  expect(errorCode(await confirm("east"))).toBe("confirmation_required");
  expect(errorCode(await confirm("north", "--yes"))).toBe("unknown_region");
  const confirmed = await confirm("east", "--yes");
  expect(confirmed.code, confirmed.stderr).toBe(0);
  const leader = await regions.untilLeaderIn("east");
  const later = await regions.write(leader, 2);
  expect(await regions.rowsOn(leader)).toEqual([...kept, ...later]);

  // The second time, the west is promoted. A leader in the east would be a split brain.
  await regions.killRegion("east");
  regions.startRegion("west");
  const west = await regions.giveUpEast();
  const promoted = await regions.write(west.leader, 2);
  expect(await regions.rowsOn(west.leader)).toEqual([...kept, ...promoted]);
  await regions.killRegion("west");
  await restartEast();
  for (const id of regions.ids("east")) await expect(regions.write(id, 1), id).rejects.toThrow();
  expect(await regions.statusIn("east")).toMatchObject({ established: false });
});
