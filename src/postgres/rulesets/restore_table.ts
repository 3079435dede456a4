/** The record of each `quorate restore --commit` and `--undo`, for `quorate history` and for the next undo. */
import * as z from "zod";
import type { RestoreRecord } from "../../core/status/leaderships.js";
import { formatLsn, parseLsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { hasCode } from "../../platform/errors.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { mayReadSchema } from "./schema_owner.js";

/** `record` is JSON, so that new fields need no new column. */
export const RESTORE_HISTORY_CREATE = `
  create table if not exists quorate.restore_history (
    term bigint primary key,
    record jsonb not null,
    constraint written_by_superuser check (current_setting('is_superuser') = 'on')
  )`;

const ROWS_MAX = 200;
const SELECT = `
  select term::text, record::text from quorate.restore_history order by quorate.restore_history.term desc
   limit ${ROWS_MAX}`;
const PRESENT = "select to_regclass('quorate.restore_history') is not null as present";
const INSERT = "insert into quorate.restore_history (term, record) values ($1::bigint, $2::jsonb)";

const POSITION = z.object({
  timeline: z.int().nonnegative().transform(BigInt),
  lsn: z
    .string()
    .regex(/^[0-9A-F]{1,8}\/[0-9A-F]{1,8}$/)
    .transform(parseLsn),
});

const STORED = z.object({
  kind: z.enum(["restore", "undo"]),
  node: z.string(),
  at: z.iso.datetime(),
  cause: z.string(),
  target: z.string(),
  position: POSITION,
  previous: POSITION.nullable(),
  previousOn: z.string().nullable(),
  abandoned: z.array(z.int().nonnegative().transform(BigInt)),
  subscriptions: z.array(z.string()),
});

const storedPosition = ({ timeline, lsn }: Position) => ({ timeline: Number(timeline), lsn: formatLsn(lsn) });

/** Must run in the transaction that writes the rulesets, which has made sure that the schema is trusted. */
export async function insertRestore(session: SqlRunner, { term, ...record }: RestoreRecord): Promise<void> {
  const stored: z.input<typeof STORED> = {
    ...record,
    position: storedPosition(record.position),
    previous: record.previous === null ? null : storedPosition(record.previous),
    abandoned: record.abandoned.map(Number),
    subscriptions: [...record.subscriptions],
  };
  await session.query(RESTORE_HISTORY_CREATE);
  await session.query(INSERT, [String(term), JSON.stringify(stored)]);
}

/** Returns the records, oldest first. Works on a standby. Ignores rows that do not match the schema. */
export async function readRestores(session: SqlRunner): Promise<RestoreRecord[]> {
  // A missing table would log an error at every poll of a cluster that was never restored.
  const { present } = await oneRow<{ present: boolean }>(session, PRESENT);
  if (!present || !(await mayReadSchema(session))) return [];
  const rows = await session.query<{ term: string; record: string }>(SELECT).catch((error: unknown) => {
    if (hasCode(error, "42P01", "3F000")) return [];
    throw error;
  });
  return rows.reverse().flatMap(({ term, record }) => {
    const parsed = STORED.safeParse(JSON.parse(record));
    return parsed.success ? [{ ...parsed.data, term: BigInt(term) }] : [];
  });
}
