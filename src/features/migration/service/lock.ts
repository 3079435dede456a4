/**
 * Advisory locks of migration commands. Of two concurrent cutovers the later one proceeds: the earlier one may hang or
 * its host may be down, and it must not touch slots and sequences once the later one has decided.
 */

import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import { deadlineAfter } from "../../../platform/polling.js";
import type { Endpoint } from "../schema.js";
import { MigrationRefused } from "./error.js";
import { dropSlot } from "./replication/subscription.js";
import { firstValue, withSession } from "./session.js";
import { type MigratedDatabase, readState } from "./state.js";

/** "quor" and "move" as numbers. */
const KEY = [0x71756f72, 0x6d6f7665];
const TAKE = "select pg_catalog.pg_try_advisory_lock($1::int, $2::int)::text";
const HOLDERS = `
    from pg_catalog.pg_locks
   where locktype = 'advisory' and classid = $1::int::oid and objid = $2::int::oid and objsubid = 2 and pid <> pg_catalog.pg_backend_pid()
     and database = (select oid from pg_catalog.pg_database where datname = pg_catalog.current_database())`;
const TERMINATE_HOLDER = `select pg_catalog.count(pg_catalog.pg_terminate_backend(pid)) ${HOLDERS}`;
const LOCK_TIMEOUT_MS = 5_000;
const RETRY_INTERVAL_MS = 20;

/** Holds as long as the session. @param client in a database of the subscriber. */
export async function takeMigrationLock(client: Client): Promise<void> {
  if (await acquire(client, () => client.query(TERMINATE_HOLDER, KEY))) return;
  throw new MigrationRefused(
    "could not terminate the session of another migration command",
    "stop that command, and repeat this one",
    "migration_locked",
  );
}

async function acquire(client: Client, onRetry: () => Promise<unknown>): Promise<boolean> {
  const deadline = deadlineAfter(LOCK_TIMEOUT_MS);
  while ((await firstValue(client, TAKE, KEY)) !== "true") {
    if (deadline.hasPassed()) return false;
    await onRetry();
    await sleep(RETRY_INTERVAL_MS);
  }
  return true;
}

/** "quor" and "strt". It is shared, and excludes nothing. */
const START_KEY = [0x71756f72, 0x73747274];

/**
 * Shows `quorate migrate status` that a start is running, for as long as the session lasts.
 * @param state in the target's state database.
 */
export async function announceStart(state: Client): Promise<void> {
  await state.query("select pg_catalog.pg_advisory_lock_shared($1::int, $2::int)", START_KEY);
}

/** The end of the session releases the lock too, but only a moment after the command has returned. */
export async function withdrawStart(state: Client): Promise<void> {
  await state.query("select pg_catalog.pg_advisory_unlock_shared($1::int, $2::int)", START_KEY);
}

export async function isStartRunning(state: Client): Promise<boolean> {
  return (await firstValue(state, `select 1 ${HOLDERS}`, START_KEY)) !== null;
}

/** The slots of an aborted cutover would retain WAL for no subscriber, unless another command has used them since. */
export async function dropUnusedSlots(
  endpoint: Endpoint,
  turn: number,
  databases: readonly MigratedDatabase[],
): Promise<void> {
  for (const database of databases)
    await withSession(endpoint, database.name, async (client) => {
      if (!(await acquire(client, async () => undefined))) return;
      const access = (await readState(endpoint))?.access;
      if (access?.state === "follows" && access.turn === turn) await dropSlot(client, database);
    });
}
