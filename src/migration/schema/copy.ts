/** Brings databases and their definitions to the new side, by the programs of Postgres. */
import { type Client, escapeIdentifier } from "pg";
import { intoDatabase } from "../../feed/sessions.js";
import type { Endpoint } from "../api.js";
import { MigrationRefused } from "../error.js";
import { EVENT_TRIGGERS } from "../replication/publication.js";
import { majorOf } from "../replication/subscription.js";
import { dump, findPrograms, type Login, load, type SqlError } from "./client_programs.js";
import { readOnlyFromBirth, withoutEventTriggers } from "./dump_entries.js";

export interface SchemaCopy {
  /** With pg_dump and psql. */
  readonly folder: string;
  readonly from: Login;
  readonly to: Login;
}

export async function schemaCopyOf(
  { from, to, binDirs }: { readonly from: Endpoint; readonly to: Endpoint; readonly binDirs: readonly string[] },
  sessions: { readonly from: Client; readonly to: Client },
): Promise<SchemaCopy> {
  return {
    folder: await findPrograms(binDirs, await majorOf(sessions.from), await majorOf(sessions.to)),
    from: loginOf(sessions.from, from.uri),
    to: loginOf(sessions.to, to.uri),
  };
}

/** How the programs log in where this session is. The library may have found the password in ~/.pgpass. */
export function loginOf(client: Client, uri: string): Login {
  const { password } = client as Client & { readonly password?: unknown };
  // A follower may not have the last definitions yet.
  const leader = `${uri}${uri.includes("?") ? "&" : "?"}target_session_attrs=primary`;
  return { uri: leader, password: typeof password === "string" && password !== "" ? password : null };
}

const DEFINITIONS = [
  ...["--schema-only", "--verbose", "--no-publications", "--no-subscriptions"],
  ...["--exclude-schema=quorate", "--exclude-schema=quorate_move"],
];

/** A script with everything but the rows, and without what belongs to Quorate. */
export async function dumpSchema(
  folder: string,
  login: Login,
  name: string,
  more: readonly string[] = [],
): Promise<string> {
  const from = { ...login, uri: intoDatabase(login.uri, name) };
  const script = await dump({ folder, program: "pg_dump", args: [...DEFINITIONS, ...more], from });
  return withoutEventTriggers(script, Object.values(EVENT_TRIGGERS));
}

/** @param of the database that the script is of. */
export async function restoreSchema(
  { folder, to }: SchemaCopy,
  script: string,
  into: string,
  of: string,
): Promise<void> {
  const errors = await load(folder, script, { ...to, uri: intoDatabase(to.uri, into) });
  if (errors.length > 0) throw refusedBy(of, errors);
}

/**
 * The database `postgres` is there already; a first try may have filled it in part.
 * @param convert whether it gets the encoding and the locale of the new side.
 */
export async function createDatabase(copying: SchemaCopy, name: string, convert: boolean): Promise<void> {
  const more = name === "postgres" ? ["--clean", "--if-exists"] : ["--create"];
  const script = await dumpSchema(copying.folder, copying.from, name, more);
  const loaded = name === "postgres" ? script : readOnlyFromBirth(script, escapeIdentifier(name), !convert);
  await restoreSchema(copying, loaded, "postgres", name);
}

export function refusedBy(what: string, errors: readonly SqlError[]): MigrationRefused {
  const [first] = errors;
  const more = errors.length > 1 ? `, and ${errors.length - 1} more` : "";
  return new MigrationRefused(
    `the new side refuses definitions of ${what}: ${first?.text}${more}`,
    "quorate move check names each, and what to do about it",
  );
}
