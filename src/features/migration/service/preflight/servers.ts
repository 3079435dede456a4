/** Checks the settings of both servers, and the privileges of the role that migrates. */

import type { Client } from "pg";
import { identifier, sql } from "../../../../core/sql_hint.js";
import { traitsOf } from "../../../../postgres/versions.js";
import { type Endpoint, SOURCE } from "../../schema.js";
import { hasSidecar } from "../replication/leadership.js";
import { firstValue, majorOf, replicationLoginError, rowsOf, STATE_DATABASE, withSession } from "../session.js";
import { runOn } from "../sql_advice.js";
import type { Problem } from "./problem.js";

/** Slots for table synchronization, in addition to one for each database. */
const COPY_SLOTS = 2;
const OWN_SLOT = "slot_name ~ '^(quorate_move_|pg_[0-9]+_sync_)'";
const OTHER_SLOTS = `select count(*)::text from pg_catalog.pg_replication_slots where not ${OWN_SLOT}`;
const OTHER_SENDERS = `select count(*)::text from pg_catalog.pg_stat_replication where pid not in (
  select active_pid from pg_catalog.pg_replication_slots where ${OWN_SLOT} and active_pid is not null)`;
const ROLE = `select rolsuper::text as is_superuser, (rolsuper or rolcreatedb)::text as creates_databases
  from pg_catalog.pg_roles where rolname = current_user`;
/**
 * A walsender without a database is physical. A standby that is down can be detected only by its slot, if it has one.
 */
const STANDBYS = `
  select greatest((select count(*) from pg_catalog.pg_stat_activity a join pg_catalog.pg_stat_replication using (pid) where a.datid is null),
                  (select count(*) from pg_catalog.pg_replication_slots where slot_type = 'physical' and not temporary))::text`;

/** Empty: this version has no such setting. */
async function setting(client: Client, name: string): Promise<string> {
  return (await firstValue(client, "select setting from pg_catalog.pg_settings where name = $1", [name])) ?? "";
}

function stop(code: string, what: string, next: string): Problem {
  return { kind: "stop", code, database: null, what, next };
}

function note(code: string, what: string, next: string): Problem {
  return { ...stop(code, what, next), kind: "note" };
}

/** The required values include a margin. */
const CAPACITY = { blocks: "copy", acceptable: true } as const;

export async function sourceProblems(source: Endpoint, databases: readonly string[]): Promise<readonly Problem[]> {
  return [
    ...(await withSession(source, "template1", async (client) => [
      ...(await sourceSettings(client, databases.length)),
      ...(await privileges(client, databases.length)),
      ...(await skippedDatabases(client, databases)),
    ])),
    ...(await replicationLogin(source)),
    ...(await standbysOf(source)),
  ];
}

async function sourceSettings(client: Client, databases: number): Promise<readonly Problem[]> {
  const problems: Problem[] = [];
  const level = await setting(client, "wal_level");
  if (level !== "logical")
    problems.push(
      stop("source_wal_level", `wal_level of the source is ${level}`, "set it to logical, and restart PostgreSQL"),
    );
  const needed = databases + COPY_SLOTS;
  for (const [resource, name, others] of [
    ["replication slots", "max_replication_slots", OTHER_SLOTS],
    ["WAL senders", "max_wal_senders", OTHER_SENDERS],
  ] as const) {
    const used = Number(await firstValue(client, others));
    const free = Number(await setting(client, name)) - used;
    if (free >= needed) continue;
    const what = `the source has ${free} free ${resource}, and the migration needs ${needed}`;
    const next = `raise ${name} to at least ${used + needed}, and restart PostgreSQL`;
    problems.push({ ...stop(`source_${name}`, what, next), ...CAPACITY });
  }
  return problems;
}

async function privileges(client: Client, databases: number): Promise<readonly Problem[]> {
  const problems: Problem[] = [];
  const [role] = await rowsOf(client, ROLE);
  if (role?.creates_databases !== "true") {
    const what = `role ${client.user} cannot create database ${STATE_DATABASE}, which stores the migration state`;
    const next = runOn(SOURCE, null, sql`ALTER ROLE ${identifier(client.user ?? "")} CREATEDB`);
    problems.push({ ...stop("no_createdb", what, next), blocks: "copy" });
  }
  if (role?.is_superuser !== "true")
    return [
      ...problems,
      note(
        "no_superuser",
        `role ${client.user} is not a superuser: there is no reverse replication after the cutover, and role passwords are not copied`,
        "connect as a superuser, if the source has one",
      ),
    ];
  // Reverse replication needs a worker and a replication origin for each database. Their launcher is a process too.
  const origins =
    (await setting(client, "max_active_replication_origins")) === ""
      ? {}
      : { max_active_replication_origins: databases };
  const needs = { max_logical_replication_workers: databases, max_worker_processes: databases + 1, ...origins };
  for (const [name, needed] of Object.entries(needs)) {
    const value = Number(await setting(client, name));
    if (value >= needed) continue;
    const what = `${name} of the source is ${value}: reverse replication of ${databases} databases would not run, so a rollback would be impossible`;
    problems.push(note(`source_${name}`, what, `raise it to at least ${needed}, and restart PostgreSQL`));
  }
  return problems;
}

