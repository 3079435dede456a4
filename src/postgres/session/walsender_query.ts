import { Client, type ClientConfig } from "pg";
import { UnixSocket } from "../../platform/unix_socket.js";
import { walsenderOptions } from "./startup_options.js";

const TIMEOUT_MS = 5_000;

export interface WalsenderTarget {
  readonly socketDir: string;
  readonly port: number;
  readonly role: string;
  readonly database: string;
}

/**
 * Runs a query on a `replication=database` connection, which does not count against `max_connections`. A walsender
 * accepts no query parameters.
 */
export async function queryWalsender<Row extends Record<string, unknown>>(
  { socketDir, port, role, database }: WalsenderTarget,
  sql: string,
): Promise<Row[]> {
  const config: ClientConfig & { replication: string } = {
    host: socketDir,
    stream: () => new UnixSocket(),
    port,
    user: role,
    database,
    application_name: "quorate",
    replication: "database",
    connectionTimeoutMillis: TIMEOUT_MS,
    query_timeout: TIMEOUT_MS,
    options: walsenderOptions(),
  };
  const client = new Client(config);
  // An unhandled error event would terminate the sidecar. The pending call rejects anyway.
  client.on("error", () => undefined);
  try {
    await client.connect();
    return (await client.query<Row>(sql)).rows;
  } finally {
    await client.end();
  }
}
