import { rm } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import { FOUNDED_ADVICE } from "../../src/admin/analysis/warnings.js";
import { statusShape } from "../../src/api/schemas.js";
import type { DemoStatusNode } from "../../src/local_cluster/cluster_status.js";
import { HEAL_MS, type TestCluster } from "./cluster/cluster.js";
import { order } from "./cluster/cohort_order.js";
import { quorate } from "./cluster/command.js";
import { loadOn, sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

describe("membership changes in a running cluster", () => {
  const shared = sharedCluster();

  test("a follower and then the leader lose their disks, and each rejoins automatically as a new member", async () => {
    const cluster = shared();
    const { leader, system_identifier } = await cluster.healed();
    const load = await loadOn(cluster);
    const [wiped = "", other = ""] = cluster.others(leader);
    await wipeAndRejoin(cluster, wiped);
    await load.goesOn();
    // The new node is the only follower left, so no commit is acknowledged without it.
    await cluster.killNode(other);
    await load.goesOn();
    cluster.start(other);
    await cluster.healed();
    await cluster.killNode(leader);
    await cluster.untilLed([leader]);
    await load.goesOn();
    await wipeAndRejoin(cluster, leader);
    await load.settle();
    const after = await cluster.healed();
    expect(after.system_identifier).toBe(system_identifier);
    expect(after.ruleset).toMatchObject({ decided: true, cohort: ["n1", "n2", "n3"] });
  });

  test("adds a node that no other configuration lists, and removes a dead node and the leader", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    const { leader } = await cluster.healed();
    const [dead = "", other = ""] = cluster.others(leader);
    const added = await cluster.grow();
    cluster.start(added);
    await untilItWaits(cluster, added);
    const load = await loadOn(cluster);
    expect(await order(cluster, "join", added)).toMatchObject({ code: 0, ok: true });
    expect((await cluster.healed()).ruleset?.cohort).toEqual([...cluster.ids]);
    // A majority of four is three. Commits survive two dead nodes only because the first is removed before the second
    // is killed.
    await cluster.killNode(dead);
    expect(await order(cluster, "remove", dead)).toMatchObject({ code: 0, ok: true });
    await cluster.killNode(other);
    await load.goesOn();
    // Wait until the leader detects the failure. Otherwise it would start the change and then roll it back.
    await cluster.untilStatus(`${other} to be unreachable`, ({ nodes }) =>
      nodes.some(({ id, reachable }) => id === other && !reachable),
    );
    const refused = await order(cluster, "remove", leader);
    expect(refused).toMatchObject({ code: 4, ok: false, refusal: { code: "not_connected", missing: [other] } });
    cluster.start(other);
    cluster.start(dead);
    await cluster.healed();
    expect(await order(cluster, "remove", leader)).toMatchObject({ code: 0, ok: true });
    const next = await cluster.untilLed([leader]);
    await load.settle();
    const { ruleset, nodes } = await cluster.healed();
    expect(ruleset?.cohort).toEqual([other, added].sort());
    expect(nodes.filter(waitsForOrder).map(({ id }) => id)).toEqual([dead, leader].sort());
    expect([other, added]).toContain(next);
    await joinSecondNewNode(cluster, { added, named: other });
  });
});

/** Whether the node waits for `quorate join`. It receives no data until then. */
function waitsForOrder({ id, why_not }: DemoStatusNode): boolean {
  return why_not?.includes(`quorate join ${id}`) === true;
}

function untilItWaits(cluster: TestCluster, added: string) {
  return cluster.untilStatus(`${added} to wait for a join request`, ({ nodes }) =>
    nodes.some((node) => node.id === added && waitsForOrder(node) && node.flush_lsn === null),
  );
}

/**
 * Adds a second new node. The two new nodes do not list each other in their configuration, and must elect a leader
 * without the third.
 */
async function joinSecondNewNode(cluster: TestCluster, { added, named }: { added: string; named: string }) {
  const second = await cluster.grow();
  cluster.start(second);
  await untilItWaits(cluster, second);
  const joined = await order(cluster, "join", second, added);
  expect(joined).toMatchObject({ code: 0, ok: true });
  expect(joined.next_step).toMatch(new RegExp(`founded: true.* ${named} \\(.*\\), .*${second} \\(`));
  const load = await loadOn(cluster);
  await load.goesOn();
  await cluster.killNode(named);
  expect([added, second]).toContain(await cluster.untilLed([named]));
  await load.goesOn();
  cluster.start(named);
  await load.settle();
  expect((await cluster.healed()).ruleset?.cohort).toEqual([added, named, second].sort());
  const { stdout } = await quorate(["status", "-c", cluster.configOf(second), "-o", "json"]);
  const stale = statusShape.parse(JSON.parse(stdout)).warnings?.find((text) => text.includes(FOUNDED_ADVICE));
  expect(stale?.split(FOUNDED_ADVICE)[0]).toContain(added);
}

/** Simulates replacing the machine: deletes the node's data and state, then starts it with the same command. */
async function wipeAndRejoin(cluster: TestCluster, id: string): Promise<void> {
  const before = cluster.marks(id, "inside").length;
  await cluster.killNode(id);
  await rm(cluster.node(id).dataDir, { recursive: true });
  cluster.start(id);
  await waitFor(`${id} to be a member again`, HEAL_MS, () => cluster.marks(id, "inside").length > before);
  await cluster.healed();
}
