/** Streams WAL from one connection to a leader into a sink. */

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Client } from "pg";
import type { History } from "../../core/wal/history.js";
import { formatLsn, type Lsn, parseLsn } from "../../core/wal/lsn.js";
import type { Position, Term } from "../../core/wal/position.js";
import { Periodic } from "../../platform/periodic.js";
import { parseHistoryFile } from "../data_directory/history_file.js";
import { PAGE_BYTES } from "../data_directory/wal_records.js";
import { CopyBothQuery } from "./copy_both.js";

/** A walsender ignores status updates until it has caught up, and closes an unresponsive connection. */
const STATUS_INTERVAL_MS = 200;
/** Equivalent to a standby's `wal_receiver_timeout`, since a connection can be lost without any notification. */
const MAX_IDLE_INTERVALS = 25;
/** Reading pauses while this much WAL is waiting to be written. */
const MAX_PENDING_BYTES = 2 ** 20;
/** What may still arrive after a pause: one 128 kB message and one socket read. */
const OVERRUN_BYTES = 2 ** 18;

/** The SQLSTATE raised when the leader has already removed the requested WAL. */
export const WAL_REMOVED = "58P01";

/** Stores streamed WAL, either for a witness or in a standby's `pg_wal`. */
export interface WalSink {
  readonly segmentBytes: number;
  /** The end of the flushed WAL. */
  readonly flushedTo: Lsn;
  /** Called for each connection. Returns the position to start streaming from. */
  resume(): Promise<Position>;
  /** Stores the bytes that follow `flushedTo`, and resolves once they are flushed. */
  append(timeline: Term, chunks: readonly Buffer[]): Promise<void>;
  /**
   * Switches to the next timeline in the leader's history. @param file the timeline's history file, as sent by the
   * leader.
   */
  branch(history: History, switchPoint: Lsn, file: Buffer): Promise<void>;
}

/** WAL that a sidecar sends to a candidate, from a witness or from the `pg_wal` of a stopped server. */
export interface ServedWal {
  readonly position: Position | null;
  readonly history: History;
  /** The start of the oldest WAL. */
  readonly from: Lsn;
  readonly systemIdentifier: string;
  readonly serverVersion: string;
  /** May return fewer bytes. */
  read(lsn: Lsn, length: number): Promise<Buffer>;
}

export interface StreamOptions {
  readonly client: Client;
  readonly log: WalSink;
  /** Null to stream without a slot, in which case the connection counts for no commit. */
  readonly slot: string | null;
  readonly began?: () => void;
  /** Called whenever the flush LSN advances. */
  readonly moved?: () => void;
  readonly signal: AbortSignal;
}

/**
 * Resolves when the connection closes or the signal aborts, once all received WAL is flushed. @throws if WAL could not
 * be written.
 */
export async function streamWal(options: StreamOptions): Promise<void> {
  const { client, log, slot, signal } = options;
  let { timeline, lsn } = await log.resume();
  const slotClause = slot === null ? "" : `SLOT "${slot}" `;
  while (!signal.aborted) {
    const next = await streamTimeline(
      options,
      timeline,
      `START_REPLICATION ${slotClause}PHYSICAL ${formatLsn(lsn)} TIMELINE ${timeline}`,
    );
    const [number, switchPoint] = next ?? [];
    if (number === undefined || switchPoint === undefined) return;
    const { rows } = await client.query<{ content: string | Buffer }>(`TIMELINE_HISTORY ${Number(number)}`);
    const file = Buffer.from(rows[0]?.content ?? "");
    const read = parseHistoryFile(BigInt(number), file);
    if (read.kind !== "history") throw new Error(`the leader sent no valid history file for timeline ${number}`);
    // PostgreSQL refuses such a request, but a witness only ends the timeline.
    if (parseLsn(switchPoint) < lsn)
      throw new Error(`the local WAL has diverged: timeline ${timeline} of the source ends at ${switchPoint}`);
    await log.branch(read.history, parseLsn(switchPoint), file);
    [timeline, lsn] = [read.history.timeline, parseLsn(switchPoint)];
  }
}

