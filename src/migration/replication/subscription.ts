/** The logical replication from the side that serves to the one that follows. */

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, escapeIdentifier, escapeLiteral } from "pg";
import { intoDatabase } from "../../feed/sessions.js";
import type { Endpoint } from "../api.js";
import { MigrationRefused } from "../error.js";
import { firstValue, rowsOf } from "../session.js";
import { EXISTING, type MigratedDatabase } from "../state.js";
import { PUBLICATION } from "./publication.js";

/** The first version that keeps a logical slot through a failover. */
const KEEPS_SLOTS_FROM = 17;
/** The first version that applies rows as the owner of their table, unless it is told otherwise. */
const APPLIES_AS_OWNER_FROM = 16;
const SLOT_FREE_MS = 5_000;
/** Logs in from the old side once the new one leads. */
const ROLE = "quorate_move";
/** Owns the subscriptions of the new side, whose databases are read-only for all others. It has no password. */
const APPLIER = "quorate_move_apply";

/** Of the subscription, and of its slot on the other side. */
export const slotOf = ({ id }: MigratedDatabase): string => `quorate_move_${id}`;

export async function majorOf(client: Client): Promise<number> {
  return Math.floor(
    Number(await firstValue(client, "select pg_catalog.current_setting('server_version_num')")) / 10_000,
  );
}

/** The address by which the servers of the other side connect. */
export interface Publisher {
  readonly uri: string;
  readonly major: number;
}

/** The old side is entered as the user has named it, the new one by a role of its own, whose password is new each time. */
export async function publisherOf({ kind, uri }: Endpoint, client: Client): Promise<Publisher> {
  const major = await majorOf(client);
  const bare = uri.replace(/\?.*$/, "");
  const query = new URLSearchParams(/\?(.*)$/.exec(uri)?.[1] ?? "");
  // Not `read-write`: a database may be read-only by default.
  query.set("target_session_attrs", "primary");
  const more = `?${query.toString().replaceAll("+", "%20")}`;
  if (kind === "source") {
    // The library has it from the address, from PGPASSWORD or from ~/.pgpass, which the servers do not have.
    const { user, password } = client as Client & { readonly password?: unknown };
    const secret = typeof password === "string" && password !== "" ? `:${encodeURIComponent(password)}` : "";
    return { uri: withLogin(bare, `${encodeURIComponent(user ?? "")}${secret}`) + more, major };
  }
  const password = randomBytes(24).toString("hex");
  const verb = await createOrAlter(client, ROLE, "rolreplication and rolbypassrls");
  await client.query(`${verb} role ${ROLE} login replication bypassrls password '${password}'`);
  // A table that is made later is copied, and not only followed.
  await client.query(`grant pg_read_all_data to ${ROLE}`);
  const closed = `${EXISTING("name")} and not pg_catalog.has_database_privilege($1, name, 'connect')`;
  for (const row of await rowsOf(client, closed, [ROLE]))
    await client.query(`grant connect on database ${escapeIdentifier(row.name ?? "")} to ${ROLE}`);
  return { uri: withLogin(bare, `${ROLE}:${password}`) + more, major };
}

/**
 * A role with CREATEROLE can take the name first, and would share the privileges that the role then receives.
 * @param privileged a condition on pg_roles that holds for the role of an earlier run.
 */
async function createOrAlter(client: Client, role: string, privileged: string): Promise<"create" | "alter"> {
  const ours = await firstValue(client, `select (${privileged})::text from pg_catalog.pg_roles where rolname = $1`, [
    role,
  ]);
  if (ours === "false")
    throw new MigrationRefused(`role ${role} exists and was not created by quorate move`, "rename or drop that role");
  return ours === null ? "create" : "alter";
}

export function withLogin(uri: string, login: string): string {
  return uri.replace(/^(\w+:\/\/)([^@/]*@)?/, (_, scheme) => `${scheme}${login}@`);
}

