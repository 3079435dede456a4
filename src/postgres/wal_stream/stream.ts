/** One connection to a leader, by which its WAL comes into a log. */

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Client } from "pg";
import type { History } from "../../core/log/history.js";
import { formatLsn, type Lsn, parseLsn } from "../../core/log/lsn.js";
import type { Position, Term } from "../../core/log/position.js";
import { parseHistoryFile } from "../data_directory/history_file.js";
import { CopyBothQuery } from "./copy_both.js";

/** A walsender counts no report that comes before it has caught up, and ends a connection that says nothing. */
const REPORT_EVERY_MS = 200;
/** As `wal_receiver_timeout` of a standby: a connection may be gone although nothing says so. */
const SILENT_REPORTS_MAX = 25;
/** The leader waits while so much is not on disk yet. */
const AHEAD_BYTES_MAX = 2 ** 20;
/** What may still come after that: a message of 128 kB, and one read of the socket. */
const LATE_BYTES = 2 ** 18;

/** The SQLSTATE of a leader that has the WAL no more. */
export const WAL_REMOVED = "58P01";

/** Where streamed WAL is stored: the log of a witness, or `pg_wal` of a standby. */
export interface WalSink {
  readonly segmentBytes: number;
  /** The end of the WAL that is on disk. */
  readonly flushedTo: Lsn;
  /** Called for each connection. Returns where streaming starts. */
  resume(): Promise<Position>;
  /** Stores the bytes that follow `flushedTo`, and returns once they are on disk. */
  append(timeline: Term, chunks: readonly Buffer[]): Promise<void>;
  /** The leader's history continues with another timeline from here. @param file its history file, as the leader has it. */
  branch(history: History, begins: Lsn, file: Buffer): Promise<void>;
}

export interface StreamOptions {
  readonly client: Client;
  readonly log: WalSink;
  /** Null: the connection has none, and no commit counts it. */
  readonly slot: string | null;
  readonly began?: () => void;
  /** Called whenever more is on disk. */
  readonly moved?: () => void;
  readonly signal: AbortSignal;
}

/** Ends with the connection, or with the signal. All that has come is on disk then. @throws if it could not be written. */
export async function stream(options: StreamOptions): Promise<void> {
  const { client, log, slot, signal } = options;
  let { timeline, lsn } = await log.resume();
  const by = slot === null ? "" : `SLOT "${slot}" `;
  while (!signal.aborted) {
    const next = await follow(
      options,
      timeline,
      `START_REPLICATION ${by}PHYSICAL ${formatLsn(lsn)} TIMELINE ${timeline}`,
    );
    const [number, begins] = next ?? [];
    if (number === undefined || begins === undefined) return;
    const { rows } = await client.query<{ content: string | Buffer }>(`TIMELINE_HISTORY ${Number(number)}`);
    const file = Buffer.from(rows[0]?.content ?? "");
    const read = parseHistoryFile(BigInt(number), file);
    if (read.kind !== "history") throw new Error(`the leader has no history of timeline ${number}`);
    await log.branch(read.history, parseLsn(begins), file);
    [timeline, lsn] = [read.history.timeline, parseLsn(begins)];
  }
}

function follow(options: StreamOptions, timeline: Term, command: string): Promise<readonly string[] | null> {
  const { client, log, signal, began, moved } = options;
  const writer = new Writer(log, timeline, () => {
    query.report();
    moved?.();
  });
  const query = new CopyBothQuery({
    command,
    flushed: () => log.flushedTo,
    began: () => {
      began?.();
      query.report();
    },
    wal: (from, bytes) => {
      writer.take(from, bytes);
      if (writer.waitingBytes > AHEAD_BYTES_MAX) query.pause();
    },
  });
  writer.on({ caughtUp: () => query.resume(), failed: () => query.end() });
  const end = () => query.end();
  let silent = 0;
  const again = setInterval(() => {
    // Nothing is read while the disk is behind. Counted, and not timed: this process may have been frozen itself.
    silent = query.heard || writer.waitingBytes > 0 ? 0 : silent + 1;
    query.heard = false;
    if (silent > SILENT_REPORTS_MAX) query.end();
    // Once a second on a quiet leader.
    else query.report(silent % 5 === 4);
  }, REPORT_EVERY_MS).unref();
  signal.addEventListener("abort", end, { once: true });
  if (!signal.aborted) client.query(query);
  else end();
  return query.over
    .finally(() => {
      clearInterval(again);
      signal.removeEventListener("abort", end);
    })
    .then(
      (next) => writer.settled().then(() => next),
      (error: unknown) =>
        writer.settled().then(() => {
          throw error;
        }),
    );
}

