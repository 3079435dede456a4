/**
 * Keeps a command's sessions in `template1` and the state database between their uses, since each login costs a TLS
 * handshake, SCRAM and a backend with empty caches. design/migration.md#session-reuse
 */

import type { Client } from "pg";
import { withTimeout } from "../../../platform/polling.js";
import { destroyClient } from "../../../postgres/session/destroy_client.js";
import { MIGRATION_DATABASE } from "../../../postgres/sql/migration_state.js";
import type { Endpoint } from "../schema.js";
import { RESET_SESSION } from "./session_settings.js";

/**
 * For how long after its login a session may be reused. Other databases are absent on purpose: a write block applies at
 * login, and their sessions hold the migration lock.
 */
const LIFETIME_MS: ReadonlyMap<string, number> = new Map([
  // A user's CREATE DATABASE waits 5 s for the sessions in its template, and then fails.
  ["template1", 2_000],
  [MIGRATION_DATABASE, 10_000],
]);
/** A frozen or unplugged host does not close its connections. Only a new connection has a timeout. */
const RESET_LIMIT_MS = 500;

export interface Session {
  readonly client: Client;
  readonly database: string;
  readonly openedMs: number;
}

/** At most one for each database. An endpoint has an entry only while a command runs. */
const idleSessions = new WeakMap<Endpoint, Map<string, Session & { readonly expiry: NodeJS.Timeout }>>();

/** Lets `command` reuse its sessions on these endpoints, and closes them when it ends. */
export async function reusingSessions<T>(
  endpoints: readonly (Endpoint | null)[],
  command: () => Promise<T>,
): Promise<T> {
  // An enclosing command closes its own.
  const own = endpoints.flatMap((endpoint) => (endpoint === null || idleSessions.has(endpoint) ? [] : endpoint));
  for (const endpoint of own) idleSessions.set(endpoint, new Map());
  try {
    return await command();
  } finally {
    for (const endpoint of own) {
      closeIdleSessions(endpoint);
      idleSessions.delete(endpoint);
    }
  }
}

/** @returns a session in the same state as after a login; null if there is none that responds. */
export async function takeIdleSession(endpoint: Endpoint, database: string): Promise<Session | null> {
  const session = remove(endpoint, database);
  if (session === null) return null;
  const reset = session.client.query(RESET_SESSION).then(
    () => isOutsideTransaction(session.client),
    () => false,
  );
  if (await withTimeout(reset, RESET_LIMIT_MS, () => false)) return session;
  destroyClient(session.client);
  return null;
}

/** Keeps the session for its next use if possible, and closes it otherwise. */
export function releaseSession(endpoint: Endpoint, session: Session): void {
  const { client, database, openedMs } = session;
  const idle = idleSessions.get(endpoint);
  const remainingMs = openedMs + (LIFETIME_MS.get(database) ?? 0) - performance.now();
  if (idle === undefined || idle.has(database) || remainingMs <= 0 || !isOutsideTransaction(client))
    destroyClient(client);
  else idle.set(database, { ...session, expiry: setTimeout(() => close(endpoint, database), remainingMs) });
}

export function closeIdleSessions(endpoint: Endpoint): void {
  for (const database of LIFETIME_MS.keys()) close(endpoint, database);
}

function close(endpoint: Endpoint, database: string): void {
  const session = remove(endpoint, database);
  if (session !== null) destroyClient(session.client);
}

function remove(endpoint: Endpoint, database: string): Session | null {
  const idle = idleSessions.get(endpoint);
  const session = idle?.get(database);
  clearTimeout(session?.expiry);
  idle?.delete(database);
  return session ?? null;
}

/** The type declarations of `pg` lack this method. */
function isOutsideTransaction(client: Client): boolean {
  return (client as Client & { getTransactionStatus(): string | null }).getTransactionStatus() === "I";
}
