/** The subscriptions from the cluster that serves to the other one, and their replication slots. */

import { setTimeout as sleep } from "node:timers/promises";
import { type Client, escapeLiteral } from "pg";
import { deadlineAfter } from "../../../../platform/polling.js";
import { uriWithDatabase } from "../../../../postgres/session/logical_session.js";
import { traitsOf } from "../../../../postgres/versions.js";
import { firstValue, majorOf, rowsOf } from "../session.js";
import type { MigratedDatabase } from "../state.js";
import { APPLY_ROLE } from "./migration_roles.js";
import { PUBLICATION } from "./publication.js";

export { majorOf };

const SLOT_FREE_MS = 5_000;

/** The name of the subscription, and of its slot on the publisher. */
export const slotOf = ({ id }: MigratedDatabase): string => `quorate_move_${id}`;

/** The result of `preparePublisher`. */
export interface Publisher {
  /** The URI that the subscriber's servers connect to. It contains no password. */
  readonly uri: string;
  readonly major: number;
  /** The databases whose rows are applied as a superuser. */
  readonly trusted: readonly string[];
}

export interface Subscribe {
  readonly publisher: Publisher;
  /**
   * Null: all rows are copied first. Otherwise the slot exists, and the subscriber has everything up to this LSN of the
   * publisher.
   */
  readonly after: string | null;
}

/** @param client in the database on the subscriber. */
export async function subscribe(
  client: Client,
  database: MigratedDatabase,
  { publisher, after }: Subscribe,
): Promise<void> {
  const name = slotOf(database);
  const copies = after === null;
  const options = [`slot_name = ${name}`, `create_slot = ${copies}`, `copy_data = ${copies}`, `enabled = ${copies}`];
  // One worker applies everything in commit order: a parallel one could wait for a table that the first one alters.
  options.push("streaming = off");
  const major = await majorOf(client);
  if (copies && traitsOf(publisher.major).failoverSlots && traitsOf(major).failoverSlots)
    options.push("failover = true");
  if (traitsOf(major).appliesAsOwner) options.push(`run_as_owner = ${publisher.trusted.includes(database.name)}`);
  const connection = escapeLiteral(uriWithDatabase(publisher.uri, database.name));
  const role = await firstValue(client, "show role");
  await client.query(`set role ${APPLY_ROLE}`);
  await client.query(
    `create subscription ${name} connection ${connection} publication ${PUBLICATION} with (${options.join(", ")})`,
  );
  await client.query("select set_config('role', $1, false)", [role]);
  if (copies) return;
  // The slot is older than the cutover: its first changes came from this very cluster.
  await client.query("select pg_replication_origin_advance('pg_' || oid, $1) from pg_subscription where subname = $2", [
    after,
    name,
  ]);
  await client.query(`alter subscription ${name} enable`);
}

/**
 * Alters only what differs, since each change restarts the workers. Does nothing if the subscription does not exist.
 */
export async function reconfigureSubscription(
  client: Client,
  database: MigratedDatabase,
  publisher: Publisher,
): Promise<void> {
  const name = slotOf(database);
  const [now] = await rowsOf(
    client,
    `select subconninfo as uri, subowner::regrole as owner, to_jsonb(s) ->> 'subrunasowner' as trusted
       from pg_subscription s where subname = $1`,
    [name],
  );
  if (now === undefined) return;
  const [uri, trusted] = [
    uriWithDatabase(publisher.uri, database.name),
    `${publisher.trusted.includes(database.name)}`,
  ];
  const changes = [
    ...(now.owner === APPLY_ROLE ? [] : [`owner to ${APPLY_ROLE}`]),
    ...(now.trusted === null || now.trusted === trusted ? [] : [`set (run_as_owner = ${trusted})`]),
    ...(now.uri === uri ? [] : [`connection ${escapeLiteral(uri)}`]),
  ];
  if (changes.length > 0) await client.query(changes.map((change) => `alter subscription ${name} ${change}`).join(";"));
}

/** The number of tables whose initial copy is not complete. */
export async function tablesStillCopying(client: Client): Promise<number> {
  return Number(
    await firstValue(client, "select count(*) from pg_catalog.pg_subscription_rel where srsubstate <> 'r'"),
  );
}

/** How often its workers have failed. @param copies whether table synchronization workers count. */
export async function errorsOf(client: Client, database: MigratedDatabase, copies = true): Promise<number> {
  const copyErrors = copies ? traitsOf(await majorOf(client)).copyErrorsColumn : "0";
  const sql = `select apply_error_count + ${copyErrors} from pg_catalog.pg_stat_subscription_stats where subname = $1`;
  return Number(await firstValue(client, sql, [slotOf(database)]));
}

const copySlots = (system: string) => `^pg_[0-9]+_sync_[0-9]+_${system}$`;

/**
 * Whether a table was copied and can never catch up: its synchronization slot does not survive a failover of the
 * source.
 */
