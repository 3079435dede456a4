/** The end of the cluster's log, as a witness keeps it: WAL, the history of its timelines, and what it says of the rules. */
import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import type { History } from "../core/log/history.js";
import { formatLsn, type Lsn } from "../core/log/lsn.js";
import type { Position, Term } from "../core/log/position.js";
import { writeFileDurably } from "../platform/durable_files.js";
import { CodedError, explain } from "../platform/errors.js";
import type { OsUser } from "../platform/os_user.js";
import { historyAt } from "../postgres/data_directory/history_file.js";
import type { Segment } from "../postgres/data_directory/segment_name.js";
import { continuedBytes, PAGE_HEADER_LONG_BYTES, WalWalk } from "../postgres/data_directory/wal_walk.js";
import { hearing, NO_RULES, type RulesKept } from "./rules_heard.js";
import { SegmentFiles } from "./segment_files.js";

const FILE = "log.json";
const READ_BYTES = 2 ** 20;
const NUMBER = z.string().regex(/^\d{1,20}$/);

const KEPT = z.object({
  format: z.literal(1),
  system_identifier: NUMBER,
  segment_bytes: z.number().int().positive(),
  /** Of the Postgres that wrote the log, as it says itself. */
  server_version: z.string(),
  /** The beginning of a segment. */
  from: NUMBER,
  timeline: NUMBER,
  ancestors: z.array(z.object({ timeline: NUMBER, end: NUMBER })),
  rules: z.object({
    text: z.string(),
    at: NUMBER,
    begun: z.array(z.object({ xid: z.number(), text: z.string() })).readonly(),
  }),
});

type Kept = Readonly<z.output<typeof KEPT>>;

export interface Beginning {
  readonly systemIdentifier: string;
  readonly segmentBytes: number;
  readonly serverVersion: string;
  readonly from: Lsn;
  readonly history: History;
}

/** WAL has come, and the disk did not take it. */
export class NotWritten extends Error {
  constructor(cause: unknown) {
    super(explain(cause), { cause });
  }
}

export class WalLog {
  private readonly files: SegmentFiles;
  private walk: WalWalk;
  private rules: RulesKept;
  /** Behind the last whole record; null: none has come yet. */
  private end: Lsn | null = null;
  /** Ahead of the file beside the WAL, if that could not be written. */
  private begins: Lsn;
  /** Behind the last byte on disk. */
  private flushed: Lsn;
  /** Settles when the last change of the file beside the WAL is there, or has failed. */
  private keeping: Promise<unknown> = Promise.resolve();
  private isClosed = false;

  private constructor(
    readonly dir: string,
    private readonly user: OsUser,
    private kept: Kept,
  ) {
    this.files = new SegmentFiles(dir, kept.segment_bytes);
    this.rules = kept.rules;
    this.begins = BigInt(kept.from);
    this.flushed = this.begins;
    this.walk = this.walkFrom(this.flushed, false);
  }

  /** It begins on the timeline on which its first segment ends: a leader may have no file of those before. */
  static async begin(dir: string, user: OsUser, of: Beginning): Promise<WalLog> {
    await rm(dir, { recursive: true, force: true });
    await mkdir(dir, { mode: 0o700 });
    const from = of.from - (of.from % BigInt(of.segmentBytes));
    const log = new WalLog(dir, user, {
      format: 1,
      system_identifier: of.systemIdentifier,
      segment_bytes: of.segmentBytes,
      server_version: of.serverVersion,
      from: String(from),
      ...written(historyAt(of.history, from + BigInt(of.segmentBytes) - 1n)),
      rules: NO_RULES,
    });
    await log.keep({});
    return log;
  }

