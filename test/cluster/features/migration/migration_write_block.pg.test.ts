import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { type Access, STEPS, type StepName } from "../../../../src/features/migration/decide.js";
import type { Endpoint } from "../../../../src/features/migration/schema.js";
import { runStep } from "../../../../src/features/migration/service/cutover/write_block.js";
import { STATE_DATABASE, withSession } from "../../../../src/features/migration/service/session.js";
import { createState, stateIn } from "../../../../src/features/migration/service/state.js";
import { migration } from "../../../../src/features/migration/service.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { applyStep } from "../../../support/migration_steps.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { NetworkLink } from "../../harness/network.js";
import type { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";
import { MigrationPair } from "./harness/migration_pair.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

const ORDERS = "create table orders (n int primary key); grant all on orders to guest; insert into orders values (1)";

/** A check function that blocks row N for as long as the server has a role `gateN`. */
const PASSES = `create function passes(n int) returns boolean language plpgsql set search_path = pg_catalog as $$ begin
  while exists (select from pg_roles where rolname = 'gate' || n) loop perform pg_sleep(0.05); end loop; return true; end $$`;
const IS_BLOCKED_AT_GATE = "select exists (select from pg_stat_activity where wait_event = 'PgSleep')";

/** Attempts stay frequent while the database or its table is about to appear. A new session costs far more. */
const PAUSE_MS = { retry: 5, afterSession: 50 };

async function createShop(role?: "postgres" | "boss"): Promise<MigrationPair> {
  const pair = await MigrationPair.begin(role);
  await pair.run(ORDERS);
  return pair;
}

const until = (server: StandaloneServer, sql: string, database = "postgres") =>
  waitFor(sql, HEAL_MS, async () => (await server.query(sql, database)) === "true");
const stateOf = (server: StandaloneServer) => server.query("select state from quorate_move.door", STATE_DATABASE);
const rowsOn = (server: StandaloneServer, database = "shop") =>
  server.query("select string_agg(n::text, ' ' order by n) from orders", database);
const waitsFor = (table: string) =>
  `select exists (select from pg_locks where not granted and relation = '${table}'::regclass)`;

/** Blocks writes to the table. @returns a function that releases the lock. */
async function lockTable(server: StandaloneServer, table: string, database = STATE_DATABASE): Promise<() => void> {
  const client = await connect({ host: HOST, port: server.port, database }, LONG_CONNECT_TIMEOUT_MS);
  await client.query(`begin; lock table ${table} in share mode`);
  return () => disconnect(client);
}

/** Returns an endpoint for the source behind a link that the test can cut. */
async function throughProxy({ source, from }: MigrationPair): Promise<{ link: NetworkLink; from: Endpoint }> {
  const link = await NetworkLink.create(["new", "old"], source.port);
  onTestFinished(() => link.close());
  return { link, from: { ...from, uri: from.uri.replace(`${source.port}`, `${link.port}`) } };
}

/**
 * Keeps trying to write, like a client that lists the target first in its connection string. @returns a function that
 * stops the client and returns the number of acknowledged rows.
 */
function tryToWrite({ port }: StandaloneServer, database: string): () => Promise<number> {
  let [stopped, acked] = [false, 0];
  const loop = (async () => {
    for (let n = 1_000; !stopped; n++) {
      const client = await connect({ host: HOST, port, database }, LONG_CONNECT_TIMEOUT_MS).catch(() => null);
      const usable = (error: Error) => /does not exist/.test(error.message);
      const write = () => client?.query(`insert into orders values (${n++})`).then(() => ++acked > 0, usable);
      // A session that begins writable stays so, and keeps trying until its table exists.
      while (!stopped && (await write())) await delay(PAUSE_MS.retry);
      if (client !== null) disconnect(client);
      await delay(client === null ? PAUSE_MS.retry : PAUSE_MS.afterSession);
    }
  })();
  return async () => {
    stopped = true;
    await loop;
    return acked;
  };
}

describe("the write blocks of a migration", NEEDS_DUMP, () => {
  test("make the same state transitions in PostgreSQL as in the model", async () => {
    const { from } = await MigrationPair.begin();
    await createState(from, "open", "1");
    const states = (["open", "shut", "follows", "ended"] as const).flatMap((state) =>
      [0, 1].flatMap((turn) =>
        (state === "shut" ? ["a", "b"] : [null]).map((attempt): Access => ({ state, turn, attempt })),
      ),
    );
    const expected = { turn: 1, attempt: "a" };
    await withSession(from, STATE_DATABASE, async (client) => {
      for (const access of states)
        for (const name of Object.keys(STEPS) as StepName[]) {
          const sql = "update quorate_move.door set state = $1, turn = $2, attempt = $3";
          await client.query(sql, [access.state, access.turn, access.attempt]);
          const predicted = applyStep(access, name, expected);
          const actual = [await runStep(client, name, expected), (await stateIn(client))?.access];
          expect([name, access, ...actual]).toEqual([name, access, predicted !== null, predicted ?? access]);
        }
    });
  });

  test("route an ordinary role with one connection string to the active cluster, also after a rollback", async () => {
    const pair = await createShop();
    const { source, target } = pair;
    const address = `postgresql://guest@${HOST}:${target.port},${HOST}:${source.port}/shop?target_session_attrs=read-write`;
    const psql = join((await clusterBinaries()).binDir, "psql");
    const port = async () =>
      Number((await promisify(execFile)(psql, ["-XAtc", "select inet_server_port()", address])).stdout);
    await pair.startAndSync();
    expect(await port()).toBe(source.port);
    await pair.cutover();
    expect(await port()).toBe(target.port);
    await pair.rollBack();
    expect(await port()).toBe(source.port);
    await migration.finish(pair.from, pair.to);
    expect(await port()).toBe(source.port);
  });

  test.for(["shop", "postgres"])("reject writes to database %s on the target before the cutover", async (database) => {
    const pair = await createShop();
    await pair.source.query(`${ORDERS}; alter database shop set default_transaction_read_only = off`);
    const written = tryToWrite(pair.target, database);
    await pair.start();
    await pair.start({ resync: true });
    await migration.finish(pair.from, pair.to);
    expect(await written()).toBe(0);
    await expect(pair.target.query("insert into orders values (2)", database)).rejects.toMatchObject({ code: "25006" });
  });

  test.for([
    ["network", "default_transaction_isolation = 'repeatable read'"],
    ["process", "client_connection_check_interval = 10"],
  ])("are lifted automatically if the command loses its %s, on a server with %s", async ([what, setting]) => {
    const pair = await createShop();
    await pair.source.query(`alter system set ${setting}`);
    await pair.source.query("select pg_reload_conf()");
    await pair.startAndSync();
    const { link, from } = await throughProxy(pair);
    const release = await lockTable(pair.target, "quorate_move.served");
    pair.cutover({ from, deadlineMs: 3_000 }).catch(() => undefined);
    await until(pair.target, waitsFor("quorate_move.served"), STATE_DATABASE);
    if (what === "network") link.cut = true;
    else await link.close();
    await waitFor("the source to accept writes", HEAL_MS, async () => (await stateOf(pair.source)) === "open");
    release();
    await pair.run("insert into orders values (2)");
  });

  test("do not stay in place when the command loses its network during the decision", async () => {
    const pair = await createShop();
    const { source, target } = pair;
    await pair.startAndSync();
    const { link, from } = await throughProxy(pair);
    const lastRows = await lockTable(target, "quorate_move.served");
    pair.cutover({ from, deadlineMs: 10_000 }).catch(() => undefined);
    await until(target, waitsFor("quorate_move.served"), STATE_DATABASE);
    const decision = await lockTable(source, "quorate_move.door");
    lastRows();
    await until(source, waitsFor("quorate_move.door"), STATE_DATABASE);
    link.cut = true;
    decision();
    await waitFor("the decision", HEAL_MS, async () => (await stateOf(source)) !== "shut");
    await expect(pair.rollBack()).rejects.toMatchObject({ code: "opposite_cutover_unfinished" });
    await pair.cutover();
    expect(await target.query("insert into orders values (2) returning n", "shop", "guest")).toBe("2");
  });

  test("preserve a read-only setting that the database owner has made", async () => {
    const pair = await createShop();
    await pair.run("alter database shop set default_transaction_read_only = true");
    await pair.startAndSync();
    await pair.cutover();
    expect(await pair.target.query("show transaction_read_only", "shop")).toBe("on");
  });

  test("prevent a resync from dropping the target after a concurrent cutover", async () => {
    const pair = await createShop();
    await pair.startAndSync();
    const keepLeader = async () => {
      await pair.cutover();
      await pair.target.query("insert into orders values (2)", "shop");
    };
    await expect(pair.start({ resync: true, keepLeader })).rejects.toMatchObject({ code: "target_has_served" });
    expect(await rowsOn(pair.target)).toBe("1 2");
  });

  test("keep two migrations apart, and keep an abandoned target from receiving the next one's rows", async () => {
    const [pair, other] = [await createShop(), await createShop()];
    await pair.startAndSync();
    await expect(pair.start({ target: other.to })).rejects.toMatchObject({ code: "other_target" });
    await other.startAndSync();
    await expect(pair.cutover({ from: other.from })).rejects.toMatchObject({ code: "other_source" });
    await expect(migration.progressOf(other.from, pair.to)).rejects.toMatchObject({ code: "other_source" });
    expect((await migration.finish(other.from, pair.to)).left).not.toBeNull();
    await expect(other.start()).rejects.toMatchObject({ code: "cancel_incomplete" });
    expect(await migration.finish(other.from, other.to)).toEqual({ databases: ["shop"], left: null });
    await other.target.query("drop database shop with (force)");

    await migration.finish(pair.from, null);
    await pair.start({ target: other.to });
    const slot = "select subslotname from pg_subscription";
    expect(await other.target.query(slot)).not.toBe(await pair.target.query(slot));
  });
});

describe("replication in both directions", NEEDS_DUMP, () => {
  test("works for a table with forced row security, in a database without public CONNECT", async () => {
    const pair = await createShop();
    await pair.run(
      "alter table orders owner to guest, enable row level security, force row level security",
      "revoke connect on database shop from public",
    );
    await pair.startAndSync({ accepted: ["owner_cannot_apply"] });
    expect((await pair.cutover()).noWayBack).toBeNull();
    await pair.target.query("insert into orders values (2)", "shop");
    await pair.rollBack();
    await pair.cutover();
    await migration.finish(pair.to, pair.from);
    expect([await rowsOn(pair.source), await rowsOn(pair.target)]).toEqual(["1 2", "1 2"]);
    const acl = "select array(select unnest(datacl)::text order by 1) from pg_database where datname = 'shop'";
    expect(await pair.target.query(acl)).toBe(await pair.source.query(acl));
  });

  test("works even if the source initially cannot log in to the target", async () => {
    const pair = await createShop();
    await pair.startAndSync();
    await pair.target.reject("quorate_move", true);
    expect((await pair.cutover()).noWayBack).toMatch(/pg_hba.*quorate migrate switch/s);
    await pair.target.query("insert into orders values (2)", "shop");
    await pair.target.reject("quorate_move", false);
    expect((await pair.cutover()).noWayBack).toBeNull();
    await pair.rollBack();
    expect(await rowsOn(pair.source)).toBe("1 2");
  });

  test("stops if the target loses its slot during the cutover, which reports it", async () => {
    const pair = await createShop();
    await pair.startAndSync();
    const settleLeaders = async () =>
      void (await pair.target.query("select pg_drop_replication_slot(slot_name) from pg_replication_slots"));
    expect((await pair.cutover({ settleLeaders })).noWayBack).toContain("shop");
    await expect(pair.rollBack()).rejects.toMatchObject({ code: "not_subscribed" });
  });

  test("works even if a source failover loses the slot of a table synchronization", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await target.query("create role gate1; create role gate2");
    await pair.run(PASSES, "create table orders (n int primary key check (passes(n))); insert into orders values (1)");
    await pair.start();
    await until(target, IS_BLOCKED_AT_GATE);
    await pair.run("insert into orders values (2)");
    await target.query("drop role gate1");
    await until(target, "select exists (select from pg_subscription_rel where srsubstate = 'f')", "shop");
    await target.kill();
    await until(source, "select not bool_or(active) from pg_replication_slots");
    await source.query(
      "select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name ~ '_sync_'",
    );
    await target.run();
    await target.query("drop role gate2");
    await pair.startAndSync();
    await pair.cutover();
    expect(await rowsOn(target)).toBe("1 2");
  });

  test("works after a resync if the target was down for longer than the source retains WAL", async () => {
    const pair = await createShop();
    const { source, target } = pair;
    await pair.startAndSync();
    await target.kill();
    await source.query("alter system set max_slot_wal_keep_size = '1MB'");
    await source.query("select pg_reload_conf()");
    for (const n of [2, 3, 4])
      await pair.run(`insert into orders values (${n})`, "select pg_switch_wal()", "checkpoint");
    await source.query("alter system reset max_slot_wal_keep_size");
    await source.query("select pg_reload_conf()");
    await target.run();
    expect((await pair.progress())?.databases[0]?.bytes_behind).toBeNull();
    await pair.startAndSync({ resync: true });
    await pair.cutover();
    expect(await rowsOn(target)).toBe("1 2 3 4");
  });
});

