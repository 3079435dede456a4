/** Evaluates the free space of the node's disks, for other nodes and for `quorate status`. */

import { withHint } from "../../core/failure.js";
import type { DiskSpace, Problem } from "../../core/messages/postgres_facts.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { formatMegabytes, MB } from "../../platform/format.js";
import { INODES_NEEDED } from "../../platform/inodes.js";
import { CONSUMERS, type DiskConsumer } from "./disk_consumers.js";

/**
 * PostgreSQL allocates a WAL segment in full and panics if it cannot. A node needs space for the next segment, and as
 * much again for table growth until the next check. A percentage would not work: 5% of a small disk is less than a
 * segment, and 5% of 10 TB lasts for weeks. Use the metric for earlier warnings.
 */
const SEGMENTS_NEEDED = 2;
/** Minimum for clusters with small segments, whose checkpoints write as much as any other's. */
const MIN_FREE_BYTES = 32 * MB;
/**
 * Hysteresis factor for recovering from a shortage, so that the files of each checkpoint do not make the state flap.
 */
const RECOVERY_FACTOR = 2;
/** With this multiple of the required space, there is enough for a reserve. */
const RESERVE_FACTOR = 3;
/** Above this, free inodes are irrelevant to the choice of a successor. */
const AMPLE_INODES = 8 * INODES_NEEDED;

export interface Disk {
  /** Display name of what the disk holds. */
  readonly label: string;
  readonly path: string;
  readonly freeBytes: number;
  /** Undefined if the file system has no limit. */
  readonly freeInodes?: number | undefined;
  readonly isTablespace?: boolean;
}

export interface DiskSpaceStatus {
  readonly space: DiskSpace;
  readonly fullest: Disk;
  /** The fullest disk lacks inodes rather than bytes. */
  readonly lacksInodes: boolean;
  /** Only tablespaces lack space. */
  readonly isOnlyTablespace: boolean;
  /** PostgreSQL may be unable to create its next segment. */
  readonly exhausted: boolean;
  /** There is enough space to hold a reserve. */
  readonly ample: boolean;
  readonly problem: Problem | null;
}

/** Returns null if no disk reported its free space. @param wasLow whether the previous check found a shortage. */
export function evaluateDiskSpace(
  disks: readonly Disk[],
  segmentBytes: number,
  wasLow: boolean,
  largest?: DiskConsumer,
): DiskSpaceStatus | null {
  const [first, ...others] = disks;
  if (first === undefined) return null;
  const needed = Math.max(SEGMENTS_NEEDED * segmentBytes, MIN_FREE_BYTES);
  // Few inodes count as few bytes, so that one set of thresholds applies, also when nodes compare their disks.
  const usable = ({ freeBytes, freeInodes = AMPLE_INODES }: Disk) =>
    freeInodes < AMPLE_INODES ? Math.min(freeBytes, (freeInodes / INODES_NEEDED) * needed) : freeBytes;
  // Paths on the same disk differ slightly because of concurrent writes. In that case, report the first.
  const fullest = others.reduce((least, disk) => (usable(disk) <= usable(least) - MB ? disk : least), first);
  const recoveryBytes = needed * RECOVERY_FACTOR;
  const threshold = wasLow ? recoveryBytes : needed;
  const lacks = (disk: Disk) => usable(disk) < threshold;
  const lacking = lacks(fullest);
  // A file system that allocates inodes on demand has none once it has no bytes.
  const lacksInodes = lacking && fullest.freeBytes >= threshold;
  const problem = lacksInodes ? noInodesProblem(fullest) : diskFullProblem(fullest, threshold, recoveryBytes, largest);
  return {
    space: { freeBytes: quantizeBytes(usable(fullest)), lacking },
    fullest,
    lacksInodes,
    isOnlyTablespace: lacking && disks.every((disk) => disk.isTablespace === true || !lacks(disk)),
    exhausted: fullest.freeBytes < segmentBytes || (fullest.freeInodes ?? AMPLE_INODES) < INODES_NEEDED / 2,
    ample: usable(fullest) >= needed * RESERVE_FACTOR,
    problem: lacking ? problem : null,
  };
}

export function noInodesProblem({ label, path, freeInodes }: Omit<Disk, "freeBytes">): Problem {
  return {
    code: "disk_full",
    text: `the disk for ${label} is full: ${freeInodes} inodes free in ${path}, and each new file needs one`,
    next:
      "enlarge the file system, or remove files that do not belong to PostgreSQL or Quorate (du --inodes counts them); the node " +
      `recovers automatically once ${INODES_NEEDED * RECOVERY_FACTOR} inodes are free`,
  };
}

function diskFullProblem(
  { label, path, freeBytes }: Disk,
  needed: number,
  recoveryBytes: number,
  largest?: DiskConsumer,
): Problem {
  const usage = largest
    ? `. The largest consumer is ${CONSUMERS[largest.kind].label}, with ${megabytes(largest.bytes)}`
    : "";
  const remedy = largest
    ? CONSUMERS[largest.kind].remedy
    : "drop tables, or remove files that do not belong to PostgreSQL";
  return {
    code: "disk_full",
    text:
      `the disk for ${label} is full: ${megabytes(freeBytes)} free in ${path}, but PostgreSQL needs ` +
      `${megabytes(needed)} to keep writing${usage}`,
    next: `enlarge the disk, or ${remedy}; the node recovers automatically once ${megabytes(recoveryBytes)} are free`,
  };
}

/** Out-of-space errors from the kernel, from quotas, and from PostgreSQL (`disk_full`). */
const NO_SPACE = ["ENOSPC", "EDQUOT", "53100"];

export function isNoSpaceError(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return hasCode(error, ...NO_SPACE) || /no space left on device/i.test(error.message) || isNoSpaceError(error.cause);
}

/**
 * Returns an error message if an operation failed for lack of disk space, otherwise null. PostgreSQL may panic in that
 * case, and the operation then only sees a closed session.
 */
export function describeNoSpace(error: unknown, diskSpace: DiskSpaceStatus | null): string | null {
  const isNoSpace = isNoSpaceError(error);
  if (diskSpace !== null && (diskSpace.exhausted || (isNoSpace && diskSpace.space.lacking))) {
    const { path, freeBytes, freeInodes } = diskSpace.fullest;
    const free = diskSpace.lacksInodes ? `${freeInodes} inodes` : megabytes(freeBytes);
    // Without an explicit out-of-space error, the original error may be the real cause.
    const detail = isNoSpace ? "" : ` (original error: ${errorMessage(error)})`;
    return withHint(
      `no space left on device: ${free} free in ${path}${detail}`,
      "enlarge the disk, or remove files from it",
    );
  }
  return isNoSpace
    ? withHint(
        `no space left on device at the time of the operation: ${errorMessage(error)}`,
        "find out what is filling the disk",
      )
    : null;
}

/** Rounds down to one of eight steps between powers of two, and to whole megabytes. */
export function quantizeBytes(bytes: number): number {
  const step = Math.max(MB, 2 ** (Math.floor(Math.log2(Math.max(bytes, 1))) - 3));
  return Math.floor(bytes / step) * step;
}

export function megabytes(bytes: number): string {
  return formatMegabytes(quantizeBytes(bytes), Math.floor);
}
