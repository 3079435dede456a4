/** Replaces the WAL directory of a witness with its clone, in crash-safe steps. */
import { mkdir, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { exists } from "../../platform/exists.js";
import { newDamagedWitnessDir, newDiscardedPaths } from "./kept_data.js";
import { renameDurably } from "./swap.js";

export class WitnessDirectories {
  readonly next: string;
  readonly old: string;

  constructor(readonly now: string) {
    this.next = `${now}.new`;
    this.old = `${now}.old`;
  }

  /** @param keep why the old WAL is kept: it is damaged, or the leader of this term lacks some of its commits. */
  async swap(keep: Term | "damaged" | null): Promise<void> {
    const { now, next, old } = this;
    if (await exists(now)) {
      await this.discardOld();
      if (keep !== null) {
        // `old` shows after a crash that the clone is complete.
        await mkdir(old);
        await syncDirectory(dirname(old));
      }
      if (keep === "damaged") await this.setDamagedAside();
      else await renameDurably(now, keep === null ? old : (await newDiscardedPaths(now, keep)).oldDir);
    }
    await renameDurably(next, now);
  }

  setDamagedAside(): Promise<void> {
    return renameDurably(this.now, newDamagedWitnessDir(this.now));
  }

  /** Completes a swap that was interrupted by a crash. */
  async finishSwap(): Promise<void> {
    if ((await this.isSwapping()) && (await exists(this.next))) await renameDurably(this.next, this.now);
  }

  /** During a swap the clone is the only WAL, and is kept. */
  async discardClone(): Promise<void> {
    if (!(await this.isSwapping())) await rm(this.next, { recursive: true, force: true });
  }

  discardOld(): Promise<void> {
    return rm(this.old, { recursive: true, force: true });
  }

  private async isSwapping(): Promise<boolean> {
    return !(await exists(this.now)) && exists(this.old);
  }
}
