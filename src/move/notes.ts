/**
 * What a move notes on each side, in a database of its own: how its door stands, and what has to be put back at the end. A
 * program that goes on after another one died reads it.
 */

import { type Client, escapeIdentifier } from "pg";
import type { Side } from "./api.js";
import { type Door, type DoorState, type Knows, type StepName, stepSql } from "./door_rules.js";
import { NOTES, one, type Row, rowsOf, within } from "./side.js";

/** A database that moves. */
export interface Moving {
  readonly name: string;
  /** Unlike the name, it is fit for the name of a slot. */
  readonly oid: string;
}

/** A database that was dropped since must not stop the others. */
const EXISTING = (columns: string) => `
  select ${columns} from quorate_move.databases as each where exists (select from pg_catalog.pg_database where datname = each.name)`;

/** Its three arguments are the turn, the attempt, and after how many seconds. */
const TAKE_BACK = `
  create procedure quorate_move.take_back(int, text, double precision) language plpgsql as $body$
  declare
    name text;
  begin
    perform pg_catalog.pg_sleep($3);
    ${stepSql("takeBack").trim()};
    if found then
      for name in ${EXISTING("each.name")} loop
        execute pg_catalog.format('alter database %I with allow_connections true', name);
      end loop;
      delete from quorate_move.clients where attempt = $2;
    end if;
  end $body$`;

const SCHEMA = [
  "create schema quorate_move",
  `create table quorate_move.door (
     one boolean primary key default true check (one),
     state text not null,
     turn int not null,
     attempt text,
     since timestamptz not null default pg_catalog.clock_timestamp(),
     leader text,
     converts boolean not null default false)`,
  "create table quorate_move.served (one boolean primary key default true check (one), since pg_lsn not null)",
  `create table quorate_move.databases (
     name text primary key,
     oid text not null,
     connection_limit int not null,
     read_only text)`,
  `create table quorate_move.identities (
     database text,
     relation oid,
     before text not null,
     primary key (database, relation))`,
  // Nodes that may lead no more while this side follows.
  "create table quorate_move.kept (node text primary key)",
  "create table quorate_move.definitions (database text primary key, state text not null)",
  "create table quorate_move.brought (what text primary key, statements text not null)",
  // What sidecars are to do for the clients of poolers. Without an attempt they only look more often.
  `create table quorate_move.clients (
     one boolean primary key default true check (one),
     attempt text,
     until timestamptz not null,
     said text)`,
  TAKE_BACK,
];

/** The databases of a side that was let go stay as they are, and its sidecars have to know that clients belong elsewhere. */
const LEFT = "left";

export interface Note {
  readonly door: Door;
  readonly since: string;
  /** Who led when this side began to follow; null: it does not. */
  readonly leader: string | null;
  readonly databases: readonly Moving[];
}

/** Null: no move concerns this side. */
export async function readNote(side: Side): Promise<Note | null> {
  const there = await within(side, "template1", (client) =>
    one(client, "select 1 from pg_catalog.pg_database where datname = $1", [NOTES]),
  );
  return there === null ? null : within(side, NOTES, noteIn);
}

export async function noteIn(client: Client): Promise<Note | null> {
  if ((await one(client, "select pg_catalog.to_regclass('quorate_move.door')::text")) === null) return null;
  const [row] = await rowsOf(client, "select state, turn::text, attempt, since::text, leader from quorate_move.door");
  if (row === undefined || row.state === LEFT) return null;
  const databases = await rowsOf(client, `${EXISTING("name, oid")} order by name`);
  return {
    door: { state: row.state as DoorState, turn: Number(row.turn), attempt: row.attempt ?? null },
    since: row.since ?? "",
    leader: row.leader ?? null,
    databases: databases.map(({ name, oid }) => ({ name: name ?? "", oid: oid ?? "" })),
  };
}

/** Makes the database of the notes. The first call decides how the door stands. */
export async function makeNotes(side: Side, state: "open" | "follows"): Promise<void> {
  await within(side, "template1", async (client) => {
    const there = await one(client, "select 1 from pg_catalog.pg_database where datname = $1", [NOTES]);
    if (there === null) await client.query(`create database ${NOTES} template template0`);
  });
  await within(side, NOTES, async (client) => {
    if ((await noteIn(client)) !== null) return;
    const insert = `insert into quorate_move.door (state, turn) values ('${state}', 0)`;
    await inTransaction(client, async () => {
      for (const text of ["drop schema if exists quorate_move cascade", ...SCHEMA, insert]) await client.query(text);
    });
  });
}

