import { constants } from "node:fs";
import { access, lstat, readdir, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Position } from "../../core/log/position.js";
import type { RejoinOptions } from "../../core/messages/postgres_facts.js";
import { KEEP_FREE_BYTES, obstacleTo } from "../../platform/disk_room.js";
import { hasCode } from "../../platform/errors.js";
import { readControlData } from "../data_directory/control_data.js";
import type { SafeStartOptions } from "../server/start_options.js";

/** Folders of a disk that is mounted as pg_wal, and of a clone that took the place of older data there. */
const IN_WAY_OF_REWIND = /^(lost\+found|quorate_.*)$/;

/** Data grows slowly, and the size only has to tell much data from little. */
const LOOK_AGAIN_MS = 60_000;
/** A change of the data by this part of what is enough is worth counting it again. */
const CHANGE_PART = 32;
/** Other programs may free as much room on the disk as the data takes, and a disk may store it in less. */
const COUNT_AGAIN_MS = 3_600_000;
/** A count looks at each file: 200,000 keep a core busy for ten seconds. So it rests this many times longer than it took. */
const RESTS = 200;

/**
 * Finds out whether this node could be rewound or cloned if it had diverged. An election waits for the answer, so what
 * takes long is done beforehand.
 */
export class RejoinCheck {
  private bytes: number | null = null;
  private lookedMs = Number.NEGATIVE_INFINITY;
  private countedMs = Number.NEGATIVE_INFINITY;
  /** The room that the disk had at the last count. */
  private freeBytes = 0;

  /** @param enoughBytes counting ends at this size: the core needs to know no more. */
  constructor(
    private readonly start: Pick<SafeStartOptions, "binaries" | "dataDir">,
    private readonly enoughBytes: number,
  ) {}

  /**
   * Counts the data in the background, at most once a minute. That takes a call for each file, and the free room of the
   * disk tells by one whether the data can have changed much.
   */
  async count(): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - this.lookedMs < LOOK_AGAIN_MS) return;
    this.lookedMs = nowMs;
    const freeBytes = await freeBytesAt(this.start.dataDir);
    const changed = Math.abs(freeBytes - this.freeBytes) > this.enoughBytes / CHANGE_PART;
    if (this.bytes !== null && !changed && nowMs - this.countedMs < COUNT_AGAIN_MS) return;
    this.countedMs = nowMs;
    this.freeBytes = freeBytes;
    this.bytes = await bytesBelow(this.start.dataDir, this.enoughBytes);
    this.lookedMs = nowMs + Math.max(0, (performance.now() - nowMs) * RESTS - LOOK_AGAIN_MS);
  }

  /** The options of a node that stands still at this position. */
  async at(position: Position): Promise<RejoinOptions> {
    // An error here must not keep the node from answering a recruitment.
    const noRewind = await this.obstacle(position).catch((error: unknown) => `its data cannot be checked: ${error}`);
    return { bytes: this.bytes, noRewind, noClone: this.noClone() };
  }

  /** Judges by the size that was counted. For larger data the clone itself checks the room. */
  private noClone(): string | null {
    if (this.bytes === null) return null;
    try {
      return obstacleTo(dirname(this.start.dataDir), this.bytes, KEEP_FREE_BYTES);
    } catch {
      // The disk may have room although it cannot be asked. The clone itself checks it again.
      return null;
    }
  }

  private async obstacle({ timeline }: Position): Promise<string | null> {
    const { binaries, dataDir } = this.start;
    const program = join(binaries.binDir, "pg_rewind");
    const installed = await access(program, constants.X_OK).then(
      () => true,
      () => false,
    );
    if (!installed) return `there is no pg_rewind in ${binaries.binDir}`;
    // pg_rewind would recreate the source's tablespace links, and two nodes of one host would share a directory.
    if ((await readdir(join(dataDir, "pg_tblspc"))).length > 0) return "its data has tablespaces";
    const strange = (await readdir(join(dataDir, "pg_wal"))).find((name) => IN_WAY_OF_REWIND.test(name));
    if (strange !== undefined) return `pg_rewind would have to read and remove ${strange} in its pg_wal`;
    const { checkpointTimeline } = await readControlData(dataDir);
    if (checkpointTimeline < timeline)
      return `its last checkpoint is on timeline ${checkpointTimeline}, and its log ends on ${timeline}`;
    return null;
  }
}

/** The size of all files below a directory, up to about `enough`. Ignores links, and files that vanish meanwhile. */
export async function bytesBelow(directory: string, enough: number): Promise<number> {
  let total = 0;
  const folders = [directory];
  for (let folder = folders.pop(); folder !== undefined && total < enough; folder = folders.pop()) {
    for (const entry of await readdir(folder, { withFileTypes: true }).catch(gone([]))) {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) folders.push(path);
      else if (entry.isFile()) total += (await lstat(path).catch(gone({ size: 0 }))).size;
      if (total >= enough) break;
    }
  }
  return total;
}

/** Zero for a directory that does not exist. */
async function freeBytesAt(directory: string): Promise<number> {
  const { bfree, bsize } = await statfs(directory).catch(gone({ bfree: 0, bsize: 0 }));
  return bfree * bsize;
}

function gone<T>(instead: T): (error: unknown) => T {
  return (error) => {
    if (hasCode(error, "ENOENT")) return instead;
    throw error;
  };
}
