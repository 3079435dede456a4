/** The storage of a witness: recent WAL, its timeline history, and the rulesets found in it. */

import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import { Failure } from "../core/failure.js";
import type { History } from "../core/wal/history.js";
import { formatLsn, type Lsn } from "../core/wal/lsn.js";
import type { Position, Term } from "../core/wal/position.js";
import { hasCode, wrapError } from "../platform/errors.js";
import { listDirectory } from "../platform/exists.js";
import { readJsonFile, writeJsonFile } from "../platform/json_file.js";
import { Mutex } from "../platform/mutex.js";
import type { OsUser } from "../platform/process/os_user.js";
import { historyAt } from "../postgres/data_directory/history_file.js";
import type { Segment } from "../postgres/data_directory/segment_name.js";
import { continuedBytes, PAGE_HEADER_LONG_BYTES, WalWalk } from "../postgres/data_directory/wal_walk.js";
import { applyWalRecord, NO_RULESETS, type StoredRulesets } from "../postgres/rulesets/ruleset_tracker.js";
import { SegmentFiles } from "./segment_files.js";

const METADATA_FILE = "log.json";
const READ_BYTES = 2 ** 20;
const NUMBER = z.string().regex(/^\d{1,20}$/);

const METADATA_SCHEMA = z.object({
  format: z.literal(1),
  system_identifier: NUMBER,
  segment_bytes: z.number().int().positive(),
  /** As reported by the server that wrote the WAL. */
  server_version: z.string(),
  /** Always a segment boundary. */
  from: NUMBER,
  timeline: NUMBER,
  ancestors: z.array(z.object({ timeline: NUMBER, end: NUMBER })),
  rules: z.object({
    text: z.string(),
    at: NUMBER,
    begun: z.array(z.object({ xid: z.number(), text: z.string() })).readonly(),
  }),
});

type Metadata = Readonly<z.output<typeof METADATA_SCHEMA>>;

export interface WalStoreOrigin {
  readonly systemIdentifier: string;
  readonly segmentBytes: number;
  readonly serverVersion: string;
  readonly from: Lsn;
  readonly history: History;
  /** Those in effect at `from`. By default, they are awaited in the WAL. */
  readonly rulesets?: StoredRulesets;
}

/** Whether `WalStore.open` failed because of the stored contents, rather than permissions or a lack of resources. */
export function isWalDamage(error: unknown): boolean {
  return hasCode(error, "wal_damaged", "wal_missing", "EIO");
}

export class WalStore {
  private readonly files: SegmentFiles;
  private walk: WalWalk;
  private rules: StoredRulesets;
  /** The end of the last complete record, or null if none has been received. */
  private end: Lsn | null = null;
  /** The start of the stored WAL. Ahead of the metadata file if that could not be written. */
  private startLsn: Lsn;
  /** The end of the durable WAL. */
  private flushed: Lsn;
  private readonly metadataWrites = new Mutex();
  private isClosed = false;

  private constructor(
    readonly dir: string,
    private readonly user: OsUser,
    private metadata: Metadata,
  ) {
    this.files = new SegmentFiles(dir, metadata.segment_bytes);
    this.rules = metadata.rules;
    this.startLsn = BigInt(metadata.from);
    this.flushed = this.startLsn;
    this.walk = this.walkFrom(this.flushed, false);
  }

  /**
   * Starts on the timeline on which the first segment ends, because the leader may have no files of earlier timelines.
   */
  static async begin(dir: string, user: OsUser, origin: WalStoreOrigin): Promise<WalStore> {
    await rm(dir, { recursive: true, force: true });
    await mkdir(dir, { mode: 0o700 });
    const from = origin.from - (origin.from % BigInt(origin.segmentBytes));
    const wal = new WalStore(dir, user, {
      format: 1,
      system_identifier: origin.systemIdentifier,
      segment_bytes: origin.segmentBytes,
      server_version: origin.serverVersion,
      from: String(from),
      ...historyToMetadata(historyAt(origin.history, from + BigInt(origin.segmentBytes) - 1n)),
      rules: origin.rulesets ?? NO_RULESETS,
    });
    await wal.updateMetadata({});
    return wal;
  }

  /** Returns null if there is no WAL store. @throws if it is unreadable or has lost WAL. */
  static async open(dir: string, user: OsUser): Promise<WalStore | null> {
    const path = join(dir, METADATA_FILE);
    const file = await readJsonFile(path, METADATA_SCHEMA);
    if (file.kind === "damaged") throw new Failure("wal_damaged", `could not read ${path}: ${file.reason}`);
    if (file.kind === "missing") {
      if (!(await listDirectory(dir)).some((name) => /^[0-9A-F]{24}$/.test(name))) return null;
      throw new Failure("wal_missing", `${path} is missing`);
    }
    const wal = new WalStore(dir, user, file.value);
    await wal.findEnd();
    return wal;
  }

