/**
 * Opens the target when the source is lost for good. Nothing can fence the source or confirm that its last changes
 * arrived, so this is the one operation that can lose acknowledged rows.
 * docs/operations/online-migration.md#if-the-source-is-lost
 */

import { type Client, DatabaseError } from "pg";
import { isFailure } from "../../../../core/failure.js";
import { INVALID_CONNINFO } from "../../../../postgres/session/conninfo.js";
import { destroyClient } from "../../../../postgres/session/destroy_client.js";
import { addressesOf, hostPortOf, openSession, uriWithDatabase } from "../../../../postgres/session/logical_session.js";
import type { Endpoint, PossibleLoss, SourceLostRequest } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { takeMigrationLock } from "../lock.js";
import { leaderChangeSince, NO_LEADER } from "../replication/leader_tracking.js";
import { USER_TABLES_SQL } from "../replication/publication.js";
import { dropSlot, slotOf, unsubscribe } from "../replication/subscription.js";
import { unsynchronizedTables } from "../schema/ddl_apply.js";
import { connectPrimary, firstValue, rowsOf, STATE_DATABASE, withSession } from "../session.js";
import { type MigratedDatabase, type MigrationState, readState } from "../state.js";
import { advanceSequences, untraceableSequences } from "./advance_sequences.js";
import { concurrentCutover } from "./prepare.js";
import { analyze, materializedViews, refreshMaterializedView } from "./unreplicated.js";
import { runStep } from "./write_block.js";
import { dropWriteTriggersAfterCutover } from "./write_triggers.js";

interface Copy {
  readonly database: MigratedDatabase;
  readonly client: Client;
}

export async function cutoverWithoutSource(request: SourceLostRequest): Promise<readonly PossibleLoss[]> {
  const { source, target, report } = request;
  const state = await readState(target);
  if (state === null)
    throw new MigrationRefused(`${target.name} has no migration`, "check the configuration file", "no_migration");
  if (state.access.state !== "follows")
    throw new MigrationRefused(`${target.name} already accepts writes`, "quorate migrate end", "already_serving");
  await requireSourceDown(source, target, state);
  const copies: Copy[] = [];
  try {
    for (const database of state.databases)
      copies.push({ database, client: await connectPrimary(target, database.name) });
    for (const { client } of copies) await takeMigrationLock(client);
    const losses = await assess(request, state, copies);
    await request.confirm(losses);
    // The confirmation may have taken minutes.
    await requireSourceDown(source, target, state);
    const current = (await readState(target))?.access;
    if (current?.state !== "follows" || current.turn !== state.access.turn) throw concurrentCutover();
    const unrefreshed = await open(request, state, copies);
    report(`${target.name} accepts writes`);
    for (const { database, client } of copies) {
      await unsubscribe(client, database);
      // An interrupted cutover may have created it for reverse replication.
      await dropSlot(client, database);
    }
    await request.settleLeaders();
    for (const { client } of copies) await dropWriteTriggersAfterCutover(client, report);
    return losses.map((loss) => ({ ...loss, unrefreshed_views: unrefreshed.get(loss.database) ?? [] }));
  } finally {
    for (const { client } of copies) destroyClient(client);
  }
}

/** A worker that has received nothing yet is still trying to connect. */
const RECEIVING = `
  select 1 from pg_catalog.pg_stat_subscription where subname = any($1) and pid is not null and received_lsn is not null`;

/** Any response from a server counts, including an error or a response from a standby. */
async function requireSourceDown(source: Endpoint, target: Endpoint, { databases }: MigrationState): Promise<void> {
  const probes = addressesOf(uriWithDatabase(source.uri, STATE_DATABASE)).map((uri) =>
    openSession({ uri, logins: source.logins }, "quorate_move", "sql").then(
      (client) => {
        destroyClient(client);
        return [hostPortOf(uri)];
      },
      (error: unknown) => {
        // The server was not contacted.
        if (isFailure(error, INVALID_CONNINFO)) throw error;
        return isUnreachable(error) ? [] : [hostPortOf(uri)];
      },
    ),
  );
  const answering = (await Promise.all(probes)).flat();
  if (answering.length > 0)
    throw new MigrationRefused(
      `${source.name} is still reachable at ${answering.join(", ")}`,
      "use quorate migrate switch without --source-lost. If that server cannot serve any more, stop it first",
      "source_answers",
    );
  const subscriptions = [databases.map(slotOf)];
  if ((await withSession(target, STATE_DATABASE, (client) => firstValue(client, RECEIVING, subscriptions))) !== null)
    throw new MigrationRefused(
      `${target.name} still has a replication connection to ${source.name}`,
      "check the network of this host. If the source is down, the connection ends after wal_receiver_timeout: then repeat the command",
      "source_answers",
    );
}

/**
 * A failed login or TLS handshake shows that a server is running. `pg` gives no code to a timeout or a closed
 * connection.
 */
