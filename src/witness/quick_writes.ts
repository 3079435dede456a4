/**
 * The way through Node's threads takes as long as a write to a quick disk, and a commit waits for both. A write that blocks spares
 * that way, but a disk that stalls then silences the whole witness.
 */
import { writevSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";

/** On a slower disk the way through a thread does not matter. */
const QUICK_MS = 2;
/** More than a few commits have. */
const SMALL_BYTES = 2 ** 16;

export class QuickWrites {
  /** Whether another node renews the leader's lease, so that a silent witness costs the leader nothing. */
  mayBlock = false;
  private lastMs = Number.POSITIVE_INFINITY;

  /** @returns how many bytes were written. */
  async write(handle: Pick<FileHandle, "fd" | "writev">, chunks: Buffer[], bytes: number, at: number): Promise<number> {
    const blocks = this.mayBlock && bytes <= SMALL_BYTES && this.lastMs < QUICK_MS;
    const beganMs = performance.now();
    const written = blocks ? writevSync(handle.fd, chunks, at) : (await handle.writev(chunks, at)).bytesWritten;
    this.lastMs = performance.now() - beganMs;
    return written;
  }
}
