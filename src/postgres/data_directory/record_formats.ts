/** The parts of WAL records that show what a transaction changed. */

import { traitsOf } from "../versions.js";
import { isRunningTransactions, isShutdownCheckpoint, type WalkedRecord } from "./wal_walk.js";

/** access/rmgrlist.h */
export const RMGR = {
  xlog: 0,
  transaction: 1,
  smgr: 2,
  clog: 3,
  multixact: 6,
  standby: 8,
  heap2: 9,
  heap: 10,
  btree: 11,
  hash: 12,
  gin: 13,
  gist: 14,
  sequence: 15,
  spgist: 16,
  brin: 17,
  commitTs: 18,
  message: 21,
} as const;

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
const [FORK_MASK, HAS_IMAGE, WILL_INIT, SAME_RELATION] = [0x0f, 0x10, 0x40, 0x80];
const [IMAGE_HAS_HOLE, IMAGE_APPLY, IMAGE_COMPRESSED] = [0x01, 0x02, 0x1c];

export interface BlockReference {
  readonly file: RelationFile;
  readonly fork: number;
  readonly block: number;
  /** Replay builds the page without reading it. */
  readonly initializes: boolean;
  readonly hasData: boolean;
  /** The image that replay restores, which excludes those of `wal_consistency_checking`. */
  readonly image: { readonly payloadOffset: number; readonly compressed: boolean } | null;
}

export interface RecordParts {
  /** The first block reference. In a heap record it is the page of the new row version. */
  readonly target: BlockReference | null;
  readonly blocks: readonly BlockReference[];
  /** The offset in the body at which the images and data of the blocks begin. */
  readonly payloadAt: number;
  /** The record was written under a replication origin. */
  readonly hasOrigin: boolean;
  readonly data: Buffer;
}

/** Follows DecodeXLogRecord (access/xlogrecord.h). The main data is at the end of the body. */
export function splitRecord(body: Buffer): RecordParts {
  const blocks: BlockReference[] = [];
  let [payloadBytes, dataBytes, hasOrigin] = [0, 0, false];
  for (let at = 0; body.length - at > payloadBytes;) {
    const id = body.readUInt8(at);
    if (id === ID.dataShort || id === ID.dataLong) {
      dataBytes = id === ID.dataShort ? body.readUInt8(at + 1) : body.readUInt32LE(at + 1);
      break;
    }
    if (id === ID.origin || id === ID.topXid) {
      hasOrigin ||= id === ID.origin;
      at += id === ID.origin ? 3 : 5;
      continue;
    }
    const header = blockHeader(body, at, payloadBytes, blocks.at(-1));
    blocks.push(header.reference);
    payloadBytes += header.payloadBytes;
    at = header.end;
  }
  const dataAt = body.length - dataBytes;
  return {
    target: blocks[0] ?? null,
    blocks,
    payloadAt: dataAt - payloadBytes,
    hasOrigin,
    data: body.subarray(dataAt),
  };
}

function blockHeader(body: Buffer, start: number, payloadOffset: number, previous: BlockReference | undefined) {
  const flags = body.readUInt8(start + 1);
  let payloadBytes = body.readUInt16LE(start + 2);
  const hasData = payloadBytes > 0;
  let at = start + 4;
  let image: BlockReference["image"] = null;
  if ((flags & HAS_IMAGE) !== 0) {
    const info = body.readUInt8(at + 4);
    const compressed = (info & IMAGE_COMPRESSED) !== 0;
    if ((info & IMAGE_APPLY) !== 0) image = { payloadOffset, compressed };
    payloadBytes += body.readUInt16LE(at);
    at += (info & IMAGE_HAS_HOLE) !== 0 && compressed ? 7 : 5;
  }
  const file = (flags & SAME_RELATION) === 0 ? fileAt(body, at) : previous?.file;
  if (file === undefined) throw new Error("invalid WAL record: the first block reference names no relation");
  if ((flags & SAME_RELATION) === 0) at += 12;
  const initializes = (flags & WILL_INIT) !== 0;
  const reference = { file, fork: flags & FORK_MASK, block: body.readUInt32LE(at), initializes, hasData, image };
  return { reference, payloadBytes, end: at + 4 };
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
const XINFO = { database: 0x1, subtransactions: 0x2, droppedFiles: 0x4, origin: 0x20 } as const;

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
  const dropped = array(XINFO.droppedFiles, 12, (offset) => fileAt(data, offset));
  return { subtransactions, dropped, hasOrigin: (flags & XINFO.origin) !== 0 };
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
