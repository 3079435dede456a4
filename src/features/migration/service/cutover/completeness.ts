/** Refuses a cutover that would leave behind something that applications have created since the migration began. */
import type { Client } from "pg";
import type { CutoverRequest, Endpoint } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { requireWorkingSubscription } from "../replication/catch_up.js";
import type { Pair } from "../replication/markers.js";
import { databasesToMigrate, PUBLICATION, publishedTables, unpublished } from "../replication/publication.js";
import { slotOf, tablesStillCopying } from "../replication/subscription.js";
import { markForResync, unsynchronizedTables } from "../schema/ddl_apply.js";
import { changedIn } from "../schema/fingerprints.js";
import { firstValue, rowsOf } from "../session.js";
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
      ? "quorate move start copies them"
      : "copy them to the source cluster with pg_dump, and drop them on the target",
    "new_databases",
  );
}

type Ends = Pick<Pair, "database" | "from" | "to">;

/** Tables of the serving cluster that are not replicated. */
async function unsubscribed({ from, to }: Ends): Promise<readonly string[]> {
  const sql = `select name from unnest($1::text[]) as name
    where not exists (select from pg_catalog.pg_subscription_rel where srrelid = pg_catalog.to_regclass(name))`;
  const missing = (await rowsOf(to, sql, [await publishedTables(from)])).map(({ name }) => name ?? "");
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
      serving.kind === "source"
        ? "quorate move start copies them"
        : `as a superuser on the source: set default_transaction_read_only = off, and create them. On the target: alter publication ${PUBLICATION} add table ${missing.join(", ")}. On the source: alter subscription ${slotOf(database)} refresh publication`,
      "new_tables",
    );
  const hidden = await hiddenSequences(from);
  if (hidden.length > 0)
    throw new MigrationRefused(
      `the migration's role may not read these sequences of database ${name}: ${hidden.join(", ")}`,
      `on ${serving.name}: grant select on all sequences in schema ... to that role`,
      "sequences_unreadable",
    );
  const isRollback = serving.kind === "target";
  const changed = await schemaDifferences(state, ends, serving);
  if (isRollback && ignoreSchemaChanges) await markForResync(from, changed);
  else if (changed.length > 0)
    throw new MigrationRefused(
      `the schema of ${name} has changed: ${changed.join(", ")}`,
      isRollback
        ? "make the changes that you need on the source too (as a superuser: set default_transaction_read_only = off), then quorate move back --discard-schema-changes, which discards the other changes and their data"
        : "quorate move start applies the changes",
      "schema_changed",
    );
  const copying = await tablesStillCopying(to);
  if (copying > 0) await requireWorkingSubscription({ database, to });
  if (copying > 0)
    throw new MigrationRefused(
      `${copying} tables of database ${name} are still being copied`,
      "wait: quorate move status --wait",
      "still_copying",
    );
  await requireNoPreparedTransactions(database, from);
}

export async function requireNoPreparedTransactions({ name }: MigratedDatabase, from: Client): Promise<void> {
  const prepared =
    "select count(*)::text from pg_catalog.pg_prepared_xacts where database = pg_catalog.current_database()";
  const open = await firstValue(from, prepared);
  if (open !== "0")
    throw new MigrationRefused(
      `${open} prepared transactions of database ${name} are open and block the cutover`,
      "commit prepared, or rollback prepared",
      "prepared_transactions",
    );
}
