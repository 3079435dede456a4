/** Clones a running Postgres by BASE_BACKUP, in a child process: docs/development/postgres.md#clones */

import { type ChildProcess, fork } from "node:child_process";
import { constants } from "node:fs";
import { access, mkdir, rename, rm, symlink } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, extname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { KEEP_FREE_BYTES } from "../../platform/disk_room.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { explain } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { giveTo, type OsUser } from "../../platform/os_user.js";
import { programEnvironment } from "../../platform/program_environment.js";
import { isMountPoint } from "../data_directory/data_dir.js";
import { otherLinks, outsideParts } from "../data_directory/outside_parts.js";
import { MEND_NAMES } from "../session/place.js";
import { isData } from "./backup_notices.js";
import type { BackupProgress, BackupSource, FromChild, StartBackup } from "./base_backup_protocol.js";
import {
  type BackupEnds,
  type MarkOptions,
  markComplete,
  markIncomplete,
  newTablespacesDir,
  parseEnds,
  readCloneMarker,
  removeCloneMarker,
} from "./clone_marker.js";
import { copySource, DATA_CORRUPTED } from "./copy_source.js";
import { discardStaged, removeIfEmpty } from "./part_exchange.js";

export interface BaseBackupOptions {
  readonly source: BackupSource;
  /** Does not exist, or is what an interrupted clone left. */
  readonly dir: string;
  readonly user: OsUser;
  /** The major version of this node's programs: that of the source must be the same. */
  readonly major: number;
  /** The data directory that the clone will replace. The clone goes to the same disks. */
  readonly replaces?: string;
  /** Shown in pg_stat_replication and pg_stat_progress_basebackup. */
  readonly applicationName: string;
  /** Throttle in kB/s, 32 to 1048576; none by default. */
  readonly maxRateKbPerS?: number;
  /** How many clones the source serves at the same time. Further ones wait. */
  readonly atOnce?: number;
  /** The space that the clone has to leave free. Without it the clone fails before its first byte. */
  readonly keepFreeBytes?: number;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: BackupProgress) => void;
}

/** The clone failed, and its directory is removed. The message names the cause and the next step. */
export class CloneFailed extends Error {
  override readonly name = "CloneFailed";
  /** Postgres has found corrupt pages: another node may have them whole. */
  sourceIsCorrupt = false;

  constructor(
    message: string,
    options?: ErrorOptions,
    readonly code = "clone_failed",
  ) {
    super(message, options);
  }
}

const CONNECT_TIMEOUT_MS = 5_000;
const KILL_AFTER_MS = 2_000;
/** Each fsync occupies a thread of libuv, which has four by default. */
const CHILD_THREADS = "16";
const HERE = fileURLToPath(import.meta.url);
const LABEL = "quorate";
/** The prefix of the slots that limit clones. The slots of followers begin with `quorate_`. */
const TURN_PREFIX = "quorateclone_";
const AT_ONCE = 2;

/**
 * Clones a running Postgres into `dir`. The marker beside `dir` says `incomplete` before the first byte and `complete`
 * after the last sync. So after a crash the next sidecar recognises the remains. Every other failure leaves none.
 */
export async function baseBackup(options: BaseBackupOptions): Promise<BackupEnds> {
  const cloneDir = resolve(options.dir);
  await removeLeftover(cloneDir);
  const marked: MarkOptions = { cloneDir, tablespacesDir: newTablespacesDir(cloneDir), user: options.user };
  let made = false;
  try {
    options.signal?.throwIfAborted();
    if (options.replaces !== undefined && (await isMountPoint(resolve(options.replaces))))
      throw new CloneFailed(
        `${options.replaces} is a mount point, and no clone can take its place: mount the disk one folder higher`,
      );
    await markIncomplete(marked);
    await mkdir(cloneDir, { mode: 0o700 });
    made = true;
    await mkdir(marked.tablespacesDir, { mode: 0o700 });
    for (const path of [cloneDir, marked.tablespacesDir]) await giveTo(options.user, path);
    const start = await startOf(options, marked);
    const ends = await ((await mayFork()) ? runChild(options, start) : runHere(options, start));
    if (options.replaces !== undefined) await keepLinks(options.replaces, cloneDir);
    await removeIfEmpty(marked.tablespacesDir);
    await syncDirectory(dirname(cloneDir));
    await markComplete(marked, ends);
    return ends;
  } catch (cause) {
    // Remove no directory that another program made meanwhile.
    await (made ? remove(cloneDir, marked.tablespacesDir) : removeCloneMarker(cloneDir));
    if (cause instanceof CloneFailed) throw cause;
    throw new CloneFailed(`cannot clone into ${cloneDir}: ${explain(cause)}`, {
      cause,
    });
  }
}

