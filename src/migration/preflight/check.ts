/** Says what would stop a move, and what would not come along. The old side is only read. */

import { randomBytes } from "node:crypto";
import { type Client, escapeIdentifier, escapeLiteral } from "pg";
import { intoDatabase } from "../../feed/sessions.js";
import type { CheckRequest, CheckResult, Endpoint, Finding } from "../api.js";
import { databasesToMigrate } from "../replication/publication.js";
import { majorOf } from "../replication/subscription.js";
import { findPrograms, load } from "../schema/client_programs.js";
import { dumpSchema, loginOf } from "../schema/copy.js";
import { firstValue, messageOf, replicationLoginError, rowsOf, STATE_DATABASE, withSession } from "../session.js";
import type { MigratedDatabase } from "../state.js";
import { diskSpaceFindings, sizeOf } from "./disk_space.js";
import { findingsIn } from "./findings.js";

/** Each database needs one for good, and two while its tables are copied. */
const SLOTS_FREE = 3;
/** By others than a move. */
const SLOTS_TAKEN = "select count(*)::text from pg_catalog.pg_replication_slots where slot_name !~ '^quorate_move_'";
const SENDERS_TAKEN = `select count(*)::text from pg_catalog.pg_stat_replication where pid not in (
  select active_pid from pg_catalog.pg_replication_slots where slot_name ~ '^quorate_move_' and active_pid is not null)`;
const ROLE = `select rolsuper::text as is_super, (rolsuper or rolcreatedb)::text as makes_databases
  from pg_catalog.pg_roles where rolname = current_user`;
/** A definition names roles, which the trial does not make. */
const OWNERLESS = ["--no-owner", "--no-privileges"];
/** Policies and user mappings name them all the same. */
const NO_SUCH_ROLE = /^role ".*" does not exist$/;

export async function check({
  source: from,
  target: to,
  freeSpace: rooms,
  binDirs,
  report: say,
}: CheckRequest): Promise<CheckResult> {
  const databases = await databasesToMigrate(from);
  const findings: Finding[] = [
    ...(await withSession(from, "template1", (client) => serverFindings(client, databases.length))),
    ...(await replicationFindings(from)),
    ...(await withSession(from, "template1", (client) => staying(client, databases))),
  ];
  for (const { name } of databases) {
    say(`${name}: looks at its tables, triggers and functions`);
    findings.push(...(await withSession(from, name, (client) => findingsIn(client, name))));
  }
  if (to !== null) findings.push(...(await newSideFindings(to, databases.length)));
  if (to !== null && !findings.some(({ kind, database }) => kind === "stop" && database === null))
    findings.push(...(await tryDefinitions(from, to, databases, { binDirs, report: say })));
  const names = databases.map(({ name }) => name);
  const bytes = await sizeOf(from, names);
  findings.push(...(await diskSpaceFindings({ source: from, target: to, freeSpace: rooms }, names, bytes)));
  // What stops the move comes first.
  const ordered = [
    ...findings.filter(({ kind }) => kind === "stop"),
    ...findings.filter(({ kind }) => kind === "note"),
  ];
  return { databases: names, bytes, findings: ordered };
}

async function setting(client: Client, name: string): Promise<string> {
  return (await firstValue(client, "select setting from pg_catalog.pg_settings where name = $1", [name])) ?? "";
}

function ofServer(code: string, what: string, next: string): Finding {
  return { kind: "stop", code, database: null, what, next };
}

async function serverFindings(client: Client, databases: number): Promise<readonly Finding[]> {
  const found: Finding[] = [];
  const level = await setting(client, "wal_level");
  if (level !== "logical")
    found.push(
      ofServer("source_wal_level", `wal_level of the old side is ${level}`, "set it to logical, and restart Postgres"),
    );
  const needed = databases - 1 + SLOTS_FREE;
  for (const [things, name, taken] of [
    ["replication slots", "max_replication_slots", SLOTS_TAKEN],
    ["walsenders", "max_wal_senders", SENDERS_TAKEN],
  ] as const) {
    const used = Number(await firstValue(client, taken));
    const free = Number(await setting(client, name)) - used;
    if (free < needed)
      found.push(
        ofServer(
          `source_${name}`,
          `${free} ${things} of the old side are free, and the move needs ${needed}`,
          `raise ${name} to ${used + needed} at least, and restart Postgres`,
        ),
      );
  }
  const [role] = await rowsOf(client, ROLE);
  if (role?.makes_databases !== "true")
    found.push(
      ofServer(
        "no_createdb",
        "this role may not make a database, and the move keeps its notes in one",
        "alter role ... createdb",
      ),
    );
  const workers = Number(await setting(client, "max_logical_replication_workers"));
  if (role?.is_super === "true" && workers < databases)
    found.push({
      kind: "note",
      code: "source_max_logical_replication_workers",
      database: null,
      what: `max_logical_replication_workers of the old side is ${workers}, for ${databases} databases: after the switch some get no changes, and cannot go back`,
      next: `raise it to ${databases} at least, max_worker_processes above that, and restart Postgres`,
    });
  if (role?.is_super !== "true")
    found.push({
      kind: "note",
      code: "no_superuser",
      database: null,
      what: "this role is no superuser: after the switch there is no way back, and passwords of roles do not come along",
      next: "move as a superuser, if there is one; else set the passwords on the new side before the switch",
    });
  return found;
}

