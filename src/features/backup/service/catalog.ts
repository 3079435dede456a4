/** The last known contents of the repository. Status and metrics read only this, and never wait for the repository. */

import { errorCodeOf, type Hinted } from "../../../core/failure.js";
import { errorParts } from "../../../platform/errors.js";
import type { ReadOnlyRepository, RepositoryContents } from "../../../postgres/backup_repository/repository.js";

export class Catalog {
  /** Null until the repository has been read. `contents` is null if it has no stanza. */
  known: { readonly contents: RepositoryContents | null; readonly atMs: number } | null = null;
  /** The consecutive failures since the last success. */
  failure: (Hinted & { readonly count: number; readonly code: string }) | null = null;
  /** When a listing last ended in a later segment than the one before, on the monotonic clock. */
  archiveGrewMs: number | null = null;
  private started = 0;
  private applied = 0;

  constructor(private readonly repository: Pick<ReadOnlyRepository, "list">) {}

  /** Calls may overlap. The result of the one that started last is kept. */
  async refresh(signal: AbortSignal): Promise<RepositoryContents | null> {
    signal.throwIfAborted();
    const number = ++this.started;
    try {
      const contents = await this.repository.list(signal);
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
          code: errorCodeOf(error, "backup_tool_failed"),
          ...errorParts(error),
        };
      throw error;
    }
  }
}
