/**
 * Handles a partial record, which begins at the end of the last complete record. It can be discarded, because no commit
 * in it was ever acknowledged.
 *
 * PostgreSQL requests the page with the rest of the record. If the partial record extends to the end of its segment,
 * that page is in the next segment, where no other timeline continues: design/postgres.md#trap-26
 */
import { constants } from "node:fs";
import { open, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Position, Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { exists, ifExists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readControlData } from "./control_data.js";
import { parseSegmentName, segmentName } from "./segment_name.js";
import { emptyPage, PAGE_BYTES, pageHeader, RECORD_HEADER_BYTES, recordBytesIn } from "./wal_records.js";

export interface WalEnd {
  readonly dataDir: string;
  /** The end of the last complete record. */
  readonly position: Position;
}

/** A partial record that extends to the end of its segment, so that its next page is in a later segment. */
interface PartialRecord {
  readonly timeline: Term;
  /** The page that PostgreSQL requests. */
  readonly missing: Lsn;
}

interface Wal {
  readonly directory: string;
  readonly segmentBytes: bigint;
}

/** The read size, which divides every possible segment size. */
const BLOCK_BYTES = 256 * 1024;
const PREVIOUS_RECORD_OFFSET = 8;
/** PostgreSQL removes files with this prefix when it starts. */
const TEMPORARY = "xlogtemp.quorate_page";

/** Whether there is a partial record that extends to the end of its segment. */
export async function hasPartialRecord(end: WalEnd): Promise<boolean> {
  return (await findPartialRecords(await walOf(end), end)).length > 0;
}

/**
 * Discards such a partial record. PostgreSQL must be stopped. If WAL follows it, the record may only appear partial
 * because of a damaged page. In that case nothing is changed, and a clone will replace the data.
 */
export async function truncatePartialRecord(end: WalEnd): Promise<void> {
  const wal = await walOf(end);
  const { lsn } = end.position;
  const first = lsn / wal.segmentBytes;
  for (const { timeline, missing } of await findPartialRecords(wal, end)) {
    if (await hasWalAfter(wal, timeline, missing)) continue;
    for (let number = (missing - 1n) / wal.segmentBytes; number > first; number--) {
      const name = segmentName({ timeline, number }, wal.segmentBytes);
      for (const file of [name, `archive_status/${name}.ready`, `archive_status/${name}.done`])
        await rm(join(wal.directory, file), { force: true });
    }
    await zeroPageFrom(pathOf(wal, timeline, first), Number(lsn % wal.segmentBytes));
  }
  await syncDirectory(wal.directory);
}

/**
 * Makes a running standby stop waiting for the rest of a partial record, on a timeline that ends at this position. The
 * awaited page is given a valid header without the continuation flag. PostgreSQL then returns to the start of the
 * record, where it finds the next timeline. The page is beyond the end of WAL, so it contains no records and is never
 * archived.
 */
export async function abortPartialRecord(end: WalEnd, user: OsUser): Promise<void> {
  const wal = await walOf(end);
  const { timeline, lsn } = end.position;
  const missing = await missingPage(wal, timeline, lsn);
  const first = await readBlock(wal, timeline, lsn - (lsn % wal.segmentBytes));
  if (missing === null || first === null) return;
  const offset = Number(missing % wal.segmentBytes);
  const page = emptyPage(first, { timeline, address: missing, beginsSegment: offset === 0 });
  const path = pathOf(wal, timeline, missing / wal.segmentBytes);
  // PostgreSQL panics on a segment that it cannot read, so create a new one under a temporary name.
  const target = (await exists(path)) ? path : join(wal.directory, TEMPORARY);
  const handle = await open(target, constants.O_WRONLY | constants.O_CREAT, 0o600);
  try {
    if (user.drop) await handle.chown(user.uid, user.gid);
    await handle.truncate(Number(wal.segmentBytes));
    await handle.write(page, 0, PAGE_BYTES, offset);
    if (target !== path) await handle.sync();
  } finally {
    await handle.close();
  }
  if (target !== path) await rename(target, path);
}

/** Checks the pages after the missing one, and the first page of each later segment. */
async function hasWalAfter(wal: Wal, timeline: Term, missing: Lsn): Promise<boolean> {
  const pageOf = createPageReader(wal, timeline);
  const isValidPage = async (address: Lsn) => headerAt(wal, address, await pageOf(address)) !== null;
  const block = missing - (missing % BigInt(BLOCK_BYTES)) + BigInt(BLOCK_BYTES);
  for (let address = missing + BigInt(PAGE_BYTES); address < block; address += BigInt(PAGE_BYTES))
    if (await isValidPage(address)) return true;
  for (const name of await readdir(wal.directory)) {
    const segment = parseSegmentName(name, wal.segmentBytes);
    if (segment === null || segment.timeline !== timeline) continue;
    const start = segment.number * wal.segmentBytes;
    if (start > missing && (await isValidPage(start))) return true;
  }
  return false;
}

function headerAt(wal: Wal, address: Lsn, page: Buffer | null) {
  const beginsSegment = address % wal.segmentBytes === 0n;
  return page === null ? null : pageHeader(page, 0, { magic: null, address, beginsSegment });
}

async function walOf({ dataDir }: WalEnd): Promise<Wal> {
  const { walSegmentBytes } = await readControlData(dataDir);
  return { directory: join(dataDir, "pg_wal"), segmentBytes: BigInt(walSegmentBytes) };
}

/** Searches the timeline of the last complete record, and those that may continue it. */
async function findPartialRecords(wal: Wal, { position }: WalEnd): Promise<PartialRecord[]> {
  const first = position.lsn / wal.segmentBytes;
  const parts: PartialRecord[] = [];
  for (const name of await readdir(wal.directory)) {
    const segment = parseSegmentName(name, wal.segmentBytes);
    if (segment === null || segment.number !== first || segment.timeline < position.timeline) continue;
    const missing = await missingPage(wal, segment.timeline, position.lsn);
    if (missing !== null && missing / wal.segmentBytes > first) parts.push({ timeline: segment.timeline, missing });
  }
  return parts;
}

/**
 * Returns the first missing page of the record at `lsn`, or null if no record starts there or it is complete. Like
 * PostgreSQL, it trusts the length in the record header and the remaining length in each page header.
 */
async function missingPage(wal: Wal, timeline: Term, lsn: Lsn): Promise<Lsn | null> {
  const pageOf = createPageReader(wal, timeline);
  let address = lsn - (lsn % BigInt(PAGE_BYTES));
  let remaining: number | null = null;
  for (;;) {
    const bytes = await pageOf(address);
    const header = headerAt(wal, address, bytes);
    if (bytes === null || header === null) return remaining === null ? null : address;
    if (remaining === null) {
      remaining = bytesAfterFirstPage(bytes, address === lsn ? header.headerBytes : Number(lsn - address), lsn);
    } else if (!header.continues || header.remainingBytes !== remaining) return null;
    else remaining -= PAGE_BYTES - header.headerBytes;
    if (remaining <= 0) return null;
    address += BigInt(PAGE_BYTES);
    // A record can be a gigabyte long, so skip whole segments. A segment is complete if the next one continues the
    // record.
    while (address % wal.segmentBytes === 0n) {
      const next = address + wal.segmentBytes;
      const after = headerAt(wal, next, await pageOf(next));
      if (after?.continues !== true || after.remainingBytes !== remaining - recordBytesIn(wal.segmentBytes)) break;
      [address, remaining] = [next, after.remainingBytes];
    }
  }
}

/**
 * Returns how many bytes of the record follow its first page. Not positive if it fits on that page or does not continue
 * this WAL.
 */
export function bytesAfterFirstPage(page: Buffer, at: number, lsn: Lsn): number {
  const length = page.readUInt32LE(at);
  const bytesOnPage = PAGE_BYTES - at;
  if (length < RECORD_HEADER_BYTES) return 0;
  // A recycled file may contain a stale record here, which its back link reveals.
  const follows = bytesOnPage < RECORD_HEADER_BYTES || page.readBigUInt64LE(at + PREVIOUS_RECORD_OFFSET) < lsn;
  return follows ? length - bytesOnPage : 0;
}

/**
 * Returns a page reader for a timeline. Any order works, but ascending order is fastest. It yields null for a missing
 * segment.
 */
function createPageReader(wal: Wal, timeline: Term): (address: Lsn) => Promise<Buffer | null> {
  let block: { readonly from: Lsn; readonly bytes: Buffer | null } | null = null;
  return async (address) => {
    const from = address - (address % BigInt(BLOCK_BYTES));
    if (block?.from !== from) block = { from, bytes: await readBlock(wal, timeline, from) };
    const at = Number(address - from);
    return block.bytes?.subarray(at, at + PAGE_BYTES) ?? null;
  };
}

async function readBlock(wal: Wal, timeline: Term, from: Lsn): Promise<Buffer | null> {
  const path = pathOf(wal, timeline, from / wal.segmentBytes);
  const handle = await ifExists(open(path, "r"));
  if (handle === null) return null;
  try {
    const bytes = Buffer.alloc(BLOCK_BYTES);
    await handle.read(bytes, 0, BLOCK_BYTES, Number(from % wal.segmentBytes));
    return bytes;
  } finally {
    await handle.close();
  }
}

/**
 * Erases the record header, so that PostgreSQL reads no further. No sync is needed: if the record reappears after a
 * power failure, it is found again the next time replication is stopped.
 */
async function zeroPageFrom(path: string, from: number): Promise<void> {
  const handle = await open(path, "r+");
  try {
    const length = PAGE_BYTES - (from % PAGE_BYTES);
    await handle.write(Buffer.alloc(length), 0, length, from);
  } finally {
    await handle.close();
  }
}

function pathOf({ directory, segmentBytes }: Wal, timeline: Term, number: bigint): string {
  return join(directory, segmentName({ timeline, number }, segmentBytes));
}