async function staying(client: Client, moving: readonly MigratedDatabase[]): Promise<readonly Finding[]> {
  const known = ["postgres", "template0", "template1", STATE_DATABASE, ...moving.map(({ name }) => name)];
  const others = await rowsOf(client, "select datname from pg_catalog.pg_database where datname <> all($1)", [known]);
  return others.map(({ datname }) => ({
    kind: "note",
    code: "database_not_migrated",
    database: datname ?? null,
    what: "this database does not come along: it is a template, or does not let this role in",
    next: "if you need it: alter database ... is_template false allow_connections true, and grant connect on it",
  }));
}

async function replicationFindings(from: Endpoint): Promise<readonly Finding[]> {
  const why = await replicationLoginError(from, "template1");
  if (why === null) return [];
  const next = "alter role ... replication, as an administrator of the old side, or what its service has instead";
  return [ofServer("no_replication_login", `this role may not replicate: ${why}`, next)];
}

async function newSideFindings(to: Endpoint, databases: number): Promise<readonly Finding[]> {
  return withSession(to, "template1", async (client) => {
    const found: Finding[] = [];
    const level = await setting(client, "wal_level");
    if (level !== "logical")
      found.push(
        ofServer(
          "target_wal_level",
          `wal_level of the new side is ${level}, so there would be no way back`,
          "write wal_level: logical into postgres.settings, then quorate reload --all and quorate restart --all --pending",
        ),
      );
    // A worker for each database, and one for a first copy. Their launcher is a process too.
    const needs = {
      max_logical_replication_workers: databases + 1,
      max_worker_processes: databases + 2,
      max_replication_slots: databases + 1 + Number(await firstValue(client, SLOTS_TAKEN)),
      max_active_replication_origins: databases + 1,
    };
    for (const [name, needed] of Object.entries(needs)) {
      // The last one is new in Postgres 18.
      const value = await setting(client, name);
      if (value !== "" && Number(value) < needed)
        found.push(
          ofServer(
            `target_${name}`,
            `${name} of the new side is ${value}, for ${databases} databases`,
            `raise it to ${needed} at least`,
          ),
        );
    }
    return found;
  });
}

/** Loads the definitions into a database that is dropped afterwards: only the new version knows what it refuses. */
async function tryDefinitions(
  from: Endpoint,
  to: Endpoint,
  databases: readonly MigratedDatabase[],
  { binDirs, report: say }: Pick<CheckRequest, "binDirs" | "report">,
): Promise<readonly Finding[]> {
  const found: Finding[] = [];
  const source = await withSession(from, "template1", async (client) => ({
    login: loginOf(client, from.uri),
    major: await majorOf(client),
  }));
  await withSession(to, "template1", async (client) => {
    const folder = await findPrograms(binDirs, source.major, await majorOf(client));
    for (const { name } of databases) {
      say(`${name}: tries its definitions on the new side`);
      const trial = `quorate_move_check_${randomBytes(4).toString("hex")}`;
      try {
        await client.query(await createLike(from, name, trial));
        const script = await dumpSchema(folder, source.login, name, OWNERLESS);
        const target = loginOf(client, intoDatabase(to.uri, trial));
        for (const { text } of (await load(folder, script, target)).filter(({ text }) => !NO_SUCH_ROLE.test(text)))
          found.push({
            kind: "stop",
            code: "schema_rejected",
            database: name,
            what: `the new side refuses a definition: ${text}`,
            next: nextFor(text),
          });
      } catch (error) {
        const what = `the new side cannot have such a database: ${messageOf(error)}`;
        found.push({
          kind: "stop",
          code: "database_rejected",
          database: name,
          what,
          next: "install what is missing on all its hosts",
        });
      } finally {
        await client.query(`drop database if exists ${trial} with (force)`);
      }
    }
  });
  return found;
}

function nextFor(text: string): string {
  return /extension|could not open|\$libdir/.test(text)
    ? "install the package of the extension on all hosts of the new side"
    : "change the definition on the old side, so that both versions take it";
}

async function createLike(from: Endpoint, name: string, trial: string): Promise<string> {
  const sql = `select pg_catalog.pg_encoding_to_char(encoding) as encoding, datcollate, datctype, datlocprovider::text as provider
    from pg_catalog.pg_database where datname = $1`;
  const [row] = await withSession(from, "template1", (client) => rowsOf(client, sql, [name]));
  const like = [
    `encoding ${escapeLiteral(row?.encoding ?? "")}`,
    `lc_collate ${escapeLiteral(row?.datcollate ?? "")}`,
    `lc_ctype ${escapeLiteral(row?.datctype ?? "")}`,
  ];
  return `create database ${escapeIdentifier(trial)} template template0 ${row?.provider === "c" ? like.join(" ") : like[0]}`;
}
