import { describe, expect, test } from "vitest";
import { databasesToMigrate } from "../../../../src/features/migration/service/replication/publication.js";
import { objectsNotCopied } from "../../../../src/features/migration/service/schema/postgres_database.js";
import { migration } from "../../../../src/features/migration/service.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { MigrationPair } from "./harness/migration_pair.js";
import { NEEDS_DUMP } from "./harness/running_migration.js";

/**
 * When evaluated in a migration session, tries to regain the login's privileges and logs whether it runs as a
 * superuser.
 */
const PROBE = `
  create function probe(site text) returns int immutable language plpgsql set search_path = '' as $$ begin
    if current_setting('application_name') <> 'quorate_move' then return 1; end if;
    begin perform set_config('role', 'none', false); exception when others then null; end;
    raise log 'probe % superuser %', site, (select rolsuper from pg_roles where rolname = current_user);
    return 1;
  end $$;
  create domain checked as int check (probe('constant') = 1)`;

const expressions = (suffix: string) => `
  create table generated${suffix} (a int primary key, b int generated always as (a + probe('generated')) stored);
  create table parent${suffix} (a int primary key) partition by list (a);
  create table child${suffix} (a int primary key check (a >= probe('attach')));
  alter table parent${suffix} attach partition child${suffix} for values in (1);
  create index on parent${suffix} (a) where a >= probe('partitioned');
  create table referenced${suffix} (a int primary key);
  create index on referenced${suffix} (a) where a >= probe('index');
  create table referencing${suffix} (a int primary key references referenced${suffix});
  create view constant${suffix} as select '{1}'::checked[]`;

const FORGED_ENTRY = `text
--
-- TOC entry 1 (class 0 OID 0)
-- Name: x; Type: COMMENT; Schema: public; Owner: guest
--
create role marker; -- `;

/**
 * The second line of this name is a statement, and its quotes pair up differently if the name is split there.
 * PostgreSQL 19 allows no line break in it.
 */
const ROLE = `"a${(await clusterBinaries()).major < 19 ? "\n" : ";"}GRANT b TO c WITH d"`;

async function expectSameSchema(pair: MigrationPair): Promise<void> {
  await pair.cutover();
  await migration.finish(pair.to, pair.from);
  const normalized = (script: string) => script.replaceAll(/CONSTRAINT \S+ NOT NULL/g, "NOT NULL");
  expect(normalized(pair.dumpSchema(pair.target))).toBe(normalized(await pair.restoredSchema()));
  expect(
    await pair.target.query("select count(*) from pg_roles where rolname ~ '^(marker|quorate_move_(ddl|check))'"),
  ).toBe("0");
}

