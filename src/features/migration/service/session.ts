/** Sessions on the source and the target cluster. */

import type { Client } from "pg";
import { connectionErrorMessage, hasCode } from "../../../platform/errors.js";
import { withTimeout } from "../../../platform/polling.js";
import { type Conninfo, joinServers, serverName, splitServers } from "../../../postgres/session/conninfo.js";
import { requireResponse } from "../../../postgres/session/deadline.js";
import { destroyClient } from "../../../postgres/session/destroy_client.js";
import {
  addressesOf,
  clusterParameters,
  firstRow,
  hostPortOf,
  openSession,
  uriWithDatabase,
} from "../../../postgres/session/logical_session.js";
import { MIGRATION_DATABASE, MIGRATION_TRUST } from "../../../postgres/sql/migration_state.js";
import type { Endpoint } from "../schema.js";
import { MigrationRefused } from "./error.js";
import { releaseSession, type Session, takeIdleSession } from "./session_reuse.js";
import { afterLogin, SETTINGS_OF_ROLE, type SessionKind, startupSettings } from "./session_settings.js";

/** Holds the state of a migration. It accepts connections while writes to the other databases are blocked. */
export const STATE_DATABASE = MIGRATION_DATABASE;
/** For `pg_stat_activity` only: any client can choose this name. */
const APPLICATION_NAME = "quorate_move";

const REJECTED_BY_HBA = "28000";

/** The host that was the primary last time is tried first, which spares the standbys. */
const lastPrimary = new Map<string, string>();
/** After this time the other hosts are tried as well, because that one may be down. */
const HEAD_START_MS = 500;

const LOGIN_STATE = "select pg_catalog.pg_is_in_recovery() as standby, pg_catalog.current_setting('role') as role";

/** A walsender accepts replication commands, and SQL without parameters. */
export type Protocol = "sql" | "walsender";

export type Row = Readonly<Record<string, string | null>>;

/**
 * Opens a session on the primary. The caller closes it.
 * @throws MigrationRefused if no primary accepts the connection, or if another role controls the state database.
 */
export async function connectPrimary(
  endpoint: Endpoint,
  database: string,
  kind: SessionKind = "migration",
  protocol: Protocol = "sql",
): Promise<Client> {
  const { client, role } = await findPrimary(endpoint, database, kind, protocol);
  try {
    const untrusted = database === STATE_DATABASE ? await firstValue(client, MIGRATION_TRUST) : null;
    if (untrusted !== null)
      throw new MigrationRefused(
        `cannot use database ${STATE_DATABASE} on ${endpoint.name}: ${untrusted}`,
        "if that role started a migration, connect as that role; otherwise rename or drop the database",
        "state_database_untrusted",
      );
    await client.query(afterLogin(role));
    return client;
  } catch (error) {
    destroyClient(client);
    throw error;
  }
}

async function findPrimary(
  { name, uri, logins }: Endpoint,
  database: string,
  kind: SessionKind,
  protocol: Protocol,
): Promise<{ readonly client: Client; readonly role: string | null }> {
  const addresses = addressesOf(uriWithDatabase(uri, database), startupSettings(kind));
  let hasPrimary = false;
  const attempt = async (address: string) => {
    const client = await openSession({ uri: address, logins }, APPLICATION_NAME, protocol);
    const row = await requireResponse(client, firstRow(client, LOGIN_STATE));
    if (!hasPrimary && row?.standby === "f") {
      hasPrimary = true;
      lastPrimary.set(uri, hostPortOf(address));
      return { client, role: row.role ?? null };
    }
    destroyClient(client);
    throw new Error("the server is a standby");
  };
  const likely = addresses.find((address) => hostPortOf(address) === lastPrimary.get(uri));
  const first = likely === undefined ? null : attempt(likely);
  if (first !== null) await withTimeout(Promise.allSettled([first]), HEAD_START_MS, () => null, { ref: false });
  if (hasPrimary && first !== null) return first;
  const attempts = addresses.map((address) => (address === likely && first !== null ? first : attempt(address)));
  try {
    return await Promise.any(attempts);
  } catch (error) {
    const reasons = error instanceof AggregateError ? error.errors : [error];
    const each = reasons.map((reason, i) => `${hostPortOf(addresses[i] ?? "")}: ${connectionErrorMessage(reason)}`);
    throw new MigrationRefused(
      `could not connect to database ${database} on ${name}: ${each.join("; ")}`,
      "check the address and its TLS parameters, the role, and its password (PGPASSWORD or ~/.pgpass)",
      "connection_failed",
    );
  }
}

/**
 * Returns the parameters of the URI and the environment, with the last known primary as the first host. libpq tries the
 * hosts in order: it waits for one that is unreachable, and stops at one that rejects clients.
 */
