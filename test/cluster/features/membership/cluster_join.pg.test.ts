import { rm } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import { bootstrappedHint } from "../../../../src/admin_client/analysis/warnings.js";
import { statusShape } from "../../../../src/json_output/schemas.js";
import type { LocalStatusNode } from "../../../../src/local_cluster/cluster_status.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { loadOn, sharedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { changeMembership } from "./harness/membership_request.js";

describe("membership changes in a running cluster", () => {
  const shared = sharedCluster();

  test("a follower and then the leader lose their disks, and each rejoins automatically as a new member", async () => {
    const cluster = shared();
    const { leader, system_identifier } = await cluster.untilHealthy();
    const load = await loadOn(cluster);
    const [wiped = "", other = ""] = cluster.others(leader);
    await wipeAndRejoin(cluster, wiped);
    await load.expectProgress();
    // The new node is the only follower left, so no commit is acknowledged without it.
    await cluster.killNode(other);
    await load.expectProgress();
    cluster.start(other);
    await cluster.untilHealthy();
    await cluster.killNode(leader);
    await cluster.untilLeader([leader]);
    await load.expectProgress();
    await wipeAndRejoin(cluster, leader);
    await load.stopAndVerify();
    const after = await cluster.untilHealthy();
    expect(after.system_identifier).toBe(system_identifier);
    expect(after.ruleset).toMatchObject({ decided: true, cohort: ["n1", "n2", "n3"] });
  });

  test("adds a node that no other configuration lists, and removes a dead node and the leader", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const [dead = "", other = ""] = cluster.others(leader);
    const added = await cluster.addNode();
    cluster.start(added);
    await waitUntilAwaitingJoin(cluster, added);
    const load = await loadOn(cluster);
    expect(await changeMembership(cluster, "join", added)).toMatchObject({ code: 0, ok: true });
    expect((await cluster.untilHealthy()).ruleset?.cohort).toEqual([...cluster.ids]);
    // A majority of four is three. Commits survive two dead nodes only because the first is removed before the second
    // is killed.
    await cluster.killNode(dead);
    expect(await changeMembership(cluster, "remove", dead)).toMatchObject({ code: 0, ok: true });
    await cluster.killNode(other);
    await load.expectProgress();
    // Wait until the leader detects the failure. Otherwise it would start the change and then roll it back.
    await cluster.untilStatus(`${other} to be unreachable`, ({ nodes }) =>
      nodes.some(({ id, reachable }) => id === other && !reachable),
    );
    const refused = await changeMembership(cluster, "remove", leader);
    expect(refused).toMatchObject({ code: 4, ok: false, refusal: { code: "not_connected", missing: [other] } });
    cluster.start(other);
    cluster.start(dead);
    await cluster.untilHealthy();
    expect(await changeMembership(cluster, "remove", leader)).toMatchObject({ code: 0, ok: true });
    const next = await cluster.untilLeader([leader]);
    await load.stopAndVerify();
    const { ruleset, nodes } = await cluster.untilHealthy();
    expect(ruleset?.cohort).toEqual([other, added].sort());
    expect(nodes.filter(awaitsJoin).map(({ id }) => id)).toEqual([dead, leader].sort());
    expect([other, added]).toContain(next);
    await joinSecondNewNode(cluster, { added, original: other });
  });
});

/** Whether the node waits for `quorate join`. It receives no data until then. */
function awaitsJoin({ id, why_not }: LocalStatusNode): boolean {
  return why_not?.includes(`quorate join ${id}`) === true;
}

function waitUntilAwaitingJoin(cluster: TestCluster, added: string) {
  return cluster.untilStatus(`${added} to wait for a join request`, ({ nodes }) =>
    nodes.some((node) => node.id === added && awaitsJoin(node) && node.flush_lsn === null),
  );
}

/**
 * Adds a second new node. The two new nodes do not list each other in their configuration, and must elect a leader
 * without the third.
 */
async function joinSecondNewNode(cluster: TestCluster, { added, original }: { added: string; original: string }) {
  const second = await cluster.addNode();
  cluster.start(second);
  await waitUntilAwaitingJoin(cluster, second);
  const joined = await changeMembership(cluster, "join", second, added);
  expect(joined).toMatchObject({ code: 0, ok: true });
  expect(joined.next_step).toMatch(new RegExp(`${second} \\(.*${added}`));
  expect(joined.next_step).not.toContain(`${original} (`);
  const load = await loadOn(cluster);
  await load.expectProgress();
  await cluster.killNode(original);
  expect([added, second]).toContain(await cluster.untilLeader([original]));
  await load.expectProgress();
  cluster.start(original);
  await load.stopAndVerify();
  expect((await cluster.untilHealthy()).ruleset?.cohort).toEqual([added, original, second].sort());
  const { stdout } = await quorate(["status", "-c", cluster.configOf(second), "-o", "json"]);
  const stale = statusShape.parse(JSON.parse(stdout)).warnings?.find((text) => text.includes(bootstrappedHint()));
  expect(stale?.split(bootstrappedHint())[0]).toContain(added);
}

/** Simulates replacing the machine: deletes the node's data and state, then starts it with the same command. */
async function wipeAndRejoin(cluster: TestCluster, id: string): Promise<void> {
  const before = cluster.logEvents(id, "inside").length;
  await cluster.killNode(id);
  await rm(cluster.node(id).dataDir, { recursive: true });
  cluster.start(id);
  await waitFor(`${id} to be a member again`, HEAL_MS, () => cluster.logEvents(id, "inside").length > before);
  await cluster.untilHealthy();
}
