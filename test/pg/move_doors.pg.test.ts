import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, hangUp } from "../../src/demo/client.js";
import { HOST } from "../../src/demo/plan.js";
import type { Endpoint } from "../../src/migration/api.js";
import { step } from "../../src/migration/cutover/write_block.js";
import { type Access, STEPS, type StepName, take } from "../../src/migration/cutover/write_block_rules.js";
import { finish } from "../../src/migration/finish.js";
import { STATE_DATABASE, withSession } from "../../src/migration/session.js";
import { createState, stateIn } from "../../src/migration/state.js";
import { progressOf } from "../../src/migration/status.js";
import { clusterBinaries } from "./cluster/binaries.js";
import { Cable } from "./cluster/cables.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { MigrationPair } from "./cluster/migration_pair.js";
import { HAS_DUMP } from "./cluster/moving.js";
import type { OldSide } from "./cluster/old_side.js";
import { waitFor } from "./cluster/waiting.js";

const ORDERS = "create table orders (n int primary key); grant all on orders to guest; insert into orders values (1)";

/** Row 7 waits on a side for as long as that has a role `gate7`. */
const PASSES = `create function passes(n int) returns boolean language plpgsql as $$ begin
  while exists (select from pg_roles where rolname = 'gate' || n) loop perform pg_sleep(0.05); end loop; return true; end $$`;
const AT_A_GATE = "select exists (select from pg_stat_activity where wait_event = 'PgSleep')";

async function shop(role?: "postgres" | "boss"): Promise<MigrationPair> {
  const sides = await MigrationPair.begin(role);
  await sides.run(ORDERS);
  return sides;
}

const until = (side: OldSide, sql: string, database = "postgres") =>
  waitFor(sql, HEAL_MS, async () => (await side.ask(sql, database)) === "true");
const doorOf = (side: OldSide) => side.ask("select state from quorate_move.door", STATE_DATABASE);
const rowsOn = (side: OldSide, database = "shop") =>
  side.ask("select string_agg(n::text, ' ' order by n) from orders", database);
const waitsFor = (table: string) =>
  `select exists (select from pg_locks where not granted and relation = '${table}'::regclass)`;

/** Who writes into the table waits. @returns what lets them go on. */
async function hold(side: OldSide, table: string, database = STATE_DATABASE): Promise<() => void> {
  const client = await connect({ host: HOST, port: side.port, database });
  await client.query(`begin; lock table ${table} in share mode`);
  return () => hangUp(client);
}

/** The old side, behind a network that may break. */
async function overCable({ source: old, from }: MigrationPair): Promise<{ cable: Cable; from: Endpoint }> {
  const cable = await Cable.lay(["new", "old"], old.port);
  onTestFinished(() => cable.close());
  return { cable, from: { ...from, uri: from.uri.replace(`${old.port}`, `${cable.port}`) } };
}

/** As a client that has the new side first in its address, and writes wherever it may. @returns what ends it, and tells its rows. */
function tryToWrite({ port }: OldSide, database: string): () => Promise<number> {
  let [over, acked] = [false, 0];
  const loop = (async () => {
    for (let n = 1_000; !over; n++) {
      const client = await connect({ host: HOST, port, database }).catch(() => null);
      if (client === null) continue;
      const usable = (error: Error) => /does not exist/.test(error.message);
      const write = () => client.query(`insert into orders values (${n++})`).then(() => ++acked > 0, usable);
      while (!over && (await write()));
      hangUp(client);
    }
  })();
  return async () => {
    over = true;
    await loop;
    return acked;
  };
}

