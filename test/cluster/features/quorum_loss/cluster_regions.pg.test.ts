import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { lostShape } from "../../../../src/features/quorum_loss/schema/lost.js";
import { rejoinShape } from "../../../../src/features/quorum_loss/schema/rejoin.js";
import { forceRemovalShape } from "../../../../src/features/quorum_loss/schema.js";
import { statusShape } from "../../../../src/json_output/schemas.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { waitFor } from "../../harness/waiting.js";
import { RegionCluster } from "../regions/harness/regions.js";
import { untilOneStream } from "../regions/harness/relays.js";

/** The rows that were acknowledged while the west was down, and the Unix times before and after them. */
interface Missing {
  readonly rows: readonly number[];
  readonly fromMs: number;
  readonly toMs: number;
}

async function run(regions: RegionCluster, id: string, ...args: string[]) {
  const { code, stdout, stderr } = await regions.commandOn(id, [...args, "-o", "json"]);
  expect(stdout, stderr).not.toBe("");
  return { code, json: JSON.parse(stdout) as unknown, output: `${stdout}${stderr}` };
}

async function lost(regions: RegionCluster, ...args: string[]) {
  const { code, json, output } = await run(regions, "b1", "lost-commits", ...args);
  expect(json, output).toMatchObject({ schema: "quorate.lost/1" });
  return { code, json: lostShape.parse(json) };
}

function confirm(regions: RegionCluster, region: string, ...args: string[]) {
  return regions.commandOn("a1", ["failover", "--confirm-region", region, ...args]);
}

async function expectRelayInWest(regions: RegionCluster, leader: string): Promise<void> {
  const relay = await untilOneStream(regions, leader, regions.ids("west"));
  await waitFor("quorate status to show the relay", HEAL_MS, async () => {
    const { nodes } = statusShape.parse((await run(regions, leader, "status")).json);
    return nodes.some(({ upstream, streaming }) => upstream === relay && streaming);
  });
}

/** The west is down. To the east, that is the same as a network partition. */
async function startEastUnconfirmed(regions: RegionCluster): Promise<void> {
  regions.startRegion("east");
  const status = await regions.untilStatusIn(
    "east",
    "a leader or a blocked election",
    ({ established, blocked }) => established || blocked?.code === "region_unconfirmed",
  );
  expect(status).toMatchObject({ established: false, blocked: { missing: ["b1", "b2"] } });
}

/** Commits on two timelines that the west never receives, and leaves all nodes down. */
async function commitWithoutWest(regions: RegionCluster, kept: readonly number[]): Promise<Missing> {
  await regions.killRegion("west");
  const fromMs = Date.now();
  const rows = [...(await regions.write(await regions.untilLeaderIn("east"), 38))];
  await regions.killRegion("east");
  await startEastUnconfirmed(regions);
  expect((await run(regions, "a1", "failover")).json).toMatchObject({ ok: false, refusal: { code: "not_possible" } });
  expect(errorCode(await confirm(regions, "east"))).toBe("confirmation_required");
  expect(errorCode(await confirm(regions, "north", "--yes"))).toBe("unknown_region");
  const confirmed = await confirm(regions, "east", "--yes");
  expect(confirmed.code, confirmed.stderr).toBe(0);
  const leader = await regions.untilLeaderIn("east");
  rows.push(...(await regions.write(leader, 2)));
  const toMs = Date.now();
  expect(await regions.rowsOn(leader)).toEqual([...kept, ...rows]);
  await regions.killRegion("east");
  return { rows, fromMs, toMs };
}

async function expectListed(regions: RegionCluster, term: number | null, missing: Missing) {
  const { code, json } = await lost(regions, "--rows");
  expect(json).toMatchObject({ term, complete: true, problems: [] });
  expect(code).toBe(0);
  expect(json.rows?.map(({ values }) => Number(values?.n)).sort((a, b) => a - b)).toEqual(missing.rows);
  expect(json.transactions).toHaveLength(missing.rows.length);
  expect(json.summary.tables).toMatchObject([
    { database: "postgres", table: "public.demo_ledger", inserts: missing.rows.length, updates: 0, deletes: 0 },
  ]);
  expect(Date.parse(json.summary.first_commit ?? "")).toBeGreaterThanOrEqual(missing.fromMs);
  expect(Date.parse(json.summary.last_commit ?? "")).toBeLessThanOrEqual(missing.toMs);
  expect(json.nodes.map(({ node }) => node).sort()).toEqual(regions.ids("east"));
  for (const { directory } of json.nodes)
    expect(await readdir(join(directory, "wal"))).toContainEqual(expect.stringMatching(/^[0-9A-F]{24}$/));
  const text = await regions.commandOn("b1", ["lost-commits", "--rows"]);
  expect(text.code).toBe(0);
  expect(text.stdout).toContain(`{"n":"${missing.rows[0]}"}`);
  return { transactions: json.transactions, rows: json.rows };
}

