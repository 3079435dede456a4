/**
 * Starts or resumes a migration: copies roles and schemas, and creates the subscriptions that copy the rows and
 * replicate changes. It can be repeated at any time, and then applies what has changed.
 */

import { type Client, escapeIdentifier } from "pg";
import type { Endpoint, StartRequest, StartResult, WorkerFailure } from "../schema.js";
import { schemaDifferences } from "./cutover/completeness.js";
import { concurrentCutover } from "./cutover/prepare.js";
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
  createMigrationSchema,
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
import { announceTruncates, dropBlockingForeignKeys, installTruncateFunctions } from "./replication/truncate.js";
import { workerFailed, workerFailure } from "./replication/worker_failure.js";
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
  readonly schemaCopy: SchemaCopy;
  readonly publisher: Publisher;
  readonly state: { readonly from: Client; readonly to: Client };
}

const SESSIONS_END_WITHIN_MS = 10_000;

/** The part of `start` that only reads. `quorate migrate check` runs it too. */
export async function planStart(from: Endpoint, to: Endpoint) {
  const [sourceState, targetState] = [await readState(from), await readState(to)];
  await requireSameMigration(to, targetState, from);
  await requireSameMigration(from, sourceState, to);
  requireNoCutover(sourceState, targetState);
  // Slot names differ between targets: an abandoned target that comes back must not consume the changes of the current
  // one.
  const system = await systemIdentifierOf(to);
  const migrated = (await databasesToMigrate(from)).map(({ name, id }) => ({ name, id: id + system }));
  if (migrated.length === 0)
    throw new MigrationRefused("the source cluster has no database to migrate", "check the address", "no_databases");
  const copies = new Set(targetState?.databases.map(({ name }) => name));
  await requireUnusedNames(
    to,
    migrated.filter(({ name }) => !copies.has(name)),
  );
  return { ofTarget: targetState, system, migrated, copies };
}

export async function start(request: StartRequest): Promise<StartResult> {
  const { source: from, target: to, report } = request;
  const { ofTarget: targetState, system, migrated, copies } = await planStart(from, to);
  const databases = migrated.map(({ name }) => name);
  const toCopy = databases.filter((name) => request.resync || !copies.has(name));
  if (!request.resync) await requireNoPublisherFailover(from, to);
  await requireReadyToStart({ ...request, databases }, toCopy);
  await upgradeMigration(request.source, request.target, request);
  await createState(from, "open", system);
  await createState(to, "follows", await systemIdentifierOf(from));
  // From here on quorate migrate cancel finds what there is to undo.
  await recordSourceAddress(to, from);
  return withSession(from, STATE_DATABASE, (onSource) =>
    withSession(to, STATE_DATABASE, async (onTarget) => {
      await announceStart(onTarget);
      await request.keepLeader();
      const leader = await beginSubscribing(to, request.resync || copies.size === 0);
      const work = await workOf(request, { from: onSource, to: onTarget }, databases, copies.size > 0);
      report("copying roles");
      const withPasswords = await copyRoles(work.schemaCopy, onTarget);
      await copyDatabases(work, migrated, targetState);
      await recordLeader(to, leader);
      await withdrawStart(onTarget);
      return { databases, withPasswords };
    }),
  );
}

function requireNoCutover(sourceState: MigrationState | null, targetState: MigrationState | null): void {
  const access = sourceState?.access.state;
  if (access === "follows" || (targetState !== null && targetState.access.state !== "follows"))
    throw new MigrationRefused(
      "the cutover to the target cluster has already happened",
      "quorate migrate back rolls it back, quorate migrate end finishes the migration",
      "already_cut_over",
    );
  if (access === "shut") throw concurrentCutover();
  if (access === "ended" || (sourceState === null && targetState !== null))
    throw new MigrationRefused(
      "an earlier quorate migrate cancel did not finish",
      "repeat it with the address of the source cluster",
      "cancel_incomplete",
    );
}