export function withPrimaryFirst(uri: string): Conninfo {
  const isPrimary = (server: Conninfo) => Number(serverName(server) === lastPrimary.get(uri));
  return joinServers([...splitServers(clusterParameters(uri))].sort((a, b) => isPrimary(b) - isPrimary(a)));
}

/**
 * Why this role cannot open a replication connection; null if it can. Managed services grant replication by other means
 * than the role attribute, so only an attempt shows it.
 */
export async function replicationLoginError({ uri, logins }: Endpoint, database: string): Promise<string | null> {
  const attempts = addressesOf(uriWithDatabase(uri, database)).map(async (address) => {
    destroyClient(await openSession({ uri: address, logins }, APPLICATION_NAME, "walsender"));
  });
  return Promise.any(attempts).then(
    () => null,
    (error: unknown) => connectionErrorMessage(error),
  );
}

/** The hosts whose pg_hba.conf rejects this command's login, as that of a node does until it accepts clients. */
export async function rejectingHosts({ uri, logins }: Endpoint): Promise<readonly string[]> {
  const attempts = addressesOf(uriWithDatabase(uri, "template1")).map((address) =>
    openSession({ uri: address, logins }, APPLICATION_NAME, "sql").then(
      (client) => {
        destroyClient(client);
        return [];
      },
      (error: unknown) => (hasCode(error, REJECTED_BY_HBA) ? [hostPortOf(address)] : []),
    ),
  );
  return (await Promise.all(attempts)).flat();
}

/**
 * Runs `use` in a session of its own on the primary. It may be one that the command has used before, so `use` must
 * release its session-level advisory locks in `template1` and the state database.
 */
export async function withSession<T>(
  endpoint: Endpoint,
  database: string,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const idle = await takeIdleSession(endpoint, database);
  const session = idle ?? { client: await connectPrimary(endpoint, database), database, openedMs: performance.now() };
  return runIn(endpoint, session, use);
}

async function runIn<T>(endpoint: Endpoint, session: Session, use: (client: Client) => Promise<T>): Promise<T> {
  try {
    const result = await use(session.client);
    releaseSession(endpoint, session);
    return result;
  } catch (error) {
    destroyClient(session.client);
    throw error;
  }
}

export async function hasStateDatabase(client: Client): Promise<boolean> {
  const sql = "select 1 from pg_catalog.pg_database where datname = $1";
  return (await firstValue(client, sql, [STATE_DATABASE])) !== null;
}

/** Like `withSession` in the state database. Null: that database does not exist. */
export async function inStateDatabase<T>(endpoint: Endpoint, use: (client: Client) => Promise<T>): Promise<T | null> {
  const idle = await takeIdleSession(endpoint, STATE_DATABASE);
  if (idle !== null) return runIn(endpoint, idle, use);
  const exists = await withSession(endpoint, "template1", hasStateDatabase);
  return exists ? withSession(endpoint, STATE_DATABASE, use) : null;
}

/**
 * A session with the settings that `role` gets when it logs in, except for timeouts. Its privileges remain those of the
 * migration: use it for commands that switch to the object's owner themselves, such as REFRESH MATERIALIZED VIEW, and
 * qualify every name.
 * @param role unquoted.
 */
export async function withApplicationSession<T>(
  endpoint: Endpoint,
  database: string,
  role: string,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const client = await connectPrimary(endpoint, database, "application");
  try {
    await client.query(SETTINGS_OF_ROLE, [role]);
    return await use(client);
  } finally {
    destroyClient(client);
  }
}

/** The password that this session logged in with. It may come from the address, PGPASSWORD or ~/.pgpass. */
export function passwordOf(client: Client): string | null {
  const { password } = client as Client & { readonly password?: unknown };
  return typeof password === "string" && password !== "" ? password : null;
}

export async function rowsOf(client: Client, sql: string, values: readonly unknown[] = []): Promise<readonly Row[]> {
  return (await client.query<Row>(sql, [...values])).rows;
}

/** The first column of the first row. */
export async function firstValue(client: Client, sql: string, values: readonly unknown[] = []): Promise<string | null> {
  const [row] = await rowsOf(client, sql, values);
  return row === undefined ? null : (Object.values(row)[0] ?? null);
}

/**
 * After the cutover the source admits only superusers. A managed service has none, so it gets no reverse replication.
 */
export async function isSuperuser(endpoint: Endpoint): Promise<boolean> {
  const sql = "select rolsuper::text from pg_catalog.pg_roles where rolname = current_user";
  return (await withSession(endpoint, STATE_DATABASE, (client) => firstValue(client, sql))) === "true";
}

export async function majorOf(client: Client): Promise<number> {
  return Math.floor(Number(await firstValue(client, "show server_version_num")) / 10_000);
}
