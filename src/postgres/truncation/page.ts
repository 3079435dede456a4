/** The header and the checksum of a relation page (storage/bufpage.h, storage/checksum_impl.h). */
import type { Lsn } from "../../core/wal/lsn.js";
import type { BlockReference } from "../data_directory/record_formats.js";
import { PAGE_BYTES } from "../data_directory/wal_records.js";

export type PageAddress = Pick<BlockReference, "file" | "fork" | "block">;

export const MAIN_FORK = 0;

const CHECKSUM_OFFSET = 8;
const FNV_PRIME = 16_777_619;
/** The page is hashed as 32 columns of words, each with its own initial value. */
const SEEDS = [
  0x5b1f36e9, 0xb8525960, 0x02ab50aa, 0x1de66d2a, 0x79ff467a, 0x9bb9f8a3, 0x217e7cd2, 0x83e13d2c, 0xf8d4474f,
  0xe39eb970, 0x42c6ae16, 0x993216fa, 0x7b093b5d, 0x98daff3c, 0xf718902a, 0x0b1c9cdb, 0xe58f764b, 0x187636bc,
  0x5d7b3bb1, 0xe73de7de, 0x92bec979, 0xcca6c0b2, 0x304a0979, 0x85aa43d4, 0x783125bb, 0x6ca8eaa2, 0xe407eac6,
  0x4b5cfc3e, 0x9fbf8c76, 0x15ca20be, 0xf2ca9fd3, 0x959bd756,
];
const ZEROS = Buffer.alloc(PAGE_BYTES);

export function pageLsn(page: Buffer): Lsn {
  return (BigInt(page.readUInt32LE(0)) << 32n) | BigInt(page.readUInt32LE(4));
}

/** True for a page of zeros, and for the empty result of a read after the end of a file. */
export function isUnwritten(page: Buffer): boolean {
  return page.length === 0 || page.equals(ZEROS);
}

/** @param block counted from the start of the fork, not of the file. */
export function hasValidChecksum(page: Buffer, block: number): boolean {
  if (page.length !== PAGE_BYTES) return false;
  const words = new DataView(page.buffer, page.byteOffset, PAGE_BYTES);
  const folded = SEEDS.reduce((result, seed, column) => {
    let hash = seed | 0;
    for (let at = column * 4; at < PAGE_BYTES; at += SEEDS.length * 4)
      hash = mix(hash ^ (words.getInt32(at, true) & (at === CHECKSUM_OFFSET ? ~0xffff : ~0)));
    return result ^ mix(mix(hash));
  }, block);
  return ((folded >>> 0) % 0xffff) + 1 === page.readUInt16LE(CHECKSUM_OFFSET);
}

function mix(value: number): number {
  return Math.imul(value, FNV_PRIME) ^ (value >>> 17);
}
