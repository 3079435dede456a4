/** A restore shares its disks with the running server, and must fail before that server lacks space. */

import { stat, statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { Failure } from "../../core/failure.js";
import { errorParts, hasCode } from "../../platform/errors.js";
import { formatMegabytes, MB } from "../../platform/format.js";
import { Periodic } from "../../platform/periodic.js";
import { listExternalDirs } from "../../postgres/data_directory/external_dirs.js";

/** What must remain free: 5% of a disk, within these limits. The upper one covers the default `rejoin.keep_wal`. */
const RESERVE = { ratio: 0.05, min: 128 * MB, max: 5120 * MB };
const CHECK_MS = 200;
/** PostgreSQL removes the WAL segment that it could not complete, so a disk that was full has a little space again. */
const FULL_BYTES = 64 * MB;

interface Disk {
  readonly path: string;
  readonly freeBytes: number;
  readonly reserveBytes: number;
}

/** The disk that holds the data directory, and those of its tablespaces and linked WAL. */
async function listDisks(nodeDataDir: string): Promise<string[]> {
  const paths = new Map<number, string>();
  for (const path of [dirname(nodeDataDir), ...(await listExternalDirs(nodeDataDir)).map((part) => part.path)]) {
    const { dev } = await stat(path);
    if (!paths.has(dev)) paths.set(dev, path);
  }
  return [...paths.values()];
}

/** Returns what must remain free on the disk of a path, if that is more than the usual reserve. */
type ExtraReserve = (path: string) => Promise<number>;

async function measure(path: string, extra?: ExtraReserve): Promise<Disk> {
  const { bavail, blocks, bsize } = await statfs(path);
  const reserveBytes = Math.min(Math.max(blocks * bsize * RESERVE.ratio, RESERVE.min), RESERVE.max);
  return { path, freeBytes: bavail * bsize, reserveBytes: Math.max(reserveBytes, (await extra?.(path)) ?? 0) };
}

function shortage(detail: string): Failure {
  return new Failure("disk_full", `not enough disk space for the restore: ${detail}`, { hint: "enlarge the disk" });
}

/**
 * A repository does not list the size of each tablespace, so the disks are added up.
 * @throws with the code `disk_full`.
 */
export async function checkFreeSpace(nodeDataDir: string, bytes: number, extra?: ExtraReserve): Promise<void> {
  const disks = await Promise.all((await listDisks(nodeDataDir)).map((path) => measure(path, extra)));
  const sum = (of: (disk: Disk) => number) => disks.reduce((total, disk) => total + of(disk), 0);
  const [free, reserve] = [sum((disk) => disk.freeBytes), sum((disk) => disk.reserveBytes)];
  if (free >= bytes + reserve) return;
  throw shortage(
    `${formatMegabytes(bytes, Math.ceil)} are required and ${formatMegabytes(reserve)} must remain free, but only ` +
      `${formatMegabytes(free, Math.floor)} are free in ${disks.map(({ path }) => path).join(" and ")}`,
  );
}

/**
 * A server whose disk is full crashes, and may not even log the cause. Never rejects.
 * @returns the error of work on `dir`, or one with the code `disk_full` in its place.
 */
export async function nameFullDisk(dir: string, error: unknown): Promise<unknown> {
  // The original error must not be lost if a disk has failed.
  const disks = await listDisks(dir)
    .then((paths) => Promise.all(paths.map((path) => measure(path))))
    .catch(() => []);
  const full = disks.filter(({ freeBytes }) => freeBytes < FULL_BYTES);
  if (full.length === 0 && !reportsFullDisk(error)) return error;
  const paths = (full.length === 0 ? disks : full).map(({ path }) => path).join(" or ");
  return new Failure("disk_full", `the disk of ${paths || dir} is full: ${errorParts(error).reason}`, {
    hint: "enlarge the disk or free space on it, and repeat the command",
    cause: error,
  });
}

/** 53100 is PostgreSQL's `disk_full`, also for temporary files, which are removed at once. */
function reportsFullDisk(error: unknown): boolean {
  return hasCode(error, "ENOSPC", "EDQUOT", "53100") || (error instanceof Error && reportsFullDisk(error.cause));
}

/** Aborts the work, with the code `disk_full`, as soon as one of the node's disks has only its reserve left. */
export async function whileSpaceRemains<T>(
  nodeDataDir: string,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
  extra?: ExtraReserve,
): Promise<T> {
  const paths = await listDisks(nodeDataDir);
  const full = new AbortController();
  const forward = () => full.abort(signal.reason);
  const check = async () => {
    for (const { path, freeBytes, reserveBytes } of await Promise.all(paths.map((each) => measure(each, extra))))
      if (freeBytes < reserveBytes)
        throw shortage(`it was stopped because only ${formatMegabytes(freeBytes, Math.floor)} were left in ${path}`);
  };
  signal.throwIfAborted();
  await check();
  signal.addEventListener("abort", forward, { once: true });
  const onError = (error: unknown) => full.abort(error);
  const checks = new Periodic(check, { pauseMs: () => CHECK_MS, onError, signal: full.signal }).start();
  try {
    return await work(full.signal);
  } finally {
    void checks.stop();
    signal.removeEventListener("abort", forward);
  }
}
