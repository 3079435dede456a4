/** Manages a consumer's logical replication slot on the leader. */

import { type Client, escapeIdentifier, escapeLiteral } from "pg";
import { withHint } from "../../../core/failure.js";
import { identifier, psqlCommand, qualifiedName, sql } from "../../../core/sql_hint.js";
import { type Lsn, parseLsn } from "../../../core/wal/lsn.js";
import { firstRow } from "../../../postgres/session/logical_session.js";
import { traitsOf } from "../../../postgres/versions.js";
import { RESTART_HINT } from "../decide/failure.js";
import { FeedError } from "../decide/feed_error.js";
import type { Leader } from "./leader.js";

/** PostgreSQL 15 has neither `failover` nor `invalidation_reason`, so these columns are read through JSON. */
type SlotRow = {
  plugin: string | null;
  database: string | null;
  active_pid: string | null;
  restart_lsn: string | null;
  confirmed: string | null;
  wal_status: string | null;
  failover: string | null;
  invalid: string | null;
  here: string;
};

export function survivesFailover({ major }: Leader): boolean {
  return traitsOf(major).failoverSlots;
}

/** Checks the prerequisites, so that the feed fails early with a clear error. */
export async function checkLeader(
  { session }: Leader,
  { publications, note }: { readonly publications: readonly string[]; readonly note: (text: string) => void },
): Promise<void> {
  const level = await firstRow<{ wal_level: string }>(session, "show wal_level");
  if (level?.wal_level !== "logical")
    throw new FeedError("refused", `wal_level is ${level?.wal_level}, but a feed requires logical`, {
      hint: "run quorate config set wal_level=logical --restart",
    });
  const { rows } = await session.query<{ pubname: string }>("select pubname from pg_catalog.pg_publication");
  const missing = publications.filter((name) => !rows.some(({ pubname }) => pubname === name));
  const here = await firstRow<{ database: string }>(session, "select pg_catalog.current_database() as database");
  if (missing.length > 0)
    throw new FeedError("refused", `publication ${missing.join(", ")} does not exist in database ${here?.database}`, {
      hint:
        "connect to the database that contains the publication, or replace TABLES and run: " +
        psqlCommand(
          { database: here?.database },
          sql`CREATE PUBLICATION ${identifier(missing[0] ?? "")} FOR TABLE TABLES`,
        ),
      layout: "open",
    });
  const warning = await replicaIdentityWarning(session, publications);
  if (warning !== null) note(warning);
}

/** Recreates the slot at the current WAL position. */
export async function recreateSlot(leader: Leader, slot: string): Promise<Lsn> {
  await dropSlotIfExists(leader, slot);
  const failover = survivesFailover(leader) ? ", FAILOVER" : "";
  const created = await firstRow<{ consistent_point: string }>(
    leader.walsender,
    `CREATE_REPLICATION_SLOT ${escapeIdentifier(slot)} LOGICAL pgoutput (SNAPSHOT 'nothing'${failover})`,
  );
  return parseLsn(created?.consistent_point ?? "");
}

/** Creates the permanent slot from the temporary slot of a snapshot. */
export async function persistSlot(leader: Leader, temporary: string, slot: string): Promise<void> {
  await leader.session.query("select pg_catalog.pg_copy_logical_replication_slot($1, $2, false)", [temporary, slot]);
  if (survivesFailover(leader)) await markForFailover(leader, slot);
  await leader.walsender.query(`DROP_REPLICATION_SLOT ${escapeIdentifier(temporary)}`);
}

async function markForFailover({ walsender }: Leader, slot: string): Promise<void> {
  await walsender.query(`ALTER_REPLICATION_SLOT ${escapeIdentifier(slot)} (FAILOVER)`);
}

/** Drops the slot if it exists. */
export async function dropSlotIfExists({ session }: Leader, slot: string): Promise<void> {
  const row = await fetchSlot(session, slot);
  if (row === null) return;
  requireFeedSlot(row, slot);
  if (row.active_pid !== null) throw new FeedError("refused", slotInUseMessage(row, slot));
  await session.query("select pg_catalog.pg_drop_replication_slot($1)", [slot]);
}

/**
 * Verifies that streaming can resume from the slot without a gap.
 * @param confirmed the highest LSN that this feed has confirmed, or null if it has just started.
 */
