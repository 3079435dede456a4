/** The connection settings with which each driver follows a failover. `npm run bench:drivers` runs this exact text. */
import { DETECT_DEFAULT_MS } from "../../config/derive.js";
import { formatHostPort } from "../../platform/host_port.js";
import { CommandFailed, EXIT } from "../errors.js";
import type { Verification } from "./server_verification.js";

export const DRIVERS = ["libpq", "psycopg", "asyncpg", "jdbc", "pgx", "rails", "node-postgres"] as const;
export type Driver = (typeof DRIVERS)[number];

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Destination {
  /** With `direct`, the addresses are the nodes. Otherwise there is one. */
  readonly route: "direct" | "proxy" | "pgbouncer";
  readonly addresses: readonly Address[];
  readonly user: string;
  readonly database: string;
  readonly preferStandby: boolean;
  /** The address is a Kubernetes Service. Unlike a local proxy or a virtual IP, its pod can vanish without a reset. */
  readonly isService?: boolean;
  readonly detectMs?: number;
  /** Without it, the driver keeps its own default, with which none verifies the server. */
  readonly tls?: Verification | null;
}

/** `tcp_retries2` counts retransmissions that start after this time and double. */
const FIRST_RETRANSMISSION_MS = 200;

/** The timeouts grow with the failure detection timeout. They never shrink, because TCP's timers are too coarse. */
function timeouts({ detectMs = DETECT_DEFAULT_MS, route }: Destination) {
  const scaled = (seconds: number) => (seconds * Math.max(detectMs, DETECT_DEFAULT_MS)) / DETECT_DEFAULT_MS;
  // A client that waits for a reply sends nothing else. The server's kernel answers, however long the query runs.
  // The interval grows rather than the count, which Linux limits to 127.
  const keepaliveS = Math.floor(scaled(1));
  const deadHostMs = scaled(3000);
  // PgBouncer holds its clients during a switchover, for at most the switchover's deadline.
  const heldS = Math.ceil(scaled(30));
  return {
    keepaliveS,
    /** A virtual IP's next host resets the connection at the first probe, so the count can tolerate packet loss. */
    keepaliveCount: Math.ceil(scaled(10) / keepaliveS),
    /**
     * PgBouncer does not read from a client that it holds, so a large statement stays unsent. This outlasts a failover and
     * a major upgrade. The longest possible hold would also be the wait for a pooler that has died.
     */
    userTimeoutMs: route === "pgbouncer" ? 3 * deadHostMs : deadHostMs,
    /** The time to give up a dead host, as a number of keepalive probes and of retransmissions. */
    probes: Math.ceil(scaled(3) / keepaliveS),
    retransmissions: Math.round(Math.log2(deadHostMs / FIRST_RETRANSMISSION_MS + 1)) - 1,
    dialS: Math.ceil(scaled(1)),
    /** Each new direct connection waits this long for a dead host. 2 s is the minimum of libpq before version 17. */
    hostS: Math.ceil(scaled(2)),
    connectS: Math.ceil(scaled(5)),
    heldS,
  };
}

type Parameters = Readonly<Record<string, string | number | boolean>>;
/** `false` omits a line. */
export type Lines = readonly (string | false)[];

const RENDERERS: Readonly<Record<Driver, (to: Destination) => Lines>> = {
  libpq: (to) => [uri(to, libpqParameters(to))],
  psycopg,
  asyncpg,
  jdbc,
  pgx,
  rails,
  "node-postgres": nodePostgres,
};

export function driverSettings(driver: Driver, to: Destination): string {
  return RENDERERS[driver](to)
    .filter((line) => line !== false)
    .join("\n");
}

/**
 * What a connection string alone can set, for each driver that reads timeouts from one. The others take them only in
 * code, and send an unknown parameter to the server.
 */
export function uriParameters(to: Destination): Readonly<Record<"libpq" | "jdbc" | "pgx", Parameters>> {
  return { libpq: libpqParameters(to), jdbc: jdbcParameters(to), pgx: pgxParameters(to) };
}

