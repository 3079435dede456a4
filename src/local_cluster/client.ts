import pg from "pg";
import type { Outcome } from "./ledger.js";

/** Whom a client logs in as, and where. */
export interface Login {
  /** The superuser if absent. */
  readonly user?: string;
  readonly password?: string;
  /** `postgres` if absent. */
  readonly database?: string;
}

export interface Place extends Login {
  readonly host: string;
  readonly port: number;
}

/** For a client that looks for the leader. It does not wait for a dead machine, but tries the next node. */
const CONNECT_MS = 500;
/** For a client that needs this very node. A busy machine may take long, which is no failure. */
export const CONNECT_PATIENTLY_MS = 15_000;
/** A commit waits as long as its quorum does; this client gives up earlier, without an outcome. */
const ANSWER_MS = 10_000;

export const USER = "postgres";
export const DATABASE = "postgres";

/** One connection of a demo's client. The end of the connection throws nothing by itself. */
export async function connect(place: Place, withinMs: number = CONNECT_MS): Promise<pg.Client> {
  const { host, port, user = USER, password, database = DATABASE } = place;
  const client = new pg.Client({
    host,
    port,
    user,
    ...(password === undefined ? {} : { password }),
    database,
    connectionTimeoutMillis: withinMs,
    query_timeout: ANSWER_MS,
    application_name: "quorate_demo",
  });
  // The next query reports that the connection has ended.
  client.on("error", () => undefined);
  try {
    await client.connect();
    return client;
  } catch (error) {
    hangUp(client);
    throw error;
  }
}

export function hangUp(client: pg.Client): void {
  client.end().catch(() => undefined);
}

/** A node that does not answer in this time gets a new connection. */
const QUESTION_MS = 500;

/** The same test as libpq's target_session_attrs=read-write. */
export async function takesWrites(client: pg.Client): Promise<boolean> {
  const question = { text: "show transaction_read_only", query_timeout: QUESTION_MS };
  const { rows } = await client.query<{ transaction_read_only: string }>(question);
  return rows[0]?.transaction_read_only === "off";
}

interface ServerError {
  readonly severity?: unknown;
}

/**
 * An ERROR ends the statement before the commit: refused. A FATAL, a PANIC or the end of the connection may come after the
 * commit: unknown.
 */
export function outcomeOfError(error: unknown): Outcome {
  const severity = typeof error === "object" && error !== null ? (error as ServerError).severity : undefined;
  return severity === "ERROR" ? "refused" : "unknown";
}

interface Notice {
  readonly severity?: string | undefined;
  readonly code?: string | undefined;
}

/** The wait for the quorum was cancelled: COMMIT returns, but no quorum may have it (docs/development/postgres.md#trap-14). */
export function voidsAcknowledgement({ severity, code }: Notice): boolean {
  return severity === "WARNING" && (code === "01000" || code === "57P01");
}
