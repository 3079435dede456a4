/** The place of a consumer: a logical slot on the leader, which from Postgres 17 on followers have as well. */
import { type Client, escapeIdentifier, escapeLiteral } from "pg";
import { type Lsn, parseLsn } from "../core/log/lsn.js";
import { FeedError } from "./feed_error.js";
import type { Leader } from "./leader.js";
import { firstRow } from "./sessions.js";

/** From this version on Postgres copies a slot to followers. */
const COPIES_SLOTS_FROM = 17;

/** Postgres 15 has neither `failover` nor `invalidation_reason`, so the row is read as JSON. */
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
  return major >= COPIES_SLOTS_FROM;
}

/** Checks what the slot needs, so that the feed ends at once with a reason instead of later with a riddle. */
export async function checkLeader(
  { session }: Leader,
  { publications, note }: { readonly publications: readonly string[]; readonly note: (text: string) => void },
): Promise<void> {
  const level = await firstRow<{ wal_level: string }>(session, "show wal_level");
  if (level?.wal_level !== "logical")
    throw new FeedError(
      "refused",
      `wal_level is ${level?.wal_level}, and a feed needs logical; next: set wal_level: logical in postgres.settings on all nodes, then quorate restart --pending`,
    );
  const { rows } = await session.query<{ pubname: string }>("select pubname from pg_catalog.pg_publication");
  const missing = publications.filter((name) => !rows.some(({ pubname }) => pubname === name));
  const here = await firstRow<{ database: string }>(session, "select pg_catalog.current_database() as database");
  if (missing.length > 0)
    throw new FeedError(
      "refused",
      `there is no publication ${missing.join(", ")} in database ${here?.database}; next: name its database, or create publication ${escapeIdentifier(missing[0] ?? "")} for table ...`,
    );
  const refused = await refusedUpdates(session, publications);
  if (refused !== null) note(refused);
}

/** Makes the place anew: it begins with the commits from now on. */
export async function createPlace(leader: Leader, slot: string): Promise<Lsn> {
  await giveUp(leader, slot);
  const failover = survivesFailover(leader) ? ", FAILOVER" : "";
  const created = await firstRow<{ consistent_point: string }>(
    leader.walsender,
    `CREATE_REPLICATION_SLOT ${escapeIdentifier(slot)} LOGICAL pgoutput (SNAPSHOT 'nothing'${failover})`,
  );
  return parseLsn(created?.consistent_point ?? "");
}

/** Makes the place out of the temporary slot of a snapshot. */
export async function keepPlace(leader: Leader, temporary: string, slot: string): Promise<void> {
  await leader.session.query("select pg_catalog.pg_copy_logical_replication_slot($1, $2, false)", [temporary, slot]);
  if (survivesFailover(leader)) await markForFailover(leader, slot);
  await leader.walsender.query(`DROP_REPLICATION_SLOT ${escapeIdentifier(temporary)}`);
}

async function markForFailover({ walsender }: Leader, slot: string): Promise<void> {
  await walsender.query(`ALTER_REPLICATION_SLOT ${escapeIdentifier(slot)} (FAILOVER)`);
}

/** Ends the place that the slot had, if there is one. */
export async function giveUp({ session }: Leader, slot: string): Promise<void> {
  const row = await look(session, slot);
  if (row === null) return;
  requireOwn(row, slot);
  if (row.active_pid !== null) throw new FeedError("refused", inUse(row, slot));
  await session.query("select pg_catalog.pg_drop_replication_slot($1)", [slot]);
}

/**
 * Makes sure that the slot goes on without a gap.
 * @param confirmed the highest LSN that this feed has confirmed; null: it has just started, and only the slot knows.
 */
export async function requirePlace(leader: Leader, slot: string, confirmed: Lsn | null): Promise<void> {
  const row = await look(leader.session, slot);
  if (row === null)
    throw lost(
      slot,
      confirmed === null ? "there is no such slot" : "the leader that took over has no such slot",
      leader,
    );
  requireOwn(row, slot);
  if (row.wal_status === "lost" || row.invalid !== null || row.confirmed === null)
    throw lost(slot, `Postgres has given it up (${row.invalid ?? "its log was removed"})`, leader);
  if (confirmed !== null && parseLsn(row.confirmed) > confirmed)
    throw lost(slot, `it stands at ${row.confirmed}, and this consumer does not have all before that`, leader);
  if (!survivesFailover(leader) && parseLsn(row.restart_lsn ?? "0/0") < (await beginOfTimeline(leader)))
    throw lost(slot, "it dates from before the last change of the leader", leader);
  // This may be this very consumer, before its connection broke.
  if (row.active_pid !== null) throw new Error(inUse(row, slot));
  if (survivesFailover(leader) && row.failover !== "true") await markForFailover(leader, slot);
}