const isDirect = ({ route }: Destination) => route === "direct";
/** PgBouncer's transaction mode supports named prepared statements by default only since 1.24. */
export const isPooled = ({ route }: Destination) => route === "pgbouncer";
/**
 * Keepalives pause while sent data is unacknowledged, so only TCP_USER_TIMEOUT ends a statement that was sent to a dead
 * host. Linux also applies it to a live server that does not read, as in a blocked COPY, so other routes go without it.
 */
const needsUserTimeout = (to: Destination) => isDirect(to) || to.isService === true;
const connectTimeout = (to: Destination) => timeouts(to)[isDirect(to) ? "hostS" : "connectS"];
export const quote = (text: string) => JSON.stringify(text);

/** After a reload or a switchover, HAProxy can briefly send a new session to a standby, where it would stay. */
const checksRole = (to: Destination) => isDirect(to) || (to.route === "proxy" && !to.preferStandby);

function sessionAttributes(to: Destination): Parameters {
  return checksRole(to) ? { target_session_attrs: to.preferStandby ? "prefer-standby" : "read-write" } : {};
}

/** libpq, asyncpg, JDBC and pgx have the same names. */
export function tlsParameters({ tls }: Pick<Destination, "tls">): Parameters {
  return tls == null ? {} : { sslmode: tls.mode, sslrootcert: tls.caFile };
}

/** The `ssl` option of a driver for Node.js. Without `host`, Node.js would compare an IP address with `localhost`. */
export function nodeTlsOption({ tls }: Destination, { host }: Address): string | false {
  if (tls == null) return false;
  const identity = tls.mode === "verify-full" ? `host: ${quote(host)}` : "checkServerIdentity: () => undefined";
  return `  ssl: { ca: process.getBuiltinModule("node:fs").readFileSync(${quote(tls.caFile)}, "utf8"), ${identity} },`;
}

/** A slash needs no escape there, and keeps a path readable. */
export function queryOf(parameters: Parameters): string[] {
  return Object.entries(parameters).map(
    ([name, value]) => `${name}=${encodeURIComponent(value).replaceAll("%2F", "/")}`,
  );
}

export function libpqParameters(to: Destination): Parameters {
  const { keepaliveS, keepaliveCount, userTimeoutMs, heldS } = timeouts(to);
  return {
    ...sessionAttributes(to),
    connect_timeout: isPooled(to) && needsUserTimeout(to) ? heldS : connectTimeout(to),
    keepalives_idle: keepaliveS,
    keepalives_interval: keepaliveS,
    keepalives_count: keepaliveCount,
    ...(needsUserTimeout(to) && { tcp_user_timeout: userTimeoutMs }),
    ...tlsParameters(to),
  };
}

function location({ addresses, database }: Destination, parameters: Parameters): string {
  const hosts = addresses.map(({ host, port }) => formatHostPort(host, port));
  const query = queryOf(parameters);
  return `${hosts.join(",")}/${encodeURIComponent(database)}${query.length > 0 ? "?" : ""}${query.join("&")}`;
}

function uri(to: Destination, parameters: Parameters): string {
  return `postgresql://${encodeURIComponent(to.user)}@${location(to, parameters)}`;
}

/** For drivers that have no parameters for these. */
function socketOptions(to: Destination): readonly (readonly [level: string, name: string, value: number])[] {
  const { keepaliveS, keepaliveCount, userTimeoutMs } = timeouts(to);
  return [
    ["SOL_SOCKET", "SO_KEEPALIVE", 1],
    ["IPPROTO_TCP", "TCP_KEEPIDLE", keepaliveS],
    ["IPPROTO_TCP", "TCP_KEEPINTVL", keepaliveS],
    ["IPPROTO_TCP", "TCP_KEEPCNT", keepaliveCount],
    ...(needsUserTimeout(to) ? [["IPPROTO_TCP", "TCP_USER_TIMEOUT", userTimeoutMs] as const] : []),
  ];
}

