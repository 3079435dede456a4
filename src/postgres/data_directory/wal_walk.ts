/**
 * Walks from record to record as WAL comes in: where the last whole record ends, and what the records say of the rules.
 * `wal_records.ts` has the format.
 */
import type { Lsn } from "../../core/log/lsn.js";
import { crc32c } from "./crc32c.js";
import { PAGE_BYTES, RECORD_HEADER_BYTES } from "./wal_records.js";

const PAGE_HEADER_BYTES = 24;
export const PAGE_HEADER_LONG_BYTES = 40;
const PAGE_CONTINUES = 0x0001;
/** A primary crashed within a record, and goes on behind it. */
const PAGE_OVERWRITES = 0x0008;
const PREVIOUS_AT = 8;
const CRC_AT = 20;
const RMGR_XLOG = 0;
const RMGR_XACT = 1;
const RMGR_MESSAGE = 21;
const INFO_SHUTDOWN = 0x00;
const INFO_SWITCH = 0x40;
const INFO_RESTORE_POINT = 0x70;
const INFO_END_OF_RECOVERY = 0x90;
const INFO_MASK = 0xf0;
const XACT_MASK = 0x70;
const XACT_COMMIT = 0x00;
const XACT_ABORT = 0x20;
/** A message of the rules is far shorter. */
const KEPT_BYTES_MAX = 4 * 1024 * 1024;

/** A record that may concern the rules. */
export type Told =
  | { readonly kind: "restore_point" | "message"; readonly xid: number; readonly end: Lsn; readonly body: Buffer }
  | { readonly kind: "commit" | "abort" | "timeline_begins"; readonly xid: number; readonly end: Lsn };

export interface WalkOptions {
  /** Where a record begins, or the first byte of a segment, also in the middle of a record. */
  readonly from: Lsn;
  readonly segmentBytes: number;
  /** Computes the checksums too: of bytes that were on a disk while the machine may have crashed. */
  readonly checked: boolean;
  /**
   * For recycled files, where old records with valid checksums follow the end of the log. A record counts only if it names the
   * previous one by its LSN, so the first one of the walk does not count by itself.
   */
  readonly chained?: boolean;
  readonly told: (record: Told) => void;
}

type Step = "page" | "skip" | "length" | "record" | "switch" | "broken";

export class WalWalk {
  /** The first byte of the segment in which the walk began. Offsets are counted from there. */
  private readonly base: Lsn;
  private at: number;
  private step: Step = "length";
  /** What goes on behind the page header. */
  private resume: Step = "length";
  /** Headers may come in parts. The same memory takes each of them: a commit waits for this walk. */
  private readonly pageHead = Buffer.alloc(PAGE_HEADER_LONG_BYTES);
  private pageHeadBytes = 0;
  private readonly head = Buffer.alloc(RECORD_HEADER_BYTES);
  private headBytes = 0;
  /** What is left of the page header, of the bytes to skip, or of the record. */
  private left = 0;
  /** Whether a record was left, into whose middle the walk began. */
  private isInside = false;
  private length = 0;
  private body: Buffer[] = [];
  private isKept = false;
  private crc = 0;
  /** The end of a record that began before the walk: nothing says whether these bytes are right. */
  unseenBytes = 0;
  private endsAt: number | null = null;
  private startsAt = 0;
  private previous: Lsn | null = null;
  private isChained = false;

  constructor(private readonly options: WalkOptions) {
    const { from, segmentBytes } = options;
    this.base = from - (from % BigInt(segmentBytes));
    this.at = Number(from - this.base);
    this.isInside = this.at === 0;
  }

  /** Behind the last whole record; null: none has come yet. */
  get end(): Lsn | null {
    if (this.endsAt === null || (this.options.chained === true && !this.isChained)) return null;
    return this.base + BigInt(this.endsAt);
  }

  /** Takes the bytes that follow those before. @returns false once they are no WAL any more. */
  push(bytes: Buffer): boolean {
    let from = 0;
    while (from < bytes.length && this.step !== "broken") from += this.take(bytes, from);
    return this.step !== "broken";
  }

