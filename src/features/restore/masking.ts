/** Runs the user's SQL files on a copy while only the sidecar can connect to it: docs/operations/staging.md#masking */
import { Client, type ClientConfig, escapeIdentifier, escapeLiteral } from "pg";
import { CodedError, errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { UnixSocket } from "../../platform/unix_socket.js";
import type { PrivateServer } from "../../postgres/private_server/private_server.js";
import { destroyClient } from "../../postgres/session/destroy_client.js";
import type { SqlRunner } from "../../postgres/session/runner.js";
import { type MaskedNode, readSql } from "./masking_files.js";

const PROGRESS_INTERVAL_MS = 500;
/** With `row_security`, a policy would silently hide rows from the file. */
const SETTINGS = "-c statement_timeout=0 -c lock_timeout=0 -c row_security=off -c default_transaction_read_only=off";
/** Triggers are code of the tables' owners. */
const WITHOUT_TRIGGERS = "-c session_replication_role=replica";
/**
 * Logs in for a role that cannot, and has only that role's privileges. SET ROLE in a superuser's session would be no
 * boundary, since the file or a trigger can reset it. ALTER ROLE ... LOGIN would outlast a crash.
 */
const LOGIN_ROLE = "quorate_masking";
const DROP_LOGIN_ROLE = `drop role if exists ${LOGIN_ROLE}`;
const CANNOT_LOG_IN = "select from pg_roles where rolname = $1 and (not rolcanlogin or rolconnlimit = 0)";

type Server = Pick<PrivateServer, "socketDir" | "port" | "loginRole" | "connect">;

/**
 * Subscriptions must have lost their slot names, or DROP SUBSCRIPTION would drop the original's slot.
 * @param session stays usable if a file locks out the sidecar's role.
 * @param onProgress is called while a file runs, which takes longer the more data there is.
 */
export async function maskCopy(
  node: MaskedNode,
  session: SqlRunner,
  server: Server,
  onProgress: (file: string) => void,
): Promise<void> {
  if (node.masking !== undefined) await rollBackPrepared(server);
  // An earlier attempt on a snapshot may have left it.
  await session.query(DROP_LOGIN_ROLE);
  for (const each of node.masking ?? []) {
    const { database, role, file } = each;
    const sql = await readSql(node, each);
    const reports = new Periodic(() => onProgress(file), { intervalMs: PROGRESS_INTERVAL_MS }).start();
    try {
      await runFile(server, { ...(await loginFor(session, server, role)), database }, sql);
      await session.query(DROP_LOGIN_ROLE);
    } catch (error) {
      const reason = `masking failed with ${file} in database ${database}, so the copy stays closed`;
      throw new CodedError("masking_failed", `${reason}: ${errorMessage(error)}`, { cause: error });
    } finally {
      await reports.stop();
    }
  }
}

async function runFile(server: Server, login: ClientConfig, sql: string): Promise<void> {
  const client = new Client({ host: server.socketDir, port: server.port, stream: () => new UnixSocket(), ...login });
  // The pending query rejects too.
  client.on("error", () => undefined);
  try {
    await client.connect();
    await client.query(sql);
    // A transaction that the file leaves open would be rolled back without an error.
    await client.query("commit");
  } finally {
    destroyClient(client);
  }
}

async function loginFor(session: SqlRunner, server: Server, role: string | null): Promise<ClientConfig> {
  if (role === null) return { user: await server.loginRole(), options: `${SETTINGS} ${WITHOUT_TRIGGERS}` };
  if ((await session.query(CANNOT_LOG_IN, [role])).length === 0) return { user: role, options: SETTINGS };
  await session.query(`create role ${LOGIN_ROLE} login inherit in role ${escapeIdentifier(role)}`);
  return { user: LOGIN_ROLE, options: `${SETTINGS} -c role=${role.replace(/[\s\\]/g, "\\$&")}` };
}

/** Their locks would block the files forever, and a later COMMIT PREPARED would add unmasked rows. */
async function rollBackPrepared(server: Server): Promise<void> {
  const run = async (sql: string, database?: string) => {
    const session = await server.connect(database === undefined ? {} : { database });
    return session.query<{ gid: string; database: string }>(sql).finally(() => session.close());
  };
  for (const { gid, database } of await run("select gid, database::text from pg_prepared_xacts"))
    await run(`rollback prepared ${escapeLiteral(gid)}`, database);
}