interface Heard {
  readonly caughtUp: () => void;
  readonly failed: () => void;
}

/** Brings to disk, by one flush, all that came while the last one was under way. */
class Writer {
  /** One fills while the other is written. */
  private filling = Buffer.allocUnsafeSlow(AHEAD_BYTES_MAX + LATE_BYTES);
  private other = Buffer.allocUnsafeSlow(AHEAD_BYTES_MAX + LATE_BYTES);
  waitingBytes = 0;
  private next: Lsn;
  private working: Promise<void> | null = null;
  private error: unknown = null;
  private heard: Heard = { caughtUp: () => undefined, failed: () => undefined };

  constructor(
    private readonly log: WalSink,
    private readonly timeline: Term,
    private readonly written: () => void,
  ) {
    this.next = log.flushedTo;
  }

  on(heard: Heard): void {
    this.heard = heard;
  }

  take(from: Lsn, bytes: Buffer): void {
    if (this.error !== null) return;
    if (from !== this.next) {
      this.fail(new Error(`the leader sent WAL from ${formatLsn(from)} on, and not from ${formatLsn(this.next)}`));
      return;
    }
    this.next += BigInt(bytes.length);
    const all = this.waitingBytes + bytes.length;
    if (all > this.filling.length) this.filling = Buffer.concat([this.filling], 2 * all);
    bytes.copy(this.filling, this.waitingBytes);
    this.waitingBytes = all;
    this.working ??= new Promise<void>((go) => setImmediate(go)).then(() => this.work());
  }

  /** @throws if something that came could not be written. */
  async settled(): Promise<void> {
    while (this.working !== null) await this.working;
    if (this.error !== null) throw this.error;
  }

  private async work(): Promise<void> {
    try {
      while (this.waitingBytes > 0 && this.error === null) {
        const bytes = this.filling.subarray(0, this.waitingBytes);
        [this.filling, this.other, this.waitingBytes] = [this.other, this.filling, 0];
        this.heard.caughtUp();
        // No more than a segment at once: after a crash, the witness looks no further back for what it has not reported.
        const { segmentBytes } = this.log;
        for (let at = 0; at < bytes.length; at += segmentBytes)
          await this.log.append(this.timeline, [bytes.subarray(at, at + segmentBytes)]);
        this.written();
        passed(bytes.length);
      }
    } catch (error) {
      this.fail(error);
    } finally {
      this.working = null;
    }
  }

  private fail(error: unknown): void {
    this.error = error;
    this.waitingBytes = 0;
    this.heard.failed();
  }
}

/*
 * Each read of a socket gets new memory, and V8 frees it only once some 32 MB are dead. The process never gives that back, and a
 * witness would stay twice as large as an idle sidecar. So it has the young objects collected more often, in well under a millisecond.
 */

const EVERY_BYTES = 2 ** 20;

type Collect = (how: { readonly type: "minor" }) => void;

let collect: Collect | null = null;
let since = 0;

/** So many bytes more have passed through buffers that are dead now. */
export function passed(bytes: number): void {
  since += bytes;
  if (since < EVERY_BYTES) return;
  since = 0;
  if (collect === null) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as Collect;
  }
  collect({ type: "minor" });
}
