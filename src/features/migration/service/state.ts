/**
 * The state that a migration stores on each cluster, in a database of its own: whether the cluster accepts writes, and
 * what has to be restored at the end. A command that resumes an interrupted one reads it.
 */

import { type Client, escapeIdentifier, escapeLiteral } from "pg";
import { sql } from "../../../core/sql_hint.js";
import type { Access, AccessState } from "../decide.js";
import type { Endpoint } from "../schema.js";
import { MigrationRefused } from "./error.js";
import { firstValue, hasStateDatabase, inStateDatabase, rowsOf, STATE_DATABASE, withSession } from "./session.js";
import { closeIdleSessions } from "./session_reuse.js";
import { runOn } from "./sql_advice.js";

export interface MigratedDatabase {
  readonly name: string;
  /** Digits for the name of its slot: its OID on the source, then the system identifier of the target. */
  readonly id: string;
}

/** Skips databases that were dropped since, so that they do not block the others. */
export const existingDatabasesSql = (columns: string) => `
  select ${columns} from quorate_move.databases as each where exists (select from pg_catalog.pg_database where datname = each.name)`;

const SCHEMA = [
  "create schema quorate_move",
  `create table quorate_move.door (
     one boolean primary key default true check (one),
     state text not null,
     turn int not null,
     attempt text,
     since timestamptz not null default pg_catalog.clock_timestamp(),
     leader text,
     began text,
     other text not null,
     converts boolean not null default false)`,
  "create table quorate_move.served (one boolean primary key default true check (one), since pg_lsn not null)",
  `create table quorate_move.databases (
     name text primary key,
     id text not null,
     connection_limit int not null,
     read_only text)`,
  `create table quorate_move.identities (
     database text,
     relation oid,
     before text not null,
     primary key (database, relation))`,
  // Nodes that are ineligible as leader while this cluster subscribes.
  "create table quorate_move.kept (node text primary key)",
  "create table quorate_move.definitions (database text primary key, state text not null)",
  "create table quorate_move.brought (what text primary key, statements text not null)",
  // A request to pause pooler clients. Without an attempt, sidecars only poll more often.
  `create table quorate_move.clients (
     one boolean primary key default true check (one),
     attempt text,
     until timestamptz not null,
     said text)`,
];

/** The source after the end of a migration. Its sidecars still have to route clients to the other cluster. */
const LEFT = "left";

export interface MigrationState {
  readonly access: Access;
  readonly since: string;
  /** The term or timeline in which this cluster subscribed; null: it has not. */
  readonly leader: string | null;
  /** The system identifier of the other cluster. */
  readonly other: string;
  readonly databases: readonly MigratedDatabase[];
}

/** Null: the cluster takes part in no migration. */
export function readState(endpoint: Endpoint): Promise<MigrationState | null> {
  return inStateDatabase(endpoint, stateIn);
}

/** The first version of this table has no column `other`. */
const ACCESS = `
  select state, turn::text, attempt, since::text, leader, pg_catalog.to_jsonb(door) ->> 'other' as other from quorate_move.door`;

export async function stateIn(client: Client): Promise<MigrationState | null> {
  if ((await firstValue(client, "select pg_catalog.to_regclass('quorate_move.door')::text")) === null) return null;
  const [row] = await rowsOf(client, ACCESS);
  if (row === undefined || row.state === LEFT) return null;
  if (row.other == null)
    throw new MigrationRefused(
      "an earlier version of Quorate began this migration, and its state does not identify the other cluster",
      "continue with that version until quorate migrate end or quorate migrate cancel",
      "state_format_unsupported",
    );
  const databases = await rowsOf(client, `${existingDatabasesSql("name, id")} order by name`);
  return {
    access: { state: row.state as AccessState, turn: Number(row.turn), attempt: row.attempt ?? null },
    since: row.since ?? "",
    leader: row.leader ?? null,
    other: row.other,
    databases: databases.map(({ name, id }) => ({ name: name ?? "", id: id ?? "" })),
  };
}

/** The end of a migration drops that database. */
const USER_TABLES = `
  select c.oid::pg_catalog.regclass::text from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = relnamespace
   where c.oid >= 16384 and relkind = 'r' and relpersistence <> 't' and nspname not in ('quorate_move', 'information_schema')`;

async function requireNoUserTables(endpoint: Endpoint, client: Client): Promise<void> {
  const table = await firstValue(client, USER_TABLES);
  if (table !== null)
    throw new MigrationRefused(
      `${endpoint.name} has a database ${STATE_DATABASE} with the table ${table}, and the migration needs that name`,
      runOn(endpoint, null, sql`ALTER DATABASE quorate_move RENAME TO quorate_move_renamed`),
      "state_database_in_use",
    );
}

