import { stat, statfs } from "node:fs/promises";
import { Failure } from "../core/failure.js";
import { formatMegabytes } from "./format.js";

/** A clone can exceed PostgreSQL's estimate, because WAL is written and files grow during the copy. */
const SIZE_MARGIN_RATIO = 1.02;

/** The disk space that must remain free after a clone. */
export const KEEP_FREE_BYTES = 64 * 2 ** 20;

/** Describes the shortage if `bytes` do not fit, otherwise returns null. Space reserved for root does not count. */
export async function describeSpaceShortage(
  directory: string,
  bytes: number,
  keepFreeBytes: number,
): Promise<string | null> {
  const { bavail, bsize } = await statfs(directory);
  const freeBytes = bavail * bsize;
  const neededBytes = bytes * SIZE_MARGIN_RATIO + keepFreeBytes;
  return freeBytes >= neededBytes
    ? null
    : `${formatMegabytes(neededBytes, Math.ceil)} required, but only ${formatMegabytes(freeBytes, Math.ceil)} free`;
}

export interface SpaceRequirement {
  readonly directory: string;
  readonly bytes: number;
}

/** Adds up the requirements of directories on the same device. @throws Failure `ENOSPC` */
export async function checkDiskSpace(needed: readonly SpaceRequirement[], keepFreeBytes: number): Promise<void> {
  const disks = new Map<number, { readonly directory: string; bytes: number }>();
  for (const { directory, bytes } of needed) {
    const { dev } = await stat(directory);
    const disk = disks.get(dev);
    if (disk === undefined) disks.set(dev, { directory, bytes });
    else disk.bytes += bytes;
  }
  for (const { directory, bytes } of disks.values()) {
    const shortage = await describeSpaceShortage(directory, bytes, keepFreeBytes);
    if (shortage !== null) throw new Failure("ENOSPC", `not enough disk space in ${directory}: ${shortage}`);
  }
}
