/** Checks whether hot standby can begin with the WAL that a directory has: docs/development/postgres.md#trap-27 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Position } from "../../core/wal/position.js";
import { exists } from "../../platform/exists.js";
import { readControlData } from "./control_data.js";
import { readHistory } from "./history_file.js";
import { findWalEnd } from "./wal_end.js";
import { scanWal } from "./wal_scan.js";
import { isRunningTransactions, isShutdownCheckpoint, type WalkedRecord } from "./wal_walk.js";

/** Offsets in xl_running_xacts (storage/standbydefs.h). */
const OFFSET = { count: 0, overflowed: 8, nextXid: 12, oldestRunningXid: 16 } as const;

/**
 * Returns the end of the WAL if no record from the redo point to there gives PostgreSQL a complete snapshot. Returns
 * null if one does, or if that is not certain. It reads no further than the first such record.
 */
export async function findEndWithoutSnapshot(
  dataDir: string,
  major: number,
  signal: AbortSignal,
): Promise<Position | null> {
  // Recovery starts at the label's checkpoint, which PostgreSQL has not yet copied to pg_control.
  if (await exists(join(dataDir, "backup_label"))) return null;
  const { redoLsn, checkpointLsn, checkpointTimeline, walSegmentBytes } = await readControlData(dataDir);
  const end = await findWalEnd(dataDir, { timeline: checkpointTimeline, lsn: checkpointLsn });
  const file = end === null ? null : await readHistory(dataDir, end.timeline);
  if (end === null || file?.kind !== "history") return null;
  const snapshot = new StandbySnapshot();
  const read = (name: string) => readFile(join(dataDir, "pg_wal", name), { signal });
  const source = { history: file.history, segmentBytes: walSegmentBytes, major, read };
  const { found } = await scanWal(source, redoLsn, (record) => {
    if (record.start >= redoLsn) snapshot.replay(record);
    return snapshot.state === "ready" || record.end >= end.lsn;
  });
  return found !== null && snapshot.state === "pending" ? end : null;
}

/** The states through which PostgreSQL's ProcArrayApplyRecoveryInfo takes a standby. */
export class StandbySnapshot {
  state: "initialized" | "pending" | "ready" = "initialized";
  private pendingXid = 0;

  replay(record: Pick<WalkedRecord, "rmgr" | "info" | "data">): void {
    const { rmgr, info, data } = record;
    if (isShutdownCheckpoint(rmgr, info)) this.state = "ready";
    if (this.state === "ready" || data === null || !isRunningTransactions(rmgr, info)) return;
    if (data.readUInt8(OFFSET.overflowed) === 0) this.state = "ready";
    else if (this.state === "initialized") {
      this.state = "pending";
      this.pendingXid = data.readUInt32LE(OFFSET.nextXid);
    } else {
      // Transaction IDs compare modulo 2^32.
      const haveAllEnded = ((this.pendingXid - data.readUInt32LE(OFFSET.oldestRunningXid)) | 0) < 0;
      if (haveAllEnded || data.readInt32LE(OFFSET.count) === 0) this.state = "ready";
    }
  }
}
