import { Client, type ClientConfig } from "pg";
import { walsenderOptions } from "./startup_options.js";

const CONNECT_TIMEOUT_MS = 5_000;

export interface TerminateIdleOptions {
  readonly socketDir: string;
  readonly port: number;
  readonly role: string;
  readonly database: string;
  /** Number of sessions to terminate. */
  readonly sessions: number;
}

/**
 * Terminates the longest-idle client sessions. Sessions that are idle in a transaction come after plain idle ones, and
 * those with `track_activities = off` come last. The limit is inlined because a walsender accepts no query parameters.
 * For MATERIALIZED, see `TERMINATE_CLIENTS` in `promote.ts`.
 */
function terminateIdleSql(sessions: number): string {
  return `
  with idlest as materialized (
    select pid, usename::text, application_name
      from pg_stat_activity
     where backend_type = 'client backend' and (state like 'idle%' or state = 'disabled')
       and usename <> 'quorate_sidecar'
       and not (application_name = 'quorate' and client_addr is null and usesysid in (select oid from pg_roles where rolsuper))
     order by state = 'disabled', state, state_change, backend_start
     limit ${Math.trunc(sessions)}
  )
  select pid, usename, application_name, pg_terminate_backend(pid) from idlest`;
}

/**
 * Terminates the longest-idle sessions and returns a description of each. Uses a `replication=database` connection,
 * which can run SQL and does not count against `max_connections`.
 */
export async function terminateIdleSessions({
  socketDir,
  port,
  role,
  database,
  sessions,
}: TerminateIdleOptions): Promise<string[]> {
  const config: ClientConfig & { replication: string } = {
    host: socketDir,
    port,
    user: role,
    database,
    application_name: "quorate",
    replication: "database",
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
    options: walsenderOptions(),
  };
  const client = new Client(config);
  // An unhandled error event would terminate the sidecar. The pending call rejects anyway.
  client.on("error", () => undefined);
  try {
    await client.connect();
    const { rows } = await client.query<{ pid: number; usename: string; application_name: string }>(
      terminateIdleSql(sessions),
    );
    return rows.map(
      ({ pid, usename, application_name }) => `session ${pid} of ${usename} (${application_name || "unnamed"})`,
    );
  } finally {
    await client.end();
  }
}
