import { setTimeout as delay } from "node:timers/promises";
import type { Client } from "pg";
import { hasCode } from "../../platform/errors.js";

/** Postgres' answer if the slot exists, since another clone holds it. */
const SQLSTATE_DUPLICATE_OBJECT = "42710";
/** A clone takes seconds at least, and the question costs the source no fork. */
const ASK_EVERY_MS = 500;

/**
 * Takes one of these temporary slots of the source, or waits until one is free. So the source serves a limited number
 * of clones. Postgres gives each slot to one connection, also on a standby and behind a shut door, and drops it when
 * the connection ends.
 *
 * The slot also keeps the WAL that the clone needs in the end: a throttled clone outlasts many checkpoints. If that WAL
 * grows beyond what a slot may keep, Postgres ends the connection, and the clone fails early.
 * https://www.postgresql.org/docs/current/protocol-replication.html
 */
export async function takeTurn(client: Client, turns: readonly string[], waits: () => void): Promise<void> {
  for (let told = false; ; told = true) {
    for (const slot of turns) if (await take(client, slot)) return;
    if (!told) waits();
    await delay(ASK_EVERY_MS);
  }
}

async function take(client: Client, slot: string): Promise<boolean> {
  try {
    await client.query(`CREATE_REPLICATION_SLOT ${slot} TEMPORARY PHYSICAL RESERVE_WAL`);
    return true;
  } catch (error) {
    if (hasCode(error, SQLSTATE_DUPLICATE_OBJECT)) return false;
    throw error;
  }
}
