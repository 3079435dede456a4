/** The directories in pg_wal that keep truncated WAL for inspection. */
import { lstat } from "node:fs/promises";
import { join } from "node:path";
import type { Position } from "../../core/wal/position.js";
import { ifExists, listDirectory } from "../../platform/exists.js";
import { hex } from "../data_directory/segment_name.js";

export interface KeptTail {
  readonly path: string;
  readonly keptAtMs: number;
}

const NAME = /^truncated-\d+-[0-9A-F]{8}-[0-9A-F]{8}$/;

/** Depends only on the branch point, so that an interrupted truncation continues in the same directory. */
export function keptTailPath(dataDir: string, { timeline, lsn }: Position): string {
  return join(dataDir, "pg_wal", `truncated-${timeline}-${hex(lsn >> 32n)}-${hex(lsn & 0xffff_ffffn)}`);
}

/** Newest first. */
export async function listKeptTails(dataDir: string): Promise<KeptTail[]> {
  const wal = join(dataDir, "pg_wal");
  const tails: KeptTail[] = [];
  for (const name of (await listDirectory(wal)).filter((entry) => NAME.test(entry))) {
    const path = join(wal, name);
    const info = await ifExists(lstat(path));
    if (info?.isDirectory() === true) tails.push({ path, keptAtMs: Math.floor(info.mtimeMs) });
  }
  return tails.sort((a, b) => b.keptAtMs - a.keptAtMs);
}
