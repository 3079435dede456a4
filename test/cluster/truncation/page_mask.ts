/**
 * Removes from a page what may differ between a primary and a standby. Unless a comment gives another reason, the access
 * method's `rm_mask` function masks it too. Unlike those functions, this keeps PD_ALL_VISIBLE, the bits that say what
 * xmax is, and all states of a line pointer but LP_DEAD in an index.
 */
export const PAGE_BYTES = 8192;
export const HEADER_BYTES = 24;
export const EMPTY_PAGE = Buffer.alloc(PAGE_BYTES);

const HEADER = { flags: 10, lower: 12, upper: 14, special: 16, pruneXid: 20 };
const PD_ALL_VISIBLE = 0x4;
const PD_FREE_SPACE_HINTS = 0x3;
const LP = { normal: 1, dead: 3 };
export const TUPLE = { xmin: 0, xmax: 4, cid: 8, ctid: 12, infomask: 20, dataOffset: 22 };
export const INFOMASK = {
  lockOnly: 0x80,
  xminCommitted: 0x100,
  xminInvalid: 0x200,
  frozen: 0x300,
  xmaxCommitted: 0x400,
  xmaxInvalid: 0x800,
  multi: 0x1000,
  visibility: 0xfff0,
};
const SPECULATIVE_TOKEN = 0xfffe;
const SEQUENCE_MAGIC = 0x1717n;

export type PageKind = "heap" | "sequence" | "btree" | "hash" | "gist" | "gin" | "spgist" | "brin" | "bloom";

/** By the last two bytes of a page. */
const PAGE_IDS = new Map<number, PageKind>([
  [0xff80, "hash"],
  [0xff81, "gist"],
  [0xff82, "spgist"],
  [0xff83, "bloom"],
]);
const BRIN_PAGE_TYPES = [0xf091, 0xf092, 0xf093];

export function pageKind(page: Buffer): PageKind {
  const special = page.readUInt16LE(HEADER.special);
  if (special === PAGE_BYTES || special === 0) return "heap";
  const id = page.readUInt16LE(PAGE_BYTES - 2);
  const identified = PAGE_IDS.get(id);
  if (identified !== undefined) return identified;
  if (special === PAGE_BYTES - 16) return "btree";
  if (BRIN_PAGE_TYPES.includes(id)) return "brin";
  return page.readBigUInt64LE(special) === SEQUENCE_MAGIC ? "sequence" : "gin";
}

/** PostgreSQL treats a page beyond the end of a file like a page of zeros. */
export function pageAt(file: Buffer, block: number): Buffer {
  const page = file.subarray(block * PAGE_BYTES, (block + 1) * PAGE_BYTES);
  return page.length === PAGE_BYTES ? page : Buffer.concat([page], PAGE_BYTES);
}

export function pageLsn(page: Buffer): bigint {
  return (BigInt(page.readUInt32LE(0)) << 32n) | BigInt(page.readUInt32LE(4));
}

export function isAllVisible(page: Buffer): boolean {
  return (page.readUInt16LE(HEADER.flags) & PD_ALL_VISIBLE) !== 0;
}

function linePointers(page: Buffer) {
  const count = Math.max(0, (page.readUInt16LE(HEADER.lower) - HEADER_BYTES) / 4);
  return Array.from({ length: count }, (_, index) => {
    const at = HEADER_BYTES + 4 * index;
    const word = page.readUInt32LE(at);
    return { at, number: index + 1, start: word & 0x7fff, state: (word >>> 15) & 3, length: word >>> 17 };
  });
}

export function tuplesOf(page: Buffer) {
  return linePointers(page).filter(({ state }) => state === LP.normal);
}

/** Returns a masked copy. The caller must verify the LSN and the hint bits. */
export function maskPage(original: Buffer, block: number): Buffer {
  const lower = original.readUInt16LE(HEADER.lower);
  // A primary extends a relation and initializes the page before it logs anything. Such a page has no contents.
  if (pageLsn(original) === 0n && lower === HEADER_BYTES) return EMPTY_PAGE;
  const page = Buffer.from(original);
  page.fill(0, 0, HEADER.flags).fill(0, HEADER.pruneXid, HEADER_BYTES);
  clearBits(page, HEADER.flags, PD_FREE_SPACE_HINTS);
  page.fill(0, lower, page.readUInt16LE(HEADER.upper));
  MASKS[pageKind(page)]?.(page, page.readUInt16LE(HEADER.special), block);
  return page;
}

