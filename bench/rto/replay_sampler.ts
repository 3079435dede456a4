import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { firstRow } from "./cluster.js";

const EVERY_MS = 50;
const POSITIONS = `select (pg_last_wal_receive_lsn() - '0/0')::float8 as received,
  (pg_last_wal_replay_lsn() - '0/0')::float8 as replayed`;

export interface Positions {
  readonly received: number;
  readonly replayed: number;
}

export interface Sample extends Positions {
  readonly atMs: number;
}

export function positionsOf(standby: pg.Client): Promise<Positions> {
  return firstRow<Positions>(standby, POSITIONS);
}

/** Samples a standby until `signal` aborts or the session ends, as it does when PostgreSQL restarts. */
export async function sampleReplay(standby: pg.Client, signal: AbortSignal): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  while (!signal.aborted) {
    const atMs = performance.now();
    const positions = await positionsOf(standby).catch(() => null);
    if (positions === null) break;
    samples.push({ ...positions, atMs });
    await delay(EVERY_MS);
  }
  return samples;
}

/**
 * Returns the size of the complete records that a standby had received but not replayed at its first sample, and the
 * observed time to replay them. The time is a lower bound, so it never hides downtime that has another cause.
 */
export function backlogOf(samples: readonly Sample[], switchPoint: number): { bytes: number; ms: number } {
  const [first] = samples;
  if (first === undefined) return { bytes: 0, ms: 0 };
  const end = Math.min(first.received, switchPoint);
  const last = samples.findLast(({ replayed }) => replayed < end) ?? first;
  return { bytes: Math.max(0, end - first.replayed), ms: last.atMs - first.atMs };
}

/**
 * The time from the first sample until the standby had replayed the whole old timeline. Infinite if no sample shows
 * that.
 */
export function readyAfterMs(samples: readonly Sample[], switchPoint: number): number {
  const ready = samples.find(({ replayed }) => replayed >= switchPoint);
  return ready === undefined ? Number.POSITIVE_INFINITY : ready.atMs - (samples[0]?.atMs ?? 0);
}
