/** Opens the SQL and walsender sessions of logical replication, for CDC streams and migrations. All values are text. */
import type { Client } from "pg";
import { errorMessage, hasCode } from "../../platform/errors.js";
import {
  type Conninfo,
  conninfoUri,
  joinOptions,
  parseConninfo,
  serverName,
  splitServers,
  without,
} from "./conninfo.js";
import { requireLiveServer, requireResponse } from "./deadline.js";
import { destroyClient } from "./destroy_client.js";
import type { Address } from "./login.js";
import { legacyPassword, normalizePassword } from "./saslprep.js";
import { AUTH_METHODS, type AuthMethod, SCRAM_METHODS } from "./scram_client.js";
import { DISABLE_TRANSACTION_TIMEOUT, NO_TIMEOUTS } from "./startup_options.js";
import { connectAsUser, PASSWORD_MISSING, passwordFor } from "./user_connection.js";
import { PRIMARY_ONLY, restrict, userParameters } from "./user_parameters.js";

/** SQLSTATE invalid_password. */
export const WRONG_PASSWORD = "28P01";
/** No pg_hba.conf entry for the role; wrong password or unknown role; no CONNECT or REPLICATION privilege. */
const ACCESS_DENIED_CODES = ["28000", WRONG_PASSWORD, "42501"];

/**
 * Sent in the startup packet, so they override ALTER ROLE and ALTER DATABASE. The first group selects the output format
 * that pg_dump uses, regardless of the server's defaults.
 */
const SETTINGS = [
  ...[
    "datestyle=ISO",
    "intervalstyle=postgres",
    "extra_float_digits=3",
    "timezone=UTC",
    "bytea_output=hex",
    "search_path=",
  ],
  // Commits in this session confirm durability. A warning is the only sign that the wait for a quorum was cancelled.
  ...["synchronous_commit=on", "client_min_messages=warning", "default_transaction_read_only=off"],
  // While it skips changes, a walsender responds after half of this timeout.
  "wal_sender_timeout=30s",
  ...Object.entries(NO_TIMEOUTS).map(([name, value]) => `${name}=${value}`),
];

/** The parameters of a connection string to a cluster, with those of the environment. @throws Failure `invalid_conninfo` */
export function clusterParameters(text: string, env = process.env): Conninfo {
  // Sessions are recognized by the application name that the caller gives them.
  const parameters = userParameters(text, { ...env, PGAPPNAME: undefined });
  restrict(parameters, PRIMARY_ONLY);
  return parameters;
}

/** Splits a connection string into one URI per host. @throws Failure `invalid_conninfo` */
export function addressesOf(text: string, settings: readonly string[] = SETTINGS): readonly string[] {
  const parameters = without(clusterParameters(text), "target_session_attrs");
  const options = joinOptions(parameters.options, ...settings.map((setting) => `-c ${setting}`));
  return splitServers({ ...parameters, options }).map(conninfoUri);
}

/** Replaces the database in a connection URI. */
export function uriWithDatabase(uri: string, dbname: string): string {
  return conninfoUri({ ...parseConninfo(uri, "lenient"), dbname });
}

/** The host and port of an address, for messages. */
export function hostPortOf(address: string): string {
  return serverName(parseConninfo(address));
}

type Kind = "sql" | "walsender";

/**
 * The caller must close the client. If the connection fails later, its queries reject.
 * @param address with a URI from `addressesOf`.
 */
export async function openSession({ uri, logins }: Address, slot: string, kind: Kind): Promise<Client> {
  const replication = kind === "walsender" ? "database" : "off";
  const server = { application_name: slot, ...parseConninfo(uri), replication };
  const all = logins === null ? [] : await logins();
  for (const login of all) {
    const { user, password } = login;
    const named = user === null ? server : { ...server, user };
    try {
      return await (password === null ? connect(named, AUTH_METHODS) : connect({ ...named, password }, SCRAM_METHODS));
    } catch (error) {
      if (!hasCode(error, ...ACCESS_DENIED_CODES) || login === all.at(-1)) throw error;
    }
  }
  return connect(server, AUTH_METHODS);
}

async function connect(server: Conninfo, authMethods: readonly AuthMethod[]): Promise<Client> {
  try {
    return await logIn(server, authMethods);
  } catch (error) {
    if (hasCode(error, PASSWORD_MISSING)) throw Object.assign(new Error(errorMessage(error)), { code: WRONG_PASSWORD });
    if (!hasCode(error, WRONG_PASSWORD)) throw error;
    const used = await passwordFor(server, process.env);
    if (!("password" in used)) throw error;
    // The role may still have a verifier that version 0.5.0 or older computed.
    const password = legacyPassword(used.password);
    if (password === "" || password === normalizePassword(used.password)) throw error;
    return logIn({ ...server, password }, authMethods);
  }
}

async function logIn(server: Conninfo, authMethods: readonly AuthMethod[]): Promise<Client> {
  const client = await connectAsUser(server, { env: process.env, authMethods, types: { getTypeParser: () => asText } });
  try {
    await requireResponse(client, client.query(DISABLE_TRANSACTION_TIMEOUT));
    requireLiveServer(client);
    return client;
  } catch (error) {
    destroyClient(client);
    throw error;
  }
}

function asText(value: string): string {
  return value;
}

/** All values are text, or null. */
export async function firstRow<Row extends Record<string, string | null>>(
  client: Client,
  sql: string,
): Promise<Row | null> {
  const { rows } = await client.query<Row>(sql);
  return rows[0] ?? null;
}
