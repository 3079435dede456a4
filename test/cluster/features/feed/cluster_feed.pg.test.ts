import { describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect } from "../../../../src/local_cluster/client.js";
import { HOST, LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../../src/local_cluster/proc_files.js";
import { unlessPostgres } from "../../../support/runner/postgres_versions.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { loadOn, sharedCluster } from "../../harness/scenarios.js";
import { waitFor, waitForValue } from "../../harness/waiting.js";
import { Mirror } from "./harness/mirror.js";

const { major } = await clusterBinaries();
/** Since PostgreSQL 17, the consumer's slot is synchronized to the followers. */
const SYNCS_SLOTS = major >= 17;

describe("quorate/feed", () => {
  const shared = sharedCluster({ settings: { ...LOW_MEMORY_SETTINGS, wal_level: "logical" } });

  function startMirror(...args: ConstructorParameters<typeof Mirror>): Mirror {
    const created = new Mirror(...args);
    onTestFinished(async ({ task }) => {
      await created.stop();
      if (task.result?.state !== "fail") await dropSlot(shared(), args[2].slot);
    });
    return created;
  }

  /** Drops the slot, because `quorate status` reports abandoned slots. */
  async function dropSlot(cluster: TestCluster, slot: string): Promise<void> {
    const drop = `select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = '${slot}'`;
    await cluster.queryValue(await cluster.untilLeader(), drop);
  }

  async function run(cluster: TestCluster, id: string, ...statements: string[]): Promise<void> {
    for (const sql of statements) await cluster.queryValue(id, sql);
  }

  /** Waits until the slot is synchronized to every follower. */
  async function waitForSlotSync(cluster: TestCluster, slot: string): Promise<void> {
    const { leader } = await cluster.untilHealthy();
    const syncedSql = `select count(*) from pg_replication_slots where slot_name = '${slot}' and synced and not temporary`;
    for (const id of cluster.others(leader))
      await waitFor(
        `${id} to have slot ${slot}`,
        HEAL_MS,
        async () => (await cluster.queryValue(id, syncedSql)) === "1",
      );
  }

  async function queryLeader(cluster: TestCluster, sql: string): Promise<readonly Record<string, unknown>[]> {
    const leader = await cluster.leader();
    const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, HEAL_MS);
    try {
      return (await client.query(sql)).rows;
    } finally {
      disconnect(client);
    }
  }

  test("delivers every kind of change, with values in PostgreSQL's text format", async () => {
    const cluster = shared();
    const leader = await cluster.leader();
    await run(
      cluster,
      leader,
      `create table kinds (id int primary key, body text, "__proto__" numeric, at timestamptz)`,
      "alter table kinds alter body set storage external",
      "create publication kinds for table kinds",
      "insert into kinds values (1, repeat('x', 10000), 1.10, '2026-01-02 03:04:05.678901+00')",
    );
    const consumer = startMirror(cluster, "id", { publication: "kinds", slot: "kinds", start: "snapshot" });
    await consumer.untilRow(1, HEAL_MS);
    const row = (id: string) => Object.entries(consumer.rows.get(id) ?? {});
    const large = ["body", "x".repeat(10_000)];
    const at = ["at", "2026-01-02 03:04:05.678901+00"];
    expect(row("1")).toEqual([["id", "1"], large, ["__proto__", "1.10"], at]);
    // PostgreSQL does not resend an unchanged TOASTed value.
    await run(cluster, leader, "update kinds set id = 2, at = null where id = 1");
    await consumer.untilRow(2, HEAL_MS);
    expect(row("2")).toEqual([["id", "2"], large, ["__proto__", "1.10"], ["at", null]]);
    await run(
      cluster,
      leader,
      "alter table kinds add more jsonb",
      `insert into kinds (id, body, more) values (3, E'\\uFEFF"é', '{"a": 1}')`,
    );
    await consumer.untilRow(3, HEAL_MS);
    expect(consumer.rows.get("3")).toMatchObject({ body: '\uFEFF"é', more: '{"a": 1}' });
    await run(cluster, leader, "delete from kinds where id = 3", "insert into kinds (id) values (4)");
    await consumer.untilRow(4, HEAL_MS);
    expect([...consumer.rows.keys()]).toEqual(["2", "4"]);
    await run(cluster, leader, "truncate kinds", "insert into kinds (id) values (5)");
    await consumer.untilRow(5, HEAL_MS);
    expect([...consumer.rows.keys()]).toEqual(["5"]);
  });

  test("combines the snapshot with concurrent writes, and delivers a large transaction in parts", async () => {
    const cluster = shared();
    const leader = await cluster.leader();
    const load = await loadOn(cluster);
    await cluster.queryValue(leader, "create publication copied for table demo_ledger");
    const consumer = startMirror(cluster, "n", { publication: "copied", slot: "copied", start: "snapshot" });
    await load.expectProgress();
    await waitFor("changes after the snapshot", HEAL_MS, () => consumer.insertedKeys.size > 0);
    await load.stopAndVerify();
    const before = process.memoryUsage().rss;
    await cluster.queryValue(leader, "insert into demo_ledger select -i from generate_series(1, 300000) i");
    await consumer.untilRow(-300_000, HEAL_MS);
    // The rows that the consumer stores take about 100 MB.
    expect(process.memoryUsage().rss - before).toBeLessThan(400e6);
    const rows = await queryLeader(cluster, "select n::text from demo_ledger");
    expect(new Set(consumer.rows.keys())).toEqual(new Set(rows.map(({ n }) => n)));
  });

  test("withholds a commit that no quorum has flushed, unlike plain logical decoding", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const query = (sql: string) => cluster.queryValue(leader, sql);
    await run(
      cluster,
      leader,
      "create table undecided (n int primary key)",
      "create publication undecided for table undecided",
    );
    const consumer = startMirror(cluster, "n", { publication: "undecided", slot: "undecided", start: "now" });
    await waitFor("the consumer's slot to be active", HEAL_MS, async () => {
      return (
        (await query("select count(*) from pg_replication_slots where slot_name = 'undecided' and active")) === "1"
      );
    });
    await query("insert into undecided values (1)");
    await consumer.untilRow(1, HEAL_MS);
    if (SYNCS_SLOTS) await waitForSlotSync(cluster, "undecided");

    // Connect first, because a leader without a quorum soon rejects clients.
    const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, HEAL_MS);
    const reader = await connect({ host: HOST, port: cluster.node(leader).pgPort }, HEAL_MS);
    // A permanent slot would be reported if this node led again in a later test.
    await reader.query("select pg_create_logical_replication_slot('plain', 'test_decoding', temporary => true)");
    const others = cluster.others(leader);
    for (const entry of others.flatMap((id) => cluster.processesOf(id))) sendSignal(entry, "SIGKILL");
    // This commit never returns.
    client.query("insert into undecided values (2)").catch(() => undefined);
    const decoded = "select count(*) from pg_logical_slot_peek_changes('plain', null, null) where data like '%:2'";
    await waitFor("plain logical decoding to return the row", HEAL_MS, async () => {
      const { rows } = await reader.query<{ count: string }>(decoded);
      return rows[0]?.count === "1";
    });
    await cluster.killNodes(cluster.ids);
    for (const id of others) cluster.start(id);
    for (const connection of [client, reader]) disconnect(connection);
    const next = await cluster.untilLeader([leader]);
    // A leader opens client access shortly after it is established.
    const stored = await waitForValue("the next leader to accept clients", HEAL_MS, () =>
      cluster.queryValue(next, "select string_agg(n::text, ' ') from undecided").catch(() => null),
    );
    expect(stored).toBe("1");
    await cluster.queryValue(next, "insert into undecided values (3)");
    if (SYNCS_SLOTS) await consumer.untilRow(3, HEAL_MS);
    else {
      await waitFor("the consumer to fail", HEAL_MS, () => consumer.failure !== null);
      expect(consumer.failure).toMatchObject({ code: "place_lost" });
    }
    expect([...consumer.insertedKeys]).toEqual(SYNCS_SLOTS ? ["1", "3"] : ["1"]);
    cluster.start(leader);
    await cluster.untilHealthy();
  });

  test("resumes without missing a change after a kill, a freeze and a switchover of the leader", async ({ skip }) => {
    skip(...unlessPostgres(major, { since: 17 }));
    const cluster = shared();
    const load = await loadOn(cluster);
    await cluster.queryValue(await cluster.leader(), "create publication followed for table demo_ledger");
    const consumer = startMirror(cluster, "n", { publication: "followed", slot: "followed", start: "snapshot" });
    const faults: Record<string, (leader: string) => Promise<() => void>> = {
      kill: async (leader) => {
        await cluster.killNode(leader);
        return () => cluster.start(leader);
      },
      freeze: async (leader) => cluster.freezeNode(leader),
      switchover: async () => {
        expect((await quorate(["switchover", "-c", cluster.home.config])).code).toBe(0);
        return () => undefined;
      },
    };
    for (const [name, injectFault] of Object.entries(faults)) {
      await waitForSlotSync(cluster, "followed");
      const leader = await cluster.leader();
      const heal = await injectFault(leader);
      await cluster.untilLeader([leader]);
      const deliveredCount = consumer.insertedKeys.size;
      await waitFor(`changes after the ${name}`, HEAL_MS, () => {
        if (consumer.failure !== null) throw consumer.failure;
        return consumer.insertedKeys.size > deliveredCount;
      });
      heal();
    }
    await load.stopAndVerify();
    const rows = await queryLeader(cluster, "select n::text from demo_ledger");
    const stored = new Set(rows.map(({ n }) => n));
    await waitFor("the consumer to receive all rows", HEAL_MS, () => consumer.rows.size >= stored.size);
    expect(new Set(consumer.rows.keys())).toEqual(stored);
    expect(
      [...consumer.insertedKeys].filter((n) => !stored.has(n)),
      "delivered rows that no longer exist",
    ).toEqual([]);
  });
});
