/** Turns hot pages into reads. */
import { chunkCount, firstChunks, type HotFile, maskAt } from "./page_list.js";

/** On a cloud volume with 3,000 IOPS and 125 MB/s, a request costs as much as five blocks. */
const GAP_BLOCKS = 4;

export interface Plan {
  readonly files: readonly HotFile[];
  readonly mergesGaps: boolean;
}

export function countBits(mask: number): number {
  let count = 0;
  for (let rest = mask; rest !== 0; rest &= rest - 1) count++;
  return count;
}

/** Adds the blocks of each short gap between two hot ones. */
export function withGaps(mask: number): number {
  let merged = mask;
  for (let below = 1; below <= GAP_BLOCKS; below++)
    for (let above = 1; below + above <= GAP_BLOCKS + 1; above++) merged |= (mask << below) & (mask >>> above);
  return merged;
}

/** The runs of consecutive blocks, the last first. */
export function runsOf(mask: number): { readonly first: number; readonly count: number }[] {
  const runs = [];
  for (let rest = mask; rest !== 0; ) {
    const skipped = Math.clz32(rest);
    const count = Math.clz32(~(rest << skipped));
    const first = 32 - skipped - count;
    runs.push({ first, count });
    rest &= 2 ** first - 1;
  }
  return runs;
}

export function countBlocks(files: readonly HotFile[], mergesGaps = false): number {
  let blocks = 0;
  for (const file of files)
    for (let i = 0; i < chunkCount(file); i++)
      blocks += countBits(mergesGaps ? withGaps(maskAt(file, i)) : maskAt(file, i));
  return blocks;
}

/** Gaps occupy memory too, so they are left out first, and then the end of the list. */
export function planReads(listed: readonly HotFile[], budgetBlocks: number): Plan {
  if (countBlocks(listed, true) <= budgetBlocks) return { files: listed, mergesGaps: true };
  let left = budgetBlocks;
  for (const [n, file] of listed.entries())
    for (let i = 0; i < chunkCount(file); i++) {
      left -= countBits(maskAt(file, i));
      if (left < 0) return { files: [...listed.slice(0, n), firstChunks(file, i)], mergesGaps: false };
    }
  return { files: listed, mergesGaps: false };
}
