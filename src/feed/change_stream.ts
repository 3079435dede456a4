/**
 * What a walsender sends, as messages to take one by one. What is not taken yet stays with Postgres, but for a bounded part.
 *
 * `pg-logical-replication` has a service for this, which confirms by itself what it has received, every ten seconds. A consumer that
 * dies before it has acknowledged that would miss it.
 */
import type { Client, Connection, Submittable } from "pg";
import type { Lsn } from "../core/log/lsn.js";
import { changesMissing } from "./failure.js";
import { Decoder, type Message } from "./pgoutput.js";

/** So many bytes of messages wait here at most, and what one read of the socket brings on top. */
const WAITING_MAX_BYTES = 1 << 20;
const REPORT_EVERY_MS = 2_000;
/** Acknowledgements that follow one another closely travel together. */
const REPORT_SOON_MS = 50;
/** Microseconds from 1970 to 2000, from where Postgres counts. */
const EPOCH_US = 946_684_800_000_000n;
const WAL_HEADER_BYTES = 25;

/**
 * The code of the warning by which Postgres 18 says that it sends no changes, because a publication did not exist when they were
 * written. Its text is in the language of the server.
 */
const NOT_READY = "55000";

/** Since PostgreSQL 17, this function warns with the same code while decoding waits for a standby. No change is skipped. */
const WAITS_FOR_STANDBY = "StandbySlotsHaveCaughtup";

/** What `pg` has and its types lack. */
type CopyBoth = Connection & { sendCopyFromChunk(chunk: Buffer): void; endCopyFrom(): void };

interface Waiting {
  readonly message: Message;
  readonly bytes: number;
}

export interface StreamEvents {
  /** A transaction arrives, and is not taken yet. */
  readonly begins: (lsn: Lsn) => void;
}

export class ChangeStream implements Submittable {
  readonly #command: string;
  readonly #events: StreamEvents;
  readonly #decoder = new Decoder();
  readonly #connection: CopyBoth;
  readonly #timer: NodeJS.Timeout;
  #soon: NodeJS.Timeout | null = null;
  #waiting: Waiting[] = [];
  /** The first of `#waiting` that was not taken. */
  #next = 0;
  #bytes = 0;
  #paused = false;
  #taker: { readonly take: (message: Message) => void; readonly fail: (error: unknown) => void } | null = null;
  #failure: unknown = null;
  #ended: () => void = () => undefined;
  #confirmed: Lsn;
  /** Whether a transaction has begun to arrive, and not ended. */
  #within = false;
  #quietUpTo: Lsn = 0n;
  #heardMs = performance.now();

  /** @param from 0: where the slot stands. Else all commits before it are left out. */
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
    this.#timer = setInterval(() => this.#report(), REPORT_EVERY_MS);
    client.on("notice", ({ code, message, routine }) => {
      if (code === NOT_READY && routine !== WAITS_FOR_STANDBY)
        this.#fail(changesMissing(message ?? "Postgres left out changes"));
    });
    client.query(this);
  }

  submit(connection: Connection): void {
    connection.once("end", () => this.#fail(new Error("Postgres closed the connection")));
    connection.query(this.#command);
  }

  /** Rejects once the connection is gone, and what had arrived before it was taken. */
  next(): Message | Promise<Message> {
    const waiting = this.#waiting[this.#next];
    if (waiting === undefined) {
      if (this.#failure !== null) return Promise.reject(this.#failure);
      return new Promise((take, fail) => {
        this.#taker = { take, fail };
      });
    }
    this.#next += 1;
    this.#bytes -= waiting.bytes;
    if (this.#next === this.#waiting.length) {
      this.#waiting = [];
      this.#next = 0;
    }
    if (this.#paused && this.#bytes < WAITING_MAX_BYTES / 2) {
      this.#paused = false;
      this.#heardMs = performance.now();
      this.#connection.stream.resume();
    }
    return waiting.message;
  }

  /** Tells Postgres that no commit before this LSN has to come again. */
  confirm(lsn: Lsn): void {
    if (lsn <= this.#confirmed) return;
    this.#confirmed = lsn;
    this.#soon ??= setTimeout(() => this.#report(), REPORT_SOON_MS);
  }

  get confirmed(): Lsn {
    return this.#confirmed;
  }

  /** Up to here there is nothing more for this consumer than what was taken. 0: not known. */
  get quietUpTo(): Lsn {
    return this.#waiting.length > 0 || this.#within ? 0n : this.#quietUpTo;
  }

  /** For so long Postgres has been silent, although it was asked. */
  get silentMs(): number {
    return this.#paused ? 0 : performance.now() - this.#heardMs;
  }

  /** Ends in order: Postgres has the last confirmation when this resolves, unless the connection is gone. */
  async end(patienceMs: number): Promise<void> {
    if (this.#failure !== null) return;
    const over = new Promise<void>((resolve) => {
      this.#ended = resolve;
    });
    this.#report();
    this.#connection.endCopyFrom();
    // What still comes is dropped, and the last answer comes behind it.
    this.#connection.stream.resume();
    const late = setTimeout(() => this.#ended(), patienceMs);
    await over;
    clearTimeout(late);
  }

  /** Rejects a `next` that waits. The stream goes on. */
  interrupt(): void {
    this.#taker?.fail(new Error("interrupted"));
    this.#taker = null;
  }

  stop(error: unknown = new Error("the feed has ended")): void {
    clearInterval(this.#timer);
    if (this.#soon !== null) clearTimeout(this.#soon);
    this.#fail(error);
  }

  handleCopyData({ chunk }: { readonly chunk: Buffer }): void {
    this.#heardMs = performance.now();
    if (chunk[0] === 0x6b /* k: keepalive, whose last byte asks for a reply */) {
      if (!this.#within) this.#quietUpTo = chunk.readBigUInt64BE(1);
      if (chunk.at(-1) === 1) this.#report();
    } else if (chunk[0] === 0x77 /* w: a message of the plugin */) this.#arrive(chunk.subarray(WAL_HEADER_BYTES));
  }

  #arrive(data: Buffer): void {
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
      this.#within = true;
      this.#events.begins(message.lsn);
    } else if (message.kind === "commit") this.#within = false;
    const taker = this.#taker;
    if (taker !== null) {
      this.#taker = null;
      taker.take(message);
      return;
    }
    this.#waiting.push({ message, bytes: data.length });
    this.#bytes += data.length;
    if (this.#paused || this.#bytes < WAITING_MAX_BYTES) return;
    this.#paused = true;
    this.#connection.stream.pause();
  }

  /** https://www.postgresql.org/docs/current/protocol-replication.html */
  #report(): void {
    this.#soon = null;
    if (this.#failure !== null) return;
    const report = Buffer.alloc(34);
    report.write("r");
    for (const at of [1, 9, 17]) report.writeBigUInt64BE(this.#confirmed, at);
    report.writeBigInt64BE(BigInt(Date.now()) * 1000n - EPOCH_US, 25);
    // The answer shows that Postgres is there.
    report[33] = 1;
    this.#connection.sendCopyFromChunk(report);
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.#taker?.fail(this.#failure);
    this.#taker = null;
    this.#ended();
  }

  handleError(error: unknown): void {
    this.#fail(error);
  }

  handleReadyForQuery(): void {
    this.#fail(new Error("Postgres ended the stream"));
  }

  handleRowDescription(): void {}
  handleDataRow(): void {}
  handleCommandComplete(): void {}
  handleEmptyQuery(): void {}
  handlePortalSuspended(): void {}
}
