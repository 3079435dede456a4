/** Checks that a tail has not reached the files of tables and indexes. */
import { opendir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { formatLsn } from "../../core/wal/lsn.js";
import { exists, ifExists } from "../../platform/exists.js";
import { noteProgress } from "../../platform/progress.js";
import type { RelationFile } from "../data_directory/record_formats.js";
import { OIDS_PER_RECORD, PAGE_BYTES } from "../data_directory/wal_records.js";
import type { CheckContext, TailObstacle } from "./obstacle.js";
import { openForReading } from "./open_file.js";
import { hasValidChecksum, isUnwritten, type PageAddress, pageLsn } from "./page.js";
import type { TailEffects } from "./tail_effects.js";
import { isBitSet } from "./visibility_map.js";

const [DEFAULT_TABLESPACE, GLOBAL_TABLESPACE] = [1663, 1664];
const FORK_SUFFIXES = ["", "_fsm", "_vm", "_init"];
const CONCURRENT_READS = 16;

type CheckedPage = PageAddress & { readonly bits?: readonly number[] };

interface FileBlocks {
  readonly relation: RelationFile;
  readonly blocks: CheckedPage[];
}

export async function pageObstacle(
  context: CheckContext,
  { pages, clearedBits }: TailEffects,
): Promise<TailObstacle | null> {
  const files = new Map<string, FileBlocks>();
  for (const page of [...pages, ...clearedBits.values()]) {
    const path = pagePath(context, page);
    const file = files.get(path) ?? { relation: page.file, blocks: [] };
    file.blocks.push(page);
    files.set(path, file);
  }
  for (const [path, file] of files) {
    const obstacle = await fileObstacle(context, path, file);
    if (obstacle !== null) return obstacle;
  }
  return null;
}

async function fileObstacle(
  context: CheckContext,
  path: string,
  { relation, blocks }: FileBlocks,
): Promise<TailObstacle | null> {
  const { dataDir, control, branch, signal } = context;
  const handle = await ifExists(openForReading(join(dataDir, path)));
  if (handle === null) {
    // A power failure can lose a new fork or segment. Without the first file, a tablespace may not be mounted.
    if (await exists(join(dataDir, relationPath(context, relation)))) return null;
    return { code: "file_missing", detail: `relation file ${path} does not exist` };
  }
  const check = async ({ block, bits }: CheckedPage): Promise<TailObstacle | null> => {
    const offset = (block % control.blocksPerFile) * PAGE_BYTES;
    const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(PAGE_BYTES), 0, PAGE_BYTES, offset);
    const page = buffer.subarray(0, bytesRead);
    if (isUnwritten(page)) return null;
    if (!hasValidChecksum(page, block))
      return { code: "invalid_page", detail: `block ${block} in ${path} is incomplete or has an incorrect checksum` };
    if (bits !== undefined) {
      if (pageLsn(page) > control.redoLsn || bits.every((bit) => isBitSet(page, bit))) return null;
      return { code: "page_written", detail: `block ${block} in ${path} has diverged visibility bits` };
    }
    if (pageLsn(page) <= branch.lsn) return null;
    return {
      code: "page_written",
      detail: `block ${block} in ${path} has diverged changes up to ${formatLsn(pageLsn(page))}`,
    };
  };
  try {
    blocks.sort((a, b) => a.block - b.block);
    for (let at = 0; at < blocks.length; at += CONCURRENT_READS) {
      signal.throwIfAborted();
      noteProgress();
      const results = await Promise.all(blocks.slice(at, at + CONCURRENT_READS).map(check));
      const obstacle = results.find((result) => result !== null);
      if (obstacle !== undefined) return obstacle;
    }
    return null;
  } finally {
    await handle.close();
  }
}

/**
 * The leader assigns the OIDs that the tail reserved again. A file with such a number can exist although its record was
 * never flushed, and replay would use it with its contents. If the tail reserved none, such a file is in the range that
 * the leader skipped: design/promotion.md#leftover-relation-files
 */
export async function newFileObstacle(context: CheckContext, { oidLimits }: TailEffects): Promise<TailObstacle | null> {
  if (oidLimits.length === 0) return null;
  // Includes the next range, whose record may not have been flushed either.
  const isReused = (oid: number) => oidLimits.some((limit) => Math.abs((oid - limit) | 0) <= OIDS_PER_RECORD);
  for (const directory of await databaseDirectories(context)) {
    for await (const { name } of await opendir(join(context.dataDir, directory), { bufferSize: 1024 })) {
      context.signal.throwIfAborted();
      noteProgress();
      if (/^\d/.test(name) && isReused(Number.parseInt(name, 10)))
        return {
          code: "file_created",
          detail: `the leader may reuse the number of relation file ${directory}/${name}`,
        };
    }
  }
  return null;
}

/** Includes the directories that contain them, since a database's directory is named after an OID too. */
async function databaseDirectories(context: CheckContext): Promise<string[]> {
  const oidsIn = async (path: string) =>
    (await readdir(join(context.dataDir, path))).filter((name) => /^\d+$/.test(name));
  const directories = ["global"];
  for (const tablespace of [DEFAULT_TABLESPACE, ...(await oidsIn("pg_tblspc")).map(Number)]) {
    const parent = tablespacePath(context, tablespace);
    directories.push(parent, ...(await oidsIn(parent)).map((database) => `${parent}/${database}`));
  }
  return directories;
}

function tablespacePath({ major, control }: CheckContext, tablespace: number): string {
  return tablespace === DEFAULT_TABLESPACE ? "base" : `pg_tblspc/${tablespace}/PG_${major}_${control.catalogVersion}`;
}

function relationPath(context: CheckContext, { tablespace, database, filenode }: RelationFile): string {
  if (tablespace === GLOBAL_TABLESPACE) return `global/${filenode}`;
  return `${tablespacePath(context, tablespace)}/${database}/${filenode}`;
}

function pagePath(context: CheckContext, { file, fork, block }: PageAddress): string {
  const suffix = FORK_SUFFIXES[fork];
  if (suffix === undefined) throw new Error(`a WAL record names the unknown fork ${fork}`);
  const segment = Math.floor(block / context.control.blocksPerFile);
  return `${relationPath(context, file)}${suffix}${segment === 0 ? "" : `.${segment}`}`;
}
