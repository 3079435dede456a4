/** Compares the databases and roles that a PgBouncer has in effect with what it needs to follow the leader. */

import { realpath } from "node:fs/promises";
import { errorMessage } from "../../../platform/errors.js";
import type { HostPort } from "../decide/node_view.js";
import { checkAuthDatabase } from "./auth_database.js";
import { type Console, type Row, readSettings } from "./console.js";
import {
  addressOf,
  type ConfiguredLine,
  type DatabaseLine,
  FALLBACK,
  optionOf,
  parseLines,
  readConfiguredDatabases,
} from "./database_lines.js";
import { errorFinding, type Finding, warningFinding } from "./finding.js";
import { hostsFileText, MARKER } from "./hosts_file.js";
import { findLookups, type Lookup } from "./login_probe.js";
import type { NodeAddress, NodeAddresses } from "./node_addresses.js";
import { notLoaded } from "./route_loader.js";
import { checkSettings, checkVersion } from "./settings.js";

export interface InspectOptions {
  readonly console: Console;
  /** PgBouncer's PID; null if unknown. */
  readonly pid: number | null;
  /** The agent's include file. */
  readonly file: string;
  readonly holdMs: number;
  /** The longest failure detection timeout of the clusters, if it is known. */
  readonly detectMs?: number | undefined;
  /** Null: the cluster's configuration is not available. */
  readonly nodes: readonly NodeAddress[] | null;
  /** Databases that are meant to stay at their address. */
  readonly pinned: readonly string[];
  readonly addresses: NodeAddresses;
}

export interface Inspection {
  readonly version: string;
  /** From SHOW CONFIG. */
  readonly config: ReadonlyMap<string, unknown>;
  readonly pid: number | null;
  readonly findings: readonly Finding[];
  readonly lookups: readonly Lookup[];
  /** The databases whose address the agent does not control. */
  readonly fixed: readonly (HostPort & { readonly name: string })[];
  /** False: PgBouncer does not use the include file as it was last written. */
  readonly isLoaded: boolean;
  /** Identifies the version of the include file that PgBouncer uses; null: it has no marker. */
  readonly stamp: string | null;
  /** False: a fallback line of the administrator takes effect. */
  readonly ownsFallback: boolean;
}

/** @throws if the console breaks. */
export async function inspect(options: InspectOptions): Promise<Inspection> {
  const { console, file, holdMs } = options;
  const { version, config } = await readSettings(console);
  const users = await console.query("SHOW USERS");
  const all = await console.query("SHOW DATABASES");
  const databases = all.filter(({ name }) => name !== "pgbouncer" && name !== MARKER);

  const written = writtenLines(file);
  const marker = written.find(({ name }) => name === MARKER);
  // There is no marker before the first start, or in the file of an agent that predates it.
  const isLoaded = marker === undefined || all.some(({ database }) => database === optionOf(marker, "dbname"));
  const { foreign, findings } = await readForeignLines(String(config.get("conffile") ?? ""), options);
  const routeOf = (name: unknown) => written.find((line) => line.name === name);
  const follows = (row: Row) => {
    const route = routeOf(row.name) ?? (foreign.has(FALLBACK) ? undefined : routeOf(FALLBACK));
    return !foreign.has(String(row.name)) && route !== undefined && sameAddress(addressOf(route), addressOfRow(row));
  };
  const following = databases.filter(follows);
  // A database of the fallback line leaves SHOW DATABASES when it has no connection, as after a refused login.
  const pools = await console.query("SHOW POOLS");
  const idle = pools.filter(({ database }) => !all.some(({ name }) => name === database));
  const used =
    following.length > 0 ? following.map(({ name }) => String(name)) : idle.map(({ database }) => String(database));

  // A line that was added since the last RELOAD takes effect with the next switchover.
  const fixed = new Map([...foreign].map(([name, line]) => [name, addressOf(line)]));
  const fallback = fixed.get(FALLBACK);
  for (const row of databases) {
    const isCovered =
      fixed.has(String(row.name)) || (fallback !== undefined && sameAddress(fallback, addressOfRow(row)));
    if (isLoaded && !follows(row) && !isCovered) fixed.set(String(row.name), addressOfRow(row));
  }
  const routing: Finding[] = [];
  for (const [name, address] of fixed) {
    const overrides = name !== FALLBACK && routeOf(name) !== undefined;
    if (!options.pinned.includes(name))
      routing.push(...(await checkFixedDatabase({ name, address, overrides, file: foreign.get(name)?.file }, options)));
  }
  const isUseless = written.length > 0 && written.every(({ name }) => name === MARKER || foreign.has(name));
  if (isUseless && routing.length === 0) {
    const what = `no database follows the leader: the line for * in ${foreign.get(FALLBACK)?.file} overrides the agent's`;
    routing.push(
      errorFinding(
        "no_database_follows",
        what,
        "remove that line, or list the cluster's databases in the file of --databases",
      ),
    );
  }

  const pooled = written.some((line) => ["transaction", "statement"].includes(optionOf(line, "pool_mode") ?? ""));
  return {
    version,
    config,
    pid: options.pid,
    lookups: findLookups(
      config,
      used,
      written.filter(({ name }) => !foreign.has(name)),
      pools.filter(({ database }) => database !== "pgbouncer").map(({ user }) => String(user)),
    ),
    fixed: [...fixed].map(([name, address]) => ({ name, ...address })),
    isLoaded,
    stamp: all.flatMap(({ name, database }) => (name === MARKER ? String(database) : []))[0] ?? null,
    ownsFallback: !foreign.has(FALLBACK),
    findings: [
      ...(isLoaded ? [] : [notLoaded(file)]),
      ...routing,
      ...findings,
      ...checkPausedDatabases(following),
      ...checkSessionMode(following, users, routeOf(FALLBACK)),
      ...checkAuthDatabase(
        version,
        config,
        written.filter(({ name }) => name !== MARKER && !foreign.has(name)),
      ),
      ...checkVersion(version),
      ...checkSettings(config, holdMs, pooled, options.detectMs),
    ],
  };
}

