/** Finds out why writes pause: what the writing sessions wait for, and whether the disk stalls for other processes too. */
import { open } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type ConnectTarget, connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";

const INTERVAL_MS = 100;
const PAGE = Buffer.alloc(8192);
const SLOW_INSERTS = `
  select coalesce(wait_event_type || ':' || wait_event, 'CPU') as event from pg_stat_activity
   where state = 'active' and query like 'insert %' and query_start < now() - interval '200 ms'`;

export interface Stalls {
  /** The longest flush of one page to a file that PostgreSQL does not use. */
  readonly longest_flush_ms: number;
  /** The number of samples of each wait event, among inserts that had run for 0.2 s. */
  readonly wait_events: Record<string, number>;
}

/** @param directory is on the server's file system. */
export async function stallsDuring(
  server: ConnectTarget,
  directory: string,
  work: () => Promise<unknown>,
): Promise<Stalls> {
  const client = await connect(server, LONG_CONNECT_TIMEOUT_MS);
  const file = await open(join(directory, "flush_probe"), "w");
  const events: Record<string, number> = {};
  let longestMs = 0;
  let isDone = false;
  const repeat = async (sample: () => Promise<void>) => {
    for (; !isDone; await delay(INTERVAL_MS)) await sample();
  };
  try {
    await Promise.all([
      work().finally(() => {
        isDone = true;
      }),
      repeat(async () => {
        const startedMs = performance.now();
        await file.write(PAGE, 0, PAGE.length, 0);
        await file.datasync();
        longestMs = Math.max(longestMs, performance.now() - startedMs);
      }),
      repeat(async () => {
        const { rows } = await client.query<{ event: string }>(SLOW_INSERTS);
        for (const { event } of rows) events[event] = (events[event] ?? 0) + 1;
      }),
    ]);
    return { longest_flush_ms: Math.round(longestMs), wait_events: events };
  } finally {
    isDone = true;
    disconnect(client);
    await file.close();
  }
}
