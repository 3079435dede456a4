/** Refuses a cutover that would leave behind something that applications have created since the migration began. */

import type { Client } from "pg";
import { commaSeparated, identifier, literal, qualifiedName, sql } from "../../../../core/sql_hint.js";
import { type CutoverRequest, type Endpoint, SOURCE, TARGET } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { requireWorkingSubscription } from "../replication/catch_up.js";
import type { Pair } from "../replication/markers.js";
import { databasesToMigrate, PUBLICATION, publishedTables, unpublished } from "../replication/publication.js";
import { slotOf, tablesStillCopying } from "../replication/subscription.js";
import { markForResync, unsynchronizedTables } from "../schema/ddl_apply.js";
import { changedIn } from "../schema/fingerprints.js";
import { rowsOf } from "../session.js";
import { ALLOW_WRITES, runOn } from "../sql_advice.js";
import type { MigratedDatabase } from "../state.js";
import { hiddenSequences } from "./unreplicated.js";

/** Applications may create databases at any time. */
export async function requireAllDatabases(from: Endpoint, databases: readonly MigratedDatabase[]): Promise<void> {
  const known = databases.map(({ name }) => name);
  const others = (await databasesToMigrate(from, known)).map(({ name }) => name);
  if (others.length === 0) return;
  throw new MigrationRefused(
    `${from.name} has databases that were created since the migration began: ${others.join(", ")}`,
    from.kind === "source"
      ? "quorate migrate start copies them"
      : "copy them to the source cluster with pg_dump, and drop them on the target",
    "new_databases",
  );
}

type Ends = Pick<Pair, "database" | "from" | "to">;

/** Tables of the serving cluster that are not replicated. */
async function unsubscribed({ from, to }: Ends): Promise<readonly string[]> {
  const query = `select name from unnest($1::text[]) as name
    where not exists (select from pg_catalog.pg_subscription_rel where srrelid = pg_catalog.to_regclass(name))`;
  const missing = (await rowsOf(to, query, [await publishedTables(from)])).map(({ name }) => name ?? "");
  return [...new Set([...(await unpublished(from)), ...missing])];
}

/** Sessions in the state databases of the serving and the subscribing cluster. */
type StateSessions = Pick<Pair, "from" | "to">;

/** All objects in which the two schemas may differ. */
export async function schemaDifferences(
  state: StateSessions,
  ends: Ends,
  serves: Endpoint,
): Promise<readonly string[]> {
  const tables = (await unsubscribed(ends)).map((name) => `table ${name}`);
  const changed = [...tables, ...(await changedIn(state.from, ends.from, ends.database))];
  if (serves.kind === "source")
    changed.push(...(await unsynchronizedTables(ends.to)), ...(await changedIn(state.to, ends.to, ends.database)));
  return [...new Set(changed)];
}

function publishTablesHint(database: MigratedDatabase, tables: readonly string[]): string {
  const add = sql`ALTER PUBLICATION ${identifier(PUBLICATION)} ADD TABLE ${commaSeparated(tables.map(qualifiedName))}`;
  const refresh = sql`ALTER SUBSCRIPTION ${identifier(slotOf(database))} REFRESH PUBLICATION`;
  return [
    `create them on the source, as a superuser and after ${ALLOW_WRITES.sql}`,
    `then ${runOn(TARGET, database.name, add)}`,
    `then ${runOn(SOURCE, database.name, ALLOW_WRITES, refresh)}`,
  ].join("\n");
}

export async function requireSameSchema(
  state: StateSessions,
  ends: Ends,
  { from: serving, ignoreSchemaChanges }: Pick<CutoverRequest, "from" | "to" | "ignoreSchemaChanges">,
): Promise<void> {
  const { database, from, to } = ends;
  const { name } = database;
  const missing = await unsubscribed(ends);
  if (missing.length > 0)
    throw new MigrationRefused(
      `database ${name} has tables that are not replicated: ${missing.join(", ")}`,
      serving.kind === "source" ? "quorate migrate start copies them" : publishTablesHint(database, missing),
      "new_tables",
    );
  const hidden = await hiddenSequences(from);
  if (hidden.length > 0)
    throw new MigrationRefused(
      `the migration's role may not read these sequences of database ${name}: ${hidden.join(", ")}`,
      runOn(
        serving,
        name,
        sql`GRANT SELECT ON SEQUENCE ${commaSeparated(hidden.map(qualifiedName))} TO ${identifier(from.user ?? "")}`,
      ),
      "sequences_unreadable",
    );
  const isRollback = serving.kind === "target";
  const changed = await schemaDifferences(state, ends, serving);
  if (isRollback && ignoreSchemaChanges) await markForResync(from, changed);
  else if (changed.length > 0)
    throw new MigrationRefused(
      `the schema of ${name} has changed: ${changed.join(", ")}`,
      isRollback
        ? "make the changes that you need on the source too (as a superuser: set default_transaction_read_only = off), then quorate migrate back --discard-schema-changes, which discards the other changes and their data"
        : "quorate migrate start applies the changes",
      "schema_changed",
    );
  const copying = await tablesStillCopying(to);
  if (copying > 0) await requireWorkingSubscription({ database, to });
  if (copying > 0)
    throw new MigrationRefused(
      `${copying} tables of database ${name} are still being copied`,
      "wait: quorate migrate status --wait",
      "still_copying",
    );
  await requireNoPreparedTransactions(serving, database, from);
}

const PREPARED = `
  select gid from pg_catalog.pg_prepared_xacts where database = pg_catalog.current_database() order by prepared`;

export async function requireNoPreparedTransactions(
  serving: Pick<Endpoint, "kind" | "name">,
  { name }: MigratedDatabase,
  from: Client,
): Promise<void> {
  const open = await rowsOf(from, PREPARED);
  if (open[0] !== undefined)
    throw new MigrationRefused(
      `${open.length} prepared transactions of database ${name} are open and block the cutover`,
      "let their transaction manager finish them. Only if it has abandoned the oldest, " +
        runOn(serving, name, sql`ROLLBACK PREPARED ${literal(open[0].gid ?? "")}`),
      "prepared_transactions",
    );
}
