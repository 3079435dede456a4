/** Clones a running server with BASE_BACKUP, in a child process: design/clones.md#clones */

import type { ChildProcess, SpawnOptions } from "node:child_process";
import { constants } from "node:fs";
import { access, mkdir, rename, rm, symlink } from "node:fs/promises";
import { dirname, extname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { Failure, type FailureOptions, withHint } from "../../core/failure.js";
import { KEEP_FREE_BYTES } from "../../platform/disk_space.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { childEnvironment } from "../../platform/process/child_environment.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { startChild } from "../../platform/process/start_child.js";
import { withOrdinaryPriority } from "../../platform/scheduling/priority.js";
import { isMountPoint } from "../data_directory/data_dir.js";
import { listExternalDirs, listOtherLinks } from "../data_directory/external_dirs.js";
import { CLONE_LABEL } from "../data_directory/restored_backup.js";
import {
  type BackupRange,
  type CloneMarkerOptions,
  markComplete,
  markIncomplete,
  newTablespacesDir,
  parseBackupRange,
  readCloneMarker,
  removeCloneMarker,
} from "../data_replacement/clone_marker.js";
import { discardStaged, removeIfEmpty } from "../data_replacement/part_exchange.js";
import { killPrivateServer } from "../private_server/launch.js";
import { DNS_HINT } from "../session/server_address.js";
import { isRequiredPath } from "./backup_notices.js";
import type { BackupProgress, BackupSource, ChildMessage, StartBackup } from "./base_backup_protocol.js";
import { copySource, DATA_CORRUPTED, SOURCE_UNREADABLE } from "./copy_source.js";
import { NETWORK_STALLED, SOURCE_STALLED } from "./sender_watch.js";
import { SLOT_LIMIT_EXCEEDED } from "./slot_limit.js";

export interface BaseBackupOptions {
  readonly source: BackupSource;
  /** Must not exist, unless an interrupted clone left it behind. */
  readonly dir: string;
  readonly user: OsUser;
  /** The major version of this node's binaries, which the source must match. */
  readonly major: number;
  /** The data directory that the clone will replace. The clone is written to the same disks. */
  readonly replaces?: string;
  /** Shown in pg_stat_replication and pg_stat_progress_basebackup. */
  readonly applicationName: string;
  /** The rate limit in kB/s, from 32 to 1048576. Unlimited by default. */
  readonly maxRateKbPerS?: number;
  /** The maximum number of concurrent clones from the source. Additional clones wait. */
  readonly atOnce?: number;
  /** The disk space that must remain free. If it would not, the clone fails before copying anything. */
  readonly keepFreeBytes?: number;
  /** How long the source may send nothing, once it has begun. */
  readonly stallMs?: number;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: BackupProgress) => void;
  readonly warn?: (message: string, cause: unknown) => void;
}

/** The clone failed and its directory was removed. */
export class CloneFailed extends Failure {
  /** True if the source reported corrupt pages. Another node may have intact copies. */
  sourceIsCorrupt = false;

  constructor(reason: string, options?: FailureOptions, code = "clone_failed") {
    super(code, reason, options);
  }
}

const STALL_MS = 120_000;
const CONNECT_TIMEOUT_MS = 5_000;
/** Each fsync occupies a libuv thread, of which there are four by default. */
const CHILD_THREADS = "16";
const MODULE_PATH = fileURLToPath(import.meta.url);
/** The prefix of the slots that limit concurrent clones. It must not match `quorate_`, the prefix of follower slots. */
const CLONE_SLOT_PREFIX = "quorateclone_";
const DEFAULT_CONCURRENT_CLONES = 2;

/**
 * Clones a running server into `dir`. The marker next to `dir` is set to `incomplete` before the first write and to
 * `complete` after the last sync, so the next sidecar can recognize what a crash left behind. Any other failure removes
 * all files.
 */
export function baseBackup(options: BaseBackupOptions): Promise<BackupRange> {
  return writeClone(options, async (markerOptions) => {
    const start = await buildStartMessage(options, markerOptions);
    return (await canFork(options)) ? runChild(options, start) : runInProcess(options, start);
  });
}

