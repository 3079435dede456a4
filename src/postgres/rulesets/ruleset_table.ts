/**
 * The table of rulesets, which the leader writes and every node reads. Users may lock, drop or change the table, so
 * each function here copes with that: docs/development/postgres.md#rulesets-in-the-wal
 */
import type { Lsn } from "../../core/log/lsn.js";
import { parseLsn } from "../../core/log/lsn.js";
import { compareNumbers, type NodeId, type Ruleset, type RulesetRecord } from "../../core/ruleset/ruleset.js";
import { hasCode } from "../../platform/errors.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { ITERATIONS, ITERATIONS_RANDOM, scramVerifier } from "../session/scram_verifier.js";
import { FLUSH_LSN, type FlushLsnRow, TERMINATE_BACKENDS } from "../sql/replication.js";
import { alterRolePassword, createReplicationRole } from "../sql/roles.js";
import { RULESET_LOCK } from "../sql/ruleset_schema.js";
import { agrees, lastForeignRow, removeUpTo } from "./foreign_rows.js";
import { insertGivenUp, withGivenUp } from "./given_up_table.js";
import { formatRuleset, parseRuleset } from "./ruleset_json.js";
import { ensureSchema, mayReadSchema, schemaState } from "./schema_owner.js";
import { tellWitnesses } from "./wal_message.js";

export interface RulesetRow extends RulesetRecord {
  /** Why the leader wrote it, for people. */
  readonly cause: string;
}

/** The rows of the table. `none`: the table is empty or does not exist. */
export type RulesetsRead =
  | { readonly kind: "none" }
  | { readonly kind: "rows"; readonly rows: readonly RulesetRow[] }
  /** A user changed the table. The reason names the row and what is wrong with it. */
  | { readonly kind: "damaged"; readonly reason: string };

export interface FoundingOptions {
  /** Null: it keeps its password, since others log in with it. */
  readonly superuser: { readonly name: string; readonly password: string } | null;
  /** `random`: the sidecar drew the password, so it needs no thousands of hash iterations. */
  readonly replication: { readonly name: string; readonly password: string; readonly random: boolean };
  readonly ruleset: Ruleset;
  readonly term: bigint;
  readonly writtenBy: NodeId;
  readonly cause: string;
}

/**
 * These rows do not wait for a quorum: the leader judges by positions whether they are durable, never by a COMMIT. One message,
 * since a failover waits for each.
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

/** Writes the roles, the schema and the first ruleset in one transaction. Returns the LSN that a quorum must pass. */
export function foundCluster(session: SqlRunner, options: FoundingOptions): Promise<Lsn> {
  return localTransaction(session, () => writeFounding(session, options));
}

/** The statements of that transaction. */
export async function writeFounding(session: SqlRunner, options: FoundingOptions): Promise<void> {
  const { superuser, replication, term, ruleset, writtenBy, cause } = options;
  if (superuser !== null)
    await session.query(alterRolePassword(superuser.name, scramVerifier(superuser.password, ITERATIONS)));
  const { present } = await oneRow<{ present: boolean }>(session, ROLE_EXISTS, [replication.name]);
  const verifier = scramVerifier(replication.password, replication.random ? ITERATIONS_RANDOM : ITERATIONS);
  await session.query(
    present ? alterRolePassword(replication.name, verifier) : createReplicationRole(replication.name, verifier),
  );
  await lockTable(session);
  const first: RulesetRow = { number: { term, subterm: 0 }, state: "proposed", ruleset, writtenBy, cause };
  await insertRow(session, first);
  await tellWitnesses(session, [first]);
}

/**
 * Writes a row and flushes it, without waiting for a quorum. Returns the LSN that a quorum must pass for the row to be
 * durable. No other query may use the session meanwhile. If a user dropped the table, it is made again. If a session
 * holds a lock on it, that session is ended.
 *
 * @param standing the rulesets in force, oldest first. If one of their proposals is missing from the table, all of them
 * are written before the row. Alone, the row would be the first ruleset of the log, which counts as decided. Rows that
 * would give them another meaning are removed.
 */
export async function writeRuleset(
  session: SqlRunner,
  row: RulesetRow,
  standing: readonly RulesetRecord[] = [],
): Promise<Lsn> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await localTransaction(session, async () => {
        await lockTable(session);
        const last = (await contradicts(session, row, standing)) ? await lastForeignRow(session) : null;
        if (last !== null || !(await holdsAll(session, standing)))
          for (const lost of standing) await insertRow(session, again(lost));
        await insertRow(session, row);
        await tellWitnesses(session, [...standing, row]);
        if (last !== null) await removeUpTo(session, last);
      });
    } catch (error) {
      if (!hasCode(error, SQLSTATE_LOCK_NOT_AVAILABLE) || attempt === ATTEMPTS_MAX) throw error;
      await endLockHolders(session);
    }
  }
}

/**
 * Whether the table has rows that are not ours. Only a leader that missed its records asks, by writing a proposal that
 * stands already: the whole table is read, and no failover waits for that.
 */
