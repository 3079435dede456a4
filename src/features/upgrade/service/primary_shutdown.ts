/** Stops the primary with the first half of a restart: design/requests.md#lowering-parameters */
import { Failure } from "../../../core/failure.js";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { isRunning } from "../../../platform/process/proc_table.js";
import { noteProgress, ProgressDeadline } from "../../../platform/progress.js";
import { filesWithStatus } from "../../../postgres/server/archive_status.js";
import { archiveCommandOf } from "../../../postgres/server/archiving.js";
import type { SafeStartOptions } from "../../../postgres/server/start_options.js";
import type { Loop } from "../../../sidecar/event_loop/loop.js";
import type { LocalRequests } from "../../../sidecar/node/local_requests.js";
import { type DataNode, runningInstance } from "./local_steps.js";

/** The transactions behind a pooler get half of this. A checkpoint has just preceded the request. */
const REQUEST_DEADLINE_MS = 30_000;
const ARCHIVE_STALL_MS = 30_000;
const EXIT_MS = 3_000;
const POLL_MS = 10;

interface Shutdown {
  readonly local: DataNode;
  readonly loop: Loop;
  readonly requests: LocalRequests;
  readonly cause: string;
  readonly signal: AbortSignal;
}

/**
 * Pauses the poolers, shuts the primary down, and runs `work` while this node keeps its term. Unless `work` stops the
 * node, the primary then starts again.
 */
export async function whilePrimaryIsDown<T>(
  { local, loop, requests, cause, signal }: Shutdown,
  work: () => Promise<T>,
) {
  const postmaster = runningInstance(local).running.process;
  const { shutDown, release } = local.postgres.holdAfterShutdown();
  try {
    const request = { inPlace: true, force: false, pendingOnly: false, deadlineMs: REQUEST_DEADLINE_MS, cause };
    const result = await Promise.race([shutDown, requests.restart(loop, request)]);
    if (result?.kind === "refused")
      throw new Failure(result.refusal.code, `could not stop the primary: ${result.refusal.reason}`);
    if (result !== undefined)
      throw new Failure("upgrade_interrupted", "reason" in result ? result.reason : "the primary has restarted");
    await awaitArchiver(local.start, signal, () => isRunning(postmaster));
    // It waits for its standbys, and also for clients such as pg_receivewal. Each node verifies its own position.
    await pollUntil(deadlineAfter(EXIT_MS), POLL_MS, () => !isRunning(postmaster), signal);
    return await work();
  } finally {
    release();
  }
}

/** The old WAL is deleted after the upgrade, so a backup of the old version needs all of it in the archive. */
export async function awaitArchiver(start: SafeStartOptions, signal: AbortSignal, isArchiving = () => true) {
  if (archiveCommandOf(start.userSettings) === null) return;
  const waiting = new Set(await filesWithStatus(start.dataDir, "ready"));
  const deadline = new ProgressDeadline(ARCHIVE_STALL_MS);
  let left = waiting.size;
  const isOver = async () => {
    const wasArchiving = isArchiving();
    left = (await filesWithStatus(start.dataDir, "ready")).filter((name) => waiting.has(name)).length;
    deadline.reached(BigInt(waiting.size - left));
    // This wait has its own limit.
    noteProgress();
    return left === 0 || !wasArchiving;
  };
  await pollUntil(deadline, POLL_MS, isOver, signal);
  if (left > 0)
    throw new Failure("archive_failing", `could not archive ${left} WAL files`, { hint: "check quorate status" });
}
