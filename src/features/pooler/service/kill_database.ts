/**
 * KILL frees a database's pools, although clients that are still logging in point to them. PgBouncer 1.18 then crashes,
 * or rejects all logins until it is restarted. DISABLE does not help, because it rejects a client only after its login.
 */
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { type Console, tryCommand } from "./console.js";
import { argumentOf } from "./pause.js";

const LOGINS_MS = 1_500;
const POLL_MS = 20;
/** A client that waits for `auth_query` is not listed as logging in, but will be when the query returns. */
const QUIET_POLLS = 3;

/**
 * Rejects new clients until the logins in progress have ended, and then kills the database. If this is interrupted, a
 * reload accepts clients again. @returns why the database was not killed, or null.
 */
export async function killAfterLogins(console: Console, name: string): Promise<string | null> {
  const limit = (await console.query("SHOW CONFIG")).find(({ key }) => key === "max_client_conn")?.value;
  if (limit === undefined) return "PgBouncer does not report max_client_conn";
  let quietPolls = 0;
  const isQuiet = async () => {
    const sockets = await console.query("SHOW SOCKETS");
    quietPolls = sockets.some(({ state, database }) => state === "cl_login" && database === name) ? 0 : quietPolls + 1;
    return quietPolls >= QUIET_POLLS;
  };
  await console.query("SET max_client_conn = 1");
  try {
    if (!(await pollUntil(deadlineAfter(LOGINS_MS), POLL_MS, isQuiet))) return "a client is still logging in";
    return await tryCommand(console, `KILL ${argumentOf(name)}`);
  } finally {
    await console.query(`SET max_client_conn = ${Number(limit)}`);
  }
}
