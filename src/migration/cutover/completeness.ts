/** What applications have made since the move began, and what a switch would leave behind. */
import type { Client } from "pg";
import type { CutoverRequest, Endpoint } from "../api.js";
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

/** Applications may make databases at any time. */
export async function requireAllDatabases(from: Endpoint, databases: readonly MigratedDatabase[]): Promise<void> {
  const known = databases.map(({ name }) => name);
  const others = (await databasesToMigrate(from, known)).map(({ name }) => name);
  if (others.length === 0) return;
  throw new MigrationRefused(
    `${from.name} has databases that were made since the move began: ${others.join(", ")}`,
    from.kind === "source"
      ? "quorate move start brings them along"
      : "bring them to the old side by pg_dump, and drop them on the new one",
  );
}

type Ends = Pick<Pair, "database" | "from" | "to">;

/** Tables of the side that serves whose rows the other one does not take. */
async function unsubscribed({ from, to }: Ends): Promise<readonly string[]> {
  const sql = `select name from unnest($1::text[]) as name
    where not exists (select from pg_catalog.pg_subscription_rel where srrelid = pg_catalog.to_regclass(name))`;
  const lacking = (await rowsOf(to, sql, [await publishedTables(from)])).map(({ name }) => name ?? "");
  return [...new Set([...(await unpublished(from)), ...lacking])];
}

/** Of the side that serves, and of the other one. */
type Notes = Pick<Pair, "from" | "to">;

/** All definitions in which the two sides may differ. */
export async function schemaDifferences(notes: Notes, ends: Ends, serves: Endpoint): Promise<readonly string[]> {
  const tables = (await unsubscribed(ends)).map((name) => `table ${name}`);
  const changed = [...tables, ...(await changedIn(notes.from, ends.from, ends.database))];
  if (serves.kind === "source")
    changed.push(...(await unsynchronizedTables(ends.to)), ...(await changedIn(notes.to, ends.to, ends.database)));
  return [...new Set(changed)];
}

export async function requireSameSchema(
  notes: Notes,
  ends: Ends,
  { from: side, ignoreSchemaChanges: leaveDefinitions }: Pick<CutoverRequest, "from" | "to" | "ignoreSchemaChanges">,
): Promise<void> {
  const { database, from, to } = ends;
  const { name } = database;
  const missing = await unsubscribed(ends);
  if (missing.length > 0)
    throw new MigrationRefused(
      `${name} has tables that the other side does not get: ${missing.join(", ")}`,
      side.kind === "source"
        ? "quorate move start brings them along"
        : `as a superuser on the old side: set default_transaction_read_only = off, and make them there. On the new side: alter publication ${PUBLICATION} add table ${missing.join(", ")}. On the old side: alter subscription ${slotOf(database)} refresh publication`,
    );
  const hidden = await hiddenSequences(from);
  if (hidden.length > 0)
    throw new MigrationRefused(
      `the role that moves ${name} may not read its sequences ${hidden.join(", ")}`,
      `on ${side.name}: grant select on all sequences in schema ... to that role`,
    );
  const isBack = side.kind === "target";
  const changed = await schemaDifferences(notes, ends, side);
  if (isBack && leaveDefinitions) await markForResync(from, changed);
  else if (changed.length > 0)
    throw new MigrationRefused(
      `definitions of ${name} have changed: ${changed.join(", ")}`,
      isBack
        ? "make the changes that you need on the old side too (as a superuser: set default_transaction_read_only = off), then quorate move back --leave-definitions, which gives up the others with what they hold"
        : "quorate move start brings the changes along",
    );
  const copying = await tablesStillCopying(to);
  if (copying > 0) await requireWorkingSubscription({ database, to });
  if (copying > 0)
    throw new MigrationRefused(
      `${copying} tables of ${name} are still being copied`,
      "wait: quorate move status --wait",
    );
  await requireNoPreparedTransactions(database, from);
}

export async function requireNoPreparedTransactions({ name }: MigratedDatabase, from: Client): Promise<void> {
  const prepared =
    "select count(*)::text from pg_catalog.pg_prepared_xacts where database = pg_catalog.current_database()";
  const open = await firstValue(from, prepared);
  if (open !== "0")
    throw new MigrationRefused(
      `${open} prepared transactions of ${name} are open`,
      "commit prepared, or rollback prepared",
    );
}