async function workOf(
  request: StartRequest,
  state: Work["state"],
  databases: readonly string[],
  hasCopies: boolean,
): Promise<Work> {
  const converted = (await firstValue(state.to, "select converts::text from quorate_move.door")) === "true";
  if (request.convert && !converted) {
    if (hasCopies && !request.resync)
      throw new MigrationRefused(
        "the databases were already copied in the encoding of the source",
        "quorate migrate start --convert --resync",
        "convert_needs_resync",
      );
    await state.to.query("update quorate_move.door set converts = true");
  }
  const [schemaCopy, publisher] = [
    await schemaCopyOf({ from: request.source, to: request.target, binDirs: request.binDirs }, state),
    await preparePublisher({ ...request, publisher: request.source, subscriber: request.target, databases }),
  ];
  return { ...request, convert: request.convert || converted, state, schemaCopy, publisher };
}

/** A database of the same name may be the only copy of something. */
async function requireUnusedNames(to: Endpoint, migrated: readonly MigratedDatabase[]): Promise<void> {
  const names = migrated.map(({ name }) => name).filter((name) => name !== "postgres");
  const taken = await withSession(to, "template1", (client) =>
    rowsOf(client, "select datname as name from pg_catalog.pg_database where datname = any($1)", [names]),
  );
  if (taken.length > 0)
    throw new MigrationRefused(
      `databases already exist on the target cluster: ${taken.map(({ name }) => name).join(", ")}`,
      "drop them on the target if they are not needed, and repeat the command",
      "target_database_exists",
    );
  if (!migrated.some(({ name }) => name === "postgres")) return;
  const tables = await withSession(to, "postgres", publishedTables);
  if (tables.length > 0)
    throw new MigrationRefused(
      `database postgres of the target cluster has tables: ${tables.join(", ")}`,
      "drop them on the target if they are not needed, and repeat the command",
      "target_postgres_not_empty",
    );
}

async function copyDatabases(
  work: Work,
  migrated: readonly MigratedDatabase[],
  targetState: MigrationState | null,
): Promise<void> {
  const { source: from, target: to, state, report, resync } = work;
  const created: MigratedDatabase[] = [];
  for (const database of migrated) {
    // A database that was dropped and created again has another id.
    const known = targetState?.databases.find(({ name }) => name === database.name);
    await recordDatabase(state.from, database);
    if (known !== undefined && !resync && (await isSubscribed(to, database))) continue;
    if (known !== undefined) await dropCopy(work, known);
    report(`${database.name}: copying the schema`);
    await withSession(from, database.name, (client) => copySchema(work, database, client));
    created.push(database);
  }
  // Last, or the tables of one database would occupy the workers that the next one needs for its DDL table.
  for (const database of created) await copyRows(work, database);
  for (const database of migrated) {
    if (!created.includes(database)) await resume(work, database);
    await copyDatabaseSettings(work.schemaCopy, state.to, database);
    await completeCopy(work, database);
  }
}

/** Also gives a migration that was started without write block triggers its triggers. */
async function completeCopy(work: Work, database: MigratedDatabase): Promise<void> {
  const { source, target, state } = work;
  const report = (line: string) => work.report(`${database.name}: ${line}`);
  await withSession(source, database.name, (from) =>
    withSession(target, database.name, async (to) => {
      await excludeCutover(state, to);
      await blockWrites(to, report);
      await copyUnreplicated(state, { database, from, to }, report);
    }),
  );
}

async function copySchema(work: Work, database: MigratedDatabase, from: Client): Promise<void> {
  const { state, publisher } = work;
  await createMigrationSchema(from);
  await installDdlCapture(from);
  await setPublished(from, []);
  await setReplicaIdentities(state.from, from, database);
  await recordFingerprints(state.from, database, await fingerprintsOf(from));
  const shapes = await captureTableShapes(from);
  await recordDatabase(state.to, database);
  if (database.name === "postgres") {
    // This database already exists, and open sessions keep the default that they started with.
    await makeReadable(state.to, database);
    await terminateSessions(state.to, [database.name], [], performance.now() + SESSIONS_END_WITHIN_MS);
  }
  await recordPublisher(work.target, database, await leadershipOf(work.source));
  await createDatabase(work.schemaCopy, database.name, work.convert);
  await withSession(work.target, database.name, async (to) => {
    await installDdlApply(to, shapes);
    await blockWrites(to, work.report);
    await installTruncateFunctions(to);
    await recordFingerprints(state.to, database, await fingerprintsOf(to));
    work.report(`${database.name}: creating the subscription and its replication slot`);
    await subscribe(to, database, { publisher, after: null });
    // DDL is applied in order only once its own table is copied, which must not queue behind the largest tables.
    await requireCatchUp({ database, from, to, report: (line) => work.report(`${database.name}: ${line}`) });
  });
}

