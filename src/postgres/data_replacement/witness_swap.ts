/** Replaces the WAL directory of a witness with its clone, in crash-safe steps. */
import { existsSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { newDiscardedPaths } from "./kept_data.js";
import { renameDurably } from "./swap.js";

export class WitnessDirectories {
  readonly next: string;
  readonly old: string;

  constructor(readonly now: string) {
    this.next = `${now}.new`;
    this.old = `${now}.old`;
  }

  /** @param discardedBy the term of a leader that lacks commits of the old WAL, which is then kept. */
  async swap(discardedBy: Term | null): Promise<void> {
    const { now, next, old } = this;
    if (existsSync(now)) {
      await this.discardOld();
      if (discardedBy !== null) {
        // `old` shows after a crash that the clone is complete.
        await mkdir(old);
        await syncDirectory(dirname(old));
      }
      await renameDurably(now, discardedBy === null ? old : (await newDiscardedPaths(now, discardedBy)).oldDir);
    }
    await renameDurably(next, now);
  }

  /** Completes a swap that was interrupted by a crash. */
  async finishSwap(): Promise<void> {
    if (this.isSwapping && existsSync(this.next)) await renameDurably(this.next, this.now);
  }

  /** During a swap the clone is the only WAL, and is kept. */
  async discardClone(): Promise<void> {
    if (!this.isSwapping) await rm(this.next, { recursive: true, force: true });
  }

  discardOld(): Promise<void> {
    return rm(this.old, { recursive: true, force: true });
  }

  private get isSwapping(): boolean {
    return !existsSync(this.now) && existsSync(this.old);
  }
}