describe.skipIf(!HAS_DUMP)("the doors of a move", () => {
  test("take each step in Postgres as they do in the model", async () => {
    const { from } = await MigrationPair.begin();
    await createState(from, "open", "1");
    const doors = (["open", "shut", "follows", "ended"] as const).flatMap((state) =>
      [0, 1].flatMap((turn) =>
        (state === "shut" ? ["a", "b"] : [null]).map((attempt): Access => ({ state, turn, attempt })),
      ),
    );
    const knows = { turn: 1, attempt: "a" };
    await withSession(from, STATE_DATABASE, async (client) => {
      for (const door of doors)
        for (const name of Object.keys(STEPS) as StepName[]) {
          const sql = "update quorate_move.door set state = $1, turn = $2, attempt = $3";
          await client.query(sql, [door.state, door.turn, door.attempt]);
          const wanted = take(door, name, knows);
          const found = [await step(client, name, knows), (await stateIn(client))?.access];
          expect([name, door, ...found]).toEqual([name, door, wanted !== null, wanted ?? door]);
        }
    });
  });

  test("lead an ordinary role by one address to the side that serves, also after the way back", async () => {
    const sides = await shop();
    const { source: old, target: fresh } = sides;
    const address = `postgresql://guest@${HOST}:${fresh.port},${HOST}:${old.port}/shop?target_session_attrs=read-write`;
    const psql = join((await clusterBinaries()).binDir, "psql");
    const port = async () =>
      Number((await promisify(execFile)(psql, ["-XAtc", "select inet_server_port()", address])).stdout);
    await sides.follow();
    expect(await port()).toBe(old.port);
    await sides.switch();
    expect(await port()).toBe(fresh.port);
    await sides.back();
    expect(await port()).toBe(old.port);
    await finish(sides.from, sides.to);
    expect(await port()).toBe(old.port);
  });

  test.for(["shop", "postgres"])("take no write into %s on the new side before a switch", async (database) => {
    const sides = await shop();
    await sides.source.ask(`${ORDERS}; alter database shop set default_transaction_read_only = off`);
    const written = tryToWrite(sides.target, database);
    await sides.start();
    await sides.start({ resync: true });
    await finish(sides.from, sides.to);
    expect(await written()).toBe(0);
    await expect(sides.target.ask("insert into orders values (2)", database)).rejects.toThrow(/read-only/);
  });

  test.for([
    ["network", "default_transaction_isolation = 'repeatable read'"],
    ["process", "client_connection_check_interval = 10"],
  ])("open again by themselves if the command loses its %s, on a server with %s", async ([what, setting]) => {
    const sides = await shop();
    await sides.source.ask(`alter system set ${setting}`);
    await sides.source.ask("select pg_reload_conf()");
    await sides.follow();
    const { cable, from } = await overCable(sides);
    const free = await hold(sides.target, "quorate_move.served");
    sides.switch({ from, deadlineMs: 3_000 }).catch(() => undefined);
    await until(sides.target, waitsFor("quorate_move.served"), STATE_DATABASE);
    if (what === "network") cable.cut = true;
    else await cable.close();
    await waitFor("the old side to open", HEAL_MS, async () => (await doorOf(sides.source)) === "open");
    free();
    await sides.run("insert into orders values (2)");
  });

  test("are not left shut by a command that loses its network in the middle of the decision", async () => {
    const sides = await shop();
    const { source: old, target: fresh } = sides;
    await sides.follow();
    const { cable, from } = await overCable(sides);
    const lastRows = await hold(fresh, "quorate_move.served");
    sides.switch({ from, deadlineMs: 10_000 }).catch(() => undefined);
    await until(fresh, waitsFor("quorate_move.served"), STATE_DATABASE);
    const decision = await hold(old, "quorate_move.door");
    lastRows();
    await until(old, waitsFor("quorate_move.door"), STATE_DATABASE);
    cable.cut = true;
    decision();
    await waitFor("the decision", HEAL_MS, async () => (await doorOf(old)) !== "shut");
    await expect(sides.back()).rejects.toThrow(/no side serves.*next: quorate move switch/);
    await sides.switch();
    expect(await fresh.ask("insert into orders values (2) returning n", "shop", "guest")).toBe("2");
  });

  test("keep a database read-only that its owner has made so", async () => {
    const sides = await shop();
    await sides.run("alter database shop set default_transaction_read_only = true");
    await sides.follow();
    await sides.switch();
    expect(await sides.target.ask("show transaction_read_only", "shop")).toBe("on");
  });

  test("let no start drop a copy to which a switch has gone meanwhile", async () => {
    const sides = await shop();
    await sides.follow();
    const keepLeader = async () => {
      await sides.switch();
      await sides.target.ask("insert into orders values (2)", "shop");
    };
    await expect(sides.start({ resync: true, keepLeader })).rejects.toMatchObject({ code: "target_has_served" });
    expect(await rowsOn(sides.target)).toBe("1 2");
  });

  test("let no command mix two moves, and no new side that was given up take the rows of the next one", async () => {
    const [sides, other] = [await shop(), await shop()];
    await sides.follow();
    await expect(sides.start({ target: other.to })).rejects.toThrow(/the old side has a move to another cluster/);
    await other.follow();
    await expect(sides.switch({ from: other.from })).rejects.toThrow(/another old side/);
    await expect(progressOf(other.from, sides.to)).rejects.toThrow(/another old side/);
    expect((await finish(other.from, sides.to)).left).toMatch(/another old side/);
    await expect(other.start()).rejects.toMatchObject({ code: "cancel_incomplete" });
    expect(await finish(other.from, other.to)).toEqual({ databases: ["shop"], left: null });
    await other.target.ask("drop database shop with (force)");

    await finish(sides.from, null);
    await sides.start({ target: other.to });
    const slot = "select subslotname from pg_subscription";
    expect(await other.target.ask(slot)).not.toBe(await sides.target.ask(slot));
  });
});