const needsStandby = (to: Destination) => to.preferStandby && isDirect(to);

export function psycopgParameters(to: Destination): Parameters {
  return { ...libpqParameters(to), ...(needsStandby(to) && { target_session_attrs: "standby" }) };
}

function psycopg(to: Destination): Lines {
  return [
    "# Use psycopg.connect(CONNINFO, **KWARGS) or ConnectionPool(CONNINFO, kwargs=KWARGS).",
    needsStandby(to) && "# This never selects the primary. With prefer-standby, psycopg 3.2 would take the first host.",
    `CONNINFO = ${quote(uri(to, psycopgParameters(to)))}`,
    `KWARGS = {${isPooled(to) ? '"prepare_threshold": None' : ""}}`,
  ];
}

/** asyncpg has one timeout for all hosts, which a dead first host uses up. */
function asyncpg(to: Destination): Lines {
  const kinds = to.preferStandby && isDirect(to) ? ["standby", "any"] : ["read-write"];
  const uris = kinds.flatMap((kind) =>
    to.addresses.map((address) =>
      uri(
        { ...to, addresses: [address] },
        { ...(checksRole(to) && { target_session_attrs: kind }), ...tlsParameters(to) },
      ),
    ),
  );
  const options = `timeout=${connectTimeout(to)}${isPooled(to) ? ", statement_cache_size=0" : ""}`;
  return [
    "# For Linux. Use connect() or asyncpg.create_pool(connect=connect).",
    "import asyncio",
    "import socket",
    "import asyncpg",
    "",
    "# A pool loses the slot of a connection that the server terminates between two statements.",
    "def release_when_closed(connection):",
    "    if connection.is_closed():",
    "        connection.terminate()",
    "    else:",
    "        asyncio.get_running_loop().call_later(1, release_when_closed, connection)",
    "",
    "async def connect(_dsn=None, **kwargs):",
    "    errors = []",
    "    for dsn in [",
    ...uris.map((each) => `        ${quote(each)},`),
    "    ]:",
    "        try:",
    `            connection = await asyncpg.connect(dsn, ${options}, **kwargs)`,
    "        except (OSError, asyncio.TimeoutError, asyncpg.PostgresError, asyncpg.TargetServerAttributeNotMatched) as error:",
    "            errors.append(error)",
    "            continue",
    '        tcp = connection._transport.get_extra_info("socket")',
    ...socketOptions(to).map(
      ([level, name, value]) => `        tcp.setsockopt(socket.${level}, socket.${name}, ${value})`,
    ),
    "        release_when_closed(connection)",
    "        return connection",
    "    raise ConnectionError(errors)",
  ];
}

/** `socketTimeout` would also end long queries. */
function jdbcParameters(to: Destination): Parameters {
  return {
    user: to.user,
    ...(checksRole(to) && {
      targetServerType: to.preferStandby ? "preferSecondary" : "primary",
      hostRecheckSeconds: 0,
    }),
    connectTimeout: timeouts(to)[needsUserTimeout(to) ? "dialS" : "connectS"],
    tcpKeepAlive: true,
    ...(isPooled(to) && { prepareThreshold: 0 }),
    ...tlsParameters(to),
  };
}

function jdbc(to: Destination): Lines {
  const { keepaliveS, probes, retransmissions } = timeouts(to);
  return [
    "# HikariCP properties. The driver cannot set TCP timers, so it also needs these for its whole host or container:",
    `#   sysctl net.ipv4.tcp_keepalive_time=${keepaliveS}`,
    `#   sysctl net.ipv4.tcp_keepalive_intvl=${keepaliveS}`,
    needsUserTimeout(to) && `#   sysctl net.ipv4.tcp_keepalive_probes=${probes}`,
    needsUserTimeout(to) && `#   sysctl net.ipv4.tcp_retries2=${retransmissions}`,
    !needsUserTimeout(to) && "# They are not needed if the proxy runs on the application's host.",
    `jdbcUrl=jdbc:postgresql://${location(to, jdbcParameters(to))}`,
    `validationTimeout=${timeouts(to).dialS * 1000}`,
  ];
}