function streamTimeline(options: StreamOptions, timeline: Term, command: string): Promise<readonly string[] | null> {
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
      writer.enqueue(from, bytes);
      if (writer.waitingBytes > MAX_PENDING_BYTES) query.pause();
    },
  });
  writer.on({ caughtUp: () => query.resume(), failed: () => query.end() });
  const end = () => query.end();
  let idleIntervals = 0;
  const reportStatus = () => {
    // Nothing is read while writes are pending. Count intervals instead of elapsed time, because this process may
    // itself have been frozen.
    idleIntervals = query.hasReceived || writer.waitingBytes > 0 ? 0 : idleIntervals + 1;
    query.hasReceived = false;
    if (idleIntervals > MAX_IDLE_INTERVALS) query.end();
    // Request a reply once a second while the leader is idle.
    else query.report(idleIntervals % 5 === 4);
  };
  const statusTimer = new Periodic(reportStatus, { intervalMs: STATUS_INTERVAL_MS }).start();
  signal.addEventListener("abort", end, { once: true });
  if (!signal.aborted) client.query(query);
  else end();
  return query.finished
    .finally(() => {
      void statusTimer.stop();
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

interface WriterListeners {
  readonly caughtUp: () => void;
  readonly failed: () => void;
}

/** Batches all WAL that arrived during the previous flush into one flush. */
class Writer {
  /** Double buffering: one buffer fills while the other is written. */
  private filling = Buffer.allocUnsafeSlow(MAX_PENDING_BYTES + OVERRUN_BYTES);
  private spare = Buffer.allocUnsafeSlow(MAX_PENDING_BYTES + OVERRUN_BYTES);
  waitingBytes = 0;
  private next: Lsn;
  private working: Promise<void> | null = null;
  private error: unknown = null;
  private listeners: WriterListeners = { caughtUp: () => undefined, failed: () => undefined };

  constructor(
    private readonly log: WalSink,
    private readonly timeline: Term,
    private readonly written: () => void,
  ) {
    this.next = log.flushedTo;
  }

  on(listeners: WriterListeners): void {
    this.listeners = listeners;
  }

  enqueue(from: Lsn, bytes: Buffer): void {
    if (this.error !== null) return;
    if (from !== this.next) {
      this.fail(new Error(`the leader sent WAL starting at ${formatLsn(from)}, expected ${formatLsn(this.next)}`));
      return;
    }
    this.next += BigInt(bytes.length);
    const all = this.waitingBytes + bytes.length;
    if (all > this.filling.length) this.filling = Buffer.concat([this.filling], 2 * all);
    bytes.copy(this.filling, this.waitingBytes);
    this.waitingBytes = all;
    this.working ??= new Promise<void>((go) => setImmediate(go)).then(() => this.work());
  }

  /** @throws if any received WAL could not be written. */
  async settled(): Promise<void> {
    while (this.working !== null) await this.working;
    if (this.error !== null) throw this.error;
  }

  private async work(): Promise<void> {
    try {
      while (this.waitingBytes > 0 && this.error === null) {
        const bytes = this.filling.subarray(0, this.waitingBytes);
        [this.filling, this.spare, this.waitingBytes] = [this.spare, this.filling, 0];
        this.listeners.caughtUp();
        // Append at most one segment at a time. After a crash, a witness verifies no more than that for unacknowledged
        // WAL. Like PostgreSQL, split a record only at a page boundary (`isRecordEnd`).
        for (let at = 0; at < bytes.length;) {
          const end = at + this.log.segmentBytes - Number(this.log.flushedTo % BigInt(PAGE_BYTES));
          await this.log.append(this.timeline, [bytes.subarray(at, end)]);
          at = end;
        }
        this.written();
        trackBufferGarbage(bytes.length);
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
    this.listeners.failed();
  }
}

const GC_INTERVAL_BYTES = 2 ** 20;

type Collect = (how: { readonly type: "minor" }) => void;

let collect: Collect | null = null;
let bytesSinceGc = 0;

/**
 * Records that this many bytes of buffers have become garbage.
 *
 * Each socket read allocates a new buffer, and V8 frees them only after about 32 MB of garbage. The process never
 * returns that memory, so a witness would stay twice as large as an idle sidecar. More frequent minor collections
 * prevent this, and take well under a millisecond.
 */
export function trackBufferGarbage(bytes: number): void {
  bytesSinceGc += bytes;
  if (bytesSinceGc < GC_INTERVAL_BYTES) return;
  bytesSinceGc = 0;
  if (collect === null) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as Collect;
  }
  collect({ type: "minor" });
}