export async function hasLostCopySlot({ from, to }: { readonly from: Client; readonly to: Client }): Promise<boolean> {
  const needed = `select format('pg_%s_sync_%s_%s', srsubid, srrelid, system_identifier) as name
    from pg_catalog.pg_subscription_rel, pg_catalog.pg_control_system() where srsubstate = 'f'`;
  const before = await rowsOf(to, needed);
  const existing = (await rowsOf(from, "select slot_name from pg_catalog.pg_replication_slots")).map(
    (row) => row.slot_name,
  );
  // One that has caught up meanwhile has dropped its slot.
  const stillNeeded = (await rowsOf(to, needed)).map(({ name }) => name);
  return before.some(({ name }) => !existing.includes(name) && stillNeeded.includes(name));
}

/**
 * Drops the synchronization slots and origins of dropped tables. Call it while no table of the database is being
 * copied.
 */
export async function dropCopySlots(
  sessions: { readonly from: Client; readonly to: Client },
  database: MigratedDatabase,
) {
  // A worker that started while its table was being dropped holds the origin until it fails.
  await sessions.to.query(
    "select pg_terminate_backend(pid, 10000) from pg_catalog.pg_stat_subscription where subname = $1 and relid is not null",
    [slotOf(database)],
  );
  const system = await firstValue(sessions.to, "select system_identifier from pg_catalog.pg_control_system()");
  const dropped = await rowsOf(
    sessions.from,
    `select regexp_replace(slot_name, '_sync(_[0-9]+)_.*', E'\\\\1') as origin, pg_drop_replication_slot(slot_name)
       from pg_catalog.pg_replication_slots where database = $1 and not active and slot_name ~ $2`,
    [database.name, copySlots(system ?? "")],
  );
  await sessions.to.query(
    "select pg_replication_origin_drop(roname) from pg_catalog.pg_replication_origin where roname = any($1)",
    [dropped.map(({ origin }) => origin)],
  );
}

export async function isSubscriptionEnabled(client: Client, database: MigratedDatabase): Promise<boolean> {
  const sql = "select 1 from pg_catalog.pg_subscription where subname = $1 and subenabled";
  return (await firstValue(client, sql, [slotOf(database)])) !== null;
}

/** Its slot on the publisher remains. */
export async function unsubscribe(client: Client, database: MigratedDatabase): Promise<void> {
  const name = slotOf(database);
  const sql = `select 1 from pg_catalog.pg_subscription
    where subname = $1 and subdbid = (select oid from pg_catalog.pg_database where datname = pg_catalog.current_database())`;
  if ((await firstValue(client, sql, [name])) === null) return;
  await client.query(`alter subscription ${name} disable`);
  await client.query(`alter subscription ${name} set (slot_name = none)`);
  await client.query(`drop subscription ${name}`);
}

/**
 * Retains WAL for the other cluster from now on. It waits for every writing transaction of the cluster, in any
 * database, so call it before writes are blocked.
 * @param client in the database.
 */
export async function createSlot(client: Client, database: MigratedDatabase): Promise<void> {
  const failover = traitsOf(await majorOf(client)).failoverSlots ? ", false, true" : "";
  await client.query(`select pg_catalog.pg_create_logical_replication_slot($1, 'pgoutput', false${failover})`, [
    slotOf(database),
  ]);
}

export async function hasSlot(client: Client, database: MigratedDatabase): Promise<boolean> {
  const sql = "select 1 from pg_catalog.pg_replication_slots where slot_name = $1 and wal_status <> 'lost'";
  return (await firstValue(client, sql, [slotOf(database)])) !== null;
}

/** Table synchronization slots are dropped with the subscription. */
export function dropSlot(client: Client, database: MigratedDatabase): Promise<void> {
  return dropNamed(client, slotOf(database));
}

/** Drops the synchronization slots of a target that may be lost. @param system its system identifier. */
export async function dropCopySlotsOf(client: Client, system: string, { name }: MigratedDatabase): Promise<void> {
  const sql = "select slot_name from pg_catalog.pg_replication_slots where database = $1 and slot_name ~ $2";
  for (const row of await rowsOf(client, sql, [name, copySlots(system)])) await dropNamed(client, row.slot_name ?? "");
}

async function dropNamed(client: Client, name: string): Promise<void> {
  const deadline = deadlineAfter(SLOT_FREE_MS);
  for (;;) {
    const sql = "select coalesce(active_pid, 0)::text from pg_catalog.pg_replication_slots where slot_name = $1";
    const pid = await firstValue(client, sql, [name]);
    if (pid === null) return;
    if (pid !== "0") await client.query("select pg_catalog.pg_terminate_backend($1::int)", [pid]);
    const drop = client.query("select pg_catalog.pg_drop_replication_slot($1)", [name]);
    await drop.catch((error: unknown) => {
      // Retry while its walsender is exiting.
      if (deadline.hasPassed()) throw error;
    });
    await sleep(50);
  }
}