describe("a cancelled migration", NEEDS_DUMP, () => {
  const TABLES = `
    create table keyless (n int); create table nothing (n int primary key); alter table nothing replica identity nothing;
    create table whole (n int); alter table whole replica identity full;
    create table late (n int primary key deferrable); create publication own for table orders;
    create table gone (n int not null); create unique index i on gone (n); alter table gone replica identity using index i; drop index i;
    insert into gone values (1)`;
  const SLOTS_AND_ORIGINS = `select concat(array(select slot_name from pg_replication_slots), array(select roname from pg_replication_origin))`;

  test.for([
    ["during the initial copy, with the target down", "postgres"],
    ["while the target is replicating", "postgres"],
    ["while the target is replicating", "boss"],
    ["after a rollback", "postgres"],
  ] as const)("%s leaves the source unchanged (role %s)", async ([when, role]) => {
    const pair = await createShop(role);
    const { source, target } = pair;
    await pair.run(TABLES, "alter database shop connection limit 40");
    await source.query("create role quorate_move; alter role boss nocreaterole");
    if (when.startsWith("during")) {
      await target.query("create role gate1");
      await pair.run(PASSES, "create table large (n int primary key check (passes(n))); insert into large values (1)");
    }
    const before = [await pair.dumpAll(source), await source.query(SLOTS_AND_ORIGINS)];
    if (when.startsWith("during")) {
      await pair.start();
      await until(target, IS_BLOCKED_AT_GATE);
      await target.kill();
    } else await pair.startAndSync();
    await pair.run("update gone set n = 1");
    if (when.startsWith("after")) await pair.cutover().then(() => pair.rollBack());
    await migration.finish(pair.from, pair.to);
    expect([await pair.dumpAll(source), await source.query(SLOTS_AND_ORIGINS)]).toEqual(before);
  });

  test("does not drop a user's database that has the name of the state database", async () => {
    const pair = await createShop();
    await pair.source.query(`create database ${STATE_DATABASE}`);
    await pair.source.query(ORDERS, STATE_DATABASE);
    await expect(pair.start()).rejects.toMatchObject({ code: "state_database_in_use" });
    await expect(migration.finish(pair.from, pair.to)).rejects.toMatchObject({ code: "no_migration" });
    expect(await rowsOn(pair.source, STATE_DATABASE)).toBe("1");
  });
});

