/** START_REPLICATION as a query of `pg`. https://www.postgresql.org/docs/current/protocol-replication.html */
import type { Connection, Submittable } from "pg";
import type { Lsn } from "../../core/log/lsn.js";

/** Microseconds from 1970 to 2000, from where Postgres counts. */
const EPOCH_US = 946_684_800_000_000n;
const WAL_HEADER_BYTES = 25;

/** What `pg` has and its types lack. */
type CopyBoth = Connection & { sendCopyFromChunk(chunk: Buffer): void; endCopyFrom(): void };

export interface CopyBothOptions {
  readonly command: string;
  /** The end of the WAL that is on this node's disk. */
  readonly flushed: () => Lsn;
  readonly began: () => void;
  /** The bytes are those of the socket, which are used again after the call. */
  readonly wal: (from: Lsn, bytes: Buffer) => void;
}

export class CopyBothQuery implements Submittable {
  /** The next timeline and where it begins, if this one ends; null: the connection is gone. */
  readonly over: Promise<readonly string[] | null>;
  private settle: { readonly done: (next: readonly string[] | null) => void; readonly fail: (error: unknown) => void };
  private connection: CopyBoth | null = null;
  private next: readonly string[] | null = null;
  /** Whether anything has come since this was last set to false. */
  heard = true;

  constructor(private readonly options: CopyBothOptions) {
    const none = () => undefined;
    this.settle = { done: none, fail: none };
    this.over = new Promise((done, fail) => {
      this.settle = { done, fail };
    });
  }

  submit(connection: Connection): void {
    this.connection = connection as CopyBoth;
    const heard = Object.entries({
      replicationStart: () => this.options.began(),
      copyDone: () => this.connection?.endCopyFrom(),
      end: () => this.settle.done(null),
    });
    for (const [event, hear] of heard) connection.once(event, hear);
    // The same connection takes the next timeline, and one without WAL to send has none of these events.
    const deafen = () => {
      for (const [event, hear] of heard) connection.off(event, hear);
    };
    this.over.then(deafen, deafen);
    connection.query(this.options.command);
  }

  handleCopyData({ chunk }: { readonly chunk: Buffer }): void {
    const [kind] = chunk;
    this.heard = true;
    if (kind === 0x77 /* w: WAL */) this.options.wal(chunk.readBigUInt64BE(1), chunk.subarray(WAL_HEADER_BYTES));
    else if (kind === 0x6b /* k: keepalive, whose last byte asks for a reply */ && chunk.at(-1) === 1) this.report();
  }

  /**
   * Tells the leader how much is on disk: commits wait for it.
   * @param asks whether the leader is to answer.
   */
  report(asks = false): void {
    const reply = Buffer.alloc(34);
    reply.write("r");
    // Written and flushed. Nothing is applied: a commit with `remote_apply` must wait for a node that can show it.
    const flushed = this.options.flushed();
    for (const at of [1, 9]) reply.writeBigUInt64BE(flushed, at);
    reply.writeBigInt64BE(BigInt(Date.now()) * 1000n - EPOCH_US, 25);
    if (asks) reply.writeUInt8(1, 33);
    this.connection?.sendCopyFromChunk(reply);
  }

  /** Reads nothing until `resume`. */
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
