/**
 * Exposes the output of a walsender as a sequence of messages, with a bounded buffer and backpressure.
 *
 * The service in `pg-logical-replication` is not used because it confirms everything it has received every ten seconds.
 * A consumer that crashed before acknowledging those changes would lose them.
 */
import type { Client, Connection, Submittable } from "pg";
import type { Lsn } from "../../../core/wal/lsn.js";
import { Periodic } from "../../../platform/periodic.js";
import { missingChangesError } from "../decide/failure.js";
import { Decoder, type Message } from "./pgoutput.js";

/** The buffer limit. It can be exceeded by one socket read. */
const BUFFER_MAX_BYTES = 1 << 20;
const STATUS_INTERVAL_MS = 2_000;
/** Delay for batching acknowledgements into one status update. */
const STATUS_DELAY_MS = 50;
/** PostgreSQL's epoch, 2000-01-01, in microseconds since the Unix epoch. */
const EPOCH_US = 946_684_800_000_000n;
const WAL_HEADER_BYTES = 25;

/**
 * SQLSTATE of the warning that PostgreSQL 18 sends when it skips changes because a publication did not exist when they
 * were written. The message text is localized and cannot be matched.
 */
const NOT_IN_PREREQUISITE_STATE = "55000";

/**
 * Since PostgreSQL 17, this function warns with the same code while decoding waits for a standby. No change is skipped.
 */
const WAITS_FOR_STANDBY = "StandbySlotsHaveCaughtup";

/** Methods that `pg` implements but omits from its type declarations. */
type CopyBoth = Connection & { sendCopyFromChunk(chunk: Buffer): void; endCopyFrom(): void };

interface BufferedMessage {
  readonly message: Message;
  readonly bytes: number;
}

export interface StreamEvents {
  /** Called when a BEGIN message arrives, before it is consumed. */
  readonly onBegin: (lsn: Lsn) => void;
}

export class ChangeStream implements Submittable {
  readonly #command: string;
  readonly #events: StreamEvents;
  readonly #decoder = new Decoder();
  readonly #connection: CopyBoth;
  readonly #timer: Periodic;
  #statusTimer: NodeJS.Timeout | null = null;
  #buffer: BufferedMessage[] = [];
  /** Index of the first unconsumed message in the buffer. */
  #next = 0;
  #bytes = 0;
  #paused = false;
  #reader: { readonly take: (message: Message) => void; readonly fail: (error: unknown) => void } | null = null;
  #failure: unknown = null;
  #ended: () => void = () => undefined;
  #confirmed: Lsn;
  /** True between the arrival of a BEGIN and that of its COMMIT. */
  #inTransaction = false;
  #keepaliveLsn: Lsn = 0n;
  #lastContactMs = performance.now();

  /** @param from commits before this LSN are skipped. 0 starts at the slot's confirmed position. */
  constructor(
    client: Client,
    { slot, publications, from }: { slot: string; publications: string; from: Lsn },
    events: StreamEvents,
  ) {
    const at = `${(from >> 32n).toString(16)}/${(from & 0xffffffffn).toString(16)}`;
    this.#command = `START_REPLICATION SLOT ${slot} LOGICAL ${at} (proto_version '1', publication_names ${publications})`;
    this.#events = events;
    this.#confirmed = from;
    this.#connection = client.connection as CopyBoth;
    this.#timer = new Periodic(() => this.#sendStatus(), { intervalMs: STATUS_INTERVAL_MS, keepAlive: true }).start();
    client.on("notice", ({ code, message, routine }) => {
      if (code === NOT_IN_PREREQUISITE_STATE && routine !== WAITS_FOR_STANDBY)
        this.#fail(missingChangesError(message ?? "PostgreSQL skipped changes"));
    });
    client.query(this);
  }

