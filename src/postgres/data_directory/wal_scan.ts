/** Reads the records of a history from its segments, to find transactions and restore points. */
import { setImmediate as yieldToLoop } from "node:timers/promises";
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { traitsOf } from "../versions.js";
import { historyAt } from "./history_file.js";
import { segmentName } from "./segment_name.js";
import { type WalkedRecord, type WalkOptions, WalWalk } from "./wal_walk.js";

export interface WalSource {
  readonly history: History;
  readonly segmentBytes: number;
  /** The major version of PostgreSQL. */
  readonly major: number;
  /** Returns null if the segment does not exist. */
  read(name: string): Promise<Buffer | null>;
}

/** The segment in which a timeline begins has the name of that timeline. */
export function segmentTimeline(history: History, number: bigint, segmentBytes: bigint): Term {
  return historyAt(history, (number + 1n) * segmentBytes - 1n).timeline;
}

/** The sidecar's event loop runs between two pieces. */
const PIECE_BYTES = 128 * 1024;

export interface ScanEnd {
  /** The record at which `stop` returned true. */
  readonly found: WalkedRecord | null;
  /** The segment that was missing or invalid, if the scan ended there. */
  readonly endedAt: string | null;
}

/** Visits the records that begin in or after the segment of `from`, until `stop` returns true or the WAL ends. */
export async function scanWal(
  source: WalSource,
  from: Lsn,
  stop: (record: WalkedRecord, body: Buffer | null) => boolean,
  keeps?: WalkOptions["keeps"],
): Promise<ScanEnd> {
  const { history, segmentBytes } = source;
  const size = BigInt(segmentBytes);
  let found: WalkedRecord | null = null;
  const onRecord = (record: WalkedRecord, body: Buffer | null) => {
    if (found === null && stop(record, body)) found = record;
  };
  const start = from - (from % size);
  const walk = new WalWalk({ from: start, segmentBytes, checked: false, onEvent: () => undefined, onRecord, keeps });
  for (let number = from / size; ; number++) {
    const name = segmentName({ timeline: segmentTimeline(history, number, size), number }, size);
    const bytes = await source.read(name);
    if (bytes?.length !== segmentBytes) return { found: null, endedAt: name };
    for (let at = 0; at < segmentBytes; at += PIECE_BYTES) {
      const isValid = walk.push(bytes.subarray(at, at + PIECE_BYTES));
      if (found !== null) return { found, endedAt: null };
      if (!isValid) return { found: null, endedAt: name };
      await yieldToLoop();
    }
  }
}

const RMGR_XLOG = 0;
const RMGR_XACT = 1;
const INFO_RESTORE_POINT = 0x70;
const XACT_MASK = 0x70;
const [COMMIT, PREPARE, ABORT, COMMIT_PREPARED, ABORT_PREPARED] = [0x00, 0x10, 0x20, 0x30, 0x40];
const XACT_HAS_INFO = 0x80;
/** PostgreSQL counts from 2000-01-01. */
const EPOCH_MICROS = 946_684_800_000_000n;

export interface TransactionEnd {
  readonly xid: number;
  readonly committed: boolean;
  /** In microseconds of Unix time. */
  readonly micros: bigint;
  /** The start of its record. */
  readonly lsn: Lsn;
}

/** Returns null unless the record is a commit or an abort (access/xact.h). */
export function transactionEnd({ rmgr, info, data, xid, start }: WalkedRecord, major: number): TransactionEnd | null {
  const operation = info & XACT_MASK;
  const isPrepared = operation === COMMIT_PREPARED || operation === ABORT_PREPARED;
  if (rmgr !== RMGR_XACT || data === null || !(isPrepared || operation === COMMIT || operation === ABORT)) return null;
  return {
    xid: isPrepared && (info & XACT_HAS_INFO) !== 0 ? preparedXid(data, major) : xid,
    committed: operation === COMMIT || operation === COMMIT_PREPARED,
    micros: data.readBigInt64LE(0) + EPOCH_MICROS,
    lsn: start,
  };
}

export function isPrepare({ rmgr, info }: WalkedRecord): boolean {
  return rmgr === RMGR_XACT && (info & XACT_MASK) === PREPARE;
}

/** The ID follows the optional database and four optional arrays, each of which begins with its length. */
function preparedXid(data: Buffer, major: number): number {
  const flags = data.readUInt32LE(8);
  let at = (flags & 0x001) === 0 ? 12 : 20;
  const arrays = [
    { flag: 0x002, itemBytes: 4 },
    { flag: 0x004, itemBytes: 12 },
    { flag: 0x100, itemBytes: traitsOf(major).statsItemBytes },
    { flag: 0x008, itemBytes: 16 },
  ];
  for (const { flag, itemBytes } of arrays) if ((flags & flag) !== 0) at += 4 + data.readInt32LE(at) * itemBytes;
  return data.readUInt32LE(at);
}

/** Returns null unless the record was written by `pg_create_restore_point`. */
export function restorePointName({ rmgr, info, data }: WalkedRecord): string | null {
  if (rmgr !== RMGR_XLOG || (info & 0xf0) !== INFO_RESTORE_POINT || data === null) return null;
  return data.toString("utf8", 8, data.indexOf(0, 8));
}
