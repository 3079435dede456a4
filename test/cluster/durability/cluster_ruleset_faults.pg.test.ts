import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { plainStandbyNames, writePolicy, zonesOf } from "../harness/policy_config.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

/** The events that a leader logs during a ruleset change, in order. */
const PHASES = ["change_asked", "change_joint", "change_proposed", "change_marked", "change_done"];
/** A sidecar hang short enough that neither the fencing watchdog nor the lease expires. */
const FROZEN_MS = 300;

test("a policy change is either completed or has no effect if the leader is killed in any phase", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(4));
  await writePolicy(cluster, "majority", zonesOf("aabb"));
  cluster.startAll();
  const { home } = cluster;
  const load = await loadOn(cluster);
  for (const [index, phase] of PHASES.entries()) {
    const { leader } = await cluster.untilHealthy();
    const eventCount = cluster.logEvents(leader, phase).length;
    const [requested, previous] = index % 2 === 0 ? ["zones:2", "majority"] : ["majority", "zones:2"];
    const command = quorate(["policy", "set", requested, "-c", home.config]);
    await waitFor(`${leader} to log ${phase}`, HEAL_MS, () => cluster.logEvents(leader, phase).length > eventCount);
    await cluster.killNode(leader);
    await load.expectProgress();
    cluster.start(leader);
    const { ruleset } = await cluster.untilHealthy();
    expect(ruleset).toMatchObject({ decided: true });
    expect([POLICIES[requested], POLICIES[previous]]).toContainEqual(ruleset?.policy);
    await command;
    expect((await quorate(["policy", "set", requested, "-c", home.config])).code).toBe(0);
  }
  cluster.expectOneLeaderPerTerm();
  await load.stopAndVerify();
});

const POLICIES: Readonly<Record<string, unknown>> = {
  majority: "majority",
  "zones:2": { spread: "zone", at_least: 2 },
};

test("fails over between the two eligible leaders of six nodes, each with its own synchronous standbys", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(6));
  const leaders = { n1: { at_least: 1, of: ["n2", "n3"] }, n4: { at_least: 1, of: ["n5", "n6"] } };
  await writePolicy(cluster, { leaders }, {});
  cluster.startAll();
  const first = (await cluster.untilHealthy()).leader;
  const second = first === "n1" ? "n4" : "n1";
  expect(["n1", "n4"]).toContain(first);
  const load = await loadOn(cluster);
  for (const [victim, successor] of [
    [first, second],
    [second, first],
  ] as const) {
    await cluster.killNode(victim);
    await load.expectProgress();
    const { leader, enforced } = await cluster.untilStatus(
      `${successor} to become leader`,
      (status) => status.leader === successor,
    );
    expect(plainStandbyNames(enforced?.names)).toBe(leader === "n1" ? "ANY 1 n2 n3" : "ANY 1 n5 n6");
    cluster.start(victim);
    await cluster.untilHealthy();
  }
  await load.stopAndVerify();
});

test("commits continue if a required follower dies while the leader's sidecar is killed or hangs", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(4));
  const nodes = zonesOf("abbc");
  await writePolicy(cluster, { zones: 3 }, { ...nodes, n1: { ...nodes.n1, priority: 9 } });
  cluster.startAll();
  const load = await loadOn(cluster);
  for (const fault of ["killed", "hangs"] as const) {
    // Only with n1 as leader does the setting require one of n2 and n3, which the other can replace.
    if ((await cluster.untilHealthy()).leader !== "n1")
      await quorate(["switchover", "--to", "n1", "-c", cluster.home.config]);
    const { leader, enforced } = await cluster.untilHealthy();
    expect(leader).toBe("n1");
    const needed = plainStandbyNames(enforced?.names).includes("n2") ? "n2" : "n3";
    const sidecar = cluster.sidecarOf(leader);
    if (fault === "killed") await cluster.killSidecar(leader);
    else sendSignal(sidecar, "SIGSTOP");
    await cluster.killNode(needed);
    if (fault === "killed") cluster.start(leader);
    else {
      await sleep(FROZEN_MS);
      sendSignal(sidecar, "SIGCONT");
    }
    await load.expectProgress();
    cluster.start(needed);
    await cluster.untilHealthy();
  }
  cluster.expectOneLeaderPerTerm();
  await load.stopAndVerify();
});

test("replaces one member with another in a single step while clients write", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap());
  const load = await loadOn(cluster);
  const leader = await cluster.leader();
  const [removed = ""] = cluster.others(leader);
  const added = await cluster.addNode();
  cluster.start(added);
  const swap = ["policy", "set", "majority", "--join", added, "--remove", removed, "--wait", "2m"];
  const { code, stderr } = await quorate([...swap, "-c", cluster.configOf(added)]);
  expect(code, stderr).toBe(0);
  await load.expectProgress();
  const { ruleset } = await cluster.untilStatus("the new member to stream", ({ nodes }) =>
    nodes.some(({ id, voter, streaming }) => id === added && voter && streaming === true),
  );
  expect(ruleset?.cohort).toEqual(cluster.ids.filter((id) => id !== removed).sort());
  // The load reads from the nodes that existed when it started.
  await load.stopAndVerifyOn([leader], leader);
});
