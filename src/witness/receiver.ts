/** Streams WAL from a leader to the witness until replication is stopped. */

import { setTimeout as delay } from "node:timers/promises";
import { type Failure, isFailure } from "../core/failure.js";
import { followerName } from "../core/quorum/sync_standby_names.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { type Lsn, maxLsn } from "../core/wal/lsn.js";
import type { Term } from "../core/wal/position.js";
import { errorMessage, hasCode } from "../platform/errors.js";
import { ownSlot, slotName } from "../postgres/replication/slots.js";
import { connectToLeader, queryReplicationRow } from "../postgres/wal_stream/leader_client.js";
import { streamWal, WAL_REMOVED } from "../postgres/wal_stream/stream.js";
import type { WitnessOptions } from "./options.js";
import type { WalStore } from "./wal_store.js";

const RECONNECT_DELAY_MS = 100;

export class Receiver {
  private readonly abortController = new AbortController();
  /** Ends the current connection. */
  private connection = new AbortController();
  private isEncrypted = false;
  private readonly finished: Promise<void>;
  private isStreaming = false;
  /**
   * A leader starts the stream before it detects that the WAL was removed. After that error, a connection counts as
   * streaming only once WAL arrives.
   */
  private wasWalRemoved = false;
  /** The flush LSN at which a write failed, or null if the last connection did not end with a write failure. */
  private writeFailedAt: Lsn | null = null;

  constructor(
    private readonly options: WitnessOptions,
    private readonly wal: WalStore,
    readonly leader: NodeId,
    private readonly term: Term,
  ) {
    this.finished = this.receive();
  }

  /** Whether the leader is streaming and the WAL can be written. */
  get streaming(): boolean {
    return this.isStreaming && !this.cannotWrite;
  }

  /** Whether the leader is sending WAL that cannot be written to disk. */
  get cannotWrite(): boolean {
    return this.writeFailedAt !== null;
  }

  /** Stops streaming, and resolves once all received WAL is durable. */
  async end(): Promise<void> {
    this.abortController.abort();
    this.connection.abort();
    await this.finished;
    this.reportWriteFailure(null);
  }

  /** A connection from before the leader offered TLS would otherwise stay unencrypted until the next election. */
  reconnectIfUnencrypted(): void {
    if (!this.isEncrypted && this.options.addressOf(this.leader)?.tls !== undefined) this.connection.abort();
  }

  private reportWriteFailure(failed: Failure | null): void {
    if (failed === null && this.writeFailedAt === null) return;
    const { flushedTo, dir } = this.wal;
    this.writeFailedAt = failed === null ? null : maxLsn(flushedTo, this.writeFailedAt ?? flushedTo);
    const text = `witness could not write WAL to ${dir} and does not count toward the quorum: ${failed?.message}`;
    const next =
      "free space on that disk or repair it, without deleting any of the witness's files; streaming resumes " +
      "automatically";
    this.options.reportProblems("witness_disk", failed === null ? [] : [{ code: "witness_disk", text, next }]);
  }

  private async receive(): Promise<void> {
    const { signal } = this.abortController;
    let lastLogged = "";
    while (!signal.aborted) {
      const failed = await this.connect().then(
        () => null,
        (error: unknown) => error,
      );
      this.isStreaming = false;
      if (this.connection.signal.aborted) continue;
      this.wasWalRemoved = hasCode(failed, WAL_REMOVED);
      this.reportWriteFailure(isFailure(failed, "WAL_NOT_STORED") ? failed : null);
      const reason = failed === null ? "" : errorMessage(failed);
      if (reason !== lastLogged && reason !== "")
        this.options.warn(
          `could not receive WAL from ${this.leader}: ${reason}; until it reconnects, the witness confirms no commits`,
          reason,
        );
      lastLogged = reason;
      await delay(RECONNECT_DELAY_MS, undefined, { ref: false, signal }).catch(() => undefined);
    }
  }

  private async connect(): Promise<void> {
    const { options, wal, leader, term } = this;
    const { self: id } = options;
    this.connection = new AbortController();
    this.isEncrypted = options.addressOf(leader)?.tls !== undefined;
    const { signal } = this.connection;
    const client = await connectToLeader(leader, followerName(id, term), options, signal);
    try {
      const { systemid } = await queryReplicationRow(client, "IDENTIFY_SYSTEM");
      if (String(systemid) !== wal.systemIdentifier)
        throw new Error(
          `system identifier mismatch: ${leader} has ${String(systemid)}, but the WAL of this witness has ` +
            `${wal.systemIdentifier}`,
        );
      await streamWal({
        client,
        log: wal,
        slot: slotName(ownSlot(options)),
        signal,
        began: () => {
          this.isStreaming = !this.wasWalRemoved;
        },
        moved: () => {
          this.isStreaming = true;
          if (this.writeFailedAt !== null && wal.flushedTo > this.writeFailedAt) this.reportWriteFailure(null);
        },
      });
    } finally {
      // The connection cannot be reused after streaming.
      client.end().catch(() => undefined);
    }
  }
}
