/**
 * The ruleset table, which the leader writes and every node reads. Each function handles users locking, dropping or
 * modifying it: design/replication.md#rulesets-in-the-wal
 */

import { Failure } from "../../core/failure.js";
import { compareNumbers, type NodeId, type Ruleset, type RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { parseLsn } from "../../core/wal/lsn.js";
import { hasCode } from "../../platform/errors.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { ITERATIONS, ITERATIONS_RANDOM, scramVerifier } from "../session/scram_verifier.js";
import { FLUSH_LSN, type FlushLsnRow, TERMINATE_BACKENDS } from "../sql/replication.js";
import { alterRolePassword, createReplicationRole } from "../sql/roles.js";
import { LEADERSHIP_CREATE, RULESET_LOCK } from "../sql/ruleset_schema.js";
import { insertForceRemoved, withForceRemoved } from "./force_removed_table.js";
import { isConsistentWith, lastForeignRow, removeUpTo } from "./foreign_rows.js";
import { formatRuleset, parseRuleset } from "./ruleset_json.js";
import { ensureSchema, mayReadSchema, schemaState } from "./schema_owner.js";
import { emitRulesetMessage } from "./wal_message.js";

export interface RulesetRow extends RulesetRecord {
  /** Human-readable reason for the record. */
  readonly cause: string;
}

/** `none`: the table is empty or does not exist. */
export type RulesetsRead =
  | { readonly kind: "none" }
  | { readonly kind: "rows"; readonly rows: readonly RulesetRow[] }
  /** A user modified the table. The reason identifies the invalid row. */
  | { readonly kind: "damaged"; readonly reason: string };

export interface BootstrapOptions {
  /** Null leaves the superuser's password unchanged, because other clients use it. */
  readonly superuser: { readonly name: string; readonly password: string } | null;
  /** `random`: the sidecar generated the password, so it needs no slow hash. */
  readonly replication: { readonly name: string; readonly password: string; readonly random: boolean };
  readonly ruleset: Ruleset;
  readonly term: bigint;
  readonly writtenBy: NodeId;
  readonly cause: string;
}

/**
 * Ruleset rows commit without waiting for a quorum; the leader determines their durability from LSNs. The statements
 * are sent together, since each round trip delays a failover.
 */
const BEGIN_LOCAL = `
  begin isolation level read committed read write;
  set local synchronous_commit = local;
  set local session_replication_role = replica;
  set local lock_timeout = '50ms'`;
const COMMIT = `commit; ${FLUSH_LSN}`;
const ATTEMPTS_MAX = 20;
const SQLSTATE_LOCK_NOT_AVAILABLE = "55P03";
const SQLSTATES_NO_TABLE = ["42P01", "3F000"];

const ROLE_EXISTS = "select exists (select from pg_roles where rolname = $1) as present";

/** Creates the roles, the schema and the first ruleset in one transaction. Returns the LSN that a quorum must flush. */
export function bootstrapCluster(session: SqlRunner, options: BootstrapOptions): Promise<Lsn> {
  return localTransaction(session, () => writeBootstrap(session, options));
}

/** The statements of `bootstrapCluster`, for use in an open transaction. */
export async function writeBootstrap(session: SqlRunner, options: BootstrapOptions): Promise<void> {
  const { superuser, replication, term, ruleset, writtenBy, cause } = options;
  if (superuser !== null)
    await session.query(alterRolePassword(superuser.name, scramVerifier(superuser.password, ITERATIONS)));
  const { present } = await oneRow<{ present: boolean }>(session, ROLE_EXISTS, [replication.name]);
  const verifier = scramVerifier(replication.password, replication.random ? ITERATIONS_RANDOM : ITERATIONS);
  await session.query(
    present ? alterRolePassword(replication.name, verifier) : createReplicationRole(replication.name, verifier),
  );
  await lockTable(session);
  // Later, this could be in WAL that diverges, which then cannot be truncated.
  await session.query(LEADERSHIP_CREATE);
  const first: RulesetRow = { number: { term, subterm: 0 }, state: "proposed", ruleset, writtenBy, cause };
  await insertRow(session, first);
  await emitRulesetMessage(session, [first]);
}

/**
 * Writes and flushes a row without waiting for a quorum, and returns the LSN that a quorum must flush to make it
 * durable. The caller must write no other record concurrently. A dropped table is recreated, and sessions that lock it
 * are terminated.
 *
 * @param effectiveRecords the effective rulesets, oldest first. If any of their proposals is missing from the table,
 * all are rewritten first. Otherwise the new row could become the first ruleset, which counts as decided. Rows that
 * contradict them are deleted.
 */
export async function writeRuleset(
  session: SqlRunner,
  row: RulesetRow,
  effectiveRecords: readonly RulesetRecord[] = [],
): Promise<Lsn> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await localTransaction(session, async () => {
        await lockTable(session);
        const last = (await hasForeignRows(session, row, effectiveRecords)) ? await lastForeignRow(session) : null;
        if (last !== null || !(await containsAll(session, effectiveRecords)))
          for (const lost of effectiveRecords) await insertRow(session, asRewritten(lost));
        await insertRow(session, row);
        await emitRulesetMessage(session, [...effectiveRecords, row]);
        if (last !== null) await removeUpTo(session, last);
      });
    } catch (error) {
      if (!hasCode(error, SQLSTATE_LOCK_NOT_AVAILABLE) || attempt === ATTEMPTS_MAX) throw error;
      await terminateLockHolders(session);
    }
  }
}