async function copyRows({ source: from, target: to, state, report }: Work, database: MigratedDatabase): Promise<void> {
  await withSession(from, database.name, (client) => publish(state.from, client, database));
  await withSession(to, database.name, (client) =>
    client.query(`alter subscription ${slotOf(database)} refresh publication`),
  );
  report(`${database.name}: copying rows in the background`);
}

async function isSubscribed(to: Endpoint, database: MigratedDatabase): Promise<boolean> {
  const exists = await withSession(to, "template1", (client) =>
    firstValue(client, "select 1 from pg_catalog.pg_subscription where subname = $1", [slotOf(database)]),
  );
  return exists !== null;
}

/**
 * Applies the schema changes since the last start, repairs what a worker cannot get past, and verifies that changes
 * arrive.
 */
async function resume(work: Work, database: MigratedDatabase): Promise<void> {
  const report = (line: string) => work.report(`${database.name}: ${line}`);
  await withSession(work.source, database.name, (from) =>
    withSession(work.target, database.name, async (to) => {
      const pair = { database, from, to, report };
      // The migration may have been started by a version without them.
      await installTruncateFunctions(to);
      await announceTruncates(from);
      if (await hasLostCopySlot(pair)) await abandonTableSyncs(to);
      const known = await workerFailure(to, database);
      if (known?.cause === "truncate") await repair(work, pair, known);
      for (let repaired = false; ; repaired = true) {
        await synchronizeIfChanged(work, pair);
        const failure = await replicationFailure(pair);
        if (failure === null) return;
        if (repaired || !(await repair(work, pair, failure))) throw workerFailed(database, failure);
      }
    }),
  );
}

/** The schema synchronization that follows restores what this removes. @returns whether it has changed anything. */
async function repair({ state }: Work, { to, report }: CatchUp, { cause, worker }: WorkerFailure): Promise<boolean> {
  if (cause !== "truncate" && worker !== "table_sync") return false;
  await excludeCutover(state, to);
  if (cause !== "truncate") return abandonTableSyncs(to);
  report("dropping foreign keys on the target until a TRUNCATE has been applied");
  return dropBlockingForeignKeys(to);
}

async function synchronizeIfChanged(work: Work, pair: CatchUp): Promise<void> {
  const { state, binDirs } = work;
  const { database, from, to, report } = pair;
  if ((await schemaDifferences(state, pair, work.source)).length === 0) return;
  await excludeCutover(state, to);
  report("comparing the schemas");
  // An older pg_dump cannot read the target.
  const major = await majorOf(to);
  const schemaCopy = { ...work.schemaCopy, binDir: await findPrograms(binDirs, major, major) };
  await applySchemaChanges({ database, from, to, state, schemaCopy, report });
}

/** Makes a running cutover fail, unless it has already blocked writes. @param client in a database of the target. */
async function excludeCutover(state: Work["state"], client: Client): Promise<void> {
  await takeMigrationLock(client);
  if ((await stateIn(state.from))?.access.state !== "open") throw concurrentCutover();
}

/** Prevents any cutover until this start has finished. */
const INVALIDATE_COPY = "update quorate_move.door set leader = null where state = 'follows' and turn = 0 returning 1";

/** Only if the state of the target shows that it has never served. */
async function dropCopy({ source: from, target: to, state, report }: Work, database: MigratedDatabase): Promise<void> {
  if ((await firstValue(state.to, INVALIDATE_COPY)) === null)
    throw new MigrationRefused(
      `the target cluster has accepted writes, so its database ${database.name} is not dropped`,
      "quorate migrate end or cancel, then drop the database yourself if it is not needed, and start again",
      "target_has_served",
    );
  report(`${database.name}: dropping the previous copy`);
  const exists = "select 1 from pg_catalog.pg_database where datname = $1 and datallowconn";
  if ((await firstValue(state.to, exists, [database.name])) !== null)
    await withSession(to, database.name, async (client) => {
      await excludeCutover(state, client);
      await unsubscribe(client, database);
    });
  await withSession(from, STATE_DATABASE, (client) => dropSlot(client, database));
  await dropCopySlots(state, database);
  if (database.name !== "postgres")
    await state.to.query(`drop database if exists ${escapeIdentifier(database.name)} with (force)`);
}