  get systemIdentifier(): string {
    return this.metadata.system_identifier;
  }

  get serverVersion(): string {
    return this.metadata.server_version;
  }

  get segmentBytes(): number {
    return this.metadata.segment_bytes;
  }

  get from(): Lsn {
    return this.startLsn;
  }

  get storedRulesets(): StoredRulesets {
    return this.rules;
  }

  get history(): History {
    const ancestors = this.metadata.ancestors.map(({ timeline, end }) => ({
      timeline: BigInt(timeline),
      end: BigInt(end),
    }));
    return { timeline: BigInt(this.metadata.timeline), ancestors };
  }

  /** The end of the last complete record, or null if none has been received. */
  get position(): Position | null {
    const { end } = this;
    if (end === null) return null;
    // A timeline counts only once it has a record.
    const parent = this.history.ancestors.find((ancestor) => end <= ancestor.end);
    return { timeline: parent?.timeline ?? BigInt(this.metadata.timeline), lsn: end };
  }

  get flushedTo(): Lsn {
    return this.flushed;
  }

  /** Prepares to append after the last complete record. @returns the timeline and LSN to stream from. */
  async resume(): Promise<Position> {
    const next = this.position ?? { timeline: BigInt(this.metadata.timeline), lsn: this.from };
    const { timeline, ancestors } = this.history;
    // A timeline without a record here may have none at all, and another leader may continue from its parent.
    if (next.timeline !== timeline)
      await this.updateMetadata(
        historyToMetadata({
          timeline: next.timeline,
          ancestors: ancestors.filter((before) => before.timeline < next.timeline),
        }),
      );
    this.resetTo(next.lsn);
    return next;
  }

  private resetTo(lsn: Lsn): void {
    this.flushed = lsn;
    this.walk = this.walkFrom(lsn, false);
  }

  /**
   * Appends WAL. On return it is durable, as is any ruleset change that it contains.
   * @throws NotWritten if the write fails.
   */
  async append(timeline: Term, chunks: readonly Buffer[]): Promise<void> {
    const [from, before] = [this.flushed, this.rules];
    const writing = this.files.write(timeline, from, chunks);
    const isWal = chunks.every((chunk) => this.walk.push(chunk));
    try {
      await writing;
      // Persist before acknowledging these bytes, or an election could miss a ruleset that exists only in the WAL.
      if (isWal && this.rules !== this.metadata.rules) await this.updateMetadata({ rules: this.rules });
    } catch (cause) {
      // The same bytes will be sent again. Until then, the rulesets must match the position.
      this.rules = before;
      throw wrapError("WAL_NOT_STORED", "", cause);
    }
    if (!isWal) {
      this.rules = before;
      throw new Error("received WAL is invalid or has an unsupported format");
    }
    this.flushed = from + BigInt(chunks.reduce((sum, { length }) => sum + length, 0));
    this.end = this.walk.end ?? this.end;
  }

  /** Sets whether small writes may block the process; see `AdaptiveWriter` in segment_files.ts. */
  allowBlockingWrites(allowed: boolean): void {
    this.files.writes.mayBlock = allowed;
  }

  /** Switches to the next timeline of the leader's history at this LSN. */
  async branch(history: History, startLsn: Lsn): Promise<void> {
    try {
      await this.files.branch(history.ancestors.at(-1)?.timeline ?? history.timeline, history.timeline, startLsn);
      await this.updateMetadata(historyToMetadata(history));
    } catch (cause) {
      throw wrapError("WAL_NOT_STORED", "", cause);
    }
    this.resetTo(startLsn);
  }

  /** Reads at most to the end of the segment. */
  async read(from: Lsn, bytes: number): Promise<Buffer> {
    return this.files.read(this.timelineOfSegment(this.files.numberOf(from)), from, Buffer.allocUnsafe(bytes));
  }

  /**
   * Removes the segments before the record that contains this LSN. Always keeps the last complete record, which defines
   * the position.
   */
  async removeBefore(before: Lsn): Promise<void> {
    // After a close, the directory may belong to another WAL store.
    if (this.isClosed || this.end === null) return;
    const last = this.end - BigInt(this.metadata.segment_bytes);
    const from = await this.segmentOfRecord(before < last ? before : last);
    if (from <= this.from) return;
    this.startLsn = from;
    // Remove the files first, because the metadata cannot be written on a full disk. Until it is, `contiguousSegments`
    // skips missing segments.
    const all = await this.files.list();
    await this.files.remove(all.filter((segment) => this.files.startOf(segment) < from));
    await this.updateMetadata({ from: String(from) });
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.metadataWrites.idle();
    await this.files.close();
  }

