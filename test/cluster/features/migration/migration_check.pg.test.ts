import { describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { unlessPostgres } from "../../../support/runner/postgres_versions.js";
import { tempDir } from "../../../support/temp_dir.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { canMountDisks, SmallDisk } from "../../harness/small_disk.js";
import type { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";
import { MigrationPair } from "./harness/migration_pair.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

type CaseStep = (pair: MigrationPair, code: string) => Promise<unknown>;

interface Case {
  readonly kind: "stop" | "note";
  readonly code: string;
  readonly role?: "boss";
  /** The first major version of the target to which this case applies. */
  readonly from?: number;
  /** Creates the condition that the check must report. */
  readonly cause: CaseStep;
  /** Demonstrates what happens if the migration is attempted anyway. */
  readonly consequence: CaseStep;
}

/** About 100 MB. */
const LARGE =
  "create table large as select n, repeat('x', 1000) from generate_series(1, 100000) n; alter table large add primary key (n)";

const asSuperuser =
  (...statements: readonly string[]): CaseStep =>
  async ({ source }) => {
    for (const sql of statements) await source.query(sql, "shop");
  };

async function restartWith(server: StandaloneServer, setting: string): Promise<void> {
  await server.query(`alter system set ${setting}`);
  await server.kill();
  await server.run();
}

const untilWorkerFails = (server: StandaloneServer) =>
  waitFor("a worker to fail", HEAL_MS, async () => {
    const errors = await server.query(
      `select sum(apply_error_count + ${await server.copyErrorsColumn()}) from pg_stat_subscription_stats`,
    );
    return Number(errors) > 0;
  });
const startRefuses: CaseStep = (pair, code) => expect(pair.start()).rejects.toMatchObject({ code });
const cutoverRefuses: CaseStep = async (pair, code) => {
  await pair.startAndSync();
  await expect(pair.cutover()).rejects.toMatchObject({ code });
};
/** The start is refused. With `--accept`, it fails for the reason that the finding gives. */
const failsIfAccepted: CaseStep = async (pair, code) => {
  await startRefuses(pair, code);
  const error: unknown = await pair.start({ accepted: [code] }).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(Error);
  expect(error).not.toMatchObject({ code });
};
/** Like `failsIfAccepted`, but only a worker fails, possibly after the start has returned. */
const workerFailsIfAccepted: CaseStep = async (pair, code) => {
  await startRefuses(pair, code);
  await Promise.allSettled([pair.start({ accepted: [code] })]);
  await untilWorkerFails(pair.target);
};
const notMigrated =
  (rows: string): CaseStep =>
  async (pair) => {
    await pair.startAndSync();
    await pair.cutover();
    const count = (server: StandaloneServer) => server.query(`select count(*) from ${rows}`, "shop");
    expect([await count(pair.source), await count(pair.target)]).toEqual(["1", "0"]);
  };

/** Creates a subscription without Quorate, in the database `postgres` of the target. */
async function subscribeManually({ from, target }: MigrationPair, schema: string): Promise<void> {
  await target.query(schema);
  await target.query(`create subscription own connection '${from.uri}shop' publication own`);
  const copied = async () =>
    (await target.query("select bool_and(srsubstate = 'r') from pg_subscription_rel")) === "true";
  await waitFor("the initial copy to finish", HEAL_MS, copied);
}

const ORDERS = "create table orders (id int primary key)";
const PUBLISHED = "create publication own for table orders";
const DOUBLES = `
  create function doubled() returns trigger language plpgsql as 'begin new.id := new.id * 2; return new; end';
  create trigger w before insert on orders for each row execute function doubled();
  alter table orders enable always trigger w`;

const GENERATED = "create table sums (a int, g int generated always as (a * 2) stored)";

const CASES: readonly Case[] = [
  {
    kind: "stop",
    code: "generated_identity",
    cause: asSuperuser(GENERATED),
    consequence: async (pair, code) => {
      await startRefuses(pair, code);
      const { target } = pair;
      await target.query(`${GENERATED}; alter table sums replica identity full; create publication own for table sums`);
      const refused = await target.query("update sums set a = 1").then(
        () => false,
        () => true,
      );
      expect(refused).toBe(Number(await target.query("show server_version_num")) >= 180_000);
    },
  },
  {
    kind: "stop",
    code: "replica_trigger",
    cause: asSuperuser(DOUBLES, PUBLISHED),
    consequence: async (pair, code) => {
      await startRefuses(pair, code);
      await subscribeManually(pair, `${ORDERS}; ${DOUBLES}`);
      expect(await pair.target.query("select id from orders")).toBe("2");
    },
  },
  {
    kind: "stop",
    code: "row_security",
    role: "boss",
    cause: asSuperuser("alter table orders enable row level security, force row level security", PUBLISHED),
    consequence: async (pair, code) => {
      await startRefuses(pair, code);
      await subscribeManually(pair, ORDERS);
      expect(await pair.target.query("select count(*) from orders")).toBe("0");
    },
  },
  {
    kind: "stop",
    code: "publication_all_tables",
    cause: asSuperuser("create publication own for all tables"),
    consequence: async (pair, code) => {
      await startRefuses(pair, code);
      await subscribeManually(pair, ORDERS);
      await pair.start({ accepted: [code] });
      await untilWorkerFails(pair.target);
    },
  },
  ...["'1'::json", "array['1'::json]", "'1'::paper"].map(
    (value): Case => ({
      kind: "stop",
      code: "incomparable_column",
      cause: asSuperuser(`create domain paper as json; create table papers as select ${value} as what`),
      consequence: async (pair, code) => {
        await startRefuses(pair, code);
        await pair.startAndSync({ accepted: [code] });
        await pair.run("delete from papers");
        await untilWorkerFails(pair.target);
      },
    }),
  ),
  {
    kind: "stop",
    code: "constraint_not_valid",
    cause: asSuperuser("alter table orders add constraint large check (id > 1) not valid"),
    consequence: workerFailsIfAccepted,
  },
  {
    kind: "stop",
    code: "no_createdb",
    role: "boss",
    cause: asSuperuser("alter role boss nocreatedb"),
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "source_max_wal_senders",
    cause: ({ source }) => restartWith(source, "max_wal_senders = 1"),
    consequence: failsIfAccepted,
  },
  {
    kind: "stop",
    code: "target_max_worker_processes",
    cause: ({ target }) => restartWith(target, "max_worker_processes = 2"),
    consequence: failsIfAccepted,
  },
  {
    kind: "stop",
    code: "target_max_replication_slots",
    cause: ({ target }) => restartWith(target, "max_replication_slots = 0"),
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "target_max_active_replication_origins",
    from: 18,
    cause: ({ target }) => restartWith(target, "max_active_replication_origins = 1"),
    consequence: failsIfAccepted,
  },
  {
    kind: "stop",
    code: "database_rejected",
    cause: async ({ source }) => {
      await source.restartWithLocale("xx_XX.utf8");
      await source.query(
        "create database abroad template template0 locale_provider libc encoding 'UTF8' locale 'xx_XX.utf8'",
      );
    },
    consequence: (pair) => startRefuses(pair, "schema_rejected"),
  },
  {
    kind: "note",
    code: "source_max_logical_replication_workers",
    cause: ({ source }) => restartWith(source, "max_logical_replication_workers = 0"),
    consequence: async (pair) => {
      await pair.startAndSync();
      await pair.cutover();
      await expect(pair.rollBack()).rejects.toMatchObject({
        code: expect.stringMatching(/^(replication_lag|worker_missing)$/),
      });
    },
  },
  {
    kind: "note",
    code: "not_visible",
    role: "boss",
    cause: asSuperuser("select lo_from_bytea(7000, 'x')"),
    consequence: (pair) => expect(pair.startAndSync().then(() => pair.cutover())).rejects.toThrow(/permission denied/),
  },
  {
    kind: "stop",
    code: "function_search_path",
    cause: asSuperuser(`
      create function plus(int, int) returns int immutable language sql as 'select $1 + $2';
      create function twice(int) returns int immutable language plpgsql as 'begin return plus($1, $1); end';
      alter table orders add check (twice(id) > 0)`),
    consequence: workerFailsIfAccepted,
  },
  {
    kind: "stop",
    code: "reserved_schema",
    cause: asSuperuser("create schema quorate; create table quorate.mine (n int primary key)"),
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "not_owner",
    role: "boss",
    cause: asSuperuser("alter table orders owner to postgres"),
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "no_replication_login",
    role: "boss",
    cause: asSuperuser("alter role boss noreplication"),
    consequence: failsIfAccepted,
  },
  {
    kind: "stop",
    code: "prepared_transactions",
    cause: (pair) =>
      pair.startAndSync().then(() => pair.run("begin; insert into orders values (2); prepare transaction 'p'")),
    consequence: cutoverRefuses,
  },
  {
    kind: "stop",
    code: "large_objects_size",
    cause: asSuperuser("select lo_from_bytea(7000, convert_to(repeat('x', 101 * 1024 * 1024), 'UTF8'))"),
    consequence: cutoverRefuses,
  },
  {
    kind: "stop",
    code: "incoming_subscription",
    cause: asSuperuser("create subscription own connection 'dbname=other' publication own with (connect = false)"),
    consequence: cutoverRefuses,
  },
  {
    kind: "stop",
    code: "sequences_unreadable",
    role: "boss",
    cause: async (pair) => {
      await pair.run("create sequence numbers");
      await pair.startAndSync();
      await pair.source.query("revoke all on numbers from boss", "shop");
    },
    consequence: (pair, code) => expect(pair.cutover()).rejects.toMatchObject({ code }),
  },
  {
    kind: "stop",
    code: "schema_name_taken",
    cause: asSuperuser("create schema quorate_move authorization guest"),
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "state_database_in_use",
    cause: async ({ source }) => {
      await source.query("create database quorate_move");
      await source.query("create table mine ()", "quorate_move");
    },
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "source_wal_level",
    cause: ({ source }) => restartWith(source, "wal_level = replica"),
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "source_max_replication_slots",
    cause: ({ source }) => restartWith(source, "max_replication_slots = 1"),
    consequence: failsIfAccepted,
  },
  {
    kind: "stop",
    code: "target_wal_level",
    cause: ({ target }) => restartWith(target, "wal_level = replica"),
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "target_max_logical_replication_workers",
    cause: ({ target }) => restartWith(target, "max_logical_replication_workers = 1"),
    consequence: failsIfAccepted,
  },
  {
    kind: "stop",
    code: "schema_rejected",
    cause: asSuperuser(
      "alter database shop set allow_in_place_tablespaces = on",
      "create tablespace fast location ''",
      "alter table orders set tablespace fast",
    ),
    consequence: startRefuses,
  },
  {
    kind: "stop",
    code: "database_rejected",
    from: 19,
    cause: asSuperuser('create database "two\nlines"'),
    consequence: startRefuses,
  },
  ...['create role "two\nlines"', "alter role guest set standard_conforming_strings = off"].map(
    (sql): Case => ({
      kind: "stop",
      code: "schema_rejected",
      from: 19,
      cause: asSuperuser(sql),
      consequence: startRefuses,
    }),
  ),
  {
    kind: "note",
    code: "no_superuser",
    role: "boss",
    cause: asSuperuser(),
    consequence: async (pair) => {
      await pair.startAndSync();
      expect((await pair.cutover()).noWayBack).toEqual(expect.any(String));
    },
  },
  {
    kind: "note",
    code: "no_primary_key",
    cause: asSuperuser("create table keyless as select generate_series(1, 100) as n"),
    consequence: async (pair) => {
      await pair.startAndSync();
      await pair.run("update keyless set n = -n");
      await pair.cutover();
      const scans = () =>
        pair.target.query("select seq_scan >= 100 from pg_stat_user_tables where relname = 'keyless'", "shop");
      await waitFor("one sequential scan for each updated row", HEAL_MS, async () => (await scans()) === "true");
    },
  },
  {
    kind: "note",
    code: "source_wal_retention",
    cause: asSuperuser(
      // The WAL rate is averaged since the last reset, which is otherwise the shared initdb at the start of the run.
      "select pg_stat_reset_shared('wal')",
      `${LARGE}; select pg_stat_force_next_flush()`,
      "alter system set max_slot_wal_keep_size = '1MB'",
      "select pg_reload_conf()",
    ),
    consequence: async (pair) => {
      await pair.start();
      await pair.target.kill();
      for (let n = 2; n < 6; n++) await pair.run(`insert into orders values (${n})`, "select pg_switch_wal()");
      await pair.run("checkpoint");
      await pair.target.run();
      expect((await pair.progress())?.broken).toEqual(expect.any(String));
    },
  },
  {
    kind: "note",
    code: "role_read_only_setting",
    cause: asSuperuser("alter role guest set default_transaction_read_only = off; grant all on orders to guest"),
    consequence: async (pair) => {
      await pair.startAndSync();
      const asGuest = (sql: string) => pair.target.query(sql, "shop", "guest");
      expect(await asGuest("show default_transaction_read_only")).toBe("off");
      await expect(asGuest("insert into orders values (7)")).rejects.toMatchObject({ code: "25006" });
    },
  },
  ...(
    [
      ["unlogged_table", "create unlogged table cache as select 1", "cache"],
      ["publication_not_migrated", PUBLISHED, "pg_publication where pubname = 'own'"],
      ["database_not_migrated", "create database model is_template true", "pg_database where datname = 'model'"],
      [
        "slot_not_migrated",
        "select pg_create_logical_replication_slot('own', 'pgoutput')",
        "pg_replication_slots where slot_name = 'own'",
      ],
      [
        "extension_table",
        "create extension pg_trgm; alter extension pg_trgm add table orders",
        "pg_class where relname = 'orders'",
      ],
    ] as const
  ).map(([code, sql, rows]): Case => ({ kind: "note", code, cause: asSuperuser(sql), consequence: notMigrated(rows) })),
];

async function createShop(role?: "boss"): Promise<MigrationPair> {
  const pair = await MigrationPair.begin(role);
  await pair.run(`${ORDERS}; insert into orders values (1)`);
  return pair;
}

describe("quorate migrate check", NEEDS_DUMP, () => {
  test("reports nothing for a healthy database, before or during its migration", async () => {
    const pair = await createShop();
    await pair.run(
      "create policy own on orders to guest using (true)",
      // Defaults are not evaluated for replicated rows.
      "create function next() returns int language plpgsql as 'begin return 2; end'; alter table orders alter id set default next()",
    );
    expect(await pair.check()).toMatchObject({ databases: ["shop"], findings: [] });
    expect(await pair.target.query("select count(*) from pg_roles where rolname = 'guest'")).toBe("0");
    await pair.startAndSync();
    const other = await connect({ host: HOST, port: pair.target.port, user: "postgres" });
    onTestFinished(() => disconnect(other));
    await other.query("begin; alter role guest connection limit 5");
    expect(await pair.check()).toMatchObject({ databases: ["shop"], findings: [] });
    await other.query("commit");
  });

  test("correctly predicts that the target's disk will fill up", async ({ skip }) => {
    skip(!canMountDisks(), "cannot mount file systems");
    const directory = await tempDir();
    const disk = new SmallDisk(directory, 500);
    onTestFinished(() => disk.unmount());
    const pair = await MigrationPair.begin("postgres", "", directory);
    await pair.run(LARGE);
    const reported = async () =>
      (await pair.check({ freeSpace: [{ node: "n1", freeBytes: disk.freeMb * 2 ** 20 }] })).findings;
    expect(await reported()).toEqual([]);
    disk.shrink(70);
    expect(await reported()).toMatchObject([{ kind: "note", code: "target_disk_space", object: "n1" }]);
    // The command may finish before the disk is full, or fail because of it.
    await Promise.allSettled([pair.start()]);
    await waitFor(
      "the disk to be full",
      HEAL_MS,
      async () => (await pair.target.log()).includes("No space left") || disk.freeMb < 1,
    );
  });

  test.for(CASES)("correctly predicts $code", async ({ kind, code, role, from = 0, cause, consequence }, { skip }) => {
    const pair = await createShop(role);
    skip(
      ...unlessPostgres(Number.parseInt((await pair.target.query("show server_version")) ?? "", 10), { since: from }),
    );
    await cause(pair, code);
    const reported = { kind, code, next: expect.stringMatching(/\w/) };
    expect((await pair.check()).findings).toContainEqual(expect.objectContaining(reported));
    await consequence(pair, code);
  });
});
