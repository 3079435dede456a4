/** The object names in a world. */
export interface Names {
  readonly database: string;
  readonly role: string;
  readonly schema: string;
  readonly table: string;
  readonly cluster: string;
  readonly nodes: readonly [string, string, string];
  /** The directory that holds the cluster, or null for a simple ASCII name. */
  readonly directory: string | null;
}

export const DEFAULT_NAMES: Names = {
  database: "shop",
  role: "shop",
  schema: "public",
  table: "orders",
  cluster: "world",
  nodes: ["n1", "n2", "n3"],
  directory: null,
};

/** Runs as the superuser, in the application's database unless `database` is set. */
export interface Statement {
  readonly sql: string;
  readonly database?: string;
  /** The part that needs this statement. Absent for statements that every world runs. */
  readonly of?: Part;
}

export const OPERATIONS = [
  "postgres killed",
  "node killed",
  "switchover",
  "restart",
  "feed",
  "restore",
  "leave",
  "all nodes killed",
] as const;
/** An operation on the cluster while the application writes. */
export type Operation = (typeof OPERATIONS)[number];

/** One way in which a world differs from the default. Any part can be omitted independently. */
export interface Part {
  /** The description, used in output and to select parts. */
  readonly description: string;
  /** Entries for `postgres.settings`, or for postgresql.conf of an adopted server. */
  readonly server?: Readonly<Record<string, string>>;
  /** A library for `shared_preload_libraries`. */
  readonly preload?: string;
  readonly names?: Partial<Names>;
  /** If set, the world is an existing server to adopt, created with these initdb options. */
  readonly adopted?: readonly string[];
  /** Options of `create database`. */
  readonly database?: string;
  /** Runs before the application's role, database and table are created. */
  readonly before?: (names: Names) => readonly Statement[];
  /** Runs after they are created. */
  readonly after?: (names: Names) => readonly Statement[];
  /** Runs on the primary to adopt, while its standby is streaming. */
  readonly streaming?: readonly string[];
  /** The configuration of the server to adopt is outside its data directory. */
  readonly etc?: true;
  /** The parameter that this part's statements set for the application's sessions. */
  readonly setting?: string;
  readonly operation?: Operation;
  /** A problem or refusal that contains one of these strings is explained by this part. */
  readonly problemKeywords?: readonly string[];
}

/** A PostgreSQL installation and its operations, composed of parts. */
export interface Installation {
  readonly parts: readonly Part[];
  readonly names: Names;
  readonly server: Readonly<Record<string, string>>;
  /** Null if Quorate bootstraps the cluster. */
  readonly initdb: readonly string[] | null;
  /** Whether the configuration is outside the data directory, as on Debian. */
  readonly etc: boolean;
  readonly databaseOptions: string;
  readonly operations: readonly Operation[];
}

export function compose(parts: readonly Part[]): Installation {
  const names = parts.reduce((all, part) => Object.assign(all, part.names), { ...DEFAULT_NAMES });
  const server = parts.reduce<Record<string, string>>((all, part) => Object.assign(all, part.server), {});
  const preload = parts.flatMap((part) => part.preload ?? []);
  if (preload.length > 0) server.shared_preload_libraries = preload.join(",");
  const adopted = parts.filter((part) => part.adopted !== undefined);
  return {
    parts,
    names,
    server,
    initdb: adopted.length === 0 ? null : adopted.flatMap((part) => part.adopted ?? []),
    etc: parts.some((part) => part.etc),
    databaseOptions: parts.flatMap((part) => part.database ?? []).join(" "),
    operations: parts.flatMap((part) => part.operation ?? []),
  };
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** Quotes a string literal independently of `standard_conforming_strings`. */
export function literal(text: string): string {
  const escaped = text.replaceAll("'", "''");
  return text.includes("\\") ? `E'${escaped.replaceAll("\\", "\\\\")}'` : `'${escaped}'`;
}

export function tableOf({ schema, table }: Names): string {
  return `${quoted(schema)}.${quoted(table)}`;
}

/** The statements that create the application's role, database and table, and apply the parts. */
export function setupStatements(world: Installation): readonly Statement[] {
  const { names, parts, databaseOptions } = world;
  const { database, role, schema } = names;
  const inPostgres = (sql: string): Statement => ({ sql, database: "postgres" });
  const partStatements = (phase: "before" | "after") =>
    parts.flatMap((of) => (of[phase]?.(names) ?? []).map((statement) => ({ ...statement, of })));
  return [
    ...partStatements("before").map((statement) => ({ database: "postgres", ...statement })),
    inPostgres(`create role ${quoted(role)} login`),
    inPostgres(`create database ${quoted(database)} ${databaseOptions}`),
    { sql: `create schema if not exists ${quoted(schema)}` },
    { sql: `create table ${tableOf(names)} (n bigint primary key)` },
    { sql: `grant usage on schema ${quoted(schema)} to ${quoted(role)}` },
    { sql: `grant select, insert on ${tableOf(names)} to ${quoted(role)}` },
    ...partStatements("after"),
  ];
}
