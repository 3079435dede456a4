import { describe, expect, onTestFinished, test } from "vitest";
import { tempDir } from "../temp_dir.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { MigrationPair } from "./cluster/migration_pair.js";
import { HAS_DUMP } from "./cluster/moving.js";
import type { OldSide } from "./cluster/old_side.js";
import { mayMountDisks, SmallDisk } from "./cluster/small_disk.js";
import { waitFor } from "./cluster/waiting.js";

type Act = (sides: MigrationPair) => Promise<unknown>;

interface Sentence {
  readonly kind: "stop" | "note";
  readonly words: RegExp;
  readonly role?: "boss";
  /** The first version of the new side that has this cause. */
  readonly from?: number;
  /** What causes it. */
  readonly cause: Act;
  /** What happens to one who moves all the same. */
  readonly harm: Act;
}

/** Some 100 MB. */
const LARGE =
  "create table large as select n, repeat('x', 1000) from generate_series(1, 100000) n; alter table large add primary key (n)";

const asSuperuser =
  (...statements: readonly string[]): Act =>
  async ({ source: old }) => {
    for (const sql of statements) await old.ask(sql, "shop");
  };

async function restartWith(side: OldSide, setting: string): Promise<void> {
  await side.ask(`alter system set ${setting}`);
  await side.kill();
  await side.run();
}

const fails = (side: OldSide) =>
  waitFor("a worker to fail", HEAL_MS, async () => {
    const errors = await side.ask("select sum(apply_error_count + sync_error_count) from pg_stat_subscription_stats");
    return Number(errors) > 0;
  });
const startFails =
  (words: RegExp): Act =>
  (sides) =>
    expect(sides.start()).rejects.toThrow(words);
const switchFails =
  (words: RegExp): Act =>
  async (sides) => {
    await sides.follow();
    await expect(sides.switch()).rejects.toThrow(words);
  };
const staysBehind =
  (rows: string): Act =>
  async (sides) => {
    await sides.follow();
    await sides.switch();
    const count = (side: OldSide) => side.ask(`select count(*) from ${rows}`, "shop");
    expect([await count(sides.source), await count(sides.target)]).toEqual(["1", "0"]);
  };

/** A subscription without Quorate, into the database `postgres` of the new side. */
async function subscribeByHand({ from, target: fresh }: MigrationPair, definitions: string): Promise<void> {
  await fresh.ask(definitions);
  await fresh.ask(`create subscription own connection '${from.uri}shop' publication own`);
  const copied = async () => (await fresh.ask("select bool_and(srsubstate = 'r') from pg_subscription_rel")) === "true";
  await waitFor("the copy", HEAL_MS, copied);
}

const ORDERS = "create table orders (id int primary key)";
const PUBLISHED = "create publication own for table orders";
const DOUBLES = `
  create function doubled() returns trigger language plpgsql as 'begin new.id := new.id * 2; return new; end';
  create trigger w before insert on orders for each row execute function doubled();
  alter table orders enable always trigger w`;

const GENERATED = "create table sums (a int, g int generated always as (a * 2) stored)";

