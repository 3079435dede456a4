/**
 * Writes streamed WAL into a running standby's `pg_wal`, as its walreceiver would:
 * design/promotion.md#replay-lag
 */

import { constants } from "node:fs";
import { copyFile, type FileHandle, open, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { Position, Term } from "../../core/wal/position.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { wrapError } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { historyFileName } from "../data_directory/history_file.js";
import { abortPartialRecord } from "../data_directory/partial_record.js";
import { writePlaceholders } from "../data_directory/placeholders.js";
import { type Segment, segmentName } from "../data_directory/segment_name.js";
import { markDone } from "../server/archive_status.js";
import type { WalSink } from "./stream.js";

/** A server that is still starting would remove a file with its own prefix, `xlogtemp`. */
const TEMPORARY = "quorate_interim.tmp";

/** Read as a record length or a page header, these bytes mark the end of WAL. */
const END_OF_WAL = Buffer.alloc(8);

export class PgWalSink implements WalSink {
  private current: (Segment & { readonly handle: FileHandle }) | null = null;
  /** The switch point of the last timeline that this sink started, or null if there is none. */
  switchedAt: Lsn | null = null;
  isWriting = false;

  private constructor(
    private readonly dataDir: string,
    private readonly user: OsUser,
    readonly segmentBytes: number,
    private end: Position,
    private readonly leadersTimeline: Term,
  ) {}

  /** @param end the end of the last complete record. No walreceiver may be running or able to start. */
  static async open(dataDir: string, user: OsUser, end: Position, leadersTimeline: Term): Promise<PgWalSink> {
    return new PgWalSink(dataDir, user, (await readControlData(dataDir)).walSegmentBytes, end, leadersTimeline);
  }

  get flushedTo(): Lsn {
    return this.end.lsn;
  }

  get timeline(): Term {
    return this.end.timeline;
  }

  /** All connections stream the same established timeline, so the rest of a partially received record will follow. */
  resume(): Promise<Position> {
    return Promise.resolve(this.end);
  }

  append(timeline: Term, chunks: readonly Buffer[]): Promise<void> {
    return this.storing(async () => {
      for (let remaining of chunks) {
        while (remaining.length > 0) {
          const { lsn } = this.end;
          const offset = Number(lsn % BigInt(this.segmentBytes));
          const handle = await this.handleOf(this.segmentAt(timeline, lsn));
          const bytes = Math.min(remaining.length, this.segmentBytes - offset);
          // After a power failure, complete records may follow a hole. Once the hole is filled, replay must not pass
          // the switch point.
          if (timeline !== this.leadersTimeline && offset + bytes < this.segmentBytes)
            await handle.write(END_OF_WAL, 0, END_OF_WAL.length, offset + bytes);
          const { bytesWritten } = await handle.write(remaining, 0, bytes, offset);
          this.end = { timeline, lsn: lsn + BigInt(bytesWritten) };
          remaining = remaining.subarray(bytesWritten);
          if (offset + bytesWritten === this.segmentBytes) await this.finish(this.segmentAt(timeline, lsn));
        }
      }
    });
  }

  /**
   * The new timeline's first segment gets its name only when it is complete up to the switch point
   * (design/postgres.md#trap-2, design/postgres.md#trap-3).
   */
  branch({ timeline }: History, switchPoint: Lsn, file: Buffer): Promise<void> {
    return this.storing(async () => {
      const { dataDir, user } = this;
      const held = this.end.timeline;
      const before = this.segmentAt(held, switchPoint);
      const offset = Number(switchPoint % BigInt(this.segmentBytes));
      await abortPartialRecord({ dataDir, position: { timeline: held, lsn: switchPoint } }, user);
      const start = offset === 0 ? null : { path: this.path(before), bytes: offset };
      const history = historyFileName(timeline);
      // Run the syncs concurrently, because commits wait for them. A start removes both files if the timeline has no
      // record.
      const written = await Promise.allSettled([
        this.create({ ...before, timeline }, start),
        writeFileDurably({ path: join(dataDir, "pg_wal", history), content: file.toString(), user }),
        markDone(dataDir, user, offset === 0 ? [history] : [history, this.name(before)]),
        this.close(),
      ]);
      for (const result of written) if (result.status === "rejected") throw result.reason;
      await writePlaceholders({ dataDir, held, term: timeline, user });
      this.end = { timeline, lsn: switchPoint };
      this.switchedAt = switchPoint;
    });
  }

  async close(): Promise<void> {
    const { current } = this;
    this.current = null;
    await current?.handle.close();
  }

  private async storing(store: () => Promise<void>): Promise<void> {
    this.isWriting = true;
    try {
      await store();
    } catch (cause) {
      throw wrapError("WAL_NOT_STORED", "could not write WAL: ", cause);
    } finally {
      this.isWriting = false;
    }
  }

  /**
   * Marks the segment as archived, since only the leader archives. Otherwise this node would archive it after a
   * promotion.
   */
  private async finish(segment: Segment): Promise<void> {
    await this.close();
    await markDone(this.dataDir, this.user, [this.name(segment)]);
  }

  /** Writes through this handle are durable when they return. A recycled file is overwritten in place. */
  private async handleOf(segment: Segment): Promise<FileHandle> {
    if (this.current?.timeline === segment.timeline && this.current.number === segment.number)
      return this.current.handle;
    await this.close();
    if (!(await exists(this.path(segment)))) await this.create(segment, null);
    const handle = await open(this.path(segment), constants.O_WRONLY | constants.O_DSYNC);
    this.current = { ...segment, handle };
    return handle;
  }

  /** Creates or replaces a full-size segment. It is left sparse, because commits wait in the meantime. */
  private async create(segment: Segment, start: { path: string; bytes: number } | null): Promise<void> {
    const directory = join(this.dataDir, "pg_wal");
    const temporary = join(directory, TEMPORARY);
    await rm(temporary, { force: true });
    // Let the kernel copy or share the blocks. Reading 16 MB into this process is slow while replay uses the CPU.
    if (start !== null) await copyFile(start.path, temporary, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
    const handle = await open(temporary, start === null ? "wx" : constants.O_WRONLY | constants.O_NOFOLLOW, 0o600);
    try {
      if (this.user.drop) await handle.chown(this.user.uid, this.user.gid);
      if (start !== null) await handle.truncate(start.bytes);
      await handle.truncate(this.segmentBytes);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(temporary, this.path(segment));
    await syncDirectory(directory);
  }

  private segmentAt(timeline: Term, lsn: Lsn): Segment {
    return { timeline, number: lsn / BigInt(this.segmentBytes) };
  }

  private name(segment: Segment): string {
    return segmentName(segment, BigInt(this.segmentBytes));
  }

  private path(segment: Segment): string {
    return join(this.dataDir, "pg_wal", this.name(segment));
  }
}
