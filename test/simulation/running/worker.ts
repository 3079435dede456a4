import type { Batch, WorkerResult } from "./batch.js";
import { runBatch } from "./batch.js";

/** A pool worker: receives batches, sends results, and exits with its parent. */
process.on("message", (batch: Batch) => {
  const before = process.cpuUsage();
  const outcome = runBatch(batch);
  const { user, system } = process.cpuUsage(before);
  process.send?.({ ...outcome, cpuMs: (user + system) / 1000 } satisfies WorkerResult);
});
process.on("disconnect", () => process.exit(0));
// Ctrl-C signals the whole process group. A worker finishes its batch and exits when the parent disconnects.
process.on("SIGINT", () => {});
