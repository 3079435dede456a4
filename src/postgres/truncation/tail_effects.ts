/** Collects what the records of a tail may have written outside the WAL. Performs no I/O. */
import { formatLsn } from "../../core/wal/lsn.js";
import {
  type BlockReference,
  type RecordParts,
  RMGR,
  splitRecord,
  transactionParts,
  xidPrecedes,
} from "../data_directory/record_formats.js";
import { transactionEnd } from "../data_directory/wal_scan.js";
import type { WalkedRecord } from "../data_directory/wal_walk.js";
import { traitsOf } from "../versions.js";
import type { CheckContext, TailObstacle } from "./obstacle.js";
import { MAIN_FORK, type PageAddress, pageLsn } from "./page.js";
import { clearedBits } from "./visibility_map.js";

const [NEXTOID, FPI_FOR_HINT] = [0x30, 0xa0];
const [COMMIT_PREPARED, ABORT_PREPARED] = [0x30, 0x40];
const MULTIXACT_CREATE = 0x20;
/** These resource managers use the highest bit of the record type as a flag. */
const FLAGGED: readonly number[] = [RMGR.transaction, RMGR.heap, RMGR.heap2, RMGR.brin];
/** Their images have the page's previous LSN. Others may log a page that was built or copied from another. */
const IMAGES_IN_PLACE: readonly number[] = [RMGR.heap, RMGR.heap2, RMGR.btree];

const typeOf = ({ rmgr, info }: WalkedRecord): number => info & (FLAGGED.includes(rmgr) ? 0x70 : 0xf0);

const keyOf = ({ file, fork, block }: PageAddress): string =>
  `${file.tablespace}/${file.database}/${file.filenode}/${fork}/${block}`;

export class TailEffects {
  /** The pages that the tail changed, except those that replay up to the branch point provably overwrites. */
  readonly pages: PageAddress[] = [];
  /** The bits that the tail cleared without naming their visibility map page, by page. */
  readonly clearedBits = new Map<string, PageAddress & { readonly bits: number[] }>();
  /** Transactions and subtransactions that had not ended at the branch point. */
  readonly xids = new Set<number>();
  readonly multixacts: number[] = [];
  /** The exclusive ends of the OID ranges that the tail reserved. */
  readonly oidLimits: number[] = [];
  /** The time of the first commit or rollback that the leader's history may contradict. */
  firstOutcomeAtMs = Number.POSITIVE_INFINITY;
  /** The leader assigns no transaction ID below this one. */
  reusableXid: number;
  /** Whether replay overwrites the page. */
  private readonly seenPages = new Map<string, boolean>();
  private readonly accepted = new Map<number, readonly number[]>();

  constructor(private readonly context: Pick<CheckContext, "major" | "branch" | "control">) {
    this.reusableXid = context.control.checkpointNextXid;
    const records = traitsOf(context.major).discardableRecords;
    for (const name of Object.keys(records) as (keyof typeof records)[]) this.accepted.set(RMGR[name], records[name]);
  }

  /** For a record before the branch point. */
  addEarlier({ xid }: WalkedRecord): void {
    if (xid !== 0 && !xidPrecedes(xid, this.reusableXid)) this.reusableXid = (xid + 1) >>> 0;
  }

  add(record: WalkedRecord, body: Buffer): TailObstacle | null {
    const { rmgr, xid } = record;
    const type = typeOf(record);
    if (this.accepted.get(rmgr)?.includes(type) !== true) {
      const kind = rmgr === RMGR.smgr ? "creates or truncates a relation" : "cannot be discarded";
      return refuse("unsupported_record", record, `${kind} (resource manager ${rmgr}, type 0x${type.toString(16)})`);
    }
    const parts = splitRecord(body);
    if (xid !== 0) this.xids.add(xid);
    this.addPages(record, parts, body.subarray(parts.payloadAt));
    if (rmgr === RMGR.xlog && type === NEXTOID) this.oidLimits.push(parts.data.readUInt32LE(0));
    if (rmgr === RMGR.multixact && type === MULTIXACT_CREATE) this.multixacts.push(parts.data.readUInt32LE(0));
    return rmgr === RMGR.transaction ? this.addTransaction(record, parts) : null;
  }

  private addPages(record: WalkedRecord, parts: RecordParts, payload: Buffer): void {
    for (const page of parts.blocks) {
      const key = keyOf(page);
      if (this.seenPages.has(key)) continue;
      const isOverwritten = this.hasEarlierImage(record, page, payload);
      this.seenPages.set(key, isOverwritten);
      if (!isOverwritten) this.pages.push(page);
    }
    for (const { heap, map, bit } of clearedBits(record.rmgr, typeOf(record), parts)) {
      const key = keyOf(map);
      // A heap page that changed after the redo point became all-visible after it too, which logged the map's page.
      if (this.seenPages.has(key) || this.seenPages.get(keyOf(heap)) === true) continue;
      const page = this.clearedBits.get(key) ?? { ...map, bits: [] as number[] };
      page.bits.push(bit);
      this.clearedBits.set(key, page);
    }
  }

  /** Whether a page's first record in the tail proves that the page was logged between the redo and branch points. */
  private hasEarlierImage(record: WalkedRecord, page: BlockReference, payload: Buffer): boolean {
    const { rmgr } = record;
    const { image } = page;
    if (page.initializes) return false;
    // REGBUF_NO_IMAGE is used for hash buckets that are only locked, and for heap pages that only become all-visible.
    const maySuppress = rmgr === RMGR.hash || (rmgr === RMGR.heap2 && page.fork === MAIN_FORK && !page.hasData);
    if (image === null) return !maySuppress && rmgr !== RMGR.xlog;
    const isInPlace = IMAGES_IN_PLACE.includes(rmgr) || (rmgr === RMGR.xlog && typeOf(record) === FPI_FOR_HINT);
    if (!isInPlace || image.compressed) return false;
    const previous = pageLsn(payload.subarray(image.payloadOffset));
    return previous > this.context.control.redoLsn && previous <= this.context.branch.lsn;
  }

  private addTransaction(record: WalkedRecord, parts: RecordParts): TailObstacle | null {
    const outcome = transactionEnd(record, this.context.major);
    const lists = outcome === null ? null : transactionParts(record.info, parts.data);
    if (parts.hasOrigin || lists?.hasOrigin === true)
      return refuse("replication_origin", record, "advances a replication origin");
    if (outcome === null || lists === null) return null;
    if (lists.dropped.length > 0) return refuse("files_dropped", record, "removes relation files");
    const isPrepared = [COMMIT_PREPARED, ABORT_PREPARED].includes(typeOf(record));
    // Its state file has been removed, and replay may begin after its PREPARE record.
    if (isPrepared && xidPrecedes(outcome.xid, this.context.control.checkpointNextXid))
      return refuse("prepared_transaction", record, "ends a prepared transaction that is older than the checkpoint");
    for (const xid of [outcome.xid, ...lists.subtransactions]) this.xids.add(xid);
    if (outcome.committed || isPrepared)
      this.firstOutcomeAtMs = Math.min(this.firstOutcomeAtMs, Number(outcome.micros / 1000n));
    return null;
  }
}

function refuse(code: string, { start }: WalkedRecord, predicate: string): TailObstacle {
  return { code, detail: `the WAL record at ${formatLsn(start)} ${predicate}` };
}
