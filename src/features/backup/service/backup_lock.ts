/** Runs one backup at a time. Older releases of pgBackRest, such as 2.45, take an advisory lock that fails a second. */

import { setTimeout as sleep } from "node:timers/promises";
import { Failure } from "../../../core/failure.js";

const POLL_MS = 200;

export interface LockRequest {
  readonly signal: AbortSignal;
  /** Whether the repository of this backup is down. The backup is then aborted for one that waits. */
  readonly isDown: () => boolean;
  readonly onWait: () => void;
}

export class BackupLock {
  private holder: { readonly isDown: () => boolean; readonly abort: AbortController } | null = null;

  async run<T>({ signal, isDown, onWait }: LockRequest, backup: (signal: AbortSignal) => Promise<T>): Promise<T> {
    while (this.holder !== null) {
      onWait();
      if (this.holder.isDown() && !isDown())
        this.holder.abort.abort(
          new Failure(
            "backup_repository_timeout",
            "backup aborted: the repository is down, and a backup to the other one is waiting.",
          ),
        );
      await sleep(POLL_MS, undefined, { signal });
    }
    this.holder = { isDown, abort: new AbortController() };
    try {
      return await backup(AbortSignal.any([signal, this.holder.abort.signal]));
    } finally {
      this.holder = null;
    }
  }
}
