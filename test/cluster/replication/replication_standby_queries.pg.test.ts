/** @module-tag gate */
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { replicationClient } from "../../../src/postgres/replication/connection.js";
import { observeLeader, observeStandby } from "../../../src/postgres/replication/observe.js";
import { backupOptions, walsenderOptions } from "../../../src/postgres/server/timeouts.js";
import { until } from "../harness/waiting.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import { type Node, SUPERUSER } from "../server_harness/replication_node.js";

describe("long-running queries on a follower", () => {
  let cluster: Cluster;
  let leader: Node;
  let follower: Node;

  beforeAll(async () => {
    cluster = await Cluster.create();
    leader = await cluster.node("n1");
    follower = await cluster.node("n2");
    // PostgreSQL itself never cancels a conflicting query, so only the sidecar can unblock replay.
    const settings = { max_standby_streaming_delay: "-1", max_standby_archive_delay: "-1" };
    await Promise.all([leader.start({ standby: true }), follower.start({ standby: true, settings })]);
    await leader.promote(2n, { followers: ["n2"] });
    await follower.follow(leader, 2n);
    await leader.write("create table public.t as select generate_series(1, 1000) as i");
  });
  afterAll(() => cluster?.destroy());

  async function openTransaction(begin: string) {
    const client = new pg.Client({
      host: follower.rootDir,
      port: follower.port,
      user: SUPERUSER,
      database: "postgres",
    });
    client.on("error", () => undefined);
    await client.connect();
    onTestFinished(() => client.end().catch(() => undefined));
    await until("the table to be replicated", () =>
      client.query("select from public.t limit 1").then(Boolean, () => false),
    );
    await client.query(begin);
    return client;
  }

  async function replayIsBlocked(): Promise<void> {
    const { flushLsn } = await observeLeader(leader.session);
    await until(
      "the follower to receive all WAL",
      async () => ((await observeStandby(follower.session)).receiveLsn ?? 0n) >= flushLsn,
    );
    const blocked = `select from pg_stat_activity where backend_type = 'startup'
      and (wait_event like 'RecoveryConflict%' or wait_event_type ~ '^(Lock|Buffer)')`;
    await until("replay to be blocked", async () => (await follower.session.query(blocked)).length === 1);
  }

  /** Brings the follower to its final position, as in an election, and then resumes streaming. */
  async function expectFinalPosition(): Promise<void> {
    const { flushLsn } = await observeLeader(leader.session);
    await follower.revoke();
    expect((await follower.position()).lsn).toBeGreaterThanOrEqual(flushLsn);
    await follower.follow(leader, 2n);
  }

  it("may block replay until an election, which cancels them or terminates their session", async () => {
    const query = await openTransaction("begin isolation level repeatable read");
    const uncancellable = await openTransaction("begin isolation level repeatable read");
    const running = query.query("select count(*), pg_sleep(600) from public.t").then(String, String);
    const ignoring = uncancellable
      .query(
        "do $$ begin loop begin perform pg_sleep(600) from public.t; exception when query_canceled then null; end; end loop; end $$",
      )
      .then(String, String);
    const active = "select from pg_stat_activity where backend_type = 'client backend' and backend_xmin is not null";
    await until("both sessions to hold a snapshot", async () => (await follower.session.query(active)).length >= 2);
    await leader.write("delete from public.t");
    await leader.write("vacuum public.t");
    await leader.write("insert into public.t values (1)");
    await replayIsBlocked();
    await expectFinalPosition();
    expect(await running).toContain("canceling statement");
    expect(await ignoring).toMatch(/terminat/);
    // The client whose query was cancelled keeps its session.
    await query.query("rollback");
    expect((await query.query("select i from public.t")).rows).toEqual([{ i: 1 }]);
  });

  it("are terminated if idle while holding a lock that replay needs; other sessions are kept", async () => {
    const bystander = await openTransaction("begin");
    const idle = await openTransaction("begin");
    await idle.query("select from public.t");
    await leader.write("alter table public.t add column j int");
    await replayIsBlocked();
    await expectFinalPosition();
    await expect(idle.query("select 1")).rejects.toThrow();
    expect((await bystander.query("select 1 as one")).rows).toEqual([{ one: 1 }]);
  });

  it("are terminated if a cursor pins a page that replay must clean", { tags: ["gate-newest"] }, async () => {
    await leader.write(
      "create table public.pinned with (autovacuum_enabled = off) as select generate_series(1, 9) as i",
    );
    // Removing an aborted row conflicts with no snapshot.
    await leader.write(
      "do $$ begin insert into public.pinned values (0); raise 'x'; exception when others then end $$",
    );
    await leader.write("insert into public.pinned values (10)");
    await until("the rows to be replayed", () =>
      follower.session.query("select from public.pinned").then(
        ({ length }) => length === 10,
        () => false,
      ),
    );
    const idle = await openTransaction("begin; declare c cursor for table public.pinned; fetch c");
    await leader.write("vacuum (truncate off) public.pinned");
    await leader.write("insert into public.pinned values (11)");
    await replayIsBlocked();
    const startup = "select wait_event_type as type from pg_stat_activity where backend_type = 'startup'";
    expect(await follower.session.query(startup)).toEqual([{ type: expect.stringMatching(/^Buffer/) }]);
    await expectFinalPosition();
    await expect(idle.query("select 1")).rejects.toThrow();
  });

  it("and slow dumps keep the server's timeouts, while followers and clones have their own", async () => {
    const timeoutsWith = async (options?: string) => {
      const target = { host: leader.rootDir, port: leader.port, user: SUPERUSER, password: null };
      const client = replicationClient({
        ...target,
        applicationName: "asks",
        connectTimeoutMs: 60_000,
        ...(options === undefined ? {} : { options }),
      });
      await client.connect();
      const value = async (name: string) => Object.values((await client.query(`SHOW ${name}`)).rows[0] ?? {})[0];
      const values = [await value("wal_sender_timeout"), await value("tcp_keepalives_idle")];
      await client.end();
      return values;
    };
    expect((await timeoutsWith())[0]).toBe("1min");
    // A Unix-domain socket has no keepalives and reports 0.
    expect(await timeoutsWith(walsenderOptions())).toEqual(["5s", "0"]);
    expect(await timeoutsWith(walsenderOptions({ wal_sender_timeout: "20s" }))).toEqual(["1min", "0"]);
    expect((await timeoutsWith(backupOptions()))[0]).toBe("1min");
  });
});
