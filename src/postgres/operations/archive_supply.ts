/** Paces the interim receiver's use of the WAL archive, and reports it: design/clones.md#wal-from-the-archive */

import { setTimeout as delay } from "node:timers/promises";
import { isFailure } from "../../core/failure.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { formatLsn, type Lsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { errorMessage } from "../../platform/errors.js";
import { formatBytes } from "../../platform/format.js";
import { abortAfter } from "../../platform/polling.js";
import { pushLimitMs } from "../backup_repository/dual_archiver.js";
import { ownRepositories, readFastest } from "../backup_repository/read_each.js";
import { appendWal, segmentStartOf } from "../clone/along_history.js";
import { fetchSegment } from "../clone/archived_wal.js";
import { inspectLeader } from "../clone/leader_wal.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { Sources } from "../session/sources.js";
import type { PgWalSink } from "../wal_stream/pg_wal_sink.js";

/** After this many segments, the leader is asked again. */
const BATCH_SEGMENTS = 64;
/** Fetching waits for replay at this distance, so that pg_wal does not grow with the gap. */
const AHEAD_SEGMENTS = 16n;
/** A slower fetch does not count as progress, so the core's timeout for a clone runs. */
const FETCH_MS = 15_000;
const REPLAY_POLL_MS = 100;
const RETRY_MS = 2_000;

export class ArchiveSupply {
  private activeUntilMs = Number.NEGATIVE_INFINITY;
  private lastError = "";
  private replay: { readonly lsn: Lsn; readonly lacksWal: boolean } | null = null;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly following: { readonly leader: NodeId; readonly term: Term; readonly sink: PgWalSink },
  ) {}

  get isAdvancing(): boolean {
    return performance.now() < this.activeUntilMs;
  }

  /**
   * Appends a batch of segments. After an abort it waits only for a local write, never for the repository.
   * @throws only if WAL could not be stored.
   */
  readonly supply = async (signal: AbortSignal): Promise<void> => {
    try {
      if ((await this.appendBatch(signal)) > 0) return;
    } catch (error) {
      if (isFailure(error, "WAL_NOT_STORED")) throw error;
      if (signal.aborted) return;
      const text = `could not read missing WAL from the archive: ${errorMessage(error)}`;
      if (text !== this.lastError) this.options.warn(text, error);
      this.lastError = text;
    }
    this.end();
    await delay(RETRY_MS, undefined, { signal }).catch(() => undefined);
  };

  observe(lsn: Lsn, lacksWal: boolean, isStreaming: boolean): void {
    this.replay = { lsn, lacksWal };
    if (isStreaming && this.activeUntilMs > 0) this.end();
  }

  end(): void {
    this.activeUntilMs = Number.NEGATIVE_INFINITY;
    this.options.reportProblems("archive_supply", []);
  }

  private async appendBatch(signal: AbortSignal): Promise<number> {
    const { self, start, addressOf, credentials, reportProblems } = this.options;
    const { sink, term } = this.following;
    const { replicationUser } = start.hba;
    const sources = new Sources({ self, replicationUser, addressOf, credentials: () => credentials.current() });
    const leader = await inspectLeader({ source: sources.of(this.following, "clone"), term, signal });
    const archive = { dataDir: start.dataDir, user: start.user, leader };
    // Both are asked for the first segment, because the core would begin a clone during the wait for one that hangs.
    let repositories = ownRepositories(start);
    const aheadBytes = AHEAD_SEGMENTS * BigInt(sink.segmentBytes);
    for (let count = 0; count < BATCH_SEGMENTS; count++) {
      // A single record can be longer than that distance.
      while (this.replay === null || (sink.flushedTo - this.replay.lsn > aheadBytes && !this.replay.lacksWal)) {
        if (this.replay !== null) this.activeUntilMs = performance.now() + FETCH_MS;
        await delay(REPLAY_POLL_MS, undefined, { signal });
      }
      // A repository that hangs must leave the other its turn.
      const limit = start.second === undefined ? signal : abortAfter(pushLimitMs(BigInt(sink.segmentBytes)), signal);
      const segment = await untilAborted(
        readFastest(repositories, limit, (repository, each) =>
          fetchSegment({ ...archive, repository, signal: each }, sink.flushedTo, sink.segmentBytes),
        ),
        signal,
      );
      if (segment === null) return count;
      repositories = [segment.repository];
      await appendWal(sink, segmentStartOf(sink), segment.value, leader);
      signal.throwIfAborted();
      this.activeUntilMs = performance.now() + FETCH_MS;
      if (count > 0) continue;
      const text =
        `the leader has removed WAL that this node needs, so it is read from the archive: at ` +
        `${formatLsn(sink.flushedTo)}, ${formatBytes(Math.max(0, Number(leader.flushed.lsn - sink.flushedTo)))} behind`;
      reportProblems("archive_supply", [{ code: "fetching_wal", text, next: "wait until the node is streaming" }]);
    }
    return BATCH_SEGMENTS;
  }
}

/** An election waits for the receiver to stop, and a hung tool takes seconds to kill. */
function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
    if (signal.aborted) abort();
  });
}