/** Removes a clone that is incomplete or no longer wanted. Refuses a directory without our marker. */
export async function discardClone(dir: string): Promise<void> {
  const cloneDir = resolve(dir);
  const marker = await readCloneMarker(cloneDir);
  switch (marker.kind) {
    case "damaged":
      throw new CloneFailed(marker.reason);
    case "none":
      if (await exists(cloneDir))
        throw new CloneFailed(
          `${cloneDir} is in the way, and no sidecar made it: move it away`,
          {},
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
    throw new CloneFailed(`${cloneDir} is a complete clone: swap it in or discard it first`, {}, "clone_exists");
  await discardClone(cloneDir);
}

/** Removes the marker last: after a crash in between it still says whose directories these are. */
async function remove(cloneDir: string, tablespacesDir: string): Promise<void> {
  await discardStaged(cloneDir, tablespacesDir);
  for (const path of [tablespacesDir, cloneDir]) await rm(path, { recursive: true, force: true });
  await syncDirectory(dirname(cloneDir));
  await removeCloneMarker(cloneDir);
}

/**
 * `WAL true` includes the WAL that the clone needs to start. `WAIT false` does not wait for the archive. With
 * `TABLESPACE_MAP true` Postgres sends no links, which have no room for long paths. But then Postgres 15 leaves out
 * tablespaces that lie inside `pg_tblspc`.
 */
function backupCommand({ maxRateKbPerS }: BaseBackupOptions, hasLongPaths: boolean): string {
  const rate = maxRateKbPerS === undefined ? "" : `, MAX_RATE ${Math.trunc(maxRateKbPerS)}`;
  return `BASE_BACKUP (LABEL '${LABEL}', PROGRESS true, CHECKPOINT 'fast', WAL true, WAIT false, TABLESPACE_MAP ${hasLongPaths}, MANIFEST 'yes'${rate})`;
}

async function startOf(options: BaseBackupOptions, { cloneDir, tablespacesDir }: MarkOptions): Promise<StartBackup> {
  const { source, applicationName, user, major } = options;
  const replaces = options.replaces === undefined ? null : resolve(options.replaces);
  const parts = replaces === null ? [] : await outsideParts(replaces);
  return {
    source,
    applicationName,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    places: { cloneDir, tablespacesDir, replaces, parts },
    major,
    command: backupCommand(options, false),
    commandForLongPaths: backupCommand(options, true),
    turns: Array.from({ length: options.atOnce ?? AT_ONCE }, (_, index) => `${TURN_PREFIX}${index + 1}`),
    keepFreeBytes: options.keepFreeBytes ?? KEEP_FREE_BYTES,
    identity: user.drop ? { uid: user.uid, gid: user.gid } : null,
  };
}

/**
 * A sidecar that root started from a folder of its own, such as /root/quorate, has all its modules, and cannot start a
 * child that reads them again. It then copies in its own process, which the writes slow down.
 */
async function runHere(options: BaseBackupOptions, start: StartBackup): Promise<BackupEnds> {
  const hear = progressTeller(options);
  const end = await copySource(start, hear, options.signal);
  if (end.kind === "done" && options.signal?.aborted !== true) return parseEnds(end.ends);
  throw failed(end, null, null, options);
}

function runChild(options: BaseBackupOptions, start: StartBackup): Promise<BackupEnds> {
  const child = forkChild();
  const stop = () => stopChild(child);
  options.signal?.addEventListener("abort", stop, { once: true });
  child.send(start, () => undefined);
  return watchChild(child, options).finally(() => options.signal?.removeEventListener("abort", stop));
}

/** The child is the built file beside this one. In tests both are TypeScript, and the child needs a loader. */
const EXTENSION = extname(HERE);
const CHILD = join(dirname(HERE), `base_backup_child${EXTENSION}`);

function forkChild(): ChildProcess {
  return fork(CHILD, [], {
    cwd: dirname(HERE),
    execArgv: EXTENSION === ".ts" ? ["--import", "tsx"] : [],
    env: { ...programEnvironment(process.env), UV_THREADPOOL_SIZE: CHILD_THREADS },
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
}

/** Whether this user may run Node, and read the modules of the child: ours, and those of packages. */
async function mayFork(): Promise<boolean> {
  try {
    await access(process.execPath, constants.X_OK);
    for (const path of [CHILD, createRequire(HERE).resolve("pg")]) await access(path, constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

function stopChild(child: ChildProcess): void {
  child.kill("SIGTERM");
  const kill = setTimeout(() => child.kill("SIGKILL"), KILL_AFTER_MS);
  child.once("exit", () => clearTimeout(kill));
}

function progressTeller({ onProgress }: BaseBackupOptions): (message: FromChild) => void {
  let progress: BackupProgress = { receivedBytes: 0, totalBytes: null, phase: "copying" };
  return (message) => {
    if (message.kind === "progress") progress = message.progress;
    else if (message.kind !== "done" && message.kind !== "failed") progress = { ...progress, phase: message.kind };
    else return;
    onProgress?.(progress);
  };
}

/** Settles only after the child has ended: then no process writes into the directory. */
function watchChild(child: ChildProcess, options: BaseBackupOptions): Promise<BackupEnds> {
  return new Promise((done, fail) => {
    let last: FromChild | null = null;
    const hear = progressTeller(options);
    child.on("message", (message) => {
      last = message as FromChild;
      hear(last);
    });
    child.once("error", (cause) => fail(new CloneFailed("the clone's process cannot be started", { cause })));
    child.once("close", (code, signal) => {
      if (last?.kind === "done" && code === 0) done(parseEnds(last.ends));
      else fail(failed(last, code, signal, options));
    });
  });
}

function failed(...of: Parameters<typeof failure>): CloneFailed {
  const [last, , , { signal }] = of;
  const isFull = last?.kind === "failed" && last.code === "ENOSPC";
  const code = signal?.aborted ? "clone_cancelled" : isFull ? "disk_full" : undefined;
  const error = new CloneFailed(failure(...of), {}, code);
  error.sourceIsCorrupt = last?.kind === "failed" && last.code === DATA_CORRUPTED;
  return error;
}

function failure(
  last: FromChild | null,
  code: number | null,
  signal: NodeJS.Signals | null,
  options: BaseBackupOptions,
): string {
  const { host, port } = options.source;
  if (options.signal?.aborted) return `the clone of ${host}:${port} was cancelled`;
  if (last?.kind !== "failed")
    return `the process that cloned ${host}:${port} ended (${signal ?? `exit code ${code}`}); it can be tried again`;
  if (last.code === "clone_refused") return `${host}:${port} cannot be cloned: ${last.reason}`;
  if (last.code === DATA_CORRUPTED)
    return `Postgres found corrupt pages at ${host}:${port}, in ${last.reason}, so that copy was thrown away`;
  if (last.code === "ENOSPC")
    return `no space left for a clone of ${host}:${port} ${last.reason}; make room, then try again`;
  if (last.code === "57P01")
    return `${host}:${port} ended the clone: a user ended its session, or the WAL written meanwhile exceeds rejoin.keep_wal; raise that, or rejoin.max_rate`;
  if (last.reason.startsWith("getaddrinfo "))
    return `${host}:${port} cannot be cloned: the name is not resolved here (${last.reason}); ${MEND_NAMES}`;
  return `cloning ${host}:${port} failed: ${last.reason}; check that it runs and lets ${options.source.user} replicate, then try again`;
}

/** Files that Postgres or the sidecar replaces as a whole. */
const NEVER_LINKS = /^(postgresql\.auto\.conf|PG_VERSION|backup_|tablespace_map|postmaster\.|.*\.signal$)/;

/**
 * Gives a clone the links that the node's own data directory has for logs, statistics and configuration files: they lead
 * to disks and files of this host. Links to the data itself cannot be kept, since Postgres does not copy through them.
 */
async function keepLinks(from: string, cloneDir: string): Promise<void> {
  for (const [name, target] of await otherLinks(from)) {
    if (isData(name) || NEVER_LINKS.test(name)) continue;
    const path = join(cloneDir, name);
    const temporary = `${path}.tmp`;
    await symlink(target, temporary);
    await rm(path, { recursive: true, force: true });
    await rename(temporary, path);
  }
  await syncDirectory(cloneDir);
}
