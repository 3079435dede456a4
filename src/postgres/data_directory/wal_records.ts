import type { Lsn } from "../../core/wal/lsn.js";
import { crc32c } from "./crc32c.js";

/**
 * The subset of the WAL format (access/xlogrecord.h, access/xlog_internal.h) that is needed to read and verify records.
 *
 * Page header: magic u16, info u16, timeline u32, address u64, remaining length of a continued record u32, padding. The
 * first page of a segment adds system identifier u64, segment size u32, page size u32.
 *
 * Record header: length u32, xid u32, LSN of the previous record u64, info u8, resource manager u8, padding, CRC u32.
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
/** The OIDs that one NEXTOID record reserves (VAR_OID_PREFETCH). */
export const OIDS_PER_RECORD = 8192;

/** A range of WAL that begins at a segment boundary. */
export interface WalSlice {
  readonly bytes: Buffer;
  /** The LSN of the first byte. */
  readonly start: Lsn;
  readonly segmentBytes: number;
}

interface ExpectedPage {
  /** Null accepts the magic number of any version. */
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
  /** The offset of the record header. For the first record on a page, this is after the page header. */
  readonly at: number;
  readonly previous: Lsn;
  /** The offset of the next record, before any page header. */
  readonly end: number;
}

/**
 * Whether the slice contains contiguous valid records up to `lsn`, and one that starts there. All earlier records of
 * the segment are verified, because a valid record may follow a hole after an interrupted walreceiver or in a recycled
 * file.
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

/** Returns the end of the record that starts at `lsn`, or null if there is no complete record. */
export function endOfRecordAt(slice: WalSlice, lsn: Lsn): Lsn | null {
  const record = readRecord(slice, Number(lsn - slice.start));
  return record === null ? null : slice.start + BigInt(record.end);
}

/** Checks the record's back link. For the first record of the slice, any lower LSN is accepted. */
function follows(slice: WalSlice, record: WalRecord, last: WalRecord | null): boolean {
  return last === null
    ? record.previous < slice.start + BigInt(record.at)
    : record.previous === slice.start + BigInt(last.at);
}

/**
 * Returns null if the expected page is not at this offset. A recycled file still contains the pages of its former
 * segment.
 */
export function pageHeader(bytes: Buffer, offset: number, expected: ExpectedPage): Page | null {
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

/**
 * Builds a valid page that neither continues nor starts a record.
 * @param segmentStart the first bytes of any segment of the same cluster.
 */
export function emptyPage(
  segmentStart: Buffer,
  at: Omit<ExpectedPage, "magic"> & { readonly timeline: bigint },
): Buffer {
  const page = Buffer.alloc(PAGE_BYTES);
  segmentStart.copy(page, 0, 0, at.beginsSegment ? PAGE_HEADER_LONG_BYTES : PAGE_HEADER_BYTES);
  page.writeUInt16LE(at.beginsSegment ? PAGE_INFO_LONG : 0, 2);
  page.writeUInt32LE(Number(at.timeline), 4);
  page.writeBigUInt64LE(at.address, 8);
  page.writeUInt32LE(0, 16);
  return page;
}

/** The size of a segment, excluding its page headers. */
export function recordBytesIn(segmentBytes: bigint): number {
  const pages = Number(segmentBytes) / PAGE_BYTES;
  return pages * (PAGE_BYTES - PAGE_HEADER_BYTES) - (PAGE_HEADER_LONG_BYTES - PAGE_HEADER_BYTES);
}

function readPage({ bytes, start, segmentBytes }: WalSlice, offset: number): Page | null {
  if (bytes.length < 2) return null;
  const beginsSegment = offset % segmentBytes === 0;
  return pageHeader(bytes, offset, { magic: bytes.readUInt16LE(0), address: start + BigInt(offset), beginsSegment });
}

/** Returns the offset of the first record that starts in the slice, or null if there is none. */
function firstRecord(slice: WalSlice): number | null {
  for (let pageAt = 0; pageAt < slice.bytes.length; pageAt += PAGE_BYTES) {
    const page = readPage(slice, pageAt);
    if (page === null) return null;
    const offset = firstRecordOffset(page);
    if (offset <= PAGE_BYTES) return pageAt + offset;
  }
  return null;
}

/** Relative to the start of the page. The result is beyond the page if a continued record fills it. */
export function firstRecordOffset({ headerBytes, continues, remainingBytes }: Page): number {
  return headerBytes + (continues ? align(remainingBytes) : 0);
}

/**
 * Reads the record at this offset, skipping a page header. Returns null if the record is incomplete or its CRC is
 * wrong.
 */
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
  if (record.length !== length || !isChecksumValid(record)) return null;
  return { at, previous: record.readBigUInt64LE(8), end: endOf(slice, record, from) };
}

function isChecksumValid(record: Buffer): boolean {
  const data = crc32c(record.subarray(RECORD_HEADER_BYTES));
  return crc32c(record.subarray(0, RECORD_CRC_OFFSET), data) === record.readUInt32LE(RECORD_CRC_OFFSET);
}

/** Returns the offset after a record. A segment switch record extends to the end of its segment. */
function endOf(slice: WalSlice, record: Buffer, from: number): number {
  const isSwitch = record.readUInt8(17) === RMGR_XLOG && (record.readUInt8(16) & INFO_MASK) === INFO_SWITCH;
  return isSwitch ? Math.ceil(from / slice.segmentBytes) * slice.segmentBytes : align(from);
}

function align(bytes: number): number {
  return Math.ceil(bytes / 8) * 8;
}
