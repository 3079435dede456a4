/**
 * The table of cluster-wide settings: design/requests.md#cluster-wide-settings. Only the leader uses it. Rows
 * that are invalid, or were restored from another cluster's dump, are ignored.
 */
import * as z from "zod";
import type { SettingsStamp, SettingsVersion } from "../../core/messages/cluster_settings.js";
import { sameStamp, stampOf } from "../../core/view/cluster_settings.js";
import { type Lsn, parseLsn } from "../../core/wal/lsn.js";
import { errorMessage } from "../../platform/errors.js";
import { isLockTimeout, oneRow, type SqlRunner } from "../session/runner.js";
import { FLUSH_LSN, type FlushLsnRow } from "../sql/replication.js";
import { localTransaction } from "./ruleset_table.js";
import { mayReadSchema } from "./schema_owner.js";

/** A version with its rollback document must fit into a gRPC message, also when it is the first of a history. */
const VERSION_BYTES_MAX = 1024 * 1024;
const HISTORY_BYTES_MAX = 2 * VERSION_BYTES_MAX;

const number = z
  .int()
  .min(1)
  .max(2 ** 31 - 1);
const time = z.iso.datetime();
const lines = z.array(z.string()).max(4096).nullable();
const DOCUMENT = z.object({
  settings: z.record(z.string().max(255), z.string()).refine((settings) => Object.keys(settings).length <= 4096),
  hba: lines,
  ident: lines,
});

/** The stored form of a version, in the table and in the cache file. Its limits are those of the wire format. */
const STORED = z
  .object({
    version: number,
    term: number,
    document: DOCUMENT,
    author: z.string(),
    reason: z.string(),
    created_at: time,
    confirm_by: time.nullable(),
    previous: DOCUMENT.nullable(),
  })
  .refine((row) => (row.confirm_by === null) === (row.previous === null));

export function toStored({ createdAt, confirmBy, previous, ...rest }: SettingsVersion): object {
  return { ...rest, created_at: createdAt, confirm_by: confirmBy, previous: previous ?? null };
}

/** Returns null if the value is invalid. */
export function fromStored(value: unknown): SettingsVersion | null {
  const parsed = STORED.safeParse(value, { jitless: true });
  if (!parsed.success) return null;
  const { created_at, confirm_by, previous, ...rest } = parsed.data;
  const entry = { ...rest, createdAt: created_at, confirmBy: confirm_by };
  return previous === null ? entry : { ...entry, previous };
}

/** Subjects a DELETE to the table's constraint. Unlike a trigger, this needs no function. */
const DELETE_GUARD = `
  create or replace rule deleted_by_superuser as on delete to quorate.settings_history
    do also update quorate.settings_history as kept set seq = kept.seq where kept.seq = old.seq`;
const HAS_DELETE_GUARD = `
  select from pg_rewrite where ev_class = 'quorate.settings_history'::regclass and rulename = 'deleted_by_superuser'`;

/**
 * A confirmation repeats the version without `confirm_by`. The constraint stops members of pg_write_all_data, who could
 * otherwise add a `trust` line. Row-level security would make their pg_dump fail.
 */
export const SETTINGS_CREATE = `
  create table quorate.settings_history (
    seq bigint primary key,
    system_identifier bigint not null,
    version integer not null,
    term integer not null,
    document jsonb not null,
    author text not null,
    reason text not null,
    created_at timestamptz not null,
    confirm_by timestamptz,
    previous jsonb,
    constraint written_by_superuser check (current_setting('is_superuser') = 'on')
  ); ${DELETE_GUARD}`;

const PRESENT = "select to_regclass('quorate.settings_history') is not null as present";
const SYSTEM = "(select system_identifier from pg_control_system())";
const iso = (column: string) => `to_char(${column} at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')`;
const ROW_JSON = `
  jsonb_build_object('version', version, 'term', term, 'document', document, 'author', author, 'reason', reason,
                     'created_at', ${iso("created_at")}, 'confirm_by', ${iso("confirm_by")}, 'previous', previous)::text`;

const NEWEST = `
  select (select coalesce(max(seq), 0) from quorate.settings_history)::text as seq,
         (select case when octet_length(stored) <= ${VERSION_BYTES_MAX} then stored end
            from (select ${ROW_JSON} as stored from quorate.settings_history
                   where system_identifier = ${SYSTEM} and term <= $1::integer
                   order by seq desc limit 1) as newest) as stored`;

