/** Reads the rulesets as of the end of a data directory's WAL, without SQL: design/replication.md#rulesets-without-sql */

import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { RMGR, splitRecord } from "../data_directory/record_formats.js";
import type { WalFiles } from "../data_directory/wal_end.js";
import { PAGE_BYTES } from "../data_directory/wal_records.js";
import { transactionEnd } from "../data_directory/wal_scan.js";
import {
  PAGE_HEADER_BYTES,
  PAGE_HEADER_LONG_BYTES,
  type WalEvent,
  type WalkedRecord,
} from "../data_directory/wal_walk.js";
import { applyWalRecord, messageText, NO_RULESETS, parseStoredRulesets } from "./ruleset_tracker.js";
import { TABLE_PREFIX } from "./wal_message.js";

const SEARCH_BYTES = 2 ** 22;
/** The transaction of a message is rarely spread over more WAL. */
const WINDOW_BYTES = 2n ** 18n;
const SEARCH_LIMIT_BYTES = 2n ** 27n;

/** Returns null unless the WAL proves them: it has a ruleset message, and the table has not changed since. */
export async function readRulesetsInWal(
  files: WalFiles,
  end: Lsn,
  major: number,
): Promise<readonly RulesetRecord[] | null> {
  return (await findRulesetMessage(files, end, major))?.rulesets ?? null;
}

/**
 * Verifies only the records around the last message if it can, and so may overlook damaged WAL. That suffices for an
 * unreplayed vote, whose rulesets decide nothing.
 */
export async function findRulesetMessageQuickly(files: WalFiles, end: Lsn, major: number) {
  const hint = await lastPrefix(files, end);
  const from = hint === null ? null : await files.firstRecordIn(hint - WINDOW_BYTES, hint);
  const until = (hint ?? end) + WINDOW_BYTES;
  const { stored, table } = (from === null ? null : await walkMessages(files, from, end, until)) ?? {};
  if (stored === undefined || table == null || (await mentions(files, table, BigInt(stored.at), end)))
    return findRulesetMessage(files, end, major);
  return { rulesets: parseStoredRulesets(stored), at: BigInt(stored.at), table };
}

/** Like `readRulesetsInWal`. `at` is the end of the message's commit record. */
async function findRulesetMessage(
  files: WalFiles,
  end: Lsn,
  major: number,
): Promise<{ readonly rulesets: readonly RulesetRecord[]; readonly at: Lsn; readonly table: string } | null> {
  const last = (end - 1n) / files.segmentBytes;
  const hint = (await lastPrefix(files, end)) ?? end - 1n;
  for (let count = last - hint / files.segmentBytes + 1n; ; count *= 4n) {
    const first = await files.firstOfLast(count, last);
    const message = await lastMessage(files, first, end);
    if (message === null) return null;
    const { stored, table } = message;
    if (stored.text !== "") {
      const isCurrent = table !== null && !(await mayHaveChanged(files, table, BigInt(stored.at), end, major));
      return isCurrent ? { rulesets: parseStoredRulesets(stored), at: BigInt(stored.at), table } : null;
    }
    if (last - first + 1n < count) return null;
  }
}

/**
 * Guesses the LSN of the last message, by a text search, which is far cheaper than verifying records. A wrong guess only
 * costs time.
 */
async function lastPrefix(files: WalFiles, end: Lsn): Promise<Lsn | null> {
  const part = Buffer.allocUnsafeSlow(Math.min(SEARCH_BYTES, Number(files.segmentBytes)));
  const step = BigInt(part.length);
  for (let at = end - (end % step); at >= 0n && end - at <= SEARCH_LIMIT_BYTES; at -= step) {
    const index = (await files.read(at, part)).subarray(0, Number(end - at)).lastIndexOf(TABLE_PREFIX);
    if (index >= 0) return at + BigInt(index);
  }
  return null;
}

/** Returns null if the WAL from this segment to `end` is damaged. */
async function lastMessage(files: WalFiles, first: bigint, end: Lsn) {
  const { reached, ...found } = await walkMessages(files, first * files.segmentBytes, end);
  // No record is complete if the range begins within a very large one.
  return reached === null ? { stored: NO_RULESETS, table: null } : reached < end ? null : found;
}

async function walkMessages(files: WalFiles, from: Lsn, end: Lsn, until?: Lsn) {
  const found = { stored: NO_RULESETS, table: null as string | null };
  const tables = new Map<number, string>();
  const onEvent = (event: WalEvent) => {
    const before = found.stored;
    const isOurs = event.kind === "message" && before.begun.some(({ xid }) => xid === event.xid);
    const table = isOurs ? messageText(event.body, TABLE_PREFIX) : null;
    if (table !== null) tables.set(event.xid, table);
    if (event.end <= end) found.stored = applyWalRecord(before, event);
    if (found.stored.at !== before.at) found.table = tables.get(event.xid) ?? null;
  };
  const reached = await files.walk(from, (end - 1n) / files.segmentBytes, { onEvent }, until);
  return { ...found, reached };
}

/**
 * Whether this range commits a write to the table. A sidecar before 0.3.0 writes records without a message, and so would
 * a user.
 */
export async function mayHaveChanged(
  files: WalFiles,
  table: string,
  from: Lsn,
  end: Lsn,
  major: number,
): Promise<boolean> {
  if (!(await mentions(files, table, from, end))) return false;
  const writers = new Set<number>();
  let hasChanged = false;
  const onRecord = (record: WalkedRecord, body: Buffer | null) => {
    const file = record.rmgr === RMGR.heap && body !== null ? splitRecord(body).target?.file : undefined;
    if (file !== undefined && `${file.database}/${file.filenode}` === table) writers.add(record.xid);
    const ended = writers.size === 0 ? null : transactionEnd(record, major);
    if (ended?.committed === true && writers.has(ended.xid)) hasChanged = true;
  };
  // The caller has verified the checksums.
  const options = { onRecord, keeps: (rmgr: number) => rmgr === RMGR.heap, checked: false };
  await files.walk(from, (end - 1n) / files.segmentBytes, options);
  return hasChanged;
}

/** False proves that no record in this range names the table's file. A byte search is far cheaper than parsing. */
export async function mentions(files: Pick<WalFiles, "read" | "segmentBytes">, table: string, from: Lsn, end: Lsn) {
  const locator = Buffer.alloc(8);
  for (const [index, oid] of table.split("/", 2).entries()) locator.writeUInt32LE(Number(oid), 4 * index);
  const [part, records] = [Buffer.allocUnsafeSlow(SEARCH_BYTES), Buffer.allocUnsafeSlow(SEARCH_BYTES)];
  let skipped = Number(from % BigInt(PAGE_BYTES));
  for (let at = from - BigInt(skipped), length = 0; at < end;) {
    const bytes = await files.read(at, part);
    if (bytes.length === 0) return true;
    // A page header, or the end of a read, can divide the locator.
    length = records.copy(records, 0, Math.max(0, length - locator.length), length);
    for (let page = 0; page < bytes.length && at < end; page += PAGE_BYTES, at += BigInt(PAGE_BYTES), skipped = 0) {
      const header = at % files.segmentBytes === 0n ? PAGE_HEADER_LONG_BYTES : PAGE_HEADER_BYTES;
      length += bytes.copy(records, length, page + Math.max(header, skipped), page + PAGE_BYTES);
    }
    if (records.subarray(0, length).includes(locator)) return true;
  }
  return false;
}
