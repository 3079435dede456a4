import type { Lsn } from "../../core/log/lsn.js";
import { crc32c } from "./crc32c.js";

/*
 * The part of the WAL format (access/xlogrecord.h, access/xlog_internal.h) that it takes to read and check records.
 * Page: magic u16, info u16, timeline u32, address u64, bytes left of a record from the page before u32, padding;
 *   the first page of a segment goes on with system identifier u64, segment size u32, page size u32.
 * Record: length u32, xid u32, address of the record before u64, info u8, resource manager u8, padding, CRC u32.
 */
export const PAGE_BYTES = 8192;
const PAGE_HEADER_BYTES = 24;
const PAGE_HEADER_LONG_BYTES = 40;
const PAGE_INFO_CONTINUES = 0x0001;
const PAGE_INFO_LONG = 0x0002;
export const RECORD_HEADER_BYTES = 24;
const RECORD_CRC_OFFSET = 20;
const RMGR_XLOG = 0;
const INFO_SWITCH = 0x40;
const INFO_MASK = 0xf0;

/** WAL from the start of a segment on. */
export interface WalSlice {
  readonly bytes: Buffer;
  /** Where the slice begins: the first byte of a segment. */
  readonly start: Lsn;
  readonly segmentBytes: number;
}

interface PageExpected {
  /** Null: that of any version. */
  readonly magic: number | null;
  readonly address: Lsn;
  readonly beginsSegment: boolean;
}

interface Page {
  readonly headerBytes: number;
  readonly continues: boolean;
  readonly remainingBytes: number;
}

interface WalRecord {
  /** Offset of its header, after the page header if it is the first record of a page. */
  readonly at: number;
  readonly previous: Lsn;
  /** Offset of the record after it (before a page header). */
  readonly end: number;
}

/**
 * Whether the slice holds unbroken records up to `lsn`, and one more that begins there. It checks all earlier records
 * of the segment too: after an interrupted receiver, or in a recycled file, a valid record may follow a hole.
 */
export function holdsRecordAt(slice: WalSlice, lsn: Lsn): boolean {
  const target = Number(lsn - slice.start);
  let offset = target === 0 ? 0 : firstRecord(slice);
  let last: WalRecord | null = null;
  while (offset !== null && offset < target) {
    const record: WalRecord | null = readRecord(slice, offset);
    if (record === null || !follows(slice, record, last)) return false;
    last = record;
    offset = record.end;
  }
  if (offset !== target) return false;
  const record = readRecord(slice, target);
  return record !== null && follows(slice, record, last);
}

/** Where the record that begins at `lsn` ends; null: there is no whole one. */
export function endOfRecordAt(slice: WalSlice, lsn: Lsn): Lsn | null {
  const record = readRecord(slice, Number(lsn - slice.start));
  return record === null ? null : slice.start + BigInt(record.end);
}

/** A record names the address of the previous one. For the slice's first record any lower address will do. */
function follows(slice: WalSlice, record: WalRecord, last: WalRecord | null): boolean {
  return last === null
    ? record.previous < slice.start + BigInt(record.at)
    : record.previous === slice.start + BigInt(last.at);
}

/** Null: another page stands there, or none. A recycled file still holds pages of its former segment. */
export function pageHeader(bytes: Buffer, offset: number, expected: PageExpected): Page | null {
  if (offset + PAGE_HEADER_LONG_BYTES > bytes.length) return null;
  const magic = bytes.readUInt16LE(offset);
  if (magic === 0 || (expected.magic !== null && magic !== expected.magic)) return null;
  if (bytes.readBigUInt64LE(offset + 8) !== expected.address) return null;
  const info = bytes.readUInt16LE(offset + 2);
  const long = (info & PAGE_INFO_LONG) !== 0;
  if (long !== expected.beginsSegment) return null;
  return {
    headerBytes: long ? PAGE_HEADER_LONG_BYTES : PAGE_HEADER_BYTES,
    continues: (info & PAGE_INFO_CONTINUES) !== 0,
    remainingBytes: bytes.readUInt32LE(offset + 16),
  };
}

