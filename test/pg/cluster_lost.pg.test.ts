import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findMissingAfter } from "../../src/admin/lost/missing_after.js";
import { lostShape } from "../../src/api/lost_schemas.js";
import { forceRemovalShape } from "../../src/api/operation_schemas.js";
import { loadConfig } from "../../src/config/load.js";
import { RegionCluster } from "./cluster/regions.js";

test("quorate lost lists exactly the rows that the writer's ledger says are missing", async (context) => {
  const regions = await RegionCluster.start(context, "A");
  const lost = async (...args: string[]) => {
    const { code, stdout, stderr } = await regions.commandOn("b1", ["lost", "-o", "json", ...args]);
    expect(stdout, stderr).toContain("quorate.lost/1");
    return { code, json: lostShape.parse(JSON.parse(stdout)) };
  };
  expect(await lost()).toMatchObject({ code: 0, json: { term: null, transactions: [] } });
  const startedMs = Date.now();
  const { missing, missingFromMs, missingToMs } = await regions.loseEast({ missing: 40 });
  // The time must come from the WAL on disk, not from what the survivors observed.
  await regions.killRegion("west");
  regions.startRegion("west");
  const removal = forceRemovalShape.parse((await regions.giveUpEast()).output);
  for (const bound of [removal.plan?.missing_after, removal.missing_after]) {
    expect(Date.parse(bound?.time ?? "")).toBeGreaterThanOrEqual(startedMs);
    expect(Date.parse(bound?.time ?? "")).toBeLessThanOrEqual(missingFromMs);
  }
  const unreachable = await lost();
  expect(unreachable).toMatchObject({ code: 1, json: { complete: false, transactions: [] } });
  expect(unreachable.json.problems.map(({ node }) => node).sort()).toEqual(regions.ids("east"));

  regions.heal();
  regions.startRegion("east");
  await regions.untilStatusIn("west", "the east to return", ({ nodes }) => nodes.every(({ reachable }) => reachable));
  const { code, json } = await lost("--rows");
  expect(json).toMatchObject({ term: removal.term, complete: true, problems: [] });
  expect(code).toBe(0);
  expect(json.rows?.map(({ values }) => Number(values?.n)).sort((a, b) => a - b)).toEqual(missing);
  expect(json.transactions).toHaveLength(missing.length);
  expect(json.summary.tables).toMatchObject([
    { database: "postgres", table: "public.demo_ledger", inserts: missing.length, updates: 0, deletes: 0 },
  ]);
  expect(Date.parse(json.summary.first_commit ?? "")).toBeGreaterThanOrEqual(missingFromMs);
  expect(Date.parse(json.summary.last_commit ?? "")).toBeLessThanOrEqual(missingToMs);
  expect(json.nodes.map(({ node }) => node).sort()).toEqual(regions.ids("east"));
  for (const { directory } of json.nodes)
    expect(await readdir(join(directory, "wal"))).toContainEqual(expect.stringMatching(/^[0-9A-F]{24}$/));
  const text = await regions.commandOn("b1", ["lost", "--rows"]);
  expect(text.code).toBe(0);
  expect(text.stdout).toContain(`{"n":"${missing[0]}"}`);

  // The saved report needs neither the old data nor a leader.
  await regions.killRegion("west");
  expect((await lost("--rows")).json).toMatchObject({ transactions: json.transactions, rows: json.rows });
});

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
  const removal = await regions.commandOn("b1", ["give-up", "a1", "w1", "--yes"]);
  expect(removal.code, removal.stderr).toBe(0);
  await regions.untilLeaderIn("west");
  regions.startRegion("third");
  await regions.untilStatusIn("west", "the witness to return", ({ nodes }) =>
    nodes.some(({ id, reachable }) => id === "w1" && reachable),
  );
  const { stdout } = await regions.commandOn("b1", ["lost", "-o", "json"]);
  expect(lostShape.parse(JSON.parse(stdout))).toMatchObject({
    complete: false,
    problems: [{ node: "a1", code: "no_response" }],
    summary: { tables: [{ database: "postgres", table: "public.demo_ledger", inserts: missing.length }] },
  });
  const loaded = await loadConfig({ file: regions.cluster.home.config, env: {}, secrets: "skip" });
  if (loaded.kind === "refused") throw new Error("invalid configuration");
  const bound = await findMissingAfter({ config: loaded.config, tls: null }, ["w1"]);
  expect(Date.parse(bound?.time ?? "")).toBeGreaterThanOrEqual(fromMs);
});