/**
 * Whether the table contains foreign or damaged rows. This reads the whole table, so it runs only when a leader
 * rewrites an existing proposal after finding its records missing, and never delays a failover.
 */
async function hasForeignRows(
  session: SqlRunner,
  row: RulesetRow,
  effectiveRecords: readonly RulesetRecord[],
): Promise<boolean> {
  const isRewrite = effectiveRecords.some(
    ({ state, number }) => state === row.state && compareNumbers(number, row.number) === 0,
  );
  if (row.state !== "proposed" || !isRewrite) return false;
  const result = await read(session, RULESET_SELECT);
  return (
    result.kind === "damaged" || (result.kind === "rows" && !isConsistentWith(result.rows, [...effectiveRecords, row]))
  );
}

/** The newest decided ruleset. The first ruleset in the table counts as decided. */
const RULESET_CURRENT_CREATE = `
  create or replace view quorate.current_ruleset as
    select p.term, p.subterm, p.ruleset, p.written_by, p.cause, p.written_at
      from quorate.ruleset_history p
     where p.state = 'proposed'
       and (p.seq = (select min(f.seq) from quorate.ruleset_history f)
            or exists (select from quorate.ruleset_history d
                        where d.state = 'decided' and d.term = p.term and d.subterm = p.subterm))
     order by p.seq desc
     limit 1`;

/** `seq` is not a sequence, whose values may repeat after a failover (design/postgres.md#trap-24). */
const RULESET_HISTORY_CREATE = `
  create table if not exists quorate.ruleset_history (
    seq bigint primary key,
    term bigint not null,
    subterm integer not null,
    state text not null check (state in ('proposed', 'decided', 'void')),
    ruleset jsonb,
    written_by text not null,
    cause text not null,
    written_at timestamptz not null default clock_timestamp(),
    check ((state = 'proposed') = (ruleset is not null))
  )`;

/** Creates the table if it is missing, and locks it for writing. */
export async function lockTable(session: SqlRunner): Promise<void> {
  if (!(await ensureSchema(session))) {
    for (const part of [RULESET_HISTORY_CREATE, RULESET_CURRENT_CREATE]) await session.query(part);
  }
  await session.query(RULESET_LOCK);
}

/** Counts the proposals whose (term, subterm) is among the pairs from $1 and $2. */
const RULESET_NUMBERS = `
  select count(distinct (h.term, h.subterm))::integer as matches
    from unnest($1::bigint[], $2::integer[]) as wanted (term, subterm)
    join quorate.ruleset_history h
      on h.state = 'proposed' and h.term = wanted.term and h.subterm = wanted.subterm`;

async function containsAll(session: SqlRunner, records: readonly RulesetRecord[]): Promise<boolean> {
  const numbers = records.filter(({ state }) => state === "proposed").map(({ number }) => number);
  if (numbers.length === 0) return true;
  const params = [numbers.map(({ term }) => String(term)), numbers.map(({ subterm }) => subterm)];
  return (await oneRow<{ matches: number }>(session, RULESET_NUMBERS, params)).matches === numbers.length;
}

function asRewritten(record: RulesetRecord): RulesetRow {
  return { ...record, cause: "rewritten because it was missing from the table" };
}

const RULESET_INSERT = `
  insert into quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause)
  select coalesce(max(seq), 0) + 1, $1::bigint, $2::integer, $3, $4::jsonb, $5, $6 from quorate.ruleset_history`;

export async function insertRow(session: SqlRunner, row: RulesetRow): Promise<void> {
  const { number, state, ruleset, writtenBy, cause, forceRemoved } = row;
  const json = ruleset === null ? null : formatRuleset(ruleset);
  await session.query(RULESET_INSERT, [String(number.term), number.subterm, state, json, writtenBy, cause]);
  if (forceRemoved !== undefined) await insertForceRemoved(session, number, forceRemoved);
}

/**
 * Runs `work` in a transaction that fires no ordinary triggers, has a 50 ms lock timeout and commits without waiting
 * for a quorum. Returns the flush LSN after the commit.
 */
