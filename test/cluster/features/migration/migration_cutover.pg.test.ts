import { Client } from "pg";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { PossibleLoss, SourceLostRequest } from "../../../../src/features/migration/schema.js";
import { copyLargeObjects } from "../../../../src/features/migration/service/cutover/large_objects.js";
import { nextValues } from "../../../../src/features/migration/service/cutover/unreplicated.js";
import { createWriteTriggers } from "../../../../src/features/migration/service/cutover/write_triggers.js";
import { firstValue, withSession } from "../../../../src/features/migration/service/session.js";
import { Reader } from "../../../../src/features/migration/service/verify/reader.js";
import { migration } from "../../../../src/features/migration/service.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../harness/cluster.js";
import type { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";
import { MigrationPair } from "./harness/migration_pair.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

const ORDERS = "create table orders (n int primary key); grant all on orders to guest; insert into orders values (1)";
const READ_ONLY = { code: "25006" };
const TRIGGERS = `
  select (select count(*) from pg_trigger where tgname ~ 'write_block') + (select count(*) from pg_event_trigger where evtname ~ 'write_block')`;

const forceWrite = (server: StandaloneServer, sql: string, role = "postgres") =>
  server.query(`begin read write; ${sql}; commit`, "shop", role);
const until = (server: StandaloneServer, sql: string) =>
  waitFor(sql, HEAL_MS, async () => (await server.query(sql, "shop")) === "true");

async function session(server: StandaloneServer, user = "postgres"): Promise<Client> {
  const client = await connect({ host: HOST, port: server.port, database: "shop", user }, LONG_CONNECT_TIMEOUT_MS);
  onTestFinished(() => disconnect(client));
  return client;
}

describe("a cutover", NEEDS_DUMP, () => {
  test("refreshes materialized views as their owner with the application's settings, in both directions", async () => {
    const pair = await MigrationPair.begin();
    await pair.run(
      "alter database shop set timezone = 'America/New_York'",
      "create table sales (at timestamptz primary key); insert into sales values ('2026-02-01 02:00Z')",
      "create materialized view daily as select at::date || ' ' || current_user as line from sales with no data",
      "grant select on sales to guest; alter materialized view daily owner to guest; refresh materialized view daily",
    );
    await pair.startAndSync();
    await pair.run("alter role guest set datestyle = 'German'");
    await pair.cutover();
    expect(await pair.target.query("table daily", "shop")).toBe("31.01.2026 guest");
    await pair.target.query("update sales set at = '2026-03-01 02:00Z'", "shop");
    await pair.rollBack();
    expect(await pair.source.query("table daily", "shop")).toBe("28.02.2026 guest");
  });

  test("terminates a replication connection that runs SQL, and rejects writes from a new one", async () => {
    const pair = await MigrationPair.begin();
    await pair.run(ORDERS, "alter role guest replication");
    await pair.startAndSync();
    const insert = async (client: Client) =>
      void (await client.query("begin read write; insert into orders values (2); commit"));
    const walsender = async () => {
      const config = { host: HOST, port: pair.source.port, user: "guest", database: "shop", replication: "database" };
      const client = new Client(config).on("error", () => undefined);
      onTestFinished(() => disconnect(client));
      await client.connect();
      return client;
    };
    const early = await walsender();
    await early.query("begin; insert into orders values (3)");
    await pair.cutover();
    await expect(early.query("commit")).rejects.toThrow();
    // Depending on the minor release, the connection limit does not apply to such a connection.
    await expect(walsender().then(insert)).rejects.toMatchObject({ code: expect.stringMatching(/25006|53300/) });
    expect(await pair.source.query("select count(*) from orders", "shop")).toBe("1");
  });

  test("keeps the inactive cluster read-only despite BEGIN READ WRITE, with no trigger on the active one", {
    tags: ["gate"],
  }, async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(
      ORDERS,
      "create table parts (n int primary key) partition by list (n); create table part partition of parts default",
      "create table busy (n int primary key); grant all on parts, part to guest; grant create on schema public to guest",
    );
    const writes = [
      "insert into orders values (9)",
      "update orders set n = 9",
      "delete from orders",
      "truncate orders",
    ];
    writes.push("insert into parts values (9)", "insert into part values (9)");
    const expectBlocked = async (server: StandaloneServer, role: string, ...more: string[]) => {
      for (const sql of [...writes, ...more])
        await expect(forceWrite(server, sql, role), sql).rejects.toMatchObject(READ_ONLY);
    };
    await pair.startAndSync();
    await expectBlocked(target, "guest", "create table own ()");
    await pair.run("create table later (n int primary key); insert into later values (1)");
    await pair.startAndSync();
    await expectBlocked(target, "postgres", "delete from later");
    const overriding = await session(target, "guest");
    await overriding.query("set default_transaction_read_only = off");
    await expect(overriding.query("insert into orders values (2)")).rejects.toMatchObject(READ_ONLY);

    // The open transaction delays this table's trigger until writes are paused.
    await (await session(source)).query("begin; insert into busy values (1)");
    // Runs as soon as the other cluster accepts writes, before any cleanup.
    const expectBlockedImmediately = (server: StandaloneServer, role: string, ...more: string[]) => ({
      settleLeaders: () => expectBlocked(server, role, ...more),
    });
    expect((await pair.cutover(expectBlockedImmediately(source, "postgres", "delete from busy"))).noWayBack).toBeNull();
    expect(await target.query(TRIGGERS, "shop")).toBe("0");
    await overriding.query("insert into orders values (2)");

    expect(
      (await pair.rollBack(expectBlockedImmediately(target, "guest", "create table own ()"))).noWayBack,
    ).toBeNull();
    expect(await source.query(`select (${TRIGGERS}) || ' ' || count(*) from orders`, "shop")).toBe("0 2");
    await migration.finish(pair.from, pair.to);
    expect(await target.query(TRIGGERS, "shop")).toBe("0");
  });

  test("distrusts objects and temporary functions altered by an owner, and ends without blocking readers", async () => {
    const pair = await MigrationPair.begin();
    await pair.run(ORDERS, "alter table orders owner to guest; grant pg_read_all_data to guest");
    await pair.run("create sequence s start 7; create view v as select 1 / 0 as last_value");
    await withSession(pair.from, "shop", async (client) => {
      expect(await nextValues(client, [{ name: "public.s" }])).toEqual(["7"]);
      await expect(nextValues(client, [{ name: "public.v" }])).rejects.toMatchObject({ code: "sequence_replaced" });
      await Reader.prepare(client);
      const runner = await pair.source.query(
        "select oid::regproc from pg_proc where proname ~ '^quorate_verify'",
        "shop",
      );
      const executingRole = () => firstValue(client, `select ${runner}('select current_user::text')`);
      expect(await executingRole()).toBe("guest");
      for (const change of ["security invoker", "set role = guest", "reset role set session_authorization = guest"]) {
        await pair.source.query(`alter function ${runner} ${change}`, "shop", "guest");
        await expect(executingRole()).rejects.toMatchObject({ code: "42501" });
      }
    });

    await pair.run("drop view v");
    await pair.startAndSync();
    await withSession(pair.from, "shop", (client) =>
      createWriteTriggers(client, { retryMs: 0, report: () => undefined }),
    );
    const dump = await session(pair.source);
    await dump.query("begin; table orders");
    const cancelled = migration.finish(pair.from, pair.to);
    await until(
      pair.source,
      "select exists (select from pg_stat_activity where query ~ 'drop schem[a]' and wait_event_type = 'Lock')",
    );
    expect(await pair.source.query("table orders", "shop")).toBe("1");
    await dump.query("commit");
    await cancelled;
    expect(await pair.source.query(TRIGGERS, "shop")).toBe("0");
  });

  test("copies large objects, and rereads only those that changed", async () => {
    const pair = await MigrationPair.begin("boss");
    const { source, target } = pair;
    const objects = `
      select md5(string_agg(concat(oid, lo_get(oid), lomowner::regrole, has_privilege), ' ' order by oid)) from pg_largeobject_metadata,
        lateral (select exists (select from aclexplode(lomacl) where grantee = 'guest'::regrole)) as guest(has_privilege)`;
    const expectEqual = async () =>
      expect(await target.query(objects, "shop")).toBe(await source.query(objects, "shop"));
    await pair.run(ORDERS, "select count(lo_from_bytea(i, sha256(i::text::bytea))) from generate_series(1, 450) as i");
    expect((await pair.check()).findings).toContainEqual(
      expect.objectContaining({ code: "large_objects", kind: "note" }),
    );
    await pair.startAndSync();
    await expectEqual();

    const noOtherSessions =
      "select count(*) = 1 from pg_stat_activity where datname = 'shop' and backend_type = 'client backend'";
    /** @returns the objects that the second copy read. */
    const copyAround = (uri: string, ...changes: string[]) =>
      withSession({ ...pair.from, uri }, "shop", (from) =>
        withSession(pair.to, "shop", async (to) => {
          const settled = () =>
            waitFor(
              noOtherSessions,
              HEAL_MS,
              async () => Object.values((await from.query(noOtherSessions)).rows[0])[0] === "t",
            );
          await settled();
          const position = await copyLargeObjects({ from, to }, null, () => undefined);
          await pair.run(...changes);
          await settled();
          const query = vi.spyOn(from, "query");
          await copyLargeObjects({ from, to }, position, () => undefined);
          await expectEqual();
          const batches = (query.mock.calls as unknown as [string, string[][]][]).filter(([sql]) =>
            sql.includes("lo_get"),
          );
          return new Set(batches.flatMap(([, [oids = []]]) => oids.map(Number)));
        }),
      );
    const changes = [
      "select lo_put(1, 0, 'x'), lo_truncate(lo_open(2, 131072), 0), lo_unlink(3), lo_create(451)",
      "grant select on large object 4 to guest",
    ];
    expect(await copyAround(source.uri, ...changes)).toEqual(new Set([1, 2, 3, 4, 451]));
    // Without a superuser, only the statistics show whether contents have changed.
    expect(await copyAround(pair.from.uri, "grant select on large object 5 to guest")).toEqual(new Set([5]));
    expect(await copyAround(pair.from.uri, "select lo_put(6, 0, 'x')")).toContain(6);

    const writer = await session(source, "boss");
    await writer.query("select lo_put(7, 0, 'x')");
    await pair.cutover();
    const counted = "select count(*) || encode(lo_get(7, 0, 1), 'escape') from pg_largeobject_metadata";
    expect(await target.query(counted, "shop")).toBe("450x");
  });

  test("without the source, requires confirmation and reports the possible data loss", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(
      "create table items (id serial primary key, down smallint generated by default as identity (increment -2))",
      "alter table items owner to guest, enable row level security",
      "create sequence tickets; create materialized view total as select count(*) from items",
      "select lo_create(1); create table other (n int primary key)",
    );
    await pair.startAndSync();
    const since = Math.floor(Date.now() / 1000) * 1000;
    await pair.run("insert into items values (500000, -1001)");
    await until(target, "select exists (table items)");
    const settleLeaders = vi.fn(async () => undefined);
    const open = (more: Partial<SourceLostRequest> = {}) =>
      migration.cutoverWithoutSource({
        source: pair.from,
        target: pair.to,
        force: false,
        settleLeaders,
        confirm: async () => undefined,
        report: () => undefined,
        ...more,
      });
    await expect(open()).rejects.toMatchObject({ code: "source_answers" });
    // The command cannot reach the source, but the target still can.
    const closedPort = `postgresql://postgres@${HOST}:${(await freePorts(1))[0]}/`;
    await expect(open({ source: { ...pair.from, uri: closedPort } })).rejects.toMatchObject({ code: "source_answers" });

    await source.kill();
    await forceWrite(target, "alter table items force row level security");
    await until(target, "select not exists (select from pg_stat_subscription where received_lsn is not null)");
    await expect(open({ confirm: () => Promise.reject(new Error("declined")) })).rejects.toThrow("declined");
    await forceWrite(target, "update pg_subscription_rel set srsubstate = 'd' where srrelid = 'other'::regclass");
    await expect(open()).rejects.toMatchObject({ code: "copy_incomplete" });
    await forceWrite(target, "delete from pg_subscription_rel where srrelid = 'other'::regclass");
    await expect(open()).rejects.toMatchObject({ code: "copy_incomplete" });
    await expect(forceWrite(target, "delete from items")).rejects.toMatchObject(READ_ONLY);
    expect(settleLeaders).not.toHaveBeenCalled();

    const [loss] = await open({ force: true });
    expect(loss).toEqual({
      database: "shop",
      last_applied_lsn: expect.stringMatching(/^\w+\/\w+$/),
      last_applied_at: expect.any(String),
      incomplete: [expect.stringContaining("public.other")],
      untraceable_sequences: ["public.tickets"],
      large_objects: 1,
      unrefreshed_views: [],
    } satisfies PossibleLoss);
    expect(Date.parse(loss?.last_applied_at ?? "")).toBeGreaterThanOrEqual(since);
    expect(settleLeaders).toHaveBeenCalledOnce();
    const next = "insert into items default values returning id > 500001 and down < -1003 and down % 2 = -1";
    expect([await target.query(next, "shop"), await target.query("table total", "shop")]).toEqual(["true", "1"]);
    await expect(open()).rejects.toMatchObject({ code: "already_serving" });
    expect((await migration.finish(pair.to, pair.from)).databases).toEqual(["shop"]);
    expect(await target.query(`select (${TRIGGERS}) + count(*) from pg_subscription`, "shop")).toBe("0");
  });
});
