import type { Lsn } from "../../../src/core/wal/lsn.js";
import { crc32c } from "../../../src/postgres/data_directory/crc32c.js";

const PAGE = 8192;
const PAGE_MAGIC = 0xd110;

/** Generates WAL with no-op records, each of which fills one page. */
export class NoopRecords {
  constructor(
    private at: Lsn,
    private readonly segmentBytes: number,
  ) {}

  /** Returns the next `bytes` of WAL, in whole pages. */
  next(bytes: number): Buffer {
    const pages: Buffer[] = [];
    for (let done = 0; done < bytes; done += PAGE) {
      const page = pageAt(this.at, 0);
      const from = this.at % BigInt(this.segmentBytes) === 0n ? 40 : 24;
      record(PAGE - from).copy(page, from);
      pages.push(page);
      this.at += BigInt(PAGE);
    }
    return Buffer.concat(pages);
  }
}

/** Returns one record that starts at `at` and fills `pages` whole pages. */
export function longRecord(at: Lsn, pages: number, segmentBytes: number): Buffer {
  const addresses = Array.from({ length: pages }, (_, page) => at + BigInt(page * PAGE));
  const headerAt = (address: Lsn) => (address % BigInt(segmentBytes) === 0n ? 40 : 24);
  const whole = record(addresses.reduce((sum, address) => sum + PAGE - headerAt(address), 0));
  let done = 0;
  return Buffer.concat(
    addresses.map((address) => {
      const page = pageAt(address, done === 0 ? 0 : whole.length - done);
      done += whole.copy(page, headerAt(address), done);
      return page;
    }),
  );
}

/** @param continued the remaining bytes of a record that began on an earlier page. */
export function pageAt(address: Lsn, continued: number): Buffer {
  const page = Buffer.alloc(PAGE);
  page.writeUInt16LE(PAGE_MAGIC, 0);
  page.writeUInt16LE(continued === 0 ? 0 : 1, 2);
  page.writeBigUInt64LE(address, 8);
  page.writeUInt32LE(continued, 16);
  return page;
}

function record(bytes: number): Buffer {
  const whole = Buffer.alloc(bytes);
  whole.writeUInt32LE(bytes, 0);
  whole.writeUInt32LE(crc32c(whole.subarray(0, 20), crc32c(whole.subarray(24), 0)), 20);
  return whole;
}
