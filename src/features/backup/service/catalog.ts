/** The last known contents of the repository. Status and metrics read only this, and never wait for the repository. */

import { CodedError, errorMessage } from "../../../platform/errors.js";
import type { ReadOnlyRepository, RepositoryContents } from "../../../postgres/backup_repository/repository.js";
import { describeRepository } from "../../../postgres/backup_repository/settings.js";
import { codeOf } from "../../../sidecar/node/jobs.js";

const LIST_DEADLINE_MS = 60_000;
/** `commands.list` prints every archived file. If it never completed, no backup would be taken, and none would expire. */
const COMMAND_LIST_DEADLINE_MS = 30 * 60_000;

export class Catalog {
  /** Null until the repository has been read. `contents` is null if it has no stanza. */
  known: { readonly contents: RepositoryContents | null; readonly atMs: number } | null = null;
  /** The consecutive failures since the last success. */
  failure: { readonly count: number; readonly code: string; readonly message: string } | null = null;
  /** When a listing last ended in a later segment than the one before, on the monotonic clock. */
  archiveGrewMs: number | null = null;
  private started = 0;
  private applied = 0;

  constructor(private readonly repository: Pick<ReadOnlyRepository, "list" | "config">) {}

  /** Calls may overlap. The result of the one that started last is kept. */
  async refresh(signal: AbortSignal): Promise<RepositoryContents | null> {
    signal.throwIfAborted();
    const number = ++this.started;
    const call = new AbortController();
    const abort = () => call.abort(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    const timer = setTimeout(() => call.abort(this.timeoutError()), this.deadlineMs);
    try {
      const contents = await this.repository.list(call.signal);
      if (number > this.applied) {
        this.applied = number;
        const [before, now] = [this.known?.contents?.archive?.last, contents?.archive?.last];
        if (before !== undefined && now !== undefined && now > before) this.archiveGrewMs = performance.now();
        this.known = { contents, atMs: Date.now() };
        this.failure = null;
      }
      return contents;
    } catch (error) {
      if (!signal.aborted && number > this.applied)
        this.failure = {
          count: (this.failure?.count ?? 0) + 1,
          code: codeOf(error, "backup_tool_failed"),
          message: errorMessage(error),
        };
      throw error;
    } finally {
      clearTimeout(timer);
      signal.removeEventListener("abort", abort);
    }
  }

  private get deadlineMs(): number {
    return this.repository.config.tool === "command" ? COMMAND_LIST_DEADLINE_MS : LIST_DEADLINE_MS;
  }

  private timeoutError(): Error {
    const message = `could not list ${describeRepository(this.repository.config)} within ${this.deadlineMs / 1000} s`;
    return new CodedError("backup_repository_timeout", message);
  }
}