async function contradicts(session: SqlRunner, row: RulesetRow, standing: readonly RulesetRecord[]): Promise<boolean> {
  const isAgain = standing.some(({ state, number }) => state === row.state && compareNumbers(number, row.number) === 0);
  if (row.state !== "proposed" || !isAgain) return false;
  const found = await read(session, RULESET_SELECT);
  return found.kind === "damaged" || (found.kind === "rows" && !agrees(found.rows, [...standing, row]));
}

/** The newest ruleset that was marked decided. The first one of a log counts as decided. */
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

/** `seq` uses no sequence: its numbers may repeat after a failover (docs/development/postgres.md#trap-24). */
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

/** Makes the table if it is missing, and locks out other writers until the transaction ends. */
async function lockTable(session: SqlRunner): Promise<void> {
  if (!(await ensureSchema(session))) {
    for (const part of [RULESET_HISTORY_CREATE, RULESET_CURRENT_CREATE]) await session.query(part);
  }
  await session.query(RULESET_LOCK);
}

/** Counts the proposals in the table that have one of the numbers ($1, $2), taken pair by pair. */
const RULESET_NUMBERS = `
  select count(distinct (h.term, h.subterm))::integer as found
    from unnest($1::bigint[], $2::integer[]) as wanted (term, subterm)
    join quorate.ruleset_history h
      on h.state = 'proposed' and h.term = wanted.term and h.subterm = wanted.subterm`;

async function holdsAll(session: SqlRunner, records: readonly RulesetRecord[]): Promise<boolean> {
  const numbers = records.filter(({ state }) => state === "proposed").map(({ number }) => number);
  if (numbers.length === 0) return true;
  const params = [numbers.map(({ term }) => String(term)), numbers.map(({ subterm }) => subterm)];
  return (await oneRow<{ found: number }>(session, RULESET_NUMBERS, params)).found === numbers.length;
}

function again(record: RulesetRecord): RulesetRow {
  return { ...record, cause: "written again, since it was missing from the table" };
}

const RULESET_INSERT = `
  insert into quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause)
  select coalesce(max(seq), 0) + 1, $1::bigint, $2::integer, $3, $4::jsonb, $5, $6 from quorate.ruleset_history`;

async function insertRow(session: SqlRunner, row: RulesetRow): Promise<void> {
  const { number, state, ruleset, writtenBy, cause, givenUp } = row;
  const json = ruleset === null ? null : formatRuleset(ruleset);
  await session.query(RULESET_INSERT, [String(number.term), number.subterm, state, json, writtenBy, cause]);
  if (givenUp !== undefined) await insertGivenUp(session, number, givenUp);
}

/** Commits without waiting for a quorum. Runs no trigger, and waits 50 ms for a lock. Returns the LSN it ends at. */
export async function localTransaction(session: SqlRunner, work: () => Promise<void>): Promise<Lsn> {
  try {
    await session.query(BEGIN_LOCAL);
    await work();
    // A local commit waits for its own flush, so the flushed end of the WAL is at or after the commit record.
    return parseLsn((await oneRow<FlushLsnRow>(session, COMMIT)).flush_lsn);
  } catch (error) {
    // If the session is gone, the rollback fails as well, and the first error says more.
    await session.query("rollback").catch(() => undefined);
    throw error;
  }
}

/** Of a transaction that is only tried: a session of a user may hold a lock, and a trigger of a user may hang. */
const TRIED_LIMITS = "set local lock_timeout = '1s'; set local statement_timeout = '3s'";

/**
 * Runs the work in a transaction like `localTransaction`, and undoes it. A rollback waits for no standby.
 * @throws what Postgres says against it.
 */
export async function triedTransaction(session: SqlRunner, work: () => Promise<void>): Promise<void> {
  try {
    await session.query(`${BEGIN_LOCAL}; ${TRIED_LIMITS}`);
    await work();
  } finally {
    // If this fails, the session is gone, and Postgres undoes the transaction by itself.
    await session.query("rollback").catch(() => undefined);
  }
}

/** `pid` is null for a prepared transaction, which no signal ends. */
const RULESET_LOCK_HOLDERS = `
  select distinct pid
    from pg_locks
   where locktype = 'relation'
     and database = (select oid from pg_database where datname = current_database())
     and relation = to_regclass('quorate.ruleset_history')
     and granted and mode not in ('AccessShareLock', 'RowShareLock')
     and pid is distinct from pg_backend_pid()`;

async function endLockHolders(session: SqlRunner): Promise<void> {
  const holders = await session.query<{ pid: number | null }>(RULESET_LOCK_HOLDERS);
  if (holders.some((holder) => holder.pid === null)) {
    throw new Error(
      "a prepared transaction holds a lock on quorate.ruleset_history: roll it back (ROLLBACK PREPARED, see pg_prepared_xacts)",
    );
  }
  await session.query(TERMINATE_BACKENDS, [holders.map((holder) => holder.pid)]);
}

/** Far more rows than one term writes. The table grows for ever, and the leader reads these every two seconds. */
const ROWS_MAX = 16;

