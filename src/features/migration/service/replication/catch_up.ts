/** Waits for a subscription to catch up, for as long as its workers do not fail. */
import { setTimeout as sleep } from "node:timers/promises";
import type { WorkerFailure } from "../../schema.js";
import type { Pair } from "./markers.js";
import { hasMarker, writeMarker } from "./publication.js";
import { tablesStillCopying } from "./subscription.js";
import { WorkerWatch, workerFailed, workerFailure } from "./worker_failure.js";

export interface CatchUp extends Pick<Pair, "database" | "from" | "to"> {
  readonly report: (line: string) => void;
}

/** *Changes:* the apply worker. *Everything:* also the initial copies of all tables. */
type Scope = "changes" | "everything";

const POLL_MS = 100;
const RECOVERY_POLL_MS = 500;
const REPORT_AFTER_MS = 1_500;

/** @param repair is tried after each lasting failure, and returns whether it has changed anything. */
export async function requireCatchUp(work: CatchUp, repair = async () => false): Promise<void> {
  for (;;) {
    const failure = await awaitCatchUp(work, "everything");
    if (failure === null) return;
    if (!(await repair())) throw workerFailed(work.database, failure);
  }
}

export async function catchesUp(work: CatchUp, scope: Scope): Promise<boolean> {
  return (await awaitCatchUp(work, scope)) === null;
}

/**
 * Verifies that a change arrives and that no initial copy keeps failing. It does not wait for copies that make
 * progress.
 */
export async function replicationFailure(work: CatchUp): Promise<WorkerFailure | null> {
  return (await awaitCatchUp(work, "changes")) ?? awaitRecovery(work);
}

/** Returns at once unless a worker is failing. */
export async function requireWorkingSubscription(pair: Pick<Pair, "database" | "to">): Promise<void> {
  const failure = await awaitRecovery(pair);
  if (failure !== null) throw workerFailed(pair.database, failure);
}

async function awaitRecovery({ database, to }: Pick<Pair, "database" | "to">): Promise<WorkerFailure | null> {
  const watch = new WorkerWatch(to, database, true);
  while ((await workerFailure(to, database)) !== null) {
    await sleep(RECOVERY_POLL_MS);
    const failure = await watch.persistentFailure();
    if (failure !== null) return failure;
  }
  return null;
}

/** @returns null once everything that is committed by now has arrived. */
async function awaitCatchUp({ database, from, to, report }: CatchUp, scope: Scope): Promise<WorkerFailure | null> {
  const [marker, copies] = [await writeMarker(from), scope === "everything"];
  const watch = new WorkerWatch(to, database, copies);
  let reported = { tables: -1, atMs: performance.now() };
  for (;;) {
    const tables = copies ? await tablesStillCopying(to) : 0;
    if (tables === 0 && (await hasMarker(to, marker))) return null;
    const failure = await watch.persistentFailure();
    if (failure !== null) return failure;
    if (tables !== reported.tables && performance.now() - reported.atMs > REPORT_AFTER_MS) {
      reported = { tables, atMs: performance.now() };
      report(tables === 0 ? "waiting for the apply worker" : `waiting for the initial copy of ${tables} tables`);
    }
    await sleep(POLL_MS);
  }
}
