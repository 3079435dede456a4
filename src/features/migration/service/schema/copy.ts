/** Copies databases and their schemas to the target cluster. */

import { type Client, escapeIdentifier } from "pg";
import { matchSql, NAME, rewrite, statementsOf } from "../../../../postgres/sql/lexer.js";
import type { Endpoint } from "../../schema.js";
import { EVENT_TRIGGERS } from "../replication/publication.js";
import { majorOf } from "../replication/subscription.js";
import { TRUNCATE_TRIGGER } from "../replication/truncate.js";
import { firstValue, passwordOf, rowsOf, STATE_DATABASE, withPrimaryFirst, withSession } from "../session.js";
import { type ArchiveEntry, readArchive } from "./archive.js";
import { dump, findPrograms, type Login } from "./client_programs.js";
import { type Dump, dumpOf, type Entry, ownerStatement } from "./dump_entries.js";
import { WRITE_TRIGGER } from "./fingerprints.js";
import { errorsOf, requireNoErrors, restoreEntries, type SqlError } from "./restore.js";

export interface SchemaCopy {
  /** The directory with pg_dump and pg_dumpall. */
  readonly binDir: string;
  readonly source: Endpoint;
  readonly target: Endpoint;
  readonly from: Login;
  readonly to: Login;
}

export async function schemaCopyOf(
  { from, to, binDirs }: { readonly from: Endpoint; readonly to: Endpoint; readonly binDirs: readonly string[] },
  sessions: { readonly from: Client; readonly to: Client },
): Promise<SchemaCopy> {
  return {
    binDir: await findPrograms(binDirs, await majorOf(sessions.from), await majorOf(sessions.to)),
    source: from,
    target: to,
    from: await loginOf(sessions.from, from.uri),
    to: await loginOf(sessions.to, to.uri),
  };
}

/** Unless the address sets them. By default, libpq waits two hours for a failed host. */
const TIMEOUTS = { connect_timeout: "30", keepalives_idle: "60", keepalives_interval: "5" };

/** How pg_dump logs in to the server of this session. */
async function loginOf(client: Client, uri: string): Promise<Login> {
  // A standby may not have the latest schema yet.
  const parameters = { ...TIMEOUTS, ...withPrimaryFirst(uri), target_session_attrs: "primary" };
  return { parameters, password: passwordOf(client), role: (await firstValue(client, "select current_user")) ?? "" };
}

const SCHEMA_ONLY = [
  ...["--format=custom", "--schema-only", "--create", "--no-publications", "--no-subscriptions"],
  ...["--exclude-schema=quorate", "--exclude-schema=quorate_move"],
];

/** The schema of a database, without Quorate's own objects. */
export async function dumpSchema(
  directory: string,
  login: Login,
  database: string,
  more: readonly string[] = [],
): Promise<Dump> {
  const from = { ...login, parameters: { ...login.parameters, dbname: database } };
  const archive = readArchive(await dump({ directory, binary: "pg_dump", args: [...SCHEMA_ONLY, ...more], from }));
  const own: readonly string[] = [...Object.values(EVENT_TRIGGERS), WRITE_TRIGGER];
  const isOwn = ({ type, name }: ArchiveEntry) =>
    type === "TRIGGER"
      ? [TRUNCATE_TRIGGER, WRITE_TRIGGER].some((trigger) => name.endsWith(` ${trigger}`))
      : type === "EVENT TRIGGER" && own.includes(name);
  return dumpOf(archive.filter((entry) => !isOwn(entry)));
}

/** Quorate creates these roles in each cluster, with their own passwords. A user's role may have the same prefix. */
const OWN_ROLE = "quorate_(?:feed|move|move_apply|replication|sidecar)";
const ABOUT_OWN_ROLE = new RegExp(
  `^(?:(?:CREATE|ALTER|COMMENT ON) ROLE|GRANT|(?:GRANT|REVOKE) .* (?:TO|FROM)) ${OWN_ROLE}[\\s;]`,
  "s",
);

export function concernsOwnRole(statement: string): boolean {
  return matchSql(statement, ABOUT_OWN_ROLE) !== null;
}

/** The write block sets this parameter. */
const READ_ONLY_SETTING = new RegExp(`^ALTER DATABASE ${NAME} SET default_transaction_read_only `);

