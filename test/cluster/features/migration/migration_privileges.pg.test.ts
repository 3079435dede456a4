import { describe, expect, test } from "vitest";
import { dumpSchema, schemaCopyOf } from "../../../../src/features/migration/service/schema/copy.js";
import { firstValue, withApplicationSession, withSession } from "../../../../src/features/migration/service/session.js";
import { recordedSourceAddress } from "../../../../src/features/migration/service/source_address.js";
import { migration } from "../../../../src/features/migration/service.js";
import { MigrationPair } from "./harness/migration_pair.js";
import {
  appliesAsOwner,
  expectNoSecrets,
  expectNothingLeft,
  OBSERVED,
  PASSWORD,
  passwordsIn,
  requirePasswords,
  rolesThatAddColumn,
  rolesThatRan,
  SUBSCRIPTION,
  untilValue,
  withPasswords,
} from "./harness/migration_privileges.js";
import { rejectClientsUntil } from "./harness/rejecting_server.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

test("sessions inherit only the intended settings from the database and its roles", async () => {
  const pair = await MigrationPair.begin();
  await pair.run(
    `create function trap(name, name) returns boolean language plpgsql as $$ begin raise 'operator of a user'; end $$;
     create operator = (function = trap, leftarg = name, rightarg = name);
     alter role guest set datestyle = 'German'; alter role guest in database shop set datestyle = 'SQL, DMY';
     alter role guest set statement_timeout = '1min';
     alter database shop set timezone = 'Asia/Tokyo'; alter database shop set lock_timeout = '1min';
     alter database shop set search_path = public, pg_catalog; alter database shop set role = guest`,
  );
  const names = ["timezone", "datestyle", "statement_timeout", "lock_timeout", "session_replication_role", "role"];
  const sql = `select pg_catalog.concat_ws('|', ${names.map((name) => `pg_catalog.current_setting('${name}')`)})`;
  expect(await withSession(pair.from, "shop", (client) => firstValue(client, sql))).toBe(
    "UTC|ISO, MDY|0|0|replica|none",
  );
  expect(await withApplicationSession(pair.from, "shop", "guest", (client) => firstValue(client, sql))).toBe(
    "Asia/Tokyo|SQL, DMY|0|0|replica|none",
  );
});

