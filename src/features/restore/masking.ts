/** Runs the user's SQL files on a copy while only the sidecar can connect to it: docs/operations/staging.md#masking */

import { Client, type ClientConfig, DatabaseError, escapeIdentifier, escapeLiteral } from "pg";
import { Failure } from "../../core/failure.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { UnixSocket } from "../../platform/unix_socket.js";
import type { PrivateServer } from "../../postgres/private_server/private_server.js";
import { destroyClient } from "../../postgres/session/destroy_client.js";
import type { SqlRunner } from "../../postgres/session/runner.js";
import { formatOptions, noTimeouts } from "../../postgres/session/startup_options.js";
import { statementLines } from "../../postgres/sql/lexer.js";
import { type MaskedNode, readSql } from "./masking_files.js";

const PROGRESS_INTERVAL_MS = 500;
/** With `row_security`, a policy would silently hide rows from the file. */
const SETTINGS = { row_security: "off", default_transaction_read_only: "off" };
/** Triggers are code of the tables' owners. */
const WITHOUT_TRIGGERS = { session_replication_role: "replica" };
/**
 * Logs in for a role that cannot, and has only that role's privileges. SET ROLE in a superuser's session would be no
 * boundary, since the file or a trigger can reset it. ALTER ROLE ... LOGIN would outlast a crash.
 */
const LOGIN_ROLE = "quorate_masking";
const DROP_LOGIN_ROLE = `drop role if exists ${LOGIN_ROLE}`;
const CANNOT_LOG_IN = "select from pg_roles where rolname = $1 and (not rolcanlogin or rolconnlimit = 0)";
const PSQL_HINT = "remove the psql commands; a masking file always stops at its first error";

type Server = Pick<PrivateServer, "socketDir" | "major" | "loginRole" | "connect"> & { readonly port: number };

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
    let completed: number | null = null;
    try {
      const login = await loginFor(session, server, role);
      await runFile(server, { ...login, database }, sql, (count) => {
        completed = count;
      });
      await session.query(DROP_LOGIN_ROLE);
    } catch (error) {
      const line = failedLine(sql, error, completed);
      const where = `${file}${line === undefined ? "" : `:${line}`} in database ${database}`;
      const isPsql = line !== undefined && /^\s*\\/.test(sql.split("\n")[line - 1] ?? "");
      const reason = `masking failed with ${where}, so the copy stays closed: ${errorMessage(error)}`;
      throw new Failure("masking_failed", reason, { cause: error, hint: isPsql ? PSQL_HINT : undefined });
    } finally {
      await reports.stop();
    }
  }
}

/** Counted from 1. PostgreSQL reports a position only for errors in the text, and not for those in the data. */
function failedLine(sql: string, error: unknown, completed: number | null): number | undefined {
  if (completed === null || !(error instanceof DatabaseError)) return undefined;
  if (error.position === undefined) return statementLines(sql)[completed];
  // The position is in characters, and one past the end if the text ends too early.
  return [...sql.trimEnd()].slice(0, Number(error.position) - 1).filter((each) => each === "\n").length + 1;
}

/** @param onCompleted receives the number of statements that have succeeded, from the login on. */
async function runFile(server: Server, login: ClientConfig, sql: string, onCompleted: (count: number) => void) {
  const client = new Client({ host: server.socketDir, port: server.port, stream: () => new UnixSocket(), ...login });
  // The pending query rejects too.
  client.on("error", () => undefined);
  try {
    await client.connect();
    let count = 0;
    onCompleted(count);
    client.connection.on("commandComplete", () => onCompleted(++count));
    await client.query(sql);
    // A transaction that the file leaves open would be rolled back without an error.
    await client.query("commit");
  } finally {
    destroyClient(client);
  }
}

async function loginFor(session: SqlRunner, server: Server, role: string | null): Promise<ClientConfig> {
  const options = (more = {}) => formatOptions({ ...noTimeouts(server.major), ...SETTINGS, ...more });
  if (role === null) return { user: await server.loginRole(), options: options(WITHOUT_TRIGGERS) };
  if ((await session.query(CANNOT_LOG_IN, [role])).length === 0) return { user: role, options: options() };
  await session.query(`create role ${LOGIN_ROLE} login inherit in role ${escapeIdentifier(role)}`);
  return { user: LOGIN_ROLE, options: options({ role }) };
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