describe.skipIf(!HAS_DUMP)("rows move there and back", () => {
  test("of a table that row security guards from its owner, in a database that is closed to others", async () => {
    const sides = await shop();
    await sides.run(
      "alter table orders owner to guest, enable row level security, force row level security",
      "revoke connect on database shop from public",
    );
    await sides.follow();
    expect((await sides.switch()).noWayBack).toBeNull();
    await sides.target.ask("insert into orders values (2)", "shop");
    await sides.back();
    await sides.switch();
    await finish(sides.to, sides.from);
    expect([await rowsOn(sides.source), await rowsOn(sides.target)]).toEqual(["1 2", "1 2"]);
    const acl = "select array(select unnest(datacl)::text order by 1) from pg_database where datname = 'shop'";
    expect(await sides.target.ask(acl)).toBe(await sides.source.ask(acl));
  });

  test("also if the old side cannot log in at the new one at first", async () => {
    const sides = await shop();
    await sides.follow();
    await sides.target.reject("quorate_move", true);
    expect((await sides.switch()).noWayBack).toMatch(/pg_hba.*next, once that is mended: quorate move switch/s);
    await sides.target.ask("insert into orders values (2)", "shop");
    await sides.target.reject("quorate_move", false);
    expect((await sides.switch()).noWayBack).toBeNull();
    await sides.back();
    expect(await rowsOn(sides.source)).toBe("1 2");
  });

  test("no more if the new side loses its slot after it has opened, and the switch says so", async () => {
    const sides = await shop();
    await sides.follow();
    const settleLeaders = async () =>
      void (await sides.target.ask("select pg_drop_replication_slot(slot_name) from pg_replication_slots"));
    expect((await sides.switch({ settleLeaders })).noWayBack).toMatch(/the new side has lost the log of shop/);
    await expect(sides.back()).rejects.toThrow(/the old side does not follow/);
  });

  test("also if a failover of the old side takes the slot by which a first copy catches up", async () => {
    const sides = await MigrationPair.begin();
    const { source: old, target: fresh } = sides;
    await fresh.ask("create role gate1; create role gate2");
    await sides.run(PASSES, "create table orders (n int primary key check (passes(n))); insert into orders values (1)");
    await sides.start();
    await until(fresh, AT_A_GATE);
    await sides.run("insert into orders values (2)");
    await fresh.ask("drop role gate1");
    await until(fresh, "select exists (select from pg_subscription_rel where srsubstate = 'f')", "shop");
    await fresh.kill();
    await until(old, "select not bool_or(active) from pg_replication_slots");
    await old.ask("select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name ~ '_sync_'");
    await fresh.run();
    await fresh.ask("drop role gate2");
    await sides.follow();
    await sides.switch();
    expect(await rowsOn(fresh)).toBe("1 2");
  });

  test("after a new copy, if the new side was away for longer than the old one keeps its log", async () => {
    const sides = await shop();
    const { source: old, target: fresh } = sides;
    await sides.follow();
    await fresh.kill();
    await old.ask("alter system set max_slot_wal_keep_size = '1MB'");
    await old.ask("select pg_reload_conf()");
    for (const n of [2, 3, 4])
      await sides.run(`insert into orders values (${n})`, "select pg_switch_wal()", "checkpoint");
    await old.ask("alter system reset max_slot_wal_keep_size");
    await old.ask("select pg_reload_conf()");
    await fresh.run();
    expect((await sides.progress())?.broken).toMatch(/the log that the new side needs for shop is gone/);
    await sides.follow({ resync: true });
    await sides.switch();
    expect(await rowsOn(fresh)).toBe("1 2 3 4");
  });
});

