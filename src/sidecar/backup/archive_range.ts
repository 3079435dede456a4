/** The segments that recovery from a backup needs, up to the end of the archive. */

import type { BaseBackup } from "../../backup/repository.js";
import { isSegmentInHistory } from "../../backup/restore_command.js";
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { parseSegmentName, segmentName } from "../../postgres/data_directory/segment_name.js";
import { segmentTimeline } from "../../postgres/data_directory/wal_scan.js";

export interface ArchiveRange {
  readonly lastSegment: string;
  /** The end of the last segment. */
  readonly end: Lsn;
  readonly segments: number;
  /** The first segment of the range that is not archived. */
  readonly missing: string | null;
}

export function archiveRange(
  archived: readonly string[],
  { start, stop }: Pick<BaseBackup, "start" | "stop">,
  history: History,
  segmentBytes: bigint,
): ArchiveRange {
  const present = new Set(archived.filter((name) => isSegmentInHistory(name, history, segmentBytes)));
  const first = start.lsn / segmentBytes;
  let last = (stop.lsn - 1n) / segmentBytes;
  for (const name of present) {
    const number = parseSegmentName(name, segmentBytes)?.number ?? 0n;
    if (number > last) last = number;
  }
  const nameOf = (number: bigint) =>
    segmentName({ timeline: segmentTimeline(history, number, segmentBytes), number }, segmentBytes);
  let number = first;
  while (number <= last && present.has(nameOf(number))) number++;
  return {
    lastSegment: nameOf(last),
    end: (last + 1n) * segmentBytes,
    segments: Number(last - first + 1n),
    missing: number <= last ? nameOf(number) : null,
  };
}
