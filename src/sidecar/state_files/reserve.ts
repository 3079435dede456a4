/** Reserves disk space and inodes for writes that must succeed even when the disk is full. */
import { randomBytes } from "node:crypto";
import { mkdir, open, rm, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { exists, listDirectory } from "../../platform/exists.js";

const CHUNK_BYTES = 2 ** 20;
const PAUSE_MS = 50;
/**
 * The amount released for a small write. Other writers on a full disk consume whatever is freed, so release it
 * gradually.
 */
export const SLICE_BYTES = 2 ** 18;
const INODES_PER_SLICE = 4;
const INODES = 48;

/** The directory of a reserve's empty files, each of which holds an inode. */
export const inodeReservePath = (path: string): string => `${path}.inodes`;

/** Whether the error or its cause is `ENOSPC` or an exceeded quota. */
function isDiskFullError(error: unknown): boolean {
  return (
    error instanceof Error &&
    (/^(ENOSPC|EDQUOT)$/.test(String(Reflect.get(error, "code"))) || isDiskFullError(error.cause))
  );
}

export class Reserve {
  private isFilling = false;
  private hasInodes = false;

  /** @param path the filler file, which is never read. */
  constructor(
    private readonly path: string,
    private readonly bytes: number,
  ) {}

  /** Refills the reserve. Call only while there is plenty of free space. */
  async hold(): Promise<void> {
    if (this.isFilling) return;
    this.isFilling = true;
    try {
      if (!this.hasInodes) await this.holdInodes();
      let size = await this.size();
      if (size >= this.bytes) return;
      // Write each chunk synchronously: syncing the state file may have to wait for all unwritten data.
      const file = await open(this.path, "as", 0o600);
      try {
        for (; size < this.bytes && this.isFilling; size += CHUNK_BYTES) {
          // Zeros may take no space on a compressing file system.
          await file.appendFile(randomBytes(CHUNK_BYTES));
          await delay(PAUSE_MS, undefined, { ref: false });
        }
      } finally {
        await file.close();
      }
    } finally {
      this.isFilling = false;
    }
  }

  private async holdInodes(): Promise<void> {
    const dir = inodeReservePath(this.path);
    // Not recursive, so that a state directory that was removed stays removed.
    if (!(await exists(dir))) await mkdir(dir, { mode: 0o700 });
    const present = new Set(await listDirectory(dir));
    for (let i = 0; i < INODES && this.isFilling; i++)
      if (!present.has(String(i))) await writeFile(join(dir, String(i)), "", { mode: 0o600 });
    this.hasInodes = this.isFilling;
  }

  /** Releases space for the next writer. Returns false if the reserve was already empty. */
  async free(bytes: number = this.bytes): Promise<boolean> {
    this.isFilling = false;
    this.hasInodes = false;
    const size = await this.size();
    if (size > 0) await truncate(this.path, Math.max(0, size - bytes));
    // ENOSPC does not distinguish a lack of inodes from a lack of blocks.
    const dir = inodeReservePath(this.path);
    const count = bytes >= this.bytes ? INODES : Math.ceil(bytes / SLICE_BYTES) * INODES_PER_SLICE;
    const names = (await listDirectory(dir)).slice(0, count);
    await Promise.all(names.map((name) => rm(join(dir, name), { force: true })));
    return size > 0 || names.length > 0;
  }

  /** Retries a small write that fails on a full disk, releasing more space each time until the reserve is empty. */
  async retryOnDiskFull<T>(write: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await write();
      } catch (error) {
        if (!isDiskFullError(error) || !(await this.free(SLICE_BYTES))) throw error;
      }
    }
  }

  private async size(): Promise<number> {
    return stat(this.path).then(
      ({ size }) => size,
      () => 0,
    );
  }
}
