import { describe, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const CRASHES = 2;
const WRITERS = 3;
/** On a busy machine one failure may need an extra election, but never an unbounded series of them. */
const TERMS_MAX = 3;
const MIB = 2 ** 20;

describe("failover after a host crash under heavy writes", () => {
  // With smaller segments, the WAL more often ends at a segment boundary in the middle of a record.
  const shared = sharedCluster({ walSegment: "1MB" });

  test("succeeds when the followers have only part of a record that spans many segments", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader: victim, term } = await cluster.untilHealthy();
    await suspendMidRecord(cluster, victim);
    const postmasters = () => cluster.others(victim).map((id) => cluster.postgresOf(id)[0]?.pid);
    const before = postmasters();
    await cluster.killNode(victim);
    const leader = await cluster.untilLeader([victim]);
    await load.expectProgress();
    expect((await cluster.status())?.term).toBeLessThanOrEqual(Number(term) + TERMS_MAX);
    const replayed = `select count(*) = 1 from pg_stat_replication where replay_lsn >= '${await cluster.queryValue(leader, "select pg_current_wal_flush_lsn()")}'`;
    await waitFor(
      "the follower to replay",
      HEAL_MS,
      async () => (await cluster.queryValue(leader, replayed)) === "true",
    );
    expect(postmasters(), "no standby was restarted").toEqual(before);
    cluster.start(victim);
    await load.stopAndVerify();
  });

  test("succeeds repeatedly while clients write at full speed", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    await cluster.queryValue(await cluster.leader(), "create table bulk(line text)");
    for (let crash = 0; crash < CRASHES; crash++) {
      const { leader: victim, term } = await cluster.untilHealthy();
      const writers = Array.from({ length: WRITERS }, () => bulkInsert(cluster, victim));
      await waitForWalBytes(cluster, victim, 48 * MIB);
      await cluster.killNode(victim);
      await Promise.all(writers);
      await cluster.untilLeader([victim]);
      await load.expectProgress();
      expect((await cluster.status())?.term, `term after crash ${crash}`).toBeLessThanOrEqual(Number(term) + TERMS_MAX);
      cluster.start(victim);
    }
    await load.stopAndVerify();
  });
});

/** Suspends a backend while it writes a large record, and waits until the followers have flushed the partial record. */
async function suspendMidRecord(cluster: TestCluster, leader: string): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  const { rows } = await client.query<{ pid: number }>("select pg_backend_pid() as pid");
  const emitted = client.query("select pg_logical_emit_message(false, 'test', repeat('x', 300000000))");
  // The query fails when the node is killed.
  emitted.catch(() => undefined);
  const flushed = await waitForWalBytes(cluster, leader, 30 * MIB);
  process.kill(rows[0]?.pid ?? 0, "SIGSTOP");
  // The leader cannot insert WAL now, so even a read can hang there: it may prune a page, or wait for a writer's lock.
  const hasFlushed = `select pg_last_wal_receive_lsn() - '0/0' >= ${flushed}`;
  for (const id of cluster.others(leader))
    await waitFor(
      `${id} to flush the partial record`,
      HEAL_MS,
      async () => (await cluster.queryValue(id, hasFlushed)) === "true",
    );
  disconnect(client);
}

/** Returns an LSN, in bytes, up to which the leader has flushed. */
async function waitForWalBytes(cluster: TestCluster, leader: string, bytes: number): Promise<number> {
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  const written = async () => {
    const { rows } = await client.query<{ at: string }>("select pg_current_wal_flush_lsn() - '0/0' as at");
    return Number(rows[0]?.at);
  };
  const from = await written();
  await waitFor(`${bytes} bytes of WAL`, HEAL_MS, async () => (await written()) - from >= bytes, 1);
  disconnect(client);
  return from + bytes;
}

/** Inserts rows until the connection is lost. */
async function bulkInsert(cluster: TestCluster, leader: string): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  const insert = "insert into bulk select repeat(md5(g::text), 60) from generate_series(1, 20000) g";
  let connected = true;
  client.on("end", () => {
    connected = false;
  });
  while (connected)
    await client.query(insert).catch(() => {
      connected = false;
    });
  disconnect(client);
}
