/** Looks at the room on the disks of this node, whether its Postgres runs or not. */

import { statfs } from "node:fs/promises";
import type { PostgresAction } from "../../core/messages/postgres.js";
import { explain, hasCode } from "../../platform/errors.js";
import { withTimeout } from "../../platform/polling.js";
import { outsideParts, WAL_LINK } from "../data_directory/outside_parts.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { type Disk, type RoomLeft, roomLeft, whyNoSpace } from "./room_left.js";

const LOOK_EVERY_MS = 3_000;
/** A disk with less than this may be full within a few seconds. */
const NEARLY_FULL_BYTES = 2 ** 30;
const LOOK_CLOSELY_MS = 500;
/** A disk that has not answered for so long is told of. */
const SILENT_MS = 15_000;
/** Nobody waits longer for a disk. */
const ANSWERS_WITHIN_MS = 200;
const SEGMENT_MB = 16;
/** A Postgres that stands still, and one that is promoted, is all that an election needs. `drain` shuts the door before one. */
const NEEDS_ROOM: ReadonlySet<string> = new Set<PostgresAction["kind"]>(["revoke", "promote", "drain"]);

type Options = Pick<LocalPostgresOptions, "start" | "walSegmentSizeMb" | "report" | "reserve" | "troubles">;

export class RoomLook {
  private looking: Promise<void> | null = null;
  private at = "";
  private told = "";
  private left: RoomLeft | null = null;

  /** @param free the bytes that are free below a path; null: nothing is there, or its disk does not say. */
  constructor(
    private readonly options: Options,
    private readonly ending: AbortSignal,
    private readonly free: (path: string) => Promise<number | null> = freeBytes,
  ) {}

  /** What the last look found; null before the first. */
  get last(): RoomLeft | null {
    return this.left;
  }

  /** Why an operation failed, with a look at the disks: the last one may be older than the failure. */
  async explain(error: unknown): Promise<string> {
    await withTimeout(this.look(), ANSWERS_WITHIN_MS, () => undefined, { ref: false });
    return whyNoSpace(error, this.left) ?? explain(error);
  }

  /** Looks from now on, until the sidecar ends. */
  async start(): Promise<void> {
    await this.look();
    if (this.ending.aborted) return;
    const closely = this.left !== null && this.left.fullest.freeBytes < NEARLY_FULL_BYTES;
    setTimeout(() => void this.start(), closely ? LOOK_CLOSELY_MS : LOOK_EVERY_MS).unref();
  }

  /**
   * There is never more than one look: on a disk that hangs, each takes one of the few threads of this process for ever,
   * and the state file needs one of them too.
   */
  look(): Promise<void> {
    this.looking ??= this.lookOnce().finally(() => {
      this.looking = null;
    });
    return this.looking;
  }

  private async lookOnce(): Promise<void> {
    const silent = setTimeout(() => this.tellOfSilence(), SILENT_MS).unref();
    try {
      const { options, left } = this;
      const segmentBytes = (options.walSegmentSizeMb ?? SEGMENT_MB) * 2 ** 20;
      this.left = roomLeft(await this.disks(), segmentBytes, left?.room.lacking === true);
    } catch {
      // A disk that cannot be read has troubles of its own (`disk_look.ts`). Its room is not known.
      this.left = null;
    } finally {
      clearTimeout(silent);
    }
    this.tell();
    if (this.left?.ample) this.options.reserve?.hold();
  }

  /** Before an operation that writes files: on a full disk it gets what was held for it. */
  async prepare(kind: PostgresAction["kind"]): Promise<void> {
    if (this.left?.none !== true || !NEEDS_ROOM.has(kind)) return;
    await this.options.reserve?.free(kind === "promote");
  }

  /** One after the other, as there may be one that hangs. */
  private async disks(): Promise<Disk[]> {
    const { dataDir, stateDir } = this.options.start;
    this.at = dataDir;
    const outside = await outsideParts(dataDir);
    const places = [
      { what: "the data", path: dataDir },
      ...outside.map(({ link, path }) => ({ what: link === WAL_LINK ? "the WAL" : "a tablespace", path })),
      { what: "the state file", path: stateDir },
    ];
    const disks: Disk[] = [];
    for (const { what, path } of places) {
      this.at = path;
      const bytes = await this.free(path);
      if (bytes !== null) disks.push({ what, path, freeBytes: bytes });
    }
    return disks;
  }

  private tell(): void {
    const { options, left } = this;
    options.troubles("room", left?.trouble ? [left.trouble] : []);
    if (left === null) return;
    const text = JSON.stringify(left.room);
    if (text !== this.told) options.report({ kind: "room_seen", room: left.room });
    this.told = text;
  }

  private tellOfSilence(): void {
    const text = `the disk of ${this.at} has not answered for ${SILENT_MS / 1000} s`;
    const next = "see what the kernel says of it (dmesg), and mend the disk or its mount";
    this.options.troubles("room", [{ code: "disk_silent", text, next }]);
  }
}

/** Space that is reserved for root does not count. */
async function freeBytes(path: string): Promise<number | null> {
  try {
    const { bavail, bsize, blocks } = await statfs(path);
    // A file system without a size of its own tells nothing: a tmpfs without a limit, some network mounts.
    return blocks === 0 ? null : bavail * bsize;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}
