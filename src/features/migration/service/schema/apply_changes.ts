/** Applies to the target the schema changes that one source database has had since its copy began. */

import { type Client, escapeLiteral } from "pg";
import { blockWrites } from "../cutover/write_triggers.js";
import { MigrationRefused } from "../error.js";
import { catchesUp, requireCatchUp } from "../replication/catch_up.js";
import { publishedTables, setPublished, setReplicaIdentities, unpublished } from "../replication/publication.js";
import { dropCopySlots, slotOf } from "../replication/subscription.js";
import { firstValue, withSession } from "../session.js";
import type { MigratedDatabase } from "../state.js";
import { dumpSchema, type SchemaCopy } from "./copy.js";
import { abandonTableSyncs, applyTableShapes, dropUnverifiedTables, recordSynchronized } from "./ddl_apply.js";
import { captureTableShapes } from "./ddl_capture.js";
import { differing, fingerprintsOf, recordFingerprints } from "./fingerprints.js";
import { propertiesOf } from "./in_place.js";
import { requireNoErrors, restoreEntries } from "./restore.js";
import { type SchemaSync, synchronizeSchema } from "./synchronize.js";

export interface SchemaChanges {
  readonly database: MigratedDatabase;
  readonly from: Client;
  /** Holds the migration lock: a cutover terminates this session before it begins. */
  readonly to: Client;
  readonly state: { readonly from: Client; readonly to: Client };
  readonly schemaCopy: SchemaCopy;
  readonly report: (line: string) => void;
}

export async function applySchemaChanges(work: SchemaChanges): Promise<void> {
  const { database, from, to, state, schemaCopy, report } = work;
  await setReplicaIdentities(state.from, from, database);
  const fingerprints = await fingerprintsOf(from);
  const [shapes, tables, unpublishedTables] = [
    await captureTableShapes(from),
    await publishedTables(from),
    await unpublished(from),
  ];
  await catchUp(work, shapes);
  const dumpTarget = async () => {
    const { objects } = await dumpSchema(schemaCopy.binDir, schemaCopy.to, database.name);
    const changed = differing(fingerprints, await fingerprintsOf(from));
    if (changed.length === 0) return objects;
    throw new MigrationRefused(
      `the schema of database ${database.name} changed during the synchronization: ${changed.join(", ")}`,
      "repeat the command when the application's schema changes have finished",
      "schema_changed_again",
    );
  };
  const sync = { client: to, dumpTarget, report, ...(await expectedSchema(work)) };
  // A cutover is refused until the end, even if the source returns to its former schema.
  await recordFingerprints(
    state.from,
    database,
    new Map([...fingerprints, ["objects of an unfinished quorate migrate start", ""]]),
  );
  await dropUnverifiedTables(to, shapes, unpublishedTables);
  // A new foreign key is validated against the rows of both tables, so it waits until they are copied.
  const keys = await synchronizeSchema(
    sync,
    ({ type, title }) => type === "FK CONSTRAINT" || title.startsWith("comment CONSTRAINT "),
  );
  await recordSynchronized(to, shapes);
  // Before the initial copies lock the new tables.
  await blockWrites(to, report);
  await setPublished(from, tables);
  await to.query(`alter subscription ${slotOf(database)} refresh publication`);
  if (keys.length > 0) {
    await requireCatchUp(work);
    await synchronizeSchema(sync, () => false);
  }
  await recordFingerprints(state.to, database, await fingerprintsOf(to));
  await recordFingerprints(state.from, database, fingerprints);
  // The apply errors that the schema changes caused are resolved.
  await to.query("select pg_stat_reset_subscription_stats(oid) from pg_subscription where subname = $1", [
    slotOf(database),
  ]);
}

/** Rows that predate the new schema may not fit it, so they are applied first. */
async function catchUp(work: SchemaChanges, shapes: string): Promise<void> {
  // Table shapes that arrive in order with the rows preserve more tables than shapes that are applied ahead of them.
  await catchesUp(work, "changes");
  await applyTableShapes(work.to, shapes);
  await requireCatchUp(work, () => abandonTableSyncs(work.to));
  await dropCopySlots(work.state, work.database);
}

const scratchOf = (database: MigratedDatabase) => `${slotOf(database)}_wanted`;

/** An interrupted command may have left it. */
export async function dropScratchDatabase(client: Client, database: MigratedDatabase): Promise<void> {
  await client.query(`drop database if exists ${scratchOf(database)} with (force)`);
}

/** The source's schema, as the target's version prints it. */
async function expectedSchema(work: SchemaChanges): Promise<Pick<SchemaSync, "entries" | "properties">> {
  const { database, to, state, schemaCopy } = work;
  const scratch = scratchOf(database);
  const encoding = escapeLiteral((await firstValue(to, "show server_encoding")) ?? "");
  await dropScratchDatabase(state.to, database);
  await state.to.query(
    `create database ${scratch} template template0 encoding ${encoding} locale_provider libc locale 'C'`,
  );
  try {
    const { objects } = await dumpSchema(schemaCopy.binDir, schemaCopy.from, database.name);
    const properties = await withSession(schemaCopy.target, scratch, async (client) => {
      requireNoErrors(`database ${database.name}`, await restoreEntries(client, objects));
      return propertiesOf(client);
    });
    return { entries: (await dumpSchema(schemaCopy.binDir, schemaCopy.to, scratch)).objects, properties };
  } finally {
    await dropScratchDatabase(state.to, database);
  }
}
