import { expect, type TestContext, test } from "vitest";
import { HEAL_MS } from "../../harness/cluster.js";
import { waitFor } from "../../harness/waiting.js";
import type { Topology } from "./harness/region_examples.js";
import { type Region, RegionCluster } from "./harness/regions.js";
import { untilOneStream } from "./harness/relays.js";

/** Verifies the manual's comparison of the files in deploy/examples/regions. */

/** An example cluster, and the rows that it has acknowledged. */
class Example {
  readonly acked: number[] = [];

  private constructor(readonly regions: RegionCluster) {}

  static async start(context: TestContext, topology: Topology): Promise<Example> {
    // An election waits for a slow node of the home region only for a fraction of `detect`.
    return new Example(await RegionCluster.start(context, topology, { example: true, plan: { detect: "6s" } }));
  }

  /** Expects a leader in the region that commits and has every acknowledged row. */
  async expectWritesIn(region: Region): Promise<string> {
    const leader = await this.regions.untilLeaderIn(region);
    this.acked.push(...(await this.regions.write(leader, 3)));
    expect(await this.regions.rowsOn(leader)).toEqual(this.acked);
    return leader;
  }

  async expectCommitToWaitFor(leader: string, standbys: readonly string[], count = 1): Promise<void> {
    const { cluster } = this.regions;
    expect(await cluster.queryValue(leader, "show synchronous_standby_names")).toMatch(`ANY ${count} `);
    const sql = `select string_agg(split_part(application_name, '@', 1), ' ' order by application_name)
      from pg_stat_replication where sync_state = 'quorum'`;
    const matches = async () => (await cluster.queryValue(leader, sql)) === standbys.join(" ");
    await waitFor(`the synchronous standbys ${standbys}`, HEAL_MS, matches);
  }

  /** Waits until the nodes of the region report that no leader can be elected. */
  async expectBlockedIn(region: Region): Promise<void> {
    await this.regions.untilStatusIn(region, "a blocked election", (now) => now.blocked !== null && !now.established);
  }

  async restartAll(): Promise<void> {
    for (const region of ["east", "west", "third"] as const) this.regions.startRegion(region);
    await this.regions.cluster.untilHealthy();
  }

  /** Without a third site, the loss of the east needs `give-up`, and loses the commits that the west lacks. */
  async expectForcedPromotion(): Promise<void> {
    const { kept, leader } = await this.regions.forcePromotion();
    this.acked.push(...kept);
    expect(await this.expectWritesIn("west")).toBe(leader);
  }
}

test("standby-region.yaml commits and fails over without the west, which is promoted manually", async (context) => {
  const example = await Example.start(context, "A");
  const { regions } = example;
  const leader = await example.expectWritesIn("east");
  const otherHomeNodes = regions.ids("east").filter((id) => id !== leader);
  await example.expectCommitToWaitFor(leader, otherHomeNodes);
  const relay = await untilOneStream(regions, leader, regions.ids("west"));
  const isEncrypted = "select bool_and(ssl) from pg_stat_replication join pg_stat_ssl using (pid)";
  expect(await regions.cluster.queryValue(relay, isEncrypted)).toBe("true");

  await regions.killRegion("west");
  await example.expectWritesIn("east");
  await regions.cluster.killNode(leader);
  await example.expectWritesIn("east");

  await example.restartAll();
  await example.expectForcedPromotion();
});

test("two-regions.yaml commits without the west, but needs both regions for an election", async (context) => {
  const example = await Example.start(context, "B");
  const { regions } = example;
  const leader = await example.expectWritesIn("east");
  const otherHomeNodes = regions.ids("east").filter((id) => id !== leader);
  await example.expectCommitToWaitFor(leader, otherHomeNodes);

  await regions.killRegion("west");
  await example.expectWritesIn("east");
  await regions.cluster.killNode(leader);
  await example.expectBlockedIn("east");
  regions.startRegion("west");
  await example.expectWritesIn("east");

  await example.restartAll();
  await example.expectForcedPromotion();
});

test("witness-site.yaml loses no commit with any one site or any two nodes, and keeps committing", async (context) => {
  const example = await Example.start(context, "C");
  const { regions } = example;
  const first = await example.expectWritesIn("east");
  await example.expectCommitToWaitFor(first, regions.cluster.others(first), 2);

  for (const down of ["b2", "w1"]) {
    await regions.cluster.killNode(down);
    await regions.cluster.killNode(await example.expectWritesIn("east"));
    await example.expectWritesIn("east");
    await example.restartAll();
  }

  await regions.killRegion("west");
  await example.expectWritesIn("east");
  await example.restartAll();

  // Only the east and the witness have these rows.
  const last = await example.expectWritesIn("east");
  regions.cut("east", "west");
  example.acked.push(...(await regions.write(last, 3)));
  await regions.killRegion("east");
  await example.expectWritesIn("west");
});