/** Only the new side has them. On the old one a role of such a name is a user's. */
export async function dropRoles({ kind }: Endpoint, client: Client): Promise<void> {
  if (kind === "source") return;
  if ((await firstValue(client, "select pg_catalog.to_regrole($1)::text", [ROLE])) !== null)
    await client.query(`drop owned by ${ROLE}`);
  await client.query(`drop role if exists ${ROLE}, ${APPLIER}`);
}

export interface Subscribe {
  /** The one that follows. */
  readonly subscriber: Endpoint;
  readonly publisher: Publisher;
  /** Null: all rows are copied first. Else everything up to this LSN of the source is there already, and its slot too. */
  readonly after: string | null;
}

/** @param client in the database of the side that follows. */
export async function subscribe(
  client: Client,
  database: MigratedDatabase,
  { subscriber: side, publisher: source, after }: Subscribe,
): Promise<void> {
  const name = slotOf(database);
  const copies = after === null;
  const options = [`slot_name = ${name}`, `create_slot = ${copies}`, `copy_data = ${copies}`, `enabled = ${copies}`];
  // One worker applies everything in the order of the commits: a second one could wait for a table that the first one reshapes.
  options.push("streaming = off");
  const major = await majorOf(client);
  if (copies && source.major >= KEEPS_SLOTS_FROM && major >= KEEPS_SLOTS_FROM) options.push("failover = true");
  // The owner of a table may be bound by row security, or have given up its right to write.
  if (major >= APPLIES_AS_OWNER_FROM) options.push("run_as_owner = true");
  if (side.kind === "target") await becomeApplier(client);
  const where = escapeLiteral(intoDatabase(source.uri, database.name));
  await client.query(
    `create subscription ${name} connection ${where} publication ${PUBLICATION} with (${options.join(", ")})`,
  );
  if (copies) return;
  // The slot is older: its first changes came from this very side.
  await client.query(
    `select pg_catalog.pg_replication_origin_advance('pg_' || oid, $1) from pg_catalog.pg_subscription where subname = $2`,
    [after, name],
  );
  await client.query(`alter subscription ${name} enable`);
}

async function becomeApplier(client: Client): Promise<void> {
  const verb = await createOrAlter(client, APPLIER, "rolsuper");
  await client.query(`
    ${verb} role ${APPLIER} login superuser password null;
    alter role ${APPLIER} set default_transaction_read_only = off;
    alter role ${APPLIER} set lock_timeout = 0;
    set role ${APPLIER}`);
}

/** How many tables lack rows that are older than the subscription. */
export async function tablesStillCopying(client: Client): Promise<number> {
  return Number(
    await firstValue(client, "select count(*) from pg_catalog.pg_subscription_rel where srsubstate <> 'r'"),
  );
}

/** How often its workers have failed. @param copies whether those count that make the first copies of tables. */
export async function errorsOf(client: Client, database: MigratedDatabase, copies = true): Promise<number> {
  const sql = `select apply_error_count ${copies ? "+ sync_error_count" : ""} from pg_catalog.pg_stat_subscription_stats where subname = $1`;
  return Number(await firstValue(client, sql, [slotOf(database)]));
}

const copySlots = (system: string) => `^pg_[0-9]+_sync_[0-9]+_${system}$`;

/** Whether a table has its first copy, and can never catch up: no failover of the old side keeps the slot for that. */
export async function hasLostCopySlot({ from, to }: { readonly from: Client; readonly to: Client }): Promise<boolean> {
  const needed = `select format('pg_%s_sync_%s_%s', srsubid, srrelid, system_identifier) as name
    from pg_catalog.pg_subscription_rel, pg_catalog.pg_control_system() where srsubstate = 'f'`;
  const before = await rowsOf(to, needed);
  const there = (await rowsOf(from, "select slot_name from pg_catalog.pg_replication_slots")).map(
    (row) => row.slot_name,
  );
  // One that has caught up meanwhile has dropped its slot.
  const still = (await rowsOf(to, needed)).map(({ name }) => name);
  return before.some(({ name }) => !there.includes(name) && still.includes(name));
}

