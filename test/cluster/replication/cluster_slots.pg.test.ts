import { describe, expect, test } from "vitest";
import { HOST, LOW_MEMORY_SETTINGS } from "../../../src/local_cluster/plan.js";
import { ARCHIVE_SLOT } from "../../../src/postgres/replication/slots.js";
import { unlessPostgres } from "../../support/runner/postgres_versions.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, sharedCluster } from "../harness/scenarios.js";
import { DEFAULT_TIMINGS } from "../harness/timings.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

const { major } = await clusterBinaries();

describe("user-created replication slots", () => {
  const shared = sharedCluster({ settings: { ...LOW_MEMORY_SETTINGS, wal_level: "logical" } });

  const slotsOf = (cluster: TestCluster, id: string, condition = "true") =>
    cluster.queryValue(
      id,
      `select coalesce(string_agg(slot_name, ' ' order by slot_name), '') from pg_replication_slots
        where not starts_with(slot_name, 'quorate_') and not temporary and ${condition}`,
    );

  async function waitForSlots(
    cluster: TestCluster,
    ids: readonly string[],
    slots: string,
    condition?: string,
  ): Promise<void> {
    for (const id of ids) {
      let actual: string | null = null;
      await waitFor(
        () => `${id} to have "${slots}", not "${actual}"`,
        HEAL_MS,
        async () => {
          actual = await slotsOf(cluster, id, condition).catch(String);
          return actual === slots;
        },
      );
    }
  }

  async function statusJson(cluster: TestCluster): Promise<string> {
    const { stdout } = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
    return stdout;
  }

  test("physical slots are copied to every node, advance, survive a switchover and are dropped everywhere", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    // A copy begins at its node's redo point, which may precede the other node's clone. No consumer advances it here.
    await cluster.queryValue(leader, "checkpoint");
    const redo = await cluster.queryValue(leader, "select redo_lsn from pg_control_checkpoint()");
    for (const id of cluster.others(leader))
      await waitFor(`a restartpoint on ${id}`, HEAL_MS, async () => {
        await cluster.queryValue(id, "checkpoint");
        return (await cluster.queryValue(id, `select redo_lsn >= '${redo}' from pg_control_checkpoint()`)) === "true";
      });
    await cluster.queryValue(leader, "select pg_create_physical_replication_slot('barman', true)");
    await cluster.queryValue(leader, "select pg_create_physical_replication_slot('unused')");
    await waitForSlots(cluster, cluster.ids, "barman unused");
    expect((await quorate(["switchover", "-c", cluster.home.config])).code).toBe(0);
    const next = (await cluster.untilHealthy()).leader;
    expect(next).not.toBe(leader);
    expect(await slotsOf(cluster, next)).toBe("barman unused");
    // These settings govern streaming on a follower, but user subscriptions on a leader.
    const timeouts =
      "select current_setting('wal_receiver_timeout') || ' ' || current_setting('wal_retrieve_retry_interval')";
    await waitFor(
      "the leader to use PostgreSQL's default timeouts",
      HEAL_MS,
      async () => (await cluster.queryValue(next, timeouts)) === "1min 5s",
    );
    for (const id of cluster.others(next)) expect(await cluster.queryValue(id, timeouts)).toBe("5s 100ms");
    const position = (id: string) =>
      cluster.queryValue(id, "select restart_lsn from pg_replication_slots where slot_name = 'barman'");
    await cluster.queryValue(next, "create table written as select generate_series(1, 1000) as i");
    await cluster.queryValue(next, "checkpoint");
    const advanceSql = "select end_lsn from pg_replication_slot_advance('barman', pg_current_wal_flush_lsn())";
    const end = await cluster.queryValue(next, advanceSql);
    for (const id of cluster.others(next)) {
      await cluster.queryValue(id, "checkpoint");
      expect(await cluster.queryValue(id, `select '${await position(id)}'::pg_lsn <= '${end}'::pg_lsn`)).toBe("true");
    }
    for (const slot of ["barman", "unused"])
      await cluster.queryValue(next, `select pg_drop_replication_slot('${slot}')`);
    await waitForSlots(cluster, cluster.ids, "");
  });

  test("slots and the archive are maintained after a failover from a leader that closes no connection", async (context) => {
    // With a longer `detect`, the next query on the frozen leader would time out and end the session.
    const settings = { ...LOW_MEMORY_SETTINGS, archive_command: "true" };
    const cluster = await dedicatedCluster(context, await TestCluster.bootstrap({ ...DEFAULT_TIMINGS, settings }));
    const { leader } = await cluster.untilHealthy();
    const followers = cluster.others(leader);
    await cluster.queryValue(leader, "select pg_create_physical_replication_slot('earlier', true)");
    await waitForSlots(cluster, followers, "earlier");
    cluster.freezeNode(leader);
    const next = await cluster.untilLeader([leader]);
    await cluster.queryValue(next, "select pg_create_physical_replication_slot('later', true)");
    const archivedTo = await cluster.queryValue(next, "select pg_switch_wal()");
    // The slot never advances beyond the redo point.
    await cluster.queryValue(next, "checkpoint");
    await waitForSlots(cluster, followers, "earlier later");
    const hasAdvanced = `select restart_lsn >= '${archivedTo}' from pg_replication_slots where slot_name = '${ARCHIVE_SLOT}'`;
    await waitFor("the archive's slot to advance", HEAL_MS, async () => {
      return (await cluster.queryValue(next, hasAdvanced)) === "true";
    });
  });

  test("logical failover slots survive a switchover and a failover without missing a row", async ({ skip }) => {
    skip(...unlessPostgres(major, { since: 17 }));
    const cluster = shared();
    const first = (await cluster.untilHealthy()).leader;
    await cluster.queryValue(first, "create table sold (n int primary key)");
    await cluster.queryValue(
      first,
      "select pg_create_logical_replication_slot('cdc', 'test_decoding', false, false, true)",
    );
    const read = (id: string) =>
      cluster.queryValue(
        id,
        `select string_agg(substring(data from 'n\\[integer\\]:(\\d+)'), ' ') from pg_logical_slot_get_changes('cdc', null, null) where data like '%INSERT%'`,
      );
    const waitForSlotSync = async (leader: string) => {
      // A synchronized slot becomes persistent once the consumer has advanced past its starting point.
      await waitFor("the slot to be synchronized to the followers", HEAL_MS, async () => {
        await cluster.queryValue(leader, "select pg_log_standby_snapshot()");
        await read(leader);
        const copies = cluster.others(leader).map((id) => slotsOf(cluster, id, "synced"));
        return (await Promise.all(copies)).every((slots) => slots === "cdc");
      });
    };
    await waitForSlotSync(first);
    await cluster.queryValue(first, "insert into sold values (1)");
    expect(await read(first)).toBe("1");
    await cluster.queryValue(first, "insert into sold values (2)");
    const synchronizedSlots = await cluster.queryValue(first, "show synchronized_standby_slots");
    expect(synchronizedSlots).toMatch(/^quorate_n\d_\w+$/);

    expect((await quorate(["switchover", "-c", cluster.home.config])).code).toBe(0);
    const { leader: second, term } = await cluster.untilHealthy();
    await cluster.queryValue(second, "insert into sold values (3)");
    expect((await read(second))?.split(" ").slice(-2)).toEqual(["2", "3"]);
    // The old leader drops its own slot and synchronizes that of the new leader.
    await waitForSlotSync(second);

    await cluster.queryValue(second, "insert into sold values (4)");
    await cluster.killPostmaster(second);
    const third = await cluster.untilLeaderAfter(term);
    const last = await cluster.untilHealthy();
    await cluster.queryValue(third, "insert into sold values (5)");
    expect((await read(third))?.split(" ").slice(-2)).toEqual(["4", "5"]);
    // The leader cannot distinguish a loss from a drop before its first check.
    const record = `select evidence -> 'slots' ->> 'lost' from quorate.leadership_history where term = ${last.term}`;
    await expect.poll(() => cluster.queryValue(third, record), { timeout: HEAL_MS }).toBe("[]");
    await cluster.queryValue(third, "select pg_drop_replication_slot('cdc')");
    await waitForSlots(cluster, cluster.ids, "");
  });

  test("other logical slots are reported in advance, and dropped on the old leader after a switchover", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    await cluster.queryValue(leader, "select pg_create_logical_replication_slot('lonely', 'test_decoding')");
    const report = await waitForValue("status to report the slot", HEAL_MS, async () => {
      const text = await statusJson(cluster);
      return /logical_slot_(ends_with_leader|kept_by_leader_alone)/.test(text) ? text : null;
    });
    expect(report).toMatch(/lonely.*postgres/);
    expect((await quorate(["switchover", "--yes", "-c", cluster.home.config])).code).toBe(0);
    await cluster.untilLeader([leader]);
    await waitForSlots(cluster, cluster.ids, "");
    expect(cluster.logTail()).toContain("lonely");
    const next = await cluster.untilHealthy();
    const warning = async () => /"logical_slot_lost"[^}]*lonely/.test(await statusJson(cluster));
    await expect.poll(warning, { timeout: HEAL_MS }).toBe(true);

    // The warning passes to the next leader, and the history outlasts it.
    expect((await quorate(["switchover", "-c", cluster.home.config])).code).toBe(0);
    const last = await cluster.untilHealthy();
    await expect.poll(warning, { timeout: HEAL_MS }).toBe(true);
    await cluster.queryValue(last.leader, "select pg_create_logical_replication_slot('lonely', 'test_decoding')");
    await expect.poll(warning, { timeout: HEAL_MS }).toBe(false);
    await cluster.queryValue(last.leader, "select pg_drop_replication_slot('lonely')");
    const history = await quorate(["history", "-c", cluster.home.config, "-o", "json"]);
    expect(JSON.parse(history.stdout).lost_slots).toMatchObject([
      { slot_name: "lonely", database: "postgres", term: next.term },
    ]);
    expect((await quorate(["history", "-c", cluster.home.config])).stdout).toContain("lonely");
  });

  test("reports a subscription that would lose rows in a failover until it commits synchronously", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const sql = (statement: string) => cluster.queryValue(leader, statement);
    // No publisher is needed: the apply worker keeps trying to connect.
    const from = `host=${HOST} port=${cluster.node(leader).pgPort} dbname=missing`;
    await sql(`create subscription inbox connection '${from}' publication p with (connect = false)`);
    expect(await statusJson(cluster)).not.toContain("inbox");
    await sql("alter subscription inbox enable");
    const waitForProblem = (code: string) =>
      waitForValue(`status to report ${code}`, HEAL_MS, async () => {
        const text = await statusJson(cluster);
        return text.includes(code) ? text : null;
      });
    expect(await waitForProblem("subscription_loses_rows")).toMatch(/inbox.*postgres/);
    expect((await quorate(["status", "-c", cluster.home.config])).code).toBe(1);
    await sql("alter subscription inbox set (synchronous_commit = on)");
    expect(await waitForProblem("subscription_may_lose_rows")).not.toContain("subscription_loses_rows");
    expect((await quorate(["status", "-c", cluster.home.config])).code).toBe(0);
    for (const end of ["disable", "set (slot_name = none)"]) await sql(`alter subscription inbox ${end}`);
    await sql("drop subscription inbox");
    await cluster.untilHealthy();
  });
});

