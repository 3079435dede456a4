/** Turns hot pages into reads. */
import { chunkCount, firstChunks, type HotFile, maskAt } from "./page_list.js";

/** On a cloud volume with 3,000 IOPS and 125 MB/s, a request costs as much as five blocks. */
const GAP_BLOCKS = 4;
/** The blocks in gaps are cold, and displace other pages from the cache. */
const GAP_SHARE_MAX = 0.5;

export function countBits(mask: number): number {
  let count = 0;
  for (let rest = mask; rest !== 0; rest &= rest - 1) count++;
  return count;
}

/** Adds the blocks of each gap of up to `gap` blocks between two hot ones. */
export function withGaps(mask: number, gap: number): number {
  let merged = mask;
  for (let below = 1; below <= gap; below++)
    for (let above = 1; below + above <= gap + 1; above++) merged |= (mask << below) & (mask >>> above);
  return merged;
}

/** The runs of consecutive blocks, the last first. */
export function runsOf(mask: number): { readonly first: number; readonly count: number }[] {
  const runs = [];
  for (let rest = mask; rest !== 0;) {
    const skipped = Math.clz32(rest);
    const count = Math.clz32(~(rest << skipped));
    const first = 32 - skipped - count;
    runs.push({ first, count });
    rest &= 2 ** first - 1;
  }
  return runs;
}

export function countBlocks(files: readonly HotFile[], gap = 0): number {
  let blocks = 0;
  for (const file of files)
    for (let i = 0; i < chunkCount(file); i++) blocks += countBits(withGaps(maskAt(file, i), gap));
  return blocks;
}

/** Leaves out the end of a list that exceeds the budget. */
export function planReads(listed: readonly HotFile[], budgetBlocks: number): readonly HotFile[] {
  let left = budgetBlocks;
  for (const [n, file] of listed.entries())
    for (let i = 0; i < chunkCount(file); i++) {
      left -= countBits(maskAt(file, i));
      if (left < 0) return [...listed.slice(0, n), firstChunks(file, i)];
    }
  return listed;
}

/**
 * The longest gap that reads may include. The allowance follows from the pages that this pass reads, not from the whole
 * list, so the limit also holds for the sum of all passes.
 * @param spareBlocks the memory budget that the hot pages leave.
 */
export function longestGap(missing: readonly HotFile[], spareBlocks: number): number {
  const hotBlocks = countBlocks(missing);
  const limit = hotBlocks + Math.min(hotBlocks * GAP_SHARE_MAX, spareBlocks);
  let gap = 0;
  while (gap < GAP_BLOCKS && countBlocks(missing, gap + 1) <= limit) gap++;
  return gap;
}