/** Like `baseBackup`, from any source. @param fill writes and syncs the files of the clone. */
export async function writeClone(
  options: Pick<BaseBackupOptions, "dir" | "user" | "replaces" | "signal">,
  fill: (markerOptions: CloneMarkerOptions) => Promise<BackupRange>,
): Promise<BackupRange> {
  const cloneDir = resolve(options.dir);
  await removeLeftover(cloneDir);
  const markerOptions: CloneMarkerOptions = {
    cloneDir,
    tablespacesDir: newTablespacesDir(cloneDir),
    user: options.user,
  };
  let created = false;
  try {
    options.signal?.throwIfAborted();
    if (options.replaces !== undefined && (await isMountPoint(resolve(options.replaces))))
      throw new CloneFailed(`could not clone: ${options.replaces} is a mount point and cannot be replaced`, {
        hint: "mount the disk on the parent directory",
      });
    await markIncomplete(markerOptions);
    await mkdir(cloneDir, { mode: 0o700 });
    created = true;
    await mkdir(markerOptions.tablespacesDir, { mode: 0o700 });
    for (const path of [cloneDir, markerOptions.tablespacesDir]) await chownToUser(options.user, path);
    const ends = await fill(markerOptions);
    if (options.replaces !== undefined) await copyLinks(options.replaces, cloneDir);
    await removeIfEmpty(markerOptions.tablespacesDir);
    await syncDirectory(dirname(cloneDir));
    await markComplete(markerOptions, ends);
    return ends;
  } catch (cause) {
    // Do not remove a directory that another process created in the meantime.
    await (created ? remove(cloneDir, markerOptions.tablespacesDir) : removeCloneMarker(cloneDir));
    if (cause instanceof CloneFailed) throw cause;
    throw new CloneFailed(`could not clone into ${cloneDir}: ${errorMessage(cause)}`, {
      cause,
    });
  }
}

/** Removes an incomplete or obsolete clone. Refuses to remove a directory that has no clone marker. */
export async function discardClone(dir: string): Promise<void> {
  const cloneDir = resolve(dir);
  const marker = await readCloneMarker(cloneDir);
  switch (marker.kind) {
    case "damaged":
      throw new CloneFailed(marker.reason);
    case "none":
      if (await exists(cloneDir))
        throw new CloneFailed(
          `clone directory ${cloneDir} already exists and was not created by a sidecar`,
          { hint: "move it away" },
          "foreign_directory",
        );
      return;
    case "incomplete":
    case "complete":
      return remove(cloneDir, marker.tablespacesDir);
  }
}

async function removeLeftover(cloneDir: string): Promise<void> {
  const marker = await readCloneMarker(cloneDir);
  if (marker.kind === "complete")
    throw new CloneFailed(
      `${cloneDir} already contains a complete clone, which must be swapped in or discarded first`,
      {},
      "clone_exists",
    );
  await discardClone(cloneDir);
}

/** Removes the marker last, so that after a crash it still identifies the remaining directories. */
async function remove(cloneDir: string, tablespacesDir: string): Promise<void> {
  if (await exists(join(cloneDir, "postmaster.pid"))) await killPrivateServer(cloneDir);
  await discardStaged(cloneDir, tablespacesDir);
  for (const path of [tablespacesDir, cloneDir]) await rm(path, { recursive: true, force: true });
  await syncDirectory(dirname(cloneDir));
  await removeCloneMarker(cloneDir);
}

/**
 * `WAL true` includes the WAL that the clone needs in order to start. `WAIT false` does not wait for archiving. With
 * `TABLESPACE_MAP true` the server sends no symbolic links, whose tar headers cannot hold long paths, but PostgreSQL 15
 * then omits tablespaces inside `pg_tblspc`.
 */
function backupCommand({ maxRateKbPerS }: BaseBackupOptions, hasLongPaths: boolean): string {
  const rate = maxRateKbPerS === undefined ? "" : `, MAX_RATE ${Math.trunc(maxRateKbPerS)}`;
  return `BASE_BACKUP (LABEL '${CLONE_LABEL}', PROGRESS true, CHECKPOINT 'fast', WAL true, WAIT false, TABLESPACE_MAP ${hasLongPaths}, MANIFEST 'yes'${rate})`;
}

