/**
 * The leadership history, which is informational and affects no decision. As a table it is replicated like the
 * rulesets: it survives restarts and failovers, every node can show it, and a wiped node regains it with its clone.
 */

import { setImmediate } from "node:timers/promises";
import * as z from "zod";
import { type DivergedWalRecord, distinctDivergedWal } from "../../core/status/diverged_wal.js";
import type { LeadershipLog, LoggedRecord, SlotRecord } from "../../core/status/leaderships.js";
import { distinctOutages, OUTAGE_REASONS, type OutageRecord } from "../../core/status/outages.js";
import type { TermEvidence } from "../../core/status/term_evidence.js";
import { hasCode } from "../../platform/errors.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { LEADERSHIP_CREATE, SCHEMA_CREATE } from "../sql/ruleset_schema.js";
import { readRestores } from "./restore_table.js";
import { localTransaction } from "./ruleset_table.js";
import { mayReadSchema, schemaState } from "./schema_owner.js";

/** Limits a response to a size far below the maximum message size. */
const ROWS_MAX = 2_000;
const SQLSTATES_NO_TABLE = ["42P01", "3F000"];

const ms = z.number().nonnegative();
const EVIDENCE = z.object({
  coordinator: z.string(),
  cause: z.string(),
  chosen: z.string().exactOptional(),
  recruited: z.array(z.string()),
  founding: z.boolean(),
  adopted: z.literal(true).exactOptional(),
  started_unix_ms: ms.nullable(),
  detect_ms: ms.nullable(),
  recruit_ms: ms.nullable(),
  promote_ms: ms,
  establish_ms: ms,
});

/** A time that `Date` can format. */
const unixMs = ms.max(8.64e15);
export const OUTAGE_RECORD = z.object({
  served_term: z.int().nonnegative(),
  term: z.int().nonnegative(),
  reason: z.enum(OUTAGE_REASONS),
  from_unix_ms: unixMs,
  to_unix_ms: unixMs,
  upper_bound: z.boolean(),
  suspended_ms: ms.optional(),
});
/** Shares the column with `EVIDENCE`, and either may be written first. */
const OUTAGES = z.object({ outages: z.array(OUTAGE_RECORD) });
/** A term keeps this many outages without a leader change. */
const OUTAGES_PER_TERM = 200;

/** Stored like `OUTAGES`. */
const DIVERGED_WAL = z.object({
  diverged_wal: z.array(
    z.object({ node: z.string(), timeline: z.int(), end_lsn: z.string(), code: z.string(), detail: z.string() }),
  ),
});

const SLOT_NAME = z.object({ slot_name: z.string(), database: z.string().nullable() });
const LOST_SLOTS = z.array(SLOT_NAME.extend({ term: z.int().nonnegative(), at_unix_ms: unixMs }));
/** Stored like `OUTAGES`, since 0.8.0. */
const SLOTS = z.object({ slots: z.object({ logical: z.array(SLOT_NAME), lost: LOST_SLOTS, missing: LOST_SLOTS }) });

/** Adds keys to the evidence, and keeps those that it has. */
const LEADERSHIP_INSERT = `
  insert into quorate.leadership_history as stored (term, leader, evidence)
  values ($1::bigint, $2, $3::jsonb)
  on conflict (term) do update set evidence = excluded.evidence || stored.evidence`;

const EVIDENCE_UPDATE =
  "update quorate.leadership_history set evidence = evidence || $2::jsonb where term = $1::bigint";

const LEADERSHIP_PRESENT = "select to_regclass('quorate.leadership_history') is not null as present";

/**
 * Inserts the row for a term. Waits neither for a quorum nor beyond the lock timeout.
 * @throws any PostgreSQL error. The history then shows the term without phase durations.
 */
export async function recordEvidence(session: SqlRunner, evidence: TermEvidence): Promise<void> {
  await localTransaction(session, () => writeEvidence(session, evidence));
}

/** The statements of `recordEvidence`, for use in an open transaction. */
export async function writeEvidence(session: SqlRunner, evidence: TermEvidence): Promise<void> {
  const { term, leader } = evidence;
  const json: z.infer<typeof EVIDENCE> = {
    coordinator: evidence.coordinator,
    cause: evidence.cause,
    ...(evidence.chosen === undefined ? {} : { chosen: evidence.chosen }),
    recruited: [...evidence.recruited],
    founding: evidence.bootstrapping,
    ...(evidence.adopted === undefined ? {} : { adopted: true }),
    started_unix_ms: evidence.startedUnixMs,
    detect_ms: evidence.detectMs,
    recruit_ms: evidence.recruitMs,
    promote_ms: evidence.promoteMs,
    establish_ms: evidence.establishMs,
  };
  await prepareTable(session);
  await session.query(LEADERSHIP_INSERT, [String(term), leader, JSON.stringify(json)]);
}

