/**
 * Clients behind `quorate pooler` wait while the sides change, and see no error. The command reaches a side by SQL alone, so it
 * writes a wish there: the leader's sidecar reads it, has its poolers hold the clients, and writes how far they are.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import type { CutoverRequest, Endpoint } from "../api.js";
import { MigrationRefused } from "../error.js";
import { firstValue, withSession } from "../session.js";

/** What the sidecar writes: src/sidecar/clients_route.ts */
const HELD = "held";
/** A sidecar reads the notes four times a second. One of an earlier version says nothing. */
const HEARD_WITHIN_MS = 3_000;
const LOOK_EVERY_MS = 5;
/** Of a command that has died, once the door is open again. */
const FORGOTTEN_AFTER_MS = 5_000;

const WISH = `
  insert into quorate_move.clients (attempt, until)
  values ($1, pg_catalog.clock_timestamp() + $2 * interval '1 millisecond')
  on conflict (one) do update set attempt = excluded.attempt, until = excluded.until, said = null`;

interface Hold extends Pick<CutoverRequest, "from" | "deadlineMs" | "force"> {
  readonly notes: { readonly from: Client; readonly to: Client };
  readonly attempt: string;
}

/**
 * @throws MoveRefused if a transaction behind a pooler runs for longer than half of the deadline. Then no client is held any more.
 * With `force` the shut door ends it.
 */
export async function pauseClients({ from, notes, attempt, deadlineMs, force }: Hold): Promise<void> {
  const forMs = 2 * deadlineMs + FORGOTTEN_AFTER_MS;
  // Its sidecar tells the poolers the sooner that it serves.
  await notes.to.query(WISH, [null, forMs]);
  // A single Postgres has none: poolers before it listen to the other side.
  const hearing = (await hasSidecar(from)) ? notes.from : notes.to;
  await hearing.query(WISH, [attempt, forMs]);
  const startedMs = performance.now();
  for (;;) {
    const said = await firstValue(hearing, "select said from quorate_move.clients where attempt = $1", [attempt]);
    const tookMs = performance.now() - startedMs;
    if (said === HELD || (said === null && tookMs > HEARD_WITHIN_MS)) return;
    if (said !== null && tookMs > deadlineMs / 2) {
      if (force) return;
      await resumeClients(hearing, attempt);
      throw new MigrationRefused(
        `${said}, for longer than ${deadlineMs / 2000} s. Nothing was changed`,
        "wait until it has ended, allow more by --deadline, or end it with --force",
      );
    }
    await sleep(LOOK_EVERY_MS);
  }
}

/** They go on where they were. @param attempt null: whichever command wants them to be held. */
export async function resumeClients(notes: Client, attempt: string | null): Promise<void> {
  await notes.query("delete from quorate_move.clients where attempt = coalesce($1, attempt)", [attempt]);
}

async function hasSidecar(side: Endpoint): Promise<boolean> {
  const sql = "select pg_catalog.to_regclass('quorate.leadership_history')::text";
  return (await withSession(side, "postgres", (client) => firstValue(client, sql))) !== null;
}