async function buildStartMessage(
  options: BaseBackupOptions,
  { cloneDir, tablespacesDir }: CloneMarkerOptions,
): Promise<StartBackup> {
  const { source, applicationName, user, major } = options;
  const replaces = options.replaces === undefined ? null : resolve(options.replaces);
  const parts = replaces === null ? [] : await listExternalDirs(replaces);
  return {
    source,
    applicationName,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    places: { cloneDir, tablespacesDir, replaces, parts },
    major,
    command: backupCommand(options, false),
    commandForLongPaths: backupCommand(options, true),
    turns: Array.from(
      { length: options.atOnce ?? DEFAULT_CONCURRENT_CLONES },
      (_, index) => `${CLONE_SLOT_PREFIX}${index + 1}`,
    ),
    keepFreeBytes: options.keepFreeBytes ?? KEEP_FREE_BYTES,
    stallMs: options.stallMs ?? STALL_MS,
    identity: user.drop ? { uid: user.uid, gid: user.gid } : null,
  };
}

/**
 * Copies in the sidecar's own process, whose event loop the writes then block. This is the fallback when root started
 * the sidecar from a private directory such as /root/quorate: the modules are already loaded, but a child could not
 * read them.
 */
async function runInProcess(options: BaseBackupOptions, start: StartBackup): Promise<BackupRange> {
  const handleMessage = createProgressHandler(options);
  const end = await copySource(start, handleMessage, options.signal);
  if (end.kind === "done" && options.signal?.aborted !== true) return parseBackupRange(end.ends);
  throw toCloneFailed(end, null, null, options);
}

async function runChild(options: BaseBackupOptions, start: StartBackup): Promise<BackupRange> {
  const failure = Promise.withResolvers<Error>();
  const child = forkChild(failure.resolve);
  if (child === null) throw new CloneFailed("could not start the clone process", { cause: await failure.promise });
  const stop = () => child.kill("SIGKILL");
  options.signal?.addEventListener("abort", stop, { once: true });
  child.send(start, () => undefined);
  return watchChild(child, options).finally(() => options.signal?.removeEventListener("abort", stop));
}

/** The child's entry point is next to this file. In tests both are TypeScript, and the child needs a loader. */
const EXTENSION = extname(MODULE_PATH);
const CHILD = join(dirname(MODULE_PATH), `base_backup_child${EXTENSION}`);

function forkChild(onError: (error: Error) => void): ChildProcess | null {
  const loader = EXTENSION === ".ts" ? ["--import", "tsx"] : [];
  const options: SpawnOptions = {
    cwd: dirname(MODULE_PATH),
    env: { ...childEnvironment(process.env), UV_THREADPOOL_SIZE: CHILD_THREADS },
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  };
  const child = startChild(process.execPath, [...loader, CHILD], options, onError);
  return child && withOrdinaryPriority(child);
}

/** Whether this user can execute Node.js and read the child. A build includes its dependencies in the same directory. */
async function canFork({ warn }: BaseBackupOptions): Promise<boolean> {
  try {
    await access(process.execPath, constants.X_OK);
    await access(CHILD, constants.R_OK);
    return true;
  } catch (cause) {
    warn?.(
      withHint(
        "could not start the clone in a child process, so it runs in the sidecar and can delay heartbeats",
        "install Quorate and Node.js where the PostgreSQL user can read them, and restart the sidecar",
      ),
      cause,
    );
    return false;
  }
}

function createProgressHandler({ onProgress }: BaseBackupOptions): (message: ChildMessage) => void {
  let progress: BackupProgress = { receivedBytes: 0, totalBytes: null, phase: "copying" };
  return (message) => {
    if (message.kind === "progress") progress = message.progress;
    else if (message.kind !== "done" && message.kind !== "failed") progress = { ...progress, phase: message.kind };
    else return;
    onProgress?.(progress);
  };
}

/** Settles only after the child has exited, so that nothing writes to the directory afterwards. */
function watchChild(child: ChildProcess, options: BaseBackupOptions): Promise<BackupRange> {
  return new Promise((done, fail) => {
    let last: ChildMessage | null = null;
    const handleMessage = createProgressHandler(options);
    child.on("message", (message) => {
      last = message as ChildMessage;
      handleMessage(last);
      if (last.kind === "done" || last.kind === "failed") child.kill("SIGKILL");
    });
    child.once("error", (cause) => fail(new CloneFailed("could not stop the clone process", { cause })));
    child.once("close", (code, signal) => {
      if (last?.kind === "done") done(parseBackupRange(last.ends));
      else fail(toCloneFailed(last, code, signal, options));
    });
  });
}

