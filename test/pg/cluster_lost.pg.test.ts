import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { lostShape } from "../../src/api/lost_schemas.js";
import { forceRemovalShape } from "../../src/api/operation_schemas.js";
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
