/** Verifies the data checksums of a running server, which pg_checksums cannot: design/clones.md#corrupt-pages */

import { open, readdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { hasCode } from "../../platform/errors.js";
import { ifExists } from "../../platform/exists.js";
import type { ControlData } from "./control_data.js";

export interface PageAddress {
  /** Relative to the data directory. */
  readonly file: string;
  /** Within that file. */
  readonly block: number;
}

export interface DataFiles
  extends Pick<ControlData, "blockBytes" | "blocksPerFile" | "catalogVersion" | "checksumState"> {
  readonly dataDir: string;
}

/** These constants are part of the on-disk format (storage/checksum_impl.h). */
const LANE_SEEDS = new Int32Array([
  0x5b1f36e9, 0xb8525960, 0x02ab50aa, 0x1de66d2a, 0x79ff467a, 0x9bb9f8a3, 0x217e7cd2, 0x83e13d2c, 0xf8d4474f,
  0xe39eb970, 0x42c6ae16, 0x993216fa, 0x7b093b5d, 0x98daff3c, 0xf718902a, 0x0b1c9cdb, 0xe58f764b, 0x187636bc,
  0x5d7b3bb1, 0xe73de7de, 0x92bec979, 0xcca6c0b2, 0x304a0979, 0x85aa43d4, 0x783125bb, 0x6ca8eaa2, 0xe407eac6,
  0x4b5cfc3e, 0x9fbf8c76, 0x15ca20be, 0xf2ca9fd3, 0x959bd756,
]);
const FNV_PRIME = 16_777_619;
const CHECKSUM_OFFSET = 8;
/** pd_upper, which is zero in a page that has never been initialized. */
const UPPER_OFFSET = 14;

/** Excludes temporary relations. The group is the segment number. */
const RELATION_FILE = /^\d+(?:_(?:fsm|vm|init))?(?:\.(\d+))?$/;
const BLOCKS_PER_READ = 128;
const REREAD_PAUSE_MS = 20;
const READS = 3;

function mix(sum: number, word: number): number {
  return Math.imul(sum ^ word, FNV_PRIME) ^ ((sum ^ word) >>> 17);
}

/** Overwrites the stored checksum in `page`. @param block the number within the relation. */
export function pageChecksum(page: Buffer, block: number): number {
  page.writeUInt16LE(0, CHECKSUM_OFFSET);
  const words = new Int32Array(page.buffer, page.byteOffset, page.length / 4);
  const folded = LANE_SEEDS.reduce((result, seed, lane) => {
    let sum = seed;
    for (let at = lane; at < words.length; at += LANE_SEEDS.length) sum = mix(sum, words[at] ?? 0);
    return result ^ mix(mix(sum, 0), 0);
  }, block);
  return ((folded >>> 0) % 0xffff) + 1;
}

function isValid(files: DataFiles, { file, block }: PageAddress, page: Buffer): boolean {
  if (page.readUInt16LE(UPPER_OFFSET) === 0) return page.equals(Buffer.alloc(page.length));
  if (files.checksumState !== 1) return true;
  const segment = Number(RELATION_FILE.exec(basename(file))?.[1] ?? 0);
  return page.readUInt16LE(CHECKSUM_OFFSET) === pageChecksum(page, segment * files.blocksPerFile + block);
}

/** Whether each of the next pages is valid. Omits those that a drop or truncation has removed. */
async function verifyPages(files: DataFiles, { file, block }: PageAddress, count: number): Promise<boolean[]> {
  const { dataDir, blockBytes } = files;
  const handle = await ifExists(open(join(dataDir, file)));
  if (handle == null) return [];
  try {
    const buffer = Buffer.allocUnsafeSlow(count * blockBytes);
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, block * blockBytes);
    // If only the end of the first page is unreadable, it takes another read to get the error.
    if (bytesRead > 0 && bytesRead < blockBytes)
      await handle.read(buffer, bytesRead, 1, block * blockBytes + bytesRead);
    return Array.from({ length: Math.floor(bytesRead / blockBytes) }, (_, index) =>
      isValid(files, { file, block: block + index }, buffer.subarray(index * blockBytes, (index + 1) * blockBytes)),
    );
  } catch (error) {
    if (hasCode(error, "EIO")) return [false];
    throw error;
  } finally {
    await handle.close();
  }
}

/** One read proves nothing, because PostgreSQL may be writing the page. */
export async function isCorrupt(files: DataFiles, page: PageAddress): Promise<boolean> {
  for (let read = 1; (await verifyPages(files, page, 1))[0] === false; read++) {
    if (read === READS) return true;
    await delay(REREAD_PAUSE_MS);
  }
  return false;
}

/** Checks the pages of one of PostgreSQL's reads. @param block the number within the relation. */
export async function findCorruptPage(
  files: DataFiles,
  { file, block }: PageAddress,
  count: number,
): Promise<PageAddress | null> {
  const [first, limited] = [block % files.blocksPerFile, Math.max(1, Math.min(count, BLOCKS_PER_READ))];
  for (let index = 0; index < limited; index++) {
    const page = { file, block: first + index };
    if (await isCorrupt(files, page)) return page;
  }
  return null;
}

/** @throws if the disk of a tablespace is missing, whose files would otherwise appear to be dropped. */
async function relationDirs({ dataDir, catalogVersion }: DataFiles): Promise<string[]> {
  const below = async (dir: string) => (await readdir(join(dataDir, dir))).map((name) => join(dir, name));
  const isOid = (path: string) => /^\d+$/.test(basename(path));
  const dirs = await below("base");
  for (const link of (await below("pg_tblspc")).filter(isOid)) {
    const own = (await below(link)).find((path) => path.endsWith(`_${catalogVersion}`));
    if (own === undefined) throw new Error(`could not find the files of tablespace ${join(dataDir, link)}`);
    dirs.push(...(await below(own)));
  }
  return ["global", ...dirs.filter(isOid)];
}

export interface ScanStep {
  readonly bytes: number;
  readonly file: string;
  readonly corrupt?: PageAddress;
}

/**
 * Yields after each read, with no file open, so that the caller sets the pace.
 * @param from the file at which an interrupted scan continues. Files are read in the order of their paths.
 */
export async function* scanPages(files: DataFiles, from = ""): AsyncGenerator<ScanStep, void> {
  for (const dir of (await relationDirs(files)).sort()) {
    const names = (await ifExists(readdir(join(files.dataDir, dir)))) ?? [];
    for (const name of names.sort())
      if (RELATION_FILE.test(name) && join(dir, name) >= from) yield* scanFile(files, join(dir, name));
  }
  // A disk may have been unmounted meanwhile.
  await relationDirs(files);
}

/** Ends at the first corrupt page. */
async function* scanFile(files: DataFiles, file: string): AsyncGenerator<ScanStep, void> {
  for (let block = 0; ;) {
    const valid = await verifyPages(files, { file, block }, BLOCKS_PER_READ);
    const bytes = valid.length * files.blockBytes;
    for (const isValidPage of valid) {
      const page = { file, block: block++ };
      if (!isValidPage && (await isCorrupt(files, page))) return yield { bytes, file, corrupt: page };
    }
    yield { bytes, file };
    // A read also ends early, and without an error, in front of an unreadable block.
    if (valid.length === 0) return;
  }
}
