/** Sessions on the two ends of a move. */

import type { Client } from "pg";
import { addressesOf, connected, firstRow, hangUp, intoDatabase, placeOf } from "../feed/sessions.js";
import { MOVE_DATABASE, MOVE_TRUST } from "../postgres/sql/move_notes.js";
import type { Side } from "./api.js";
import { MoveRefused } from "./error.js";

/** The database that holds the notes of a move. It lets sessions in while the others are shut. */
export const NOTES = MOVE_DATABASE;
/** By this name the sessions of a move stand in `pg_stat_activity`. Nothing decides by it. */
const SESSION = "quorate_move";

const ADDRESS = /^postgres(ql)?:\/\/([^@/?]*@)?[^@/?]+(\/[^/?]*)?(\?.*)?$/;

/** A statement that waits, and then updates, has to see what was committed meanwhile. */
const FIRST = `
  select pg_catalog.pg_is_in_recovery()::text as follows,
         pg_catalog.set_config('default_transaction_isolation', 'read committed', false)`;

export type Row = Readonly<Record<string, string | null>>;

/**
 * A session on the node that takes writes. The caller hangs up.
 * @throws MoveRefused if none lets it in, or if another role controls the migration database.
 */
export async function enter(side: Side, database: string): Promise<Client> {
  const client = await enterPrimary(side, database);
  try {
    const untrusted = database === NOTES ? await one(client, MOVE_TRUST) : null;
    if (untrusted === null) return client;
    throw new MoveRefused(
      `cannot use database ${NOTES} on ${side.name}: ${untrusted}`,
      "if that role started a migration, connect as that role; otherwise rename or drop the database",
    );
  } catch (error) {
    hangUp(client);
    throw error;
  }
}

async function enterPrimary({ name, uri, logins }: Side, database: string): Promise<Client> {
  if (!ADDRESS.test(uri))
    throw new MoveRefused(`the address of ${name} cannot be read`, "write it as postgresql://postgres@10.0.0.1:5432/");
  const addresses = addressesOf(intoDatabase(uri, database));
  let found = false;
  const tries = addresses.map(async (address) => {
    const client = await connected({ uri: address, logins }, SESSION, "sql");
    const row = await firstRow(client, FIRST);
    if (!found && row?.follows === "false") {
      found = true;
      return client;
    }
    hangUp(client);
    throw new Error("it follows, and takes no writes");
  });
  try {
    return await Promise.any(tries);
  } catch (error) {
    const reasons = error instanceof AggregateError ? error.errors : [error];
    const each = reasons.map((reason, i) => `${placeOf(addresses[i] ?? "")}: ${messageOf(reason)}`);
    throw new MoveRefused(
      `${name} lets no session into the database ${database}: ${each.join("; ")}`,
      "check the address, the role and its password",
    );
  }
}

/**
 * Why this role may not replicate from there; null: it may. Services let their customers replicate by other means than the attribute
 * of the role, so only a try tells.
 */
export async function whyNoReplication({ uri, logins }: Side, database: string): Promise<string | null> {
  const tries = addressesOf(intoDatabase(uri, database)).map(async (address) => {
    hangUp(await connected({ uri: address, logins }, SESSION, "walsender"));
  });
  return Promise.any(tries).then(
    () => null,
    (error: unknown) => messageOf(error),
  );
}

/** Opens a session, and closes it afterwards. */
export async function within<T>(side: Side, database: string, use: (client: Client) => Promise<T>): Promise<T> {
  const client = await enter(side, database);
  try {
    return await use(client);
  } finally {
    hangUp(client);
  }
}

export async function rowsOf(client: Client, sql: string, values: readonly unknown[] = []): Promise<readonly Row[]> {
  return (await client.query<Row>(sql, [...values])).rows;
}

/** The first column of the first row. */
export async function one(client: Client, sql: string, values: readonly unknown[] = []): Promise<string | null> {
  const [row] = await rowsOf(client, sql, values);
  return row === undefined ? null : (Object.values(row)[0] ?? null);
}

/** A side that has left lets in superusers alone. Managed services give none: such a side cannot follow, and keeps what it has. */
export async function letsUsIn(side: Side): Promise<boolean> {
  const sql = "select rolsuper::text from pg_catalog.pg_roles where rolname = current_user";
  return (await within(side, NOTES, (client) => one(client, sql))) === "true";
}

/** Whether Postgres has answered with this SQLSTATE. */
export function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && "code" in error && error.code === code;
}

export function messageOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(messageOf).join(", ");
  return error instanceof Error ? error.message : String(error);
}
