/** Chooses the server of `adopt --plan` among those of a connection string, as libpq does. */

import { randomInt } from "node:crypto";
import { type Client, DatabaseError } from "pg";
import { Failure } from "../../../core/failure.js";
import { hasCode } from "../../../platform/errors.js";
import { type Conninfo, serverName } from "../../../postgres/session/conninfo.js";
import { requireLiveServer, requireResponse } from "../../../postgres/session/deadline.js";
import { destroyClient } from "../../../postgres/session/destroy_client.js";
import { DATABASE_REFUSED, FALLBACK_DATABASE } from "../../../postgres/session/local_connector.js";
import { connectAsUser } from "../../../postgres/session/user_connection.js";

export const WRONG_SERVER = "wrong_server";
const CANNOT_CONNECT_NOW = "57P03";

/** The values of `target_session_attrs` that the server satisfies. */
const SESSION_ATTRS = `
  select array[case when pg_catalog.pg_is_in_recovery() then 'standby' else 'primary' end,
               case pg_catalog.current_setting('transaction_read_only') when 'on' then 'read-only' else 'read-write' end
         ] as attrs`;

/** The caller closes the client. @throws AggregateError with the failure of each server that was tried. */
export async function connectToFirst(servers: readonly Conninfo[], env: NodeJS.ProcessEnv) {
  const { target_session_attrs: wanted, load_balance_hosts: balancing } = servers[0] ?? {};
  const first = balancing === "random" ? randomInt(servers.length) : 0;
  const ordered = [...servers.slice(first), ...servers.slice(0, first)];
  let failures: unknown[] = [];
  for (const attrs of wanted === "prefer-standby" ? ["standby", "any"] : [wanted || "any"]) {
    failures = [];
    for (const server of ordered)
      try {
        return { client: await connectIf(attrs, server, env), server };
      } catch (error) {
        failures.push(error);
        // A rejected password is not sent to the remaining servers.
        if (error instanceof DatabaseError && error.code !== CANNOT_CONNECT_NOW) throw new AggregateError(failures);
      }
  }
  throw new AggregateError(failures);
}

async function connectIf(attrs: string, server: Conninfo, env: NodeJS.ProcessEnv): Promise<Client> {
  const client = await connectAsUser(server, { env }).catch((error: unknown) => {
    if (!hasCode(error, ...DATABASE_REFUSED)) throw error;
    return connectAsUser({ ...server, dbname: FALLBACK_DATABASE }, { env });
  });
  try {
    requireLiveServer(client);
    if (attrs === "any") return client;
    const { rows } = await requireResponse(client, client.query<{ attrs: string[] }>(SESSION_ATTRS));
    if (rows[0]?.attrs.includes(attrs) === true) return client;
    throw new Failure(WRONG_SERVER, `${serverName(server)} does not satisfy target_session_attrs=${attrs}`);
  } catch (error) {
    destroyClient(client);
    throw error;
  }
}
