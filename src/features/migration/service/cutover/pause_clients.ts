/**
 * Clients behind `quorate pooler` wait during a cutover and see no error. The command reaches a cluster only by SQL, so
 * it stores a pause request there. The leader's sidecar reads the request, pauses its poolers and stores their
 * progress.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import type { CutoverRequest } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { hasSidecar } from "../replication/leadership.js";
import { firstValue } from "../session.js";

/** Written by src/sidecar/node/client_routing.ts. */
const HELD = "held";
/** A sidecar polls four times a second. One without pooler support never responds. */
const RESPONSE_LIMIT_MS = 3_000;
const POLL_INTERVAL_MS = 5;
/** A sidecar that has missed two of its polls will probably not respond at all. */
const OVERDUE = { afterMs: 500, pollIntervalMs: 50 };
/** How long the request of a crashed command outlives the write block. */
const EXPIRY_MS = 5_000;

const REQUEST = `
  insert into quorate_move.clients (attempt, until)
  values ($1, pg_catalog.clock_timestamp() + $2 * interval '1 millisecond')
  on conflict (one) do update set attempt = excluded.attempt, until = excluded.until, said = null`;

interface Pause extends Pick<CutoverRequest, "from" | "deadlineMs" | "force"> {
  readonly state: { readonly from: Client; readonly to: Client };
  readonly attempt: string;
}

/**
 * @throws MigrationRefused if a transaction behind a pooler runs for longer than half of the deadline; all clients are
 * then resumed. With `force`, the write block ends that transaction instead.
 */
export async function pauseClients({ from, state, attempt, deadlineMs, force }: Pause): Promise<void> {
  const forMs = 2 * deadlineMs + EXPIRY_MS;
  // Makes that sidecar poll faster, so that poolers are redirected sooner.
  await state.to.query(REQUEST, [null, forMs]);
  // The poolers of a standalone server are connected to the sidecars of the other cluster.
  const coordinator = (await hasSidecar(from)) ? state.from : state.to;
  await coordinator.query(REQUEST, [attempt, forMs]);
  const startedMs = performance.now();
  for (;;) {
    const status = await firstValue(coordinator, "select said from quorate_move.clients where attempt = $1", [attempt]);
    const elapsedMs = performance.now() - startedMs;
    if (status === HELD || (status === null && elapsedMs > RESPONSE_LIMIT_MS)) return;
    if (status !== null && elapsedMs > deadlineMs / 2) {
      if (force) return;
      await resumeClients(coordinator, attempt);
      throw new MigrationRefused(
        `${status}, for longer than ${deadlineMs / 2000} s. Nothing was changed`,
        "wait until the transaction has ended, raise --deadline, or end the transaction with --force",
        "pooler_transaction_open",
      );
    }
    await sleep(status === null && elapsedMs > OVERDUE.afterMs ? OVERDUE.pollIntervalMs : POLL_INTERVAL_MS);
  }
}

/** @param attempt null: whichever command requested the pause. */
export async function resumeClients(state: Client, attempt: string | null): Promise<void> {
  await state.query("delete from quorate_move.clients where attempt = coalesce($1, attempt)", [attempt]);
}