describe("the progress of a migration", NEEDS_DUMP, () => {
  test("counts only user tables, and estimates the copy by rows regardless of their size on disk", async () => {
    const pair = await MigrationPair.begin();
    await pair.target.query("create role gate500");
    await pair.run(
      PASSES,
      "create table large (n int primary key check (passes(n)), pad text)",
      "insert into large select n, repeat('x', 50000) from generate_series(1, 1000) as n; analyze large",
    );
    await pair.start();
    await until(pair.target, IS_BLOCKED_AT_GATE);
    const [{ tables, copied, bytes, bytes_copied } = { tables: 0, copied: 0, bytes: 0, bytes_copied: 0 }] =
      (await pair.progress())?.databases ?? [];
    expect([copied, tables, Math.round((10 * bytes_copied) / bytes)]).toEqual([0, 1, 5]);
  });

  test("reports whether changes are being replicated", async () => {
    const pair = await createShop();
    await pair.startAndSync();
    const flows = async () => (await pair.progress())?.databases[0]?.flows;
    expect(await flows()).toBe(true);
    const name = await pair.target.query("select subname from pg_subscription");
    await pair.target.query(`begin read write; alter subscription ${name} disable; commit`, "shop");
    await waitFor(
      "the progress to report that replication has stopped",
      HEAL_MS,
      async () => (await flows()) === false,
    );
  });
});

test("a migration state that does not identify the other cluster is rejected without changes", NEEDS_DUMP, async () => {
  const pair = await MigrationPair.begin();
  await pair.run("create table orders (id int primary key)");
  await pair.startAndSync();
  for (const server of [pair.source, pair.target])
    await server.query("alter table quorate_move.door drop other", "quorate_move");
  await expect(pair.cutover()).rejects.toMatchObject({ code: "state_format_unsupported" });
  await expect(pair.start()).rejects.toMatchObject({ code: "state_format_unsupported" });
  await pair.run("insert into orders values (1)");
});