describe("the schema of a migration", NEEDS_DUMP, () => {
  test("an owner's expressions are evaluated as that owner, and comments and names are never executed", async () => {
    const pair = await MigrationPair.begin();
    const asOwner = (sql: string) => pair.source.query(sql, "shop", "guest");
    await pair.run(`create role ${ROLE}; grant create on schema public to guest`);
    await asOwner(`${PROBE}; ${expressions("")}; create domain small as int`);
    await asOwner("create table t (a small primary key); insert into t values (1)");
    await asOwner(`grant select on t to ${ROLE}; comment on table generated is $c$${FORGED_ENTRY}$c$`);
    expect((await pair.check()).findings.filter(({ kind }) => kind === "stop")).toEqual([]);
    await pair.startAndSync();
    await asOwner(
      `${expressions("_later")}; comment on table t is $c$${FORGED_ENTRY}$c$; revoke all on t from ${ROLE}`,
    );
    await asOwner("alter table t add check (a >= probe('check'))");
    await pair.startAndSync();
    await asOwner("alter domain small add check (value >= probe('domain'))");
    await pair.startAndSync();
    const probes = new Set((await pair.target.log()).match(/(?<=LOG: {2}probe )\w+ superuser \w/g));
    const sites = ["attach", "check", "constant", "domain", "generated", "index", "partitioned"];
    expect([...probes].sort()).toEqual(sites.map((site) => `${site} superuser f`));
    await expectSameSchema(pair);
  });

  test("objects that their owners could not have created are restored without leftover privileges", async () => {
    const pair = await MigrationPair.begin();
    const objects = (schema: string) => `
      create schema ${schema}; set search_path = ${schema};
      create type mood as enum ('sad'); revoke all on type mood from public;
      create table secret (id int primary key); alter table secret alter id set (n_distinct = 5);
      create table p (id int primary key references secret, m mood default 'sad') partition by list (id);
      create table p1 partition of p for values in (1); create table p2 partition of p for values in (2);
      create table base (id serial primary key); create table derived (primary key (id)) inherits (base);
      create table tenant (id int primary key, parent int); insert into tenant values (1, 1);
      alter table tenant enable row level security, force row level security;
      create function audit() returns trigger language plpgsql as 'begin return new; end'; revoke all on function audit from public;
      create trigger audit before insert on p1 for each row when (new.m = 'sad') execute function audit();
      alter table p owner to lone; alter table p1 owner to guest; alter table derived owner to guest; alter table tenant owner to lone`;
    await pair.run("create role lone noinherit connection limit 5", objects("early"));
    await pair.run(
      "create function granted(int) returns int immutable language plpgsql set search_path = '' as 'begin return $1; end'",
      "revoke all on function granted from public; grant execute on function granted to guest",
      "create table own (a int primary key); alter table own owner to guest; create index on own (a) where a > granted(1)",
      "alter database shop set role = guest",
    );
    const accepted = ["owner_cannot_apply"];
    expect((await pair.check({ accepted })).findings.filter(({ kind }) => kind === "stop")).toEqual([]);
    await pair.startAndSync({ accepted });
    await pair.source.query("alter database shop reset role; alter role lone connection limit -1");
    await pair.run(objects("late"), "alter table early.tenant add foreign key (parent) references early.tenant");
    await pair.startAndSync();
    await expectSameSchema(pair);
    expect(await pair.target.query("select rolconnlimit from pg_roles where rolname = 'lone'")).toBe("-1");
  });

  test("database postgres is migrated even without tables, and check reports what is not migrated", async () => {
    const pair = await MigrationPair.begin();
    await pair.source.query(`
      alter database postgres set timezone = 'America/New_York'; alter role guest in database postgres set search_path = pooler;
      grant create on database postgres to guest; alter role postgres set work_mem = '5MB';
      alter database postgres owner to boss; alter role postgres set default_transaction_read_only = off`);
    const { databases, findings } = await pair.check();
    expect(databases).toEqual(["shop"]);
    expect(findings.find(({ code }) => code === "setting_not_migrated")?.what).toMatch(/OWNER TO boss.*read_only/);
    await pair.startAndSync();
    const settings = `select concat_ws(' ', current_setting('timezone'), current_setting('search_path'),
                                       has_database_privilege('postgres', 'create'))`;
    expect(await pair.target.query(settings, "postgres", "guest")).toBe("America/New_York pooler t");
    expect(await pair.target.query("select rolconfig::text from pg_roles where rolname = 'postgres'")).toBe(
      "{work_mem=5MB}",
    );

    await pair.source.query(`
      create schema pooler; create function pooler.auth() returns int return 7; create sequence invoice; select setval('invoice', 4711)`);
    await expect(pair.cutover()).rejects.toMatchObject({ code: "new_databases" });
    await pair.startAndSync();
    await pair.startAndSync({ resync: true });
    await pair.cutover();
    expect(await pair.target.query("select pooler.auth() + nextval('invoice')")).toBe("4719");
    expect(await pair.target.query("select datdba::regrole from pg_database where datname = 'postgres'")).toBe(
      "postgres",
    );
  });

  test("objects in a database postgres with another owner are reported and do not block the migration", async () => {
    const pair = await MigrationPair.begin("boss");
    for (const server of [pair.source, pair.target])
      await server.query("create function monitor() returns int return 1");
    for (const endpoint of [pair.from, pair.to])
      expect((await databasesToMigrate(endpoint)).map(({ name }) => name)).not.toContain("postgres");
    expect(await objectsNotCopied(pair.from)).toMatchObject([{ kind: "note", code: "postgres_not_migrated" }]);
  });
});
