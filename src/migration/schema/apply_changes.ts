/** Brings the definitions of one database that have changed on the old side since its copy began. */

import { type Client, escapeLiteral } from "pg";
import type { Side } from "../api.js";
import { MoveRefused } from "../error.js";
import { arrives, mustArrive } from "../replication/catch_up.js";
import { identifyRows, publishedTables, setPublished, unpublished } from "../replication/publication.js";
import { dropCopySlots, slotOf } from "../replication/subscription.js";
import { one, within } from "../session.js";
import type { Moving } from "../state.js";
import { type Copying, definitionsOf, loadDefinitions } from "./copy.js";
import { giveUpCatchUps, noteAligned, removeUnproven, takeShapes } from "./ddl_apply.js";
import { tellShapes } from "./ddl_capture.js";
import { entriesOf } from "./dump_entries.js";
import { differing, fingerprintsOf, noteFingerprints } from "./fingerprints.js";
import { partsOf } from "./in_place.js";
import { type Aligning, align } from "./synchronize.js";

export interface Bringing {
  readonly database: Moving;
  readonly side: Side;
  readonly from: Client;
  /** It has claimed the database: a switch ends this session before it begins. */
  readonly to: Client;
  readonly notes: { readonly from: Client; readonly to: Client };
  readonly copying: Copying;
  readonly say: (line: string) => void;
}

export async function bringChanges(work: Bringing): Promise<void> {
  const { database, from, to, notes, copying, say } = work;
  // Event triggers of the application have done their work on the old side. Bodies of functions may name what comes later.
  await to.query(
    "set session_replication_role = replica; set check_function_bodies = off; set standard_conforming_strings = on",
  );
  await identifyRows(notes.from, from, database);
  const prints = await fingerprintsOf(from);
  const [shapes, tables, fresh] = [await tellShapes(from), await publishedTables(from), await unpublished(from)];
  await catchUp(work, shapes);
  const look = async () => {
    const entries = entriesOf(await definitionsOf(copying.folder, copying.to, database.name));
    const again = differing(prints, await fingerprintsOf(from));
    if (again.length === 0) return entries;
    throw new MoveRefused(
      `definitions of ${database.name} have changed again meanwhile: ${again.join(", ")}`,
      "repeat the command once the migration is over",
    );
  };
  const aligning = { client: to, look, say, ...(await wanted(work)) };
  // Until the end a switch refuses, also if the old side goes back to the definitions that it had.
  await noteFingerprints(notes.from, database, new Map([...prints, ["those of a start that has not finished", ""]]));
  await removeUnproven(to, shapes, fresh);
  // A foreign key looks at the rows of both tables when it is made.
  const keys = await align(
    aligning,
    ({ type, title }) => type === "FK CONSTRAINT" || title.startsWith("comment CONSTRAINT "),
  );
  await noteAligned(to, shapes);
  await setPublished(from, tables);
  await to.query(`alter subscription ${slotOf(database)} refresh publication`);
  if (keys.length > 0) {
    await mustArrive(work);
    await align(aligning, () => false);
  }
  await noteFingerprints(notes.to, database, await fingerprintsOf(to));
  await noteFingerprints(notes.from, database, prints);
  // Those that the changes have caused are over.
  await to.query("select pg_stat_reset_subscription_stats(oid) from pg_subscription where subname = $1", [
    slotOf(database),
  ]);
}

/** Rows that are older than the new definitions may not fit them, so all of these arrive first. */
async function catchUp(work: Bringing, shapes: string): Promise<void> {
  // Shapes that come between the rows keep more tables than those that overtake them.
  await arrives(work, "changes");
  await takeShapes(work.to, shapes);
  await mustArrive(work, () => giveUpCatchUps(work.to));
  await dropCopySlots(work.notes, work.database);
}

const trialOf = (database: Moving) => `${slotOf(database)}_wanted`;

/** A command that died may have left it. */
export async function dropTrial(client: Client, database: Moving): Promise<void> {
  await client.query(`drop database if exists ${trialOf(database)} with (force)`);
}

/** The definitions of the old side, in the words of the new version. */
async function wanted({ database, side, to, notes, copying }: Bringing): Promise<Pick<Aligning, "entries" | "parts">> {
  const trial = trialOf(database);
  const encoding = escapeLiteral((await one(to, "show server_encoding")) ?? "");
  await dropTrial(notes.to, database);
  await notes.to.query(
    `create database ${trial} template template0 encoding ${encoding} locale_provider libc locale 'C'`,
  );
  try {
    await loadDefinitions(
      copying,
      await definitionsOf(copying.folder, copying.from, database.name),
      trial,
      database.name,
    );
    const entries = entriesOf(await definitionsOf(copying.folder, copying.to, trial));
    return { entries, parts: await within(side, trial, partsOf) };
  } finally {
    await dropTrial(notes.to, database);
  }
}
