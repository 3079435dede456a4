import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { outageLength } from "../../../src/core/status/outages.js";
import { historyShape } from "../../../src/json_output/inspection_schemas.js";
import { statusShape } from "../../../src/json_output/schemas.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { escapeHtml } from "../../../src/sidecar/charts/markup.js";
import { OUTAGES_FILE } from "../../../src/sidecar/node/outages/service.js";
import { HEAL_MS } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { sharedCluster } from "../harness/scenarios.js";

const POLL = { timeout: HEAL_MS, interval: 500 };

describe("quorate history and the web page", () => {
  const shared = sharedCluster();
  const json = async (command: string) =>
    JSON.parse((await quorate([command, "-c", shared().configOf("n1"), "-o", "json"])).stdout);
  const outages = async () => historyShape.parse(await json("history")).outages ?? [];
  const page = async (id: string) => (await fetch(`http://${HOST}:${shared().node(id).httpPort}/ui`)).text();

  /** Waits until every node has stored and shows the latest outage, which must span both times. */
  async function expectOutage(downMs: number, stillDownMs: number) {
    const cluster = shared();
    const { term } = await cluster.untilHealthy();
    const stored = `select count(*) from quorate.leadership_history where term = ${term} and evidence ?& '{outages,cause}'`;
    for (const id of cluster.ids) await expect.poll(() => cluster.queryValue(id, stored), POLL).toBe("1");
    const all = await outages();
    const outage = all.find(({ to_unix_ms }) => (to_unix_ms ?? 0) >= stillDownMs);
    // The last heartbeat may be processed after its sender has died.
    expect(outage?.from_unix_ms).toBeLessThan(downMs + 1000);
    for (const id of cluster.ids)
      for (const each of all) await expect.poll(() => page(id), POLL).toContain(`<td>${outageLength(each)}</td>`);
    return outage;
  }

  test("a sidecar restart is no outage, and every page has the warnings of quorate status", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    await cluster.stopSidecar(leader);
    cluster.start(leader);
    await cluster.untilHealthy();
    await cluster.queryValue(leader, "create unlogged table cache as select 1");
    const warnings = async () => statusShape.parse(await json("status")).warnings ?? [];
    await expect.poll(warnings, { ...POLL, timeout: 2 * HEAL_MS }).not.toEqual([]);
    for (const warning of await warnings())
      for (const id of cluster.ids) await expect.poll(() => page(id), POLL).toContain(escapeHtml(warning));
    expect(await outages()).toEqual([]);
  });

  test("an outage includes the failure detection", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const thaw = cluster.freezeNode(leader);
    const downMs = Date.now();
    await cluster.untilLeader([leader]).finally(thaw);
    expect(await expectOutage(downMs, downMs)).toMatchObject({ reason: "no_leader", upper_bound: false });
  });

  test("an outage includes a quorum loss and the time in which all nodes were down", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const before = await outages();
    await cluster.killNodes(cluster.others(leader));
    const downMs = Date.now();
    await expect
      .poll(async () => (await outages()).at(-1), POLL)
      .toMatchObject({ reason: "no_leader", to_unix_ms: null });
    await expect.poll(() => json("history"), POLL).toMatchObject({ node: leader, cached_at: expect.any(String) });
    expect((await outages()).slice(0, -1)).toEqual(before);
    await cluster.killNode(leader);
    cluster.startAll();
    expect(await expectOutage(downMs, Date.now())).toMatchObject({ upper_bound: true });
    expect((await outages()).slice(0, before.length)).toEqual(before);
  });

  test("an outage is unknown if the files that have its start are damaged", async () => {
    const cluster = shared();
    await cluster.killNodes(cluster.ids);
    for (const id of cluster.ids) await writeFile(join(cluster.node(id).dataDir, "state", OUTAGES_FILE), "{");
    cluster.startAll();
    const { term } = await cluster.untilHealthy();
    await expect
      .poll(outages, POLL)
      .toContainEqual(expect.objectContaining({ term, from_unix_ms: null, duration_ms: null }));
  });
});
