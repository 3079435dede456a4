/**
 * Begins a move, or goes on with one: roles and definitions first, then Postgres copies the rows by itself, and follows. It can be
 * repeated at any time, and brings along what is new.
 */

import { type Client, escapeIdentifier } from "pg";
import type { Side, StartAsked, Started } from "./api.js";
import { leftBehind } from "./cutover/completeness.js";
import { closeSessions } from "./cutover/terminate_sessions.js";
import { MoveRefused } from "./error.js";
import { claim } from "./lock.js";
import { mustNotSpoilRows } from "./preflight/findings.js";
import { mustArrive } from "./replication/catch_up.js";
import { beginToFollow, noteLeader } from "./replication/leader_tracking.js";
import {
  identifyRows,
  makeOwnSchema,
  movingDatabases,
  publish,
  publishedTables,
  setPublished,
} from "./replication/publication.js";
import {
  dropCopySlots,
  dropSlot,
  hasLostCopySlot,
  majorOf,
  type Source,
  slotOf,
  sourceOf,
  subscribe,
  unsubscribe,
} from "./replication/subscription.js";
import { bringChanges } from "./schema/apply_changes.js";
import { findPrograms } from "./schema/client_programs.js";
import { bringDatabase, type Copying, copyingOf } from "./schema/copy.js";
import { beginToHold, giveUpCatchUps } from "./schema/ddl_apply.js";
import { tellShapes, watchShapes } from "./schema/ddl_capture.js";
import { fingerprintsOf, noteFingerprints } from "./schema/fingerprints.js";
import { bringRoles, bringSettings } from "./schema/roles.js";
import { enter, NOTES, one, rowsOf, within } from "./session.js";
import { mustBeSame, noteOldSide, systemOf } from "./source_address.js";
import { type Moving, makeNotes, makeReadable, type Note, noteDatabase, noteIn, readNote } from "./state.js";

interface Work extends StartAsked {
  readonly copying: Copying;
  readonly source: Source;
  readonly notes: { readonly from: Client; readonly to: Client };
}

const ANOTHER = "another command changes the sides at the same time";
const SESSIONS_END_WITHIN_MS = 10_000;

export async function start(asked: StartAsked): Promise<Started> {
  const { from, to, say } = asked;
  const [before, there] = [await readNote(from), await readNote(to)];
  await mustBeSame(to, there, from);
  await mustBeSame(from, before, to);
  mustBeBeforeSwitch(before, there);
  // Two new sides never name the same slot: one that was given up, and comes back, would take rows away from the other.
  const system = await systemOf(to);
  const moving = (await movingDatabases(from)).map(({ name, id }) => ({ name, id: id + system }));
  if (moving.length === 0) throw new MoveRefused("the old side has no database to move", "check the address");
  const copies = new Set(there?.databases.map(({ name }) => name));
  await mustBeFree(
    to,
    moving.filter(({ name }) => !copies.has(name)),
  );
  for (const { name } of moving) await within(from, name, mustNotSpoilRows);
  await makeNotes(from, "open", system);
  await makeNotes(to, "follows", await systemOf(from));
  // From here on quorate move cancel finds what there is to undo.
  await noteOldSide(to, from);
  await asked.keepLeader();
  const leader = await beginToFollow(to, asked.anew || copies.size === 0);
  const notes = { from: await enter(from, NOTES), to: await enter(to, NOTES) };
  try {
    const work = await workOf(asked, notes, copies.size > 0);
    say("roles");
    const withPasswords = await bringRoles(work.copying, notes.to);
    await bring(work, moving, there);
    await noteLeader(to, leader);
    return { databases: moving.map(({ name }) => name), withPasswords };
  } finally {
    await Promise.all([notes.from.end(), notes.to.end()]);
  }
}

function mustBeBeforeSwitch(before: Note | null, there: Note | null): void {
  const state = before?.door.state;
  if (state === "follows" || (there !== null && there.door.state !== "follows"))
    throw new MoveRefused(
      "the new side has taken over already",
      "quorate move back returns, quorate move end forgets the old side",
    );
  if (state === "shut") throw new MoveRefused(ANOTHER, "see quorate move status");
  if (state === "ended" || (before === null && there !== null))
    throw new MoveRefused(
      "an earlier quorate move cancel did not come to its end",
      "repeat it, with the address of the old side",
    );
}

async function workOf(asked: StartAsked, notes: Work["notes"], hasCopies: boolean): Promise<Work> {
  const converted = (await one(notes.to, "select converts::text from quorate_move.door")) === "true";
  if (asked.convert && !converted) {
    if (hasCopies && !asked.anew)
      throw new MoveRefused(
        "the copy has begun in the encoding of the old side",
        "quorate move start --convert --anew",
      );
    await notes.to.query("update quorate_move.door set converts = true");
  }
  const [copying, source] = [await copyingOf(asked, notes), await sourceOf(asked.from, notes.from)];
  return { ...asked, convert: asked.convert || converted, notes, copying, source };
}

