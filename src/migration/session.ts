/** Sessions on the two ends of a move. */

import type { Client } from "pg";
import { addressesOf, connected, firstRow, hangUp, intoDatabase, placeOf } from "../feed/sessions.js";
import { MOVE_DATABASE, MOVE_TRUST } from "../postgres/sql/move_notes.js";
import type { Endpoint } from "./api.js";
import { MigrationRefused } from "./error.js";

/** The database that holds the notes of a move. It lets sessions in while the others are shut. */
export const STATE_DATABASE = MOVE_DATABASE;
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
export async function connectPrimary(side: Endpoint, database: string): Promise<Client> {
  const client = await findPrimary(side, database);
  try {
    const untrusted = database === STATE_DATABASE ? await firstValue(client, MOVE_TRUST) : null;
    if (untrusted === null) return client;
    throw new MigrationRefused(
      `cannot use database ${STATE_DATABASE} on ${side.name}: ${untrusted}`,
      "if that role started a migration, connect as that role; otherwise rename or drop the database",
    );
  } catch (error) {
    hangUp(client);
    throw error;
  }
}

async function findPrimary({ name, uri, logins }: Endpoint, database: string): Promise<Client> {
  if (!ADDRESS.test(uri))
    throw new MigrationRefused(
      `the address of ${name} cannot be read`,
      "write it as postgresql://postgres@10.0.0.1:5432/",
    );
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
    throw new MigrationRefused(
      `${name} lets no session into the database ${database}: ${each.join("; ")}`,
      "check the address, the role and its password",
    );
  }
}

/**
 * Why this role may not replicate from there; null: it may. Services let their customers replicate by other means than the attribute
 * of the role, so only a try tells.
 */
export async function replicationLoginError({ uri, logins }: Endpoint, database: string): Promise<string | null> {
  const tries = addressesOf(intoDatabase(uri, database)).map(async (address) => {
    hangUp(await connected({ uri: address, logins }, SESSION, "walsender"));
  });
  return Promise.any(tries).then(
    () => null,
    (error: unknown) => messageOf(error),
  );
}

/** Opens a session, and closes it afterwards. */
export async function withSession<T>(
  side: Endpoint,
  database: string,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const client = await connectPrimary(side, database);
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
export async function firstValue(client: Client, sql: string, values: readonly unknown[] = []): Promise<string | null> {
  const [row] = await rowsOf(client, sql, values);
  return row === undefined ? null : (Object.values(row)[0] ?? null);
}

/** A side that has left lets in superusers alone. Managed services give none: such a side cannot follow, and keeps what it has. */
export async function isSuperuser(side: Endpoint): Promise<boolean> {
  const sql = "select rolsuper::text from pg_catalog.pg_roles where rolname = current_user";
  return (await withSession(side, STATE_DATABASE, (client) => firstValue(client, sql))) === "true";
}

/** Whether Postgres has answered with this SQLSTATE. */
export function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && "code" in error && error.code === code;
}

export function messageOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(messageOf).join(", ");
  return error instanceof Error ? error.message : String(error);
}
