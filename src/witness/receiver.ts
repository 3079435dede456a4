/** Lets the log of a witness follow a leader, until it is to stand still. */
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
  /** A leader begins the stream, and only then finds that it has removed the WAL. So the next one counts once WAL has come. */
  private isRemoved = false;
  /** Where the log stood when its disk took no more; null: the last connection did not end for that. */
  private stuckAt: Lsn | null = null;

  constructor(
    private readonly options: WitnessOptions,
    private readonly log: WalLog,
    readonly leader: NodeId,
    private readonly term: Term,
  ) {
    this.over = this.receive();
  }

  /** Whether WAL comes, or would come. */
  get streaming(): boolean {
    return this.isServed && !this.cannotWrite;
  }

  /** Whether the leader sends WAL that the disk does not take. */
  get cannotWrite(): boolean {
    return this.stuckAt !== null;
  }

  /** Returns once all that has come is on disk, and no more comes. */
  async end(): Promise<void> {
    this.ending.abort();
    await this.over;
    this.tell(null);
  }

  private tell(failed: NotWritten | null): void {
    if (failed === null && this.stuckAt === null) return;
    const { flushedTo, dir } = this.log;
    this.stuckAt = failed === null ? null : maxLsn(flushedTo, this.stuckAt ?? flushedTo);
    const text = `the witness cannot write WAL into ${dir}, so no commit counts it: ${failed?.message}`;
    const next = "make room on that disk or mend it, but remove no file of the witness: it goes on by itself";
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
        this.options.warn(`no WAL comes from ${this.leader}: ${trouble}`, trouble);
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
        throw new Error(`${leader} has system ${String(systemid)}, and the log here is of ${log.systemIdentifier}`);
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
      // After a stream the connection is gone, or of no use.
      client.end().catch(() => undefined);
    }
  }
}
