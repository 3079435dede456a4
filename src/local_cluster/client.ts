import pg from "pg";
import { destroyClient } from "../postgres/session/destroy_client.js";
import type { Outcome } from "./ledger.js";

/** The role and database of a connection. */
export interface Login {
  /** Defaults to the superuser. */
  readonly user?: string;
  readonly password?: string;
  /** Defaults to `postgres`. */
  readonly database?: string;
}

export interface ConnectTarget extends Login {
  readonly host: string;
  readonly port: number;
  /** Defaults to 10 s. With 0, a query waits indefinitely. */
  readonly queryTimeoutMs?: number;
}

/**
 * Connection timeout while searching for the leader. It is short, so that a dead host does not delay trying the next
 * node.
 */
const CONNECT_MS = 500;
/** Connection timeout when a specific node is required. A busy host can be slow without having failed. */
export const LONG_CONNECT_TIMEOUT_MS = 15_000;
/** A commit waits indefinitely for its quorum. The client times out instead and treats the outcome as unknown. */
const QUERY_TIMEOUT_MS = 10_000;

export const USER = "postgres";
export const DATABASE = "postgres";

/** Opens a client connection. Losing the connection does not throw by itself. */
export async function connect(target: ConnectTarget, timeoutMs: number = CONNECT_MS): Promise<pg.Client> {
  const { host, port, user = USER, password, database = DATABASE } = target;
  const client = new pg.Client({
    host,
    port,
    user,
    ...(password === undefined ? {} : { password }),
    database,
    connectionTimeoutMillis: timeoutMs,
    query_timeout: target.queryTimeoutMs ?? QUERY_TIMEOUT_MS,
    application_name: "quorate_demo",
  });
  // The next query reports the lost connection.
  client.on("error", () => undefined);
  try {
    await client.connect();
    return client;
  } catch (error) {
    disconnect(client);
    throw error;
  }
}

export function disconnect(client: pg.Client): void {
  destroyClient(client);
}

/** If the read-only check takes longer, the caller reconnects. */
const CHECK_TIMEOUT_MS = 500;

/** The same test as libpq's target_session_attrs=read-write. */
export async function acceptsWrites(client: pg.Client): Promise<boolean> {
  const query = { text: "show transaction_read_only", query_timeout: CHECK_TIMEOUT_MS };
  const { rows } = await client.query<{ transaction_read_only: string }>(query);
  return rows[0]?.transaction_read_only === "off";
}

interface ServerError {
  readonly severity?: unknown;
}

/**
 * An ERROR aborts the statement before the commit, so the write was refused. A FATAL, a PANIC or a lost connection can
 * follow the commit, so the outcome is unknown.
 */
export function outcomeOfError(error: unknown): Outcome {
  const severity = typeof error === "object" && error !== null ? (error as ServerError).severity : undefined;
  return severity === "ERROR" ? "refused" : "unknown";
}

interface Notice {
  readonly severity?: string | undefined;
  readonly code?: string | undefined;
}

/**
 * The wait for synchronous replication was canceled: COMMIT returns, but a quorum may not have flushed it
 * (design/postgres.md#trap-14).
 */
export function voidsAcknowledgement({ severity, code }: Notice): boolean {
  return severity === "WARNING" && (code === "01000" || code === "57P01");
}
