/**
 * Begins a move, or goes on with one: roles and definitions first, then Postgres copies the rows by itself, and follows. It can be
 * repeated at any time, and brings along what is new.
 */

import { type Client, escapeIdentifier } from "pg";
import type { Endpoint, StartRequest, StartResult, WorkerFailure } from "./api.js";
import { schemaDifferences } from "./cutover/completeness.js";
import { terminateSessions } from "./cutover/terminate_sessions.js";
import { copyUnreplicated } from "./cutover/unreplicated.js";
import { blockWrites } from "./cutover/write_triggers.js";
import { MigrationRefused } from "./error.js";
import { announceStart, takeMigrationLock, withdrawStart } from "./lock.js";
import { requireReadyToStart } from "./preflight/enforce.js";
import { type CatchUp, replicationFailure, requireCatchUp } from "./replication/catch_up.js";
import { beginSubscribing, recordLeader } from "./replication/leader_tracking.js";
import { leadershipOf } from "./replication/leadership.js";
import {
  createOwnSchema,
  databasesToMigrate,
  publish,
  publishedTables,
  setPublished,
  setReplicaIdentities,
} from "./replication/publication.js";
import { preparePublisher } from "./replication/publisher.js";
import { recordPublisher, requireNoPublisherFailover } from "./replication/publisher_failover.js";
import {
  dropCopySlots,
  dropSlot,
  hasLostCopySlot,
  majorOf,
  type Publisher,
  slotOf,
  subscribe,
  unsubscribe,
} from "./replication/subscription.js";
import { dropBlockingForeignKeys, installTruncateFunctions } from "./replication/truncate.js";
import { WorkerFailed, workerFailure } from "./replication/worker_failure.js";
import { applySchemaChanges } from "./schema/apply_changes.js";
import { findPrograms } from "./schema/client_programs.js";
import { createDatabase, type SchemaCopy, schemaCopyOf } from "./schema/copy.js";
import { abandonTableSyncs, installDdlApply } from "./schema/ddl_apply.js";
import { captureTableShapes, installDdlCapture } from "./schema/ddl_capture.js";
import { fingerprintsOf, recordFingerprints } from "./schema/fingerprints.js";
import { copyDatabaseSettings, copyRoles } from "./schema/roles.js";
import { firstValue, rowsOf, STATE_DATABASE, withSession } from "./session.js";
import { recordSourceAddress, requireSameMigration, systemIdentifierOf } from "./source_address.js";
import {
  createState,
  type MigratedDatabase,
  type MigrationState,
  makeReadable,
  readState,
  recordDatabase,
  stateIn,
} from "./state.js";
import { upgradeMigration } from "./upgrade.js";

interface Work extends StartRequest {
  readonly copying: SchemaCopy;
  readonly publisher: Publisher;
  readonly notes: { readonly from: Client; readonly to: Client };
}

const ANOTHER = "another command changes the sides at the same time";
const SESSIONS_END_WITHIN_MS = 10_000;

/** The part of `start` that only reads. `quorate move check` runs it too. */
export async function planStart(from: Endpoint, to: Endpoint) {
  const [before, there] = [await readState(from), await readState(to)];
  await requireSameMigration(to, there, from);
  await requireSameMigration(from, before, to);
  mustBeBeforeSwitch(before, there);
  // Two new sides never name the same slot: one that was given up, and comes back, would take rows away from the other.
  const system = await systemIdentifierOf(to);
  const moving = (await databasesToMigrate(from)).map(({ name, id }) => ({ name, id: id + system }));
  if (moving.length === 0) throw new MigrationRefused("the old side has no database to move", "check the address");
  const copies = new Set(there?.databases.map(({ name }) => name));
  await mustBeFree(
    to,
    moving.filter(({ name }) => !copies.has(name)),
  );
  return { there, system, moving, copies };
}

export async function start(asked: StartRequest): Promise<StartResult> {
  const { source: from, target: to, report: say } = asked;
  const { there, system, moving, copies } = await planStart(from, to);
  const databases = moving.map(({ name }) => name);
  const toCopy = databases.filter((name) => asked.resync || !copies.has(name));
  if (!asked.resync) await requireNoPublisherFailover(from, to);
  await requireReadyToStart({ ...asked, databases }, toCopy);
  await upgradeMigration(asked.source, asked.target, asked);
  await createState(from, "open", system);
  await createState(to, "follows", await systemIdentifierOf(from));
  // From here on quorate move cancel finds what there is to undo.
  await recordSourceAddress(to, from);
  return withSession(from, STATE_DATABASE, (onSource) =>
    withSession(to, STATE_DATABASE, async (onTarget) => {
      await announceStart(onTarget);
      await asked.keepLeader();
      const leader = await beginSubscribing(to, asked.resync || copies.size === 0);
      const work = await workOf(asked, { from: onSource, to: onTarget }, databases, copies.size > 0);
      say("copying roles");
      const withPasswords = await copyRoles(work.copying, onTarget);
      await bring(work, moving, there);
      await recordLeader(to, leader);
      await withdrawStart(onTarget);
      return { databases, withPasswords };
    }),
  );
}

