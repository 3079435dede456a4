/** Brings the definitions of one database that have changed on the old side since its copy began. */

import { type Client, escapeLiteral } from "pg";
import type { Endpoint } from "../api.js";
import { MigrationRefused } from "../error.js";
import { catchesUp, requireCatchUp } from "../replication/catch_up.js";
import { publishedTables, setPublished, setReplicaIdentities, unpublished } from "../replication/publication.js";
import { dropCopySlots, slotOf } from "../replication/subscription.js";
import { firstValue, withSession } from "../session.js";
import type { MigratedDatabase } from "../state.js";
import { dumpSchema, restoreSchema, type SchemaCopy } from "./copy.js";
import { abandonTableSyncs, applyTableShapes, recordSynchronized, removeUnproven } from "./ddl_apply.js";
import { captureTableShapes } from "./ddl_capture.js";
import { entriesOf } from "./dump_entries.js";
import { differing, fingerprintsOf, recordFingerprints } from "./fingerprints.js";
import { partsOf } from "./in_place.js";
import { type SchemaSync, synchronizeSchema } from "./synchronize.js";

export interface SchemaChanges {
  readonly database: MigratedDatabase;
  readonly side: Endpoint;
  readonly from: Client;
  /** It has claimed the database: a switch ends this session before it begins. */
  readonly to: Client;
  readonly notes: { readonly from: Client; readonly to: Client };
  readonly copying: SchemaCopy;
  readonly say: (line: string) => void;
}

export async function applySchemaChanges(work: SchemaChanges): Promise<void> {
  const { database, from, to, notes, copying, say } = work;
  // Event triggers of the application have done their work on the old side. Bodies of functions may name what comes later.
  await to.query(
    "set session_replication_role = replica; set check_function_bodies = off; set standard_conforming_strings = on",
  );
  await setReplicaIdentities(notes.from, from, database);
  const prints = await fingerprintsOf(from);
  const [shapes, tables, fresh] = [
    await captureTableShapes(from),
    await publishedTables(from),
    await unpublished(from),
  ];
  await catchUp(work, shapes);
  const look = async () => {
    const entries = entriesOf(await dumpSchema(copying.folder, copying.to, database.name));
    const again = differing(prints, await fingerprintsOf(from));
    if (again.length === 0) return entries;
    throw new MigrationRefused(
      `definitions of ${database.name} have changed again meanwhile: ${again.join(", ")}`,
      "repeat the command once the migration is over",
    );
  };
  const aligning = { client: to, look, say, ...(await wanted(work)) };
  // Until the end a switch refuses, also if the old side goes back to the definitions that it had.
  await recordFingerprints(notes.from, database, new Map([...prints, ["those of a start that has not finished", ""]]));
  await removeUnproven(to, shapes, fresh);
  // A foreign key looks at the rows of both tables when it is made.
  const keys = await synchronizeSchema(
    aligning,
    ({ type, title }) => type === "FK CONSTRAINT" || title.startsWith("comment CONSTRAINT "),
  );
  await recordSynchronized(to, shapes);
  await setPublished(from, tables);
  await to.query(`alter subscription ${slotOf(database)} refresh publication`);
  if (keys.length > 0) {
    await requireCatchUp(work);
    await synchronizeSchema(aligning, () => false);
  }
  await recordFingerprints(notes.to, database, await fingerprintsOf(to));
  await recordFingerprints(notes.from, database, prints);
  // Those that the changes have caused are over.
  await to.query("select pg_stat_reset_subscription_stats(oid) from pg_subscription where subname = $1", [
    slotOf(database),
  ]);
}

/** Rows that are older than the new definitions may not fit them, so all of these arrive first. */
async function catchUp(work: SchemaChanges, shapes: string): Promise<void> {
  // Shapes that come between the rows keep more tables than those that overtake them.
  await catchesUp(work, "changes");
  await applyTableShapes(work.to, shapes);
  await requireCatchUp(work, () => abandonTableSyncs(work.to));
  await dropCopySlots(work.notes, work.database);
}

const trialOf = (database: MigratedDatabase) => `${slotOf(database)}_wanted`;

/** A command that died may have left it. */
export async function dropScratchDatabase(client: Client, database: MigratedDatabase): Promise<void> {
  await client.query(`drop database if exists ${trialOf(database)} with (force)`);
}

/** The definitions of the old side, in the words of the new version. */
async function wanted({
  database,
  side,
  to,
  notes,
  copying,
}: SchemaChanges): Promise<Pick<SchemaSync, "entries" | "parts">> {
  const trial = trialOf(database);
  const encoding = escapeLiteral((await firstValue(to, "show server_encoding")) ?? "");
  await dropScratchDatabase(notes.to, database);
  await notes.to.query(
    `create database ${trial} template template0 encoding ${encoding} locale_provider libc locale 'C'`,
  );
  try {
    await restoreSchema(copying, await dumpSchema(copying.folder, copying.from, database.name), trial, database.name);
    const entries = entriesOf(await dumpSchema(copying.folder, copying.to, trial));
    return { entries, parts: await withSession(side, trial, partsOf) };
  } finally {
    await dropScratchDatabase(notes.to, database);
  }
}
