import { access, readdir, rename } from "node:fs/promises";
import { join } from "node:path";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { ifExists } from "../../platform/exists.js";
import { parseSegmentName, type Segment, segmentName } from "./segment_name.js";

export interface RecycledOptions {
  readonly dataDir: string;
  /** The timeline that the promotion will create. */
  readonly term: Term;
  /** The switch point, where the node's last record ends. */
  readonly end: Lsn;
  readonly segmentBytes: bigint;
}

/**
 * Renames recycled segments, which are beyond the end of WAL, to the names that the new timeline needs.
 *
 * A promotion does the same before accepting writes, with three fsyncs per segment (35 ms for ten). Here a single fsync
 * ensures that no new WAL is found under an old name after a power failure. The segments contain no valid WAL. If the
 * promotion does not happen, the next start deletes them (`normalize.ts`).
 *
 * @returns the number of renamed segments.
 */
export async function renameRecycled({ dataDir, term, end, segmentBytes }: RecycledOptions): Promise<number> {
  const wal = join(dataDir, "pg_wal");
  const last = end / segmentBytes;
  const recycled = (await readdir(wal))
    .flatMap((name) => parseSegmentName(name, segmentBytes) ?? [])
    .filter(({ timeline, number }) => timeline < term && number > last)
    .sort((a, b) => (a.number < b.number ? -1 : 1));
  let renamed = 0n;
  for (const segment of recycled) {
    if (await awaitsArchiving(wal, segment, segmentBytes)) continue;
    const next = { timeline: term, number: last + 1n + renamed };
    // A concurrent checkpoint may have removed the segment.
    if (await renameIfExists(wal, segment, next, segmentBytes)) renamed++;
  }
  if (renamed > 0n) await syncDirectory(wal);
  return Number(renamed);
}

/** A segment that is waiting to be archived must keep its name. */
function awaitsArchiving(wal: string, segment: Segment, segmentBytes: bigint): Promise<boolean> {
  return access(join(wal, "archive_status", `${segmentName(segment, segmentBytes)}.ready`)).then(
    () => true,
    () => false,
  );
}

async function renameIfExists(wal: string, from: Segment, to: Segment, segmentBytes: bigint): Promise<boolean> {
  const pathOf = (segment: Segment) => join(wal, segmentName(segment, segmentBytes));
  return (await ifExists(rename(pathOf(from), pathOf(to)))) !== null;
}
