/**
 * The checks and the slow work of a cutover. Applications keep writing meanwhile, and a failure here changes nothing
 * for them.
 */

import { randomUUID } from "node:crypto";
import type { Client } from "pg";
import { destroyClient } from "../../../../postgres/session/destroy_client.js";
import type { Attempt } from "../../decide.js";
import type { CutoverRequest, Endpoint } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { dropUnusedSlots, takeMigrationLock } from "../lock.js";
import { requireReadyForCutover } from "../preflight/enforce.js";
import { howToFinish, leaderChangeSince, NO_LEADER } from "../replication/leader_tracking.js";
import { awaitLowLag, type Pair } from "../replication/markers.js";
import { publish } from "../replication/publication.js";
import { requireNoPublisherFailover } from "../replication/publisher_failover.js";
import { createSlot, dropSlot } from "../replication/subscription.js";
import { installTruncateFunctions } from "../replication/truncate.js";
import { type SchemaCopy, schemaCopyOf } from "../schema/copy.js";
import { catalogVersion } from "../schema/fingerprints.js";
import { copyDatabaseSettings, copyRoles } from "../schema/roles.js";
import { connectPrimary, firstValue, STATE_DATABASE, withSession } from "../session.js";
import {
  copyAccessSettings,
  type MigratedDatabase,
  type MigrationState,
  readState,
  recordDatabase,
  stateIn,
} from "../state.js";
import { requireAllDatabases, requireSameSchema } from "./completeness.js";
import { copyLargeObjects, type LargeObjectPosition } from "./large_objects.js";
import { pauseClients } from "./pause_clients.js";
import { OPEN_LIMIT_MS, tryCleanup, withTimeLimit } from "./time_limit.js";
import {
  analyze,
  copyReplicaIdentities,
  copySequences,
  materializedViews,
  refreshMaterializedView,
} from "./unreplicated.js";
import { createWriteTriggers, dropWriteTriggers } from "./write_triggers.js";

const TRIGGER_RETRY_MS = 1_000;

export interface PreparedPair extends Pair {
  readonly largeObjects: LargeObjectPosition;
  /** Some table of the serving cluster was locked, and has no write block trigger yet. */
  readonly lacksTriggers: boolean;
}

export interface PreparedCutover extends CutoverRequest {
  readonly pairs: readonly PreparedPair[];
  /** Sessions in the state databases. */
  readonly state: { readonly from: Client; readonly to: Client };
  readonly attempt: Attempt;
  /** The caller closes them. */
  readonly sessions: readonly Client[];
  /** Process IDs of these sessions on the serving cluster. */
  readonly ownPids: readonly string[];
}

export function concurrentCutover(): MigrationRefused {
  return new MigrationRefused("another cutover is running", "see quorate migrate status", "concurrent_cutover");
}

/** @param serving the migration state of `request.from`. */
export async function prepareCutover(request: CutoverRequest, serving: MigrationState): Promise<PreparedCutover> {
  const { from, to, deadlineMs, force } = request;
  const { access, databases } = serving;
  const sessions: Client[] = [];
  const ownPids: string[] = [];
  const open = async (endpoint: Endpoint, database: string) => {
    const client = await connectPrimary(endpoint, database);
    sessions.push(client);
    if (endpoint === from) ownPids.push((await firstValue(client, "select pg_catalog.pg_backend_pid()::text")) ?? "");
    return client;
  };
  try {
    await requireAllDatabases(from, databases);
    const pairs: Pair[] = [];
    for (const database of databases) {
      const publisher = await open(from, database.name);
      // A migration started by an earlier version does not have them.
      await installTruncateFunctions(publisher);
      const schemaVersion = await catalogVersion(publisher);
      pairs.push({ database, from: publisher, to: await open(to, database.name), schemaVersion });
    }
    const state = { from: await open(from, STATE_DATABASE), to: await open(to, STATE_DATABASE) };
    for (const pair of pairs) await takeMigrationLock(pair.to);
    const [current, subscriber] = [(await stateIn(state.from))?.access, await stateIn(state.to)];
    if (current?.state !== "open" || current.turn !== access.turn || subscriber?.access.state !== "follows")
      throw concurrentCutover();
    // From here on, a failover of either cluster or a resynchronization ends these sessions.
    await requireUnbrokenReplication(request, subscriber);
    for (const pair of pairs) await requireSameSchema(state, pair, request);
    if (to.kind === "target")
      await requireReadyForCutover({
        ...request,
        source: from,
        target: to,
        databases: databases.map(({ name }) => name),
      });
    await awaitLowLag(pairs, request);
    // A schema change that was still in transit may have invalidated a table.
    for (const pair of pairs) await requireSameSchema(state, pair, request);
    await request.verify?.();
    // Materialized views depend on the settings, and large objects on their owners.
    const copy = to.kind === "target" ? await schemaCopyOf(request, state) : null;
    if (copy !== null) await copyRolesAndSettings(request, copy, state, pairs);
    const prepared: PreparedPair[] = [];
    for (const pair of pairs) prepared.push(await prepareDatabase(request, state, pair));
    for (const database of databases) await recordDatabase(state.from, database);
    if (copy !== null) await copyRolesAndSettings(request, copy, state, pairs);
    await awaitLowLag(pairs, request);
    const attempt = randomUUID();
    await withTimeLimit(
      pauseClients({ from, state, attempt, deadlineMs, force }),
      deadlineMs + OPEN_LIMIT_MS,
      `${from.name} did not confirm that pooler clients are paused`,
    );
    return { ...request, pairs: prepared, state, sessions, ownPids, attempt: { turn: access.turn, attempt } };
  } catch (error) {
    for (const client of sessions) destroyClient(client);
    await undoPreparation(request, access.turn, databases);
    throw error;
  }
}

