/**
 * Takes the steps of door_rules.ts in Postgres. Each is one statement: a command that loses its network in the middle of a
 * transaction would keep the row locked, and nobody could open the door.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, escapeLiteral } from "pg";
import { firstValue, hasCode } from "../session.js";
import { durably, EXISTING } from "../state.js";
import { type Attempt, type StepName, stepSql } from "./write_block_rules.js";

const DOES_NOT_FIT = "QM001";
const LOOK_EVERY_MS = 1;

const alter = (what: string, value = "null") =>
  `execute pg_catalog.format('alter database %I ${what}', noted.name, ${value});`;
const READ_ONLY = alter("set default_transaction_read_only = on");
const SUPERUSERS_ALONE = alter("connection limit 0");
const LIMIT_AS_NOTED = alter("connection limit %s", "noted.connection_limit");
const AS_NOTED = `${LIMIT_AS_NOTED}
  if noted.read_only is null then ${alter("reset default_transaction_read_only")}
  else ${alter("set default_transaction_read_only = %L", "noted.read_only")} end if;`;
const ALLOW = alter("allow_connections true");

/** Sidecars need the database `postgres`, and open it again within a second. So it is shut as a side is that has left. */
const unlessHome = (others: string, home: string) => `if noted.name = 'postgres' then ${home} else ${others} end if;`;

/** What a step does to each database. */
function settingsOf(name: StepName, turn: number): string {
  if (name === "shut") return unlessHome(alter("allow_connections false"), SUPERUSERS_ALONE + READ_ONLY);
  if (name === "takeBack") return unlessHome(ALLOW, AS_NOTED);
  if (name === "enter") return AS_NOTED;
  if (name === "end") return "null;";
  // The new side stands first in the address of applications. Libpq goes on from a read-only host, and stops at one that refuses it.
  const isOldSide = turn % 2 === 0;
  return ALLOW + READ_ONLY + (isOldSide ? SUPERUSERS_ALONE : LIMIT_AS_NOTED);
}

/** Clients that wait for this side go on with the same commit. */
const ENTERED = "delete from quorate_move.clients; update quorate_move.door set leader = null, began = null;";

function body(name: StepName, { turn, attempt }: Attempt): string {
  return `
    ${stepSql(name, `${turn}`, escapeLiteral(attempt))};
    if not found then raise sqlstate '${DOES_NOT_FIT}' using message = 'the door of quorate move has changed meanwhile'; end if;
    for noted in ${EXISTING("*")} loop ${settingsOf(name, turn)} end loop;
    ${name === "enter" ? ENTERED : ""}`;
}

const block = (text: string) => `do ${escapeLiteral(`declare noted record; begin ${text} end`)}`;

function fits(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    (error: unknown) => {
      if (hasCode(error, DOES_NOT_FIT)) return false;
      throw error;
    },
  );
}

/** Takes a step, and sets the databases accordingly. False: it does not fit any more, and nothing was changed. */
export function step(client: Client, name: StepName, knows: Attempt): Promise<boolean> {
  return fits(durably(client, block(body(name, knows))));
}

/**
 * The statement that shuts the door waits inside Postgres, and opens it again unless the side has left. So it works also if this
 * program dies, or the network to it breaks.
 * @param guard a session that is of no other use afterwards. @returns once the door is shut; false: the step does not fit.
 */
export async function blockWritesFor(guard: Client, notes: Client, knows: Attempt, forMs: number): Promise<boolean> {
  // Else Postgres ends the statement when the command is gone.
  await guard.query("set client_connection_check_interval = 0");
  const guarding = guard.query(
    block(`
      ${body("shut", knows)}
      commit;
      perform pg_catalog.pg_sleep(${forMs / 1000});
      begin
        ${body("takeBack", knows)}
        delete from quorate_move.clients where attempt = ${escapeLiteral(knows.attempt)};
      exception when sqlstate '${DOES_NOT_FIT}' then null;
      end;`),
  );
  const ended = fits(guarding);
  ended.catch(() => undefined);
  while ((await firstValue(notes, "select 1 from quorate_move.door where attempt = $1", [knows.attempt])) === null) {
    const fitted = await Promise.race([ended, sleep(LOOK_EVERY_MS, null)]);
    if (fitted !== null) return fitted;
  }
  return true;
}
