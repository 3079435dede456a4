/** The WAL segment files of a witness, named as in `pg_wal`. */
import { constants, writevSync } from "node:fs";
import { type FileHandle, open, readdir, rename, rm, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { Lsn } from "../core/wal/lsn.js";
import type { Term } from "../core/wal/position.js";
import { syncDirectory } from "../platform/durable_files.js";
import { ifExists } from "../platform/exists.js";
import { parseSegmentName, type Segment, segmentName } from "../postgres/data_directory/segment_name.js";

/** On a slower disk, the thread pool overhead is negligible. */
const FAST_WRITE_MS = 2;
/** Larger than the WAL of a few commits. */
const SMALL_WRITE_BYTES = 2 ** 16;

/**
 * A round trip through Node's thread pool takes as long as a write to a fast disk, and a commit waits for both. A
 * blocking write avoids the round trip, but a stalled disk then makes the whole witness unresponsive.
 */
export class AdaptiveWriter {
  /** Whether another node renews the leader's lease, so that an unresponsive witness does not affect the leader. */
  mayBlock = false;
  private lastMs = Number.POSITIVE_INFINITY;

  /** @returns the number of bytes written. */
  async write(handle: Pick<FileHandle, "fd" | "writev">, chunks: Buffer[], bytes: number, at: number): Promise<number> {
    const blocks = this.mayBlock && bytes <= SMALL_WRITE_BYTES && this.lastMs < FAST_WRITE_MS;
    const startedMs = performance.now();
    const written = blocks ? writevSync(handle.fd, chunks, at) : (await handle.writev(chunks, at)).bytesWritten;
    this.lastMs = performance.now() - startedMs;
    return written;
  }
}

const SPARE = "spare";
const ZEROS = Buffer.alloc(2 ** 20);
/** Space left free for the state file on the same disk, without which this node can neither vote nor run. */
const KEEP_FREE_BYTES = 16 * 2 ** 20;
/** O_DSYNC makes each write durable on return, so that a commit waits for one system call instead of two. */
const WRITE_FLAGS = constants.O_RDWR | constants.O_DSYNC;

export class SegmentFiles {
  readonly writes = new AdaptiveWriter();
  private current: (Segment & { readonly handle: FileHandle }) | null = null;
  /** The next segment is preallocated, so that commits do not wait while it is zero-filled. */
  private spare: Promise<void> | null = null;

  constructor(
    private readonly dir: string,
    readonly segmentBytes: number,
  ) {}

  async list(): Promise<readonly Segment[]> {
    const segments = (await readdir(this.dir)).flatMap(
      (name) => parseSegmentName(name, BigInt(this.segmentBytes)) ?? [],
    );
    return segments.sort((a, b) =>
      a.number < b.number ? -1 : a.number > b.number ? 1 : Number(a.timeline - b.timeline),
    );
  }

  numberOf(lsn: Lsn): bigint {
    return lsn / BigInt(this.segmentBytes);
  }

  startOf({ number }: Pick<Segment, "number">): Lsn {
    return number * BigInt(this.segmentBytes);
  }

  /** Writes the chunks starting at `lsn`, and resolves once they are durable. */
  async write(timeline: Term, lsn: Lsn, chunks: readonly Buffer[]): Promise<void> {
    let at = lsn;
    let remaining = chunks;
    while (remaining.length > 0) {
      const offset = Number(at % BigInt(this.segmentBytes));
      const [now, later] = split(remaining, this.segmentBytes - offset);
      const segment = { timeline, number: this.numberOf(at) };
      // Avoid an await here, so that the write overlaps with the caller's parsing of the same bytes.
      const handle = this.currentHandle(segment) ?? (await this.openForWriting(segment));
      const bytes = now.reduce((sum, { length }) => sum + length, 0);
      if ((await this.writes.write(handle, now, bytes, offset)) !== bytes) throw diskFullError();
      at += BigInt(bytes);
      remaining = later;
    }
  }

  /** Starts a timeline. Its first segment begins with a copy of the old timeline's WAL up to the switch point. */
  async branch(from: Term, to: Term, switchLsn: Lsn): Promise<void> {
    const number = this.numberOf(switchLsn);
    const start = this.startOf({ number });
    await this.close();
    // Remove files left by an earlier attempt that received no complete record.
    await this.remove((await this.list()).filter(({ timeline }) => timeline === to).reverse());
    // Create the file even if it stays empty, because a candidate requests whole segments.
    await this.openForWriting({ timeline: to, number });
    const part = Buffer.allocUnsafeSlow(ZEROS.length);
    for (let at = start; at < switchLsn; at += BigInt(part.length))
      await this.write(to, at, [await this.read(from, at, part.subarray(0, Number(switchLsn - at)))]);
  }

  /** Reads from `lsn`, at most to the end of its segment. @returns the filled part of `into`. */
  async read(timeline: Term, lsn: Lsn, into: Buffer): Promise<Buffer> {
    const offset = Number(lsn % BigInt(this.segmentBytes));
    const target = into.subarray(0, this.segmentBytes - offset);
    if (target.length === 0) return target;
    const handle = await open(this.path({ timeline, number: this.numberOf(lsn) }), "r");
    try {
      const { bytesRead } = await handle.read(target, 0, target.length, offset);
      return target.subarray(0, bytesRead);
    } finally {
      await handle.close();
    }
  }

  /** Removes in the given order, so that an interruption leaves no gap. */
  async remove(segments: readonly Segment[]): Promise<void> {
    for (const segment of segments) await rm(this.path(segment), { force: true });
  }

  async close(): Promise<void> {
    const { current } = this;
    this.current = null;
    await current?.handle.close();
    await this.spare?.catch(() => undefined);
  }

  /**
   * A crash can leave a partial spare segment, which keeps the disk full, and directory entries that are not yet
   * durable.
   */
  async cleanUpAfterCrash(): Promise<void> {
    await this.removeSpare();
    await syncDirectory(this.dir);
  }

  private async removeSpare(): Promise<void> {
    await rm(join(this.dir, SPARE), { force: true });
  }

  private path(segment: Segment): string {
    return join(this.dir, segmentName(segment, BigInt(this.segmentBytes)));
  }

  private currentHandle({ timeline, number }: Segment): FileHandle | undefined {
    const { current } = this;
    return current?.timeline === timeline && current.number === number ? current.handle : undefined;
  }

  /** A segment is renamed into place only once it is fully allocated. */
  private async openForWriting(segment: Segment): Promise<FileHandle> {
    const { current } = this;
    this.current = null;
    await current?.handle.close();
    const path = this.path(segment);
    const existing = await ifExists(open(path, WRITE_FLAGS));
    if (existing === null) {
      const spare = this.spare ?? this.allocateSpare();
      this.spare = null;
      await spare;
      await rename(join(this.dir, SPARE), path);
    }
    const handle = existing ?? (await open(path, WRITE_FLAGS));
    // Also sync for an existing file: the attempt that renamed it may have failed at this point.
    await syncDirectory(this.dir).catch(async (error: unknown) => {
      await handle.close();
      throw error;
    });
    this.current = { ...segment, handle };
    this.spare ??= this.allocateSpare();
    // A failure is reported by the write that needs the spare segment.
    this.spare.catch(() => undefined);
    return handle;
  }

  private async allocateSpare(): Promise<void> {
    await this.removeSpare();
    const { bavail, bsize } = await statfs(this.dir);
    if (bavail * bsize < this.segmentBytes + KEEP_FREE_BYTES) throw diskFullError();
    try {
      const handle = await open(join(this.dir, SPARE), "w", 0o600);
      try {
        for (let at = 0; at < this.segmentBytes; at += ZEROS.length) await handle.write(ZEROS, 0, ZEROS.length, at);
        await handle.sync();
      } finally {
        await handle.close();
      }
    } catch (error) {
      await this.removeSpare();
      throw error;
    }
  }
}

function diskFullError(): Error {
  return Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
}

function split(chunks: readonly Buffer[], bytes: number): [Buffer[], Buffer[]] {
  const now: Buffer[] = [];
  let remaining = bytes;
  for (const [index, chunk] of chunks.entries()) {
    if (chunk.length > remaining) {
      if (remaining > 0) now.push(chunk.subarray(0, remaining));
      return [now, [chunk.subarray(remaining), ...chunks.slice(index + 1)]];
    }
    now.push(chunk);
    remaining -= chunk.length;
  }
  return [now, []];
}
