/** Streams WAL from a leader to the witness until replication is stopped. */
import { setTimeout as delay } from "node:timers/promises";
import { type Lsn, maxLsn } from "../core/log/lsn.js";
import type { Term } from "../core/log/position.js";
import { followerName } from "../core/quorum/sync_standby_names.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { explain, hasCode } from "../platform/errors.js";
import { slotName } from "../postgres/replication/slots.js";
import { clientOf, rowOf } from "../postgres/wal_stream/leader_client.js";
import { stream, WAL_REMOVED } from "../postgres/wal_stream/stream.js";
import type { WitnessOptions } from "./options.js";
import { NotWritten, type WalLog } from "./wal_log.js";

const AGAIN_MS = 100;

export class Receiver {
  private readonly ending = new AbortController();
  private readonly over: Promise<void>;
  private isServed = false;
  /**
   * A leader starts the stream before it detects that the WAL was removed. After that error, a connection counts as
   * streaming only once WAL arrives.
   */
  private isRemoved = false;
  /** The flush LSN at which a write failed, or null if the last connection did not end with a write failure. */
  private stuckAt: Lsn | null = null;

  constructor(
    private readonly options: WitnessOptions,
    private readonly log: WalLog,
    readonly leader: NodeId,
    private readonly term: Term,
  ) {
    this.over = this.receive();
  }

  /** Whether the leader is streaming and the WAL can be written. */
  get streaming(): boolean {
    return this.isServed && !this.cannotWrite;
  }

  /** Whether the leader is sending WAL that cannot be written to disk. */
  get cannotWrite(): boolean {
    return this.stuckAt !== null;
  }

  /** Stops streaming, and resolves once all received WAL is durable. */
  async end(): Promise<void> {
    this.ending.abort();
    await this.over;
    this.tell(null);
  }

  private tell(failed: NotWritten | null): void {
    if (failed === null && this.stuckAt === null) return;
    const { flushedTo, dir } = this.log;
    this.stuckAt = failed === null ? null : maxLsn(flushedTo, this.stuckAt ?? flushedTo);
    const text = `witness could not write WAL to ${dir} and does not count toward the quorum: ${failed?.message}`;
    const next =
      "free space on that disk or repair it, without deleting any of the witness's files; streaming resumes " +
      "automatically";
    this.options.troubles("witness_disk", failed === null ? [] : [{ code: "witness_disk", text, next }]);
  }

  private async receive(): Promise<void> {
    const { signal } = this.ending;
    let told = "";
    while (!signal.aborted) {
      const failed = await this.connect().then(
        () => null,
        (error: unknown) => error,
      );
      this.isServed = false;
      if (signal.aborted) return;
      this.isRemoved = hasCode(failed, WAL_REMOVED);
      this.tell(failed instanceof NotWritten ? failed : null);
      const trouble = failed === null ? "" : explain(failed);
      if (trouble !== told && trouble !== "")
        this.options.warn(`could not receive WAL from ${this.leader}: ${trouble}`, trouble);
      told = trouble;
      await delay(AGAIN_MS, undefined, { ref: false, signal }).catch(() => undefined);
    }
  }

  private async connect(): Promise<void> {
    const { options, log, leader, term } = this;
    const { self: id, incarnation } = options;
    const client = await clientOf(leader, followerName(id, term), options, this.ending.signal);
    try {
      const { systemid } = await rowOf(client, "IDENTIFY_SYSTEM");
      if (String(systemid) !== log.systemIdentifier)
        throw new Error(
          `system identifier mismatch: ${leader} has ${String(systemid)}, but the WAL of this witness has ` +
            `${log.systemIdentifier}`,
        );
      await stream({
        client,
        log,
        slot: slotName({ id, incarnation }),
        signal: this.ending.signal,
        began: () => {
          this.isServed = !this.isRemoved;
        },
        moved: () => {
          this.isServed = true;
          if (this.stuckAt !== null && log.flushedTo > this.stuckAt) this.tell(null);
        },
      });
    } finally {
      // The connection cannot be reused after streaming.
      client.end().catch(() => undefined);
    }
  }
}