describe.skipIf(!HAS_DUMP)("a move that is cancelled", () => {
  const TABLES = `
    create table keyless (n int); create table nothing (n int primary key); alter table nothing replica identity nothing;
    create table whole (n int); alter table whole replica identity full;
    create table late (n int primary key deferrable); create publication own for table orders;
    create table gone (n int not null); create unique index i on gone (n); alter table gone replica identity using index i; drop index i;
    insert into gone values (1)`;
  const REST = `select concat(array(select slot_name from pg_replication_slots), array(select roname from pg_replication_origin))`;

  test.for([
    ["during the first copy, with the new side gone", "postgres"],
    ["while the new side follows", "postgres"],
    ["while the new side follows", "boss"],
    ["after the way back", "postgres"],
  ] as const)("%s leaves the old side as it was: %s", async ([when, role]) => {
    const sides = await shop(role);
    const { source: old, target: fresh } = sides;
    await sides.run(TABLES, "alter database shop connection limit 40");
    await old.ask("create role quorate_move; alter role boss nocreaterole");
    if (when.startsWith("during")) {
      await fresh.ask("create role gate1");
      await sides.run(PASSES, "create table large (n int primary key check (passes(n))); insert into large values (1)");
    }
    const before = [await sides.everythingOf(old), await old.ask(REST)];
    if (when.startsWith("during")) {
      await sides.start();
      await until(fresh, AT_A_GATE);
      await fresh.kill();
    } else await sides.follow();
    await sides.run("update gone set n = 1");
    if (when.startsWith("after")) await sides.switch().then(() => sides.back());
    await finish(sides.from, sides.to);
    expect([await sides.everythingOf(old), await old.ask(REST)]).toEqual(before);
  });

  test("has never begun where a user has a database of the name of its notes", async () => {
    const sides = await shop();
    await sides.source.ask(`create database ${STATE_DATABASE}`);
    await sides.source.ask(ORDERS, STATE_DATABASE);
    await expect(sides.start()).rejects.toThrow(/has a database quorate_move with the table public\.orders/);
    await expect(finish(sides.from, sides.to)).rejects.toThrow(/no move concerns/);
    expect(await rowsOn(sides.source, STATE_DATABASE)).toBe("1");
  });
});

describe.skipIf(!HAS_DUMP)("the progress of a move", () => {
  test("counts the tables of the user, and the rows of a copy whatever room they take", async () => {
    const sides = await MigrationPair.begin();
    await sides.target.ask("create role gate500");
    await sides.run(
      PASSES,
      "create table large (n int primary key check (passes(n)), pad text)",
      "insert into large select n, repeat('x', 50000) from generate_series(1, 1000) as n; analyze large",
    );
    await sides.start();
    await until(sides.target, AT_A_GATE);
    const [{ tables, copied, bytes, bytes_copied } = { tables: 0, copied: 0, bytes: 0, bytes_copied: 0 }] =
      (await sides.progress())?.databases ?? [];
    expect([copied, tables, Math.round((10 * bytes_copied) / bytes)]).toEqual([0, 1, 5]);
  });

  test("tells whether changes arrive", async () => {
    const sides = await shop();
    await sides.follow();
    const flows = async () => (await sides.progress())?.databases[0]?.flows;
    expect(await flows()).toBe(true);
    const name = await sides.target.ask("select subname from pg_subscription");
    await sides.target.ask(`begin read write; alter subscription ${name} disable; commit`, "shop");
    await waitFor("the progress to say so", HEAL_MS, async () => (await flows()) === false);
  });
});

test.skipIf(!HAS_DUMP)("notes that name no other side are refused, and nothing is changed", async () => {
  const sides = await MigrationPair.begin();
  await sides.run("create table orders (id int primary key)");
  await sides.follow();
  for (const side of [sides.source, sides.target])
    await side.ask("alter table quorate_move.door drop other", "quorate_move");
  await expect(sides.switch()).rejects.toThrow(/an earlier version of Quorate began this move/);
  await expect(sides.start()).rejects.toThrow(/an earlier version of Quorate began this move/);
  await sides.run("insert into orders values (1)");
});