/** The newest rows of `RULESET_SELECT`, in the same order. */
const RULESET_NEWEST = `
  select * from (
    select seq::text, term::text, subterm, state, ruleset::text, written_by, cause,
           to_regclass('quorate.given_up') is not null as gave_up, seq as place
      from quorate.ruleset_history
     order by place desc
     limit ${ROWS_MAX}) as youngest
   order by place`;

/**
 * The newest rows, by which a leader checks whether its own are still there. `locked`: a session held a lock on the
 * table, and is ended. A follower that has replayed such a lock, and not its end, cannot read its rules in the next
 * recruitment.
 */
export async function readNewest(session: SqlRunner): Promise<RulesetsRead | { readonly kind: "locked" }> {
  const { present, untrusted_owner } = await schemaState(session);
  if (untrusted_owner !== null)
    return {
      kind: "damaged",
      reason: `role ${JSON.stringify(untrusted_owner)} is not a superuser and owns schema quorate or a table in it. The leader renames the schema to quorate_untrusted_* and creates a new one`,
    };
  if (!present) {
    await refuseIfElsewhere(session);
    return { kind: "none" };
  }
  try {
    return await read(session, RULESET_NEWEST);
  } catch (error) {
    if (!hasCode(error, SQLSTATE_LOCK_NOT_AVAILABLE)) throw error;
    await endLockHolders(session);
    return { kind: "locked" };
  }
}

/** The oid is part of the answer: a table that was dropped and made again has other rows under the same numbers. */
const RULESET_END = `
  select 'quorate.ruleset_history'::regclass::oid || '/' || coalesce(max(seq), 0) as seq from quorate.ruleset_history`;

/** A text that changes with every new row; null: the table is missing, locked or untrusted. */
export async function rulesetsEnd(session: SqlRunner): Promise<string | null> {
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
  /** Whether nodes were ever given up: only then there is a table of them. */
  gave_up: boolean;
};

/** The JSON as text: a user may have changed it, and the parser then says what is wrong. */
const RULESET_SELECT = `
  select seq::text, term::text, subterm, state, ruleset::text, written_by, cause,
         to_regclass('quorate.given_up') is not null as gave_up
    from quorate.ruleset_history
   order by quorate.ruleset_history.seq`;

/**
 * All rows, oldest first. Works on a standby. The owner is not checked: a standby cannot repair it, and a cluster whose tables
 * a superuser gave to another role must still be able to elect a leader.
 */
export async function readRulesets(session: SqlRunner): Promise<RulesetsRead> {
  try {
    return await read(session, RULESET_SELECT);
  } catch (cause) {
    if (!hasCode(cause, SQLSTATE_LOCK_NOT_AVAILABLE)) throw cause;
    throw new Error(
      "quorate.ruleset_history is locked by a transaction that was open when the old leader died; only the next leader can end it",
      { cause },
    );
  }
}

/** The same as a list. @throws if the table is damaged. */
export async function listRulesets(session: SqlRunner): Promise<readonly RulesetRow[]> {
  const read = await readRulesets(session);
  if (read.kind === "damaged") throw new Error(`the table of rulesets is damaged: ${read.reason}`);
  return read.kind === "rows" ? read.rows : [];
}

async function read(session: SqlRunner, statement: string): Promise<RulesetsRead> {
  let found: RulesetSelectRow[];
  try {
    found = await session.query<RulesetSelectRow>(statement);
  } catch (error) {
    if (!hasCode(error, ...SQLSTATES_NO_TABLE)) throw error;
    await refuseIfElsewhere(session);
    return { kind: "none" };
  }
  if (found.length === 0) return { kind: "none" };
  const rows: RulesetRow[] = [];
  for (const row of found) {
    const parsed = parseRow(row);
    if (typeof parsed === "string")
      return { kind: "damaged", reason: `row ${row.seq} of quorate.ruleset_history: ${parsed}` };
    rows.push(parsed);
  }
  return { kind: "rows", rows: found.some((row) => row.gave_up) ? await withGivenUp(session, rows) : rows };
}

/** Whether the tables of the sidecars are in another database than this session. */
const HOME_UNREACHABLE =
  "select current_database() <> 'postgres' and exists (select from pg_database where datname = 'postgres') as unreachable";

/**
 * The session may stand in another database, because the one with the table takes no connections. Then nobody knows
 * whether the table has rows, and "none" would be a lie that elections believe.
 */
async function refuseIfElsewhere(session: SqlRunner): Promise<void> {
  if (!(await oneRow<{ unreachable: boolean }>(session, HOME_UNREACHABLE)).unreachable) return;
  throw new Error(
    "the rules are in database postgres, which takes no connections on this copy; on the leader, run ALTER DATABASE postgres ALLOW_CONNECTIONS true, then remove the data of this node: it clones",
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
  if (row.ruleset === null) return "a proposed ruleset without a ruleset";
  const parsed = parseRuleset(row.ruleset);
  return "fault" in parsed ? parsed.fault : { ...shared, state, ruleset: parsed.ruleset };
}