/** Slots and origins of first copies whose tables have gone meanwhile. Call it while no table of the database is copied. */
export async function dropCopySlots(
  sessions: { readonly from: Client; readonly to: Client },
  { name }: MigratedDatabase,
) {
  const system = await firstValue(sessions.to, "select system_identifier from pg_catalog.pg_control_system()");
  const dropped = await rowsOf(
    sessions.from,
    `select regexp_replace(slot_name, '_sync(_[0-9]+)_.*', E'\\\\1') as origin, pg_drop_replication_slot(slot_name)
       from pg_catalog.pg_replication_slots where database = $1 and not active and slot_name ~ $2`,
    [name, copySlots(system ?? "")],
  );
  await sessions.to.query(
    "select pg_replication_origin_drop(roname) from pg_catalog.pg_replication_origin where roname = any($1)",
    [dropped.map(({ origin }) => origin)],
  );
}

/** Whether it is subscribed already. The password of the source is new then. */
export async function refreshSubscription(
  client: Client,
  database: MigratedDatabase,
  source: Publisher,
): Promise<boolean> {
  const name = slotOf(database);
  const sql = "select 1 from pg_catalog.pg_subscription where subname = $1 and subenabled";
  if ((await firstValue(client, sql, [name])) === null) return false;
  await client.query(`alter subscription ${name} connection ${escapeLiteral(intoDatabase(source.uri, database.name))}`);
  return true;
}

/** Its slot on the other side stays. */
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
 * Keeps the log from now on for the other side. It waits for all transactions of the cluster that write, also those of other
 * databases: a long one, such as an autovacuum, must not hold up a switch. @param client in the database.
 */
export async function makeSlot(client: Client, database: MigratedDatabase): Promise<void> {
  const failover = (await majorOf(client)) >= KEEPS_SLOTS_FROM ? ", false, true" : "";
  await client.query(`select pg_catalog.pg_create_logical_replication_slot($1, 'pgoutput', false${failover})`, [
    slotOf(database),
  ]);
}

export async function hasSlot(client: Client, database: MigratedDatabase): Promise<boolean> {
  const sql = "select 1 from pg_catalog.pg_replication_slots where slot_name = $1 and wal_status <> 'lost'";
  return (await firstValue(client, sql, [slotOf(database)])) !== null;
}

/** Those by which single tables are copied end with the subscription. */
export function dropSlot(client: Client, database: MigratedDatabase): Promise<void> {
  return dropNamed(client, slotOf(database));
}

/** Slots of first copies, of a new side that may be gone. @param system its identifier. */
export async function dropCopySlotsOf(client: Client, system: string, { name }: MigratedDatabase): Promise<void> {
  const sql = "select slot_name from pg_catalog.pg_replication_slots where database = $1 and slot_name ~ $2";
  for (const row of await rowsOf(client, sql, [name, copySlots(system)])) await dropNamed(client, row.slot_name ?? "");
}

async function dropNamed(client: Client, name: string): Promise<void> {
  const untilMs = performance.now() + SLOT_FREE_MS;
  for (;;) {
    const sql = "select coalesce(active_pid, 0)::text from pg_catalog.pg_replication_slots where slot_name = $1";
    const pid = await firstValue(client, sql, [name]);
    if (pid === null) return;
    if (pid !== "0") await client.query("select pg_catalog.pg_terminate_backend($1::int)", [pid]);
    const drop = client.query("select pg_catalog.pg_drop_replication_slot($1)", [name]);
    await drop.catch((error: unknown) => {
      // Its walsender is just ending.
      if (performance.now() > untilMs) throw error;
    });
    await sleep(50);
  }
}
