import { statfsSync, statSync } from "node:fs";
import { formatMegabytes } from "./format.js";

/** A clone may be larger than Postgres estimates: WAL is written and files grow while it is copied. */
const MORE_RATIO = 1.02;

/** The space that a complete clone has to leave free. */
export const KEEP_FREE_BYTES = 64 * 2 ** 20;

/** The disk has not enough room. The message names a folder on it, and says how much is free. */
export class NoRoom extends Error {
  override readonly name = "NoRoom";
  readonly code = "ENOSPC";

  constructor(folder: string, obstacle: string) {
    super(`in ${folder}: ${obstacle}`);
  }
}

/** Why the folder has no room for so many bytes; null: it has. Space that is reserved for root does not count. */
export function obstacleTo(folder: string, bytes: number, keepFreeBytes: number): string | null {
  const { bavail, bsize } = statfsSync(folder);
  const freeBytes = bavail * bsize;
  const neededBytes = bytes * MORE_RATIO + keepFreeBytes;
  return freeBytes >= neededBytes
    ? null
    : `it needs ${formatMegabytes(neededBytes, Math.ceil)}, and ${formatMegabytes(freeBytes, Math.ceil)} are free`;
}

export interface RoomNeeded {
  readonly folder: string;
  readonly bytes: number;
}

/** Folders on one disk share its room. @throws {NoRoom} */
export function checkRoom(needed: readonly RoomNeeded[], keepFreeBytes: number): void {
  const disks = new Map<number, { readonly folder: string; bytes: number }>();
  for (const { folder, bytes } of needed) {
    const { dev } = statSync(folder);
    const disk = disks.get(dev);
    if (disk === undefined) disks.set(dev, { folder, bytes });
    else disk.bytes += bytes;
  }
  for (const { folder, bytes } of disks.values()) {
    const obstacle = obstacleTo(folder, bytes, keepFreeBytes);
    if (obstacle !== null) throw new NoRoom(folder, obstacle);
  }
}
