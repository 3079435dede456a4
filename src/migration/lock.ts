/**
 * Of two commands that change the sides, the later one goes on. The earlier one may hang, or its machine may be gone, and it must
 * not touch slots and sequences any more once the other one has decided.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import type { Endpoint } from "./api.js";
import { MigrationRefused } from "./error.js";
import { dropSlot } from "./replication/subscription.js";
import { firstValue, withSession } from "./session.js";
import { type MigratedDatabase, readState } from "./state.js";

/** "quor" and "move" as numbers. */
const KEY = [0x71756f72, 0x6d6f7665];
const TAKE = "select pg_catalog.pg_try_advisory_lock($1::int, $2::int)::text";
const END_OTHER = `
  select pg_catalog.count(pg_catalog.pg_terminate_backend(pid)) from pg_catalog.pg_locks
   where locktype = 'advisory' and classid = $1::int::oid and objid = $2::int::oid and objsubid = 2 and pid <> pg_catalog.pg_backend_pid()
     and database = (select oid from pg_catalog.pg_database where datname = pg_catalog.current_database())`;
const WITHIN_MS = 5_000;
const TRY_EVERY_MS = 20;

/** Holds as long as the session. @param client in a database of the side that follows. */
export async function takeMigrationLock(client: Client): Promise<void> {
  if (await take(client, () => client.query(END_OTHER, KEY))) return;
  throw new MigrationRefused("another command changes the sides, and does not end", "stop it, and repeat the command");
}

async function take(client: Client, meanwhile: () => Promise<unknown>): Promise<boolean> {
  const untilMs = performance.now() + WITHIN_MS;
  while ((await firstValue(client, TAKE, KEY)) !== "true") {
    if (performance.now() > untilMs) return false;
    await meanwhile();
    await sleep(TRY_EVERY_MS);
  }
  return true;
}

/** They would keep WAL for no reader, unless another command has used them since. */
export async function dropUnusedSlots(
  side: Endpoint,
  turn: number,
  databases: readonly MigratedDatabase[],
): Promise<void> {
  for (const database of databases)
    await withSession(side, database.name, async (client) => {
      if (!(await take(client, async () => undefined))) return;
      const door = (await readState(side))?.access;
      if (door?.state === "follows" && door.turn === turn) await dropSlot(client, database);
    });
}
