/**
 * Reads and writes libpq's connection strings, in both forms. No error repeats a value, since a misplaced quote or
 * separator makes the password part of any of them.
 * https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING
 */

import { Failure } from "../../core/failure.js";
import { formatHostPort } from "../../platform/host_port.js";

/**
 * Detects a failed host while a connection is being established; afterwards the walreceiver's own timeout applies.
 * `tcp_user_timeout` is in milliseconds, the other durations in seconds.
 * https://www.postgresql.org/docs/current/libpq-connect.html
 */
export const TCP_KEEPALIVES = {
  keepalives_idle: "5",
  keepalives_interval: "2",
  keepalives_count: "3",
  tcp_user_timeout: "10000",
};

/** The parameters of libpq 15 to 19. */
const KEYWORDS = [
  ...(["host", "hostaddr", "port", "dbname", "user", "service", "target_session_attrs", "load_balance_hosts"] as const),
  ...(["options", "application_name", "fallback_application_name", "client_encoding", "replication"] as const),
  ...(["connect_timeout", "tcp_user_timeout", "min_protocol_version", "max_protocol_version"] as const),
  ...(["keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count"] as const),
  ...(["password", "passfile", "require_auth", "channel_binding", "requirepeer"] as const),
  ...(["sslmode", "sslnegotiation", "sslcompression", "sslsni", "sslrootcert", "sslcrl", "sslcrldir"] as const),
  ...(["sslcert", "sslkey", "sslpassword", "sslcertmode", "sslkeylogfile"] as const),
  ...(["ssl_min_protocol_version", "ssl_max_protocol_version", "scram_client_key", "scram_server_key"] as const),
  ...(["gssencmode", "krbsrvname", "gsslib", "gssdelegation"] as const),
  ...(["oauth_issuer", "oauth_client_id", "oauth_client_secret", "oauth_scope", "oauth_ca_file"] as const),
];

export type Keyword = (typeof KEYWORDS)[number];
/** `host`, `hostaddr` and `port` are comma-separated lists. */
export type Conninfo = { readonly [K in Keyword]?: string };

export function isKeyword(name: string): name is Keyword {
  return (KEYWORDS as readonly string[]).includes(name);
}

export const INVALID_CONNINFO = "invalid_conninfo";

export const QUOTING_HINT =
  "percent-encode special characters in a URI, and put single quotes around a keyword's value that contains spaces";

/** Whether the text is meant as a connection string, rather than as a path or a name. It may still be malformed. */
export function isConninfo(text: string): boolean {
  return /^\s*(\w+\s*=|[\w+:]+:\/\/)/.test(text);
}

/**
 * `libpq` accepts exactly what libpq does. `lenient` also accepts the URIs of node-postgres, which Quorate's commands
 * have always taken: an unencoded `@`, `=` or `%`, and the parameters in `fromNodePostgres`.
 */
export type Syntax = "libpq" | "lenient";
type Pair = readonly [name: string, value: string];

const SCHEME = /^postgres(?:ql)?:\/\//;

export const isUri = (text: string): boolean => SCHEME.test(text);

/** Returns the parameters that the text specifies, without defaults. @throws Failure `invalid_conninfo` */
export function parseConninfo(text: string, syntax: Syntax = "libpq"): Conninfo {
  const written = isUri(text) ? uriPairs(text.replace(SCHEME, ""), syntax) : keywordPairs(text);
  const pairs = isUri(text) && syntax === "lenient" ? fromNodePostgres(written) : written;
  const parameters: { [K in Keyword]?: string } = {};
  for (const [i, [name, value]] of pairs.entries()) {
    if (name === "requiressl") parameters.sslmode = value.startsWith("1") ? "require" : "prefer";
    else if (isUri(text) && name === "ssl" && value === "true") parameters.sslmode = "require";
    else if (isKeyword(name)) parameters[name] = value;
    else {
      // The rest of a password with an unquoted space, or an unencoded & or ?, looks like a parameter.
      const mayBeSecret = /password|secret|_key$/.test(pairs[i - 1]?.[0] ?? "") || (isUri(text) && /\?.*@/s.test(text));
      throw mayBeSecret || !/^\w+$/.test(name)
        ? new Failure(INVALID_CONNINFO, "unknown connection parameter", {
            hint: `check the names of the parameters, ${QUOTING_HINT}`,
          })
        : new Failure(INVALID_CONNINFO, `unknown connection parameter "${name}"`, {
            hint: "remove it, or correct its name",
          });
    }
  }
  return parameters;
}

