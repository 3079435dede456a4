import { describe, expect, type TestContext, test } from "vitest";
import { EXIT } from "../../src/admin/errors.js";
import { HOST, SMALL } from "../../src/local_cluster/plan.js";
import { SOURCE, TARGET } from "../../src/migration/api.js";
import { migration } from "../../src/migration/index.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { switchUntil } from "./cluster/held_switch.js";
import { HAS_DUMP, Moving } from "./cluster/moving.js";
import { ownCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";
import { skipAllIf } from "./requirements.js";

async function following(context: TestContext) {
  const cluster = await ownCluster(
    context,
    await TestCluster.founded({ settings: { ...SMALL, wal_level: "logical" } }),
  );
  return { cluster, moving: await Moving.following(cluster) };
}

/**
 * Force-removes the node, because the others cannot lead until then. The command is refused while the node might still
 * be reachable.
 */
async function giveUp(cluster: TestCluster, id: string): Promise<void> {
  let output = "";
  const isDone = async () => {
    const { code, stderr } = await quorate(["give-up", id, "--yes", "-c", cluster.home.config], HEAL_MS);
    output = stderr;
    return code === 0;
  };
  await waitFor(() => `${id} to be force-removed: ${output}`, HEAL_MS, isDone);
  await cluster.untilLed([id]);
}

function endpointsOf(cluster: TestCluster, moving: Moving) {
  const hosts = cluster.plan.nodes.map(({ pgPort }) => `${HOST}:${pgPort}`);
  return {
    from: { ...SOURCE, uri: moving.uri, logins: null },
    to: { ...TARGET, uri: `postgresql://postgres@${hosts.join()}/`, logins: null },
  };
}

async function copiesAgain(cluster: TestCluster, moving: Moving): Promise<void> {
  const status = await moving.run("status", "-o", "json");
  expect([status.code, JSON.parse(status.stdout).move.broken]).toEqual([EXIT.failed, expect.any(String)]);
  await moving.done("start");
  const nothing = async () => undefined;
  const options = { deadlineMs: HEAL_MS, force: false, ignoreSchemaChanges: false, binDirs: [] };
  const cutover = migration.cutover({
    ...endpointsOf(cluster, moving),
    ...options,
    settleLeaders: nothing,
    report: nothing,
  });
  await expect(cutover).rejects.toMatchObject({ code: "subscriber_failover" });
  await moving.done("start", "--anew");
  await moving.done("status", "--wait");
}

async function switches(moving: Moving): Promise<void> {
  await moving.done("switch");
  await moving.application.goesOn();
  await moving.hasAll();
}

describe("a migration whose target permanently loses its leader", () => {
  skipAllIf(!HAS_DUMP, "this PostgreSQL has no pg_dump");
  test("needs a resync if that happens before the cutover", async (context) => {
    const { cluster, moving } = await following(context);
    const leader = await cluster.leader();
    await cluster.killNode(leader);
    await moving.application.goesOn();
    await giveUp(cluster, leader);
    await copiesAgain(cluster, moving);
    await switches(moving);
  });

  test("cancels the cutover and needs a resync if that happens while writes are blocked", async (context) => {
    const { cluster, moving } = await following(context);
    const { leader, ended } = await switchUntil(cluster, "shut");
    await cluster.killNode(leader);
    expect(await ended).toMatch(/^4 /);
    await moving.application.goesOn();
    await giveUp(cluster, leader);
    await copiesAgain(cluster, moving);
    await switches(moving);
  });

  test("has all rows on the new leader if that happens after the decision", async (context) => {
    const { cluster, moving } = await following(context);
    const { leader, ended } = await switchUntil(cluster, "decided");
    await cluster.killNode(leader);
    expect(await ended).toMatch(/^[14] /);
    await giveUp(cluster, leader);
    await switches(moving);
  });

  test("can be cancelled on the source alone", async (context) => {
    const { cluster, moving } = await following(context);
    const leader = await cluster.leader();
    await cluster.killNode(leader);
    expect((await moving.run("cancel")).code).toBe(EXIT.nobodyAnswered);
    await moving.done("cancel", moving.uri);
    const rest = "select (select count(*) from pg_replication_slots) + (select count(*) from pg_publication)";
    expect(await moving.old.ask(rest, "shop")).toBe("0");
    expect(await moving.old.ask("select to_regrole('quorate_move')")).toBeNull();
    cluster.start(leader);
    await cluster.healed();
    const { from, to } = endpointsOf(cluster, moving);
    await expect(migration.progressOf(from, to)).rejects.toMatchObject({ code: "cancel_incomplete" });
    await moving.done("cancel");
    expect(await moving.askNew("select count(*) from pg_subscription")).toBe("0");
    await cluster.killNode(leader);
    await cluster.untilLed([leader]);
  });
});
