/** Locks and connections of database users: design/sessions.md#sidecar-sessions */
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { probe } from "../../../src/postgres/session/startup_probe.js";
import { UNLOGGED_TABLES } from "../../../src/postgres/sql/databases.js";
import { OBSERVE_LEADER } from "../../../src/postgres/sql/replication.js";
import { HEAL_MS } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { SqlClients } from "../harness/sql_clients.js";
import { waitFor } from "../harness/waiting.js";

/** Longer than any stall that a leader tolerates with the timings of a test. */
const HOLD_MS = 9_000;

const shared = sharedCluster({ settings: { max_connections: 30 } });

async function onLeader() {
  const cluster = shared();
  const { leader, term } = await cluster.untilHealthy();
  const clients = new SqlClients(cluster.node(leader).pgPort);
  onTestFinished(() => clients.close());
  const expectSameLeader = async () => expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  return { cluster, leader, clients, expectSameLeader };
}

test("a locked unlogged table is counted without waiting, and the leader stays", async () => {
  const { cluster, leader, clients, expectSameLeader } = await onLeader();
  const load = await loadOn(cluster);
  const job = await clients.run("create unlogged table staging as select 1 as n", "begin; truncate staging");
  expect(await cluster.queryValue(leader, `set lock_timeout = 1000; ${UNLOGGED_TABLES}`)).toBe("1");
  await waitFor("the sidecar to count the table", HEAL_MS, async () => {
    const { stdout } = await quorate(["status", "-o", "json", "-c", cluster.home.config]);
    return /"unlogged_tables": *1/.test(stdout);
  });
  await job.query("drop table staging; commit");
  await load.stopAndVerify();
  await expectSameLeader();
});

test("an observation needs no lock on a shared catalog", async () => {
  const { clients } = await onLeader();
  const observer = await clients.run("set lock_timeout = 1000", OBSERVE_LEADER);
  await clients.run("begin; lock pg_authid, pg_database");
  expect((await observer.query(OBSERVE_LEADER)).rows).toMatchObject([{ state: "streaming" }, { state: "streaming" }]);
});

test.each(["pg_authid", "pg_class"])("a lock on %s, which blocks logins, is no fault", async (catalog) => {
  const { cluster, clients, expectSameLeader } = await onLeader();
  const holder = await clients.run(`begin; lock ${catalog}`);
  await delay(HOLD_MS);
  await holder.query("commit");
  await expectSameLeader();
  expect(cluster.logs().filter(({ mark }) => mark === "probe_failed")).toEqual([]);
});

test("superusers who take all connection slots keep their sessions, and client access is still verified", async () => {
  const { cluster, leader, clients, expectSameLeader } = await onLeader();
  const writer = await clients.open();
  const sessions = [];
  // Enough WAL for the leader to repeat its rulesets. Its probes take a slot briefly.
  for (let round = 0; round < 4; round++) {
    sessions.push(...(await clients.takeAllSlots()));
    await writer.query("select pg_logical_emit_message(true, 'test', repeat('x', 20000000))");
    await delay(HOLD_MS / 4);
  }
  expect(await probe({ host: HOST, port: cluster.node(leader).pgPort }, HEAL_MS)).toEqual({ kind: "open" });
  for (const session of sessions) await session.query("select");
  clients.close();
  await expectSameLeader();
});

test.each(["pg_authid", "pg_class", "quorate.ruleset_history"])(
  "a leader that dies with %s locked is replaced",
  async (table) => {
    const { cluster, leader, clients } = await onLeader();
    // Waits until a follower has replayed the lock.
    const flush = "select pg_logical_emit_message(true, 'test', '')";
    const writer = await clients.run("set synchronous_commit = remote_apply", flush);
    await clients.run(`begin; lock ${table}`);
    await writer.query(flush);
    await cluster.killNode(leader);
    await cluster.untilLeader([leader]);
    expect(cluster.logs().filter(({ data }) => data?.code === "promotion_failed")).toEqual([]);
    cluster.start(leader);
    await cluster.untilHealthy();
  },
);
