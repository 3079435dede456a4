/** Hot standby cannot begin during a transaction with many subtransactions: docs/development/postgres.md#trap-27 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { copyFile, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../src/local_cluster/client.js";
import { HOST } from "../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser, spawnIdentity } from "../../src/platform/os_user.js";
import { HEAL_MS, type TestCluster } from "./cluster/cluster.js";
import { sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

const CODE = "hot_standby_blocked";
const SUBTRANSACTION = "begin insert into orders values (0); exception when others then raise; end;";

const pgdataOf = (cluster: TestCluster, id: string) => join(cluster.node(id).dataDir, "pgdata");

/** Leaves 70 subtransactions open across the last checkpoint, and then commits one row. */
async function openTransaction(cluster: TestCluster, { hasRestartpoints = true } = {}) {
  const { leader, term } = await cluster.untilHealthy();
  await cluster.queryValue(leader, "drop table if exists orders; create table orders (n int)");
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  client.on("error", () => undefined);
  onTestFinished(() => disconnect(client));
  await client.query(`begin; do $$ begin for i in 1..70 loop ${SUBTRANSACTION} end loop; end $$`);
  await cluster.queryValue(leader, "checkpoint");
  await cluster.queryValue(leader, "insert into orders values (1)");
  await expectRows(cluster, 1);
  if (hasRestartpoints) for (const id of cluster.others(leader)) await cluster.queryValue(id, "checkpoint");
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

describe("a transaction with more than 64 subtransactions is open", () => {
  const shared = sharedCluster({ walSegment: "1MB" });

  test("a restarted follower does not vote, and rejoins with its own data once the transaction ends", async () => {
    const cluster = shared();
    const { leader, term, client } = await openTransaction(cluster);
    const [victim = ""] = cluster.others(leader);
    const clones = cluster.logEvents(victim, "cloning").length;
    await cluster.killPostmaster(victim);
    const { nodes } = await untilBlocked(cluster, [victim]);
    expect(nodes.find(({ id }) => id === victim)).toMatchObject({ voter: false });
    await client.query("insert into orders select generate_series(1, 50000); commit");
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
    await expectRows(cluster, 50_071);
    expect(cluster.logEvents(victim, "cloning")).toHaveLength(clones);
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

  test("if all nodes are killed, the documented steps recover the cluster", async () => {
    const cluster = shared();
    const { leader, term } = await openTransaction(cluster);
    await cluster.killNodes(cluster.ids);
    cluster.startAll();
    expect(await untilBlocked(cluster, cluster.ids)).toMatchObject({ leader: null });
    await Promise.all(cluster.ids.map((id) => cluster.stopSidecar(id)));

    const page = await readFile(new URL("../../docs/operations/troubleshooting.md", import.meta.url), "utf8");
    const script = /## Blocked hot standby.*?```sh\n(.*?)```/s.exec(page)?.[1] ?? "false";
    const user = await chooseOsUser({});
    const cwd = pgdataOf(cluster, leader);
    await promisify(execFile)("sh", ["-ec", script], { cwd, ...spawnIdentity(user) });
    const segment = new RegExp(`^${Number(term).toString(16).toUpperCase().padStart(8, "0")}[0-9A-F]{16}$`);
    const [other = ""] = cluster.others(leader);
    // One more voter is enough. The third node gets its WAL from the new leader.
    for (const name of (await readdir(join(cwd, "pg_wal"))).filter((each) => segment.test(each))) {
      const target = join(pgdataOf(cluster, other), "pg_wal", name);
      await copyFile(join(cwd, "pg_wal", name), target);
      await chownToUser(user, target);
    }
    cluster.startAll();
    await cluster.untilHealthy();
    await expectRows(cluster, 1);
    for (const id of cluster.ids) expect(existsSync(`${pgdataOf(cluster, id)}.damaged`)).toBe(false);
  });

  test("a crashed leader rejoins", async () => {
    const cluster = shared();
    const { leader } = await openTransaction(cluster);
    const before = cluster.logEvents(leader, CODE).length;
    await cluster.crashLeader(leader);
    await cluster.untilHealthy();
    await expectRows(cluster, 1);
    expect(cluster.logEvents(leader, CODE).length).toBeGreaterThan(before);
  });

  test("a crashed leader that has diverged is cloned, and keeps its old data", async () => {
    const cluster = shared();
    for (const id of cluster.ids) await rm(`${pgdataOf(cluster, id)}.damaged`, { recursive: true, force: true });
    // The followers are restarted too, so they must not have a restartpoint within the transaction.
    const { leader } = await openTransaction(cluster, { hasRestartpoints: false });
    const followers = cluster.others(leader);
    // Connect in advance, because the lease expires soon after the followers are frozen.
    const local = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
    for (const id of followers) cluster.freezeNode(id);
    await local.query("set synchronous_commit = local; insert into orders values (2)").finally(() => disconnect(local));
    await cluster.killNodes(cluster.ids);
    cluster.startAll();
    expect((await cluster.untilHealthy()).leader).not.toBe(leader);
    await expectRows(cluster, 1);
    expect(existsSync(`${pgdataOf(cluster, leader)}.damaged`)).toBe(true);
  });
});