/** A valid page that continues no record and starts none. @param segmentStart the start of any segment of the same log. */
export function emptyPage(
  segmentStart: Buffer,
  at: Omit<PageExpected, "magic"> & { readonly timeline: bigint },
): Buffer {
  const page = Buffer.alloc(PAGE_BYTES);
  segmentStart.copy(page, 0, 0, at.beginsSegment ? PAGE_HEADER_LONG_BYTES : PAGE_HEADER_BYTES);
  page.writeUInt16LE(at.beginsSegment ? PAGE_INFO_LONG : 0, 2);
  page.writeUInt32LE(Number(at.timeline), 4);
  page.writeBigUInt64LE(at.address, 8);
  page.writeUInt32LE(0, 16);
  return page;
}

/** The bytes of a segment without its page headers. */
export function recordBytesIn(segmentBytes: bigint): number {
  const pages = Number(segmentBytes) / PAGE_BYTES;
  return pages * (PAGE_BYTES - PAGE_HEADER_BYTES) - (PAGE_HEADER_LONG_BYTES - PAGE_HEADER_BYTES);
}

function readPage({ bytes, start, segmentBytes }: WalSlice, offset: number): Page | null {
  if (bytes.length < 2) return null;
  const beginsSegment = offset % segmentBytes === 0;
  return pageHeader(bytes, offset, { magic: bytes.readUInt16LE(0), address: start + BigInt(offset), beginsSegment });
}

/** Offset of the first record that begins in the slice; null if there is none. */
function firstRecord(slice: WalSlice): number | null {
  for (let pageAt = 0; pageAt < slice.bytes.length; pageAt += PAGE_BYTES) {
    const page = readPage(slice, pageAt);
    if (page === null) return null;
    const offset = firstRecordOffset(page);
    if (offset <= PAGE_BYTES) return pageAt + offset;
  }
  return null;
}

/** Counted from the start of the page. It lies beyond the page if a record of an earlier page fills this one. */
export function firstRecordOffset({ headerBytes, continues, remainingBytes }: Page): number {
  return headerBytes + (continues ? align(remainingBytes) : 0);
}

/** The record at the offset, or after the page header there; null: it is incomplete, or its CRC is wrong. */
function readRecord(slice: WalSlice, offset: number): WalRecord | null {
  let pageAt = offset - (offset % PAGE_BYTES);
  const first = readPage(slice, pageAt);
  if (first === null) return null;
  const at = offset === pageAt ? pageAt + first.headerBytes : offset;
  if (at + 4 > slice.bytes.length) return null;
  const length = slice.bytes.readUInt32LE(at);
  if (length < RECORD_HEADER_BYTES || at + length > slice.bytes.length) return null;
  const parts: Buffer[] = [];
  let from = at;
  let missing = length;
  for (;;) {
    const taken = Math.min(missing, pageAt + PAGE_BYTES - from);
    parts.push(slice.bytes.subarray(from, from + taken));
    missing -= taken;
    from += taken;
    if (missing === 0) break;
    pageAt += PAGE_BYTES;
    const page = readPage(slice, pageAt);
    if (page === null || !page.continues || page.remainingBytes !== missing) return null;
    from = pageAt + page.headerBytes;
  }
  const record = parts.length === 1 && parts[0] !== undefined ? parts[0] : Buffer.concat(parts);
  if (record.length !== length || !checksumHolds(record)) return null;
  return { at, previous: record.readBigUInt64LE(8), end: endOf(slice, record, from) };
}

function checksumHolds(record: Buffer): boolean {
  const data = crc32c(record.subarray(RECORD_HEADER_BYTES));
  return crc32c(record.subarray(0, RECORD_CRC_OFFSET), data) === record.readUInt32LE(RECORD_CRC_OFFSET);
}

/** The offset after a record. A segment switch fills the rest of its segment. */
function endOf(slice: WalSlice, record: Buffer, from: number): number {
  const isSwitch = record.readUInt8(17) === RMGR_XLOG && (record.readUInt8(16) & INFO_MASK) === INFO_SWITCH;
  return isSwitch ? Math.ceil(from / slice.segmentBytes) * slice.segmentBytes : align(from);
}

function align(bytes: number): number {
  return Math.ceil(bytes / 8) * 8;
}