export async function requireResumableSlot(leader: Leader, slot: string, confirmed: Lsn | null): Promise<void> {
  const row = await fetchSlot(leader.session, slot);
  if (row === null)
    throw slotLostError(
      slot,
      confirmed === null ? "the slot does not exist" : "the slot does not exist on the new leader",
      leader,
    );
  requireFeedSlot(row, slot);
  if (row.wal_status === "lost" || row.invalid !== null || row.confirmed === null)
    throw slotLostError(slot, `PostgreSQL invalidated the slot (${row.invalid ?? "required WAL was removed"})`, leader);
  if (confirmed !== null && parseLsn(row.confirmed) > confirmed)
    throw slotLostError(
      slot,
      `the slot has advanced to ${row.confirmed}, past the position of this consumer, so changes could be skipped`,
      leader,
    );
  if (!survivesFailover(leader) && parseLsn(row.restart_lsn ?? "0/0") < (await timelineStartLsn(leader)))
    throw slotLostError(slot, "the slot predates the last leader change (failover or switchover)", leader);
  // Retryable: the slot may be held by this consumer's previous connection.
  if (row.active_pid !== null) throw new Error(slotInUseMessage(row, slot));
  if (survivesFailover(leader) && row.failover !== "true") await markForFailover(leader, slot);
}

async function fetchSlot(session: Leader["session"], slot: string): Promise<SlotRow | null> {
  return firstRow<SlotRow>(
    session,
    `select plugin, database, active_pid::text, restart_lsn::text, confirmed_flush_lsn::text as confirmed, wal_status,
            pg_catalog.to_json(s) ->> 'failover' as failover, pg_catalog.to_json(s) ->> 'invalidation_reason' as invalid,
            pg_catalog.current_database() as here
       from pg_catalog.pg_replication_slots s where slot_name = ${escapeLiteral(slot)}`,
  );
}

/** Slot names are shared by all databases and applications. */
function requireFeedSlot({ plugin, database, here }: SlotRow, slot: string): void {
  if (plugin === "pgoutput" && database === here) return;
  throw new FeedError(
    "refused",
    `replication slot ${slot} belongs to another application (${plugin ?? "physical"}, database ` +
      `${database ?? "none"})`,
    { hint: "choose another slot name" },
  );
}

function slotInUseMessage({ active_pid }: SlotRow, slot: string): string {
  return withHint(
    `replication slot ${slot} is in use by another connection (PostgreSQL PID ${active_pid})`,
    "stop the other consumer, or give each consumer its own slot",
  );
}

/**
 * The LSN at which the current timeline began. PostgreSQL 15 and 16 decode earlier WAL with a catalog that may be
 * missing rows.
 */
async function timelineStartLsn({ walsender, timeline }: Leader): Promise<Lsn> {
  if (timeline === 1) return 0n;
  const file = await firstRow<{ content: string }>(walsender, `TIMELINE_HISTORY ${timeline}`);
  const lines = [...(file?.content ?? "").matchAll(/^\s*\d+\s+([0-9A-Fa-f]+\/[0-9A-Fa-f]+)/gm)];
  const last = lines.at(-1)?.[1];
  if (last === undefined) throw new Error(`could not find a switch point in the history file of timeline ${timeline}`);
  return parseLsn(last);
}

function slotLostError(slot: string, reason: string, leader: Leader): FeedError {
  const limit = survivesFailover(leader)
    ? ""
    : ` PostgreSQL ${leader.major} does not preserve logical slots across a leader change; version 17 and later do.`;
  return new FeedError("place_lost", `could not resume from replication slot ${slot}: ${reason}.${limit}`, {
    hint: RESTART_HINT,
  });
}

const MAX_LISTED_TABLES = 3;

/** pg_publication_tables omits partitions that are published through their partitioned table. */
function missingIdentitySql(publications: readonly string[]): string {
  return `
  select distinct pg_catalog.format('%I.%I', t.schemaname, t.tablename) as name, pg_catalog.current_database() as database
    from pg_catalog.pg_publication p
    join pg_catalog.pg_publication_tables t on t.pubname = p.pubname
    join pg_catalog.pg_namespace n on n.nspname = t.schemaname
    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = t.tablename
   where p.pubname in (${publications.map((name) => escapeLiteral(name)).join(", ")}) and (p.pubupdate or p.pubdelete)
     and (c.relreplident = 'n' or c.relreplident = 'd'
          and not exists (select from pg_catalog.pg_index i where i.indrelid = c.oid and i.indisprimary))
   order by 1`;
}

/** Returns a warning about published tables that have no replica identity, or null if there are none. */
export async function replicaIdentityWarning(session: Client, publications: readonly string[]): Promise<string | null> {
  const { rows } = await session.query<{ name: string; database: string }>(missingIdentitySql(publications));
  const [first] = rows;
  if (first === undefined) return null;
  const listed = rows.slice(0, MAX_LISTED_TABLES).map(({ name }) => name);
  const more = rows.length > MAX_LISTED_TABLES ? ` and ${rows.length - MAX_LISTED_TABLES} more` : "";
  return withHint(
    `PostgreSQL rejects every UPDATE and DELETE on ${listed.join(", ")}${more}, because a published table needs a ` +
      "primary key or another replica identity",
    "add a primary key, or run: " +
      psqlCommand({ database: first.database }, sql`ALTER TABLE ${qualifiedName(first.name)} REPLICA IDENTITY FULL`),
    "open",
  );
}