export async function localTransaction(session: SqlRunner, work: () => Promise<void>): Promise<Lsn> {
  try {
    await session.query(BEGIN_LOCAL);
    await work();
    // A local commit waits for its own flush, so the flush LSN is at or after the commit record.
    return parseLsn((await oneRow<FlushLsnRow>(session, COMMIT)).flush_lsn);
  } catch (error) {
    // The rollback fails if the connection is lost, and the original error is more informative.
    await session.query("rollback").catch(() => undefined);
    throw error;
  }
}

/** Timeouts for a dry run, since a user's session may hold a lock and a user's trigger may hang. */
const DRY_RUN_LIMITS = "set local lock_timeout = '1s'; set local statement_timeout = '3s'";

/** Runs `work` like `localTransaction`, but rolls it back, which waits for no standby. @throws any PostgreSQL error. */
export async function dryRunTransaction(session: SqlRunner, work: () => Promise<void>): Promise<void> {
  try {
    await session.query(`${BEGIN_LOCAL}; ${DRY_RUN_LIMITS}`);
    await work();
  } finally {
    // If this fails, the connection is lost and PostgreSQL rolls back on its own.
    await session.query("rollback").catch(() => undefined);
  }
}

/** `pid` is null for a prepared transaction, which cannot be terminated. Its `gid` is found through its own ID's lock. */
const RULESET_LOCK_HOLDERS = `
  with locks as materialized (select * from pg_locks where granted)
  select distinct l.pid,
         (select gid from locks x join pg_prepared_xacts p on p.transaction = x.transactionid
           where x.virtualtransaction = l.virtualtransaction limit 1) as gid
    from locks l
   where locktype = 'relation'
     and database = (select oid from pg_database where datname = current_database())
     and relation = to_regclass('quorate.ruleset_history')
     and mode not in ('AccessShareLock', 'RowShareLock', 'ShareUpdateExclusiveLock')
     and pid is distinct from pg_backend_pid()`;

type LockHolder = { pid: number | null; gid: string | null };

export class PreparedLock extends Error {
  constructor(readonly gid: string) {
    super(`prepared transaction ${JSON.stringify(gid)} holds a lock on quorate.ruleset_history`);
  }
}

async function terminateLockHolders(session: SqlRunner): Promise<void> {
  const holders = await session.query<LockHolder>(RULESET_LOCK_HOLDERS);
  const prepared = holders.find(({ pid }) => pid === null);
  if (prepared !== undefined) throw new PreparedLock(prepared.gid ?? "");
  await session.query(TERMINATE_BACKENDS, [holders.map(({ pid }) => pid)]);
}

const OTHER_WRITERS_MS = 500;

/**
 * Waits for a record that the previous sidecar was writing. It has then committed or never will, because a writer
 * holds its lock before it sends COMMIT. @throws if a writer remains.
 */
export async function untilNoOtherWriter(session: SqlRunner): Promise<void> {
  const isDone = async () => (await session.query<LockHolder>(RULESET_LOCK_HOLDERS)).every(({ pid }) => pid === null);
  if (!(await pollUntil(deadlineAfter(OTHER_WRITERS_MS), 5, isDone)))
    throw new Error("another session is writing to quorate.ruleset_history");
}

/** Far more rows than one term writes. The table only grows, and the leader reads it every two seconds. */
const ROWS_MAX = 16;

/** The newest rows of `RULESET_SELECT`, in the same order. */
const RULESET_NEWEST = `
  select * from (
    select seq::text, term::text, subterm, state, ruleset::text, written_by, cause,
           to_regclass('quorate.given_up') is not null as has_force_removed, seq as sort_key
      from quorate.ruleset_history
     order by sort_key desc
     limit ${ROWS_MAX}) as youngest
   order by sort_key`;

/**
 * Reads the newest rows, so that the leader can check that its records still exist. `locked` means that a session held
 * a lock on the table and was terminated: a follower that has replayed such a lock but not its release cannot read its
 * rulesets in the next election.
 */
export async function readNewest(session: SqlRunner): Promise<RulesetsRead | { readonly kind: "locked" }> {
  const { present, untrusted_owner } = await schemaState(session);
  if (untrusted_owner !== null)
    return {
      kind: "damaged",
      reason:
        `role ${JSON.stringify(untrusted_owner)} is not a superuser and owns schema quorate or a table in it. The ` +
        "leader renames the schema to quorate_untrusted_* and creates a new one",
    };
  if (!present) {
    await assertMainDatabase(session);
    return { kind: "none" };
  }
  try {
    return await read(session, RULESET_NEWEST);
  } catch (error) {
    if (!hasCode(error, SQLSTATE_LOCK_NOT_AVAILABLE)) throw error;
    await terminateLockHolders(session);
    return { kind: "locked" };
  }
}

