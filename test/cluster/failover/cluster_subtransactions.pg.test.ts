/** Hot standby cannot begin during a transaction with many subtransactions: design/postgres.md#trap-27 */

import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const CODE = "hot_standby_blocked";
const SUBTRANSACTION = "begin insert into orders values (0); exception when others then raise; end;";

const pgdataOf = (cluster: TestCluster, id: string) => join(cluster.node(id).dataDir, "pgdata");

/** Leaves 70 subtransactions open across the last checkpoint, and then commits one row. */
async function openTransaction(cluster: TestCluster) {
  const { leader, term } = await cluster.untilHealthy();
  await cluster.queryValue(leader, "drop table if exists orders; create table orders (n int)");
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  client.on("error", () => undefined);
  onTestFinished(() => disconnect(client));
  await client.query(`begin; do $$ begin for i in 1..70 loop ${SUBTRANSACTION} end loop; end $$`);
  await cluster.queryValue(leader, "checkpoint");
  await cluster.queryValue(leader, "insert into orders values (1)");
  await expectRows(cluster, 1);
  for (const id of cluster.others(leader)) await cluster.queryValue(id, "checkpoint");
  return { leader, term, client };
}

async function expectRows(cluster: TestCluster, rows: number): Promise<void> {
  for (const id of cluster.ids) {
    const hasRows = async () => (await cluster.queryValue(id, "select count(*) from orders")) === String(rows);
    await waitFor(`${rows} rows on ${id}`, HEAL_MS, hasRows);
  }
}

function untilBlocked(cluster: TestCluster, ids: readonly string[]) {
  return cluster.untilStatus(`${ids} to report ${CODE}`, ({ nodes }) =>
    ids.every((id) => nodes.find((node) => node.id === id)?.troubles?.some(({ code }) => code === CODE)),
  );
}

async function blockFollowers(cluster: TestCluster, leader: string): Promise<void> {
  for (const id of cluster.others(leader)) {
    await cluster.killNode(id);
    cluster.start(id);
    await untilBlocked(cluster, [id]);
    await cluster.untilStatus(`${id} to stream`, ({ nodes }) => nodes.some((n) => n.id === id && n.streaming));
  }
}

async function expectRecoveryFromPowerCut(cluster: TestCluster): Promise<void> {
  await openTransaction(cluster);
  const before = new Map(cluster.ids.map((id) => [id, cluster.logEvents(id, CODE).length]));
  await cluster.killNodes(cluster.ids);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  expect(cluster.logEvents(leader, CODE).length).toBeGreaterThan(before.get(leader) ?? 0);
  await expectRows(cluster, 1);
}

test("a blocked node is promoted without process titles", async (context) => {
  const settings = { update_process_title: "off" };
  await expectRecoveryFromPowerCut(await dedicatedCluster(context, await TestCluster.bootstrap({ settings })));
});

describe("a transaction with more than 64 subtransactions is open", () => {
  const shared = sharedCluster({ walSegment: "1MB" });

  test("restarted followers keep the leader's lease and acknowledge its commits", async () => {
    const cluster = shared();
    const { leader, term, client } = await openTransaction(cluster);
    const clones = () => cluster.logs().filter(({ mark }) => mark === "cloning").length;
    const before = clones();
    await blockFollowers(cluster, leader);
    await client.query("insert into orders select generate_series(1, 50000); commit");
    await cluster.queryValue(leader, "checkpoint");
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
    await expectRows(cluster, 50_071);
    expect(clones()).toBe(before);
  });

  test("blocked followers elect a leader with every commit, under a ruleset that neither has read by SQL", async () => {
    const cluster = shared();
    const { leader } = await openTransaction(cluster);
    const [ineligible = "", candidate = ""] = cluster.others(leader);
    await blockFollowers(cluster, leader);
    expect(await quorate(["maintenance", ineligible, "-c", cluster.home.config])).toMatchObject({ code: 0 });
    // The candidate must catch up from a node without SQL.
    await cluster.killNode(candidate);
    await cluster.queryValue(leader, "insert into orders select generate_series(1, 50000)");
    await cluster.killNode(leader);
    cluster.start(candidate);
    expect(await cluster.untilLeader([leader])).toBe(candidate);
    expect(cluster.logEvents(candidate, "caught_up")[0]).toMatchObject({ data: { source: ineligible } });
    cluster.start(leader);
    await cluster.untilHealthy();
    await expectRows(cluster, 50_001);
    expect(await quorate(["maintenance", ineligible, "--end", "-c", cluster.home.config])).toMatchObject({ code: 0 });
  });

  test("a node that is cloned meanwhile joins once the transaction ends", async () => {
    const cluster = shared();
    const { leader, client } = await openTransaction(cluster);
    const [victim = ""] = cluster.others(leader);
    await cluster.killNode(victim);
    await rm(cluster.node(victim).dataDir, { recursive: true });
    cluster.start(victim);
    await untilBlocked(cluster, [victim]);
    await client.query("rollback");
    await cluster.untilHealthy();
    await expectRows(cluster, 1);
  });

  test("all nodes are killed, and elect a leader", () => expectRecoveryFromPowerCut(shared()));

  test("a crashed leader rejoins", async () => {
    const cluster = shared();
    const { leader } = await openTransaction(cluster);
    // A former primary follows during its crash recovery, and may then replay past the end of the transaction.
    const startsWithoutSql = () => [CODE, "crash_recovery"].flatMap((event) => cluster.logEvents(leader, event)).length;
    const before = startsWithoutSql();
    await cluster.crashLeader(leader);
    await cluster.untilHealthy();
    await expectRows(cluster, 1);
    expect(startsWithoutSql()).toBeGreaterThan(before);
  });

  test("a crashed leader that has diverged rejoins", async () => {
    const cluster = shared();
    const { leader } = await openTransaction(cluster);
    const followers = cluster.others(leader);
    // Connect in advance, because the lease expires soon after the followers are frozen.
    const local = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
    for (const id of followers) cluster.freezeNode(id);
    await local.query("set synchronous_commit = local; insert into orders values (2)").finally(() => disconnect(local));
    await cluster.killNodes(cluster.ids);
    for (const id of followers) cluster.start(id);
    await cluster.untilLeader([leader]);
    cluster.start(leader);
    await cluster.untilHealthy();
    await expectRows(cluster, 1);
    expect(existsSync(`${pgdataOf(cluster, leader)}.damaged`)).toBe(false);
  });
});
