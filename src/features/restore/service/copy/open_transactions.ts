/**
 * Tracks the effects that replay applies before their transaction commits: ACCESS EXCLUSIVE locks, and the removal of a
 * database or tablespace. design/backups.md#restored-copies
 */
import type { Lsn } from "../../../../core/wal/lsn.js";
import {
  exclusiveLocks,
  RMGR,
  splitRecord,
  transactionParts,
} from "../../../../postgres/data_directory/record_formats.js";
import { isPrepare, transactionEnd } from "../../../../postgres/data_directory/wal_scan.js";
import {
  isEndOfRecovery,
  isShutdownCheckpoint,
  type WalkedRecord,
} from "../../../../postgres/data_directory/wal_walk.js";

const HEAP = { mask: 0x70, delete: 0x10, inplace: 0x70 };
/** commands/dbcommands_xlog.h and commands/tablespace.h */
const DROPS = [
  { rmgr: 4, info: 0x20, statement: "DROP DATABASE" },
  { rmgr: 5, info: 0x10, statement: "DROP TABLESPACE" },
];

export interface Drop {
  readonly xid: number;
  readonly statement: string;
  /** The start of its first irreversible record. */
  readonly lsn: Lsn;
}

export class OpenTransactions {
  /** The start of the last record that a restore must include. */
  private lastCommit: Lsn = 0n;
  /** The first lock record of each transaction. */
  private readonly locks = new Map<number, Lsn>();
  private readonly drops = new Map<number, Drop>();
  /** The last in-place update of each row of pg_database, the only shared catalog that gets any. */
  private readonly updatedInPlace = new Map<string, Lsn>();
  /** The last record before which no lock was held. */
  unlockedBefore: Lsn | null = null;

  constructor(private readonly major: number) {}

  /** Selects the records whose body `add` needs. */
  readonly keeps = (rmgr: number, info: number): boolean => {
    if (rmgr !== RMGR.heap) return rmgr === RMGR.standby;
    const operation = info & HEAP.mask;
    return operation === HEAP.inplace || (operation === HEAP.delete && this.updatedInPlace.size > 0);
  };

  add(record: WalkedRecord, body: Buffer | null): void {
    const { rmgr, info, data, xid, start } = record;
    if (rmgr === RMGR.heap) return body === null ? undefined : this.addRowChange(record, body);
    const end = transactionEnd(record, this.major);
    if (end?.committed === true || isPrepare(record)) this.lastCommit = start;
    if (end !== null && data !== null) {
      this.drops.delete(end.xid);
      for (const ended of [end.xid, ...transactionParts(info, data).subtransactions]) this.locks.delete(ended);
    } else if (rmgr === RMGR.standby && data !== null) {
      for (const lock of exclusiveLocks(record, data)) {
        if (this.locks.size === 0) this.unlockedBefore = start;
        if (!this.locks.has(lock.xid)) this.locks.set(lock.xid, start);
      }
    } else if (isShutdownCheckpoint(rmgr, info) || isEndOfRecovery(rmgr, info)) {
      // A crash ends transactions without a record.
      this.locks.clear();
      this.drops.clear();
    }
    const statement = DROPS.find((drop) => drop.rmgr === rmgr && drop.info === (info & 0xf0))?.statement;
    if (statement !== undefined && xid !== 0 && !this.drops.has(xid))
      this.drops.set(xid, { xid, statement, lsn: start });
  }

  /** The first effect, not before `earliest`, that can be left out without leaving out a commit. */
  firstAvoidable(earliest: Lsn): Lsn | null {
    // The deletion that identifies an in-place update as a drop may be just after the target.
    const all = [
      ...this.locks.values(),
      ...this.updatedInPlace.values(),
      ...[...this.drops.values()].map((d) => d.lsn),
    ];
    return all.filter((lsn) => lsn > this.lastCommit && lsn >= earliest).sort((a, b) => Number(a - b))[0] ?? null;
  }

  /** A drop that `firstAvoidable` cannot leave out. */
  unavoidableDrop(earliest: Lsn): Drop | undefined {
    return [...this.drops.values()].find(({ lsn }) => lsn < this.lastCommit || lsn < earliest);
  }

  /** DROP DATABASE marks its row as invalid in place, possibly before it has a transaction ID, and then deletes it. */
  private addRowChange({ info, xid, start }: WalkedRecord, body: Buffer): void {
    const { target, data } = splitRecord(body);
    if (target?.file.database !== 0) return;
    const isDelete = (info & HEAP.mask) === HEAP.delete;
    const row = `${target.file.filenode}/${target.block}/${data.readUInt16LE(isDelete ? 4 : 0)}`;
    const lsn = this.updatedInPlace.get(row);
    if (!isDelete) this.updatedInPlace.set(row, start);
    else if (lsn !== undefined) this.drops.set(xid, { xid, statement: "DROP DATABASE", lsn });
  }
}
