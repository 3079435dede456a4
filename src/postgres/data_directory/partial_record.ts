/**
 * A record of which only a part is there. It begins where the last whole record ends, and counts for nothing: no commit
 * in it was ever acknowledged.
 *
 * Postgres asks for the page that holds the rest. If the part fills its segment, that page is in the next one, and no other
 * timeline goes on there: docs/development/postgres.md#trap-26
 */
import { constants } from "node:fs";
import { open, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Lsn } from "../../core/log/lsn.js";
import type { Position, Term } from "../../core/log/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/os_user.js";
import { readControlData } from "./control_data.js";
import { segmentName, segmentOf } from "./segment_name.js";
import { emptyPage, PAGE_BYTES, pageHeader, RECORD_HEADER_BYTES, recordBytesIn } from "./wal_records.js";

export interface LogEnd {
  readonly dataDir: string;
  /** Where the last whole record ends. */
  readonly position: Position;
}

/** A part of a record that fills its segment: the page with the rest is in the next one. */
interface LongPart {
  readonly timeline: Term;
  /** The page that Postgres asks for. */
  readonly missing: Lsn;
}

interface Wal {
  readonly directory: string;
  readonly segmentBytes: bigint;
}

/** Pages are read in blocks of this size, of which every segment has a whole number. */
const BLOCK_BYTES = 256 * 1024;
const PREVIOUS_RECORD_OFFSET = 8;
/** PostgreSQL removes files with this prefix when it starts. */
const TEMPORARY = "xlogtemp.quorate_page";

/** Whether the part of a record fills its segment. */
export async function hasPartialRecord(end: LogEnd): Promise<boolean> {
  return (await longParts(await walOf(end), end)).length > 0;
}

/**
 * Throws such a part away. Postgres must not run. If WAL lies behind it, a damaged page may only look like the end of a part:
 * then all stays, and a clone will take its place.
 */
export async function cutPartialRecord(end: LogEnd): Promise<void> {
  const wal = await walOf(end);
  const { lsn } = end.position;
  const first = lsn / wal.segmentBytes;
  for (const { timeline, missing } of await longParts(wal, end)) {
    if (await hasWalBehind(wal, timeline, missing)) continue;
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
 * Makes a running standby stop waiting for the rest of a partial record, on a timeline that ends at this position. The page
 * that it waits for gets a valid header without the flag for a continued record. PostgreSQL then returns to the start of the
 * record, where it finds the next timeline. The page lies beyond the end of the log, so it holds no WAL and is never archived.
 */
export async function abortPartialRecord(end: LogEnd, user: OsUser): Promise<void> {
  const wal = await walOf(end);
  const { timeline, lsn } = end.position;
  const missing = await missingPage(wal, timeline, lsn);
  const first = await readBlock(wal, timeline, lsn - (lsn % wal.segmentBytes));
  if (missing === null || first === null) return;
  const offset = Number(missing % wal.segmentBytes);
  const page = emptyPage(first, { timeline, address: missing, beginsSegment: offset === 0 });
  const path = pathOf(wal, timeline, missing / wal.segmentBytes);
  // PostgreSQL ends with a PANIC if it finds a file that it cannot read.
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

/** Looks at the pages after the missing one, and at the beginning of each later segment. */
async function hasWalBehind(wal: Wal, timeline: Term, missing: Lsn): Promise<boolean> {
  const pageOf = pagesOf(wal, timeline);
  const isThere = async (address: Lsn) => headerAt(wal, address, await pageOf(address)) !== null;
  const block = missing - (missing % BigInt(BLOCK_BYTES)) + BigInt(BLOCK_BYTES);
  for (let address = missing + BigInt(PAGE_BYTES); address < block; address += BigInt(PAGE_BYTES))
    if (await isThere(address)) return true;
  for (const name of await readdir(wal.directory)) {
    const segment = segmentOf(name, wal.segmentBytes);
    if (segment === null || segment.timeline !== timeline) continue;
    const start = segment.number * wal.segmentBytes;
    if (start > missing && (await isThere(start))) return true;
  }
  return false;
}

function headerAt(wal: Wal, address: Lsn, page: Buffer | null) {
  const beginsSegment = address % wal.segmentBytes === 0n;
  return page === null ? null : pageHeader(page, 0, { magic: null, address, beginsSegment });
}

async function walOf({ dataDir }: LogEnd): Promise<Wal> {
  const { walSegmentBytes } = await readControlData(dataDir);
  return { directory: join(dataDir, "pg_wal"), segmentBytes: BigInt(walSegmentBytes) };
}

/** Looks on the timeline of the last whole record, and on those that may continue it. */
async function longParts(wal: Wal, { position }: LogEnd): Promise<LongPart[]> {
  const first = position.lsn / wal.segmentBytes;
  const parts: LongPart[] = [];
  for (const name of await readdir(wal.directory)) {
    const segment = segmentOf(name, wal.segmentBytes);
    if (segment === null || segment.number !== first || segment.timeline < position.timeline) continue;
    const missing = await missingPage(wal, segment.timeline, position.lsn);
    if (missing !== null && missing / wal.segmentBytes > first) parts.push({ timeline: segment.timeline, missing });
  }
  return parts;
}

/**
 * The page with the rest of the record that begins at `lsn`; null: no record begins there, or it is whole. It believes what
 * Postgres does: the length at the head of the record, and what each page says of the rest.
 */
async function missingPage(wal: Wal, timeline: Term, lsn: Lsn): Promise<Lsn | null> {
  const pageOf = pagesOf(wal, timeline);
  let address = lsn - (lsn % BigInt(PAGE_BYTES));
  let left: number | null = null;
  for (;;) {
    const bytes = await pageOf(address);
    const header = headerAt(wal, address, bytes);
    if (bytes === null || header === null) return left === null ? null : address;
    if (left === null) {
      left = behindFirstPage(bytes, address === lsn ? header.headerBytes : Number(lsn - address), lsn);
    } else if (!header.continues || header.remainingBytes !== left) return null;
    else left -= PAGE_BYTES - header.headerBytes;
    if (left <= 0) return null;
    address += BigInt(PAGE_BYTES);
    // A record may have a gigabyte. A segment is complete if the next one continues the record.
    while (address % wal.segmentBytes === 0n) {
      const next = address + wal.segmentBytes;
      const after = headerAt(wal, next, await pageOf(next));
      if (after?.continues !== true || after.remainingBytes !== left - recordBytesIn(wal.segmentBytes)) break;
      [address, left] = [next, after.remainingBytes];
    }
  }
}

/** How many bytes of the record are behind its first page; 0: it has none there, or is no record that follows this log. */
function behindFirstPage(page: Buffer, at: number, lsn: Lsn): number {
  const length = page.readUInt32LE(at);
  const here = PAGE_BYTES - at;
  if (length < RECORD_HEADER_BYTES) return 0;
  // A recycled file may hold an old record here, which names another one as the one before.
  const follows = here < RECORD_HEADER_BYTES || page.readBigUInt64LE(at + PREVIOUS_RECORD_OFFSET) < lsn;
  return follows ? length - here : 0;
}

/** Reads the pages of a timeline, in any order; quick in ascending order. Null: there is no such file. */
function pagesOf(wal: Wal, timeline: Term): (address: Lsn) => Promise<Buffer | null> {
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
  const handle = await open(path, "r").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  });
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
 * Without the head of the record Postgres reads no further. Without a sync: if the part is there again after a power cut, the
 * next standstill finds it again.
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