/**
 * pgx dials a dead host twice, with and without TLS, and early versions apply `connect_timeout` to all hosts together.
 */
const pgxParameters = (to: Destination) => ({
  ...sessionAttributes(to),
  connect_timeout: timeouts(to).connectS,
  ...tlsParameters(to),
});

function pgx(to: Destination): Lines {
  const dialS = timeouts(to)[needsUserTimeout(to) ? "dialS" : "connectS"];
  const unprepared = { prefer_simple_protocol: true, default_query_exec_mode: "exec" };
  const parameters = { ...pgxParameters(to), ...(isPooled(to) && unprepared) };
  return [
    "// For Linux. Imports net, syscall, time, golang.org/x/sys/unix and pgxpool.",
    "func poolConfig() (*pgxpool.Config, error) {",
    `\tconfig, err := pgxpool.ParseConfig(${quote(uri(to, parameters))})`,
    "\tif err != nil {",
    "\t\treturn nil, err",
    "\t}",
    isPooled(to) && "\t// pgx 4 and 5 each read one of these, and would send the other to the server.",
    ...Object.keys(unprepared).map((key) => isPooled(to) && `\tdelete(config.ConnConfig.RuntimeParams, "${key}")`),
    `\tdialer := net.Dialer{Timeout: ${dialS === 1 ? "" : `${dialS} * `}time.Second, KeepAlive: -1}`,
    "\tdialer.Control = func(_, _ string, conn syscall.RawConn) error {",
    "\t\treturn conn.Control(func(fd uintptr) {",
    ...socketOptions(to).map(
      ([level, name, value]) => `\t\t\tunix.SetsockoptInt(int(fd), unix.${level}, unix.${name}, ${value})`,
    ),
    "\t\t})",
    "\t}",
    "\tconfig.ConnConfig.DialFunc = dialer.DialContext",
    "\treturn config, nil",
    "}",
  ];
}

/** The pg gem may give up at `connect_timeout` instead of trying the next host, so `tcp_user_timeout` must be first. */
function rails(to: Destination): Lines {
  const parameters = {
    adapter: "postgresql",
    host: quote(to.addresses.map(({ host }) => host).join(",")),
    port: quote(to.addresses.map(({ port }) => port).join(",")),
    database: quote(to.database),
    username: quote(to.user),
    ...libpqParameters(to),
    ...(to.tls != null && { sslrootcert: quote(to.tls.caFile) }),
    ...(isDirect(to) && { connect_timeout: timeouts(to).connectS }),
    ...(isPooled(to) && { prepared_statements: false, advisory_locks: false }),
  };
  return [
    "# config/database.yml",
    "production:",
    ...Object.entries(parameters).map(([name, value]) => `  ${name}: ${value}`),
  ];
}

export function requireProxy(to: Destination, reason: string): Address {
  const [address] = to.addresses;
  if (!isDirect(to) && address !== undefined) return address;
  throw new CommandFailed(EXIT.usage, "driver_needs_proxy", reason, {
    hint: "connect through PgBouncer or HAProxy, and specify its address with --pgbouncer or --proxy",
  });
}

function nodePostgres(to: Destination): Lines {
  const address = requireProxy(to, "node-postgres accepts only one host");
  const { connectS, keepaliveS } = timeouts(to);
  return [
    "const pool = new pg.Pool({",
    `  host: ${quote(address.host)},`,
    `  port: ${address.port},`,
    `  database: ${quote(to.database)},`,
    `  user: ${quote(to.user)},`,
    nodeTlsOption(to, address),
    `  connectionTimeoutMillis: ${connectS * 1000},`,
    "  keepAlive: true,",
    `  keepAliveInitialDelayMillis: ${keepaliveS * 1000},`,
    "});",
    "// Without both listeners, a broken connection terminates the process.",
    'pool.on("error", console.error);',
    'pool.on("connect", (client) => client.on("error", console.error));',
  ];
}
