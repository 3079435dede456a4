/**
 * Streams the WAL of the local primary and discards it. A walsender sends only flushed WAL, so everything received is on
 * this node's disk and can be reported as flushed.
 */
import type { Client, Connection, Submittable } from "pg";
import { formatLsn, type Lsn } from "../../core/wal/lsn.js";
import { Periodic } from "../../platform/periodic.js";
import type { Identity } from "./revoke.js";

/** A walsender ignores status updates until it has caught up, so they are repeated. */
const STATUS_INTERVAL_MS = 200;
const FIRST_REPEAT_MS = 10;
/** The PostgreSQL epoch (2000-01-01) in microseconds since the Unix epoch. */
const EPOCH_US = 946_684_800_000_000n;

/** A method of `pg` that its type declarations omit. */
type CopyBoth = Connection & { sendCopyFromChunk(chunk: Buffer): void };

/** Runs until the connection ends or the signal is aborted, and then closes the client. */
export async function acknowledgeWal(
  client: Client,
  { timeline, lsn }: Pick<Identity, "timeline" | "lsn">,
  signal: AbortSignal,
): Promise<void> {
  const acks = new AckStream(timeline, lsn);
  const end = () => acks.end();
  signal.addEventListener("abort", end, { once: true });
  let pauseMs = FIRST_REPEAT_MS / 2;
  const nextPauseMs = () => {
    pauseMs = Math.min(2 * pauseMs, STATUS_INTERVAL_MS);
    return pauseMs;
  };
  const statusTimer = new Periodic(() => acks.reply(), { pauseMs: nextPauseMs }).start();
  try {
    if (signal.aborted) return;
    client.query(acks);
    await acks.finished;
  } finally {
    void statusTimer.stop();
    signal.removeEventListener("abort", end);
    await client.end();
  }
}

/** START_REPLICATION as a `pg` query. Replies to each WAL message with its end LSN. */
class AckStream implements Submittable {
  readonly finished: Promise<void>;
  readonly #command: string;
  #settle: { readonly done: () => void; readonly fail: (error: unknown) => void };
  #connection: CopyBoth | null = null;
  #flushed: Lsn;

  constructor(timeline: bigint, from: Lsn) {
    this.#flushed = from;
    this.#command = `START_REPLICATION PHYSICAL ${formatLsn(from)} TIMELINE ${timeline}`;
    const noop = () => undefined;
    this.#settle = { done: noop, fail: noop };
    this.finished = new Promise((done, fail) => {
      this.#settle = { done, fail };
    });
  }

  submit(connection: Connection): void {
    this.#connection = connection as CopyBoth;
    connection.once("replicationStart", () => this.reply());
    connection.once("end", () => this.#settle.done());
    connection.query(this.#command);
  }

  /** https://www.postgresql.org/docs/current/protocol-replication.html */
  handleCopyData({ chunk }: { readonly chunk: Buffer }): void {
    const HEADER_BYTES = 25;
    const [kind] = chunk;
    if (kind === 0x77 /* w: WAL */) {
      const end = chunk.readBigUInt64BE(1) + BigInt(chunk.length - HEADER_BYTES);
      if (end > this.#flushed) this.#flushed = end;
      this.reply();
    } else if (kind === 0x6b /* k: keepalive, whose last byte asks for a reply */ && chunk.at(-1) === 1) this.reply();
  }

  reply(): void {
    const reply = Buffer.alloc(34);
    reply.write("r");
    for (const at of [1, 9, 17]) reply.writeBigUInt64BE(this.#flushed, at);
    reply.writeBigInt64BE(BigInt(Date.now()) * 1000n - EPOCH_US, 25);
    this.#connection?.sendCopyFromChunk(reply);
  }

  end(): void {
    this.#connection?.stream.destroy();
    this.#settle.done();
  }

  handleError(error: unknown): void {
    this.#settle.fail(error);
  }

  handleReadyForQuery(): void {
    this.#settle.done();
  }

  handleRowDescription(): void {}
  handleDataRow(): void {}
  handleCommandComplete(): void {}
  handleEmptyQuery(): void {}
  handlePortalSuspended(): void {}
}
