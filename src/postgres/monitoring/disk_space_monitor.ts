/** Monitors the free space on this node's disks, whether or not PostgreSQL is running. */

import { readdir, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { PostgresAction } from "../../core/messages/postgres.js";
import { errorMessage } from "../../platform/errors.js";
import { ifExists } from "../../platform/exists.js";
import { InodeCounter } from "../../platform/inodes.js";
import { Periodic } from "../../platform/periodic.js";
import { withTimeout } from "../../platform/polling.js";
import { listExternalDirs, WAL_LINK } from "../data_directory/external_dirs.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { type DiskConsumer, measureConsumers, SEGMENT_FILE } from "./disk_consumers.js";
import { type Disk, type DiskSpaceStatus, describeNoSpace, evaluateDiskSpace } from "./disk_space.js";

const CHECK_INTERVAL_MS = 3_000;
/** A disk with less free space than this may fill up within seconds. */
const NEARLY_FULL_BYTES = 2 ** 30;
const NEARLY_FULL_INTERVAL_MS = 500;
/** A disk that is unresponsive for this long is reported. */
const UNRESPONSIVE_MS = 15_000;
/** Maximum time that a caller waits for a disk. */
const WAIT_TIMEOUT_MS = 200;
const SEGMENT_MB = 16;
/** Finding the largest consumer takes one system call per file. */
const CONSUMERS_INTERVAL_MS = 60_000;
/** The operations that an election needs: stopping replication, promotion, and the `drain` that may precede it. */
const USES_RESERVE: ReadonlySet<string> = new Set<PostgresAction["kind"]>(["revoke", "promote", "drain"]);

type Options = Pick<
  LocalPostgresOptions,
  "start" | "walSegmentSizeMb" | "report" | "reserve" | "reportProblems" | "duties" | "warn"
>;

/** The last check of the file system of pg_wal. */
export type WalDisk =
  /** Also before the first check. */
  | { readonly kind: "no_data_directory" }
  /** The file system reports no size. */
  | { readonly kind: "unlimited" }
  /** `segments` is the number of segment files in pg_wal. */
  | { readonly kind: "measured"; readonly freeBytes: number; readonly segments: number };

/** One object, because readers recognize a new measurement by its identity. */
const UNLIMITED: WalDisk = { kind: "unlimited" };

export class DiskSpaceMonitor {
  private readonly checks: Periodic;
  private readonly inodes = new InodeCounter();
  private currentPath = "";
  private lastReported = "";
  private status: DiskSpaceStatus | null = null;
  private largest: DiskConsumer | undefined;
  /** Infinity during a measurement. */
  private consumersDueMs = 0;
  walDisk: WalDisk = { kind: "no_data_directory" };

  /**
   * @param free returns the free bytes at a path, or null if the path is missing or its file system reports no size.
   */
  constructor(
    private readonly options: Options,
    shutdownSignal: AbortSignal,
    private readonly free: (path: string) => Promise<number | null> = freeBytes,
  ) {
    const duty = options.duties.add("disk_space");
    this.checks = new Periodic(() => this.checkOnce(), { pauseMs: () => this.pauseMs(), signal: shutdownSignal, duty });
  }

  /** The result of the last check, or null before the first. */
  get last(): DiskSpaceStatus | null {
    return this.status;
  }

  /** Describes why an operation failed. Checks the disks again, since the last result may predate the failure. */
  async describeError(error: unknown): Promise<string> {
    await withTimeout(this.check(), WAIT_TIMEOUT_MS, () => undefined, { ref: false });
    return describeNoSpace(error, this.status) ?? errorMessage(error);
  }

  /** Checks periodically until the sidecar shuts down. */
  start(): Promise<void> {
    return this.checks.start().run();
  }

  private pauseMs(): number {
    const isNearlyFull = this.status !== null && this.status.space.freeBytes < NEARLY_FULL_BYTES;
    return isNearlyFull ? NEARLY_FULL_INTERVAL_MS : CHECK_INTERVAL_MS;
  }

  /**
   * At most one check runs at a time. On a hung disk each would occupy a thread pool thread forever, and the state file
   * needs one too.
   */
  check(): Promise<void> {
    return this.checks.run();
  }

  private async checkOnce(): Promise<void> {
    const unresponsiveTimer = setTimeout(() => this.reportUnresponsive(), UNRESPONSIVE_MS).unref();
    try {
      const { options, status } = this;
      const segmentBytes = (options.walSegmentSizeMb ?? SEGMENT_MB) * 2 ** 20;
      this.status = evaluateDiskSpace(await this.disks(), segmentBytes, status?.space.lacking === true, this.largest);
    } catch (error) {
      this.status = null;
      throw error;
    } finally {
      clearTimeout(unresponsiveTimer);
      this.reportStatus();
    }
    if (this.status?.ample) this.options.reserve?.hold();
    if (this.status?.space.lacking && !this.status.lacksInodes) void this.findLargestConsumer(this.status.fullest.path);
    else if (Number.isFinite(this.consumersDueMs)) [this.largest, this.consumersDueMs] = [undefined, 0];
  }

  /** The report of a full disk does not wait for this. */
  private async findLargestConsumer(path: string): Promise<void> {
    if (performance.now() < this.consumersDueMs) return;
    this.consumersDueMs = Number.POSITIVE_INFINITY;
    try {
      [this.largest] = await measureConsumers(this.options.start.dataDir, path);
    } catch (error) {
      this.options.warn(`could not measure what fills the disk of ${path}: ${errorMessage(error)}`, error);
    }
    this.consumersDueMs = performance.now() + CONSUMERS_INTERVAL_MS;
  }

  /** Releases the reserve before an operation that writes files, if the disk is full. */
  async prepare(kind: PostgresAction["kind"]): Promise<void> {
    if (this.status?.exhausted !== true || !USES_RESERVE.has(kind)) return;
    await this.options.reserve?.free(kind === "promote");
  }

  /** Checks the disks sequentially, since one may hang. */
  private async disks(): Promise<Disk[]> {
    const { dataDir, stateDir } = this.options.start;
    this.currentPath = dataDir;
    const outside = await listExternalDirs(dataDir);
    const locations: Omit<Disk, "freeBytes">[] = [
      { label: "the data directory", path: dataDir },
      ...outside.map(({ link, path }) =>
        link === WAL_LINK ? { label: "the WAL", path } : { label: "a tablespace", path, isTablespace: true },
      ),
      { label: "the state file", path: stateDir },
    ];
    const walPath = outside.find(({ link }) => link === WAL_LINK)?.path ?? dataDir;
    this.currentPath = walPath;
    // Before the free space, so that a concurrent removal of WAL is not taken for a loss of space.
    const walFiles = await ifExists(readdir(join(dataDir, WAL_LINK)));
    const disks: Disk[] = [];
    for (const location of locations) {
      this.currentPath = location.path;
      const bytes = await this.free(location.path);
      if (bytes !== null)
        disks.push({ ...location, freeBytes: bytes, freeInodes: await this.inodes.free(location.path) });
    }
    const wal = disks.find(({ path }) => path === walPath);
    const segments = walFiles?.filter((name) => SEGMENT_FILE.test(name)).length;
    if (segments === undefined) this.walDisk = { kind: "no_data_directory" };
    else this.walDisk = wal === undefined ? UNLIMITED : { kind: "measured", freeBytes: wal.freeBytes, segments };
    return disks;
  }

  private reportStatus(): void {
    const { options, status } = this;
    options.reportProblems("room", status?.problem ? [status.problem] : []);
    if (status === null) return;
    const observed = { diskSpace: status.space, ...(status.isOnlyTablespace && ({ isOnlyTablespace: true } as const)) };
    const text = JSON.stringify(observed);
    if (text !== this.lastReported) options.report({ kind: "disk_space_observed", ...observed });
    this.lastReported = text;
  }

  private reportUnresponsive(): void {
    const text = `the disk containing ${this.currentPath} has been unresponsive for ${UNRESPONSIVE_MS / 1000} s`;
    const next = "check dmesg for kernel errors, and repair the disk or its mount";
    this.options.reportProblems("room", [{ code: "disk_silent", text, next }]);
  }
}

/** Excludes space reserved for root. */
async function freeBytes(path: string): Promise<number | null> {
  const info = await ifExists(statfs(path));
  // Some file systems report no size, such as an unlimited tmpfs and certain network mounts.
  return info === null || info.blocks === 0 ? null : info.bavail * info.bsize;
}
