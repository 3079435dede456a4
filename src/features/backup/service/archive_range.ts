/** The segments that recovery from a backup needs, up to the end of the archive. */

import { setImmediate as nextTurn } from "node:timers/promises";
import type { History } from "../../../core/wal/history.js";
import type { Lsn } from "../../../core/wal/lsn.js";
import type { BaseBackup } from "../../../postgres/backup_repository/repository.js";
import { isSegmentInHistory } from "../../../postgres/backup_repository/restore_command.js";
import { parseSegmentName, segmentName } from "../../../postgres/data_directory/segment_name.js";
import { segmentTimeline } from "../../../postgres/data_directory/wal_scan.js";

/** The sidecar's event loop runs between two batches. */
const BATCH = 5000;

export interface ArchiveRange {
  readonly lastSegment: string;
  /** The end of the last segment. */
  readonly end: Lsn;
  readonly segments: number;
  /** The first segment of the range that is not archived. */
  readonly missing: string | null;
}

/** @param archived sorted, which along one history is the order of the WAL. */
export async function archiveRange(
  archived: readonly string[],
  { start, stop }: Pick<BaseBackup, "start" | "stop">,
  history: History,
  segmentBytes: bigint,
): Promise<ArchiveRange> {
  const nameOf = (number: bigint) =>
    segmentName({ timeline: segmentTimeline(history, number, segmentBytes), number }, segmentBytes);
  const first = start.lsn / segmentBytes;
  let last = (stop.lsn - 1n) / segmentBytes;
  let number = first;
  for (const [index, name] of archived.entries()) {
    if (index % BATCH === 0) await nextTurn();
    if (!isSegmentInHistory(name, history, segmentBytes)) continue;
    const found = parseSegmentName(name, segmentBytes)?.number ?? 0n;
    if (found > last) last = found;
    if (found === number && name === nameOf(number)) number++;
  }
  return {
    lastSegment: nameOf(last),
    end: (last + 1n) * segmentBytes,
    segments: Number(last - first + 1n),
    missing: number <= last ? nameOf(number) : null,
  };
}
