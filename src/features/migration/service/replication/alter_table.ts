import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import { hasCode } from "../../../../platform/errors.js";

const LOCK_NOT_AVAILABLE = "55P03";
/**
 * Shorter than the default `deadlock_timeout`, except for every fourth attempt: only a longer wait cancels an
 * autovacuum.
 */
const timeoutOf = (attempt: number) => (attempt % 4 === 0 ? "1500ms" : "600ms");
const pauseAfter = (attempt: number) => Math.min(attempt * 1_000, 10_000);

/**
 * Runs DDL on a table that applications use. They queue behind a lock request, so the request is withdrawn and repeated
 * until the transactions that hold the table have ended. `WaitReporter` names those.
 */
export async function alterTable(client: Client, statements: string): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await client.query(`set local lock_timeout = '${timeoutOf(attempt)}'; ${statements}`);
      return;
    } catch (error) {
      if (!hasCode(error, LOCK_NOT_AVAILABLE)) throw error;
    }
    await sleep(pauseAfter(attempt));
  }
}
