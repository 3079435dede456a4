/** WAL retention on a witness, which keeps what a data node or the WAL archive still lacks. */

import { statfs } from "node:fs/promises";
import { type Lsn, maxLsn, minLsn } from "../core/wal/lsn.js";
import type { Duty } from "../platform/duties.js";
import { formatMegabytes } from "../platform/format.js";
import { INODES_NEEDED, InodeCounter } from "../platform/inodes.js";
import { noInodesProblem, quantizeBytes } from "../postgres/monitoring/disk_space.js";
import type { WitnessOptions } from "./options.js";
import type { WalStore } from "./wal_store.js";

const CHECK_INTERVAL_MS = 2_000;
/** With less free space than this, WAL beyond `rejoin.keep_wal` is removed even if a node still needs it. */
const LOW_SPACE_BYTES = 2 ** 30;
/** Unarchived WAL leaves this much free, so that a broken archive does not also cause a shortage of space. */
const ARCHIVE_HEADROOM_BYTES = 1.25 * LOW_SPACE_BYTES;
/**
 * With free space for fewer segments than this, the oldest WAL is removed regardless of nodes that are down: commits
 * may depend on this witness in the meantime.
 */
const FREE_SEGMENTS_MIN = 8n;
/** A former leader may have to rewind before it follows, and the last segments are read again after a crash. */
const MARGIN_SEGMENTS = 4;

type SharedOption =
  | "dir"
  | "lowestCopy"
  | "unarchived"
  | "streamingCopies"
  | "keepBytes"
  | "reserveDiskSpace"
  | "report"
  | "reportProblems"
  | "duties";

export interface RetentionOptions extends Pick<WitnessOptions, SharedOption> {
  /** Returns the free bytes on the disk of the WAL. */
  readonly free?: () => Promise<number>;
}

export class Retention {
  private lastCheckMs = Number.NEGATIVE_INFINITY;
  private readonly inodes = new InodeCounter();
  private reportedBytes = -1;
  /** The last measurement, not rounded. */
  freeBytes: number | undefined;
  private readonly duty: Duty;

  constructor(private readonly options: RetentionOptions) {
    this.duty = options.duties.add("witness_retention");
  }

  /**
   * Never rejects.
   * @param isReceiving whether a leader is sending WAL. If not, the leader may be lost, and this WAL may be the only
   * copy of acknowledged commits.
   */
  async enforce(wal: WalStore, isReceiving: boolean): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.lastCheckMs < CHECK_INTERVAL_MS) return;
    this.lastCheckMs = nowMs;
    const { free = () => readFreeBytes(this.options.dir) } = this.options;
    await this.duty.run(async () => {
      const margin = BigInt(MARGIN_SEGMENTS * wal.segmentBytes);
      const lowest = this.options.lowestCopy();
      const end = wal.position?.lsn ?? wal.from;
      const forArchive = this.retainedForArchive(wal, isReceiving, await free());
      if (lowest !== null) await wal.removeBefore([lowest, forArchive].reduce(minLsn, end) - margin);
      // Keep the WAL that a streaming node needs even if this witness then has to stop: commits wait for that node
      // instead.
      const servedLsns = this.options.streamingCopies().filter((lsn) => lsn >= wal.from);
      const removalLimit = servedLsns.reduce(minLsn, end) - margin;
      if (isReceiving && (await free()) < LOW_SPACE_BYTES)
        await wal.removeBefore(minLsn(end - BigInt(this.options.keepBytes), removalLimit));
      const segment = BigInt(wal.segmentBytes);
      const missingSegments = FREE_SEGMENTS_MIN - BigInt(await free()) / segment;
      if (isReceiving && missingSegments > 0n)
        await wal.removeBefore(minLsn(wal.from + missingSegments * segment, removalLimit));
      const freeInodes = (await this.inodes.free(this.options.dir)) ?? Number.POSITIVE_INFINITY;
      this.reportFreeSpace(await free(), freeInodes);
      if (missingSegments <= 0n && freeInodes >= 2 * INODES_NEEDED) await this.options.reserveDiskSpace();
    });
  }

  /** The start of the unarchived WAL, as far as the disk allows. */
  private retainedForArchive(wal: WalStore, isReceiving: boolean, freeBytes: number): Lsn {
    const unarchived = this.options.unarchived() ?? wal.flushedTo;
    // The WAL does not grow, and a restore may be about to need it.
    if (!isReceiving) return unarchived;
    const storedBytes = Number(wal.flushedTo - wal.from) - MARGIN_SEGMENTS * wal.segmentBytes;
    const budget = storedBytes + freeBytes - ARCHIVE_HEADROOM_BYTES;
    return maxLsn(unarchived, wal.flushedTo - BigInt(budget));
  }

  private reportFreeSpace(free: number, freeInodes: number): void {
    this.freeBytes = free;
    const freeBytes = quantizeBytes(free);
    // A witness is never a candidate, so elections ignore its disk space.
    if (freeBytes !== this.reportedBytes)
      this.options.report({ kind: "disk_space_observed", diskSpace: { freeBytes, lacking: false } });
    this.reportedBytes = freeBytes;
    const isLow = free < LOW_SPACE_BYTES;
    const text =
      `only ${formatMegabytes(free)} free on the disk of ${this.options.dir}: the witness is removing its oldest ` +
      "WAL, so a node that is down may be unable to take over";
    const next = "free space on that disk without deleting any of the witness's files";
    this.options.reportProblems("witness_room", [
      ...(isLow ? [{ code: "witness_room" as const, text, next }] : []),
      ...(freeInodes < INODES_NEEDED
        ? [noInodesProblem({ label: "the WAL", path: this.options.dir, freeInodes })]
        : []),
    ]);
  }
}

async function readFreeBytes(dir: string): Promise<number> {
  const { bavail, bsize } = await statfs(dir);
  return bavail * bsize;
}