function mustBeBeforeSwitch(before: MigrationState | null, there: MigrationState | null): void {
  const state = before?.access.state;
  if (state === "follows" || (there !== null && there.access.state !== "follows"))
    throw new MigrationRefused(
      "the new side has taken over already",
      "quorate move back returns, quorate move end forgets the old side",
    );
  if (state === "shut") throw new MigrationRefused(ANOTHER, "see quorate move status");
  if (state === "ended" || (before === null && there !== null))
    throw new MigrationRefused(
      "an earlier quorate move cancel did not come to its end",
      "repeat it, with the address of the old side",
    );
}

async function workOf(
  asked: StartRequest,
  notes: Work["notes"],
  databases: readonly string[],
  hasCopies: boolean,
): Promise<Work> {
  const converted = (await firstValue(notes.to, "select converts::text from quorate_move.door")) === "true";
  if (asked.convert && !converted) {
    if (hasCopies && !asked.resync)
      throw new MigrationRefused(
        "the copy has begun in the encoding of the old side",
        "quorate move start --convert --anew",
      );
    await notes.to.query("update quorate_move.door set converts = true");
  }
  const [copying, publisher] = [
    await schemaCopyOf({ from: asked.source, to: asked.target, binDirs: asked.binDirs }, notes),
    await preparePublisher({ ...asked, publisher: asked.source, subscriber: asked.target, databases }),
  ];
  return { ...asked, convert: asked.convert || converted, notes, copying, publisher };
}

/** A database of the same name may be the only copy of something. */
async function mustBeFree(to: Endpoint, moving: readonly MigratedDatabase[]): Promise<void> {
  const names = moving.map(({ name }) => name).filter((name) => name !== "postgres");
  const taken = await withSession(to, "template1", (client) =>
    rowsOf(client, "select datname as name from pg_catalog.pg_database where datname = any($1)", [names]),
  );
  if (taken.length > 0)
    throw new MigrationRefused(
      `the new side has databases of these names: ${taken.map(({ name }) => name).join(", ")}`,
      "drop them there if they are of no use, and repeat the command",
    );
  if (!moving.some(({ name }) => name === "postgres")) return;
  const tables = await withSession(to, "postgres", publishedTables);
  if (tables.length > 0)
    throw new MigrationRefused(
      `the database postgres of the new side has tables: ${tables.join(", ")}`,
      "drop them there if they are of no use, and repeat the command",
    );
}

async function bring(work: Work, moving: readonly MigratedDatabase[], there: MigrationState | null): Promise<void> {
  const { source: from, target: to, notes, report: say, resync: anew } = work;
  const fresh: MigratedDatabase[] = [];
  for (const database of moving) {
    // One that was dropped and made again has another id.
    const known = there?.databases.find(({ name }) => name === database.name);
    await recordDatabase(notes.from, database);
    if (known !== undefined && !anew && (await isSubscribed(to, database))) continue;
    if (known !== undefined) await dropCopy(work, known);
    say(`${database.name}: copying the schema`);
    await withSession(from, database.name, (client) => copyDefinitions(work, database, client));
    fresh.push(database);
  }
  // Only now: the tables of one database would take the workers that the next one needs for its shapes.
  for (const database of fresh) await copyRows(work, database);
  for (const database of moving) {
    if (!fresh.includes(database)) await resume(work, database);
    await copyDatabaseSettings(work.copying, notes.to, database);
    await completeCopy(work, database);
  }
}

/** Also gives a migration that was started without write block triggers its triggers. */
async function completeCopy({ source, target, notes, report }: Work, database: MigratedDatabase): Promise<void> {
  const say = (line: string) => report(`${database.name}: ${line}`);
  await withSession(source, database.name, (from) =>
    withSession(target, database.name, async (to) => {
      await excludeCutover(notes, to);
      await blockWrites(to, say);
      await copyUnreplicated(notes, { database, from, to }, say);
    }),
  );
}

async function copyDefinitions(work: Work, database: MigratedDatabase, from: Client): Promise<void> {
  const { notes, publisher } = work;
  await createOwnSchema(from);
  await installDdlCapture(from);
  await setPublished(from, []);
  await setReplicaIdentities(notes.from, from, database);
  await recordFingerprints(notes.from, database, await fingerprintsOf(from));
  const shapes = await captureTableShapes(from);
  await recordDatabase(notes.to, database);
  if (database.name === "postgres") {
    // It is there already, and a session keeps the default that it has begun with.
    await makeReadable(notes.to, database);
    await terminateSessions(notes.to, [database.name], [], performance.now() + SESSIONS_END_WITHIN_MS);
  }
  await recordPublisher(work.target, database, await leadershipOf(work.source));
  await createDatabase(work.copying, database.name, work.convert);
  await withSession(work.target, database.name, async (to) => {
    await installDdlApply(to, shapes);
    await blockWrites(to, work.report);
    await installTruncateFunctions(to);
    await recordFingerprints(notes.to, database, await fingerprintsOf(to));
    work.report(`${database.name}: creating the subscription and its replication slot`);
    await subscribe(to, database, { publisher, after: null });
    // Shapes come in their order only once their own table is copied, which could wait behind the largest ones.
    await requireCatchUp({ database, from, to, say: (line) => work.report(`${database.name}: ${line}`) });
  });
}