describe("a migration", NEEDS_DUMP, () => {
  test("exposes no password, inherits no timeout and fires no event trigger, in either direction", {
    tags: ["gate"],
  }, async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(
      "alter database shop set timezone = 'Asia/Tokyo'",
      `create function day_of(timestamptz) returns date immutable return $1::date;
       create table orders (id int primary key, at timestamptz, day date generated always as (day_of(at)) stored);
       create table large as select generate_series(1, 200000) as id; alter table large add primary key (id);
       insert into orders values (1, '2026-01-31 23:00+00');
       create table ddl_log (id serial primary key, tag text);
       create function log_ddl() returns event_trigger language plpgsql
         as $$ begin insert into public.ddl_log (tag) values (tg_tag); end $$;
       create event trigger log_ddl on ddl_command_end execute function log_ddl()`,
      "alter database shop set statement_timeout = '10ms'; alter role postgres in database shop set statement_timeout = 0",
    );
    await source.query("revoke connect on database shop from public");
    // The password file must take precedence over the environment of the server.
    await target.kill();
    await target.run({ ...process.env, PGPASSWORD: "unrelated" });
    const { from, to } = await withPasswords(pair);

    await pair.startAndSync({ source: from, target: to });
    expect(await source.query("select string_agg(distinct usename, ' ') from pg_stat_replication")).toBe(
      "quorate_move",
    );
    expect(await target.query(`select sum(${await target.copyErrorsColumn()}) from pg_stat_subscription_stats`)).toBe(
      "0",
    );
    expect(await recordedSourceAddress(to)).toBe(from.uri);
    const afterPasswordChange = { ...to, uri: to.uri.replace(":target@", ":changed@") };
    expect(await recordedSourceAddress(afterPasswordChange)).toBe(source.uri.replace("postgres@", "operator@"));
    const forward = await passwordsIn(target);
    expect(forward).toEqual([expect.stringMatching(/^[0-9a-f]{48}$/)]);

    expect((await pair.cutover({ from, to })).noWayBack).toBeNull();
    await target.query("insert into orders values (2, '2026-01-31 23:00+00')", "shop");
    await untilValue(source, "select count(*) from orders", "2");
    for (const server of [source, target])
      expect(await server.query("select string_agg(day::text, ' ') from orders", "shop")).toBe("2026-02-01 2026-02-01");
    expect(await source.query(SUBSCRIPTION)).toBe("quorate_move_apply false");
    await expectNoSecrets(pair, [PASSWORD, ...forward, ...(await passwordsIn(source))]);

    await migration.finish(to, from);
    await expectNothingLeft(pair);
    for (const server of [source, target]) expect(await server.query("select count(*) from ddl_log", "shop")).toBe("0");
  });

  test("waits for a host that does not accept clients yet, and keeps the migration role", async () => {
    const pair = await MigrationPair.begin();
    await pair.run("create table orders (id int primary key); insert into orders values (1)");
    const { from, to } = await withPasswords(pair);
    const port = await rejectClientsUntil("quorate_move", 3);
    await pair.startAndSync({ source: { ...from, uri: from.uri.replace("@", `@127.0.0.1:${port},`) }, target: to });
    const walsenders = "select string_agg(distinct usename, ' ') from pg_stat_replication";
    expect(await pair.source.query(walsenders)).toBe("quorate_move");
    expect(pair.reported.filter((line) => line.includes(`127.0.0.1:${port}`))).toHaveLength(1);
  });

  test("dumps the schema from the primary while another host rejects clients", async () => {
    const pair = await MigrationPair.begin();
    await pair.run("create table orders (id int primary key)");
    const port = await rejectClientsUntil("postgres", Number.POSITIVE_INFINITY);
    const from = { ...pair.from, uri: pair.from.uri.replace("@", `@127.0.0.1:${port},`) };
    const copy = await withSession(from, "shop", (source) =>
      withSession(pair.to, "postgres", (target) =>
        schemaCopyOf({ from, to: pair.to, binDirs: [] }, { from: source, to: target }),
      ),
    );
    const { objects } = await dumpSchema(copy.binDir, copy.from, "shop");
    expect(objects).toContainEqual(expect.objectContaining({ name: "orders" }));
  });

  test("refuses to start if a host never accepts clients, and starts once that host is no longer listed", async () => {
    const pair = await MigrationPair.begin();
    await pair.run("create table orders (id int primary key); insert into orders values (1)");
    const { from, to } = await withPasswords(pair);
    const port = await rejectClientsUntil("quorate_move", Number.POSITIVE_INFINITY);
    const source = { ...from, uri: from.uri.replace("@", `@127.0.0.1:${port},`) };
    await expect(pair.start({ source, target: to })).rejects.toMatchObject({ code: "subscriber_login_failed" });
    expect(await pair.target.query("select count(*) from pg_subscription")).toBe("0");
    expect(await pair.source.query("select count(*) from pg_replication_slots")).toBe("0");
    await pair.startAndSync({ source: from, target: to });
    expect(await pair.target.query("select count(*) from orders", "shop")).toBe("1");
  });

  test("uses the operator's login, with a warning, only while pg_hba.conf rejects the migration role", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run("create table orders (id int primary key); insert into orders values (1)");
    const { from, to } = await withPasswords(pair);
    const walsenders = "select string_agg(distinct usename, ' ') from pg_stat_replication";

    const file = `${await target.query("show data_directory")}/quorate_move.pgpass.new`;
    await target.query(`copy (select where false) to program 'mkdir ${file}'`);
    await expect(pair.start({ source: from, target: to })).rejects.toMatchObject({ code: "password_file_failed" });
    await target.query(`copy (select where false) to program 'rmdir ${file}'`);

    await requirePasswords(source, "quorate_move");
    await pair.startAndSync({ source: from, target: to });
    expect(await source.query(walsenders)).toBe("operator");
    expect(await source.query("select to_regrole('quorate_move')")).toBeNull();
    expect(pair.reported.filter((line) => line.includes("quorate_move.pgpass"))).toHaveLength(1);
    await expectNoSecrets(pair, [PASSWORD]);

    await requirePasswords(source);
    await pair.start({ source: from, target: to });
    await untilValue(source, walsenders, "quorate_move");
    expect(await passwordsIn(target)).toEqual([expect.stringMatching(/^[0-9a-f]{48}$/)]);
    await migration.finish(from, to);
    await expectNothingLeft(pair);
  });

  test("runs a table owner's code as that owner, for rows and for schema changes", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(OBSERVED);
    await pair.startAndSync();
    const asGuest = (sql: string) => source.query(sql, "shop", "guest");
    await asGuest("insert into orders values (1)");
    await untilValue(target, "select count(*) from orders", "1");
    expect(await rolesThatAddColumn(pair)).toEqual(["guest"]);
    await asGuest("insert into orders values (2)");
    await pair.startAndSync();
    expect((await pair.cutover()).noWayBack).toBeNull();
    await target.query("insert into orders values (3)", "shop", "guest");
    await untilValue(source, "select count(*) from orders", "3");

    for (const server of [source, target]) {
      const applier = (await appliesAsOwner(server)) ? [] : ["quorate_move_apply"];
      expect((await rolesThatRan(server, "\\w+")).filter((role) => role !== "guest")).toEqual(applier);
    }
  });

  test("reports tables that their owner cannot write, and trusts owners only on request", async () => {
    const pair = await MigrationPair.begin();
    const { source, target } = pair;
    await pair.run(
      `create table tenants (id int primary key); create table audit (id int primary key); insert into tenants values (1);
       alter table tenants owner to guest, enable row level security, force row level security;
       alter table audit owner to guest; revoke update, delete on audit from guest`,
    );
    const asOwner = await appliesAsOwner(target);
    const codes = (await pair.check()).findings.map(({ kind, code }) => `${kind} ${code}`);
    expect(codes.filter((code) => code === "stop owner_cannot_apply")).toHaveLength(asOwner ? 2 : 0);
    expect(codes.includes("note applies_as_superuser")).toBe(!(await appliesAsOwner(source)));
    if (asOwner) await expect(pair.start()).rejects.toMatchObject({ code: "owner_cannot_apply" });

    await pair.startAndSync({ accepted: ["owner_cannot_apply"] });
    expect(await target.query(SUBSCRIPTION)).toBe(`quorate_move_apply ${asOwner}`);
    expect((await pair.cutover()).noWayBack).toBeNull();
    await target.query("insert into tenants values (2)", "shop");
    await untilValue(source, "select count(*) from tenants", "2");
  });
});
