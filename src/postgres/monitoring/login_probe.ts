import { DatabaseError } from "pg";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { probeTcp } from "../../platform/tcp_probe.js";
import { connectRemote, lookupFor } from "../session/connect_remote.js";
import { DATABASE_REFUSED, MAIN_DATABASE } from "../session/local_connector.js";
import { ScramClient } from "../session/scram_client.js";
import type { ServerAddress } from "../session/server_address.js";
import { roleOptions } from "../session/startup_options.js";
import { PROBE_ROLE } from "../session/startup_probe.js";
import type { PathResult } from "./client_path_monitor.js";
import { isRejection, isTimeout } from "./connect_probe.js";

const LOGIN_TIMEOUT_MS = 2_000;
const TCP_TIMEOUT_MS = 1_000;
/** System errors, internal errors such as a library that cannot be loaded, and file permissions. */
const HOST_FAULT = /^(58|XX|42501)/;

/**
 * Never rejects. The role must not be a superuser, because a session library or login trigger can run user code.
 * @param hangMs a login that takes this long fails. For a server whose own sidecar cannot detect a hang.
 */
export async function loginProbe(
  address: ServerAddress,
  user: string,
  password: string,
  hangMs?: number,
): Promise<PathResult> {
  const login = {
    user,
    password,
    database: MAIN_DATABASE,
    application_name: PROBE_ROLE,
    // The owner of the database could set this parameter.
    options: roleOptions({ local_preload_libraries: "" }),
  };
  try {
    const { client } = await connectRemote(
      address,
      (target) => new ScramClient({ ...target, ...login }),
      hangMs ?? LOGIN_TIMEOUT_MS,
    );
    await client.end();
    return { kind: "passed" };
  } catch (error) {
    // Overload follows the clients to any node. The server's own probes detect a hang.
    if (isTimeout(error) && hangMs === undefined && (await acceptsTcp(address))) return { kind: "unknown" };
    return classifyLoginError(error);
  }
}

export function classifyLoginError(error: unknown): PathResult {
  if (!(error instanceof DatabaseError)) return { kind: "failed", error: errorMessage(error), failsLogin: false };
  // Only this database or this role is affected, equally on all nodes. The path to the server works.
  if (isRejection(error)) return { kind: hasCode(error, "42501", ...DATABASE_REFUSED) ? "passed" : "unknown" };
  // An error with a context comes from a login trigger.
  if (!HOST_FAULT.test(error.code ?? "") || error.where !== undefined) return { kind: "unknown" };
  return { kind: "failed", error: `${error.message} (SQLSTATE ${error.code})`, failsLogin: true };
}

async function acceptsTcp(address: ServerAddress): Promise<boolean> {
  const { host, port } = address;
  return (await probeTcp({ host, port, lookup: lookupFor(address) }, TCP_TIMEOUT_MS)) === "accepted";
}
