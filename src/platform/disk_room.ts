import { statfsSync, statSync } from "node:fs";
import { formatMegabytes } from "./format.js";

/** A clone can exceed PostgreSQL's estimate, because WAL is written and files grow during the copy. */
const MORE_RATIO = 1.02;

/** The disk space that must remain free after a clone. */
export const KEEP_FREE_BYTES = 64 * 2 ** 20;

/** Insufficient disk space. The message names a directory on the affected disk. */
export class NoRoom extends Error {
  override readonly name = "NoRoom";
  readonly code = "ENOSPC";

  constructor(folder: string, obstacle: string) {
    super(`not enough disk space in ${folder}: ${obstacle}`);
  }
}

/** Describes the shortage if `bytes` do not fit, otherwise returns null. Space reserved for root does not count. */
export function obstacleTo(folder: string, bytes: number, keepFreeBytes: number): string | null {
  const { bavail, bsize } = statfsSync(folder);
  const freeBytes = bavail * bsize;
  const neededBytes = bytes * MORE_RATIO + keepFreeBytes;
  return freeBytes >= neededBytes
    ? null
    : `${formatMegabytes(neededBytes, Math.ceil)} required, but only ${formatMegabytes(freeBytes, Math.ceil)} free`;
}

export interface RoomNeeded {
  readonly folder: string;
  readonly bytes: number;
}

/** Adds up the requirements of directories on the same device. @throws {NoRoom} */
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