/** Adds outages to the row of the current term. Idempotent, and waits no longer than `recordEvidence`. */
export async function recordOutages(
  session: SqlRunner,
  term: bigint,
  leader: string,
  records: readonly OutageRecord[],
): Promise<void> {
  await updateEvidence(session, term, leader, (rows) => ({
    outages: distinctOutages([...rows.flatMap(parseOutages), ...records]).filter(
      (record, i, all) => record.served_term !== record.term || i >= all.length - OUTAGES_PER_TERM,
    ),
  }));
}

/** The last replayed commit is that of the old leader, unless a term in between wrote its ruleset. */
const LAST_SERVED = `
  select floor(extract(epoch from pg_last_xact_replay_timestamp()) * 1000)::text as unix_ms
   where not exists (select from quorate.ruleset_history where term > $1::bigint and term < $2::bigint)`;

/** On the primary that ended this outage: the time of the old leader's last commit, by that leader's clock, or null. */
export async function readLastServedMs(
  session: SqlRunner,
  { served_term, term }: OutageRecord,
): Promise<number | null> {
  if (!(await mayReadSchema(session))) return null;
  const [row] = await session.query<{ unix_ms: string | null }>(LAST_SERVED, [String(served_term), String(term)]);
  return row?.unix_ms == null ? null : Number(row.unix_ms);
}

/** Like `recordOutages`. */
export async function recordDivergedWal(
  session: SqlRunner,
  term: bigint,
  leader: string,
  records: readonly DivergedWalRecord[],
): Promise<void> {
  await updateEvidence(session, term, leader, (rows) => ({
    diverged_wal: distinctDivergedWal([...rows.flatMap(parseDivergedWal), ...records]),
  }));
}

/** Like `recordOutages`. */
export async function recordSlots(session: SqlRunner, { term, leader, ...slots }: SlotRecord): Promise<void> {
  await updateEvidence(session, BigInt(term), leader, () => ({ slots }));
}

/** The newest record, unless it describes the cluster from whose backup or snapshot this one was created. */
export async function readSlotRecord(session: SqlRunner): Promise<SlotRecord | null> {
  const { present } = await oneRow<{ present: boolean }>(session, LEADERSHIP_PRESENT);
  if (!present || !(await mayReadSchema(session))) return null;
  const [newest] = await parseRows(await selectRows<LeadershipSelectRow>(session, LEADERSHIP_SELECT), parseSlots);
  if (newest === undefined) return null;
  const isCopy = (await readRestores(session)).some(({ term, previous }) => previous === null && term > newest.term);
  return isCopy ? null : newest;
}

/** @param keys returns the keys to replace in the term's row. */
async function updateEvidence(
  session: SqlRunner,
  term: bigint,
  leader: string,
  keys: (rows: readonly { evidence: string }[]) => object,
): Promise<void> {
  await localTransaction(session, async () => {
    await prepareTable(session);
    const rows = await session.query<{ evidence: string }>(`${LEADERSHIP_INSERT} returning evidence::text`, [
      String(term),
      leader,
      "{}",
    ]);
    await session.query(EVIDENCE_UPDATE, [String(term), JSON.stringify(keys(rows))]);
  });
}

async function prepareTable(session: SqlRunner): Promise<void> {
  // An untrusted schema may hold the current rulesets, so only the transaction that rewrites them may replace it.
  const { present, untrusted_owner } = await schemaState(session);
  if (untrusted_owner !== null)
    throw new Error(
      `schema quorate is controlled by role ${JSON.stringify(untrusted_owner)}, which is not a superuser`,
    );
  if (!present) await session.query(SCHEMA_CREATE);
  if (!(await oneRow<{ present: boolean }>(session, LEADERSHIP_PRESENT)).present)
    await session.query(LEADERSHIP_CREATE);
}

/** Most rows lack most keys, and a failed validation takes far longer than a successful one. */
function parseKey<T>(schema: z.ZodType<T>, key: string, evidence: string): T | undefined {
  return evidence.includes(`"${key}"`) ? schema.safeParse(JSON.parse(evidence)).data : undefined;
}

