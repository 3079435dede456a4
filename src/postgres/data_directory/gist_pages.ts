/**
 * An unlogged GiST index detects concurrent page splits by LSNs from a counter, which recovery resets. With the old
 * LSNs in its pages, scans would return rows twice, and insertions could loop forever.
 */

import { open, readFile } from "node:fs/promises";
import { noteProgress } from "../../platform/progress.js";
import type { ControlData } from "./control_data.js";
import { pageChecksum } from "./page_checksums.js";

type PageFormat = Pick<ControlData, "blockBytes" | "blocksPerFile" | "checksumState">;

/** Offsets in the page header (storage/bufpage.h), which begins with the LSN. */
const CHECKSUM_OFFSET = 8;
const SPECIAL_OFFSET = 16;
/** The special space (access/gist.h) begins with the LSN of the page's last split, and ends with this ID. */
const SPECIAL_BYTES = 16;
const GIST_PAGE_ID = 0xff81;
/** GistBuildLSN, as its high and low half. It precedes every value of the counter. */
const BUILD_LSN = Buffer.from([0, 0, 0, 0, 1, 0, 0, 0]);
const BLOCKS_PER_READ = 128;

function isGistPage(page: Buffer, blockBytes: number): boolean {
  return (
    page.length === blockBytes &&
    page.readUInt16LE(SPECIAL_OFFSET) === blockBytes - SPECIAL_BYTES &&
    page.readUInt16LE(blockBytes - 2) === GIST_PAGE_ID
  );
}

export async function isGistIndex(initFork: string, { blockBytes }: PageFormat): Promise<boolean> {
  return isGistPage(await readFile(initFork), blockBytes);
}

/**
 * Gives each page the LSNs of a newly built index, and syncs the file. The index is valid with any value of the counter
 * afterwards. A page whose checksum is wrong keeps that checksum.
 * @param segment the number of this file within the main fork.
 */
export async function resetGistLsns(path: string, segment: number, format: PageFormat): Promise<void> {
  const { blockBytes, blocksPerFile, checksumState } = format;
  const buffer = Buffer.alloc(BLOCKS_PER_READ * blockBytes);
  const handle = await open(path, "r+");
  try {
    for (let first = 0; ;) {
      const { bytesRead } = await handle.read(buffer, 0, buffer.length, first * blockBytes);
      const blocks = Math.floor(bytesRead / blockBytes);
      if (blocks === 0) break;
      for (let index = 0; index < blocks; index++) {
        const page = buffer.subarray(index * blockBytes, (index + 1) * blockBytes);
        if (isGistPage(page, blockBytes)) resetPage(page, segment * blocksPerFile + first + index, checksumState !== 0);
      }
      for (let done = 0; done < blocks * blockBytes;)
        done += (await handle.write(buffer, done, blocks * blockBytes - done, first * blockBytes + done)).bytesWritten;
      first += blocks;
      noteProgress();
    }
    await handle.datasync();
  } finally {
    await handle.close();
  }
}

function resetPage(page: Buffer, block: number, hasChecksum: boolean): void {
  const stored = page.readUInt16LE(CHECKSUM_OFFSET);
  const wasValid = hasChecksum && pageChecksum(page, block) === stored;
  BUILD_LSN.copy(page, 0);
  BUILD_LSN.copy(page, page.length - SPECIAL_BYTES);
  page.writeUInt16LE(wasValid ? pageChecksum(page, block) : stored, CHECKSUM_OFFSET);
}
