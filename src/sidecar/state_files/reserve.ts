/** Reserves disk space for writes that must succeed even when the disk is full. */
import { randomBytes } from "node:crypto";
import { open, stat, truncate } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";

const CHUNK_BYTES = 2 ** 20;
const PAUSE_MS = 50;
/**
 * The amount released for a small write. Other writers on a full disk consume whatever is freed, so release it
 * gradually.
 */
export const SLICE_BYTES = 2 ** 18;

/** Whether the error or its cause is `ENOSPC` or an exceeded quota. */
function isDiskFullError(error: unknown): boolean {
  return (
    error instanceof Error &&
    (/^(ENOSPC|EDQUOT)$/.test(String(Reflect.get(error, "code"))) || isDiskFullError(error.cause))
  );
}

export class Reserve {
  private isFilling = false;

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

  /** Releases space for the next writer. Returns false if the reserve was already empty. */
  async free(bytes: number = this.bytes): Promise<boolean> {
    this.isFilling = false;
    const size = await this.size();
    if (size === 0) return false;
    await truncate(this.path, Math.max(0, size - bytes));
    return true;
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
