/** Distinguishes storage that hangs from storage that is slow: design/detection.md#hung-disks */

import { readFileSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { withTimeout } from "../../platform/polling.js";
import { PROBE_INTERVAL_MS, ProgressDeadline } from "../../platform/progress.js";
import { STARVED_MAX_MS } from "../../platform/scheduling/starvation.js";
import { syncProbeFile } from "./flush_probe.js";

/** A sync can take much longer during a checkpoint, but the device then completes other writes. */
export const HANG_MS = 10_000;
/** For a file system without a block device of its own, such as NFS or ZFS. */
export const UNOBSERVED_HANG_MS = 30_000;

/** Counts the writes that a device has completed. Null if that is unknown. */
export type WriteCounter = () => number | null;
/** Names the device for which the work waits from now on. */
export type WaitFor = (writes: WriteCounter) => void;

export const HANGS = Symbol("hangs");

interface Attempt<T> {
  readonly result: Promise<T>;
  readonly hangs: () => boolean;
}

export class StorageProbe<T> {
  /** At most one attempt runs, because a hung one occupies a thread that the state file also needs. */
  private attempt: Attempt<T> | null = null;

  /** Starts `work`, or joins an earlier call's that has not ended. Waits for as long as the storage is only slow. */
  async run(work: (waitFor: WaitFor) => Promise<T>): Promise<T | typeof HANGS> {
    this.attempt ??= this.start(work);
    const { result, hangs } = this.attempt;
    while (!hangs()) {
      const outcome = await withTimeout(result, PROBE_INTERVAL_MS, (): typeof HANGS => HANGS, { ref: false });
      if (outcome !== HANGS) return outcome;
    }
    return HANGS;
  }

  private start(work: (waitFor: WaitFor) => Promise<T>): Attempt<T> {
    let counter: WriteCounter = () => null;
    let writes: number | null = null;
    const deadline = new ProgressDeadline(Number.POSITIVE_INFINITY, () => {
      const before = writes;
      writes = counter();
      return writes !== before;
    });
    const result = work((next) => {
      [counter, writes] = [next, next()];
      deadline.advanced();
    }).finally(() => {
      this.attempt = null;
    });
    // One disk of a striped volume can hang while the others complete writes.
    const hangs = () =>
      deadline.idleMs() >= (writes === null ? UNOBSERVED_HANG_MS : HANG_MS) || deadline.elapsedMs() >= STARVED_MAX_MS;
    return { result, hangs };
  }
}

/** Reads do not count, because a frozen file system still serves them. */
export async function writeCounterOf(path: string): Promise<WriteCounter> {
  const { dev } = await stat(path, { bigint: true });
  // The layout of dev_t in Linux: see makedev(3).
  const major = ((dev >> 8n) & 0xfffn) | ((dev >> 32n) & 0xfffff000n);
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xffffff00n);
  return () => {
    try {
      // The fifth field. It stays 0 if the device keeps no statistics.
      return Number(readFileSync(`/sys/dev/block/${major}:${minor}/stat`, "latin1").trim().split(/\s+/)[4]) || null;
    } catch (error) {
      if (hasCode(error, "ENOENT", "EACCES", "EPERM", "ENODEV")) return null;
      throw error;
    }
  };
}

/** Syncs a file in this directory. `DiskSpaceMonitor` reports a full disk, which fails only some statements. */
export async function probeDirectory(directory: string): Promise<void> {
  await syncProbeFile(directory).catch((error: unknown) => {
    if (!hasCode(error, "EACCES", "ENOSPC", "EDQUOT")) throw error;
  });
}

export const NO_RESPONSE = "the storage does not respond";

type Server = { readonly dataDir: string };

/** Probes the disk of the default tablespace. */
export class DataDiskProbe {
  private readonly storage = new StorageProbe<void>();
  /** Kept, because on a slow disk even `stat` may wait for a thread, and the wait is judged by the counter. */
  private disk: { readonly server: Server; readonly writes: WriteCounter; readonly isSeparate: boolean } | null = null;

  /**
   * Never rejects.
   * @param server the same object for as long as the server runs.
   * @param disks `separate` skips a disk that also has the WAL, where every commit is a probe.
   * @returns why the disk is unusable, or null.
   */
  async run(server: Server, disks: "separate" | "any"): Promise<string | null> {
    const [base, wal] = [join(server.dataDir, "base"), join(server.dataDir, "pg_wal")];
    const probe = async (waitFor: WaitFor) => {
      if (this.disk?.server !== server) {
        const isSeparate = (await stat(base)).dev !== (await stat(wal)).dev;
        this.disk = { server, isSeparate, writes: await writeCounterOf(base) };
      }
      waitFor(this.disk.writes);
      if (disks === "any" || this.disk.isSeparate) await probeDirectory(base);
    };
    try {
      return (await this.storage.run(probe)) === HANGS ? NO_RESPONSE : null;
    } catch (error) {
      // That is no fault of the disk, and every login shows it.
      return hasCode(error, "ENOENT", "EACCES") ? null : errorMessage(error);
    }
  }
}
