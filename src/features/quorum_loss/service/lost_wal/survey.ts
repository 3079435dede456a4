/** The first pass over discarded WAL: which segments and which relations the report needs. */
import type { Lsn } from "../../../../core/wal/lsn.js";
import { hasNextXid, nextXidAt, xidPrecedes } from "../../../../postgres/data_directory/record_formats.js";
import type { WalkedRecord } from "../../../../postgres/data_directory/wal_walk.js";
import type { WantedRelations } from "./catalog.js";
import { hasSegment, type LocalWal, readRecords, segmentOf, startOf } from "./local_wal.js";
import { type CommittedTransaction, TransactionTracker } from "./transactions.js";

export interface Survey {
  /** The first segment to read. It is after the branch point if WAL has been recycled. */
  readonly first: bigint;
  readonly wanted: readonly WantedRelations[];
  /** Files created after the branch point, as `database/filenode`. The cluster may use their numbers for others. */
  readonly created: ReadonlySet<string>;
}

/** @param onProgress receives the LSN that is being read, and throws to cancel. */
export async function surveyWal(wal: LocalWal, branch: Lsn, onProgress: (lsn: Lsn) => void): Promise<Survey> {
  let first = segmentOf(wal, wal.end.lsn - 1n);
  while (first > segmentOf(wal, branch) && (await hasSegment(wal, first - 1n))) first--;
  const wanted = new Map<number, Set<number>>();
  const want = (database: number, number: number) =>
    wanted.set(database, (wanted.get(database) ?? new Set<number>()).add(number));
  const created = new Set<string>();
  let oldestPartial = null as number | null;
  const onCommit = ({ xid, isPartial, work }: CommittedTransaction) => {
    if (isPartial && (oldestPartial === null || xidPrecedes(xid, oldestPartial))) oldestPartial = xid;
    for (const each of work) {
      for (const { file } of [...each.changes.values(), ...each.created]) want(file.database, file.filenode);
      for (const { file } of each.created) created.add(`${file.database}/${file.filenode}`);
      for (const { database, oid } of each.locks) want(database, oid);
    }
  };
  const read = (from: bigint) => {
    const { keeps, onRecord } = new TransactionTracker(wal.major, branch, onCommit);
    return readRecords(wal, from, wal.end.lsn, { keeps, onRecord, afterPiece: onProgress });
  };
  await read(first);
  const earlier = oldestPartial === null ? first : await segmentBefore(wal, first, oldestPartial, onProgress);
  if (earlier < first) await read(earlier);
  const relations = [...wanted].map(([database, numbers]) => ({ database, numbers: [...numbers] }));
  return { first: earlier, wanted: relations, created };
}

/**
 * A transaction that committed after the branch point is lost with all its changes, also the earlier ones. Returns a
 * segment that begins before `xid` was assigned, or else the oldest one.
 */
async function segmentBefore(wal: LocalWal, from: bigint, xid: number, afterPiece: (lsn: Lsn) => void) {
  let isFound = false;
  const onRecord = (record: WalkedRecord, body: Buffer | null) => {
    const next = nextXidAt(record, body, wal.major);
    isFound ||= next !== null && !xidPrecedes(xid, next);
  };
  let segment = from;
  while (!isFound && (await hasSegment(wal, segment - 1n))) {
    segment--;
    await readRecords(wal, segment, startOf(wal, segment + 1n), { keeps: hasNextXid, onRecord, afterPiece });
  }
  return segment;
}
