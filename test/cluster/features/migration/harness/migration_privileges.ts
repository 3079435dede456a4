/** Helpers that check the passwords and privileges of a migration between two standalone servers. */
import { escapeLiteral } from "pg";
import { expect } from "vitest";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../../harness/cluster.js";
import type { StandaloneServer } from "../../../harness/standalone_server.js";
import { waitFor } from "../../../harness/waiting.js";
import type { MigrationPair } from "./migration_pair.js";

/** The prefix of the password. It needs no escaping, so it can be searched for in any output. */
export const PASSWORD = "operator-secret";
const FULL_PASSWORD = `${PASSWORD}:'\\ @ü`;

/** The owner of the subscription, and whether it has `run_as_owner`. */
export const SUBSCRIPTION = `
  select subowner::regrole || ' ' || coalesce(to_jsonb(s) ->> 'subrunasowner', 'false') from pg_subscription s`;

/** Objects owned by `guest` that write the executing role to the server log. */
export const OBSERVED = `
  grant create on schema public to guest; set role guest;
  create function observe(context text, value anyelement) returns boolean immutable language plpgsql set search_path = pg_catalog
    as $$ begin raise log '% ran as %', context, current_user; return true; end $$;
  create domain observed as int check (observe('domain', value));
  create table orders (id int primary key check (observe('row', id)));
  create table labels (id int primary key, name varchar(10));
  create unique index on labels (name) where observe('label', 0)`;

/** @param since an offset in the log. */
export async function rolesThatRan(server: StandaloneServer, site: string, since = 0): Promise<readonly string[]> {
  const lines = (await server.log()).slice(since).matchAll(new RegExp(`LOG: {2}${site} ran as (\\w+)`, "g"));
  return [...new Set([...lines].map(([, role = ""]) => role))].sort();
}

/** The target adds the column during apply, and checks its default against the domain. */
export async function rolesThatAddColumn({ source, target }: MigrationPair): Promise<readonly string[]> {
  const since = (await target.log()).length;
  await source.query("set role guest; alter table orders add amounts observed[] default '{1}'", "shop");
  const type = "select atttypid::regtype from pg_attribute where attrelid = 'orders'::regclass and attname = 'amounts'";
  await untilValue(target, type, "observed[]");
  return rolesThatRan(target, "domain", since);
}

export async function appliesAsOwner(server: StandaloneServer): Promise<boolean> {
  return Number(await server.query("show server_version_num")) >= 160_000;
}

export async function untilValue(server: StandaloneServer, sql: string, value: string): Promise<void> {
  await waitFor(`${sql} to return ${value}`, HEAL_MS, async () => (await server.query(sql, "shop")) === value);
}

/** Requires a password from every role except `postgres`. */
export async function requirePasswords(server: StandaloneServer, rejected?: string): Promise<void> {
  const rules = [
    ...(rejected === undefined ? [] : [[rejected, "reject"]]),
    ["postgres", "trust"],
    ["all", "scram-sha-256"],
  ];
  const lines = rules.map(([role, method]) => `('host all ${role} ${HOST}/32 ${method}')`);
  await server.query(`copy (values ${lines.join()}) to ${escapeLiteral((await server.query("show hba_file")) ?? "")}`);
  await reload(server);
}

async function reload(server: StandaloneServer): Promise<void> {
  const loaded = () => server.query("select pg_conf_load_time()::text");
  const before = await loaded();
  await server.query("select pg_reload_conf()");
  await waitFor("the configuration to be reloaded", HEAL_MS, async () => (await loaded()) !== before);
}

/** Returns endpoints with passwords, and makes both servers log every statement. */
export async function withPasswords({ source, target, from, to }: MigrationPair) {
  await source.query(`create role operator login superuser password ${escapeLiteral(FULL_PASSWORD)}`);
  for (const server of [source, target]) {
    await server.query("alter system set log_statement = 'all'");
    await requirePasswords(server);
  }
  return {
    from: { ...from, uri: source.uri.replace("postgres@", `operator:${encodeURIComponent(FULL_PASSWORD)}@`) },
    to: { ...to, uri: target.uri.replace("postgres@", "postgres:target@") },
  };
}

export async function passwordsIn(server: StandaloneServer): Promise<readonly string[]> {
  const file = await server.query("select pg_read_file('quorate_move.pgpass')");
  return [...(file ?? "").matchAll(/^\*:\*:\*:\w+:(.*)$/gm)].map(([, password = ""]) => password);
}

/** The contents of every table in the state database, and the connection strings of the subscriptions. */
const READABLE = `
  set role pg_read_all_data;
  select concat(schema_to_xml('quorate_move', true, false, ''), array(select subconninfo from pg_subscription))`;

export async function expectNoSecrets(
  { source, target }: MigrationPair,
  secrets: readonly string[],
  logged = true,
): Promise<void> {
  for (const server of [source, target]) {
    const text = `${await server.query(READABLE, "quorate_move")}${logged ? await server.log() : ""}`;
    expect(secrets.filter((secret) => text.includes(secret))).toEqual([]);
  }
}

export async function expectNothingLeft({ source, target }: MigrationPair): Promise<void> {
  const leftovers = `
    select concat(array(select rolname from pg_roles where rolname ~ '^quorate_move'),
                  array(select name from pg_ls_dir('.') as name where name ~ '^quorate_move'))`;
  for (const server of [source, target]) expect(await server.query(leftovers)).toBe("{}{}");
}
