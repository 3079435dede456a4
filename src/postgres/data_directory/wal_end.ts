/**
 * Finds the end of a standby's WAL from its files, without waiting for replay: design/promotion.md#replay-lag
 */
import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/wal/history.js";
import { type Lsn, maxLsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { ifExists } from "../../platform/exists.js";
import { noteProgress } from "../../platform/progress.js";
import { readControlData } from "./control_data.js";
import { historyAt, readHistory } from "./history_file.js";
import { newestTimeline } from "./normalize.js";
import { parseSegmentName, segmentName } from "./segment_name.js";
import { firstRecordOffset, PAGE_BYTES, pageHeader } from "./wal_records.js";
import { continuedBytes, PAGE_HEADER_LONG_BYTES, type WalkOptions, WalWalk } from "./wal_walk.js";

const READ_BYTES = 2 ** 20;
const PAGE = BigInt(PAGE_BYTES);
const PAGE_TIMELINE_OFFSET = 4;
/** This many pages before the last one contain a complete record, unless records are very long. */
const TAIL_PAGES = 32n;

export interface WalEndOptions {
  /** Return null unless the last segment is at least this many segments ahead of replay. */
  readonly segmentsAhead?: bigint;
  /**
   * True if the last segment was written since PostgreSQL started and so cannot have been torn by a power failure. Only
   * its last pages are then read.
   */
  readonly isIntact?: boolean;
  /** An LSN that was flushed, so that no power failure has torn the WAL before it. */
  readonly flushedLsn?: Lsn | undefined;
}

/**
 * Returns the end of the last complete record, or null if it cannot be determined from the files. The result is final
 * only if no WAL is arriving. Reads at most two segments, unless a record is longer.
 *
 * @param replayed a timeline that the node holds, and an LSN that it has replayed.
 */
export async function findWalEnd(
  dataDir: string,
  replayed: Position,
  options: WalEndOptions = {},
): Promise<Position | null> {
  const files = await WalFiles.of(dataDir, replayed);
  if (files === null) return null;
  const first = replayed.lsn / files.segmentBytes;
  const last = await files.lastSegmentFrom(first);
  if (last < first + (options.segmentsAhead ?? 0n)) return null;
  const lsn =
    (options.isIntact === true
      ? await endInLastPages(files, last)
      : await endAfterFlush(files, last, options.flushedLsn)) ?? (await endInSegments(files, last));
  return lsn === null ? null : { timeline: historyAt(files.history, lsn - 1n).timeline, lsn };
}

/** Returns the end of the WAL, or null unless it reaches the checkpoint and the minimum recovery point in pg_control. */
export async function findRecoveryEnd(dataDir: string, flushedLsn?: Lsn): Promise<Position | null> {
  const control = await readControlData(dataDir);
  const replayed =
    control.minRecoveryLsn > control.checkpointLsn
      ? { timeline: control.minRecoveryTimeline, lsn: control.minRecoveryLsn - 1n }
      : { timeline: control.checkpointTimeline, lsn: control.checkpointLsn };
  const end = await findWalEnd(dataDir, replayed, { flushedLsn });
  return end === null || end.lsn <= replayed.lsn ? null : end;
}

async function endInLastPages(files: WalFiles, segment: bigint): Promise<Lsn | null> {
  const start = segment * files.segmentBytes;
  const last = await files.lastWritten(start, start + files.segmentBytes, PAGE);
  const from = await files.firstRecordIn(maxLsn(start, last - TAIL_PAGES * PAGE), last);
  return from === null ? null : files.walk(from, segment);
}

async function endAfterFlush(files: WalFiles, last: bigint, flushed: Lsn | undefined): Promise<Lsn | null> {
  if (flushed === undefined || flushed / files.segmentBytes < last - 1n) return null;
  const from = await files.firstRecordIn(flushed - TAIL_PAGES * PAGE, flushed - PAGE);
  const end = from === null ? null : await files.walk(from, last);
  return end !== null && end >= flushed ? end : null;
}

async function endInSegments(files: WalFiles, last: bigint): Promise<Lsn | null> {
  // Skip segments in which no record starts. A record that extends to the end of the WAL is partial, however long it
  // is.
  const top = await files.withRecordStart(last);
  if (top === null) return null;
  // The last segment may be torn, so verify the record that continues into it from its start.
  let from: bigint | null = (await files.withRecordStart(top - 1n)) ?? top;
  for (; from !== null; from = await files.withRecordStart(from - 1n)) {
    const lsn = await files.walk(from * files.segmentBytes, top);
    if (lsn !== null) return lsn;
  }
  return null;
}

/** The segments of one timeline history, by number. */
export class WalFiles {
  private constructor(
    private readonly directory: string,
    readonly segmentBytes: bigint,
    readonly history: History,
  ) {}

  static async of(dataDir: string, replayed: Position): Promise<WalFiles | null> {
    const timeline = await newestTimeline(dataDir, replayed.timeline);
    const [{ walSegmentBytes }, file] = await Promise.all([readControlData(dataDir), readHistory(dataDir, timeline)]);
    if (file.kind !== "history") return null;
    return new WalFiles(join(dataDir, "pg_wal"), BigInt(walSegmentBytes), file.history);
  }

  /** The start of the oldest segment. */
  async oldestLsn(): Promise<Lsn> {
    const { segmentBytes } = this;
    const numbers = (await readdir(this.directory)).flatMap(
      (name) => parseSegmentName(name, segmentBytes)?.number ?? [],
    );
    return numbers.reduce((a, b) => (a < b ? a : b), numbers[0] ?? 0n) * segmentBytes;
  }

  async lastSegmentFrom(first: bigint): Promise<bigint> {
    const { segmentBytes } = this;
    const numbers = (await readdir(this.directory)).map(
      (name) => parseSegmentName(name, segmentBytes)?.number ?? first,
    );
    const beyond = numbers.reduce((a, b) => (a > b ? a : b), first) + 1n;
    return (await this.lastWritten(first * segmentBytes, beyond * segmentBytes, segmentBytes)) / segmentBytes;
  }

  /**
   * Finds the last written segment or page by binary search. WAL is written in order, and only recycled files follow
   * it.
   */
  async lastWritten(from: Lsn, before: Lsn, step: bigint): Promise<Lsn> {
    let [written, unwritten] = [from / step, before / step];
    while (unwritten - written > 1n) {
      const middle = (written + unwritten) / 2n;
      if ((await this.header(middle * step)) === null) unwritten = middle;
      else written = middle;
    }
    return written * step;
  }

  /** Returns the first of the `count` segments that end with `last`, or the first of them that has not been removed. */
  async firstOfLast(count: bigint, last: bigint): Promise<bigint> {
    let first = last;
    while (last - first + 1n < count && first > 0n && (await this.header((first - 1n) * this.segmentBytes)) !== null)
      first--;
    return first;
  }

  /** Flushes the segment in which the WAL ends. PostgreSQL has flushed each earlier one before it began the next. */
  async sync(end: Lsn): Promise<void> {
    const handle = await open(this.pathOf((end - 1n) / this.segmentBytes), "r");
    await handle.datasync().finally(() => handle.close());
  }

  private pathOf(number: bigint): string {
    const { timeline } = historyAt(this.history, (number + 1n) * this.segmentBytes - 1n);
    return join(this.directory, segmentName({ timeline, number }, this.segmentBytes));
  }

  /** Returns the start of the first record on the pages of this range, or null if none starts there. */
  async firstRecordIn(from: Lsn, to: Lsn): Promise<Lsn | null> {
    for (let address = maxLsn(0n, from - (from % PAGE)); address <= to; address += PAGE) {
      const page = await this.header(address);
      const offset = page === null ? PAGE_BYTES : firstRecordOffset(page.header);
      if (offset < PAGE_BYTES) return address + BigInt(offset);
    }
    return null;
  }

  /** Returns the last segment up to this one in which a record starts, or null if that segment has been removed. */
  async withRecordStart(upTo: bigint): Promise<bigint | null> {
    for (let number = upTo; number > 0n; number--) {
      const page = await this.header(number * this.segmentBytes);
      if (page === null) return null;
      if (continuedBytes(page.bytes) < this.segmentBytes) return number;
    }
    return null;
  }

  /**
   * Returns the end of the last record with a valid checksum, or null if there is none.
   * @param from the start of a record or a segment.
   * @param until ends the walk soon after this LSN.
   */
  async walk(from: Lsn, lastSegment: bigint, options: Partial<WalkOptions> = {}, until?: Lsn): Promise<Lsn | null> {
    const walk = new WalWalk({
      from,
      segmentBytes: Number(this.segmentBytes),
      checked: true,
      chained: true,
      onEvent: () => undefined,
      ...options,
    });
    const part = Buffer.allocUnsafeSlow(READ_BYTES);
    for (let at = from; at / this.segmentBytes <= lastSegment && at <= (until ?? at);) {
      const bytes = await this.read(at, part);
      if (bytes.length === 0 || !walk.push(bytes)) break;
      at += BigInt(bytes.length);
    }
    return walk.end;
  }

  /**
   * Returns null if the page was not written in this history. A recycled file may have the right address but another
   * timeline.
   */
  async header(address: Lsn) {
    const bytes = await this.read(address, Buffer.alloc(PAGE_HEADER_LONG_BYTES));
    const header = pageHeader(bytes, 0, { magic: null, address, beginsSegment: address % this.segmentBytes === 0n });
    const { timeline } = historyAt(this.history, address);
    return header !== null && BigInt(bytes.readUInt32LE(PAGE_TIMELINE_OFFSET)) === timeline ? { header, bytes } : null;
  }

  /**
   * Reads at most to the end of a segment, from the file of the timeline on which the segment ends. A missing file
   * reads as empty.
   */
  async read(lsn: Lsn, into: Buffer): Promise<Buffer> {
    const path = this.pathOf(lsn / this.segmentBytes);
    const handle = await ifExists(open(path, "r"));
    if (handle === null) return into.subarray(0, 0);
    try {
      if (into.length > PAGE_HEADER_LONG_BYTES) noteProgress();
      return into.subarray(0, (await handle.read(into, 0, into.length, Number(lsn % this.segmentBytes))).bytesRead);
    } finally {
      await handle.close();
    }
  }
}