const MASKS: Partial<Record<PageKind, (page: Buffer, special: number, block: number) => void>> = {
  heap(page, _, block) {
    for (const { start, length, number } of tuplesOf(page)) {
      const isFrozen = (page.readUInt16LE(start + TUPLE.infomask) & INFOMASK.frozen) === INFOMASK.frozen;
      const kept = INFOMASK.lockOnly | INFOMASK.multi | (isFrozen ? INFOMASK.frozen : 0);
      clearBits(page, start + TUPLE.infomask, INFOMASK.visibility & ~kept);
      page.writeUInt32LE(0, start + TUPLE.cid);
      if (page.readUInt16LE(start + TUPLE.ctid + 4) === SPECULATIVE_TOKEN)
        for (const [i, word] of [block >>> 16, block & 0xffff, number].entries())
          page.writeUInt16LE(word, start + TUPLE.ctid + 2 * i);
      page.fill(0, start + length, start + Math.ceil(length / 8) * 8);
    }
  },
  /** A primary logs `log_cnt` values in advance. With an increment of 1, `last_value + log_cnt` is the logged value. */
  sequence(page) {
    for (const { start } of tuplesOf(page)) {
      const at = start + page.readUInt8(start + TUPLE.dataOffset);
      page.writeBigInt64LE(page.readBigInt64LE(at) + page.readBigInt64LE(at + 8), at);
      page.writeBigInt64LE(0n, at + 8);
    }
  },
  btree(page, special) {
    const [flags, cycleId] = [special + 12, special + 14];
    const [leaf, deleted, splitEnd, hasGarbage] = [0x1, 0x4, 0x20, 0x40];
    if ((page.readUInt16LE(flags) & (leaf | deleted)) === leaf) maskDeadItems(page);
    clearBits(page, flags, splitEnd | hasGarbage);
    page.writeUInt16LE(0, cycleId);
  },
  hash(page, special) {
    const flags = special + 12;
    const [anyType, bucketOrOverflow, hasDeadTuples] = [0xf, 0x3, 0x80];
    if ((page.readUInt16LE(flags) & anyType) === 0) page.fill(0);
    if (page.readUInt16LE(flags) & bucketOrOverflow) maskDeadItems(page);
    clearBits(page, flags, hasDeadTuples);
  },
  /** Replay sets F_TUPLES_DELETED for a pruned page, but `gistprunepage` on the primary does not. Nothing reads it. */
  gist(page, special) {
    const [nsnEnd, flags] = [special + 8, special + 12];
    const [leaf, deleted, tuplesDeleted, followRight, hasGarbage] = [0x1, 0x2, 0x4, 0x8, 0x10];
    page.fill(0, special, nsnEnd);
    if ((page.readUInt16LE(flags) & (leaf | deleted)) === leaf) maskDeadItems(page);
    clearBits(page, flags, tuplesDeleted | followRight | hasGarbage);
  },
  gin(page, special) {
    const [flags, deleted] = [special + 6, 0x4];
    if (page.readUInt16LE(flags) & deleted) page.fill(0, HEADER.lower).writeUInt16LE(deleted, flags);
  },
  /** After its magic number, the metapage has only a cache of pages with free space, which is not logged. */
  spgist(page, special, block) {
    if (block === 0) page.fill(0, HEADER_BYTES + 4, special);
  },
  brin(page, special) {
    const [flags, evacuate] = [special + 4, 0x1];
    clearBits(page, flags, evacuate);
  },
};

/** A wrong LP_DEAD hides a row from index scans, which `expectIntact` detects after the promotion. */
function maskDeadItems(page: Buffer): void {
  for (const { at, state } of linePointers(page)) if (state === LP.dead) clearBits(page, at + 2, 0x1);
}

function clearBits(page: Buffer, at: number, bits: number): void {
  page.writeUInt16LE(page.readUInt16LE(at) & ~bits, at);
}
