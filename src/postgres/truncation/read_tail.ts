/** Reads the records after the branch point, and verifies that they are all the WAL that was ever flushed. */
import { formatLsn, type Lsn, maxLsn } from "../../core/wal/lsn.js";
import { bytesAfterFirstPage } from "../data_directory/partial_record.js";
import { WalFiles } from "../data_directory/wal_end.js";
import { firstRecordOffset, PAGE_BYTES, pageHeader } from "../data_directory/wal_records.js";
import { type WalkedRecord, WalWalk } from "../data_directory/wal_walk.js";
import type { CheckContext, TailObstacle } from "./obstacle.js";
import type { TailEffects } from "./tail_effects.js";

const TAIL_BYTES_MAX = 256n * 2n ** 20n;
const TOO_LARGE = { code: "tail_too_large", detail: "more than 256 MB of WAL follow the branch point" };
/** The event loop runs between two pieces. */
const PIECE_BYTES = 128 * 1024;
const PAGE = BigInt(PAGE_BYTES);
const PAGES_BEFORE = 4n;
/** How far after the last valid page to search for another. */
const GAP_BYTES_MAX = 2n ** 20n;

export async function readTail(context: CheckContext, effects: TailEffects): Promise<TailObstacle | null> {
  const { dataDir, branch, end, control } = context;
  if (end - branch.lsn > TAIL_BYTES_MAX) return TOO_LARGE;
  const files = await WalFiles.of(dataDir, branch);
  if (files?.history.timeline !== branch.timeline || control.checkpointTimeline > branch.timeline)
    return { code: "invalid_branch_point", detail: `timeline ${branch.timeline} is not the node's newest timeline` };
  return (await walkTail(context, files, effects)) ?? (await laterPageObstacle(context, files));
}

async function walkTail(context: CheckContext, files: WalFiles, effects: TailEffects): Promise<TailObstacle | null> {
  const { branch, end, signal } = context;
  const from = await recordBefore(files, branch.lsn);
  const noBoundary = { code: "invalid_branch_point", detail: `no WAL record ends at ${formatLsn(branch.lsn)}` };
  let reached = from;
  let obstacle: TailObstacle | null = null;
  const onRecord = (record: WalkedRecord, body: Buffer | null) => {
    if (record.end <= branch.lsn) effects.addEarlier(record);
    else if (reached < branch.lsn || walk.unverifiedBytes > 0) obstacle ??= noBoundary;
    else if (record.end > end) obstacle ??= walAfterEnd(record.start);
    else obstacle ??= effects.add(record, body ?? Buffer.alloc(0));
    reached = record.end;
  };
  const segmentBytes = Number(files.segmentBytes);
  const options = { from, segmentBytes, checked: true, chained: true, keeps: () => true };
  const walk = new WalWalk({ ...options, onEvent: () => undefined, onRecord });
  const piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
  for (let at = from; obstacle === null;) {
    signal.throwIfAborted();
    if (at - branch.lsn > TAIL_BYTES_MAX) return TOO_LARGE;
    const bytes = await files.read(at, piece);
    if (bytes.length === 0 || !walk.push(bytes)) break;
    at += BigInt(bytes.length);
  }
  if (obstacle !== null) return obstacle;
  if (reached === from || end < branch.lsn) return noBoundary;
  if (reached === end) return null;
  return { code: "invalid_wal", detail: `valid WAL ends at ${formatLsn(reached)} instead of ${formatLsn(end)}` };
}

/** Returns the start of a record shortly before `lsn`, or `lsn` itself after a long record or a WAL switch. */
async function recordBefore(files: WalFiles, lsn: Lsn): Promise<Lsn> {
  for (let address = maxLsn(0n, (lsn / PAGE - PAGES_BEFORE) * PAGE); address < lsn; address += PAGE) {
    const page = await files.header(address);
    const offset = page === null ? PAGE : BigInt(firstRecordOffset(page.header));
    if (offset < PAGE && address + offset < lsn) return address + offset;
  }
  return lsn;
}

/** Only the pages of one partial record may follow the end. Any other page suggests that damage hides flushed WAL. */
async function laterPageObstacle({ end, signal }: CheckContext, files: WalFiles): Promise<TailObstacle | null> {
  const { segmentBytes } = files;
  const piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
  let address = end - (end % PAGE);
  let last = address;
  let remaining = 0;
  for (let bytes: Buffer = Buffer.alloc(0); address <= last + GAP_BYTES_MAX; address += PAGE) {
    signal.throwIfAborted();
    bytes = bytes.length > PAGE_BYTES ? bytes.subarray(PAGE_BYTES) : await files.read(address, piece);
    if (bytes.length === 0) break;
    const page = pageHeader(bytes, 0, { magic: null, address, beginsSegment: address % segmentBytes === 0n });
    if (page === null) continue;
    if (address <= end) remaining = bytesAfterFirstPage(bytes, Math.max(page.headerBytes, Number(end - address)), end);
    else if (address === last + PAGE && page.continues && page.remainingBytes === remaining)
      remaining -= PAGE_BYTES - page.headerBytes;
    else return walAfterEnd(address);
    last = address;
  }
  const later = (await files.lastSegmentFrom(last / segmentBytes + 1n)) * segmentBytes;
  return (await files.header(later)) === null ? null : walAfterEnd(later);
}

function walAfterEnd(lsn: Lsn): TailObstacle {
  return { code: "wal_after_end", detail: `pg_wal contains WAL at ${formatLsn(lsn)}, after the last valid record` };
}
