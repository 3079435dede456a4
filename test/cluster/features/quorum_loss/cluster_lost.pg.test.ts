import { expect, test } from "vitest";
import { loadConfig } from "../../../../src/config/load.js";
import { findMissingAfter } from "../../../../src/features/quorum_loss/command/lost/missing_after.js";
import { lostShape } from "../../../../src/features/quorum_loss/schema/lost.js";
import { RegionCluster } from "../regions/harness/regions.js";

test("a returned witness lists the commits of which it has the only copy", async (context) => {
  const regions = await RegionCluster.start(context, "C");
  regions.cluster.losesCommits = true;
  await regions.untilRowsIn("west", await regions.write("a1", 1));
  await regions.killRegion("west");
  const fromMs = Date.now();
  const missing = await regions.write("a1", 3);
  await regions.cluster.killNodes(["a1", "w1"]);
  regions.startRegion("west");
  await regions.untilStatusIn("west", "the missing quorum", ({ blocked }) => blocked?.code === "not_enough");
  const removal = await regions.commandOn("b1", ["force-remove", "a1", "w1", "--yes"]);
  expect(removal.code, removal.stderr).toBe(0);
  await regions.untilLeaderIn("west");
  regions.startRegion("third");
  await regions.untilStatusIn("west", "the witness to return", ({ nodes }) =>
    nodes.some(({ id, reachable }) => id === "w1" && reachable),
  );
  const { stdout } = await regions.commandOn("b1", ["lost-commits", "-o", "json"]);
  expect(lostShape.parse(JSON.parse(stdout))).toMatchObject({
    complete: false,
    problems: [{ node: "a1", code: "no_response" }],
    summary: { tables: [{ database: "postgres", table: "public.demo_ledger", inserts: missing.length }] },
  });
  const loaded = await loadConfig({ file: regions.cluster.home.config, env: {}, secrets: "skip" });
  if (loaded.kind === "refused") throw new Error("invalid configuration");
  const bound = await findMissingAfter({ config: loaded.config, tls: regions.cluster.adminTls }, ["w1"]);
  expect(Date.parse(bound?.time ?? "")).toBeGreaterThanOrEqual(fromMs);
});