  private take(bytes: Buffer, from: number): number {
    const inPage = this.at % PAGE_BYTES;
    if (this.step !== "page" && this.step !== "switch" && inPage === 0) this.beginPage();
    const there = bytes.length - from;
    switch (this.step) {
      case "page": {
        const whole = this.pageHeaderBytes();
        const taken = Math.min(there, whole - this.pageHeadBytes);
        this.pageHeadBytes += copy(bytes, from, taken, this.pageHead, this.pageHeadBytes);
        this.at += taken;
        if (this.pageHeadBytes === whole) this.onPage();
        return taken;
      }
      case "switch": {
        const { segmentBytes } = this.options;
        const taken = Math.min(there, segmentBytes - (this.at % segmentBytes));
        this.at += taken;
        if (this.at % segmentBytes === 0) this.step = "length";
        return taken;
      }
      case "skip": {
        const taken = Math.min(there, this.left, PAGE_BYTES - inPage);
        this.at += taken;
        this.left -= taken;
        if (this.left === 0) this.step = "length";
        return taken;
      }
      case "length": {
        const taken = Math.min(there, 4 - this.headBytes);
        this.headBytes += copy(bytes, from, taken, this.head, this.headBytes);
        this.at += taken;
        if (this.headBytes === 4) this.onLength();
        return taken;
      }
      default:
        return this.takeRecord(bytes, from, Math.min(there, this.left, PAGE_BYTES - inPage));
    }
  }

  private beginPage(): void {
    this.resume = this.step;
    this.step = "page";
    this.pageHeadBytes = 0;
  }

  private pageHeaderBytes(): number {
    const pageAt = this.at - this.pageHeadBytes;
    return pageAt % this.options.segmentBytes === 0 ? PAGE_HEADER_LONG_BYTES : PAGE_HEADER_BYTES;
  }

  private onPage(): void {
    const page = this.pageHead;
    const address = this.base + BigInt(this.at - this.pageHeadBytes);
    if (page.readUInt16LE(0) === 0 || page.readBigUInt64LE(8) !== address) {
      this.step = "broken";
      return;
    }
    const info = page.readUInt16LE(2);
    const remaining = page.readUInt32LE(16);
    this.step = this.resume;
    const continues = (info & PAGE_CONTINUES) !== 0;
    if (this.isInside && continues) {
      this.left = aligned(remaining);
      this.unseenBytes = remaining;
      this.step = "skip";
    } else if (this.step === "record" && (!continues || (info & PAGE_OVERWRITES) !== 0 || remaining !== this.left)) {
      // The rest of this record never comes.
      this.step = "length";
      this.headBytes = 0;
    } else if (this.step === "skip" && !continues) this.step = "length";
    else if (this.step === "length" && continues) this.step = "broken";
    this.isInside = false;
  }

  private onLength(): void {
    const length = this.head.readUInt32LE(0);
    if (length < RECORD_HEADER_BYTES) {
      // The walk may have begun within a switch record, which is a header alone. Zeros fill the rest of its segment.
      const isSwitch = this.endsAt === null && this.unseenBytes > 0 && this.unseenBytes < RECORD_HEADER_BYTES;
      this.step = length === 0 && isSwitch && this.at < PAGE_BYTES ? "switch" : "broken";
      this.headBytes = 0;
      return;
    }
    this.length = length;
    this.startsAt = this.at - 4;
    this.left = length - 4;
    this.step = "record";
    this.crc = 0;
  }

  private takeRecord(bytes: Buffer, from: number, taken: number): number {
    const ofHead = Math.min(taken, RECORD_HEADER_BYTES - this.headBytes);
    this.at += taken;
    this.left -= taken;
    if (ofHead > 0) {
      this.headBytes += copy(bytes, from, ofHead, this.head, this.headBytes);
      this.isKept = this.headBytes === RECORD_HEADER_BYTES && this.length <= KEPT_BYTES_MAX && this.isOfUse();
      if (this.isKept) this.body = [];
    }
    if (taken > ofHead && (this.options.checked || this.isKept)) {
      const part = bytes.subarray(from + ofHead, from + taken);
      if (this.options.checked) this.crc = crc32c(part, this.crc);
      // The memory of the socket is used again.
      if (this.isKept) this.body.push(Buffer.from(part));
    }
    if (this.left === 0) this.onRecord();
    return taken;
  }

