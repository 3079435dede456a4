/** @module-tag gate */
import { rename } from "node:fs/promises";
import { expect, test } from "vitest";
import { FORCE_REMOVED_HINT } from "../../../../src/core/view/membership.js";
import { forceRemovalShape } from "../../../../src/features/quorum_loss/schema.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { changeMembership } from "../membership/harness/membership_request.js";

const ROWS = 50;

test("the last of three nodes leads once the others are force-removed, and they never lead again", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap());
  const leader = await cluster.leader();
  const [survivor = "", other = ""] = cluster.others(leader);
  const lostNodes = [leader, other];
  // With the other follower down, the last node must acknowledge each of these commits.
  await cluster.killNode(other);
  await write(cluster, leader, 1);
  await cluster.killNode(leader);
  for (const id of lostNodes) await rename(cluster.node(id).dataDir, backupPath(cluster, id));
  await cluster.untilStatus(
    "the last node to report the missing quorum",
    ({ blocked }) => blocked?.code === "not_enough",
  );

  const dryRun = await forceRemove(cluster, lostNodes, "--dry-run");
  expect(dryRun).toMatchObject({
    code: 0,
    ok: true,
    plan: { remaining: [survivor], policy: "majority", lost_with: [lostNodes.sort()] },
  });
  expect(dryRun.plan?.newest).toMatchObject({ node: survivor });
  const unconfirmed = await quorate(["force-remove", ...lostNodes, "-c", cluster.home.config]);
  expect([unconfirmed.code, errorCode(unconfirmed)]).toEqual([64, "confirmation_required"]);
  expect(await forceRemove(cluster, [leader], "--yes")).toMatchObject({ code: 4, refusal: { missing: [other] } });
  expect(await forceRemove(cluster, lostNodes, "--yes")).toMatchObject({ code: 0, ok: true, leader: survivor });
  await write(cluster, survivor, ROWS + 1);
  expect(await countRows(cluster, survivor)).toBe(String(2 * ROWS));

  // Under the old ruleset these two nodes form a majority.
  for (const id of lostNodes) await rename(backupPath(cluster, id), cluster.node(id).dataDir);
  for (const id of lostNodes) cluster.start(id);
  const status = await cluster.untilStatus("the other nodes to report that they were force-removed", ({ nodes }) =>
    nodes.every(({ id, why_not }) => id === survivor || why_not?.includes(FORCE_REMOVED_HINT) === true),
  );
  expect(status).toMatchObject({ leader: survivor, established: true });
  for (const id of lostNodes)
    await expect(connect({ host: HOST, port: cluster.node(id).pgPort }, 1000)).rejects.toThrow();
  expect((await changeMembership(cluster, "join", other)).refusal).toMatchObject({
    code: "invalid_ruleset",
    next_step: FORCE_REMOVED_HINT,
  });

  // With an empty data directory the machine joins as a new node, and each commit is on two nodes again.
  await cluster.killNode(other);
  await rename(cluster.node(other).dataDir, backupPath(cluster, other));
  cluster.start(other);
  await waitFor(`${other} to wait for a join request`, HEAL_MS, () => cluster.logEvents(other, "outside").length > 0);
  expect(await changeMembership(cluster, "join", other)).toMatchObject({ code: 0, ok: true });
  await write(cluster, survivor, 2 * ROWS + 1);
  expect(await countRows(cluster, other)).toBe(String(3 * ROWS));
  cluster.expectOneLeaderPerTerm();
});

function backupPath(cluster: TestCluster, id: string): string {
  return `${cluster.node(id).dataDir}.aside`;
}

async function forceRemove(cluster: TestCluster, lostNodes: readonly string[], ...extraArgs: readonly string[]) {
  const { code, stdout, stderr } = await quorate([
    "force-remove",
    ...lostNodes,
    "-c",
    cluster.home.config,
    "-o",
    "json",
    ...extraArgs,
  ]);
  if (stdout === "") throw new Error(`quorate force-remove exited with code ${code}: ${stderr}`);
  return { code, ...forceRemovalShape.parse(JSON.parse(stdout)) };
}

/** Commits each row separately. All rows are acknowledged when this returns. */
async function write(cluster: TestCluster, id: string, from: number): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(id).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  try {
    await client.query("create table if not exists public.kept (n bigint primary key)");
    for (let n = from; n < from + ROWS; n++) await client.query("insert into public.kept values ($1)", [n]);
  } finally {
    disconnect(client);
  }
}

function countRows(cluster: TestCluster, id: string): Promise<string | null> {
  return cluster.queryValue(id, "select count(*) from public.kept");
}
