import { describe, expect, test } from "vitest";
import { ADMIN_CALLS, sendAdminRequest } from "../../../../src/grpc/admin_request_client.js";
import type { HandoverJson } from "../../../../src/json_output/operation_schemas.js";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { loadOn } from "../../harness/scenarios.js";
import { waitForValue } from "../../harness/waiting.js";
import { RegionCluster } from "./harness/regions.js";

/** Five nodes share the host, and an unplanned election would move the leader. */
const plan = { detect: "5s" };

async function run<T = HandoverJson>(regions: RegionCluster, ...args: string[]) {
  const { code, stdout, stderr } = await regions.commandOn("b1", [...args, "-o", "json"]);
  return { code, json: JSON.parse(stdout) as T, output: `${stdout}${stderr}` };
}

async function switchTo(regions: RegionCluster, region: "east" | "west"): Promise<void> {
  await regions.cluster.untilHealthy();
  const { code, json, output } = await run(regions, "switchover", "--region", region);
  expect(code, output).toBe(0);
  expect(json).toMatchObject({ ok: true, region, home: region, leader: await regions.untilLeaderIn(region) });
}

/** Sends only the first request of a switch to the east, as a command that is then killed does. */
async function beginSwitchToEast({ cluster }: RegionCluster): Promise<void> {
  const { id, port, dataDir } = cluster.node(await cluster.leader());
  const leader = {
    id,
    host: HOST,
    port,
    dataDir,
    cluster: cluster.plan.cluster,
    deadlineMs: HEAL_MS,
    tls: cluster.adminTls,
  };
  const unchanged = { policy: null, members: [], join: [], remove: [], waitMs: HEAL_MS, cause: "test", dryRun: false };
  await sendAdminRequest(leader, ADMIN_CALLS.changeRules, { ...unchanged, homeSwitch: { to: "east", from: "west" } });
  expect(await cluster.untilHealthy()).toMatchObject({ ruleset: { regions: { home: "east", previous_home: "west" } } });
}

/** The status of a healthy cluster. */
async function healthyStatus(regions: RegionCluster) {
  await regions.cluster.untilHealthy();
  const { json } = await run<StatusJson>(regions, "status");
  const codes = json.nodes.flatMap(({ troubles }) => (troubles ?? []).map(({ code }) => code));
  const drift = codes.filter((code) => ["policy_ignored", "members_ignored", "in_maintenance"].includes(code));
  return { regions: json.ruleset?.regions, drift, warnings: json.warnings };
}

describe("the home region", () => {
  test("with manual failover, a region switch under load loses nothing, and no file reverts it", async (context) => {
    const regions = await RegionCluster.start(context, "A", { plan });
    const load = await loadOn(regions.cluster);
    const refused = await run(regions, "switchover", "--to", "b1");
    expect(refused).toMatchObject({ code: 4, json: { refusal: { code: "target_not_eligible" } } });
    const unknown = await run(regions, "switchover", "--region", "north");
    expect(unknown).toMatchObject({ code: 4, json: { refusal: { code: "region_unknown" } } });
    const dry = await run(regions, "switchover", "--region", "west", "--dry-run");
    expect(dry, dry.output).toMatchObject({ code: 0, json: { dry_run: true, home: "east", leader: "a1" } });

    await switchTo(regions, "west");
    await load.expectProgress();
    expect(await run(regions, "policy", "set", regions.cluster.configOf("b1"))).toMatchObject({ code: 0 });
    expect(await healthyStatus(regions)).toEqual({
      regions: { home: "west", failover: "manual", previous_home: null, outside_home: ["a1", "a2"] },
      drift: [],
      warnings: [],
    });
    await switchTo(regions, "west");

    // An interrupted switch is reverted before the leader has moved, and another is completed afterwards.
    await beginSwitchToEast(regions);
    expect((await healthyStatus(regions)).warnings).toEqual([expect.stringContaining("switchover --region east")]);
    await switchTo(regions, "west");
    await beginSwitchToEast(regions);
    expect(await run(regions, "switchover", "--to", "a1")).toMatchObject({ code: 0 });
    await switchTo(regions, "east");
    expect(await healthyStatus(regions)).toMatchObject({
      regions: { previous_home: null, outside_home: ["b1", "b2"] },
      warnings: [],
    });
    await load.expectProgress();
    await load.stopAndVerify();
    expect(regions.cluster.logs().filter(({ mark }) => mark === "drained")).toHaveLength(2);

    await regions.cluster.killNode("b2");
    await regions.untilStatusIn("east", "b2 to be down", ({ nodes }) => nodes.some(({ reachable }) => !reachable));
    const incomplete = await run(regions, "switchover", "--region", "west");
    expect(incomplete).toMatchObject({ code: 4, json: { home: "east", refusal: { missing: ["b2"] } } });
  });

  test("with a witness, the status reports a leader outside the home until a switch moves either", async (context) => {
    const regions = await RegionCluster.start(context, "C", { plan });
    const load = await loadOn(regions.cluster);
    expect(await run(regions, "switchover", "--to", "b1")).toMatchObject({ code: 0 });
    expect((await healthyStatus(regions)).warnings).toEqual([expect.stringContaining("switchover --region east")]);
    for (const home of ["west", "east", "west"] as const) {
      await switchTo(regions, home);
      await load.expectProgress();
      expect(await healthyStatus(regions)).toMatchObject({ regions: { home }, drift: [], warnings: [] });
    }
    await load.stopAndVerify();
  });

  test("a commit that only the other region has does not move the leader there", async (context) => {
    const regions = await RegionCluster.start(context, "C", { east: 2, plan });
    const { cluster, network } = regions;
    const before = await regions.write("a1", 3);
    await regions.untilRowsIn("east", before);
    network.partition(["a1"], ["a2"]);
    const extra = await regions.write("a1", 1);
    await regions.untilRowsIn("west", extra);
    await cluster.killNode("a1");
    const leader = await cluster.untilLeader(["a1"]);
    expect(leader).toBe("a2");
    const rows = await waitForValue("a2 to accept clients", HEAL_MS, () => regions.rowsOn("a2").catch(() => null));
    expect(rows).toEqual([...before, ...extra]);
    expect(cluster.logEvents("a2", "caught_up")).toHaveLength(1);
  });
});
