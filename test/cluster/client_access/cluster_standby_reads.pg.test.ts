import { readFile, writeFile } from "node:fs/promises";
import type pg from "pg";
import { describe, expect, onTestFailed, onTestFinished, test } from "vitest";
import { parseDocument } from "yaml";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const SNIPPET = new URL("../../../deploy/read_your_writes.sql", import.meta.url);
const TIMED_OUT = { code: "QR001" };
const INSTALLED = "select to_regclass('public.notes') is not null";

/** Installs the snippet once, and waits until every node has it. Returns the leader. */
async function install(cluster: TestCluster, leader: string): Promise<string> {
  if ((await cluster.queryValue(leader, INSTALLED)) !== "true") {
    await cluster.queryValue(leader, await readFile(SNIPPET, "utf8"));
    await cluster.queryValue(leader, "create role app; create table notes (n int); grant all on notes to app");
  }
  for (const id of cluster.ids)
    await waitFor(`the snippet on ${id}`, HEAL_MS, async () => (await cluster.queryValue(id, INSTALLED)) === "true");
  return leader;
}

/** A session of a role without privileges. */
async function session(cluster: TestCluster, id: string): Promise<pg.Client> {
  const client = await connect({ host: HOST, port: cluster.node(id).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  onTestFinished(() => disconnect(client));
  await client.query("set session authorization app");
  return client;
}

async function write(primary: pg.Client, n: number): Promise<string> {
  await primary.query("insert into notes values ($1)", [n]);
  return (await primary.query<{ token: string }>("select quorate_reads.token()")).rows[0]?.token ?? "";
}

const wait = (client: pg.Client, token: string | null, timeout = "60 s", inTransaction = false) =>
  client.query("call quorate_reads.wait($1, $2, $3)", [token, timeout, inTransaction]);

const has = async (client: pg.Client, n: number) =>
  (await client.query("select from notes where n = $1", [n])).rowCount === 1;

async function untilDurable(cluster: TestCluster, leader: string): Promise<void> {
  const passes = async (id: string) =>
    (await fetch(`http://${HOST}:${cluster.node(id).httpPort}/replica?durable&lag=1GB`, { method: "HEAD" })).ok;
  for (const id of cluster.others(leader)) await waitFor(`durable reads on ${id}`, HEAL_MS, () => passes(id));
  expect(await passes(leader)).toBe(false);
  await cluster.untilStatus("durable reads in the status", ({ nodes }) =>
    nodes.every((node) => node.durable_reads === (node.id !== leader)),
  );
}

describe("reads on standbys", () => {
  const shared = sharedCluster();

  test("a read is stale without the wait, and the wait refuses where it cannot work", async () => {
    const cluster = shared();
    const leader = await install(cluster, (await cluster.untilHealthy()).leader);
    await untilDurable(cluster, leader);
    const [id = ""] = cluster.others(leader);
    const [primary, standby] = [await session(cluster, leader), await session(cluster, id)];
    await cluster.queryValue(id, "select pg_wal_replay_pause()");
    const isPaused = async () => (await cluster.queryValue(id, "select pg_get_wal_replay_pause_state()")) === "paused";
    await waitFor("replay to pause", HEAL_MS, isPaused);
    const token = await write(primary, -1);
    expect(await has(standby, -1)).toBe(false);
    await expect(wait(standby, token, "50 ms")).rejects.toMatchObject(TIMED_OUT);
    await wait(primary, token, "0");
    const read = wait(standby, token).then(() => has(standby, -1));
    await cluster.queryValue(id, "select pg_wal_replay_resume()");
    expect(await read).toBe(true);

    for (const invalid of [null, "", "0/0", token.replace(/^-?\d+/, "1")])
      await expect(wait(standby, invalid)).rejects.toMatchObject({ code: "22023" });
    await expect(standby.query("select quorate_reads.token()")).rejects.toMatchObject({ code: "55000" });
    await primary.query("begin");
    await expect(write(primary, -2)).rejects.toMatchObject({ code: "25001" });
    await primary.query("rollback");
    for (const [inTransaction, code] of [
      [false, "2D000"],
      [true, "25000"],
    ] as const) {
      await standby.query("begin isolation level repeatable read");
      await expect(wait(standby, token, "1 s", inTransaction)).rejects.toMatchObject({ code });
      await standby.query("rollback");
    }
    await standby.query("begin");
    await wait(standby, await write(primary, -3), "60 s", true);
    expect(await has(standby, -3)).toBe(true);
  });

  test("none of 300 reads on alternating standbys is stale, with a failover in the middle", async () => {
    const cluster = shared();
    let leader = await install(cluster, (await cluster.untilHealthy()).leader);
    const stale: number[] = [];
    for (const first of [0, 150]) {
      const primary = await session(cluster, leader);
      const standbys = await Promise.all(cluster.others(leader).map((id) => session(cluster, id)));
      for (let n = first; n < first + 150; n += standbys.length)
        for (const [i, standby] of standbys.entries()) {
          await wait(standby, await write(primary, n + i));
          if (!(await has(standby, n + i))) stale.push(n + i);
        }
      if (first > 0) break;
      const token = await write(primary, -4);
      leader = await cluster.crashLeader(leader);
      await cluster.untilHealthy();
      await untilDurable(cluster, leader);
      for (const id of cluster.ids) {
        const client = await session(cluster, id);
        // A token can include WAL of other sessions that the failover discarded.
        await wait(client, token.replace(/[^:]+$/, "FF/0"));
        expect(await has(client, -4)).toBe(true);
      }
    }
    expect(stale).toEqual([]);
  });

  test("a standby that has lost all other nodes fails lag= after a while, and still passes /replica", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const [id = ""] = cluster.others(leader);
    const passes = async (path: string) =>
      (await fetch(`http://${HOST}:${cluster.node(id).httpPort}${path}`, { method: "HEAD" })).ok;
    await waitFor("the lag check to pass", HEAL_MS, () => passes("/replica?lag=16MB"));
    await cluster.killNodes(cluster.others(id));
    await waitFor("the lag check to fail", HEAL_MS, async () => !(await passes("/replica?lag=16MB")));
    expect([await passes("/read-only?lag=16MB"), await passes("/replica")]).toEqual([false, true]);
    for (const other of cluster.others(id)) cluster.start(other);
    await untilDurable(cluster, (await cluster.untilHealthy()).leader);
  });
});

test("an observer has no durable reads, and its higher LSN on a diverged timeline satisfies no token", async () => {
  // A delayed observer keeps diverged data and its sessions.
  const cluster = await TestCluster.create(4, { detect: "8s" }, (nodes) =>
    nodes.map((node) => (node.id === "n4" ? { ...node, keys: { observer: true } } : node)),
  );
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(`${cluster.logTail()}\n`));
  const config = parseDocument(await readFile(cluster.home.config, "utf8"));
  config.setIn(["nodes", "n4", "postgres", "settings", "recovery_min_apply_delay"], "1s");
  await writeFile(cluster.home.config, config.toString());
  cluster.startAll();
  await waitFor("the observer", HEAL_MS, () => cluster.queryValue("n4", "select 1").then(Boolean, () => false));
  const old = await install(cluster, await cluster.untilLeader());
  const check = (query: string) => fetch(`http://${HOST}:${cluster.node("n4").httpPort}/replica?${query}`);
  await waitFor("the observer's health check", HEAL_MS, async () => (await check("delayed")).ok);
  expect((await check("delayed&durable")).status).toBe(503);

  const followers = cluster.others(old).filter((id) => id !== "n4");
  await cluster.killNodes(followers);
  const skipSegment = "select pg_logical_emit_message(false, 'diverge', ''); select pg_switch_wal();";
  const end = await cluster.queryValue(old, `set synchronous_commit = local; ${skipSegment.repeat(4)}`);
  const hasReplayed = async (lsn: string | null | undefined) =>
    (await cluster.queryValue("n4", `select pg_last_wal_replay_lsn() >= '${lsn}'`)) === "true";
  await waitFor("the observer to diverge", HEAL_MS, () => hasReplayed(end));
  await cluster.killNode(old);
  for (const id of followers) cluster.start(id);
  const token = await write(await session(cluster, await cluster.untilLeader([old])), 1);

  const observer = await session(cluster, "n4");
  expect(await hasReplayed(token.split(":")[2])).toBe(true);
  await expect(wait(observer, token, "100 ms")).rejects.toMatchObject(TIMED_OUT);
  expect(await has(observer, 1)).toBe(false);
});