test("under wal_level = replica, failover slots wait for a quorum, and the conflict slot stays on the leader", async (context) => {
  context.skip(...unlessPostgres(major, { since: 19 }));
  const settings = { ...LOW_MEMORY_SETTINGS, sync_replication_slots: "on", hot_standby_feedback: "on" };
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { settings }));
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const until = (id: string, sql: string) =>
    waitFor(`${sql} on ${id}`, HEAL_MS, async () => (await cluster.queryValue(id, `select ${sql}`)) === "true");
  const has = (name: string) =>
    `exists (select from pg_replication_slots where slot_name = '${name}' and not temporary)`;
  const read = (id: string) =>
    cluster.queryValue(
      id,
      "select count(*) from pg_logical_slot_get_changes('cdc', null, null) where data ~ 'sold: INSERT'",
    );
  await cluster.queryValue(
    leader,
    "create subscription s connection 'host=/nonexistent' publication p with (connect = false, retain_dead_tuples)",
  );
  await until(leader, has("pg_conflict_detection"));
  await cluster.queryValue(leader, "create table sold (n int primary key)");
  await cluster.queryValue(leader, "select pg_create_physical_replication_slot('receiver')");
  await cluster.queryValue(
    leader,
    "select pg_create_logical_replication_slot('cdc', 'test_decoding', false, false, true)",
  );
  await until(leader, "current_setting('synchronized_standby_slots') <> ''");
  for (const id of cluster.others(leader))
    await waitFor(`both slots on ${id}`, HEAL_MS, async () => {
      await read(leader);
      return (await cluster.queryValue(id, `select ${has("cdc")} and ${has("receiver")}`)) === "true";
    });
  await cluster.queryValue(leader, "insert into sold values (1)");

  expect((await quorate(["switchover", "-c", cluster.home.config])).code).toBe(0);
  const next = (await cluster.untilHealthy()).leader;
  expect(await read(next)).toBe("1");
  await until(next, has("pg_conflict_detection"));
  await until(leader, `not ${has("pg_conflict_detection")}`);
});
