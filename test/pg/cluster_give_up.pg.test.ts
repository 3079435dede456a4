/** @module-tag gate */
import { rename } from "node:fs/promises";
import { expect, test } from "vitest";
import { giveUpShape } from "../../src/api/operation_schemas.js";
import { GIVEN_UP_ADVICE } from "../../src/core/view/membership.js";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../src/local_cluster/client.js";
import { HOST } from "../../src/local_cluster/plan.js";
import { errorCode } from "../cli/cli_run.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { order } from "./cluster/cohort_order.js";
import { quorate } from "./cluster/command.js";
import { ownCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

const ROWS = 50;

test("the last of three nodes leads once the others are force-removed, and they never lead again", async (context) => {
  const cluster = await ownCluster(context, await TestCluster.founded());
  const leader = await cluster.leader();
  const [last = "", other = ""] = cluster.others(leader);
  const gone = [leader, other];
  // With the other follower down, the last node must acknowledge each of these commits.
  await cluster.killNode(other);
  await write(cluster, leader, 1);
  await cluster.killNode(leader);
  for (const id of gone) await rename(cluster.node(id).dataDir, aside(cluster, id));
  await cluster.untilStatus(
    "the last node to report the missing quorum",
    ({ blocked }) => blocked?.code === "not_enough",
  );

  const dry = await giveUp(cluster, gone, "--dry-run");
  expect(dry).toMatchObject({
    code: 0,
    ok: true,
    plan: { remaining: [last], policy: "majority", lost_with: [gone.sort()] },
  });
  expect(dry.plan?.newest).toMatchObject({ node: last });
  const unasked = await quorate(["give-up", ...gone, "-c", cluster.home.config]);
  expect([unasked.code, errorCode(unasked)]).toEqual([64, "confirmation_required"]);
  expect(await giveUp(cluster, [leader], "--yes")).toMatchObject({ code: 4, refusal: { missing: [other] } });
  expect(await giveUp(cluster, gone, "--yes")).toMatchObject({ code: 0, ok: true, leader: last });
  await write(cluster, last, ROWS + 1);
  expect(await rowsOf(cluster, last)).toBe(String(2 * ROWS));

  // Under the old ruleset these two nodes form a majority.
  for (const id of gone) await rename(aside(cluster, id), cluster.node(id).dataDir);
  for (const id of gone) cluster.start(id);
  const back = await cluster.untilStatus("the other nodes to report that they were force-removed", ({ nodes }) =>
    nodes.every(({ id, why_not }) => id === last || why_not?.includes(GIVEN_UP_ADVICE) === true),
  );
  expect(back).toMatchObject({ leader: last, established: true });
  for (const id of gone) await expect(connect({ host: HOST, port: cluster.node(id).pgPort }, 1000)).rejects.toThrow();
  expect((await order(cluster, "join", other)).refusal).toMatchObject({
    code: "invalid_ruleset",
    next_step: GIVEN_UP_ADVICE,
  });

  // With an empty data directory the machine joins as a new node, and each commit is on two nodes again.
  await cluster.killNode(other);
  await rename(cluster.node(other).dataDir, aside(cluster, other));
  cluster.start(other);
  await waitFor(`${other} to wait for a join request`, HEAL_MS, () => cluster.marks(other, "outside").length > 0);
  expect(await order(cluster, "join", other)).toMatchObject({ code: 0, ok: true });
  await write(cluster, last, 2 * ROWS + 1);
  expect(await rowsOf(cluster, other)).toBe(String(3 * ROWS));
  cluster.expectOneLeaderPerTerm();
});

function aside(cluster: TestCluster, id: string): string {
  return `${cluster.node(id).dataDir}.aside`;
}

async function giveUp(cluster: TestCluster, gone: readonly string[], ...more: readonly string[]) {
  const { code, stdout, stderr } = await quorate([
    "give-up",
    ...gone,
    "-c",
    cluster.home.config,
    "-o",
    "json",
    ...more,
  ]);
  if (stdout === "") throw new Error(`quorate give-up exited with code ${code}: ${stderr}`);
  return { code, ...giveUpShape.parse(JSON.parse(stdout)) };
}

/** Commits each row separately. All rows are acknowledged when this returns. */
async function write(cluster: TestCluster, id: string, from: number): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(id).pgPort }, CONNECT_PATIENTLY_MS);
  try {
    await client.query("create table if not exists public.kept (n bigint primary key)");
    for (let n = from; n < from + ROWS; n++) await client.query("insert into public.kept values ($1)", [n]);
  } finally {
    hangUp(client);
  }
}

function rowsOf(cluster: TestCluster, id: string): Promise<string | null> {
  return cluster.askPostgres(id, "select count(*) from public.kept");
}
