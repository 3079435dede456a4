/**
 * Lets the primary acknowledge its own commits when it is the only remaining member
 * (docs/development/postgres.md#single-remaining-member). The sidecar connects as a standby and discards the WAL. A
 * walsender sends only flushed WAL, so everything received is on this node's disk and can be reported as flushed.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Connection, Submittable } from "pg";
import { formatLsn, type Lsn } from "../../core/log/lsn.js";
import { ownCopyIn } from "../../core/quorum/enforcement.js";
import { explain } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { connectedTo } from "./connection.js";
import { controlOf, ourselves } from "./connections.js";

const AGAIN_MS = 100;
const REPORT_EVERY_MS = 200;
/** The PostgreSQL epoch (2000-01-01) in microseconds since the Unix epoch. */
const EPOCH_US = 946_684_800_000_000n;

/** A method of `pg` that its type declarations omit. */
type CopyBoth = Connection & { sendCopyFromChunk(chunk: Buffer): void };

interface Wanted {
  readonly instance: Instance;
  readonly name: string;
  /** Aborted when the stream is no longer needed, possibly before it has connected. */
  readonly ending: AbortController;
}

export class OwnCopy {
  private readonly warn: (text: string, cause: unknown) => void;
  private wanted: Wanted | null = null;

  constructor(warn: (text: string, cause: unknown) => void) {
    this.warn = warn;
  }

  /** @param names the effective `synchronous_standby_names`, or null if this node is not the leader. */
  keep(instance: Instance | null, names: string | null): void {
    const name = names === null ? null : ownCopyIn(names);
    const same = this.wanted?.instance === instance && this.wanted?.name === name;
    if (same || (this.wanted === null && name === null)) return;
    this.wanted?.ending.abort();
    this.wanted = instance === null || name === null ? null : { instance, name, ending: new AbortController() };
    if (this.wanted !== null) void this.report(this.wanted);
  }

  /** Reconnects for as long as the stream is needed, because every commit waits for it. */
  private async report(wanted: Wanted): Promise<void> {
    let told = "";
    while (this.wanted === wanted) {
      const trouble = await this.stream(wanted).then(() => "the connection was closed", explain);
      if (this.wanted !== wanted) return;
      if (trouble !== told)
        this.warn(
          "commits are blocked because the sidecar's local replication connection, which acknowledges them, failed: " +
            `${trouble}`,
          trouble,
        );
      told = trouble;
      await delay(AGAIN_MS, undefined, { ref: false });
    }
  }

  private async stream({ instance, name, ending }: Wanted): Promise<void> {
    const { timeline, lsn } = await controlOf(instance).identify();
    const client = await instance.entrance.enter(({ role }) =>
      connectedTo({ ...ourselves(instance, role), applicationName: name }),
    );
    const reports = new Reports(timeline, lsn);
    const end = () => reports.end();
    ending.signal.addEventListener("abort", end, { once: true });
    // A walsender ignores status updates until it has caught up, so repeat them.
    const again = setInterval(() => reports.reply(), REPORT_EVERY_MS).unref();
    try {
      if (ending.signal.aborted) return;
      client.query(reports);
      await reports.over;
    } finally {
      clearInterval(again);
      ending.signal.removeEventListener("abort", end);
      await client.end();
    }
  }
}

/** START_REPLICATION as a `pg` query. Replies to each WAL message with its end LSN. */
class Reports implements Submittable {
  readonly over: Promise<void>;
  readonly #command: string;
  #settle: { readonly done: () => void; readonly fail: (error: unknown) => void };
  #connection: CopyBoth | null = null;
  #flushed: Lsn;

  constructor(timeline: bigint, from: Lsn) {
    this.#flushed = from;
    this.#command = `START_REPLICATION PHYSICAL ${formatLsn(from)} TIMELINE ${timeline}`;
    const none = () => undefined;
    this.#settle = { done: none, fail: none };
    this.over = new Promise((done, fail) => {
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