  private isOfUse(): boolean {
    const rmgr = this.head.readUInt8(17);
    return (
      rmgr === RMGR_MESSAGE || (rmgr === RMGR_XLOG && (this.head.readUInt8(16) & INFO_MASK) === INFO_RESTORE_POINT)
    );
  }

  private onRecord(): void {
    const { head } = this;
    this.headBytes = 0;
    if (this.options.checked && crc32c(head.subarray(0, CRC_AT), this.crc) !== head.readUInt32LE(CRC_AT)) {
      this.step = "broken";
      return;
    }
    if (this.options.chained === true && !this.followsPrevious()) {
      this.step = "broken";
      return;
    }
    const [info, rmgr] = [head.readUInt8(16), head.readUInt8(17)];
    const isSwitch = rmgr === RMGR_XLOG && (info & INFO_MASK) === INFO_SWITCH;
    const { segmentBytes } = this.options;
    const end = isSwitch ? Math.ceil(this.at / segmentBytes) * segmentBytes : aligned(this.at);
    this.endsAt = end;
    this.left = end - this.at;
    this.step = this.left === 0 ? "length" : isSwitch ? "switch" : "skip";
    if (this.isKept || rmgr === RMGR_XACT || rmgr === RMGR_XLOG)
      this.tell(head.readUInt32LE(4), info, rmgr, this.base + BigInt(end));
  }

  private followsPrevious(): boolean {
    const { previous } = this;
    if (previous !== null && this.head.readBigUInt64LE(PREVIOUS_AT) !== previous) return false;
    this.isChained = previous !== null;
    this.previous = this.base + BigInt(this.startsAt);
    return true;
  }

  private tell(xid: number, info: number, rmgr: number, end: Lsn): void {
    const { told } = this.options;
    if (this.isKept) {
      this.isKept = false;
      const body = mainData(Buffer.concat(this.body));
      this.body = [];
      if (body !== null) told({ kind: rmgr === RMGR_MESSAGE ? "message" : "restore_point", xid, end, body });
    } else if (rmgr === RMGR_XACT) {
      const what = info & XACT_MASK;
      if (what === XACT_COMMIT) told({ kind: "commit", xid, end });
      else if (what === XACT_ABORT) told({ kind: "abort", xid, end });
    } else if ((info & INFO_MASK) === INFO_END_OF_RECOVERY || (info & INFO_MASK) === INFO_SHUTDOWN)
      told({ kind: "timeline_begins", xid, end });
  }
}

/** How far into a segment the record reaches that began before it, by the header of its first page. */
export function continuedBytes(page: Buffer): number {
  if ((page.readUInt16LE(2) & PAGE_CONTINUES) === 0) return 0;
  const bytes = PAGE_HEADER_LONG_BYTES + aligned(page.readUInt32LE(16));
  const morePages = Math.ceil(Math.max(0, bytes - PAGE_BYTES) / (PAGE_BYTES - PAGE_HEADER_BYTES));
  return bytes + morePages * PAGE_HEADER_BYTES;
}

/** For a few bytes a loop is quicker than `Buffer.copy`. @returns how many they were. */
function copy(source: Buffer, from: number, bytes: number, target: Buffer, to: number): number {
  for (let i = 0; i < bytes; i++) target[to + i] = source[from + i] as number;
  return bytes;
}

const DATA_SHORT = 255;
const DATA_LONG = 254;
const ORIGIN = 253;
const TOP_XID = 252;

/** What a record without blocks says, behind the headers of its parts; null: it has others. */
function mainData(body: Buffer): Buffer | null {
  for (let at = 0; at < body.length; ) {
    const id = body.readUInt8(at);
    if (id === DATA_SHORT) return body.subarray(at + 2);
    if (id === DATA_LONG) return body.subarray(at + 5);
    if (id === ORIGIN) at += 3;
    else if (id === TOP_XID) at += 5;
    else return null;
  }
  return null;
}

function aligned(bytes: number): number {
  return Math.ceil(bytes / 8) * 8;
}