async function skippedDatabases(client: Client, migrated: readonly string[]): Promise<readonly Problem[]> {
  const known = ["postgres", "template0", "template1", STATE_DATABASE, ...migrated];
  const others = await rowsOf(client, "select datname from pg_catalog.pg_database where datname <> all($1)", [known]);
  const include = (name: string) => [
    sql`ALTER DATABASE ${identifier(name)} IS_TEMPLATE false ALLOW_CONNECTIONS true`,
    sql`GRANT CONNECT ON DATABASE ${identifier(name)} TO ${identifier(client.user ?? "")}`,
  ];
  return others.map(({ datname }) => ({
    kind: "note",
    code: "database_not_migrated",
    database: datname ?? null,
    what: "this database is not migrated: it is a template, or this role cannot connect to it",
    next: `to include it, ${runOn(SOURCE, null, ...include(datname ?? ""))}`,
  }));
}

async function replicationLogin(source: Endpoint): Promise<readonly Problem[]> {
  const error = await replicationLoginError(source, "template1");
  if (error === null) return [];
  const role = await withSession(source, "template1", async (client) => client.user ?? "");
  const next = `use the equivalent of a managed service, or ${runOn(source, null, sql`ALTER ROLE ${identifier(role)} REPLICATION`)}`;
  return [{ ...stop("no_replication_login", `could not open a replication connection: ${error}`, next), ...CAPACITY }];
}

/**
 * A Quorate leader sends a subscriber only what its quorum has, and from PostgreSQL 17 on its followers keep the slots.
 */
async function standbysOf(source: Endpoint): Promise<readonly Problem[]> {
  const standbys = Number(await withSession(source, "template1", (client) => firstValue(client, STANDBYS)));
  if (standbys === 0) return [];
  const major = await withSession(source, "template1", majorOf);
  if (traitsOf(major).failoverSlots && (await hasSidecar(source))) return [];
  return [
    note(
      "source_failover",
      `the source has standbys (${standbys}) whose promotion would lose the replication position: the cutover is then refused, and the data may have to be copied again`,
      "avoid a failover or switchover of the source until the cutover, for example with patronictl pause",
    ),
  ];
}

/** The trial restore cannot find these, because its database has another name. */
export function nameProblems(names: readonly string[], targetMajor: number): readonly Problem[] {
  if (traitsOf(targetMajor).allowsLineBreaks) return [];
  return names
    .filter((name) => /[\n\r]/.test(name))
    .map((name) => {
      const rename = sql`ALTER DATABASE ${identifier(name)} RENAME TO ${identifier(name.replace(/[\n\r]/g, "_"))}`;
      const what = `the name of database ${JSON.stringify(name)} has a line break, which PostgreSQL ${targetMajor} rejects`;
      return stop("database_rejected", what, runOn(SOURCE, null, rename));
    });
}

export function targetProblems(target: Endpoint, names: readonly string[]): Promise<readonly Problem[]> {
  const databases = names.length;
  return withSession(target, "template1", async (client) => {
    const problems = [...nameProblems(names, await majorOf(client))];
    const level = await setting(client, "wal_level");
    if (level !== "logical")
      problems.push(
        stop(
          "target_wal_level",
          `wal_level of the target is ${level}, and reverse replication needs logical`,
          "run quorate config set wal_level=logical --restart",
        ),
      );
    // A worker for each database, and one for a table copy. Their launcher is a process too.
    const needs = [
      ["max_logical_replication_workers", databases + 1, "copy"],
      ["max_worker_processes", databases + 2, "copy"],
      ["max_active_replication_origins", databases + 1, "copy"],
      // The cutover creates the slots for reverse replication.
      ["max_replication_slots", databases + 1 + Number(await firstValue(client, OTHER_SLOTS)), "always"],
      ["max_wal_senders", databases + Number(await firstValue(client, OTHER_SENDERS)), "always"],
    ] as const;
    for (const [name, needed, blocks] of needs) {
      const value = await setting(client, name);
      if (value === "" || Number(value) >= needed) continue;
      const what = `${name} of the target is ${value}, which is too low for ${databases} databases`;
      problems.push({ ...stop(`target_${name}`, what, `raise it to at least ${needed}`), blocks, acceptable: true });
    }
    return problems;
  });
}