function isUnreachable(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.every(isUnreachable);
  if (!(error instanceof Error) || error instanceof DatabaseError) return false;
  return "syscall" in error || /^(timeout expired|Connection terminated)/.test(error.message);
}

const ORIGIN = `
  select local_id, nullif(remote_lsn, '0/0') as remote_lsn, nullif(local_lsn, '0/0') as local_lsn
    from pg_catalog.pg_subscription s left join pg_catalog.pg_replication_origin_status on external_id = 'pg_' || s.oid
   where subname = $1`;
/** An interrupted start may have created a table and not yet added it to the subscription. */
const STILL_COPYING = `
  select name from (${USER_TABLES_SQL}) as t where relkind = 'r' and relpersistence = 'p'
     and oid not in (select srrelid from pg_catalog.pg_subscription_rel where srsubstate in ('r', 's')) order by 1`;

async function assess(
  { target, force }: SourceLostRequest,
  { leader }: MigrationState,
  copies: readonly Copy[],
): Promise<readonly PossibleLoss[]> {
  const interrupted = leader === null || leader === NO_LEADER;
  const gap = interrupted ? "replication was not completely set up" : await leaderChangeSince(target, leader);
  const losses: PossibleLoss[] = [];
  for (const { database, client } of copies) {
    const [origin] = await rowsOf(client, ORIGIN, [slotOf(database)]);
    const incomplete = gap === null ? [] : [gap];
    if (origin === undefined) incomplete.push("the database has no subscription");
    else {
      for (const { name } of await rowsOf(client, STILL_COPYING)) incomplete.push(`table ${name} is not fully copied`);
      for (const name of await unsynchronizedTables(client)) incomplete.push(`${name} is not synchronized`);
    }
    losses.push({
      database: database.name,
      last_applied_lsn: origin?.remote_lsn ?? null,
      last_applied_at: origin?.local_lsn == null ? null : await commitTime(target, origin.local_id, origin.local_lsn),
      incomplete,
      untraceable_sequences: await untraceableSequences(client),
      large_objects: Number(await firstValue(client, "select count(*) from pg_catalog.pg_largeobject_metadata")),
      unrefreshed_views: [],
    });
  }
  const problems = losses.flatMap(({ database, incomplete }) => incomplete.map((each) => `${database}: ${each}`));
  if (problems.length > 0 && !force)
    throw new MigrationRefused(
      `the copy on ${target.name} is incomplete. ${problems.join("; ")}`,
      "restore a backup of the source instead, or accept the missing rows with --force",
      "copy_incomplete",
    );
  return losses;
}

/**
 * The commit record of an applied transaction ends at the origin's local LSN, and has the commit time on the source.
 */
const COMMIT_TIME = `
  select to_char(substring(description from 'origin: node ' || $1 || ', lsn \\S+, at ([^;]+)')::timestamptz, 'YYYY-MM-DD"T"HH24:MI:SS"Z"')
    from quorate_move.pg_get_wal_records_info($2::pg_lsn - 8192, $2::pg_lsn)
   where record_type = 'COMMIT' and description like '%origin: node ' || $1 || ',%' order by start_lsn desc limit 1`;

/** Null: that WAL has been recycled, or pg_walinspect is not installed. */
function commitTime(target: Endpoint, origin: string | null | undefined, lsn: string): Promise<string | null> {
  return withSession(target, STATE_DATABASE, async (client) => {
    try {
      // The transaction is never committed.
      await client.query("begin; create extension pg_walinspect schema quorate_move");
      return await firstValue(client, COMMIT_TIME, [origin, lsn]);
    } catch (error) {
      if (error instanceof DatabaseError) return null;
      throw error;
    }
  });
}

/** @returns the materialized views that could not be refreshed, by database. */
async function open(
  { target, report }: SourceLostRequest,
  { access }: MigrationState,
  copies: readonly Copy[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const failed = new Map<string, string[]>();
  for (const { database, client } of copies) {
    report(`${database.name}: advancing sequences, and refreshing materialized views and statistics`);
    await advanceSequences(client);
    for (const view of await materializedViews(client, "all"))
      await refreshMaterializedView(target, client, view).catch((error: unknown) => {
        if (!(error instanceof MigrationRefused) || error.code !== "view_refresh_failed") throw error;
        report(`${database.name}: ${error.reason}`);
        failed.set(database.name, [...(failed.get(database.name) ?? []), view]);
      });
    await analyze(client);
  }
  // If the source came back, its changes would otherwise be applied on top of the application's.
  const subscribed = "select 1 from pg_catalog.pg_subscription where subname = $1";
  for (const { database, client } of copies)
    if ((await firstValue(client, subscribed, [slotOf(database)])) !== null)
      await client.query(`alter subscription ${slotOf(database)} disable`);
  const opened = await withSession(target, STATE_DATABASE, (client) =>
    runStep(client, "enter", { turn: access.turn, attempt: "" }),
  );
  if (!opened) throw concurrentCutover();
  return failed;
}
