/** A standby's part, for as long as it streams from one leader. */
import { freemem, totalmem } from "node:os";
import type { StandbyCacheJson } from "../../../json_output/standby_cache.js";
import { errorMessage, hasCode } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import type { Instance } from "../../../postgres/server/instance.js";
import { oneRow } from "../../../postgres/session/runner.js";
import { cacheState, DATA_BYTES_MIN, INTERVAL_MS, memoryBudget, pauseAfterPass } from "../decide.js";
import type { Progress } from "../reader/messages.js";
import { runReader } from "../reader.js";
import type { PageList } from "../schema.js";
import type { NoList } from "./transfer.js";

/** Also precedes the first pass, which must not compete with the end of an election. */
const RETRY_MS = 3_000;
const QUERY_CANCELED = "57014";

const IS_LARGE = `select sum(pg_database_size(oid)) >= ${DATA_BYTES_MIN} as large from pg_database`;

const SERVER = `
  select format('PG_%s_%s', current_setting('server_version_num')::int / 10000, catalog_version_no) as "versionDir",
         current_setting('block_size')::int as "blockBytes",
         pg_size_bytes(current_setting('shared_buffers'))::float8 as "bufferBytes"
    from pg_control_system()`;

type ServerRow = { versionDir: string; blockBytes: number; bufferBytes: number };

interface Options {
  readonly bytesPerS: number;
  readonly fetchList: (signal: AbortSignal) => Promise<PageList | NoList>;
  readonly isBehindOnWal: () => boolean;
  readonly log: (text: string) => void;
}

export class Warmer {
  private state: ReturnType<typeof cacheState> | "pending" | "not_needed" | "unavailable" = "pending";
  private reason: string | null = null;
  private progress: Progress | null = null;
  private completed: { readonly list: PageList; readonly memoryBytes: number } | null = null;
  private isLarge = false;
  private pauseMs = RETRY_MS;
  private readonly stopped = new AbortController();

  constructor(
    readonly instance: Instance,
    private readonly options: Options,
  ) {
    const onError = (error: unknown) => this.failed(error);
    new Periodic(() => this.pass(), { pauseMs: () => this.pauseMs, signal: this.stopped.signal, onError }).start();
  }

  /** Kills the reader, and does not wait for it. */
  stop(): void {
    this.stopped.abort();
  }

  status(node: string): StandbyCacheJson {
    const { state, progress } = this;
    const isPaused = state === "warming" && this.options.isBehindOnWal();
    const reason = isPaused ? "paused until the standby has caught up on WAL" : this.reason;
    return { node, state, hot_bytes: progress?.hotBytes ?? null, cached_bytes: progress?.cachedBytes ?? null, reason };
  }

  private async pass(): Promise<void> {
    this.pauseMs = INTERVAL_MS;
    this.isLarge ||= await hasLargeDatabases(this.instance);
    if (!this.isLarge) return this.setIdle("not_needed", null);
    if (this.state === "pending") this.state = "warming";
    const list = await this.options.fetchList(this.stopped.signal);
    if (!("kind" in list)) await this.read(list);
    else if (list.kind === "unavailable") this.setIdle(list.kind, list.reason);
    else if (list.kind === "not_needed") this.setIdle(list.kind, null);
    else this.pauseMs = RETRY_MS;
  }

  private async read(list: PageList): Promise<void> {
    const { instance, completed } = this;
    const { bytesPerS, isBehindOnWal } = this.options;
    const { bufferBytes, ...layout } = await oneRow<ServerRow>(instance.background, SERVER);
    const limitBytes = process.constrainedMemory();
    const memoryBytes = memoryBudget({ totalBytes: totalmem(), availableBytes: freemem(), limitBytes, bufferBytes });
    const previousMemoryBytes = completed?.memoryBytes ?? 0;
    const startedMs = performance.now();
    const result = await runReader({
      current: list.parts,
      previous: completed?.list.parts ?? [],
      options: { ...layout, dataDir: instance.start.dataDir, bytesPerS, memoryBytes, previousMemoryBytes },
      user: instance.user,
      signal: this.stopped.signal,
      isPaused: isBehindOnWal,
      onProgress: (progress) => {
        this.state = cacheState(progress, this.state === "warm" || this.state === "limited");
        this.progress = progress;
        this.reason = null;
      },
    });
    if (completed !== null) this.pauseMs = pauseAfterPass(result, performance.now() - startedMs);
    this.completed = { list, memoryBytes };
  }

  private failed(error: unknown): void {
    if (this.stopped.signal.aborted) return;
    // The leader's sidecar may be restarting, which neither warms nor empties the cache.
    if (hasCode(error, "no_response")) this.reason = errorMessage(error);
    else this.setIdle("unavailable", errorMessage(error));
  }

  private setIdle(state: "not_needed" | "unavailable", reason: string | null): void {
    if (reason !== null && reason !== this.reason) this.options.log(`prewarming is unavailable: ${reason}`);
    this.state = state;
    this.reason = reason;
    this.progress = null;
  }
}

/** Only a large number of files makes the query time out. */
function hasLargeDatabases({ background }: Instance): Promise<boolean> {
  return oneRow<{ large: boolean }>(background, IS_LARGE).then(
    ({ large }) => large,
    (error: unknown) => hasCode(error, QUERY_CANCELED) || Promise.reject(error),
  );
}
