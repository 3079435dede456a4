/** Connections of a feed to one node. */
import { Client, type ClientConfig } from "pg";
import { nameDatabase } from "../postgres/session/database_of_uri.js";
import { ScramClient } from "../postgres/session/scram_client.js";
import type { Address, Login } from "./login.js";

const CONNECT_MS = 5_000;
/** As Postgres calls it. */
export const WRONG_PASSWORD = "28P01";
/** No line of pg_hba.conf for the role, a wrong password or no such role, no right to connect or to replicate. */
const NOT_LET_IN = ["28000", WRONG_PASSWORD, "42501"];

/**
 * They travel in the startup packet, where they beat ALTER ROLE and ALTER DATABASE. The first line makes every value come as
 * pg_dump writes it, whatever the server's habits are.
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
  // The commits of this session prove what is durable. Only a warning says that the wait for a quorum was cancelled.
  ...["synchronous_commit=on", "client_min_messages=warning", "default_transaction_read_only=off"],
  // While it skips changes, a walsender answers after half of this time.
  "wal_sender_timeout=30s",
  ...["statement_timeout=0", "lock_timeout=0", "idle_session_timeout=0", "idle_in_transaction_session_timeout=0"],
];

/**
 * A snapshot that a walsender has exported keeps a transaction open, for as long as the first copy takes. Versions before 17 do
 * not know the setting, and would refuse the connection.
 */
const NO_END_OF_TRANSACTIONS = `
  select pg_catalog.set_config(name, '0', false) from pg_catalog.pg_settings
   where name operator(pg_catalog.=) 'transaction_timeout'`;

const URI = /^(postgres(?:ql)?:\/\/)([^@/?]*@)?([^/?]*)([^?]*)(?:\?(.*))?$/;

/** One address for each host of a connection string. @throws TypeError if it is none. */
export function addressesOf(uri: string, settings: readonly string[] = SETTINGS): readonly string[] {
  const [, scheme, login = "", hosts = "", database = "", query = ""] = URI.exec(uri) ?? [];
  if (scheme === undefined) throw new TypeError("the address is not of the form postgresql://role@host:5432/database");
  const parameters = new URLSearchParams(query);
  parameters.delete("target_session_attrs");
  const options = [parameters.get("options") ?? "", ...settings.map((setting) => `-c ${setting}`)];
  parameters.set("options", options.join(" ").trim());
  // `URLSearchParams` writes a space as +, which only forms read as one.
  const more = parameters.toString().replaceAll("+", "%20");
  return hosts.split(",").map((host) => `${scheme}${login}${host}${database}?${more}`);
}

/** The same place, another database. */
export function intoDatabase(uri: string, database: string): string {
  return uri.replace(URI, (_, scheme, login: string | undefined, hosts, __, query: string | undefined) => {
    const more = query === undefined ? "" : `?${query}`;
    return `${scheme}${login ?? ""}${hosts}/${encodeURIComponent(database)}${more}`;
  });
}

/** The host and port of an address, for messages. */
export function placeOf(address: string): string {
  return URI.exec(address)?.[3] ?? "";
}

type Kind = "sql" | "walsender";

/** The caller ends it. A session that fails later rejects its queries. */
export async function connected({ uri, logins }: Address, slot: string, kind: Kind): Promise<Client> {
  const all = logins === null ? [] : await logins();
  for (const login of all) {
    try {
      return await connect(as(uri, login), slot, kind, login.password === null ? Client : ScramClient);
    } catch (error) {
      const mayNot = error instanceof Error && "code" in error && NOT_LET_IN.includes(String(error.code));
      if (!mayNot || login === all.at(-1)) throw error;
    }
  }
  return connect(uri, slot, kind, Client);
}

function as(uri: string, { user, password }: Login): string {
  const secret = password === null ? "" : `:${encodeURIComponent(password)}`;
  return uri.replace(URI, (_, scheme, login: string | undefined, hosts, database, query) => {
    const name = user === null ? (login ?? "").replace(/(:.*)?@$/, "") : encodeURIComponent(user);
    return `${scheme}${name}${secret}@${hosts}${database}?${query}`;
  });
}

async function connect(uri: string, slot: string, kind: Kind, Way: typeof Client): Promise<Client> {
  // `pg` puts `replication` into the startup packet, although its type declarations lack it.
  const config: ClientConfig & { replication?: string } = {
    connectionString: uri,
    application_name: slot,
    connectionTimeoutMillis: CONNECT_MS,
    keepAlive: true,
    types: { getTypeParser: () => asText },
    ...(kind === "walsender" ? { replication: "database" } : {}),
  };
  const client = new Way(config);
  nameDatabase(client, uri);
  client.on("error", () => undefined);
  try {
    await client.connect();
    await client.query(NO_END_OF_TRANSACTIONS);
    return client;
  } catch (error) {
    hangUp(client);
    // `pg` names a step of the protocol instead.
    if (error instanceof Error && /client password must be a/.test(error.message))
      throw Object.assign(new Error("Postgres asks for a password, and there is none"), { code: WRONG_PASSWORD });
    throw error;
  }
}

function asText(value: string): string {
  return value;
}

/** Does not wait for the server, which may be frozen. */
export function hangUp(client: Client): void {
  client.end().catch(() => undefined);
  client.connection.stream.destroy();
}

/** All values are text, or null. */
export async function firstRow<Row extends Record<string, string | null>>(
  client: Client,
  sql: string,
): Promise<Row | null> {
  const { rows } = await client.query<Row>(sql);
  return rows[0] ?? null;
}
