/**
 * Lets the primary acknowledge its own commits when it is the only remaining member
 * (docs/development/postgres.md#single-remaining-member). The sidecar connects as a standby and discards the WAL. A
 * walsender sends only flushed WAL, so everything received is on this node's disk and can be reported as flushed.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Connection, Submittable } from "pg";
import { findSelfAckName } from "../../core/quorum/enforcement.js";
import { formatLsn, type Lsn } from "../../core/wal/lsn.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import type { Instance } from "../server/instance.js";
import { connectReplication } from "./connection.js";
import { createPostgresControl, localReplicationTarget } from "./local_control.js";

const RECONNECT_MS = 100;
const STATUS_INTERVAL_MS = 200;
/** The PostgreSQL epoch (2000-01-01) in microseconds since the Unix epoch. */
const EPOCH_US = 946_684_800_000_000n;

/** A method of `pg` that its type declarations omit. */
type CopyBoth = Connection & { sendCopyFromChunk(chunk: Buffer): void };

interface StreamTarget {
  readonly instance: Instance;
  readonly name: string;
  /** Aborted when the stream is no longer needed, possibly before it has connected. */
  readonly abortController: AbortController;
}

export class SelfAck {
  private readonly warn: (text: string, cause: unknown) => void;
  private target: StreamTarget | null = null;

  constructor(warn: (text: string, cause: unknown) => void) {
    this.warn = warn;
  }

  /** @param names the effective `synchronous_standby_names`, or null if this node is not the leader. */
  update(instance: Instance | null, names: string | null): void {
    const name = names === null ? null : findSelfAckName(names);
    const same = this.target?.instance === instance && this.target?.name === name;
    if (same || (this.target === null && name === null)) return;
    this.target?.abortController.abort();
    this.target =
      instance === null || name === null ? null : { instance, name, abortController: new AbortController() };
    if (this.target !== null) void this.run(this.target);
  }

  /** Reconnects for as long as the stream is needed, because every commit waits for it. */
  private async run(target: StreamTarget): Promise<void> {
    let lastFailure = "";
    while (this.target === target) {
      const failure = await this.stream(target).then(() => "the connection was closed", errorMessage);
      if (this.target !== target) return;
      if (failure !== lastFailure)
        this.warn(
          "commits are blocked because the sidecar's local replication connection, which acknowledges them, failed: " +
            `${failure}`,
          failure,
        );
      lastFailure = failure;
      await delay(RECONNECT_MS, undefined, { ref: false });
    }
  }

  private async stream({ instance, name, abortController }: StreamTarget): Promise<void> {
    const { timeline, lsn } = await createPostgresControl(instance).identify();
    const client = await instance.connector.tryLogins(({ role }) =>
      connectReplication({ ...localReplicationTarget(instance, role), applicationName: name }),
    );
    const acks = new AckStream(timeline, lsn);
    const end = () => acks.end();
    abortController.signal.addEventListener("abort", end, { once: true });
    // A walsender ignores status updates until it has caught up, so repeat them.
    const statusTimer = new Periodic(() => acks.reply(), { intervalMs: STATUS_INTERVAL_MS }).start();
    try {
      if (abortController.signal.aborted) return;
      client.query(acks);
      await acks.finished;
    } finally {
      void statusTimer.stop();
      abortController.signal.removeEventListener("abort", end);
      await client.end();
    }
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