async function look(session: Leader["session"], slot: string): Promise<SlotRow | null> {
  return firstRow<SlotRow>(
    session,
    `select plugin, database, active_pid::text, restart_lsn::text, confirmed_flush_lsn::text as confirmed, wal_status,
            pg_catalog.to_json(s) ->> 'failover' as failover, pg_catalog.to_json(s) ->> 'invalidation_reason' as invalid,
            pg_catalog.current_database() as here
       from pg_catalog.pg_replication_slots s where slot_name = ${escapeLiteral(slot)}`,
  );
}

/** Slots of all databases and programs share their names. */
function requireOwn({ plugin, database, here }: SlotRow, slot: string): void {
  if (plugin === "pgoutput" && database === here) return;
  throw new FeedError(
    "refused",
    `slot ${slot} belongs to another program (${plugin ?? "physical"}, database ${database ?? "none"}); next: choose another name for the slot`,
  );
}

function inUse({ active_pid }: SlotRow, slot: string): string {
  return `slot ${slot} is in use by another connection (process ${active_pid} of Postgres); next: end the other consumer, or give this one a slot of its own`;
}

/** Where the present leadership began. Postgres 15 and 16 decode older log with a catalog that may lack rows. */
async function beginOfTimeline({ walsender, timeline }: Leader): Promise<Lsn> {
  if (timeline === 1) return 0n;
  const file = await firstRow<{ content: string }>(walsender, `TIMELINE_HISTORY ${timeline}`);
  const lines = [...(file?.content ?? "").matchAll(/^\s*\d+\s+([0-9A-Fa-f]+\/[0-9A-Fa-f]+)/gm)];
  const last = lines.at(-1)?.[1];
  if (last === undefined) throw new Error(`the history of timeline ${timeline} does not say where it began`);
  return parseLsn(last);
}

function lost(slot: string, why: string, leader: Leader): FeedError {
  const limit = survivesFailover(leader)
    ? ""
    : ` Postgres ${leader.major} keeps no logical slot over a change of the leader; 17 does.`;
  return new FeedError(
    "place_lost",
    `the place of consumer ${slot} is lost: ${why}.${limit} Next: begin anew with a copy of the tables (snapshot), or without one (now)`,
  );
}

const SHOWN = 3;

/** A view of Postgres leaves out tables that are published through their partitioned one. */
function withoutIdentity(publications: readonly string[]): string {
  return `
  select distinct pg_catalog.format('%I.%I', t.schemaname, t.tablename) as name
    from pg_catalog.pg_publication p
    join pg_catalog.pg_publication_tables t on t.pubname = p.pubname
    join pg_catalog.pg_namespace n on n.nspname = t.schemaname
    join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = t.tablename
   where p.pubname in (${publications.map((name) => escapeLiteral(name)).join(", ")}) and (p.pubupdate or p.pubdelete)
     and (c.relreplident = 'n' or c.relreplident = 'd'
          and not exists (select from pg_catalog.pg_index i where i.indrelid = c.oid and i.indisprimary))
   order by 1`;
}

/** What a publication breaks for the applications that write to its tables; null: nothing. */
export async function refusedUpdates(session: Client, publications: readonly string[]): Promise<string | null> {
  const { rows } = await session.query<{ name: string }>(withoutIdentity(publications));
  const [first] = rows;
  if (first === undefined) return null;
  const shown = rows.slice(0, SHOWN).map(({ name }) => name);
  const more = rows.length > SHOWN ? ` and ${rows.length - SHOWN} more` : "";
  return `Postgres refuses each UPDATE and DELETE of ${shown.join(", ")}${more} to applications, since a published table needs a primary key or another replica identity; next: alter table ${first.name} replica identity full`;
}
