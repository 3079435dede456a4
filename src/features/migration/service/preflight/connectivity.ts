/** A subscription connects from server to server, which is another network path than that of the command. */

import { randomBytes } from "node:crypto";
import { type Client, escapeLiteral } from "pg";
import { connectionErrorMessage, hasCode } from "../../../../platform/errors.js";
import { conninfoUri, parseConninfo, serverName, splitServers } from "../../../../postgres/session/conninfo.js";
import type { Endpoint } from "../../schema.js";
import { firstValue, withSession } from "../session.js";
import type { Problem } from "./problem.js";

const CONNECTION_FAILURE = "08006";
const QUERY_CANCELED = "57014";
/** What libpq reports when no server has answered. */
const NO_ANSWER = /Is the server running|could not translate host name/;

export async function connectivityProblems(
  source: Endpoint,
  target: Endpoint,
  database: string,
): Promise<readonly Problem[]> {
  const problems: Problem[] = [];
  // The source's pg_hba.conf need not admit quorate_move: the target can also subscribe as the role that runs the
  // command.
  const forward = await connectionError(target, source, database, NO_ANSWER);
  if (forward !== null)
    problems.push({
      kind: "stop",
      code: "source_unreachable",
      database: null,
      what: `the target's primary could not connect to the source: ${forward}`,
      next: "give an address of the source that the target's servers can reach, and open its port for them",
    });
  const reverse = await connectionError(source, target, database, new RegExp(`${NO_ANSWER.source}|pg_hba\\.conf`));
  if (reverse !== null)
    problems.push({
      kind: "note",
      code: "target_unreachable",
      database: null,
      what: `the source could not connect to the target, so reverse replication would not start and a rollback would be impossible: ${reverse}`,
      next: "open the target's port for the source's servers, and admit role quorate_move from them in postgres.hba",
    });
  return problems;
}

/**
 * Null: a server of the publisher answers, or the subscriber has no superuser to try it with.
 * @param fatal the errors that count. The attempt sends no password, so it is expected to fail at authentication.
 */
function connectionError(subscriber: Endpoint, publisher: Endpoint, database: string, fatal: RegExp) {
  return withSession(subscriber, "template1", async (client): Promise<string | null> => {
    if ((await firstValue(client, "show is_superuser")) !== "on") return null;
    await client.query("set lc_messages = 'C'; set statement_timeout = '5s'; set session_replication_role = replica");
    const errors: string[] = [];
    for (const server of splitServers(parseConninfo(publisher.uri, "lenient"))) {
      const address = serverName(server);
      const { hostaddr, host = "", port = "" } = server;
      try {
        await connectOnce(
          client,
          conninfoUri({ user: "quorate_move", host: hostaddr ?? host, port, dbname: database }),
        );
        return null;
      } catch (error) {
        if (hasCode(error, QUERY_CANCELED)) errors.push(`${address} does not respond`);
        else if (!hasCode(error, CONNECTION_FAILURE)) throw error;
        else if (fatal.test(connectionErrorMessage(error)))
          errors.push(connectionErrorMessage(error).split("\n")[0] ?? "");
        else return null;
      }
    }
    return errors.join("; ");
  });
}

/** CREATE SUBSCRIPTION is the only way to make a stock server connect. The transaction is rolled back. */
async function connectOnce(client: Client, uri: string): Promise<void> {
  const name = `quorate_move_check_${randomBytes(4).toString("hex")}`;
  try {
    await client.query(`begin; create subscription ${name} connection ${escapeLiteral(uri)} publication ${name}
      with (create_slot = false, enabled = false, slot_name = none, copy_data = false)`);
  } finally {
    await client.query("rollback");
  }
}
