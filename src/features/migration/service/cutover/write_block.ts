/**
 * Runs the steps of write_block_rules.ts in PostgreSQL. Each is one statement: a command that lost its network in the
 * middle of a transaction would keep the row locked, and no session could lift the write block.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { type Client, escapeLiteral } from "pg";
import { hasCode } from "../../../../platform/errors.js";
import { type Attempt, type StepName, stepSql } from "../../decide.js";
import { firstValue } from "../session.js";
import { commitDurably, existingDatabasesSql } from "../state.js";
import { SET_READ_ONLY } from "./write_triggers.js";

const STATE_CHANGED = "QM001";
const POLL_INTERVAL_MS = 1;

const alter = (what: string, value = "null") =>
  `execute pg_catalog.format('alter database %I ${what}', recorded.name, ${value});`;
const READ_ONLY = alter(SET_READ_ONLY);
const SUPERUSERS_ONLY = alter("connection limit 0");
const RECORDED_LIMIT = alter("connection limit %s", "recorded.connection_limit");
const RECORDED_SETTINGS = `${RECORDED_LIMIT}
  if recorded.read_only is null then ${alter("reset default_transaction_read_only")}
  else ${alter("set default_transaction_read_only = %L", "recorded.read_only")} end if;`;
const ALLOW = alter("allow_connections true");

/**
 * Sidecars need the database `postgres` and would allow connections again. So it is made read-only and limited to
 * superusers instead.
 */
const unlessPostgres = (others: string, postgres: string) =>
  `if recorded.name = 'postgres' then ${postgres} else ${others} end if;`;

/** What a step does to each database. */
function settingsOf(name: StepName, turn: number): string {
  if (name === "block") return unlessPostgres(alter("allow_connections false"), SUPERUSERS_ONLY + READ_ONLY);
  if (name === "unblock") return unlessPostgres(ALLOW, RECORDED_SETTINGS);
  if (name === "enter") return RECORDED_SETTINGS;
  if (name === "end") return "null;";
  // The target comes first in the applications' connection string. libpq skips a read-only host, but stops at one that
  // rejects it.
  const isSource = turn % 2 === 0;
  return ALLOW + READ_ONLY + (isSource ? SUPERUSERS_ONLY : RECORDED_LIMIT);
}

/** The same commit resumes the pooler clients that wait for this cluster. */
const ENTERED = "delete from quorate_move.clients; update quorate_move.door set leader = null, began = null;";

function body(name: StepName, { turn, attempt }: Attempt): string {
  return `
    ${stepSql(name, `${turn}`, escapeLiteral(attempt))};
    if not found then raise sqlstate '${STATE_CHANGED}' using message = 'the migration state has changed'; end if;
    for recorded in ${existingDatabasesSql("*")} loop ${settingsOf(name, turn)} end loop;
    ${name === "enter" ? ENTERED : ""}`;
}

const block = (text: string) => `do ${escapeLiteral(`declare recorded record; begin ${text} end`)}`;

function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    (error: unknown) => {
      if (hasCode(error, STATE_CHANGED)) return false;
      throw error;
    },
  );
}

/**
 * Runs a step and changes the databases' settings accordingly. False: its precondition failed, and nothing was changed.
 */
export function runStep(client: Client, name: StepName, expected: Attempt): Promise<boolean> {
  return succeeds(commitDurably(client, block(body(name, expected))));
}

/**
 * The statement that blocks writes sleeps inside PostgreSQL, and then lifts the block unless the cutover was decided.
 * That also happens if this process dies or loses its network.
 * @param guard a session that cannot be used afterwards.
 * @returns once writes are blocked; false: the precondition failed.
 */
export async function blockWritesFor(guard: Client, state: Client, expected: Attempt, forMs: number): Promise<boolean> {
  // Otherwise PostgreSQL cancels the statement when the client disconnects.
  await guard.query("set client_connection_check_interval = 0");
  const guarding = guard.query(
    block(`
      ${body("block", expected)}
      commit;
      perform pg_catalog.pg_sleep(${forMs / 1000});
      begin
        ${body("unblock", expected)}
        delete from quorate_move.clients where attempt = ${escapeLiteral(expected.attempt)};
      exception when sqlstate '${STATE_CHANGED}' then null;
      end;`),
  );
  const ended = succeeds(guarding);
  ended.catch(() => undefined);
  while ((await firstValue(state, "select 1 from quorate_move.door where attempt = $1", [expected.attempt])) === null) {
    const result = await Promise.race([ended, sleep(POLL_INTERVAL_MS, null)]);
    if (result !== null) return result;
  }
  return true;
}
