import { constants } from "node:fs";
import { access, lstat, readdir, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { RejoinOptions } from "../../core/messages/postgres_facts.js";
import type { Position } from "../../core/wal/position.js";
import { describeSpaceShortage, KEEP_FREE_BYTES } from "../../platform/disk_space.js";
import { ifExists } from "../../platform/exists.js";
import { readHistory } from "../data_directory/history_file.js";
import type { SafeStartOptions } from "../server/start_options.js";

/**
 * Subdirectories of pg_wal that prevent a rewind: those of a mounted file system, and those left by a swap with a
 * clone.
 */
const BLOCKS_REWIND = /^(lost\+found|quorate_.*)$/;

/** Data grows slowly, and the size only needs to distinguish large from small. */
const CHECK_INTERVAL_MS = 60_000;
/** The data is measured again when free space changes by `limitBytes` divided by this. */
const CHANGE_DIVISOR = 32;
/**
 * Free space can miss growth: other processes may free as much as the data gains, and the file system may compress it.
 */
const MAX_MEASUREMENT_AGE_MS = 3_600_000;
/**
 * Measuring stats every file, which takes a core ten seconds for 200,000 files. The pause after it is this many times
 * its duration.
 */
const PAUSE_FACTOR = 200;

/**
 * Determines whether this node could be rewound or cloned if it had diverged. An election waits for the result, so slow
 * work is done in advance.
 */
export class RejoinCheck {
  private bytes: number | null = null;
  private checkedMs = Number.NEGATIVE_INFINITY;
  private measuredMs = Number.NEGATIVE_INFINITY;
  /** The free disk space at the last measurement. */
  private freeBytes = 0;

  /** @param limitBytes measuring stops at this size, because the core does not distinguish larger ones. */
  constructor(
    private readonly start: Pick<SafeStartOptions, "binaries" | "dataDir" | "repository">,
    private readonly limitBytes: number,
  ) {}

  /**
   * Measures the data in the background, at most once a minute. That takes one system call per file, so it is skipped
   * if the free disk space, which takes a single call, has hardly changed.
   */
  async measure(): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.checkedMs < CHECK_INTERVAL_MS) return;
    this.checkedMs = nowMs;
    const freeBytes = await freeBytesAt(this.start.dataDir);
    const changed = Math.abs(freeBytes - this.freeBytes) > this.limitBytes / CHANGE_DIVISOR;
    if (this.bytes !== null && !changed && nowMs - this.measuredMs < MAX_MEASUREMENT_AGE_MS) return;
    this.measuredMs = nowMs;
    this.freeBytes = freeBytes;
    this.bytes = await directorySize(this.start.dataDir, this.limitBytes);
    this.checkedMs = nowMs + Math.max(0, (performance.now() - nowMs) * PAUSE_FACTOR - CHECK_INTERVAL_MS);
  }

  /** Returns the rejoin options of a node that has stopped replication at this position. */
  async optionsAt(position: Position): Promise<RejoinOptions> {
    // An error here must not prevent the node from responding to recruitment.
    const noRewind = await this.rewindBlocker().catch(
      (error: unknown) => `could not inspect the data directory: ${error}`,
    );
    const hasArchive = this.start.repository?.config.replicas === true;
    const file = await readHistory(this.start.dataDir, position.timeline);
    const history = file.kind === "history" ? file.history : undefined;
    return { bytes: this.bytes, noRewind, noClone: await this.noClone(), hasArchive, history };
  }

  /** Based on the measured size. For larger data, the clone checks the free space itself. */
  private async noClone(): Promise<string | null> {
    if (this.bytes === null) return null;
    try {
      return await describeSpaceShortage(dirname(this.start.dataDir), this.bytes, KEEP_FREE_BYTES);
    } catch {
      // The disk may have space even though the query failed. The clone checks again.
      return null;
    }
  }

  private async rewindBlocker(): Promise<string | null> {
    const { binaries, dataDir } = this.start;
    const binary = join(binaries.binDir, "pg_rewind");
    const installed = await access(binary, constants.X_OK).then(
      () => true,
      () => false,
    );
    if (!installed) return `pg_rewind is not installed in ${binaries.binDir}`;
    // pg_rewind would recreate the source's tablespace links, and two nodes on one host would then share a directory.
    if ((await readdir(join(dataDir, "pg_tblspc"))).length > 0) return "the data directory has tablespaces";
    const blockingEntry = (await readdir(join(dataDir, "pg_wal"))).find((name) => BLOCKS_REWIND.test(name));
    if (blockingEntry !== undefined) return `pg_rewind would have to read and remove pg_wal/${blockingEntry}`;
    return null;
  }
}

/**
 * Returns the total size of the files in a directory tree, stopping at about `limitBytes`. Ignores links and
 * concurrently removed files.
 */
export async function directorySize(directory: string, limitBytes: number): Promise<number> {
  let total = 0;
  const dirs = [directory];
  for (let dir = dirs.pop(); dir !== undefined && total < limitBytes; dir = dirs.pop()) {
    for (const entry of (await ifExists(readdir(dir, { withFileTypes: true }))) ?? []) {
      const path = join(dir, entry.name);
      if (entry.isDirectory()) dirs.push(path);
      else if (entry.isFile()) total += (await ifExists(lstat(path)))?.size ?? 0;
      if (total >= limitBytes) break;
    }
  }
  return total;
}

/** Returns zero if the directory does not exist. */
async function freeBytesAt(directory: string): Promise<number> {
  const { bfree, bsize } = (await ifExists(statfs(directory))) ?? { bfree: 0, bsize: 0 };
  return bfree * bsize;
}