const SENTENCES: readonly Sentence[] = [
  {
    kind: "stop",
    words: /rows of public\.sums are identified by the generated column g/,
    cause: asSuperuser(GENERATED),
    harm: async (sides) => {
      await startFails(/generated column/)(sides);
      const { target: fresh } = sides;
      await fresh.ask(`${GENERATED}; alter table sums replica identity full; create publication own for table sums`);
      const refused = await fresh.ask("update sums set a = 1").then(
        () => false,
        () => true,
      );
      expect(refused).toBe(Number(await fresh.ask("show server_version_num")) >= 180_000);
    },
  },
  {
    kind: "stop",
    words: /trigger w on public\.orders fires for replicated rows too/,
    cause: asSuperuser(DOUBLES, PUBLISHED),
    harm: async (sides) => {
      await startFails(/fires for replicated rows/)(sides);
      await subscribeByHand(sides, `${ORDERS}; ${DOUBLES}`);
      expect(await sides.target.ask("select id from orders")).toBe("2");
    },
  },
  {
    kind: "stop",
    words: /row security hides rows of public\.orders/,
    role: "boss",
    cause: asSuperuser("alter table orders enable row level security, force row level security", PUBLISHED),
    harm: async (sides) => {
      await startFails(/row security hides/)(sides);
      await subscribeByHand(sides, ORDERS);
      expect(await sides.target.ask("select count(*) from orders")).toBe("0");
    },
  },
  {
    kind: "stop",
    words: /the publication own is for all tables/,
    cause: asSuperuser("create publication own for all tables"),
    harm: async (sides) => {
      await subscribeByHand(sides, ORDERS);
      await sides.start();
      await fails(sides.target);
    },
  },
  ...(
    [
      ["json", "'1'::json"],
      ["json\\[\\]", "array['1'::json]"],
      ["public\\.paper", "'1'::paper"],
    ] as const
  ).map(
    ([type, value]): Sentence => ({
      kind: "stop",
      words: new RegExp(`public\\.papers has no primary key, and its column what is of type ${type},`),
      cause: asSuperuser(`create domain paper as json; create table papers as select ${value} as what`),
      harm: async (sides) => {
        await sides.follow();
        await sides.run("delete from papers");
        await fails(sides.target);
      },
    }),
  ),
  {
    kind: "stop",
    words: /constraint large on table public\.orders is not valid/,
    cause: asSuperuser("alter table orders add constraint large check (id > 1) not valid"),
    harm: (sides) => sides.start().then(() => fails(sides.target)),
  },
  {
    kind: "stop",
    words: /this role may not make a database/,
    role: "boss",
    cause: asSuperuser("alter role boss nocreatedb"),
    harm: startFails(/permission denied to create database/),
  },
  {
    kind: "stop",
    words: /1 walsenders of the old side are free/,
    cause: ({ source: old }) => restartWith(old, "max_wal_senders = 1"),
    harm: startFails(/do not arrive/),
  },
  {
    kind: "stop",
    words: /max_worker_processes of the new side is 2/,
    cause: ({ target: fresh }) => restartWith(fresh, "max_worker_processes = 2"),
    harm: startFails(/do not arrive/),
  },
  {
    kind: "stop",
    words: /max_replication_slots of the new side is 0/,
    cause: ({ target: fresh }) => restartWith(fresh, "max_replication_slots = 0"),
    // Up to Postgres 17 it is also the number of origins, which a subscription needs.
    harm: (sides) =>
      expect(sides.follow().then(() => sides.switch())).rejects.toThrow(/max_replication_slots|do not arrive/),
  },
  {
    kind: "stop",
    words: /max_active_replication_origins of the new side is 1/,
    from: 18,
    cause: ({ target: fresh }) => restartWith(fresh, "max_active_replication_origins = 1"),
    harm: startFails(/do not arrive/),
  },
  {
    kind: "stop",
    words: /the new side cannot have such a database: .*locale/,
    cause: async ({ source: old }) => {
      await old.restartWithLocale("xx_XX.utf8");
      await old.ask(
        "create database abroad template template0 locale_provider libc encoding 'UTF8' locale 'xx_XX.utf8'",
      );
    },
    harm: startFails(/refuses definitions of abroad/),
  },
  {
    kind: "note",
    words: /max_logical_replication_workers of the old side is 0/,
    cause: ({ source: old }) => restartWith(old, "max_logical_replication_workers = 0"),
    harm: async (sides) => {
      await sides.follow();
      await sides.switch();
      await expect(sides.back()).rejects.toThrow(/changes arrive \d+ ms late/);
    },
  },
  {
    kind: "note",
    words: /this role cannot see everything/,
    role: "boss",
    cause: asSuperuser("select lo_from_bytea(7000, 'x')"),
    harm: switchFails(/permission denied for large object/),
  },
  {
    kind: "stop",
    words: /uses the function public\.twice\(integer\), which may find others by the search path/,
    cause: asSuperuser(`
      create function plus(int, int) returns int immutable language sql as 'select $1 + $2';
      create function twice(int) returns int immutable language plpgsql as 'begin return plus($1, $1); end';
      alter table orders add check (twice(id) > 0)`),
    harm: (sides) => sides.start().then(() => fails(sides.target)),
  },
  {
    kind: "stop",
    words: /quorate\.mine is in a schema that has the name of Quorate's own/,
    cause: asSuperuser("create schema quorate; create table quorate.mine (n int primary key)"),
    harm: startFails(/name of Quorate's own/),
  },
  {
    kind: "stop",
    words: /this role may not move what belongs to postgres/,
    role: "boss",
    cause: asSuperuser("alter table orders owner to postgres"),
    harm: startFails(/permission denied|must be owner/),
  },
  {
    kind: "stop",
    words: /this role may not replicate/,
    role: "boss",
    cause: asSuperuser("alter role boss noreplication"),
    harm: startFails(/could not connect to the publisher/),
  },
  {
    kind: "stop",
    words: /1 prepared transactions are open/,
    cause: (sides) =>
      sides.follow().then(() => sides.run("begin; insert into orders values (2); prepare transaction 'p'")),
    harm: switchFails(/prepared transactions/),
  },
  {
    kind: "stop",
    words: /large objects of 101 MB are copied while writes wait/,
    cause: asSuperuser("select lo_from_bytea(7000, convert_to(repeat('x', 101 * 1024 * 1024), 'UTF8'))"),
    harm: async (sides) => {
      await sides.follow();
      expect(await sides.target.ask("select count(*) from pg_largeobject_metadata", "shop")).toBe("0");
    },
  },
  {
    kind: "stop",
    words: /the subscription own brings rows into this database/,
    cause: asSuperuser("create subscription own connection 'dbname=other' publication own with (connect = false)"),
    harm: staysBehind("pg_subscription where subname = 'own'"),
  },
  {
    kind: "stop",
    words: /wal_level of the old side is replica/,
    cause: ({ source: old }) => restartWith(old, "wal_level = replica"),
    harm: startFails(/wal_level/),
  },
  {
    kind: "stop",
    words: /1 replication slots of the old side are free/,
    cause: ({ source: old }) => restartWith(old, "max_replication_slots = 1"),
    harm: startFails(/do not arrive/),
  },
  {
    kind: "stop",
    words: /wal_level of the new side is replica/,
    cause: ({ target: fresh }) => restartWith(fresh, "wal_level = replica"),
    harm: switchFails(/wal_level/),
  },
  {
    kind: "stop",
    words: /max_logical_replication_workers of the new side is 1/,
    cause: ({ target: fresh }) => restartWith(fresh, "max_logical_replication_workers = 1"),
    harm: startFails(/do not arrive/),
  },
  {
    kind: "stop",
    words: /the new side refuses a definition: .*"fast"/,
    cause: asSuperuser(
      "alter database shop set allow_in_place_tablespaces = on",
      "create tablespace fast location ''",
      "alter table orders set tablespace fast",
    ),
    harm: startFails(/refuses definitions of shop/),
  },
  {
    kind: "note",
    words: /there is no way back/,
    role: "boss",
    cause: asSuperuser(),
    harm: async (sides) => {
      await sides.follow();
      expect((await sides.switch()).noWayBack).toMatch(/gives no superuser/);
    },
  },
  {
    kind: "note",
    words: /public\.keyless .* has no primary key: each update/,
    cause: asSuperuser("create table keyless as select generate_series(1, 100) as n"),
    harm: async (sides) => {
      await sides.follow();
      await sides.run("update keyless set n = -n");
      await sides.switch();
      const scans = () =>
        sides.target.ask("select seq_scan >= 100 from pg_stat_user_tables where relname = 'keyless'", "shop");
      await waitFor("a search of the table for each row", HEAL_MS, async () => (await scans()) === "true");
    },
  },
  {
    kind: "note",
    words: /the old side keeps its log for \d+ s/,
    cause: asSuperuser(LARGE, "alter system set max_slot_wal_keep_size = '1MB'", "select pg_reload_conf()"),
    harm: async (sides) => {
      await sides.start();
      await sides.target.kill();
      for (let n = 2; n < 6; n++) await sides.run(`insert into orders values (${n})`, "select pg_switch_wal()");
      await sides.run("checkpoint");
      await sides.target.run();
      expect((await sides.progress())?.broken).toEqual(expect.any(String));
    },
  },
  {
    kind: "note",
    words: /guest has the role setting/,
    cause: asSuperuser("alter role guest set default_transaction_read_only = off; grant all on orders to guest"),
    harm: async (sides) => {
      await sides.follow();
      expect(await sides.target.ask("insert into orders values (7) returning id", "shop", "guest")).toBe("7");
    },
  },
  ...(
    [
      [/unlogged table public\.cache arrives empty/, "create unlogged table cache as select 1", "cache"],
      [/the publication own does not come along/, PUBLISHED, "pg_publication where pubname = 'own'"],
      [
        /this database does not come along/,
        "create database model is_template true",
        "pg_database where datname = 'model'",
      ],
      [
        /consumer of the slot own begins anew/,
        "select pg_create_logical_replication_slot('own', 'pgoutput')",
        "pg_replication_slots where slot_name = 'own'",
      ],
      [
        /public\.orders, a table of the extension pg_trgm/,
        "create extension pg_trgm; alter extension pg_trgm add table orders",
        "pg_class where relname = 'orders'",
      ],
    ] as const
  ).map(([words, sql, rows]): Sentence => ({ kind: "note", words, cause: asSuperuser(sql), harm: staysBehind(rows) })),
];

async function shop(role?: "boss"): Promise<MigrationPair> {
  const sides = await MigrationPair.begin(role);
  await sides.run(`${ORDERS}; insert into orders values (1)`);
  return sides;
}

describe.skipIf(!HAS_DUMP)("quorate move check", () => {
  test("finds nothing in a healthy database, also while it moves", async () => {
    const sides = await shop();
    await sides.run(
      "create policy own on orders to guest using (true)",
      // No default is computed for a row that arrives.
      "create function next() returns int language plpgsql as 'begin return 2; end'; alter table orders alter id set default next()",
    );
    expect(await sides.check()).toMatchObject({ databases: ["shop"], findings: [] });
    await sides.follow();
    expect(await sides.check()).toMatchObject({ databases: ["shop"], findings: [] });
  });

  test.skipIf(!mayMountDisks())("says that the disk of the new side may fill, and is right", async () => {
    const folder = await tempDir();
    const disk = new SmallDisk(folder, 500);
    onTestFinished(() => disk.unmount());
    const sides = await MigrationPair.begin("postgres", "", folder);
    await sides.run(LARGE);
    const said = async () =>
      (await sides.check({ freeSpace: [{ node: "n1", freeBytes: disk.freeMb * 2 ** 20 }] })).findings;
    expect(await said()).toEqual([]);
    disk.shrink(70);
    expect(await said()).toMatchObject([
      { kind: "note", what: expect.stringMatching(/^n1 of the new side has \d+ MB free/) },
    ]);
    // The command may end before the disk is full, or die of it.
    await Promise.allSettled([sides.start()]);
    await waitFor(
      "the disk to be full",
      HEAL_MS,
      async () => (await sides.target.log()).includes("No space left") || disk.freeMb < 1,
    );
  });

  test.for(SENTENCES)("says $words, and is right", async ({ kind, words, role, from = 0, cause, harm }, { skip }) => {
    const sides = await shop(role);
    if (Number(await sides.target.ask("show server_version_num")) < from * 10_000) skip();
    await cause(sides);
    const said = { kind, what: expect.stringMatching(words), next: expect.stringMatching(/\w/) };
    expect((await sides.check()).findings).toContainEqual(expect.objectContaining(said));
    await harm(sides);
  });
});
