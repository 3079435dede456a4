/**
 * An incremental WAL parser. It tracks the end of the last complete record and reports records that affect rulesets.
 * See `wal_records.ts` for the format.
 */
import type { Lsn } from "../../core/wal/lsn.js";
import { crc32c } from "./crc32c.js";
import { PAGE_BYTES, RECORD_HEADER_BYTES } from "./wal_records.js";

export const PAGE_HEADER_BYTES = 24;
export const PAGE_HEADER_LONG_BYTES = 40;
const PAGE_CONTINUES = 0x0001;
/** Set if a primary crashed while writing a record and overwrote its continuation. */
const PAGE_OVERWRITES = 0x0008;
const PREVIOUS_RECORD_OFFSET = 8;
const CRC_OFFSET = 20;
const RMGR_XLOG = 0;
const RMGR_XACT = 1;
const RMGR_STANDBY = 8;
const RMGR_MESSAGE = 21;
const INFO_SHUTDOWN = 0x00;
const INFO_RUNNING_XACTS = 0x10;
const INFO_SWITCH = 0x40;
const INFO_RESTORE_POINT = 0x70;
const INFO_END_OF_RECOVERY = 0x90;
const INFO_MASK = 0xf0;
const XACT_MASK = 0x70;
const XACT_COMMIT = 0x00;
const XACT_ABORT = 0x20;
/** A ruleset message is far shorter. */
const KEPT_BYTES_MAX = 4 * 1024 * 1024;

/** A record that may affect the rulesets. */
export type WalEvent =
  | { readonly kind: "restore_point" | "message"; readonly xid: number; readonly end: Lsn; readonly body: Buffer }
  | { readonly kind: "commit" | "abort" | "timeline_begins"; readonly xid: number; readonly end: Lsn };

/** Any complete record. */
export interface WalkedRecord {
  readonly start: Lsn;
  readonly end: Lsn;
  readonly xid: number;
  readonly rmgr: number;
  readonly info: number;
  /** The main data of a transaction record, a list of running transactions, a restore point or a message. Otherwise null. */
  readonly data: Buffer | null;
}

export interface WalkOptions {
  /** The start of a record, or the start of a segment, which may be in the middle of a record. */
  readonly from: Lsn;
  readonly segmentBytes: number;
  /** Whether to verify checksums. Needed for WAL read from disk, which a crash may have torn. */
  readonly checked: boolean;
  /**
   * For recycled files, in which stale records with valid checksums follow the end of WAL. A record counts only if its
   * back link matches the previous record, so the first record does not count on its own.
   */
  readonly chained?: boolean;
  readonly onEvent: (record: WalEvent) => void;
  /** Replaces `onEvent`. Slower, so it is not for WAL that commits wait for. */
  readonly onRecord?: (record: WalkedRecord, body: Buffer | null) => void;
  /** Selects further resource managers whose records `onRecord` receives with everything after their header. */
  readonly keeps?: ((rmgr: number, info: number) => boolean) | undefined;
}

type Step = "page" | "skip" | "length" | "record" | "switch" | "broken";

export class WalWalk {
  /** The start of the segment in which parsing began. All offsets are relative to it. */
  private readonly base: Lsn;
  private at: number;
  private step: Step = "length";
  /** The step to resume after the page header. */
  private resume: Step = "length";
  /** Headers may arrive in pieces. The buffers are reused, because commits wait for this parser. */
  private readonly pageHead = Buffer.alloc(PAGE_HEADER_LONG_BYTES);
  private pageHeadBytes = 0;
  private readonly head = Buffer.alloc(RECORD_HEADER_BYTES);
  private headBytes = 0;
  /** The remaining bytes to skip, or the remaining bytes of the record. */
  private remainingBytes = 0;
  /** True until the first page header shows whether parsing began in the middle of a record. */
  private isInside = false;
  private length = 0;
  private body: Buffer[] = [];
  private isKept = false;
  private crc = 0;
  /** The length of the tail of a record that began before the start position. These bytes cannot be verified. */
  unverifiedBytes = 0;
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

  /** The end of the last complete record, or null if there is none yet. */
  get end(): Lsn | null {
    if (this.endsAt === null || (this.options.chained === true && !this.isChained)) return null;
    return this.base + BigInt(this.endsAt);
  }

