/** The parts of WAL records that show what a transaction changed. */

import { traitsOf } from "../versions.js";
import { isRunningTransactions, isShutdownCheckpoint, type WalkedRecord } from "./wal_walk.js";

export const RMGR = { smgr: 2, standby: 8, heap2: 9, heap: 10 } as const;

/** RelFileLocator. The database is 0 for a shared catalog. */
export interface RelationFile {
  readonly tablespace: number;
  readonly database: number;
  readonly filenode: number;
}

export function fileAt(bytes: Buffer, at: number): RelationFile {
  const [tablespace, database] = [bytes.readUInt32LE(at), bytes.readUInt32LE(at + 4)];
  return { tablespace, database, filenode: bytes.readUInt32LE(at + 8) };
}

const ID = { dataShort: 255, dataLong: 254, origin: 253, topXid: 252 } as const;
const [HAS_IMAGE, SAME_RELATION] = [0x10, 0x80];
const [IMAGE_HAS_HOLE, IMAGE_COMPRESSED] = [0x01, 0x1c];

export interface RecordParts {
  /** The first block reference. In a heap record it is the page of the new row version. */
  readonly target: { readonly file: RelationFile; readonly block: number } | null;
  readonly data: Buffer;
}

/** Follows DecodeXLogRecord (access/xlogrecord.h). The main data is at the end of the body. */
export function splitRecord(body: Buffer): RecordParts {
  let target: RecordParts["target"] = null;
  let payloadBytes = 0;
  for (let at = 0; body.length - at > payloadBytes; ) {
    const id = body.readUInt8(at);
    if (id === ID.dataShort) return { target, data: body.subarray(body.length - body.readUInt8(at + 1)) };
    if (id === ID.dataLong) return { target, data: body.subarray(body.length - body.readUInt32LE(at + 1)) };
    if (id === ID.origin || id === ID.topXid) {
      at += id === ID.origin ? 3 : 5;
      continue;
    }
    const flags = body.readUInt8(at + 1);
    payloadBytes += body.readUInt16LE(at + 2);
    at += 4;
    if ((flags & HAS_IMAGE) !== 0) {
      const info = body.readUInt8(at + 4);
      payloadBytes += body.readUInt16LE(at);
      at += (info & IMAGE_HAS_HOLE) !== 0 && (info & IMAGE_COMPRESSED) !== 0 ? 7 : 5;
    }
    target ??= { file: fileAt(body, at), block: body.readUInt32LE(at + 12) };
    at += (flags & SAME_RELATION) === 0 ? 16 : 4;
  }
  return { target, data: body.subarray(body.length) };
}

const HEAP = { insert: 0x00, delete: 0x10, update: 0x20, hotUpdate: 0x40, multiInsert: 0x50 } as const;
const HEAP_OPERATION_MASK = 0x70;
/** Removes the row of an INSERT ... ON CONFLICT that lost a race. */
const DELETE_IS_SUPER = 0x08;

export type RowChange = readonly [kind: "inserts" | "updates" | "deletes", rows: number];

/** Returns null for a heap record that changes no row, such as a row lock (access/heapam_xlog.h). */
export function rowChange({ rmgr, info }: WalkedRecord, data: Buffer): RowChange | null {
  const operation = info & HEAP_OPERATION_MASK;
  if (rmgr === RMGR.heap2) return operation === HEAP.multiInsert ? ["inserts", data.readUInt16LE(2)] : null;
  if (operation === HEAP.insert) return ["inserts", 1];
  if (operation === HEAP.delete) return (data.readUInt8(7) & DELETE_IS_SUPER) === 0 ? ["deletes", 1] : ["inserts", -1];
  return operation === HEAP.update || operation === HEAP.hotUpdate ? ["updates", 1] : null;
}

const XACT_HAS_INFO = 0x80;
const XINFO = { database: 0x1, subtransactions: 0x2, droppedFiles: 0x4 } as const;

/** The arrays of a commit or abort record (access/xact.h). */
export function transactionParts(info: number, data: Buffer) {
  const flags = (info & XACT_HAS_INFO) === 0 ? 0 : data.readUInt32LE(8);
  let at = (flags & XINFO.database) === 0 ? 12 : 20;
  const array = <T>(flag: number, itemBytes: number, read: (offset: number) => T): T[] => {
    if ((flags & flag) === 0) return [];
    const items = Array.from({ length: data.readInt32LE(at) }, (_, i) => read(at + 4 + i * itemBytes));
    at += 4 + items.length * itemBytes;
    return items;
  };
  const subtransactions = array(XINFO.subtransactions, 4, (offset) => data.readUInt32LE(offset));
  return { subtransactions, dropped: array(XINFO.droppedFiles, 12, (offset) => fileAt(data, offset)) };
}

const SMGR_CREATE = 0x10;
const STANDBY_LOCK = 0x00;
const INFO_MASK = 0xf0;

/** Returns null unless the record creates the main fork of a relation (catalog/storage_xlog.h). */
export function createdFile({ info }: WalkedRecord, data: Buffer): RelationFile | null {
  return (info & INFO_MASK) === SMGR_CREATE && data.readUInt32LE(12) === 0 ? fileAt(data, 0) : null;
}

/** The ACCESS EXCLUSIVE locks that a record of the standby resource manager announces (storage/standbydefs.h). */
export function exclusiveLocks({ info }: WalkedRecord, data: Buffer) {
  const length = (info & INFO_MASK) === STANDBY_LOCK ? data.readInt32LE(0) : 0;
  return Array.from({ length }, (_, i) => {
    const at = 4 + i * 12;
    return { xid: data.readUInt32LE(at), database: data.readUInt32LE(at + 4), oid: data.readUInt32LE(at + 8) };
  });
}

/** If not null, this transaction ID and all later ones were assigned after the record. */
export function nextXidAt({ rmgr, info }: WalkedRecord, body: Buffer | null, major: number): number | null {
  if (body === null) return null;
  if (isRunningTransactions(rmgr, info)) return splitRecord(body).data.readUInt32LE(12);
  return isShutdownCheckpoint(rmgr, info)
    ? splitRecord(body).data.readUInt32LE(traitsOf(major).checkpointNextXid)
    : null;
}

/** The resource managers of the records that `nextXidAt` reads. */
export const hasNextXid = (rmgr: number): boolean => rmgr === 0 || rmgr === RMGR.standby;

/** Transaction IDs compare modulo 2^32. */
export const xidPrecedes = (a: number, b: number): boolean => ((a - b) | 0) < 0;