async function copyRows(
  { source: from, target: to, notes, report: say }: Work,
  database: MigratedDatabase,
): Promise<void> {
  await withSession(from, database.name, (client) => publish(notes.from, client, database));
  await withSession(to, database.name, (client) =>
    client.query(`alter subscription ${slotOf(database)} refresh publication`),
  );
  say(`${database.name}: its rows are being copied`);
}

async function isSubscribed(to: Endpoint, database: MigratedDatabase): Promise<boolean> {
  const exists = await withSession(to, "template1", (client) =>
    firstValue(client, "select 1 from pg_catalog.pg_subscription where subname = $1", [slotOf(database)]),
  );
  return exists !== null;
}

/** Applies the schema changes since the last start, repairs what a worker cannot get past, and verifies that changes arrive. */
async function resume(work: Work, database: MigratedDatabase): Promise<void> {
  const say = (line: string) => work.report(`${database.name}: ${line}`);
  await withSession(work.source, database.name, (from) =>
    withSession(work.target, database.name, async (to) => {
      const pair = { database, from, to, say };
      // The migration may have been started by a version without them.
      await installTruncateFunctions(to);
      if (await hasLostCopySlot(pair)) await abandonTableSyncs(to);
      const known = await workerFailure(to, database);
      if (known?.cause === "truncate") await repair(work, pair, known);
      for (let repaired = false; ; repaired = true) {
        await synchronizeIfChanged(work, pair);
        const failure = await replicationFailure(pair);
        if (failure === null) return;
        if (repaired || !(await repair(work, pair, failure))) throw new WorkerFailed(database, failure);
      }
    }),
  );
}

/** The schema synchronization that follows restores what this removes. @returns whether it has changed anything. */
async function repair({ notes }: Work, { to, say }: CatchUp, { cause, worker }: WorkerFailure): Promise<boolean> {
  if (cause !== "truncate" && worker !== "table_sync") return false;
  await excludeCutover(notes, to);
  if (cause !== "truncate") return abandonTableSyncs(to);
  say("dropping foreign keys on the target until a TRUNCATE has been applied");
  return dropBlockingForeignKeys(to);
}

async function synchronizeIfChanged(work: Work, pair: CatchUp): Promise<void> {
  const { notes, binDirs } = work;
  const { database, from, to, say } = pair;
  if ((await schemaDifferences(notes, pair, work.source)).length === 0) return;
  await excludeCutover(notes, to);
  say("comparing the schemas");
  // An older pg_dump cannot read the target.
  const major = await majorOf(to);
  const copying = { ...work.copying, folder: await findPrograms(binDirs, major, major) };
  await applySchemaChanges({ database, side: work.target, from, to, notes, copying, say });
}

/** A switch that is under way fails by it, unless it has shut the old side already. @param client in a database of the new side. */
async function excludeCutover(notes: Work["notes"], client: Client): Promise<void> {
  await takeMigrationLock(client);
  if ((await stateIn(notes.from))?.access.state !== "open")
    throw new MigrationRefused(ANOTHER, "see quorate move status");
}

/** No switch begins any more, until this start has come to its end. */
const GIVE_UP_COPY = "update quorate_move.door set leader = null where state = 'follows' and turn = 0 returning 1";

/** Only a copy that has never served: the door of the new side tells. */
async function dropCopy(
  { source: from, target: to, notes, report: say }: Work,
  database: MigratedDatabase,
): Promise<void> {
  if ((await firstValue(notes.to, GIVE_UP_COPY)) === null)
    throw new MigrationRefused(
      `the new side has served, so its ${database.name} is not dropped`,
      "quorate move end or cancel, then drop it yourself if it is of no use, and begin again",
    );
  say(`${database.name}: drops the first copy`);
  const exists = "select 1 from pg_catalog.pg_database where datname = $1 and datallowconn";
  if ((await firstValue(notes.to, exists, [database.name])) !== null)
    await withSession(to, database.name, async (client) => {
      await excludeCutover(notes, client);
      await unsubscribe(client, database);
    });
  await withSession(from, STATE_DATABASE, (client) => dropSlot(client, database));
  await dropCopySlots(notes, database);
  if (database.name !== "postgres")
    await notes.to.query(`drop database if exists ${escapeIdentifier(database.name)} with (force)`);
}
