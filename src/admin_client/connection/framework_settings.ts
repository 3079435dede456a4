/** The settings of `driver_settings.ts` in the form that each framework takes. */

import { CommandFailed, EXIT } from "../errors.js";
import {
  type Destination,
  DRIVERS,
  type Driver,
  driverSettings,
  isPooled,
  type Lines,
  libpqParameters,
  nodeTlsOption,
  psycopgParameters,
  quote,
  requireProxy,
} from "./driver_settings.js";

const withNodePostgres = (usage: string) => (to: Destination) => [driverSettings("node-postgres", to), `// ${usage}`];

const RENDERERS = {
  django,
  sqlalchemy,
  pdo,
  prisma: withNodePostgres("Use new PrismaClient({ adapter: new PrismaPg(pool) }), with @prisma/adapter-pg."),
  knex: withNodePostgres('Knex has its own pool: pass the options above as knex({ client: "pg", connection }).'),
  typeorm: withNodePostgres(
    'TypeORM has its own pool: pass the options above as new DataSource({ type: "postgres", extra }).',
  ),
  "pg-boss": withNodePostgres(
    'pg-boss has its own pool: pass the options above to new PgBoss(), and listen for "error".',
  ),
  "graphile-worker": graphileWorker,
  "postgres.js": postgresJs,
} satisfies Record<string, (to: Destination) => Lines>;

type Framework = keyof typeof RENDERERS;
export type ClientName = Driver | Framework;
export const CLIENT_NAMES: readonly ClientName[] = [...DRIVERS, ...(Object.keys(RENDERERS) as Framework[])];

const isFramework = (name: ClientName): name is Framework => Object.hasOwn(RENDERERS, name);

export function clientSettings(name: ClientName, to: Destination): string {
  if (!isFramework(name)) return driverSettings(name, to);
  const lines: Lines = RENDERERS[name](to);
  return lines.filter((line) => line !== false).join("\n");
}

function graphileWorker(to: Destination): Lines {
  if (!isPooled(to)) return withNodePostgres("Use run({ pgPool: pool, taskList }).")(to);
  throw new CommandFailed(
    EXIT.usage,
    "driver_needs_session",
    "Graphile Worker uses LISTEN, which PgBouncer's transaction mode does not support",
    { hint: "connect through HAProxy, and specify its address with --proxy" },
  );
}

/** None of these frameworks accepts a URI with several hosts. */
function libpqKeywords({ addresses, database, user }: Destination) {
  const list = (key: "host" | "port") => addresses.map((address) => address[key]).join(",");
  return { host: list("host"), port: list("port"), dbname: database, user };
}

function psycopgArguments(to: Destination, indent: string, keywords = {}): Lines {
  const entries = Object.entries({ ...keywords, ...psycopgParameters(to) });
  return [
    ...entries.map(([name, value]) => `${indent}${quote(name)}: ${JSON.stringify(value)},`),
    isPooled(to) && `${indent}"prepare_threshold": None,`,
  ];
}

function django(to: Destination): Lines {
  const { host, port, dbname, user } = libpqKeywords(to);
  const fields = { ENGINE: "django.db.backends.postgresql", HOST: host, PORT: port, NAME: dbname, USER: user };
  return [
    "# For psycopg 3. Call connection.close() after OperationalError or InterfaceError.",
    'DATABASES = {"default": {',
    ...Object.entries(fields).map(([name, value]) => `    ${quote(name)}: ${quote(value)},`),
    isPooled(to) && '    "DISABLE_SERVER_SIDE_CURSORS": True,',
    '    "OPTIONS": {',
    ...psycopgArguments(to, "        "),
    "    },",
    "}}",
  ];
}

function sqlalchemy(to: Destination): Lines {
  return [
    'engine = sqlalchemy.create_engine("postgresql+psycopg://", pool_pre_ping=True, connect_args={',
    ...psycopgArguments(to, "    ", libpqKeywords(to)),
    "})",
  ];
}

/** libpq and PHP escape in the same way. */
const singleQuoted = (text: string) => `'${text.replace(/['\\]/g, "\\$&")}'`;

/** PDO overrides `connect_timeout` with its own attribute, and replaces each semicolon of the DSN with a space. */
function pdo(to: Destination): Lines {
  if (`${to.database}${to.tls?.caFile}`.includes(";"))
    throw new CommandFailed(
      EXIT.usage,
      "invalid_argument",
      "PDO does not support a semicolon in a database name or path.",
    );
  const { connect_timeout, ...parameters } = libpqParameters(to);
  const { user, ...keywords } = libpqKeywords(to);
  const pairs = Object.entries({ ...keywords, ...parameters }).map(
    ([name, value]) => `${name}=${/^[\w.,:-]+$/.test(value) ? value : singleQuoted(value)}`,
  );
  return [
    `$pdo = new PDO(${singleQuoted(`pgsql:${pairs.join(";")}`)}, ${singleQuoted(user)}, null, [`,
    `    PDO::ATTR_TIMEOUT => ${connect_timeout},`,
    isPooled(to) && "    PDO::ATTR_EMULATE_PREPARES => true,",
    "]);",
  ];
}

function postgresJs(to: Destination): Lines {
  const { host, port } = requireProxy(to, "postgres.js hangs for about 15 minutes after a host crash without a proxy");
  // It has no tcp_user_timeout, on which the longer connect_timeout for a Service relies.
  const { connect_timeout, keepalives_idle, target_session_attrs } = libpqParameters({ ...to, isService: false });
  return [
    "const sql = postgres({",
    // A host that is not in an array is split at its first colon.
    host.includes(":") ? `  host: [${quote(host)}],` : `  host: ${quote(host)},`,
    host.includes(":") ? `  port: [${port}],` : `  port: ${port},`,
    `  database: ${quote(to.database)},`,
    `  user: ${quote(to.user)},`,
    nodeTlsOption(to, { host, port }),
    `  connect_timeout: ${connect_timeout},`,
    `  keep_alive: ${keepalives_idle},`,
    target_session_attrs !== undefined && `  target_session_attrs: "${target_session_attrs}",`,
    isPooled(to) && "  prepare: false,",
    "});",
  ];
}