/** A database of the same name may be the only copy of something. */
async function mustBeFree(to: Side, moving: readonly Moving[]): Promise<void> {
  const names = moving.map(({ name }) => name).filter((name) => name !== "postgres");
  const taken = await within(to, "template1", (client) =>
    rowsOf(client, "select datname as name from pg_catalog.pg_database where datname = any($1)", [names]),
  );
  if (taken.length > 0)
    throw new MoveRefused(
      `the new side has databases of these names: ${taken.map(({ name }) => name).join(", ")}`,
      "drop them there if they are of no use, and repeat the command",
    );
  if (!moving.some(({ name }) => name === "postgres")) return;
  const tables = await within(to, "postgres", publishedTables);
  if (tables.length > 0)
    throw new MoveRefused(
      `the database postgres of the new side has tables: ${tables.join(", ")}`,
      "drop them there if they are of no use, and repeat the command",
    );
}

async function bring(work: Work, moving: readonly Moving[], there: Note | null): Promise<void> {
  const { from, to, notes, say, anew } = work;
  const fresh: Moving[] = [];
  for (const database of moving) {
    // One that was dropped and made again has another id.
    const known = there?.databases.find(({ name }) => name === database.name);
    await noteDatabase(notes.from, database);
    if (known !== undefined && !anew && (await isSubscribed(to, database))) continue;
    if (known !== undefined) await dropCopy(work, known);
    say(`${database.name}: definitions`);
    await within(from, database.name, (client) => copyDefinitions(work, database, client));
    fresh.push(database);
  }
  // Only now: the tables of one database would take the workers that the next one needs for its shapes.
  for (const database of fresh) await copyRows(work, database);
  for (const database of moving) {
    if (!fresh.includes(database)) await bringNew(work, database);
    await bringSettings(work.copying, notes.to, database);
  }
}

async function copyDefinitions(work: Work, database: Moving, from: Client): Promise<void> {
  const { notes, source } = work;
  await makeOwnSchema(from);
  await watchShapes(from);
  await setPublished(from, []);
  await identifyRows(notes.from, from, database);
  await noteFingerprints(notes.from, database, await fingerprintsOf(from));
  const shapes = await tellShapes(from);
  await noteDatabase(notes.to, database);
  if (database.name === "postgres") {
    // It is there already, and a session keeps the default that it has begun with.
    await makeReadable(notes.to, database);
    await closeSessions(notes.to, [database.name], [], performance.now() + SESSIONS_END_WITHIN_MS);
  }
  await bringDatabase(work.copying, database.name, work.convert);
  await within(work.to, database.name, async (to) => {
    await beginToHold(to, shapes);
    await noteFingerprints(notes.to, database, await fingerprintsOf(to));
    await subscribe(to, database, { side: work.to, source, after: null });
    // Shapes come in their order only once their own table is copied, which could wait behind the largest ones.
    await mustArrive({ database, from, to, say: (line) => work.say(`${database.name}: ${line}`) });
  });
}

async function copyRows({ from, to, notes, say }: Work, database: Moving): Promise<void> {
  await within(from, database.name, (client) => publish(notes.from, client, database));
  await within(to, database.name, (client) =>
    client.query(`alter subscription ${slotOf(database)} refresh publication`),
  );
  say(`${database.name}: its rows are being copied`);
}

async function isSubscribed(to: Side, database: Moving): Promise<boolean> {
  const exists = await within(to, "template1", (client) =>
    one(client, "select 1 from pg_catalog.pg_subscription where subname = $1", [slotOf(database)]),
  );
  return exists !== null;
}

/** What applications have made or changed since. */
async function bringNew(work: Work, database: Moving): Promise<void> {
  const { notes, binDirs } = work;
  const say = (line: string) => work.say(`${database.name}: ${line}`);
  await within(work.from, database.name, (from) =>
    within(work.to, database.name, async (to) => {
      if (await hasLostCopySlot({ from, to })) await giveUpCatchUps(to);
      if ((await leftBehind(notes, { database, from, to }, work.from)).length === 0) return;
      await keepSwitchOut(notes, to);
      say("compares the definitions of both sides");
      // An older pg_dump cannot read the new side.
      const major = await majorOf(to);
      const copying = { ...work.copying, folder: await findPrograms(binDirs, major, major) };
      await bringChanges({ database, side: work.to, from, to, notes, copying, say });
    }),
  );
}

/** A switch that is under way fails by it, unless it has shut the old side already. @param client in a database of the new side. */
async function keepSwitchOut(notes: Work["notes"], client: Client): Promise<void> {
  await claim(client);
  if ((await noteIn(notes.from))?.door.state !== "open") throw new MoveRefused(ANOTHER, "see quorate move status");
}

/** No switch begins any more, until this start has come to its end. */
const GIVE_UP_COPY = "update quorate_move.door set leader = null where state = 'follows' and turn = 0 returning 1";

/** Only a copy that has never served: the door of the new side tells. */
async function dropCopy({ from, to, notes, say }: Work, database: Moving): Promise<void> {
  if ((await one(notes.to, GIVE_UP_COPY)) === null)
    throw new MoveRefused(
      `the new side has served, so its ${database.name} is not dropped`,
      "quorate move end or cancel, then drop it yourself if it is of no use, and begin again",
    );
  say(`${database.name}: drops the first copy`);
  const exists = "select 1 from pg_catalog.pg_database where datname = $1 and datallowconn";
  if ((await one(notes.to, exists, [database.name])) !== null)
    await within(to, database.name, async (client) => {
      await keepSwitchOut(notes, client);
      await unsubscribe(client, database);
    });
  await within(from, NOTES, (client) => dropSlot(client, database));
  await dropCopySlots(notes, database);
  if (database.name !== "postgres")
    await notes.to.query(`drop database if exists ${escapeIdentifier(database.name)} with (force)`);
}