/** As in the C locale. */
const SPACE = String.raw` \t\n\v\f\r`;
const PAIR = String.raw`[${SPACE}]*([^=${SPACE}]*)[${SPACE}]*=[${SPACE}]*(?![${SPACE}])(?:'((?:[^'\\]|\\.)*)'|(?!')((?:[^\\${SPACE}]|\\.?)*))`;

function pairOf([, name = "", quoted, unquoted = ""]: RegExpMatchArray): Pair {
  return [name, (quoted ?? unquoted).replace(/\\(.?)/gs, "$1")];
}

function keywordPairs(text: string): readonly Pair[] {
  const pair = new RegExp(PAIR, "gsy");
  if (new RegExp(`[^${SPACE}]`).test(text.replace(pair, "")))
    throw new Failure(
      INVALID_CONNINFO,
      "malformed connection string: expected postgresql://USER@HOST:PORT/DATABASE, or KEYWORD=VALUE pairs",
      { hint: QUOTING_HINT },
    );
  return [...text.matchAll(pair)].map(pairOf);
}

/**
 * Returns one value of `pg_stat_wal_receiver.conninfo`, or null. PostgreSQL does not quote the values in that column, so
 * whatever is not a pair is skipped.
 */
export function conninfoValue(text: string, key: Keyword): string | null {
  return [...text.matchAll(new RegExp(PAIR, "gs"))].map(pairOf).find(([name]) => name === key)?.[1] ?? null;
}

const USER_INFO: Readonly<Record<Syntax, RegExp>> = {
  libpq: /^([^/@]*)@/,
  // libpq takes the host of `host?user=name@domain` for part of the user name.
  lenient: new RegExp(String.raw`^((?:(?!\?(?:${KEYWORDS.join("|")})=)[^/@])*(?:@[^/?@]*)*)@`),
};
const HOST_PORT = /^(?:\[([^\]]+)\]|(?!\[)([^:/?,]*))(?::([^/?,]*))?(?=[/?,]|$)/;

/** @param text what follows the scheme. */
function uriPairs(text: string, syntax: Syntax): readonly Pair[] {
  const [login = "", userInfo = ""] = USER_INFO[syntax].exec(text) ?? [];
  const [user = "", ...password] = userInfo.split(":");
  const [hosts, ports]: [string[], string[]] = [[], []];
  let rest = `,${text.slice(login.length)}`;
  while (rest.startsWith(",")) {
    const [all, ipv6, host = ipv6 ?? "", port = ""] = HOST_PORT.exec(rest.slice(1)) ?? [];
    if (all === undefined)
      throw new Failure(INVALID_CONNINFO, "malformed IPv6 address in the URI", { hint: "write it as [fd00::1]:5432" });
    hosts.push(host);
    ports.push(port);
    rest = rest.slice(1 + all.length);
  }
  const [path = "", ...query] = rest.split("?");
  const parts = { user, password: password.join(":"), host: hosts.join(), port: ports.join(), dbname: path.slice(1) };
  const encoded = [...Object.entries(parts).filter(([, part]) => part !== ""), ...queryPairs(query.join("?"), syntax)];
  return encoded.map(([name, value]) => [decode(name, syntax), decode(value, syntax)]);
}

function queryPairs(query: string, syntax: Syntax): readonly Pair[] {
  const items = query.split("&").filter((item, i, all) => item !== "" || (syntax === "libpq" && i < all.length - 1));
  return items.map((item) => {
    const [name = "", ...value] = item.split("=");
    if (value.length === 0 || (value.length > 1 && syntax === "libpq"))
      throw new Failure(INVALID_CONNINFO, "malformed query parameter in the URI: expected NAME=VALUE", {
        hint: QUOTING_HINT,
      });
    return [name, value.join("=")];
  });
}

function decode(text: string, syntax: Syntax): string {
  const invalid = () =>
    new Failure(INVALID_CONNINFO, "invalid percent-encoding in the URI", { hint: "write % as %25, and encode UTF-8" });
  if (text.includes("%00")) throw invalid();
  try {
    return decodeURIComponent(syntax === "lenient" ? text.replace(/%(?![\da-f]{2})/gi, "%25") : text);
  } catch {
    throw invalid();
  }
}

const NODE_SSL_MODES = new Map([
  ["true", "require"],
  ["1", "require"],
  ["no-verify", "require"],
  ["0", "disable"],
  ["false", "disable"],
]);
const NODE_SETTINGS = ["statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout"];

