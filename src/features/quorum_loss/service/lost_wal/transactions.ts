/** Groups WAL records into committed transactions. Memory depends on the open transactions, not on their rows. */
import type { Lsn } from "../../../../core/wal/lsn.js";
import {
  createdFile,
  exclusiveLocks,
  hasNextXid,
  nextXidAt,
  type RelationFile,
  RMGR,
  rowChange,
  splitRecord,
  transactionParts,
  xidPrecedes,
} from "../../../../postgres/data_directory/record_formats.js";
import { type TransactionEnd, transactionEnd } from "../../../../postgres/data_directory/wal_scan.js";
import type { WalkedRecord } from "../../../../postgres/data_directory/wal_walk.js";
import type { RecordReader } from "./local_wal.js";

/** The first and the last block. */
export type BlockRange = [number, number];

export interface FileChanges {
  readonly file: RelationFile;
  inserts: number;
  updates: number;
  deletes: number;
  /** Cover all blocks with new row versions, and possibly others. */
  blocks: BlockRange[];
}

/** What one transaction ID did. Each subtransaction has its own. */
interface Work {
  readonly changes: Map<string, FileChanges>;
  /** `locks` is the number of locks that had been taken before. */
  readonly created: { readonly file: RelationFile; readonly locks: number }[];
  readonly locks: { readonly database: number; readonly oid: number }[];
}

export interface CommittedTransaction extends TransactionEnd {
  /** Includes its committed subtransactions. */
  readonly xids: readonly number[];
  readonly work: readonly Work[];
  readonly dropped: readonly RelationFile[];
  /** It may have begun before the first record that was read. */
  readonly isPartial: boolean;
}

const RANGES_MAX = 256;
const DECODED: ReadonlySet<number> = new Set([RMGR.smgr, RMGR.standby, RMGR.heap2, RMGR.heap]);

/** Sorts and joins ranges. Too many of them become one that covers all. */
export function joinRanges(ranges: readonly BlockRange[], limit = RANGES_MAX): BlockRange[] {
  const joined: BlockRange[] = [];
  for (const [first, last] of [...ranges].sort((a, b) => a[0] - b[0])) {
    const previous = joined.at(-1);
    if (previous !== undefined && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
    else joined.push([first, last]);
  }
  return joined.length > limit ? [[joined[0]?.[0] ?? 0, joined.at(-1)?.[1] ?? 0]] : joined;
}

export class TransactionTracker implements RecordReader {
  private readonly open = new Map<number, Work>();
  /** All records of this and later transactions have been read. */
  private wholeFromXid: number | null = null;

  /** @param after only transactions whose commit record ends after this LSN are reported. */
  constructor(
    private readonly major: number,
    private readonly after: Lsn,
    private readonly onCommit: (transaction: CommittedTransaction) => void,
  ) {}

  readonly keeps = (rmgr: number): boolean => DECODED.has(rmgr) || hasNextXid(rmgr);

  readonly onRecord = (record: WalkedRecord, body: Buffer | null): void => {
    this.wholeFromXid ??= nextXidAt(record, body, this.major);
    const end = transactionEnd(record, this.major);
    if (end !== null) this.finish(record, end);
    else if (body !== null && record.xid !== 0 && DECODED.has(record.rmgr)) this.track(record, body);
  };

  private track(record: WalkedRecord, body: Buffer): void {
    const { target, data } = splitRecord(body);
    if (record.rmgr === RMGR.standby) {
      for (const { xid, database, oid } of exclusiveLocks(record, data)) this.workOf(xid).locks.push({ database, oid });
    } else if (record.rmgr === RMGR.smgr) {
      const [file, { created, locks }] = [createdFile(record, data), this.workOf(record.xid)];
      if (file !== null) created.push({ file, locks: locks.length });
    } else if (target !== null) {
      const change = rowChange(record, data);
      if (change === null) return;
      const [kind, rows] = change;
      const changes = this.changesOf(record.xid, target.file);
      changes[kind] += rows;
      if (kind === "deletes" || changes.blocks.at(-1)?.[1] === target.block) return;
      changes.blocks.push([target.block, target.block]);
      if (changes.blocks.length > 2 * RANGES_MAX) changes.blocks = joinRanges(changes.blocks);
    }
  }

  private finish({ info, data, end }: WalkedRecord, transaction: TransactionEnd): void {
    if (data === null) return;
    const { subtransactions, dropped } = transactionParts(info, data);
    const xids = [transaction.xid, ...subtransactions];
    const work = xids.flatMap((xid) => this.open.get(xid) ?? []);
    for (const xid of xids) this.open.delete(xid);
    if (!transaction.committed || end <= this.after) return;
    const isPartial = this.wholeFromXid === null || xidPrecedes(transaction.xid, this.wholeFromXid);
    this.onCommit({ ...transaction, xids, work, dropped, isPartial });
  }

  private workOf(xid: number): Work {
    const work: Work = this.open.get(xid) ?? { changes: new Map(), created: [], locks: [] };
    this.open.set(xid, work);
    return work;
  }

  private changesOf(xid: number, file: RelationFile): FileChanges {
    const [{ changes }, key] = [this.workOf(xid), `${file.database}/${file.filenode}`];
    const found = changes.get(key) ?? { file, inserts: 0, updates: 0, deletes: 0, blocks: [] };
    changes.set(key, found);
    return found;
  }
}
