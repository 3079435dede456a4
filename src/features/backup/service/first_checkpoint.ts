/** pgBackRest fails if pg_control has an older timeline, as it does for minutes after a promotion. */
import type { Term } from "../../../core/wal/position.js";
import { withTimeout } from "../../../platform/polling.js";
import { readControlData } from "../../../postgres/data_directory/control_data.js";
import { checkpoint } from "../../../postgres/replication/promote.js";
import type { Instance } from "../../../postgres/server/instance.js";

const ABORT_POLL_MS = 100;

/** A checkpoint cannot be canceled, so the signal ends only the wait. */
export async function ensureCheckpoint(instance: Instance | null, term: Term, signal: AbortSignal): Promise<void> {
  if (instance === null || (await readControlData(instance.start.dataDir)).checkpointTimeline === term) return;
  signal.throwIfAborted();
  const done = instance.withSession(checkpoint).then(() => true);
  while (!(await withTimeout(done, ABORT_POLL_MS, () => false))) signal.throwIfAborted();
}
