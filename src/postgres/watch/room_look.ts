/** Monitors the free space on this node's disks, whether or not PostgreSQL is running. */

import { statfs } from "node:fs/promises";
import type { PostgresAction } from "../../core/messages/postgres.js";
import { explain, hasCode } from "../../platform/errors.js";
import { withTimeout } from "../../platform/polling.js";
import { outsideParts, WAL_LINK } from "../data_directory/outside_parts.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { type Disk, type RoomLeft, roomLeft, whyNoSpace } from "./room_left.js";

const LOOK_EVERY_MS = 3_000;
/** A disk with less free space than this may fill up within seconds. */
const NEARLY_FULL_BYTES = 2 ** 30;
const LOOK_CLOSELY_MS = 500;
/** A disk that is unresponsive for this long is reported. */
const SILENT_MS = 15_000;
/** Maximum time that a caller waits for a disk. */
const ANSWERS_WITHIN_MS = 200;
const SEGMENT_MB = 16;
/** The operations that an election needs: stopping replication, promotion, and the `drain` that may precede it. */
const NEEDS_ROOM: ReadonlySet<string> = new Set<PostgresAction["kind"]>(["revoke", "promote", "drain"]);

type Options = Pick<LocalPostgresOptions, "start" | "walSegmentSizeMb" | "report" | "reserve" | "troubles">;

export class RoomLook {
  private looking: Promise<void> | null = null;
  private at = "";
  private told = "";
  private left: RoomLeft | null = null;

  /**
   * @param free returns the free bytes at a path, or null if the path is missing or its file system reports no size.
   */
  constructor(
    private readonly options: Options,
    private readonly ending: AbortSignal,
    private readonly free: (path: string) => Promise<number | null> = freeBytes,
  ) {}

  /** The result of the last check, or null before the first. */
  get last(): RoomLeft | null {
    return this.left;
  }

  /** Describes why an operation failed. Checks the disks again, since the last result may predate the failure. */
  async explain(error: unknown): Promise<string> {
    await withTimeout(this.look(), ANSWERS_WITHIN_MS, () => undefined, { ref: false });
    return whyNoSpace(error, this.left) ?? explain(error);
  }

  /** Checks periodically until the sidecar shuts down. */
  async start(): Promise<void> {
    await this.look();
    if (this.ending.aborted) return;
    const closely = this.left !== null && this.left.fullest.freeBytes < NEARLY_FULL_BYTES;
    setTimeout(() => void this.start(), closely ? LOOK_CLOSELY_MS : LOOK_EVERY_MS).unref();
  }

  /**
   * At most one check runs at a time. On a hung disk each would occupy a thread pool thread forever, and the state file
   * needs one too.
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
      // An unreadable disk is reported by `disk_monitor.ts`. Its free space is unknown.
      this.left = null;
    } finally {
      clearTimeout(silent);
    }
    this.tell();
    if (this.left?.ample) this.options.reserve?.hold();
  }

  /** Releases the reserve before an operation that writes files, if the disk is full. */
  async prepare(kind: PostgresAction["kind"]): Promise<void> {
    if (this.left?.none !== true || !NEEDS_ROOM.has(kind)) return;
    await this.options.reserve?.free(kind === "promote");
  }

  /** Checks the disks sequentially, since one may hang. */
  private async disks(): Promise<Disk[]> {
    const { dataDir, stateDir } = this.options.start;
    this.at = dataDir;
    const outside = await outsideParts(dataDir);
    const places = [
      { what: "the data directory", path: dataDir },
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
    const text = `the disk containing ${this.at} has been unresponsive for ${SILENT_MS / 1000} s`;
    const next = "check dmesg for kernel errors, and repair the disk or its mount";
    this.options.troubles("room", [{ code: "disk_silent", text, next }]);
  }
}

/** Excludes space reserved for root. */
async function freeBytes(path: string): Promise<number | null> {
  try {
    const { bavail, bsize, blocks } = await statfs(path);
    // Some file systems report no size, such as an unlimited tmpfs and certain network mounts.
    return blocks === 0 ? null : bavail * bsize;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}