function parseOutages({ evidence }: { readonly evidence: string }): OutageRecord[] {
  return parseKey(OUTAGES, "outages", evidence)?.outages ?? [];
}

function parseDivergedWal({ evidence }: { readonly evidence: string }): DivergedWalRecord[] {
  return parseKey(DIVERGED_WAL, "diverged_wal", evidence)?.diverged_wal ?? [];
}

function parseSlots({ term, leader, evidence }: LeadershipSelectRow): SlotRecord[] {
  const slots = parseKey(SLOTS, "slots", evidence)?.slots;
  return slots === undefined ? [] : [{ term: Number(term), leader, ...slots }];
}

/** Parsing this many rows takes a few milliseconds. */
const ROWS_PER_TURN = 250;

/** Like `flatMap`, but lets the event loop run between parts of a long history. */
async function parseRows<Row, T>(rows: readonly Row[], parse: (row: Row) => readonly T[]): Promise<T[]> {
  const parsed: T[] = [];
  for (const [index, row] of rows.entries()) {
    if ((index + 1) % ROWS_PER_TURN === 0) await setImmediate();
    parsed.push(...parse(row));
  }
  return parsed;
}

type LeadershipSelectRow = { term: string; leader: string; evidence: string };

/** Returns the JSON as text for the reader to validate, since a user may have changed it. */
const LEADERSHIP_SELECT = `
  select term::text, leader, evidence::text
    from quorate.leadership_history
   order by quorate.leadership_history.term desc
   limit $1::bigint`;

type RulesetLogRow = {
  term: string;
  subterm: number;
  state: string;
  written_by: string;
  cause: string;
  at: string;
};

/** Author, time and cause of the ruleset records, newest first. */
const RULESET_LOG = `
  select term::text, subterm, state, written_by, cause,
         to_char(written_at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"') as at
    from quorate.ruleset_history
   order by quorate.ruleset_history.seq desc
   limit $1::bigint`;

/** Works on a standby. A missing table counts as empty. @throws if a table cannot be read. */
export async function readLeadershipLog(session: SqlRunner): Promise<LeadershipLog> {
  if (!(await mayReadSchema(session))) return { records: [], evidence: [] };
  const records = await selectRows<RulesetLogRow>(session, RULESET_LOG);
  const evidenceRows = await selectRows<LeadershipSelectRow>(session, LEADERSHIP_SELECT);
  const log = {
    records: await parseRows(records.toReversed(), parseRecord),
    evidence: await parseRows(evidenceRows, parseEvidence),
  };
  const restores = await readRestores(session);
  const oldestFirst = evidenceRows.toReversed();
  const outages = await parseRows(oldestFirst, parseOutages);
  const divergedWal = await parseRows(oldestFirst, parseDivergedWal);
  const lostSlots = (await parseRows(oldestFirst, parseSlots)).flatMap(({ lost }) => lost);
  return {
    ...log,
    ...(restores.length > 0 && { restores }),
    ...(outages.length > 0 && { outages }),
    ...(divergedWal.length > 0 && { divergedWal }),
    ...(lostSlots.length > 0 && { lostSlots }),
  };
}

async function selectRows<Row extends Record<string, unknown>>(session: SqlRunner, statement: string): Promise<Row[]> {
  try {
    return await session.query<Row>(statement, [ROWS_MAX]);
  } catch (error) {
    if (hasCode(error, ...SQLSTATES_NO_TABLE)) return [];
    throw error;
  }
}

function parseRecord({ term, subterm, state, written_by, cause, at }: RulesetLogRow): LoggedRecord[] {
  if (state !== "proposed" && state !== "decided" && state !== "void") return [];
  return [{ number: { term: BigInt(term), subterm }, state, writtenBy: written_by, cause, at }];
}

/** Ignores a row that does not match the schema. */
function parseEvidence({ term, leader, evidence }: LeadershipSelectRow): TermEvidence[] {
  const parsed = EVIDENCE.safeParse(JSON.parse(evidence));
  if (!parsed.success) return [];
  const { started_unix_ms, detect_ms, recruit_ms, promote_ms, establish_ms, founding, ...rest } = parsed.data;
  const phases = { detectMs: detect_ms, recruitMs: recruit_ms, promoteMs: promote_ms, establishMs: establish_ms };
  return [{ ...rest, ...phases, bootstrapping: founding, term: BigInt(term), leader, startedUnixMs: started_unix_ms }];
}
