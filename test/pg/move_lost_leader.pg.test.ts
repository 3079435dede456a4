import { describe, expect, type TestContext, test } from "vitest";
import { SMALL } from "../../src/demo/plan.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { switchUntil } from "./cluster/held_switch.js";
import { HAS_DUMP, Moving } from "./cluster/moving.js";
import { ownCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

async function following(context: TestContext) {
  const cluster = await ownCluster(
    context,
    await TestCluster.founded({ settings: { ...SMALL, wal_level: "logical" } }),
  );
  return { cluster, moving: await Moving.following(cluster) };
}

/** The others may not lead before that. It refuses while they may still hear the node. */
async function giveUp(cluster: TestCluster, id: string): Promise<void> {
  let said = "";
  const isDone = async () => {
    const { code, stderr } = await quorate(["give-up", id, "--yes", "-c", cluster.home.config], HEAL_MS);
    said = stderr;
    return code === 0;
  };
  await waitFor(() => `${id} to be given up: ${said}`, HEAL_MS, isDone);
  await cluster.untilLed([id]);
}

async function copiesAgain(moving: Moving): Promise<void> {
  expect((await moving.run("status")).stdout).toMatch(/several leaders.*next: quorate move start --resync/);
  await moving.done("start");
  expect((await moving.run("switch")).stderr).toContain("The last rows before that may be missing");
  await moving.done("start", "--anew");
  await moving.done("status", "--wait");
}

async function switches(moving: Moving): Promise<void> {
  await moving.done("switch");
  await moving.application.goesOn();
  await moving.hasAll();
}

describe.skipIf(!HAS_DUMP)("a move whose new side loses its leader for good", () => {
  test("before the switch copies again", async (context) => {
    const { cluster, moving } = await following(context);
    const leader = await cluster.leader();
    await cluster.killNode(leader);
    await moving.application.goesOn();
    await giveUp(cluster, leader);
    await copiesAgain(moving);
    await switches(moving);
  });

  test("while the old side is shut is taken back, and copies again", async (context) => {
    const { cluster, moving } = await following(context);
    const { leader, ended } = await switchUntil(cluster, "shut");
    await cluster.killNode(leader);
    expect(await ended).toMatch(/^4 .*The cutover was cancelled/s);
    await moving.application.goesOn();
    await giveUp(cluster, leader);
    await copiesAgain(moving);
    await switches(moving);
  });

  test("after the decision has everything at the next leader", async (context) => {
    const { cluster, moving } = await following(context);
    const { leader, ended } = await switchUntil(cluster, "decided");
    await cluster.killNode(leader);
    expect(await ended).toMatch(/^[14] .*repeat the command/s);
    await giveUp(cluster, leader);
    await switches(moving);
  });

  test("can be cancelled on the old side alone", async (context) => {
    const { cluster, moving } = await following(context);
    const leader = await cluster.leader();
    await cluster.killNode(leader);
    expect((await moving.run("cancel")).stderr).toContain("quorate move cancel ADDRESS");
    await moving.done("cancel", moving.uri);
    const rest = "select (select count(*) from pg_replication_slots) + (select count(*) from pg_publication)";
    expect(await moving.old.ask(rest, "shop")).toBe("0");
    cluster.start(leader);
    await cluster.healed();
    expect((await moving.run("status")).stderr).toContain("quorate move cancel clears the new side too");
    await moving.done("cancel");
    expect(await moving.askNew("select count(*) from pg_subscription")).toBe("0");
    await cluster.killNode(leader);
    await cluster.untilLed([leader]);
  });
});