/** Includes the OID, because a recreated table has different rows under the same numbers. */
const RULESET_END = `
  select 'quorate.ruleset_history'::regclass::oid || '/' || coalesce(max(seq), 0) as seq from quorate.ruleset_history`;

/** Returns a token that changes with every new row, or null if the table is missing, locked or untrusted. */
export async function readRulesetsVersion(session: SqlRunner): Promise<string | null> {
  if (!(await mayReadSchema(session))) return null;
  try {
    return (await oneRow<{ seq: string }>(session, RULESET_END)).seq;
  } catch (error) {
    if (hasCode(error, SQLSTATE_LOCK_NOT_AVAILABLE, ...SQLSTATES_NO_TABLE)) return null;
    throw error;
  }
}

type RulesetSelectRow = {
  seq: string;
  term: string;
  subterm: number;
  state: string;
  ruleset: string | null;
  written_by: string;
  cause: string;
  /** Whether the table of force-removed nodes exists. */
  has_force_removed: boolean;
};

/** Returns the JSON as text for the parser to validate, since a user may have changed it. */
const RULESET_SELECT = `
  select seq::text, term::text, subterm, state, ruleset::text, written_by, cause,
         to_regclass('quorate.given_up') is not null as has_force_removed
    from quorate.ruleset_history
   order by quorate.ruleset_history.seq`;

/**
 * Reads all rows, oldest first. Works on a standby. The owner is not checked: a standby cannot repair it, and a cluster
 * must still be able to elect a leader after a superuser has reassigned the tables.
 */
export async function readRulesets(session: SqlRunner): Promise<RulesetsRead> {
  try {
    return await read(session, RULESET_SELECT);
  } catch (cause) {
    if (!hasCode(cause, SQLSTATE_LOCK_NOT_AVAILABLE)) throw cause;
    throw new Error(
      "could not read the rulesets (membership and durability policy): quorate.ruleset_history is locked by a " +
        "transaction that was open when the previous leader failed, and only the next leader can release the lock",
      { cause },
    );
  }
}

/** Like `readRulesets`, but returns a list. @throws if the table is damaged. */
export async function listRulesets(session: SqlRunner): Promise<readonly RulesetRow[]> {
  const read = await readRulesets(session);
  if (read.kind === "damaged") throw new Error(`ruleset table quorate.ruleset_history is damaged: ${read.reason}`);
  return read.kind === "rows" ? read.rows : [];
}

async function read(session: SqlRunner, statement: string): Promise<RulesetsRead> {
  let selected: RulesetSelectRow[];
  try {
    selected = await session.query<RulesetSelectRow>(statement);
  } catch (error) {
    if (!hasCode(error, ...SQLSTATES_NO_TABLE)) throw error;
    await assertMainDatabase(session);
    return { kind: "none" };
  }
  if (selected.length === 0) return { kind: "none" };
  const rows: RulesetRow[] = [];
  for (const row of selected) {
    const parsed = parseRow(row);
    if (typeof parsed === "string")
      return { kind: "damaged", reason: `row ${row.seq} of quorate.ruleset_history: ${parsed}` };
    rows.push(parsed);
  }
  return {
    kind: "rows",
    rows: selected.some((row) => row.has_force_removed) ? await withForceRemoved(session, rows) : rows,
  };
}

/** Whether this session is connected to a different database than the one with the sidecar's tables. */
const MAIN_DATABASE_UNREACHABLE =
  "select current_database() <> 'postgres' and exists (select from pg_database where datname = 'postgres') as unreachable";

/**
 * The session may be in the fallback database because `postgres` rejects connections. The table's contents are then
 * unknown, and an election would wrongly trust a result of "none".
 */
async function assertMainDatabase(session: SqlRunner): Promise<void> {
  if (!(await oneRow<{ unreachable: boolean }>(session, MAIN_DATABASE_UNREACHABLE)).unreachable) return;
  throw new Failure(
    "RULESET_TABLE_FAILED",
    "could not read the rulesets: database postgres does not allow connections on this node",
    { hint: "a leader allows them again by itself; once it has, run quorate reinit for this node" },
  );
}

function parseRow(row: RulesetSelectRow): RulesetRow | string {
  const { state } = row;
  if (state !== "proposed" && state !== "decided" && state !== "void") return `unknown state ${JSON.stringify(state)}`;
  const shared = {
    number: { term: BigInt(row.term), subterm: row.subterm },
    writtenBy: row.written_by,
    cause: row.cause,
  };
  if (state !== "proposed") return { ...shared, state, ruleset: null };
  if (row.ruleset === null) return "proposed record contains no ruleset";
  const parsed = parseRuleset(row.ruleset);
  return "fault" in parsed ? parsed.fault : { ...shared, state, ruleset: parsed.ruleset };
}
