/** The progress and the health of a migration. */

import type { Client } from "pg";
import { connectionErrorMessage } from "../../../platform/errors.js";
import type { AccessState } from "../decide.js";
import type { DatabaseProgress, Endpoint, Progress } from "../schema.js";
import { schemaDifferences } from "./cutover/completeness.js";
import { MigrationRefused } from "./error.js";
import { isStartRunning } from "./lock.js";
import { howToFinish, leaderChangeSince, NO_LEADER } from "./replication/leader_tracking.js";
import { publisherFailover } from "./replication/publisher_failover.js";
import { errorsOf, slotOf } from "./replication/subscription.js";
import { workerFailure } from "./replication/worker_failure.js";
import { firstValue, type Row, rowsOf, STATE_DATABASE, withSession } from "./session.js";
import { requireSameMigration } from "./source_address.js";
import { type MigratedDatabase, type MigrationState, readState } from "./state.js";
import { waitsOn } from "./waits.js";

/** A cluster that has ended the migration serves as well. */
const SERVING: ReadonlySet<AccessState> = new Set(["open", "ended"]);

/** Null: no migration is in progress. */
export async function migrationProgress(source: Endpoint, target: Endpoint): Promise<Progress | null> {
  const starting = async () =>
    (await readState(target)) !== null && withSession(target, STATE_DATABASE, isStartRunning);
  // Checked before and after: a start may end or begin while the state is read.
  const wasStarting = await starting();
  const [sourceState, targetState] = [await readState(source), await readState(target)];
  if (sourceState === null && targetState?.access.state === "follows")
    throw new MigrationRefused(
      "the migration was cancelled on the source cluster only",
      "quorate migrate cancel clears the target cluster too",
      "cancel_incomplete",
    );
  if (sourceState === null || targetState === null) return null;
  await requireSameMigration(target, targetState, source);
  await requireSameMigration(source, sourceState, target);
  if (SERVING.has(sourceState.access.state) && SERVING.has(targetState.access.state))
    throw new MigrationRefused(
      "both clusters are recorded as serving: a cutover happened at this moment, or one cluster was restored from a backup",
      "repeat the command. If the error remains, keep applications away from the cluster that was restored",
      "both_serving",
    );
  const basis = { since: sourceState.since, broken: null, databases: [], start_running: false, waits: [] };
  if (sourceState.access.state === "shut" || targetState.access.state === "shut")
    return { ...basis, phase: "changing", serves: null };
  const running = {
    start_running: wasStarting || (await starting()),
    waits: [...(await waitsOn(source)), ...(await waitsOn(target))],
  };
  const copies = new Set(targetState.databases.map(({ name }) => name));
  const missing = sourceState.databases.filter(({ name }) => !copies.has(name)).map(({ name }) => name);
  // Until then databases and subscriptions are being created and dropped.
  if (
    running.start_running &&
    sourceState.access.state === "open" &&
    (targetState.leader === null || missing.length > 0)
  )
    return { ...basis, ...running, phase: "copying", serves: "old" };
  if (missing.length > 0 && sourceState.access.state === "open")
    throw new MigrationRefused(
      `quorate migrate start has not yet copied the schema of ${missing.join(", ")}`,
      "repeat quorate migrate start to see the error, or run quorate migrate cancel",
      "start_incomplete",
    );
  const serves = SERVING.has(sourceState.access.state) ? "old" : SERVING.has(targetState.access.state) ? "new" : null;
  const [publisher, subscriber] = serves === "new" ? [target, source] : [source, target];
  const subscriberState = serves === "new" ? sourceState : targetState;
  const databases: DatabaseProgress[] = [];
  // A cluster without reverse replication may reject every connection.
  for (const database of subscriberState.leader === NO_LEADER ? [] : sourceState.databases)
    databases.push(await databaseProgress(publisher, subscriber, database));
  const copying = databases.some(({ tables, copied }) => copied < tables);
  return {
    phase: serves === null ? "undecided" : serves === "new" ? "moved" : copying ? "copying" : "following",
    serves,
    since: (serves === "new" ? targetState : sourceState).since,
    ...(await brokenReason(publisher, subscriber, subscriberState, databases)),
    databases,
    ...running,
  };
}

async function brokenReason(
  publisher: Endpoint,
  subscriber: Endpoint,
  { leader, access }: MigrationState,
  databases: readonly DatabaseProgress[],
): Promise<Pick<Progress, "broken" | "brokenHint">> {
  if (leader === null)
    return { broken: `${subscriber.name} is not subscribed yet`, brokenHint: howToFinish(subscriber, access) };
  if (leader === NO_LEADER) return { broken: `${subscriber.name} receives no changes` };
  const lost = databases.filter(({ bytes_behind: behind }) => behind === null).map(({ name }) => name);
  if (lost.length > 0)
    return {
      broken:
        `the WAL that ${subscriber.name} needs for ${lost.join(", ")} has been removed: the serving cluster had a ` +
        "failover, or the subscriber was down for too long",
    };
  try {
    const change = await leaderChangeSince(subscriber, leader);
    if (change !== null) return { broken: change };
  } catch (error) {
    return brokenBy(error);
  }
  const failover = await publisherFailover(publisher, subscriber);
  return failover === null ? { broken: null } : brokenBy(failover);
}