function toCloneFailed(...args: Parameters<typeof describeFailure>): CloneFailed {
  const [last, , , { signal }] = args;
  const failure = last?.kind === "failed" ? last.code : null;
  const known = failure === "ENOSPC" ? "disk_full" : failure === SLOT_LIMIT_EXCEEDED ? failure : undefined;
  const code = signal?.aborted ? "clone_cancelled" : known;
  const error = new CloneFailed(describeFailure(...args), {}, code);
  error.sourceIsCorrupt = failure === DATA_CORRUPTED;
  return error;
}

function describeFailure(
  last: ChildMessage | null,
  code: number | null,
  signal: NodeJS.Signals | null,
  options: BaseBackupOptions,
): string {
  const { host, port } = options.source;
  if (options.signal?.aborted) return `clone from ${host}:${port} was cancelled`;
  if (last?.kind !== "failed")
    return (
      `could not clone from ${host}:${port}: the clone process exited unexpectedly ` +
      `(${signal ?? `exit code ${code}`}). The clone can be retried.`
    );
  if (last.code === "clone_refused") return `could not clone from ${host}:${port}: ${last.reason}`;
  if (last.code === DATA_CORRUPTED)
    return (
      `could not clone from ${host}:${port}: PostgreSQL found corrupt pages in ${last.reason}. The clone was ` +
      "discarded."
    );
  if (last.code === SOURCE_UNREADABLE)
    return withHint(
      `could not clone from ${host}:${port}: ${last.reason}`,
      "on the source, make that path readable for the operating system user of PostgreSQL. If PostgreSQL did not " +
        "create it, move it out of the data directory instead",
    );
  if (last.code === NETWORK_STALLED)
    return withHint(
      `could not clone from ${host}:${port}: ${last.reason}`,
      "check the network between the two hosts, and its MTU: small packets arrive, so large ones are probably dropped",
    );
  if (last.code === SOURCE_STALLED)
    return withHint(
      `could not clone from ${host}:${port}: ${last.reason}`,
      "check the source's disk and server log, and the network",
    );
  if (last.code === "ENOSPC")
    return withHint(
      `not enough disk space to clone from ${host}:${port} ${last.reason}`,
      "free disk space, then try again",
    );
  if (last.code === SLOT_LIMIT_EXCEEDED)
    return withHint(
      `could not clone from ${host}:${port}: ${last.reason}`,
      "increase rejoin.keep_wal, and the source's free disk space if that lowers the limit. Or make the clone " +
        "faster, for example with rejoin.max_rate",
    );
  if (last.reason.startsWith("getaddrinfo "))
    return withHint(`could not clone from ${host}:${port}: could not resolve the host name (${last.reason})`, DNS_HINT);
  return withHint(
    `could not clone from ${host}:${port}: ${last.reason}`,
    `check that the source is running and accepts replication connections from ${options.source.user}, then try again`,
  );
}

/** Files that PostgreSQL or the sidecar replaces atomically, which would not preserve a link. */
const ATOMICALLY_REPLACED_FILES =
  /^(postgresql\.auto\.conf|PG_VERSION|backup_|tablespace_map|postmaster\.|.*\.signal$)/;

/**
 * Recreates in the clone the local data directory's symbolic links for logs, statistics and configuration files, which
 * point to disks and files on this host. Links for the data itself cannot be kept, because base backups do not follow
 * them.
 */
async function copyLinks(from: string, cloneDir: string): Promise<void> {
  for (const [name, target] of await listOtherLinks(from)) {
    if (isRequiredPath(name) || ATOMICALLY_REPLACED_FILES.test(name)) continue;
    const path = join(cloneDir, name);
    const temporary = `${path}.tmp`;
    await symlink(target, temporary);
    await rm(path, { recursive: true, force: true });
    await rename(temporary, path);
  }
  await syncDirectory(cloneDir);
}
