import { describe, test } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../src/local_cluster/client.js";
import { HOST } from "../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "./cluster/cluster.js";
import { loadOn, sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

const DEATHS = 2;
const WRITERS = 3;
/** One trouble may cost a busy machine an election more, and never one after the other. */
const TERMS_MAX = 3;
const MIB = 2 ** 20;

describe("the leader's host dies under heavy writes, and another node leads", () => {
  // The smaller the segments are, the more often a log ends with one of them in the middle of a record.
  const shared = sharedCluster({ walSegment: "1MB" });

  test("within a record of many segments, of which the others have a part", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader: victim, term } = await cluster.healed();
    await holdWithinRecord(cluster, victim);
    const postmasters = () => cluster.others(victim).map((id) => cluster.postgresOf(id)[0]?.pid);
    const before = postmasters();
    await cluster.killNode(victim);
    const leader = await cluster.untilLed([victim]);
    await load.goesOn();
    expect((await cluster.status())?.term).toBeLessThanOrEqual(Number(term) + TERMS_MAX);
    const replayed = `select count(*) = 1 from pg_stat_replication where replay_lsn >= '${await cluster.askPostgres(leader, "select pg_current_wal_flush_lsn()")}'`;
    await waitFor(
      "the follower to replay",
      HEAL_MS,
      async () => (await cluster.askPostgres(leader, replayed)) === "true",
    );
    expect(postmasters(), "no standby was restarted").toEqual(before);
    cluster.start(victim);
    await load.settle();
  });

  test("while clients write as fast as they can, again and again", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    await cluster.askPostgres(await cluster.leader(), "create table bulk(line text)");
    for (let death = 0; death < DEATHS; death++) {
      const { leader: victim, term } = await cluster.healed();
      const writers = Array.from({ length: WRITERS }, () => writeMuch(cluster, victim));
      await untilWritten(cluster, victim, 48 * MIB);
      await cluster.killNode(victim);
      await Promise.all(writers);
      await cluster.untilLed([victim]);
      await load.goesOn();
      expect((await cluster.status())?.term, `death ${death}`).toBeLessThanOrEqual(Number(term) + TERMS_MAX);
      cluster.start(victim);
    }
    await load.settle();
  });
});

/** Stops a session while its record is being written, and waits until the followers have what was written. */
async function holdWithinRecord(cluster: TestCluster, leader: string): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, CONNECT_PATIENTLY_MS);
  const { rows } = await client.query<{ pid: number }>("select pg_backend_pid() as pid");
  const emitted = client.query("select pg_logical_emit_message(false, 'test', repeat('x', 300000000))");
  // The connection ends with the node.
  emitted.catch(() => undefined);
  await untilWritten(cluster, leader, 30 * MIB);
  process.kill(rows[0]?.pid ?? 0, "SIGSTOP");
  await waitFor("the followers to have it", HEAL_MS, async () => {
    const behind =
      "select count(*) = 2 from pg_stat_replication where application_name like 'n_@%' and flush_lsn >= pg_current_wal_flush_lsn()";
    return (await cluster.askPostgres(leader, behind)) === "true";
  });
  hangUp(client);
}

async function untilWritten(cluster: TestCluster, leader: string, bytes: number): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, CONNECT_PATIENTLY_MS);
  const written = async () => {
    const { rows } = await client.query<{ at: string }>("select pg_current_wal_flush_lsn() - '0/0' as at");
    return Number(rows[0]?.at);
  };
  const from = await written();
  await waitFor(`${bytes} bytes of WAL`, HEAL_MS, async () => (await written()) - from >= bytes, 1);
  hangUp(client);
}

/** Inserts until the connection ends. */
async function writeMuch(cluster: TestCluster, leader: string): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, CONNECT_PATIENTLY_MS);
  const insert = "insert into bulk select repeat(md5(g::text), 60) from generate_series(1, 20000) g";
  let connected = true;
  client.on("end", () => {
    connected = false;
  });
  while (connected)
    await client.query(insert).catch(() => {
      connected = false;
    });
  hangUp(client);
}
