import { existsSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { rejoinShape } from "../../../../src/features/quorum_loss/schema/rejoin.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { RegionCluster } from "../regions/harness/regions.js";

/** A stalled host must neither move the leader nor end a node's wait for the first clone in its region. */
const plan = { detect: "5s" };

async function rejoin(regions: RegionCluster, ...args: readonly string[]) {
  const { code, stdout, stderr } = await regions.commandOn("b1", ["readmit", ...args, "-o", "json"]);
  const parsed = rejoinShape.safeParse(JSON.parse(stdout || "null"));
  if (!parsed.success) throw new Error(`quorate readmit exited with code ${code}: ${stdout}${stderr}`);
  return { code, ...parsed.data };
}

async function bringEastBack(regions: RegionCluster): Promise<void> {
  regions.heal();
  regions.startRegion("east");
  for (const id of regions.ids("east"))
    await waitFor(`${id} to be notified`, HEAL_MS, () => regions.cluster.logEvents(id, "given_up").length > 0);
}

/** The sources of the clones that these nodes have started. */
function cloneSources({ cluster }: RegionCluster, ids: readonly string[]): unknown[] {
  return ids.flatMap((id) => cluster.logEvents(id, "cloning").map(({ data }) => data.source ?? data.leader));
}

test("one command brings the old region back, with one clone from the other region", async (context) => {
  const regions = await RegionCluster.start(context, "A", { olderSpelling: true, plan });
  const { cluster } = regions;
  const east = regions.ids("east");
  expect(cloneSources(regions, regions.ids("west"))).toEqual([await cluster.leader(), "b1"]);
  const { kept, missing, leader, oldLeader } = await regions.forcePromotion();
  const later = await regions.write(leader, 5);
  expect(await rejoin(regions, "--yes")).toMatchObject({ code: 4, refusal: { code: "node_unreachable" } });
  await bringEastBack(regions);

  expect(await rejoin(regions, "b2", "--yes")).toMatchObject({ code: 4, refusal: { code: "not_force_removed" } });
  const policy = { at_least: 2, of: { region: "west" } };
  const planned = east.map((id) => ({ id, steps: ["renew", "join"], old_data: [] }));
  expect(await rejoin(regions, "--dry-run")).toMatchObject({ code: 0, nodes: planned, policy });
  const unconfirmed = await regions.commandOn("b1", ["readmit"]);
  expect([unconfirmed.code, errorCode(unconfirmed)]).toEqual([64, "confirmation_required"]);

  const before = east.map((id) => cloneSources(regions, [id]).length);
  const result = await rejoin(regions, "--yes");
  expect(result).toMatchObject({ code: 0, leader, remaining: [] });
  expect(east.flatMap((id, i) => cloneSources(regions, [id]).slice(before[i])).sort()).toEqual([
    expect.stringMatching(/^a/),
    leader,
  ]);
  expect(result.nodes.find(({ id }) => id === oldLeader)?.lost?.transactions).toBeGreaterThanOrEqual(missing.length);
  const oldData = result.nodes.flatMap(({ old_data }) => old_data);
  expect(oldData.map((dir) => existsSync(join(dir, "global", "pg_control")))).toEqual([true, true]);
  await regions.untilRowsIn("east", [...kept, ...later]);
  for (const id of east) expect(await regions.rowsOn(id)).toEqual([...kept, ...later]);
  expect(await rejoin(regions, "--yes")).toMatchObject({ code: 0, nodes: [] });

  expect(await rejoin(regions, "--discard-old-data", "--yes")).toMatchObject({ code: 0 });
  expect(oldData.filter((dir) => existsSync(dir))).toEqual([]);
  expect(result.nodes.map(({ lost }) => existsSync(lost?.directory ?? ""))).toEqual([true, true]);
  expect((await regions.commandOn("b1", ["policy", "set", cluster.configOf("b1")])).code).toBe(0);
  const last = await regions.write(await regions.untilLeaderIn("east"), 1);
  await regions.untilRowsIn("west", [...kept, ...later, ...last]);
});

test("the command resumes after the returning nodes were killed", async (context) => {
  const regions = await RegionCluster.start(context, "A", { plan });
  const { cluster } = regions;
  const { kept, leader } = await regions.forcePromotion();
  await bringEastBack(regions);

  const interrupted = regions.commandOn("b1", ["readmit", "--yes", "--wait", "1s"]);
  const isCloning = (id: string) => cluster.logEvents(id, "cloning").some(({ data }) => data.leader === leader);
  await waitFor("a clone to begin", HEAL_MS, () => regions.ids("east").some(isCloning));
  await regions.killRegion("east");
  regions.startRegion("east");
  await interrupted;
  await cluster.untilStatus("all sidecars to run", ({ nodes }) => nodes.every(({ reachable }) => reachable));

  expect(await rejoin(regions, "--yes")).toMatchObject({ code: 0, leader, remaining: [] });
  const later = await regions.write(leader, 5);
  await regions.untilRowsIn("east", [...kept, ...later]);
  const { nodes } = await rejoin(regions, "--discard-old-data", "--dry-run");
  expect(nodes.map(({ steps, old_data }) => [steps, old_data.length])).toEqual([
    [["discard"], 1],
    [["discard"], 1],
  ]);
});

test("a node without readable WAL, and one that only its own file lists, rejoin and keep their data", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.losesCommits = true;
  cluster.startAll();
  const leader = await cluster.leader();
  const [survivor = "", damaged = ""] = cluster.others(leader);
  const commandOn = (id: string, ...args: string[]) => quorate([...args, "-c", cluster.configOf(id)], HEAL_MS);
  const succeed = async (id: string, ...args: string[]) => {
    const { code, stdout, stderr } = await commandOn(id, ...args, "-o", "json");
    expect(code, `${stdout}${stderr}`).toBe(0);
    return JSON.parse(stdout) as unknown;
  };
  await cluster.killNode(survivor);
  const spare = await cluster.addNode();
  cluster.start(spare);
  await succeed(spare, "join", spare);
  await cluster.queryValue(leader, "create table lost as select 1");
  await cluster.killNodes([leader, damaged, spare]);
  const walDir = join(cluster.node(damaged).dataDir, "pgdata", "pg_wal");
  for (const name of await readdir(walDir)) if (/^[0-9A-F]{24}$/.test(name)) await rm(join(walDir, name));

  cluster.start(survivor);
  await cluster.untilStatus("the missing quorum", ({ blocked }) => blocked?.code === "not_enough");
  await succeed(survivor, "force-remove", leader, damaged, "--yes");
  for (const id of [damaged, spare]) cluster.start(id);
  for (const id of [damaged, spare])
    await waitFor(`${id} to be notified`, HEAL_MS, () => cluster.logEvents(id, "given_up").length > 0);

  expect(errorCode(await commandOn(survivor, "readmit", damaged, "--yes"))).toBe("wal_unreadable");
  expect(cluster.logEvents(damaged, "rejoin_requested")).toEqual([]);
  const results = [
    await succeed(survivor, "readmit", damaged, "--allow-unsaved", "--yes"),
    await succeed(spare, "readmit", spare, "--yes"),
  ];
  const nodes = results.flatMap((json) => rejoinShape.parse(json).nodes);
  expect(nodes).toMatchObject([
    { id: damaged, steps: ["renew", "join"], lost: null },
    { id: spare, steps: ["renew", "join"], lost: { transactions: 1 } },
  ]);
  const oldData = nodes.flatMap(({ old_data }) => old_data);
  expect(oldData.map((dir) => existsSync(join(dir, "global", "pg_control")))).toEqual([true, true]);
  const members = [survivor, damaged, spare].sort().join();
  await cluster.untilStatus("three members", ({ ruleset }) => [...(ruleset?.cohort ?? [])].sort().join() === members);
});
