/**
 * Proves that the WAL after a branch point has left nothing in a data directory that recovery would not overwrite:
 * design/wal-truncation.md
 */
import { join } from "node:path";
import { formatLsn } from "../../core/wal/lsn.js";
import { errorMessage } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { type ControlData, readControlData } from "../data_directory/control_data.js";
import { PAGE_BYTES } from "../data_directory/wal_records.js";
import { readStartParameters } from "../server/settings_file.js";
import { VERSIONS } from "../versions.js";
import type { CheckContext, CheckOptions, TailObstacle } from "./obstacle.js";
import { readTail } from "./read_tail.js";
import { newFileObstacle, pageObstacle } from "./relation_files.js";
import { TailEffects } from "./tail_effects.js";
import { PAGES_PER_FILE, transactionObstacle } from "./transaction_files.js";

export type { TailObstacle };

/** The conditions that do not depend on the branch point. */
export function controlObstacle(control: ControlData): TailObstacle | null {
  if (control.state !== "in production")
    return { code: "not_crashed_primary", detail: `the state in pg_control is "${control.state}"` };
  if (control.checksumState !== 1) return { code: "no_checksums", detail: "data checksums are not enabled" };
  if (!control.checkpointFullPageWrites || !control.walLogHints || control.walLevelMinimal)
    return { code: "no_page_images", detail: "full_page_writes or wal_log_hints was off, or wal_level was minimal" };
  if (control.blockBytes !== PAGE_BYTES || control.walBlockBytes !== PAGE_BYTES)
    return { code: "unsupported_format", detail: "block_size or wal_block_size is not 8 kB" };
  if ((control.slruPagesPerFile ?? PAGES_PER_FILE) !== PAGES_PER_FILE)
    return { code: "unsupported_format", detail: `the files of pg_xact do not have ${PAGES_PER_FILE} pages` };
  return null;
}

/**
 * Returns null if the WAL may be truncated at `branch`. Changes nothing. PostgreSQL must not have started since it
 * ended as a primary. @throws only if `signal` is aborted.
 */
export async function checkTail(options: CheckOptions): Promise<TailObstacle | null> {
  try {
    const context = { ...options, control: await readControlData(options.dataDir) };
    const effects = new TailEffects(context);
    return (
      controlObstacle(context.control) ??
      (await recoveryObstacle(context)) ??
      (await readTail(context, effects)) ??
      restartpointObstacle(context, effects) ??
      (await transactionObstacle(context, effects)) ??
      (await pageObstacle(context, effects)) ??
      (await newFileObstacle(context, effects))
    );
  } catch (error) {
    options.signal.throwIfAborted();
    return { code: "read_failed", detail: `could not read the data directory: ${errorMessage(error)}` };
  }
}

async function recoveryObstacle({ dataDir, major, control, branch }: CheckContext): Promise<TailObstacle | null> {
  if (VERSIONS.find((version) => version.major === major)?.control.version !== control.controlVersion)
    return { code: "unsupported_format", detail: `pg_control is not that of a supported PostgreSQL ${major}` };
  if (await exists(join(dataDir, "backup_label")))
    return { code: "not_crashed_primary", detail: "the data directory has a backup_label" };
  // Only the command line rules out that a reload disabled it for a while since the checkpoint.
  if ((await readStartParameters(dataDir)).get("full_page_writes") !== "on")
    return { code: "no_page_images", detail: "postmaster.opts does not show a start with full_page_writes=on" };
  if (control.checkpointLsn < branch.lsn && control.minRecoveryLsn <= branch.lsn) return null;
  const detail = `the last checkpoint or the minimum recovery point is after the branch point ${formatLsn(branch.lsn)}`;
  return { code: "checkpoint_in_tail", detail };
}

/**
 * A restartpoint can finish after the promotion, and writes no record. Only the time in pg_control shows that it did
 * not write hint bits that depend on the tail.
 */
function restartpointObstacle({ control, branch }: CheckContext, effects: TailEffects): TailObstacle | null {
  if (control.checkpointTimeline === branch.timeline || control.updatedAtMs + 1000 <= effects.firstOutcomeAtMs)
    return null;
  return { code: "restartpoint_in_tail", detail: "a restartpoint may have finished after the branch point" };
}
