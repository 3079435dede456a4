/**
 * A marker is a row that is committed on the publisher. Once it is visible on the subscriber, all earlier commits have
 * arrived.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import type { CutoverRequest } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import type { MigratedDatabase } from "../state.js";
import { hasMarker, writeMarker } from "./publication.js";
import { WorkerWatch, workerFailed, workerFailure } from "./worker_failure.js";

/** A marker that arrives within this time shows that every worker is running and none is lagging. */
const READY_MS = 300;
const READY_WITHIN_MS = 60_000;
const ACCEPT_LAG_AFTER_MS = 15_000;
const REPORT_EVERY_MS = 2_000;
const POLL_MIN_MS = 2;
const POLL_MAX_MS = 50;
/** The pause between two polls, as a share of the time that the marker has taken so far. */
const POLL_SHARE = 0.01;

export interface Pair {
  readonly database: MigratedDatabase;
  readonly from: Client;
  readonly to: Client;
  /** The catalog version of the publisher, from before the schemas were compared. */
  readonly schemaVersion: string;
}

/** Under heavy load the workers always lag a little. The write pause is then that much longer. */
export async function awaitLowLag(pairs: readonly Pair[], { deadlineMs, report }: CutoverRequest): Promise<void> {
  const startedMs = performance.now();
  let reportedMs = startedMs;
  for (;;) {
    const atMs = performance.now();
    const late = await passMarkers(pairs, startedMs + READY_WITHIN_MS);
    const tookMs = performance.now() - atMs;
    if (tookMs < READY_MS) return;
    if (late.length === 0 && atMs - startedMs > ACCEPT_LAG_AFTER_MS && tookMs < deadlineMs / 4) return;
    if (late.length > 0 || performance.now() - startedMs > READY_WITHIN_MS)
      throw new MigrationRefused(
        `replication lag is ${late.length > 0 ? "over " : ""}${Math.round(tookMs)} ms, which is too much for a ` +
          `cutover deadline of ${deadlineMs / 1000} s`,
        "retry when the write load is lower, or increase --deadline",
        "replication_lag",
      );
    if (performance.now() - reportedMs < REPORT_EVERY_MS) continue;
    reportedMs = performance.now();
    report(`waiting for the replication lag to fall from ${Math.round(tookMs)} ms`);
  }
}

/** @returns the databases whose marker was late. @throws MigrationRefused if the cause is an error, not lag. */
export async function passMarkers(pairs: readonly Pair[], untilMs: number): Promise<readonly string[]> {
  const late = await Promise.all(
    pairs.map(async ({ database, from, to }) => {
      const marker = await writeMarker(from);
      const writtenMs = performance.now();
      const watch = new WorkerWatch(to, database, false);
      while (!(await hasMarker(to, marker))) {
        const isLate = performance.now() > untilMs;
        const failure = isLate ? await workerFailure(to, database) : await watch.persistentFailure();
        if (failure !== null) throw workerFailed(database, failure);
        if (isLate) return [database.name];
        await sleep(Math.min(POLL_MAX_MS, Math.max(POLL_MIN_MS, POLL_SHARE * (performance.now() - writtenMs))));
      }
      return [];
    }),
  );
  return late.flat();
}