async function rejoinAndSwitchBack(regions: RegionCluster): Promise<string> {
  const rejoined = await run(regions, "b1", "readmit", "--yes");
  expect(rejoined, rejoined.output).toMatchObject({ code: 0, json: { remaining: [] } });
  const oldData = rejoinShape.parse(rejoined.json).nodes.flatMap(({ old_data }) => old_data);
  expect(oldData.map((dir) => existsSync(join(dir, "global", "pg_control")))).toEqual([true, true]);
  // `quorate status` does not exit with 0 while old data is kept.
  expect(await run(regions, "b1", "readmit", "--discard-old-data", "--yes")).toMatchObject({ code: 0 });
  expect(oldData.filter((dir) => existsSync(dir))).toEqual([]);
  expect(await regions.cluster.untilHealthy()).toMatchObject({ ruleset: { regions: { home: "west" } } });
  const switched = await run(regions, "b1", "switchover", "--region", "east");
  expect(switched.code, switched.output).toBe(0);
  const leader = await regions.untilLeaderIn("east");
  expect(switched.json).toMatchObject({ ok: true, region: "east", home: "east", leader });
  return leader;
}

test("the west replaces a lost home region, which lists its lost commits, rejoins and leads again", async (context) => {
  const regions = await RegionCluster.start(context, "A", { plan: { detect: "5s" } });
  const east = regions.ids("east");
  const first = await regions.untilLeaderIn("east");
  expect(errorCode(await confirm(regions, "east", "--yes"))).toBe("not_needed");
  expect(await lost(regions)).toMatchObject({ code: 0, json: { term: null, transactions: [] } });
  await expectRelayInWest(regions, first);
  const startedMs = Date.now();
  const kept = [...(await regions.write(first, 5))];
  await regions.untilRowsIn("west", kept);
  const missing = await commitWithoutWest(regions, kept);

  // The west has restarted, so the time comes from the WAL on disk.
  regions.startRegion("west");
  const { leader: promoted, output } = await regions.giveUpEast();
  const removal = forceRemovalShape.parse(output);
  for (const bound of [removal.plan?.missing_after, removal.missing_after]) {
    expect(Date.parse(bound?.time ?? "")).toBeGreaterThanOrEqual(startedMs);
    expect(Date.parse(bound?.time ?? "")).toBeLessThanOrEqual(missing.fromMs);
  }
  kept.push(...(await regions.write(promoted, 2)));
  expect(await regions.rowsOn(promoted)).toEqual(kept);
  const unreachable = await lost(regions);
  expect(unreachable).toMatchObject({ code: 1, json: { complete: false, transactions: [] } });
  expect(unreachable.json.problems.map(({ node }) => node).sort()).toEqual(east);

  // The earlier confirmation has expired. A leader in the east would be a split brain.
  await regions.killRegion("west");
  await startEastUnconfirmed(regions);
  for (const id of east) await expect(regions.write(id, 1), id).rejects.toThrow();
  expect(await regions.statusIn("east")).toMatchObject({ established: false });
  regions.startRegion("west");
  await regions.untilLeaderIn("west");
  await regions.untilStatusIn("west", "the east to return", ({ nodes }) => nodes.every(({ reachable }) => reachable));
  for (const id of east)
    await waitFor(`${id} to be notified`, HEAL_MS, () => regions.cluster.logEvents(id, "given_up").length > 0);
  const listed = await expectListed(regions, removal.term, missing);

  const leader = await rejoinAndSwitchBack(regions);
  kept.push(...(await regions.write(leader, 2)));
  expect(await regions.rowsOn(leader)).toEqual(kept);
  await regions.untilRowsIn("west", kept);

  // The saved report needs neither the old data nor a leader.
  await regions.cluster.killNodes([leader, ...regions.ids("west")]);
  expect((await lost(regions, "--rows")).json).toMatchObject(listed);
});
