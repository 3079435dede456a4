/** START_REPLICATION as a `pg` query. https://www.postgresql.org/docs/current/protocol-replication.html */
import type { Connection, Submittable } from "pg";
import type { Lsn } from "../../core/wal/lsn.js";

/** Microseconds from the Unix epoch to PostgreSQL's epoch, the year 2000. */
const EPOCH_US = 946_684_800_000_000n;
const WAL_HEADER_BYTES = 25;

/** Methods of `pg` that are missing from its type declarations. */
type CopyBoth = Connection & { sendCopyFromChunk(chunk: Buffer): void; endCopyFrom(): void };

export interface CopyBothOptions {
  readonly command: string;
  /** This node's flush LSN. */
  readonly flushed: () => Lsn;
  readonly began: () => void;
  /** `bytes` is a view of the socket buffer, which is reused after the call. */
  readonly wal: (from: Lsn, bytes: Buffer) => void;
}

export class CopyBothQuery implements Submittable {
  /**
   * Resolves to the next timeline and its switch point when this timeline ends, or to null when the connection closes.
   */
  readonly finished: Promise<readonly string[] | null>;
  private settle: { readonly done: (next: readonly string[] | null) => void; readonly fail: (error: unknown) => void };
  private connection: CopyBoth | null = null;
  private next: readonly string[] | null = null;
  /** Whether any message has arrived since this was last reset. */
  hasReceived = true;

  constructor(private readonly options: CopyBothOptions) {
    const noop = () => undefined;
    this.settle = { done: noop, fail: noop };
    this.finished = new Promise((done, fail) => {
      this.settle = { done, fail };
    });
  }

  submit(connection: Connection): void {
    this.connection = connection as CopyBoth;
    const hasReceived = Object.entries({
      replicationStart: () => this.options.began(),
      copyDone: () => this.connection?.endCopyFrom(),
      end: () => this.settle.done(null),
    });
    for (const [event, listener] of hasReceived) connection.once(event, listener);
    // Remove the listeners: the connection is reused for the next timeline, and a timeline with no WAL to send emits
    // none of these events.
    const removeListeners = () => {
      for (const [event, listener] of hasReceived) connection.off(event, listener);
    };
    this.finished.then(removeListeners, removeListeners);
    connection.query(this.options.command);
  }

  handleCopyData({ chunk }: { readonly chunk: Buffer }): void {
    const [kind] = chunk;
    this.hasReceived = true;
    if (kind === 0x77 /* w: WAL */) this.options.wal(chunk.readBigUInt64BE(1), chunk.subarray(WAL_HEADER_BYTES));
    else if (kind === 0x6b /* k: keepalive, whose last byte requests a reply */ && chunk.at(-1) === 1) this.report();
  }

  /**
   * Sends a standby status update with the flush LSN, which commits wait for.
   * @param requestReply whether to request a reply from the leader.
   */
  report(requestReply = false): void {
    const reply = Buffer.alloc(34);
    reply.write("r");
    // Report the write and flush LSNs but no apply LSN: a `remote_apply` commit must wait for a node on which it is
    // visible.
    const flushed = this.options.flushed();
    for (const at of [1, 9]) reply.writeBigUInt64BE(flushed, at);
    reply.writeBigInt64BE(BigInt(Date.now()) * 1000n - EPOCH_US, 25);
    if (requestReply) reply.writeUInt8(1, 33);
    this.connection?.sendCopyFromChunk(reply);
  }

  /** Stops reading until `resume` is called. */
  pause(): void {
    this.connection?.stream.pause();
  }

  resume(): void {
    this.connection?.stream.resume();
  }

  end(): void {
    this.connection?.stream.destroy();
    this.settle.done(null);
  }

  handleDataRow({ fields }: { readonly fields: readonly string[] }): void {
    this.next = fields;
  }

  handleError(error: unknown): void {
    this.settle.fail(error);
  }

  handleReadyForQuery(): void {
    this.settle.done(this.next);
  }

  handleRowDescription(): void {}
  handleCommandComplete(): void {}
  handleEmptyQuery(): void {}
  handlePortalSuspended(): void {}
}