  /** Returns the start of the segment in which the record at `lsn` begins. A record can span many segments. */
  private async segmentOfRecord(lsn: Lsn): Promise<Lsn> {
    const segment = BigInt(this.metadata.segment_bytes);
    let start = lsn - (lsn % segment);
    for (let at = lsn; start > this.from; at = start - 1n, start -= segment)
      if (start + BigInt(continuedBytes(await this.read(start, PAGE_HEADER_LONG_BYTES))) <= at) break;
    return start;
  }

  private walkFrom(from: Lsn, checked: boolean): WalWalk {
    return new WalWalk({
      from,
      checked,
      segmentBytes: this.metadata.segment_bytes,
      onEvent: (record) => {
        this.rules = applyWalRecord(this.rules, record);
      },
    });
  }

  /**
   * Finds the WAL end at startup by reading the last segments and verifying their checksums. Unacknowledged WAL is
   * confined to the last two, because no single write is larger.
   */
  private async findEnd(): Promise<void> {
    await this.files.cleanUpAfterCrash();
    const contiguousSegments = this.contiguousSegments(await this.files.list());
    const [oldest] = contiguousSegments;
    if (oldest !== undefined) this.startLsn = this.files.startOf(oldest);
    const part = Buffer.allocUnsafeSlow(READ_BYTES);
    for (let last = 3; ; last *= 2) {
      const read = contiguousSegments.slice(-last);
      const [begin] = read;
      if (begin === undefined) break;
      // A previous iteration may have read rulesets beyond the end that this one finds.
      this.rules = this.metadata.rules;
      this.walk = this.walkFrom(this.files.startOf(begin), true);
      for (const segment of read) {
        // Each segment is complete before the next one is created.
        if (!(await this.readThrough(segment, part)) && segment !== read.at(-1))
          throw new Failure(
            "wal_damaged",
            `WAL is corrupt in the segment that starts at ${formatLsn(this.files.startOf(segment))}`,
          );
      }
      this.end = this.walk.end;
      // A record can span several segments. Its end is valid only if its start was read too, or was already
      // acknowledged.
      if (
        last >= contiguousSegments.length ||
        (this.end !== null && this.walk.unverifiedBytes < this.metadata.segment_bytes)
      )
        break;
    }
    // A witness that has lost acknowledged WAL could vote for a node that is missing commits.
    if (this.end === null || this.end < BigInt(this.metadata.rules.at))
      throw new Failure(
        "wal_missing",
        "WAL segment files are missing or corrupt, so the witness may have lost acknowledged commits",
      );
    // The rulesets are persisted with the next append, so that a full disk does not prevent this node from voting.
    this.resetTo(this.end);
  }

  /** @returns false if the valid WAL ends within the segment. */
  private async readThrough(segment: Segment, part: Buffer): Promise<boolean> {
    const start = this.files.startOf(segment);
    for (let at = 0; at < this.metadata.segment_bytes; at += READ_BYTES)
      if (!this.walk.push(await this.files.read(segment.timeline, start + BigInt(at), part))) return false;
    return true;
  }

  /**
   * Returns a gapless sequence with one file per segment, from the timeline that owns it. A power failure can bring
   * back removed files, so only those after the last gap count: each of them existed before its successor was created.
   */
  private contiguousSegments(all: readonly Segment[]): readonly Segment[] {
    const begin = this.files.numberOf(this.from);
    const owned = all.filter(
      (segment) => segment.number >= begin && segment.timeline === this.timelineOfSegment(segment.number),
    );
    const gap = owned.findLastIndex(({ number }, index) => index > 0 && owned[index - 1]?.number !== number - 1n);
    return owned.slice(Math.max(gap, 0));
  }

  /**
   * Returns the timeline on which a segment ends. That timeline's file contains the whole segment, including earlier
   * timelines.
   */
  private timelineOfSegment(number: bigint): Term {
    return historyAt(this.history, this.files.startOf({ number: number + 1n }) - 1n).timeline;
  }

  /**
   * Updates the metadata file. Updates are serialized so that appending and removing WAL do not overwrite each other's
   * changes.
   */
  private updateMetadata(change: Partial<Metadata>): Promise<void> {
    return this.metadataWrites.run(async () => {
      const metadata = { ...this.metadata, ...change };
      await writeJsonFile(join(this.dir, METADATA_FILE), metadata, { user: this.user, checksum: true });
      this.metadata = metadata;
    });
  }
}

function historyToMetadata({ timeline, ancestors }: History): Pick<Metadata, "timeline" | "ancestors"> {
  return {
    timeline: String(timeline),
    ancestors: ancestors.map((ancestor) => ({ timeline: String(ancestor.timeline), end: String(ancestor.end) })),
  };
}