const INSERT = `
  insert into quorate.settings_history
         (seq, system_identifier, version, term, document, author, reason, created_at, confirm_by, previous)
  select $1::bigint + 1, ${SYSTEM}, version, term, document, author, reason, created_at, confirm_by, previous
    from jsonb_populate_record(null::quorate.settings_history, $2::jsonb)`;

const HISTORY = `
  select stored
    from (select version, stored, sum(octet_length(stored)) over (order by version desc) as bytes
            from (select distinct on (version) version, ${ROW_JSON} as stored from quorate.settings_history
                   where system_identifier = ${SYSTEM} and version <= $1::bigint
                   order by version desc, seq desc limit $2::bigint) as versions) as sized
   where bytes <= ${HISTORY_BYTES_MAX}
   order by version desc`;

/** @throws without a trusted schema, since the session may be in the fallback database and the table may exist. */
async function tableExists(session: SqlRunner): Promise<boolean> {
  if (!(await mayReadSchema(session))) throw new Error("schema quorate is missing, or is not owned by a superuser");
  return (await oneRow<{ present: boolean }>(session, PRESENT)).present;
}

async function selectNewest(session: SqlRunner, term: number) {
  const { seq, stored } = await oneRow<{ seq: string; stored: string | null }>(session, NEWEST, [term]);
  return { seq, newest: stored === null ? null : fromStored(JSON.parse(stored)) };
}

/** Returns the newest row up to this term, and the flush LSN. A visible row has been flushed. */
export async function readNewestSettings(
  session: SqlRunner,
  term: number,
): Promise<{ readonly newest: SettingsVersion | null; readonly lsn: Lsn }> {
  const newest = (await tableExists(session)) ? (await selectNewest(session, term)).newest : null;
  return { newest, lsn: parseLsn((await oneRow<FlushLsnRow>(session, FLUSH_LSN)).flush_lsn) };
}

/**
 * Appends a row if the newest one has the stamp `after`, without waiting for a quorum. The primary key excludes a
 * concurrent writer, so the table is not locked.
 * @throws if the commit fails, in which case the row may have been written.
 */
export async function appendSettings(
  session: SqlRunner,
  term: number,
  entry: SettingsVersion,
  after: SettingsStamp | null,
): Promise<{ readonly lsn: Lsn } | { readonly rejected: string }> {
  let committing = false;
  try {
    const lsn = await localTransaction(session, async () => {
      if (!(await tableExists(session))) await session.query(SETTINGS_CREATE);
      const { seq, newest } = await selectNewest(session, term);
      if (!sameStamp(stampOf(newest), after)) throw new Error("quorate.settings_history was changed concurrently");
      await session.query(INSERT, [seq, JSON.stringify(toStored(entry))]);
      if (!sameStamp(stampOf((await selectNewest(session, term)).newest), stampOf(entry)))
        throw new Error(`the settings are invalid or exceed ${VERSION_BYTES_MAX} bytes`);
      await addDeleteGuard(session);
      committing = true;
    });
    return { lsn };
  } catch (error) {
    if (committing) throw error;
    return { rejected: errorMessage(error) };
  }
}

/** For a table that 0.2.0 created. A running pg_dump must not prevent a change, so the next one tries again. */
async function addDeleteGuard(session: SqlRunner): Promise<void> {
  if ((await session.query(HAS_DELETE_GUARD)).length > 0) return;
  await session
    .query(`savepoint guard; lock table quorate.settings_history nowait; ${DELETE_GUARD}`)
    .catch((error: unknown) => {
      if (!isLockTimeout(error)) throw error;
      return session.query("rollback to guard");
    });
}

/** Returns the last row of each version up to `upTo`, newest first. */
export async function readSettingsHistory(session: SqlRunner, upTo: number, limit: number): Promise<SettingsVersion[]> {
  if (!(await tableExists(session))) return [];
  const rows = await session.query<{ stored: string }>(HISTORY, [upTo, limit]);
  return rows.flatMap(({ stored }) => fromStored(JSON.parse(stored)) ?? []);
}