  /** Null: there is none. @throws if it cannot be read, or has less than it once had. */
  static async open(dir: string, user: OsUser): Promise<WalLog | null> {
    const text = await readFile(join(dir, FILE), "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") return null;
      throw error;
    });
    if (text === null) return null;
    const log = new WalLog(dir, user, KEPT.parse(JSON.parse(text)));
    await log.findEnd();
    return log;
  }

  get systemIdentifier(): string {
    return this.kept.system_identifier;
  }

  get serverVersion(): string {
    return this.kept.server_version;
  }

  get segmentBytes(): number {
    return this.kept.segment_bytes;
  }

  get from(): Lsn {
    return this.begins;
  }

  get rulesKept(): RulesKept {
    return this.rules;
  }

  get history(): History {
    const ancestors = this.kept.ancestors.map(({ timeline, end }) => ({
      timeline: BigInt(timeline),
      end: BigInt(end),
    }));
    return { timeline: BigInt(this.kept.timeline), ancestors };
  }

  /** Behind the last whole record; null: none has come yet. */
  get position(): Position | null {
    const { end } = this;
    if (end === null) return null;
    // A timeline without a record has not begun here.
    const parent = this.history.ancestors.find((ancestor) => end <= ancestor.end);
    return { timeline: parent?.timeline ?? BigInt(this.kept.timeline), lsn: end };
  }

  get flushedTo(): Lsn {
    return this.flushed;
  }

  /** The next bytes follow the last whole record. @returns where they begin, and on which timeline. */
  async resume(): Promise<Position> {
    const next = this.position ?? { timeline: BigInt(this.kept.timeline), lsn: this.from };
    const { timeline, ancestors } = this.history;
    // The leader of a timeline without a record here may have left none: another one may go on with the timeline before.
    if (next.timeline !== timeline)
      await this.keep(
        written({ timeline: next.timeline, ancestors: ancestors.filter((before) => before.timeline < next.timeline) }),
      );
    this.beginAt(next.lsn);
    return next;
  }

  private beginAt(lsn: Lsn): void {
    this.flushed = lsn;
    this.walk = this.walkFrom(lsn, false);
  }

  /**
   * Takes the bytes that follow. They are on disk when it returns, with what they say of the rules.
   * @throws NotWritten if the disk does not take them.
   */
  async append(timeline: Term, chunks: readonly Buffer[]): Promise<void> {
    const [from, before] = [this.flushed, this.rules];
    const writing = this.files.write(timeline, from, chunks);
    const isWal = chunks.every((chunk) => this.walk.push(chunk));
    try {
      await writing;
      // Before the leader hears of these bytes: an election would miss rules that only the log has.
      if (isWal && this.rules !== this.kept.rules) await this.keep({ rules: this.rules });
    } catch (cause) {
      // The same bytes come again. Until then the rules are those of the position.
      this.rules = before;
      throw new NotWritten(cause);
    }
    if (!isWal) {
      this.rules = before;
      throw new Error("what came is no WAL that this version can read");
    }
    this.flushed = from + BigInt(chunks.reduce((sum, { length }) => sum + length, 0));
    this.end = this.walk.end ?? this.end;
  }

  /** Whether small writes may block this process from now on: `QuickWrites` in segment_files.ts */
  letWritesBlock(may: boolean): void {
    this.files.writes.mayBlock = may;
  }

  /** The leader's history goes on with another timeline from here. */
  async branch(history: History, begins: Lsn): Promise<void> {
    try {
      await this.files.branch(history.ancestors.at(-1)?.timeline ?? history.timeline, history.timeline, begins);
      await this.keep(written(history));
    } catch (cause) {
      throw new NotWritten(cause);
    }
    this.beginAt(begins);
  }

  /** Up to the end of a segment at most. */
  async read(from: Lsn, bytes: number): Promise<Buffer> {
    return this.files.read(this.ownerOf(this.files.numberOf(from)), from, Buffer.allocUnsafe(bytes));
  }

  /** Removes the segments before the record that has this byte. The last whole record stays in any case: it is the position. */
  async forget(before: Lsn): Promise<void> {
    // Another log may stand in the place of one that was closed.
    if (this.isClosed || this.end === null) return;
    const last = this.end - BigInt(this.kept.segment_bytes);
    const from = await this.segmentOfRecord(before < last ? before : last);
    if (from <= this.from) return;
    this.begins = from;
    // The files first: on a full disk nothing can be written before. Until then `chain` leaves out what is gone.
    const all = await this.files.list();
    await this.files.remove(all.filter((segment) => this.files.startOf(segment) < from));
    await this.keep({ from: String(from) });
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.keeping;
    await this.files.close();
  }

  /** A record may fill many segments, and is of no use without its beginning. */
  private async segmentOfRecord(lsn: Lsn): Promise<Lsn> {
    const segment = BigInt(this.kept.segment_bytes);
    let start = lsn - (lsn % segment);
    for (let at = lsn; start > this.from; at = start - 1n, start -= segment)
      if (start + BigInt(continuedBytes(await this.read(start, PAGE_HEADER_LONG_BYTES))) <= at) break;
    return start;
  }

  private walkFrom(from: Lsn, checked: boolean): WalWalk {
    return new WalWalk({
      from,
      checked,
      segmentBytes: this.kept.segment_bytes,
      told: (record) => {
        this.rules = hearing(this.rules, record);
      },
    });
  }

  /**
   * After a start: reads the last segments, with all checksums. What the leader has not heard of lies in the last two, since no
   * more is written at once.
   */
  private async findEnd(): Promise<void> {
    await this.files.afterStart();
    const chain = this.chain(await this.files.list());
    const [oldest] = chain;
    if (oldest !== undefined) this.begins = this.files.startOf(oldest);
    const part = Buffer.allocUnsafeSlow(READ_BYTES);
    for (let last = 3; ; last *= 2) {
      const read = chain.slice(-last);
      const [begin] = read;
      if (begin === undefined) break;
      // What an earlier try has read may lie behind the end that this one finds.
      this.rules = this.kept.rules;
      this.walk = this.walkFrom(this.files.startOf(begin), true);
      for (const segment of read) {
        // Each is complete before the next one is made.
        if (!(await this.readThrough(segment, part)) && segment !== read.at(-1))
          throw new CodedError(
            "wal_damaged",
            `its WAL is damaged in the segment that begins at ${formatLsn(this.files.startOf(segment))}`,
          );
      }
      this.end = this.walk.end;
      // One record may fill several segments. Its end counts only with its beginning, or if the leader has heard of both.
      if (last >= chain.length || (this.end !== null && this.walk.unseenBytes < this.kept.segment_bytes)) break;
    }
    // With less than it has acknowledged, its vote would let a node lead that lacks commits.
    if (this.end === null || this.end < BigInt(this.kept.rules.at))
      throw new CodedError("wal_missing", "files with its WAL are gone");
    // What they say now is written with the next WAL: a full disk must not keep this node from voting.
    this.beginAt(this.end);
  }

  /** @returns false if it holds no WAL from somewhere on. */
  private async readThrough(segment: Segment, part: Buffer): Promise<boolean> {
    const start = this.files.startOf(segment);
    for (let at = 0; at < this.kept.segment_bytes; at += READ_BYTES)
      if (!this.walk.push(await this.files.read(segment.timeline, start + BigInt(at), part))) return false;
    return true;
  }

  /**
   * One file for each segment, without a gap: that of the timeline which the history has there. A power cut may bring back some
   * that were removed. So the newest ones count, up to the first gap before them: each of these was there before the next.
   */
  private chain(all: readonly Segment[]): readonly Segment[] {
    const begin = this.files.numberOf(this.from);
    const owned = all.filter((segment) => segment.number >= begin && segment.timeline === this.ownerOf(segment.number));
    const gap = owned.findLastIndex(({ number }, index) => index > 0 && owned[index - 1]?.number !== number - 1n);
    return owned.slice(Math.max(gap, 0));
  }

  /** The timeline on which a segment ends. Its file has the beginning too, on whichever timelines that was written. */
  private ownerOf(number: bigint): Term {
    return historyAt(this.history, this.files.startOf({ number: number + 1n }) - 1n).timeline;
  }

  /** One after the other: WAL comes while old WAL goes, and neither must undo what the other has changed. */
  private keep(change: Partial<Kept>): Promise<void> {
    const turn = this.keeping.then(async () => {
      const kept = { ...this.kept, ...change };
      await writeFileDurably({ path: join(this.dir, FILE), content: `${JSON.stringify(kept)}\n`, user: this.user });
      this.kept = kept;
    });
    this.keeping = turn.catch(() => undefined);
    return turn;
  }
}

function written({ timeline, ancestors }: History): Pick<Kept, "timeline" | "ancestors"> {
  return {
    timeline: String(timeline),
    ancestors: ancestors.map((ancestor) => ({ timeline: String(ancestor.timeline), end: String(ancestor.end) })),
  };
}
