/** A leader that cannot write its ruleset record serves clients, and its hints repair the cause. */
import { describe, expect, onTestFinished, test } from "vitest";
import type { TestCluster } from "../harness/cluster.js";
import { commandIn, NEEDS_PSQL, paste } from "../harness/hints.js";
import { RECURRING_SETTINGS, untilProblem, untilReplayed } from "../harness/recurring_faults.js";
import { sharedCluster } from "../harness/scenarios.js";
import { SqlClients } from "../harness/sql_clients.js";

async function run(cluster: TestCluster, id: string, database: string, ...statements: readonly string[]) {
  const clients = new SqlClients(cluster.node(id).pgPort, { database });
  onTestFinished(() => clients.close());
  return clients.run(...statements);
}

async function hintOf(cluster: TestCluster, code: string, containing = ""): Promise<string> {
  const find = ({ nodes }: Awaited<ReturnType<TestCluster["untilStatus"]>>) =>
    nodes
      .flatMap(({ troubles }) => troubles ?? [])
      .find((each) => each.code === code && each.next.includes(containing));
  return find(await cluster.untilStatus(code, (status) => find(status) !== undefined))?.next ?? "";
}

async function follow(cluster: TestCluster, hint: string): Promise<void> {
  const { code, stderr } = await paste(cluster, commandIn(hint));
  expect(code, stderr).toBe(0);
}

describe("a ruleset record", NEEDS_PSQL, () => {
  const shared = sharedCluster({ settings: RECURRING_SETTINGS });

  test("does not wait for a prepared ANALYZE, nor does a sidecar restart", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    await run(cluster, leader, "postgres", "begin", "analyze", "prepare transaction 'analysis'");
    await cluster.stopSidecar(leader);
    cluster.start(leader);
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
    await cluster.killPostmaster(leader);
    await cluster.untilLeaderAfter(term);
    await run(cluster, await cluster.leader(), "postgres", "commit prepared 'analysis'");
  });

  // Follows postgres/rulesets/refusal.ts: psql
  test.for(["share", "access exclusive"])("is written late after a prepared %s lock", async (mode) => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const lock = `lock quorate.ruleset_history in ${mode} mode`;
    await run(cluster, leader, "postgres", "begin", lock, "prepare transaction 'it''s locked'");
    await cluster.killPostmaster(leader);
    const next = await cluster.untilLeaderAfter(term);
    const hint = await hintOf(cluster, "ruleset_not_written");
    const serving = (await cluster.status())?.term;
    await cluster.queryValue(next, "create table written (); drop table written");
    await follow(cluster, hint);
    expect(await cluster.untilHealthy()).toMatchObject({ leader: next, term: serving });
  });

  // Follows postgres/server/wraparound.ts: psql
  test("is written late without transaction IDs", { tags: ["gate"] }, async () => {
    const cluster = shared();
    const first = await cluster.leader();
    await run(cluster, first, "postgres", "create database shop");
    // Dating one table back stands for two billion transactions. The prepared one keeps VACUUM from freezing it.
    const old = await cluster.queryValue(first, "select (txid_current() + 2999000 + 2147483649) % 4294967296");
    await run(
      cluster,
      first,
      "shop",
      "create table orders (n int)",
      "begin",
      "lock orders in share update exclusive mode",
      "prepare transaction 'forgotten'",
      `update pg_class set relfrozenxid = '${old}' where relname = 'orders'`,
      `update pg_database set datfrozenxid = '${old}' where datname = 'shop'`,
    );
    await run(cluster, first, "postgres", "vacuum freeze", "checkpoint");
    await untilProblem(cluster, "wraparound_imminent", first);
    await untilReplayed(cluster, first);
    // A standby takes the older limit only when it starts.
    for (const id of cluster.others(first)) await cluster.queryValue(id, "checkpoint");
    await cluster.killNodes(cluster.ids);
    cluster.startAll();
    const leader = await cluster.untilLeader();
    const { term } = await untilProblem(cluster, "ruleset_not_written", leader);
    await expect(cluster.queryValue(leader, "select txid_current()")).rejects.toMatchObject({ code: "54000" });
    await follow(cluster, await hintOf(cluster, "wraparound_imminent", "ROLLBACK PREPARED"));
    await run(cluster, leader, "shop", "vacuum");
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  });
});
