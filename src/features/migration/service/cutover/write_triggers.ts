/**
 * `default_transaction_read_only` is only a default: BEGIN READ WRITE overrides it. So the cluster that does not serve
 * also has a statement trigger on each table, and an event trigger, which reject writes. Apply workers run as `replica`
 * and fire neither.
 *
 * The triggers reject only while the database has the setting below. It is in a shared catalog, so one commit in the
 * state database switches all of them on or off. They are created before the write pause and dropped after it.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { type Client, escapeIdentifier } from "pg";
import { hasCode } from "../../../../platform/errors.js";
import { USER_TABLES_SQL } from "../replication/publication.js";
import { WRITE_TRIGGER } from "../schema/fingerprints.js";
import { firstValue, rowsOf } from "../session.js";

/**
 * PostgreSQL stores the value as it is spelled. That distinguishes the write block from a database that its owner has
 * made read-only.
 */
const BLOCKED = "oN";
export const SET_READ_ONLY = `set default_transaction_read_only = "${BLOCKED}"`;

const rejecting = (name: string, returns: string, condition: string, result: string) => `
  create or replace function quorate_move.${name}() returns ${returns} language plpgsql set search_path = pg_catalog, pg_temp as $body$
  begin
    if ${condition} and exists (
      select from pg_db_role_setting s join pg_database d on d.oid = s.setdatabase
       where datname = current_database() and setrole = 0 and 'default_transaction_read_only=${BLOCKED}' = any(setconfig))
    then
      raise read_only_sql_transaction using
        message = format('cannot write to database "%s": it is read-only during a migration', current_database()),
        hint = 'Connect to the other cluster. "quorate migrate status" shows which one accepts writes.';
    end if;
    return ${result};
  end $body$`;

/** A superuser may change the schema: the migration does, and an administrator has to before some rollbacks. */
const FUNCTIONS = `
  ${rejecting("reject_write", "trigger", "true", "null")};
  ${rejecting("reject_ddl", "event_trigger", "not (select rolsuper from pg_roles where rolname = session_user)", "")}`;
const EVENT_TRIGGER = `
  drop event trigger if exists ${WRITE_TRIGGER};
  create event trigger ${WRITE_TRIGGER} on ddl_command_start execute function quorate_move.reject_ddl()`;

const TRIGGERS = `
  select tgrelid, tgenabled from pg_catalog.pg_trigger
   where tgname = '${WRITE_TRIGGER}' and tgfoid = pg_catalog.to_regproc('quorate_move.reject_write')`;
/**
 * A statement trigger fires only for the table that the statement names, so partitions and their parents each need one.
 */
const UNPROTECTED = `
  select name from (${USER_TABLES_SQL}) as t
   where relkind in ('r', 'p') and oid not in (select tgrelid from (${TRIGGERS}) as g where tgenabled = 'O')`;
const PROTECTED = `select tgrelid::regclass::text as name from (${TRIGGERS}) as g`;

/** Queries of the application queue behind a lock request, so it is withdrawn quickly. */
const LOCK_TIMEOUT = "set local lock_timeout = '50ms'";
/** A waiting session cancels autovacuum after deadlock_timeout. */
const CANCEL_AUTOVACUUM = "set local deadlock_timeout = '20ms'";
const RETRY_INTERVAL_MS = 100;
const DROP_RETRY_MS = 5_000;
const REPORT_AFTER_MS = 2_000;
/** Lock not available, deadlock, and a table that was dropped or renamed meanwhile. */
const RETRYABLE = ["55P03", "40P01", "42P01"];

export interface LockRetryOptions {
  /** How long to retry tables that are locked. 0: each is tried once. */
  readonly retryMs: number;
  readonly report: (line: string) => void;
}

const isSuperuser = async (client: Client) => (await firstValue(client, "show is_superuser")) === "on";

/** @returns the tables that still have no trigger, because they are locked. */
export async function createWriteTriggers(client: Client, options: LockRetryOptions): Promise<readonly string[]> {
  await client.query((await isSuperuser(client)) ? `${FUNCTIONS}; ${EVENT_TRIGGER}` : FUNCTIONS);
  const create = (table: string) => `
    create or replace trigger ${WRITE_TRIGGER} before insert or update or delete or truncate on ${table}
      for each statement execute function quorate_move.reject_write()`;
  return forEachTable(client, UNPROTECTED, create, options);
}

/**
 * For a database of the target before the cutover. The triggers take effect at once. A later call retries locked
 * tables.
 */
export async function blockWrites(client: Client, report: LockRetryOptions["report"]): Promise<void> {
  await client.query(`alter database ${escapeIdentifier(client.database ?? "")} ${SET_READ_ONLY}`);
  await createWriteTriggers(client, { retryMs: 0, report });
}

/** @returns the tables that keep their trigger, because they are locked. */
export async function dropWriteTriggers(client: Client, options: LockRetryOptions): Promise<readonly string[]> {
  const drop = (table: string) => `drop trigger if exists ${WRITE_TRIGGER} on ${table}`;
  const locked = await forEachTable(client, PROTECTED, drop, options);
  const functions = ["reject_ddl() cascade", ...(locked.length === 0 ? ["reject_write()"] : [])];
  const statements = functions.map((name) => `drop function if exists quorate_move.${name}`);
  await client.query(statements.join(";"));
  return locked;
}

/** Applications are writing by now. A trigger that remains rejects nothing. */
export async function dropWriteTriggersAfterCutover(client: Client, report: LockRetryOptions["report"]): Promise<void> {
  const locked = await dropWriteTriggers(client, { retryMs: DROP_RETRY_MS, report });
  if (locked.length > 0)
    report(
      `${client.database}: locked tables keep an inactive trigger until quorate migrate end: ${locked.join(", ")}`,
    );
}

/**
 * One transaction for each table, so no lock is held while another is awaited, or while a commit waits for a standby.
 */
async function forEachTable(
  client: Client,
  pending: string,
  statement: (table: string) => string,
  { retryMs, report }: LockRetryOptions,
): Promise<readonly string[]> {
  const settings = [LOCK_TIMEOUT, "set local synchronous_commit = off"];
  if (await isSuperuser(client)) settings.push(CANCEL_AUTOVACUUM);
  const list = async () => (await rowsOf(client, pending)).map(({ name }) => name ?? "");
  let [tables, reportedMs] = [await list(), performance.now()];
  for (let untilMs: number | null = null; tables.length > 0; await sleep(RETRY_INTERVAL_MS)) {
    for (const table of tables) {
      if (performance.now() - reportedMs > REPORT_AFTER_MS) {
        reportedMs = performance.now();
        report(`changing the write block trigger of ${table}, which needs a lock on that table`);
      }
      await client.query([...settings, statement(table)].join(";")).catch((error: unknown) => {
        if (!RETRYABLE.some((code) => hasCode(error, code))) throw error;
      });
    }
    tables = await list();
    untilMs ??= performance.now() + retryMs;
    if (tables.length === 0 || performance.now() >= untilMs) break;
  }
  return tables;
}
