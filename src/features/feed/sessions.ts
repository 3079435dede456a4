/** Opens a feed's connections to one node. */
import type { Client, ClientConfig } from "pg";
import { hasCode } from "../../platform/errors.js";
import { hostResolver, ResolvingSocket } from "../../platform/host_resolver.js";
import { setDatabaseFromUri } from "../../postgres/session/database_of_uri.js";
import { requireLiveServer, requireResponse } from "../../postgres/session/deadline.js";
import { destroyClient } from "../../postgres/session/destroy_client.js";
import { legacyPassword, normalizePassword } from "../../postgres/session/saslprep.js";
import { SaslPrepClient } from "../../postgres/session/saslprep_client.js";
import { ScramClient } from "../../postgres/session/scram_client.js";
import type { Address, Login } from "./login.js";

const CONNECT_TIMEOUT_MS = 5_000;
/** Detects a host that has rebooted during a statement. The default of Linux is two hours. */
const KEEPALIVE_IDLE_MS = 60_000;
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
  ...["statement_timeout=0", "lock_timeout=0", "idle_session_timeout=0", "idle_in_transaction_session_timeout=0"],
];

/**
 * An exported snapshot keeps a transaction open for the whole initial copy. This is not a startup setting because
 * versions before 17 do not have transaction_timeout and would reject the connection.
 */
export const DISABLE_TRANSACTION_TIMEOUT = `
  select pg_catalog.set_config('transaction_timeout', '0', false)
   where pg_catalog.current_setting('transaction_timeout', true) is not null`;

const URI = /^(postgres(?:ql)?:\/\/)([^@/?]*@)?([^/?]*)([^?]*)(?:\?(.*))?$/;

/** Splits a multi-host connection URI into one URI per host. @throws TypeError if it is malformed. */
export function addressesOf(uri: string, settings: readonly string[] = SETTINGS): readonly string[] {
  const [, scheme, login = "", hosts = "", database = "", query = ""] = URI.exec(uri) ?? [];
  if (scheme === undefined)
    throw new TypeError("invalid connection URI: expected postgresql://role@host:5432/database");
  const parameters = new URLSearchParams(query);
  parameters.delete("target_session_attrs");
  const options = [parameters.get("options") ?? "", ...settings.map((setting) => `-c ${setting}`)];
  parameters.set("options", options.join(" ").trim());
  // `URLSearchParams` encodes a space as +, which is valid only in form data.
  const queryString = parameters.toString().replaceAll("+", "%20");
  return hosts.split(",").map((host) => `${scheme}${login}${host}${database}?${queryString}`);
}

/** Replaces the database in a connection URI. */
export function uriWithDatabase(uri: string, database: string): string {
  return uri.replace(URI, (_, scheme, login: string | undefined, hosts, __, query: string | undefined) => {
    const queryString = query === undefined ? "" : `?${query}`;
    return `${scheme}${login ?? ""}${hosts}/${encodeURIComponent(database)}${queryString}`;
  });
}

/** The host and port of an address, for messages. */
export function hostPortOf(address: string): string {
  return URI.exec(address)?.[3] ?? "";
}

type Kind = "sql" | "walsender";

/** The caller must close the client. If the connection fails later, its queries reject. */
export async function openSession({ uri, logins }: Address, slot: string, kind: Kind): Promise<Client> {
  const all = logins === null ? [] : await logins();
  for (const login of all) {
    try {
      return await connect(
        uriWithLogin(uri, login),
        slot,
        kind,
        login.password === null ? SaslPrepClient : ScramClient,
      );
    } catch (error) {
      const denied = error instanceof Error && "code" in error && ACCESS_DENIED_CODES.includes(String(error.code));
      if (!denied || login === all.at(-1)) throw error;
    }
  }
  return connect(uri, slot, kind, SaslPrepClient);
}

function uriWithLogin(uri: string, { user, password }: Login): string {
  const secret = password === null ? "" : `:${encodeURIComponent(password)}`;
  return uri.replace(URI, (_, scheme, login: string | undefined, hosts, database, query) => {
    const name = user === null ? (login ?? "").replace(/(:.*)?@$/, "") : encodeURIComponent(user);
    return `${scheme}${name}${secret}@${hosts}${database}?${query}`;
  });
}

async function connect(uri: string, slot: string, kind: Kind, ClientClass: typeof Client): Promise<Client> {
  // `pg` puts `replication` into the startup packet, although its type declarations lack it.
  const config: ClientConfig & { replication?: string } = {
    connectionString: uri,
    application_name: slot,
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
    stream: () => new ResolvingSocket(),
    keepAlive: true,
    keepAliveInitialDelayMillis: KEEPALIVE_IDLE_MS,
    types: { getTypeParser: () => asText },
    ...(kind === "walsender" ? { replication: "database" } : {}),
  };
  const client = new ClientClass(config);
  try {
    return await logIn(client, uri);
  } catch (error) {
    if (!hasCode(error, WRONG_PASSWORD) || typeof client.password !== "string") throw error;
    // The role may still have a verifier that version 0.5.0 or older computed.
    const password = legacyPassword(client.password);
    if (password === "" || password === normalizePassword(client.password)) throw error;
    return logIn(Object.assign(new ClientClass(config), { password }), uri);
  }
}

async function logIn(client: Client, uri: string): Promise<Client> {
  setDatabaseFromUri(client, uri);
  client.on("error", () => undefined);
  try {
    await hostResolver.prepare(client.host);
    await client.connect();
    await requireResponse(client, client.query(DISABLE_TRANSACTION_TIMEOUT));
    requireLiveServer(client);
    return client;
  } catch (error) {
    destroyClient(client);
    // The error from `pg` describes a SCRAM protocol step instead of the cause.
    if (error instanceof Error && /client password must be a/.test(error.message))
      throw Object.assign(new Error("PostgreSQL requires a password, but none was supplied"), { code: WRONG_PASSWORD });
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