/** What remains has no effect on applications. The next cutover or the end of the migration removes it. */
export async function undoPreparation(
  { from, to, report }: CutoverRequest,
  turn: number,
  databases: readonly MigratedDatabase[],
): Promise<void> {
  const dropTriggers = async () => {
    for (const { name } of databases)
      if (await servesAt(from, turn))
        await withSession(from, name, (client) => dropWriteTriggers(client, { retryMs: 0, report }));
  };
  await Promise.all([tryCleanup(dropUnusedSlots(to, turn, databases)), tryCleanup(dropTriggers())]);
}

/** False: another command has started a cutover since. */
export async function servesAt(endpoint: Endpoint, turn: number): Promise<boolean> {
  const access = (await readState(endpoint))?.access;
  return access?.state === "open" && access.turn === turn;
}

/** @param subscriber the migration state of `to`. */
export async function requireUnbrokenReplication(
  { from, to }: Pick<CutoverRequest, "from" | "to">,
  subscriber: MigrationState,
): Promise<void> {
  const { leader, access } = subscriber;
  if (leader === null)
    throw new MigrationRefused(
      `${to.name} is not subscribed yet to the changes of ${from.name}`,
      howToFinish(to, access),
      "not_subscribed_yet",
    );
  if (leader === NO_LEADER)
    throw new MigrationRefused(
      `${to.name} is not subscribed to the changes of ${from.name}`,
      "see quorate migrate status",
      "not_subscribed",
    );
  const change = await leaderChangeSince(to, leader);
  if (change !== null)
    throw new MigrationRefused(
      `${change}. The last rows before the failover may be missing`,
      "if the target cluster has never served, copy everything again with quorate migrate start --resync",
      "subscriber_failover",
    );
  await requireNoPublisherFailover(from, to);
}

async function prepareDatabase(
  request: CutoverRequest,
  state: PreparedCutover["state"],
  pair: Pair,
): Promise<PreparedPair> {
  const { database, from, to } = pair;
  const report = (line: string) => request.report(`${database.name}: ${line}`);
  report("refreshing materialized views and statistics");
  // Every time: the result of an earlier attempt may be days old.
  for (const view of await materializedViews(from, "populated")) await refreshMaterializedView(request.to, to, view);
  await analyze(to);
  await publish(state.to, to, database);
  report(`creating the slot for reverse replication, which waits for open transactions on ${request.to.name}`);
  await dropSlot(to, database);
  await createSlot(to, database);
  await copySequences(from, to);
  const firstPass = await copyLargeObjects(pair, null, report);
  const locked = await createWriteTriggers(from, { retryMs: TRIGGER_RETRY_MS, report });
  // The triggers have changed the catalogs, and the write pause should not have to compare the schemas again.
  const schemaVersion = await catalogVersion(from);
  await requireSameSchema(state, pair, request);
  const largeObjects = await copyLargeObjects(pair, firstPass, report);
  return { ...pair, schemaVersion, largeObjects, lacksTriggers: locked.length > 0 };
}

/** Changes of passwords and grants leave no trace in any database, so they are copied as late as possible. */
async function copyRolesAndSettings(
  request: CutoverRequest,
  copy: SchemaCopy,
  state: PreparedCutover["state"],
  pairs: readonly Pair[],
): Promise<void> {
  request.report("copying changed roles and settings");
  await copyRoles(copy, state.to);
  for (const pair of pairs) {
    await copyDatabaseSettings(copy, state.to, pair.database);
    await copyReplicaIdentities(state, pair);
    await copyAccessSettings(state, pair.database);
  }
}