/** A corrupted file is treated as empty: the agent replaces it. */
function writtenLines(file: string): readonly DatabaseLine[] {
  try {
    return parseLines(hostsFileText(file));
  } catch {
    return [];
  }
}

const addressOfRow = ({ host, port }: Row): HostPort => ({ host: String(host ?? ""), port: Number(port) });
const sameAddress = (a: HostPort, b: HostPort) => a.host === b.host && a.port === b.port;
const quoted = (name: unknown) => JSON.stringify(name);

/** The lines that take effect and are not the agent's, by name. */
async function readForeignLines(conffile: string, { file, pid }: InspectOptions) {
  const foreign = new Map<string, ConfiguredLine>();
  const findings: Finding[] = [];
  const configured = await readConfiguredDatabases(conffile, pid).catch(errorMessage);
  if (typeof configured === "string") {
    const what = `could not read PgBouncer's configuration: ${configured}. A database line that points at the leader is detected only after the leader has changed`;
    findings.push(
      warningFinding("config_unreadable", what, "run quorate pooler as PgBouncer's user, with access to its files"),
    );
    return { foreign, findings };
  }
  const includeFile = await realpath(file).catch(() => file);
  if (!configured.includes.includes(includeFile)) {
    const what = `PgBouncer's configuration does not include ${file}, so clients do not follow the leader`;
    findings.push(errorFinding("not_included", what, `%include ${file}, as the last line of [databases]`));
  }
  for (const line of configured.lines) {
    const earlier = foreign.get(line.name);
    if (line.file !== includeFile) foreign.set(line.name, line);
    else if (earlier !== undefined) {
      foreign.delete(line.name);
      const what = `the line for database ${quoted(line.name)} in ${earlier.file} has no effect, because ${file} overrides it`;
      const next = "remove the line; if it is for another server, put it after the %include";
      findings.push(warningFinding("database_line_unused", what, next));
    }
  }
  return { foreign, findings };
}

/** A database whose address the agent does not control. */
interface Fixed {
  readonly name: string;
  readonly address: HostPort;
  /** Whether it overrides a line of the same name that the agent writes. */
  readonly overrides: boolean;
  readonly file: string | undefined;
}

async function checkFixedDatabase(
  { name, address, overrides, file }: Fixed,
  options: InspectOptions,
): Promise<Finding[]> {
  const database = `database ${quoted(name)}`;
  const at = `${address.host === "" ? "the default socket" : address.host}:${address.port}`;
  const source = file ?? "PgBouncer's configuration";
  if (overrides) {
    const what = `${database} points at ${at} and will not follow the leader: another line overrides the agent's`;
    return [errorFinding("database_pinned", what, `remove its line from ${source}`)];
  }
  if (options.nodes === null) {
    const what = `could not determine whether ${database} at ${at} points at a node: the cluster's configuration was not found`;
    return [errorFinding("nodes_unknown", what, "specify the cluster's configuration with --config")];
  }
  const node = await options.addresses.find(address, options.nodes);
  if (node === undefined) return [];
  const what = `${database} points at ${node.node} (${at}) and will not follow the leader`;
  const next = `move its line from ${source} to the file of quorate pooler --databases, or name it in --pinned if it is meant to stay there`;
  return [errorFinding("database_pinned", what, next)];
}

function checkPausedDatabases(following: readonly Row[]): readonly Finding[] {
  return following
    .filter(({ paused }) => Number(paused) !== 0)
    .map(({ name }) =>
      warningFinding(
        "database_paused",
        `database ${quoted(name)} is paused, and its clients wait`,
        `unless this is intended or the leader is changing, run RESUME ${quoted(name)} on PgBouncer's console`,
      ),
    );
}

function checkSessionMode(
  following: readonly Row[],
  users: readonly Row[],
  fallback?: DatabaseLine,
): readonly Finding[] {
  const inSessionMode = (rows: readonly Row[], noun: string) =>
    rows.filter(({ pool_mode }) => pool_mode === "session").map(({ name }) => `${noun} ${quoted(name)}`);
  const all = fallback === undefined ? [] : [{ name: FALLBACK, pool_mode: optionOf(fallback, "pool_mode") }];
  const names = [...inSessionMode([...following, ...all], "database"), ...inSessionMode(users, "role")];
  if (names.length === 0) return [];
  const what =
    `session mode is set for ${names.join(", ")}: a switchover does not wait for these clients and closes their ` +
    "connections";
  return [
    warningFinding(
      "session_mode",
      what,
      "make sure that these clients reconnect, or use pool_mode=transaction for them",
    ),
  ];
}