  /** Consumes the next bytes. @returns false once the input is no longer valid WAL. */
  push(bytes: Buffer): boolean {
    let from = 0;
    while (from < bytes.length && this.step !== "broken") from += this.consume(bytes, from);
    return this.step !== "broken";
  }

  private consume(bytes: Buffer, from: number): number {
    const inPage = this.at % PAGE_BYTES;
    if (this.step !== "page" && this.step !== "switch" && inPage === 0) this.beginPage();
    const available = bytes.length - from;
    switch (this.step) {
      case "page": {
        const whole = this.pageHeaderBytes();
        const taken = Math.min(available, whole - this.pageHeadBytes);
        this.pageHeadBytes += copy(bytes, from, taken, this.pageHead, this.pageHeadBytes);
        this.at += taken;
        if (this.pageHeadBytes === whole) this.onPage();
        return taken;
      }
      case "switch": {
        const { segmentBytes } = this.options;
        const taken = Math.min(available, segmentBytes - (this.at % segmentBytes));
        this.at += taken;
        if (this.at % segmentBytes === 0) this.step = "length";
        return taken;
      }
      case "skip": {
        const taken = Math.min(available, this.remainingBytes, PAGE_BYTES - inPage);
        this.at += taken;
        this.remainingBytes -= taken;
        if (this.remainingBytes === 0) this.step = "length";
        return taken;
      }
      case "length": {
        const taken = Math.min(available, 4 - this.headBytes);
        this.headBytes += copy(bytes, from, taken, this.head, this.headBytes);
        this.at += taken;
        if (this.headBytes === 4) this.onLength();
        return taken;
      }
      default:
        return this.consumeRecord(bytes, from, Math.min(available, this.remainingBytes, PAGE_BYTES - inPage));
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
      this.remainingBytes = aligned(remaining);
      this.unverifiedBytes = remaining;
      this.step = "skip";
    } else if (
      this.step === "record" &&
      (!continues || (info & PAGE_OVERWRITES) !== 0 || remaining !== this.remainingBytes)
    ) {
      // The rest of this record was never written.
      this.step = "length";
      this.headBytes = 0;
    } else if (this.step === "skip" && !continues) this.step = "length";
    else if (this.step === "length" && continues) this.step = "broken";
    this.isInside = false;
  }

  private onLength(): void {
    const length = this.head.readUInt32LE(0);
    if (length < RECORD_HEADER_BYTES) {
      // Parsing may have begun inside a switch record, which is only a header. Zeros fill the rest of its segment.
      const isSwitch = this.endsAt === null && this.unverifiedBytes > 0 && this.unverifiedBytes < RECORD_HEADER_BYTES;
      this.step = length === 0 && isSwitch && this.at < PAGE_BYTES ? "switch" : "broken";
      this.headBytes = 0;
      return;
    }
    this.length = length;
    this.startsAt = this.at - 4;
    this.remainingBytes = length - 4;
    this.step = "record";
    this.crc = 0;
  }

  private consumeRecord(bytes: Buffer, from: number, taken: number): number {
    const headerBytes = Math.min(taken, RECORD_HEADER_BYTES - this.headBytes);
    this.at += taken;
    this.remainingBytes -= taken;
    if (headerBytes > 0) {
      this.headBytes += copy(bytes, from, headerBytes, this.head, this.headBytes);
      this.isKept = this.headBytes === RECORD_HEADER_BYTES && this.isRelevant();
      if (this.isKept) this.body = [];
    }
    if (taken > headerBytes && (this.options.checked || this.isKept)) {
      if (this.options.checked) this.crc = crc32c(bytes, this.crc, from + headerBytes, from + taken);
      // Copy, because the socket's buffer is reused.
      if (this.isKept) this.body.push(Buffer.from(bytes.subarray(from + headerBytes, from + taken)));
    }
    if (this.remainingBytes === 0) this.onRecord();
    return taken;
  }

