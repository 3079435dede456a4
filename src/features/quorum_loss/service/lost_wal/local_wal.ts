/** Reads the WAL that a node has on disk, with checksums and in small pieces. */

import { open } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../../../core/failure.js";
import type { History } from "../../../../core/wal/history.js";
import type { Lsn } from "../../../../core/wal/lsn.js";
import type { Position } from "../../../../core/wal/position.js";
import { hasCode } from "../../../../platform/errors.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { readHistory } from "../../../../postgres/data_directory/history_file.js";
import { segmentName } from "../../../../postgres/data_directory/segment_name.js";
import { findWalEnd } from "../../../../postgres/data_directory/wal_end.js";
import { pageHeader } from "../../../../postgres/data_directory/wal_records.js";
import { segmentTimeline, transactionEnd } from "../../../../postgres/data_directory/wal_scan.js";
import { PAGE_HEADER_LONG_BYTES, type WalkedRecord, WalWalk } from "../../../../postgres/data_directory/wal_walk.js";
import { heldDirectory } from "./held_wal.js";

export interface LocalWal {
  /** Searched in this order. */
  readonly directories: readonly string[];
  readonly history: History;
  readonly segmentBytes: number;
  readonly major: number;
  /** The end of the last complete record. */
  readonly end: Position;
}

/** Includes WAL that has not been replayed. PostgreSQL need not be running. */
export async function dataNodeWal(dataDir: string, major: number): Promise<LocalWal> {
  const { checkpointLsn, checkpointTimeline, minRecoveryTimeline, walSegmentBytes } = await readControlData(dataDir);
  const timeline = checkpointTimeline > minRecoveryTimeline ? checkpointTimeline : minRecoveryTimeline;
  const end = await findWalEnd(dataDir, { timeline, lsn: checkpointLsn });
  const file = end === null ? null : await readHistory(dataDir, end.timeline);
  if (end === null || file?.kind !== "history")
    throw new Failure("wal_unreadable", `could not find the end of the WAL in ${join(dataDir, "pg_wal")}`);
  const directories = [join(dataDir, "pg_wal"), heldDirectory(dataDir)];
  return { directories, history: file.history, segmentBytes: walSegmentBytes, major, end };
}

export function segmentOf({ segmentBytes }: LocalWal, lsn: Lsn): bigint {
  return lsn / BigInt(segmentBytes);
}

export function startOf({ segmentBytes }: LocalWal, segment: bigint): Lsn {
  return segment * BigInt(segmentBytes);
}

/** Returns null if the segment has been removed or overwritten. The caller closes the handle. */
export async function openSegment(wal: LocalWal, number: bigint) {
  const size = BigInt(wal.segmentBytes);
  const name = segmentName({ timeline: segmentTimeline(wal.history, number, size), number }, size);
  const expected = { magic: null, address: startOf(wal, number), beginsSegment: true };
  for (const directory of wal.directories) {
    const handle = await open(join(directory, name), "r").catch((error: unknown) => {
      if (hasCode(error, "ENOENT")) return null;
      throw error;
    });
    if (handle === null) continue;
    let isValid = false;
    try {
      const { buffer } = await handle.read(Buffer.alloc(PAGE_HEADER_LONG_BYTES), 0, PAGE_HEADER_LONG_BYTES, 0);
      isValid = pageHeader(buffer, 0, expected) !== null;
    } finally {
      if (!isValid) await handle.close();
    }
    if (isValid) return { name, handle };
  }
  return null;
}

export async function hasSegment(wal: LocalWal, number: bigint): Promise<boolean> {
  const segment = number < 1n ? null : await openSegment(wal, number);
  await segment?.handle.close();
  return segment !== null;
}

/** The sidecar's event loop runs between two pieces. */
const PIECE_BYTES = 128 * 1024;

export interface RecordReader {
  /** Selects the resource managers whose records are passed with their body. */
  readonly keeps?: (rmgr: number) => boolean;
  readonly onRecord: (record: WalkedRecord, body: Buffer | null) => void;
  /** Receives the LSN up to which the WAL has been read. Rejects to end the scan. */
  readonly afterPiece?: (lsn: Lsn) => Promise<void> | void;
}

/**
 * Visits the records that begin in or after segment `first` and end by `to`.
 * @returns the end of the last one, which is before `to` if the WAL is damaged or `to` is inside a record.
 */
export async function readRecords(wal: LocalWal, first: bigint, to: Lsn, reader: RecordReader): Promise<Lsn> {
  const { segmentBytes } = wal;
  let reached = startOf(wal, first);
  const onRecord = (record: WalkedRecord, body: Buffer | null) => {
    if (record.end > to) return;
    reached = record.end;
    reader.onRecord(record, body);
  };
  const options = { from: reached, segmentBytes, checked: true, chained: true, keeps: reader.keeps };
  const walk = new WalWalk({ ...options, onEvent: () => undefined, onRecord });
  const piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
  for (let number = first; startOf(wal, number) < to; number++) {
    const segment = await openSegment(wal, number);
    if (segment === null) break;
    try {
      const start = startOf(wal, number);
      for (let at = 0; at < segmentBytes && start + BigInt(at) < to; at += PIECE_BYTES) {
        const { bytesRead } = await segment.handle.read(piece, 0, PIECE_BYTES, at);
        const isValid = walk.push(piece.subarray(0, bytesRead));
        await reader.afterPiece?.(start + BigInt(at + bytesRead));
        if (!isValid || bytesRead < PIECE_BYTES) return reached;
      }
    } finally {
      await segment.handle.close();
    }
  }
  return reached;
}

/**
 * Returns the time, in Unix microseconds, of the last commit or abort that ends by `to`. Its record was inserted after
 * that time, so every commit that was acknowledged earlier precedes it in the WAL. Returns null if there is none in the
 * segments that could be read before `isLate`.
 */
export async function lastTransactionTime(wal: LocalWal, to: Lsn, isLate: () => boolean): Promise<bigint | null> {
  let micros = null as bigint | null;
  const onRecord = (record: WalkedRecord) => {
    micros = transactionEnd(record, wal.major)?.micros ?? micros;
  };
  for (let number = segmentOf(wal, to - 1n); await hasSegment(wal, number); number--) {
    const next = startOf(wal, number + 1n);
    await readRecords(wal, number, next < to ? next : to, { onRecord });
    if (micros !== null || isLate()) break;
  }
  return micros;
}
