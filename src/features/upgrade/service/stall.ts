/** The evidence that a step of an upgrade advances. The clients of the running server are none. */

import { Periodic } from "../../../platform/periodic.js";
import { listByDataDir } from "../../../platform/process/proc_table.js";
import { type ProgressWatch, processProgress, watchProgress, withEvidence } from "../../../platform/progress.js";
import { runningPostmaster } from "../../../postgres/operations/hang_detector.js";
import { serverProgress } from "../../../postgres/server/server_progress.js";
import { scratchDataDirs } from "./files/scratch.js";

const STALL_MS = 60_000;
const LIMITS = { oneRequestMs: STALL_MS };

/** After an abort or a stall, this rejects without waiting for the step, whose disk may be hung. */
export function runStep<T>(
  liveDir: string,
  cancelled: AbortSignal,
  step: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  // The servers that pg_upgrade starts are not its children.
  let pids: readonly number[] = [];
  const refresh = async () => {
    const lists = await Promise.all((await scratchDataDirs(liveDir)).map(listByDataDir));
    pids = lists.flat().map(({ pid }) => pid);
  };
  // A failed listing is no evidence of progress.
  const listing = new Periodic(refresh, { pauseMs: () => null, onError: () => (pids = []) });
  const servers = () => {
    void listing.run();
    return pids;
  };
  const watch: ProgressWatch = {
    limitMs: STALL_MS,
    signal: cancelled,
    probe: (processes) => processProgress(() => ({ workers: [...processes(), ...servers()] }), LIMITS),
  };
  return watchProgress(
    watch,
    (signal) =>
      new Promise<T>((resolve, reject) => {
        signal.throwIfAborted();
        signal.addEventListener("abort", () => reject(signal.reason), { once: true });
        step(signal).then(resolve, reject);
      }),
  );
}

/** Waits for a checkpoint or the shutdown of the running server. */
export function awaitCheckpointer<T>(liveDir: string, done: Promise<T>): Promise<T> {
  return withEvidence(
    serverProgress(() => runningPostmaster(liveDir), LIMITS),
    done,
  );
}

/** Waits for the step's own queries on the running server. */
export function awaitBackend<T>(pid: number, done: Promise<T>): Promise<T> {
  return withEvidence(
    processProgress(() => ({ workers: [pid] }), LIMITS),
    done,
  );
}