function brokenBy(error: unknown): Pick<Progress, "broken" | "brokenHint"> {
  return error instanceof MigrationRefused
    ? { broken: error.reason, brokenHint: error.next }
    : { broken: connectionErrorMessage(error) };
}

const RELATIONS = `
  select srrelid::pg_catalog.regclass::text as name, srsubstate::text as state
    from pg_catalog.pg_subscription_rel join pg_catalog.pg_subscription s on s.oid = srsubid
   where subname = $1 and (pg_catalog.pg_identify_object('pg_class'::regclass, srrelid, 0)).schema <> 'quorate_move'`;
const COPYING = `
  select relid::pg_catalog.regclass::text as name, bytes_processed::text as bytes, tuples_processed::text as rows
    from pg_catalog.pg_stat_progress_copy where datname = pg_catalog.current_database()`;
const SIZES = `
  select relid::pg_catalog.regclass::text as name, pg_catalog.pg_table_size(relid)::text as bytes,
         greatest(n_live_tup, reltuples)::bigint::text as rows
    from pg_catalog.pg_stat_user_tables join pg_catalog.pg_class c on c.oid = relid where schemaname <> 'quorate'`;
const SLOT = `
  select (pg_catalog.pg_current_wal_lsn() - confirmed_flush_lsn)::text as behind, safe_wal_size::text as spare, active::text
    from pg_catalog.pg_replication_slots where slot_name = $1 and wal_status <> 'lost'`;
/** Average WAL rate, in bytes per second. */
export const WAL_RATE_SQL = `
  select (wal_bytes / greatest(1, extract(epoch from pg_catalog.now() - stats_reset)))::text from pg_catalog.pg_stat_wal`;

function databaseProgress(
  publisher: Endpoint,
  subscriber: Endpoint,
  database: MigratedDatabase,
): Promise<DatabaseProgress> {
  const inBoth = <T>(name: string, use: (sessions: Sessions) => Promise<T>) =>
    withSession(subscriber, name, (to) => withSession(publisher, name, (from) => use({ from, to })));
  return inBoth(STATE_DATABASE, (state) =>
    inBoth(database.name, async (ends) => ({
      ...(await replicationProgress(state, ends, database)),
      changed: await schemaDifferences(state, { database, ...ends }, publisher),
    })),
  );
}

/** On the publisher and on the subscriber. */
interface Sessions {
  readonly from: Client;
  readonly to: Client;
}

async function replicationProgress(state: Sessions, { from, to }: Sessions, database: MigratedDatabase) {
  const name = slotOf(database);
  const subscription = {
    relations: await rowsOf(to, RELATIONS, [name]),
    copying: await rowsOf(to, COPYING),
    errors: await errorsOf(to, database),
    failure: await workerFailure(to, database),
  };
  const sizes = await rowsOf(from, SIZES);
  const slot = await slotProgress(state.from, name);
  const ready = subscription.relations.filter((row) => row.state === "r").map((row) => row.name ?? null);
  const sizeOf = new Map(sizes.map((row) => [row.name ?? null, Number(row.bytes)]));
  const published = subscription.relations.map((row) => row.name ?? null);
  const tables = new Map(sizes.map((row) => [row.name, row]));
  const partialBytes = subscription.copying
    .filter((copy) => !ready.includes(copy.name ?? null))
    .reduce((sum, copy) => sum + copiedOf(copy, tables.get(copy.name)), 0);
  return {
    name: database.name,
    tables: published.length,
    copied: ready.length,
    bytes: total(published, sizeOf),
    bytes_copied: total(ready, sizeOf) + partialBytes,
    errors: subscription.errors,
    failure: subscription.failure,
    ...slot,
  };
}

/** By rows, if PostgreSQL has an estimate: as text they may take a hundred times their size on disk, or a tenth. */
function copiedOf(copy: Row, table: Row | undefined): number {
  const [bytes, rows] = [Number(table?.bytes ?? 0), Number(table?.rows ?? 0)];
  return Math.min(bytes, rows > 0 ? Math.round((bytes * Number(copy.rows)) / rows) : Number(copy.bytes));
}

async function slotProgress(client: Client, name: string) {
  const [slot] = await rowsOf(client, SLOT, [name]);
  const rate = Number((await firstValue(client, WAL_RATE_SQL)) ?? 0);
  const spare = slot?.spare == null ? null : Number(slot.spare);
  return {
    bytes_behind: slot === undefined ? null : Math.max(0, Number(slot.behind)),
    flows: slot?.active === "true",
    lasts_s: spare === null || rate <= 0 ? null : Math.round(spare / rate),
  };
}

function total(names: readonly (string | null)[], sizeOf: ReadonlyMap<string | null, number>): number {
  return names.reduce((sum, name) => sum + (sizeOf.get(name) ?? 0), 0);
}
