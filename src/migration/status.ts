/** How far a move is, and how long it can go on. */

import type { Client } from "pg";
import type { DatabaseProgress, Endpoint, Progress } from "./api.js";
import { schemaDifferences } from "./cutover/completeness.js";
import type { AccessState } from "./cutover/write_block_rules.js";
import { MigrationRefused } from "./error.js";
import { howToFinish, leaderChangeSince, NO_LEADER } from "./replication/leader_tracking.js";
import { errorsOf, slotOf } from "./replication/subscription.js";
import { firstValue, messageOf, type Row, rowsOf, STATE_DATABASE, withSession } from "./session.js";
import { requireSameMigration } from "./source_address.js";
import { type MigratedDatabase, type MigrationState, readState } from "./state.js";

/** One that has ended the move serves as well. */
const SERVING: ReadonlySet<AccessState> = new Set(["open", "ended"]);

/** Null: no move is under way. */
export async function progressOf(from: Endpoint, to: Endpoint): Promise<Progress | null> {
  const [old, fresh] = [await readState(from), await readState(to)];
  if (old === null && fresh?.access.state === "follows")
    throw new MigrationRefused(
      "the move was cancelled on the old side alone",
      "quorate move cancel clears the new side too",
    );
  if (old === null || fresh === null) return null;
  await requireSameMigration(to, fresh, from);
  await requireSameMigration(from, old, to);
  if (SERVING.has(old.access.state) && SERVING.has(fresh.access.state))
    throw new MigrationRefused(
      "both sides say that they serve: they have changed this very moment, or one was restored from a backup",
      "repeat the command. If it stays so, keep applications away from the side that was restored",
    );
  if (old.access.state === "shut" || fresh.access.state === "shut")
    return { phase: "changing", serves: null, since: old.since, broken: null, databases: [] };
  const copies = new Set(fresh.databases.map(({ name }) => name));
  const missing = old.databases.filter(({ name }) => !copies.has(name)).map(({ name }) => name);
  if (missing.length > 0 && old.access.state === "open")
    throw new MigrationRefused(
      `quorate move start has not come to ${missing.join(", ")}`,
      "repeat it: it says what stops it. Or quorate move cancel",
    );
  const serves = SERVING.has(old.access.state) ? "old" : SERVING.has(fresh.access.state) ? "new" : null;
  const [source, target] = serves === "new" ? [to, from] : [from, to];
  const follower = serves === "new" ? old : fresh;
  const databases: DatabaseProgress[] = [];
  // It may refuse every session.
  const follows = follower.leader !== NO_LEADER;
  for (const database of follows ? old.databases : []) databases.push(await databaseProgress(source, target, database));
  const copying = databases.some(({ tables, copied }) => copied < tables);
  return {
    phase: serves === null ? "undecided" : serves === "new" ? "moved" : copying ? "copying" : "following",
    serves,
    since: (serves === "new" ? fresh : old).since,
    broken: await whyBroken(target, follower, databases),
    databases,
  };
}

async function whyBroken(
  side: Endpoint,
  { leader, access: door }: MigrationState,
  databases: readonly DatabaseProgress[],
): Promise<string | null> {
  if (leader === null) return `${side.name} does not follow yet; next: ${howToFinish(side, door)}`;
  if (leader === NO_LEADER) return `${side.name} gets no changes`;
  const lost = databases.filter(({ bytes_behind: behind }) => behind === null).map(({ name }) => name);
  if (lost.length > 0)
    return `the log that ${side.name} needs for ${lost.join(", ")} is gone: the other side had a failover, or it was away for too long`;
  return leaderChangeSince(side, leader).catch(messageOf);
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
const PLACE = `
  select (pg_catalog.pg_current_wal_lsn() - confirmed_flush_lsn)::text as behind, safe_wal_size::text as spared, active::text
    from pg_catalog.pg_replication_slots where slot_name = $1 and wal_status <> 'lost'`;
/** Bytes a second, on average. */
export const RATE = `
  select (wal_bytes / greatest(1, extract(epoch from pg_catalog.now() - stats_reset)))::text from pg_catalog.pg_stat_wal`;

async function databaseProgress(
  source: Endpoint,
  target: Endpoint,
  database: MigratedDatabase,
): Promise<DatabaseProgress> {
  const name = slotOf(database);
  const there = await withSession(target, database.name, async (client) => ({
    relations: await rowsOf(client, RELATIONS, [name]),
    copying: await rowsOf(client, COPYING),
    errors: await errorsOf(client, database),
  }));
  const sizes = await withSession(source, database.name, (client) => rowsOf(client, SIZES));
  const place = await withSession(source, STATE_DATABASE, (client) => placeOf(client, name));
  const ready = there.relations.filter(({ state }) => state === "r").map((row) => row.name ?? null);
  const sizeOf = new Map(sizes.map((row) => [row.name ?? null, Number(row.bytes)]));
  const published = there.relations.map((row) => row.name ?? null);
  const tables = new Map(sizes.map((row) => [row.name, row]));
  const partly = there.copying
    .filter((copy) => !ready.includes(copy.name ?? null))
    .reduce((sum, copy) => sum + copiedOf(copy, tables.get(copy.name)), 0);
  return {
    name: database.name,
    tables: published.length,
    copied: ready.length,
    bytes: total(published, sizeOf),
    bytes_copied: total(ready, sizeOf) + partly,
    errors: there.errors,
    changed: await changed(source, target, database),
    ...place,
  };
}

/** By its rows, if Postgres has counted them: as text they may take a hundred times their room on the disk, or a tenth. */
function copiedOf(copy: Row, table: Row | undefined): number {
  const [bytes, rows] = [Number(table?.bytes ?? 0), Number(table?.rows ?? 0)];
  return Math.min(bytes, rows > 0 ? Math.round((bytes * Number(copy.rows)) / rows) : Number(copy.bytes));
}

function changed(source: Endpoint, target: Endpoint, database: MigratedDatabase): Promise<readonly string[]> {
  const inBoth = <T>(name: string, use: (sessions: { from: Client; to: Client }) => Promise<T>) =>
    withSession(source, name, (from) => withSession(target, name, (to) => use({ from, to })));
  return inBoth(STATE_DATABASE, (notes) =>
    inBoth(database.name, (ends) => schemaDifferences(notes, { database, ...ends }, source)),
  );
}

async function placeOf(client: Client, name: string) {
  const [place] = await rowsOf(client, PLACE, [name]);
  const rate = Number((await firstValue(client, RATE)) ?? 0);
  const spared = place?.spared == null ? null : Number(place.spared);
  return {
    bytes_behind: place === undefined ? null : Math.max(0, Number(place.behind)),
    flows: place?.active === "true",
    lasts_s: spared === null || rate <= 0 ? null : Math.round(spared / rate),
  };
}

function total(names: readonly (string | null)[], sizeOf: ReadonlyMap<string | null, number>): number {
  return names.reduce((sum, name) => sum + (sizeOf.get(name) ?? 0), 0);
}