/** What `createState` would refuse on a cluster without a migration. */
export async function requireUnusedStateDatabase(endpoint: Endpoint): Promise<void> {
  await inStateDatabase(endpoint, (client) => requireNoUserTables(endpoint, client));
}

/** Creates the state database. Only the first call sets the state. */
export async function createState(endpoint: Endpoint, state: "open" | "follows", other: string): Promise<void> {
  await withSession(endpoint, "template1", async (client) => {
    if (!(await hasStateDatabase(client))) await client.query(`create database ${STATE_DATABASE} template template0`);
  });
  await withSession(endpoint, STATE_DATABASE, async (client) => {
    if ((await stateIn(client)) !== null) return;
    await requireNoUserTables(endpoint, client);
    const insert = `insert into quorate_move.door (state, turn, other) values ('${state}', 0, ${escapeLiteral(other)})`;
    await inTransaction(client, async () => {
      for (const text of ["drop schema if exists quorate_move cascade", ...SCHEMA, insert]) await client.query(text);
    });
  });
}

/**
 * Records a database with the settings that the migration changes. They are the owner's only while the cluster serves.
 */
export async function recordDatabase(client: Client, { name, id }: MigratedDatabase): Promise<void> {
  await client.query(
    `insert into quorate_move.databases values (
       $1::text, $2,
       coalesce((select datconnlimit from pg_catalog.pg_database where datname::text = $1), -1),
       (select pg_catalog.split_part(each, '=', 2)
          from pg_catalog.pg_db_role_setting s join pg_catalog.pg_database d on d.oid = s.setdatabase, unnest(setconfig) as each
         where d.datname::text = $1 and setrole = 0 and each like 'default_transaction_read_only=%'))
     on conflict (name) do update set id = excluded.id, connection_limit = excluded.connection_limit, read_only = excluded.read_only
      where databases.id <> excluded.id or exists (select from quorate_move.door where state = 'open')`,
    [name, id],
  );
}

/** The subscribing cluster gets these settings of the serving one when it opens. */
export async function copyAccessSettings(
  { from, to }: { from: Client; to: Client },
  database: MigratedDatabase,
): Promise<void> {
  const [recorded] = await rowsOf(from, "select * from quorate_move.databases where name = $1", [database.name]);
  await to.query("update quorate_move.databases set connection_limit = $2, read_only = $3 where name = $1", [
    database.name,
    recorded?.connection_limit,
    recorded?.read_only,
  ]);
}

/** Until the cutover, the target can be read and is read-only by default. */
export async function makeReadable(client: Client, { name }: MigratedDatabase): Promise<void> {
  await client.query(`alter database ${escapeIdentifier(name)} set default_transaction_read_only = on`);
}

export async function dropState(endpoint: Endpoint): Promise<void> {
  // A login whose default role is another one may not be allowed to terminate its own sessions.
  closeIdleSessions(endpoint);
  await withSession(endpoint, "template1", (client) =>
    client.query(`drop database if exists ${STATE_DATABASE} with (force)`),
  );
}

/** Afterwards only the cluster's sidecars see a migration. */
export async function recordRetired(endpoint: Endpoint): Promise<void> {
  await withSession(endpoint, STATE_DATABASE, (client) =>
    client.query("update quorate_move.door set state = $1", [LEFT]),
  );
}

/** Commits only once a quorum has it. */
async function inTransaction(client: Client, use: () => Promise<void>): Promise<void> {
  await client.query("begin");
  try {
    await use();
    await commitDurably(client, "commit");
  } catch (error) {
    await client.query("rollback").catch(() => undefined);
    throw error;
  }
}

/** Writes WAL, so that the commit has to wait for the quorum. */
const QUORUM_BARRIER = "select pg_catalog.pg_logical_emit_message(true, 'quorate_move', '')";

/**
 * A commit whose session was ended can be read before a quorum has it. After this call, no failover loses what was
 * read.
 */
export function awaitQuorum(client: Client): Promise<void> {
  return commitDurably(client, QUORUM_BARRIER);
}

/**
 * A commit whose wait for the quorum was cancelled returns with only a warning. A further commit waits for all earlier
 * ones.
 * @param text a statement that commits.
 */
export async function commitDurably(client: Client, text: string): Promise<void> {
  let warned = false;
  const warn = () => {
    warned = true;
  };
  client.on("notice", warn);
  try {
    await client.query(text);
    while (warned) {
      warned = false;
      await client.query(QUORUM_BARRIER);
    }
  } finally {
    client.off("notice", warn);
  }
}
