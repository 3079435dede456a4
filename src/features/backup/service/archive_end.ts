/** Determines how far the WAL archive reaches, as an LSN and as a time. */

import type { History } from "../../../core/wal/history.js";
import { type Lsn, minLsn } from "../../../core/wal/lsn.js";
import type { RepositoryContents } from "../../../postgres/backup_repository/repository.js";
import { parseSegmentName } from "../../../postgres/data_directory/segment_name.js";

/** The leader's flush LSN is polled once a second, and published to the followers after that. */
const SAMPLE_AGE_MS = 3_000;
/** With a longer backlog, the older samples are kept, because the archiver reaches them first. */
const SAMPLES_MAX = 4096;

/** The end of the last archived segment that belongs to the history. Null if the highest segment is on another branch. */
export function archiveEndLsn({ archive }: RepositoryContents, history: History, segmentBytes: bigint): Lsn | null {
  const segment = archive === null ? null : parseSegmentName(archive.last, segmentBytes);
  if (segment === null) return null;
  const end = (segment.number + 1n) * segmentBytes;
  if (segment.timeline === history.timeline) return end;
  const branch = history.ancestors.find(({ timeline }) => timeline === segment.timeline)?.end;
  return branch === undefined ? null : minLsn(end, branch - (branch % segmentBytes));
}

/**
 * Records when the leader last wrote within each segment. The time at which a segment was archived would overstate the
 * recoverable range whenever the archiver has a backlog.
 */
export class WalClock {
  private samples: { readonly segmentEnd: Lsn; readonly atMs: number }[] = [];

  record(flushLsn: Lsn, segmentBytes: bigint, nowMs: number): void {
    const segmentEnd = ((flushLsn + segmentBytes - 1n) / segmentBytes) * segmentBytes;
    // The LSN decreases after a restore, and after a failover that discards WAL.
    while ((this.samples.at(-1)?.segmentEnd ?? -1n) >= segmentEnd || this.samples.length >= SAMPLES_MAX)
      this.samples.pop();
    this.samples.push({ segmentEnd, atMs: nowMs - SAMPLE_AGE_MS });
  }

  /** The last time at which all WAL is known to have been before `lsn`, or null. */
  timeAt(lsn: Lsn): number | null {
    return this.samples.findLast(({ segmentEnd }) => segmentEnd <= lsn)?.atMs ?? null;
  }

  /** Drops the samples that `timeAt` no longer needs once the archive has reached `lsn`, except those for `kept`. */
  prune(lsn: Lsn, kept: readonly Lsn[] = []): void {
    const indexAt = (at: Lsn) => this.samples.findLastIndex(({ segmentEnd }) => segmentEnd <= at);
    const [first, others] = [indexAt(lsn), kept.map(indexAt)];
    this.samples = this.samples.filter((_, index) => index >= first || others.includes(index));
  }
}