/** Translates the parameters that only node-postgres has. */
function fromNodePostgres(pairs: readonly Pair[]): readonly Pair[] {
  const isSetting = ([name, value]: Pair) => NODE_SETTINGS.includes(name) && /^\d+$/.test(value);
  const settings = pairs.filter(isSetting).map(([name, value]) => `-c ${name}=${value}`);
  const translated = pairs.flatMap(([name, value]): Pair[] => {
    if (name === "uselibpqcompat" || isSetting([name, value])) return [];
    if (name === "sslmode" && value === "no-verify") return [[name, "require"]];
    // `URLSearchParams` writes a space as +.
    if (name === "options" && value.startsWith("-c+")) return [[name, value.replaceAll("+", " ")]];
    const mode = name === "ssl" ? NODE_SSL_MODES.get(value) : undefined;
    if (mode === undefined) return [[name, value]];
    // Unlike in libpq, a later `ssl` never weakens `sslmode`.
    return pairs.some(([other, given]) => other === "sslmode" && /^(require|verify)/.test(given))
      ? []
      : [["sslmode", mode]];
  });
  if (settings.length === 0) return translated;
  return [
    ...translated,
    ["options", joinOptions(translated.findLast(([name]) => name === "options")?.[1], ...settings)],
  ];
}

/** Joins values of `options`. A later setting overrides an earlier one. */
export function joinOptions(...options: readonly (string | undefined)[]): string {
  return options.filter(Boolean).join(" ");
}

/** Returns the parameters of each listed server, without empty `host`, `hostaddr` and `port`. @throws Failure `invalid_conninfo` */
export function splitServers({ host, hostaddr, port, ...common }: Conninfo): readonly Conninfo[] {
  const [hosts = [], addresses = [], ports = []] = [host, hostaddr, port].map((list) => (list ? list.split(",") : []));
  const count = addresses.length || hosts.length || 1;
  if (hosts.length > 0 && hosts.length !== count)
    throw new Failure(INVALID_CONNINFO, `could not match ${hosts.length} host names to ${count} hostaddr values`);
  if (ports.length > 1 && ports.length !== count)
    throw new Failure(INVALID_CONNINFO, `could not match ${ports.length} port numbers to ${count} hosts`);
  return Array.from({ length: count }, (_, i) => {
    const own = { host: hosts[i], hostaddr: addresses[i], port: ports[ports.length > 1 ? i : 0] };
    return { ...Object.fromEntries(Object.entries(own).filter(([, value]) => value)), ...common };
  });
}

/** The inverse of `splitServers`. */
export function joinServers(servers: readonly Conninfo[]): Conninfo {
  const lists = (["host", "hostaddr", "port"] as const)
    .filter((key) => servers.some((server) => server[key] !== undefined))
    .map((key) => [key, servers.map((server) => server[key] ?? "").join()]);
  return { ...servers[0], ...Object.fromEntries(lists) };
}

/** Formats the address of one server for a message. */
export function serverName({ host = "localhost", hostaddr = host, port }: Conninfo): string {
  return formatHostPort(hostaddr, port);
}

export function without(parameters: Conninfo, ...keys: readonly Keyword[]): Conninfo {
  return Object.fromEntries(Object.entries(parameters).filter(([key]) => !keys.includes(key as Keyword)));
}

/** Builds a libpq connection string. All values are quoted, since a password may contain any character. */
export function conninfo(settings: Readonly<Record<string, string>>): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key}='${value.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`)
    .join(" ");
}

/** Builds a URI. An empty value is written as a query parameter, because libpq ignores it elsewhere. */
export function conninfoUri(parameters: Conninfo): string {
  const { user = "", password = "", host = "", dbname = "" } = parameters;
  const encode = encodeURIComponent;
  const address = (server: Conninfo) => {
    const name = encode(server.host ?? "").replaceAll("%3A", ":");
    return formatHostPort(name, server.port && encode(server.port));
  };
  const hosts = host === "" ? "" : splitServers(parameters).map(address).join();
  const login = encode(user) + (password === "" ? "" : `:${encode(password)}`);
  const isWritten = ([key, value]: Pair) =>
    value !== "" && (["user", "password", "host", "dbname"].includes(key) || (key === "port" && host !== ""));
  const query = Object.entries(parameters)
    .filter((pair) => !isWritten(pair))
    .map(([key, value]) => `${key}=${encode(value)}`)
    .join("&");
  return `postgresql://${login && `${login}@`}${hosts}/${encode(dbname)}${query && `?${query}`}`;
}