/** The statements that follow `CREATE DATABASE`: owner, comment, settings and grants. */
export function databaseStatements({ database }: Dump): readonly string[] {
  return database
    .flatMap((entry) => (entry.type === "DATABASE" ? (ownerStatement(entry) ?? []) : statementsOf(entry.sql)))
    .filter((statement) => !concernsOwnRole(statement) && matchSql(statement, READ_ONLY_SETTING) === null);
}

/** @param convert whether the database gets the target cluster's encoding and locale. */
export async function createDatabase(copy: SchemaCopy, name: string, convert: boolean): Promise<void> {
  const schema = await dumpSchema(copy.binDir, copy.from, name);
  const subject = `database ${name}`;
  if (name !== "postgres")
    await withSession(copy.target, STATE_DATABASE, async (client) => {
      requireNoErrors(subject, await errorsOf([creationOf(schema, name, convert)], (sql) => client.query(sql)));
      // Applications may have the target's address already, so no session may ever begin read-write.
      await client.query(`alter database ${escapeIdentifier(name)} set default_transaction_read_only = on`);
      await client.query(`alter database ${escapeIdentifier(name)} allow_connections true`);
      requireNoErrors(subject, await errorsOf(databaseStatements(schema), (sql) => client.query(sql)));
    });
  await withSession(copy.target, name, async (client) => {
    if (name === "postgres") requireNoErrors(subject, await dropEntries(client, schema.objects));
    requireNoErrors(subject, await restoreEntries(client, schema.objects));
  });
}

function creationOf({ database }: Dump, name: string, convert: boolean): string {
  const creation = database.find(({ type }) => type === "DATABASE");
  if (creation === undefined) throw new Error(`the dump of database ${name} has no CREATE DATABASE`);
  const sql = convert ? `CREATE DATABASE ${escapeIdentifier(name)} WITH TEMPLATE = template0;` : creation.sql;
  return rewrite(sql, /;$/, " ALLOW_CONNECTIONS = false;");
}

/** An undefined table, object, function, schema or column. */
const ALREADY_GONE = ["42P01", "42704", "42883", "3F000", "42703"];

/** Database `postgres` exists on the target already, and an earlier attempt may have filled it in part. */
async function dropEntries(client: Client, entries: readonly Entry[]): Promise<readonly SqlError[]> {
  const drops = entries.map(({ dropSql }) => dropSql).filter((sql) => sql !== "");
  const errors = await errorsOf(drops.reverse(), (sql) => client.query(sql));
  return errors.filter(({ code }) => !ALREADY_GONE.includes(code));
}

/** Policies and user mappings name roles, which a trial does not create. */
const NO_SUCH_ROLE = /^role ".*" does not exist$/s;
const DENIED = "42501";

/**
 * Restores a schema into the empty database `trial`, for `quorate migrate check`. The source's roles are not on the target
 * yet, so one role of the same name as the database stands in for all that are not superusers. `dropTrial` removes
 * both.
 */
export async function restoreTrial(copy: SchemaCopy, name: string, trial: string): Promise<readonly SqlError[]> {
  const { objects } = await dumpSchema(copy.binDir, copy.from, name);
  const superusers = await withSession(copy.source, name, async (client) =>
    (await rowsOf(client, "select rolname from pg_catalog.pg_roles where rolsuper")).map(({ rolname }) => rolname),
  );
  return withSession(copy.target, trial, async (client) => {
    await client.query(`set lc_messages = 'C'; create role ${trial}; grant create on schema public to ${trial}`);
    const entries = objects.flatMap((entry) => {
      const owner = superusers.includes(entry.owner) ? (client.user ?? "") : trial;
      if (entry.requires.some(({ type }) => type === "POLICY") || entry.type === "DEFAULT ACL") return [];
      if (entry.type !== "ACL") return { ...entry, owner };
      const revokes = statementsOf(entry.sql).filter((sql) => matchSql(sql, /^REVOKE .* FROM PUBLIC;$/s) !== null);
      return revokes.length === 0 ? [] : { ...entry, owner, sql: revokes.join("\n") };
    });
    const errors = (await restoreEntries(client, entries)).filter(({ text }) => !NO_SUCH_ROLE.test(text));
    // The role gets no grants, since it would have those of all owners. So a denied object, and what depends on it, is
    // not checked.
    const ignored = errors.some(({ code }) => code === DENIED) ? [DENIED, ...ALREADY_GONE] : [];
    return errors.filter(({ code }) => !ignored.includes(code));
  });
}

export async function dropTrial(client: Client, trial: string): Promise<void> {
  await client.query(`drop database if exists ${trial} with (force)`);
  await client.query(`drop role if exists ${trial}`);
}