/** Notes a database of this side with the settings that the move changes. Call it while they are as their owner wants them. */
export async function noteDatabase(client: Client, { name, oid }: Moving): Promise<void> {
  await client.query(
    `insert into quorate_move.databases values (
       $1::text, $2,
       coalesce((select datconnlimit from pg_catalog.pg_database where datname::text = $1), -1),
       (select pg_catalog.split_part(each, '=', 2)
          from pg_catalog.pg_db_role_setting s join pg_catalog.pg_database d on d.oid = s.setdatabase, unnest(setconfig) as each
         where d.datname::text = $1 and setrole = 0 and each like 'default_transaction_read_only=%'))
     on conflict (name) do update set oid = excluded.oid, connection_limit = excluded.connection_limit, read_only = excluded.read_only`,
    [name, oid],
  );
}

/** The side that opens gets the settings which the serving one has now. */
export async function carryDoorSettings({ from, to }: { from: Client; to: Client }, database: Moving): Promise<void> {
  await noteDatabase(from, database);
  const [noted] = await rowsOf(from, "select * from quorate_move.databases where name = $1", [database.name]);
  await to.query("update quorate_move.databases set connection_limit = $2, read_only = $3 where name = $1", [
    database.name,
    noted?.connection_limit,
    noted?.read_only,
  ]);
}

/** Takes a step, and sets the databases accordingly. False: it does not fit any more, and nothing was changed. */
export async function step(client: Client, name: StepName, { turn, attempt }: Knows): Promise<boolean> {
  return inTransaction(client, async () => {
    const { rowCount } = await client.query(stepSql(name), [turn, attempt]);
    if (rowCount !== 1) return false;
    const databases = await rowsOf(client, EXISTING("name, connection_limit::text, read_only"));
    for (const text of databases.flatMap((database) => doorSettings(name, database))) await client.query(text);
    // Clients that wait for this side go on with the same commit.
    if (name === "enter") await client.query("delete from quorate_move.clients");
    return true;
  });
}

/** A side that has left lets in superusers alone, who cannot write there by mistake either. */
function doorSettings(name: StepName, { name: database, connection_limit: limit, read_only: readOnly }: Row): string[] {
  const alter = `alter database ${escapeIdentifier(database ?? "")}`;
  if (name === "shut") return [`${alter} with allow_connections false`];
  if (name === "takeBack") return [`${alter} with allow_connections true`];
  if (name === "end") return [];
  if (name === "leave") return [`${alter} with allow_connections true connection limit 0`, readOnlyBy(alter, "on")];
  return [`${alter} with connection limit ${limit ?? "-1"}`, readOnlyBy(alter, readOnly ?? null)];
}

/** @param value null: the database does not set it. */
function readOnlyBy(alter: string, value: string | null): string {
  return value === null
    ? `${alter} reset default_transaction_read_only`
    : `${alter} set default_transaction_read_only = ${value === "on" ? "on" : "off"}`;
}

/** Until the new side takes over, it can be read, and writes there are refused by default. */
export async function makeReadable(client: Client, { name }: Moving): Promise<void> {
  await client.query(readOnlyBy(`alter database ${escapeIdentifier(name)}`, "on"));
}

/** The database `postgres` of the new side cannot be dropped like other copies, and has to take writes again. */
export async function putBackPostgres(client: Client): Promise<void> {
  const noted = await rowsOf(client, EXISTING("name, connection_limit::text, read_only"));
  for (const row of noted.filter(({ name }) => name === "postgres"))
    for (const text of doorSettings("enter", row)) await client.query(text);
}

export async function removeNotes(side: Side): Promise<void> {
  await within(side, "template1", (client) => client.query(`drop database if exists ${NOTES} with (force)`));
}

/** To all but its sidecars it is as if there had been no move. */
export async function noteLeft(side: Side): Promise<void> {
  await within(side, NOTES, (client) => client.query("update quorate_move.door set state = $1", [LEFT]));
}

/** Commits if `use` gives something, and only once a quorum has it. */
export async function inTransaction<T>(client: Client, use: () => Promise<T>): Promise<T> {
  await client.query("begin");
  try {
    const result = await use();
    await durably(client, result === false ? "rollback" : "commit");
    return result;
  } catch (error) {
    await client.query("rollback").catch(() => undefined);
    throw error;
  }
}

/** Writes something, so that a commit has to wait for the quorum. */
export async function seal(client: Client): Promise<void> {
  await client.query("select pg_catalog.pg_logical_emit_message(true, 'quorate_move', '')");
}

/**
 * A commit whose wait for the quorum was cancelled returns with a warning alone. The next one waits for all before it.
 */
async function durably(client: Client, text: "commit" | "rollback"): Promise<void> {
  let warned = false;
  const warn = () => {
    warned = true;
  };
  client.on("notice", warn);
  try {
    await client.query(text);
    while (warned) {
      warned = false;
      await seal(client);
    }
  } finally {
    client.off("notice", warn);
  }
}