  submit(connection: Connection): void {
    connection.once("end", () => this.#fail(new Error("PostgreSQL closed the connection")));
    connection.query(this.#command);
  }

  /** After a connection failure, returns the buffered messages first and then rejects. */
  next(): Message | Promise<Message> {
    const buffered = this.#buffer[this.#next];
    if (buffered === undefined) {
      if (this.#failure !== null) return Promise.reject(this.#failure);
      return new Promise((take, fail) => {
        this.#reader = { take, fail };
      });
    }
    this.#next += 1;
    this.#bytes -= buffered.bytes;
    // The buffer never empties while the consumer is behind. `shift` would move a large array for each message.
    if (this.#next > this.#buffer.length / 2) {
      this.#buffer = this.#buffer.slice(this.#next);
      this.#next = 0;
    }
    if (this.#paused && this.#bytes < BUFFER_MAX_BYTES / 2) {
      this.#paused = false;
      this.#lastContactMs = performance.now();
      this.#connection.stream.resume();
    }
    return buffered.message;
  }

  /** Reports to PostgreSQL that commits before this LSN need not be sent again. */
  confirm(lsn: Lsn): void {
    if (lsn <= this.#confirmed) return;
    this.#confirmed = lsn;
    this.#statusTimer ??= setTimeout(() => this.#sendStatus(), STATUS_DELAY_MS);
  }

  get confirmed(): Lsn {
    return this.#confirmed;
  }

  /** The LSN up to which every message for this consumer has been consumed, or 0 if unknown. */
  get caughtUpLsn(): Lsn {
    return this.#buffer.length > 0 || this.#inTransaction ? 0n : this.#keepaliveLsn;
  }

  /** Time since the last message from PostgreSQL. Every status update requests a reply. */
  get sinceLastContactMs(): number {
    return this.#paused ? 0 : performance.now() - this.#lastContactMs;
  }

  /**
   * Ends the stream cleanly. When this resolves, PostgreSQL has received the last confirmation, unless the connection
   * was lost.
   */
  async end(timeoutMs: number): Promise<void> {
    if (this.#failure !== null) return;
    const ended = new Promise<void>((resolve) => {
      this.#ended = resolve;
    });
    this.#sendStatus();
    this.#connection.endCopyFrom();
    // The final response follows any remaining data, so keep reading and discard it.
    this.#connection.stream.resume();
    const timer = setTimeout(() => this.#ended(), timeoutMs);
    await ended;
    clearTimeout(timer);
  }

  /** Rejects a pending `next` without ending the stream. */
  interrupt(): void {
    this.#reader?.fail(new Error("interrupted"));
    this.#reader = null;
  }

  stop(error: unknown = new Error("the feed has ended")): void {
    void this.#timer.stop();
    if (this.#statusTimer !== null) clearTimeout(this.#statusTimer);
    this.#fail(error);
  }

  handleCopyData({ chunk }: { readonly chunk: Buffer }): void {
    this.#lastContactMs = performance.now();
    if (chunk[0] === 0x6b /* k: keepalive, whose last byte requests a reply */) {
      if (!this.#inTransaction) this.#keepaliveLsn = chunk.readBigUInt64BE(1);
      if (chunk.at(-1) === 1) this.#sendStatus();
    } else if (chunk[0] === 0x77 /* w: XLogData */) this.#receive(chunk.subarray(WAL_HEADER_BYTES));
  }

  #receive(data: Buffer): void {
    if (this.#failure !== null) return;
    let message: Message | null;
    try {
      message = this.#decoder.decode(data);
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (message === null) return;
    if (message.kind === "begin") {
      this.#inTransaction = true;
      this.#events.onBegin(message.lsn);
    } else if (message.kind === "commit") this.#inTransaction = false;
    const reader = this.#reader;
    if (reader !== null) {
      this.#reader = null;
      reader.take(message);
      return;
    }
    this.#buffer.push({ message, bytes: data.length });
    this.#bytes += data.length;
    if (this.#paused || this.#bytes < BUFFER_MAX_BYTES) return;
    this.#paused = true;
    this.#connection.stream.pause();
  }

  /** Sends a standby status update: https://www.postgresql.org/docs/current/protocol-replication.html */
  #sendStatus(): void {
    this.#statusTimer = null;
    if (this.#failure !== null) return;
    const report = Buffer.alloc(34);
    report.write("r");
    for (const at of [1, 9, 17]) report.writeBigUInt64BE(this.#confirmed, at);
    report.writeBigInt64BE(BigInt(Date.now()) * 1000n - EPOCH_US, 25);
    // Request a reply, as a liveness check.
    report[33] = 1;
    this.#connection.sendCopyFromChunk(report);
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.#reader?.fail(this.#failure);
    this.#reader = null;
    this.#ended();
  }

  handleError(error: unknown): void {
    this.#fail(error);
  }

  handleReadyForQuery(): void {
    this.#fail(new Error("PostgreSQL ended the replication stream"));
  }

  handleRowDescription(): void {}
  handleDataRow(): void {}
  handleCommandComplete(): void {}
  handleEmptyQuery(): void {}
  handlePortalSuspended(): void {}
}
