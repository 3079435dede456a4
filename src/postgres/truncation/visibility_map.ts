/**
 * Some releases clear visibility map bits without naming the map's page or advancing its LSN
 * (access/heapam_xlog.h, access/heap/visibilitymap.c).
 */
import { type RecordParts, RMGR } from "../data_directory/record_formats.js";
import { PAGE_BYTES } from "../data_directory/wal_records.js";
import { MAIN_FORK, type PageAddress } from "./page.js";

const MAP_FORK = 2;
const HEADER_BYTES = 24;
const BLOCKS_PER_PAGE = (PAGE_BYTES - HEADER_BYTES) * 4;
const [INSERT, DELETE, UPDATE, HOT_UPDATE, MULTI_INSERT, LOCK] = [0x00, 0x10, 0x20, 0x40, 0x50, 0x60];
/** The offset of `flags` in the main data, by resource manager and record type. */
const FLAGS_AT: Readonly<Record<number, Readonly<Record<number, number>>>> = {
  [RMGR.heap]: { [INSERT]: 2, [DELETE]: 7, [UPDATE]: 7, [HOT_UPDATE]: 7, [LOCK]: 7 },
  [RMGR.heap2]: { [MULTI_INSERT]: 0, [LOCK]: 7 },
};
const [CLEARED, NEW_PAGE_CLEARED] = [0x01, 0x02];

interface ClearedBit {
  readonly heap: PageAddress;
  readonly map: PageAddress;
  readonly bit: number;
}

/** A row lock clears only the all-frozen bit, which follows the all-visible bit. */
export function clearedBits(rmgr: number, type: number, { blocks, data }: RecordParts): ClearedBit[] {
  const at = FLAGS_AT[rmgr]?.[type];
  const flags = at === undefined ? 0 : data.readUInt8(at) & (type === UPDATE ? CLEARED | NEW_PAGE_CLEARED : CLEARED);
  if (flags === 0) return [];
  // An update across pages names the new page first.
  return blocks
    .filter(({ fork }) => fork === MAIN_FORK)
    .filter((_, index, { length }) => (flags & (index === length - 1 ? CLEARED : NEW_PAGE_CLEARED)) !== 0)
    .map((heap) => ({
      heap,
      map: { file: heap.file, fork: MAP_FORK, block: Math.floor(heap.block / BLOCKS_PER_PAGE) },
      bit: (heap.block % BLOCKS_PER_PAGE) * 2 + (type === LOCK ? 1 : 0),
    }));
}

export function isBitSet(page: Buffer, bit: number): boolean {
  return (page.readUInt8(HEADER_BYTES + (bit >>> 3)) & (1 << (bit % 8))) !== 0;
}