  private isRelevant(): boolean {
    const rmgr = this.head.readUInt8(17);
    if (this.options.keeps?.(rmgr, this.head.readUInt8(16)) === true) return true;
    if (rmgr === RMGR_XACT || isRunningTransactions(rmgr, this.head.readUInt8(16)))
      return this.options.onRecord !== undefined;
    if (this.length > KEPT_BYTES_MAX) return false;
    return (
      rmgr === RMGR_MESSAGE || (rmgr === RMGR_XLOG && (this.head.readUInt8(16) & INFO_MASK) === INFO_RESTORE_POINT)
    );
  }

  private onRecord(): void {
    const { head } = this;
    this.headBytes = 0;
    if (this.options.checked && crc32c(head, this.crc, 0, CRC_OFFSET) !== head.readUInt32LE(CRC_OFFSET)) {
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
    this.remainingBytes = end - this.at;
    this.step = this.remainingBytes === 0 ? "length" : isSwitch ? "switch" : "skip";
    if (this.options.onRecord !== undefined) {
      const body = this.isKept ? Buffer.concat(this.body) : null;
      const data = body === null ? null : mainData(body);
      const [start, xid] = [this.base + BigInt(this.startsAt), head.readUInt32LE(4)];
      this.options.onRecord({ start, end: this.base + BigInt(end), xid, rmgr, info, data }, body);
    } else if (this.isKept || rmgr === RMGR_XACT || rmgr === RMGR_XLOG)
      this.emitEvent(head.readUInt32LE(4), info, rmgr, this.base + BigInt(end));
  }

  private followsPrevious(): boolean {
    const { previous } = this;
    if (previous !== null && this.head.readBigUInt64LE(PREVIOUS_RECORD_OFFSET) !== previous) return false;
    this.isChained = previous !== null;
    this.previous = this.base + BigInt(this.startsAt);
    return true;
  }

  private emitEvent(xid: number, info: number, rmgr: number, end: Lsn): void {
    const { onEvent } = this.options;
    if (this.isKept) {
      this.isKept = false;
      const body = mainData(Buffer.concat(this.body));
      this.body = [];
      if (body !== null) onEvent({ kind: rmgr === RMGR_MESSAGE ? "message" : "restore_point", xid, end, body });
    } else if (rmgr === RMGR_XACT) {
      const operation = info & XACT_MASK;
      if (operation === XACT_COMMIT) onEvent({ kind: "commit", xid, end });
      else if (operation === XACT_ABORT) onEvent({ kind: "abort", xid, end });
    } else if ((info & INFO_MASK) === INFO_END_OF_RECOVERY || (info & INFO_MASK) === INFO_SHUTDOWN)
      onEvent({ kind: "timeline_begins", xid, end });
  }
}

export function isRunningTransactions(rmgr: number, info: number): boolean {
  return rmgr === RMGR_STANDBY && (info & INFO_MASK) === INFO_RUNNING_XACTS;
}

export function isEndOfRecovery(rmgr: number, info: number): boolean {
  return rmgr === RMGR_XLOG && (info & INFO_MASK) === INFO_END_OF_RECOVERY;
}

export function isShutdownCheckpoint(rmgr: number, info: number): boolean {
  return rmgr === RMGR_XLOG && (info & INFO_MASK) === INFO_SHUTDOWN;
}

/** Returns how far a continued record extends into a segment, according to the header of the segment's first page. */
export function continuedBytes(page: Buffer): number {
  if ((page.readUInt16LE(2) & PAGE_CONTINUES) === 0) return 0;
  const bytes = PAGE_HEADER_LONG_BYTES + aligned(page.readUInt32LE(16));
  const morePages = Math.ceil(Math.max(0, bytes - PAGE_BYTES) / (PAGE_BYTES - PAGE_HEADER_BYTES));
  return bytes + morePages * PAGE_HEADER_BYTES;
}

/** For a few bytes, a loop is faster than `Buffer.copy`. @returns the number of bytes copied. */
function copy(source: Buffer, from: number, bytes: number, target: Buffer, to: number): number {
  for (let i = 0; i < bytes; i++) target[to + i] = source[from + i] as number;
  return bytes;
}

const DATA_SHORT = 255;
const DATA_LONG = 254;
const ORIGIN = 253;
const TOP_XID = 252;

/** Returns the main data of a record without block references, or null for any other record. */
function mainData(body: Buffer): Buffer | null {
  for (let at = 0; at < body.length;) {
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
