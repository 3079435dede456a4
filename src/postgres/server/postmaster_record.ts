/**
 * Records the postmaster that this node's sidecar last started, and its configuration. A later sidecar reattaches to only this
 * process. The file need not survive a power failure, since the process does not.
 */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { listByDataDir, type ProcessId } from "../../platform/process/proc_table.js";
import { findPostmaster, readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { archiveCommandOf } from "./archiving.js";
import { usesCollector } from "./log_settings.js";
import { NO_PUBLIC_SOCKETS, type PublicSockets } from "./public_sockets.js";
import type { SafeStartOptions } from "./start_options.js";

interface PostmasterRecord {
  readonly pid: number;
  readonly start_ticks: string;
  /** Identifies the boot from which the ticks count. */
  readonly boot_id: string;
  /** Digest of the configuration that only a restart can change. */
  readonly started_with: string;
  /** A server that an early release started may still be running, and its record has neither of these. */
  readonly public_sockets?: PublicSockets;
  readonly has_ident_file?: boolean;
  /** The path of the commit guard, if the server was started with it. */
  readonly commit_guard?: string | undefined;
  /** Why the server was started without the logging collector. */
  readonly collector_failure?: string | undefined;
}

/** What a server was started with, as far as its authentication files depend on it. */
interface StartedAccess {
  readonly publicSockets: PublicSockets;
  readonly hasIdentFile: boolean;
}

function recordPath(stateDir: string): string {
  return join(stateDir, "postgres", "postmaster.json");
}

export async function recordPostmaster(
  options: SafeStartOptions,
  { pid, startTicks }: ProcessId,
  { publicSockets, hasIdentFile }: StartedAccess,
): Promise<void> {
  // Without /proc, PID reuse cannot be detected, so no server is ever reattached.
  if (startTicks === null) return;
  rememberPostmaster(options.dataDir, { pid, startTicks });
  const record: PostmasterRecord = {
    pid,
    start_ticks: startTicks,
    boot_id: await bootId(),
    started_with: digest({ ...options, ...options.fromFile }, publicSockets),
    public_sockets: publicSockets,
    has_ident_file: hasIdentFile,
    commit_guard: options.commitGuard?.path,
    collector_failure: options.collectorFailure,
  };
  const content = `${JSON.stringify(record)}\n`;
  await writeFileDurably({ path: recordPath(options.stateDir), content, user: options.user, sync: "none" });
}

/**
 * Returns the running postmaster if it is the recorded one, is ready, and no orphans of an earlier one exist. Otherwise
 * returns the reason why it cannot be reattached, or null if no process is running.
 */
export async function findReattachablePostmaster(options: SafeStartOptions): Promise<ProcessId | string | null> {
  const running = await listByDataDir(options.dataDir);
  if (running.length === 0) return null;
  const postmaster = await findPostmaster(options.dataDir);
  if (postmaster === null) return "the postmaster has exited";
  const pids = new Set(running.map(({ pid }) => pid));
  if (running.some(({ pid, parent }) => pid !== postmaster.pid && !pids.has(parent)))
    return "processes of a previous PostgreSQL server are still running";
  const record = await readRecord(options.stateDir);
  const same = record?.pid === postmaster.pid && record.start_ticks === postmaster.startTicks;
  if (record === null || !same || record.boot_id !== (await bootId()))
    return "the server was not started by this node's sidecar";
  rememberPostmaster(options.dataDir, postmaster);
  const configured = { ...options, ...options.fromFile };
  if (record.started_with !== digest(configured, record.public_sockets))
    return "the configuration or the PostgreSQL version has changed since the server started";
  const file = await readPostmasterPid(options.dataDir);
  return file?.status === "ready" ? postmaster : "the server is not ready";
}

/** For a server that `findReattachablePostmaster` has returned. */
export async function readStartedWith(
  stateDir: string,
): Promise<StartedAccess & { readonly commitGuard: string | undefined }> {
  const record = await readRecord(stateDir);
  if (record === null) throw new Error(`could not read ${recordPath(stateDir)}`);
  return {
    publicSockets: record.public_sockets ?? NO_PUBLIC_SOCKETS,
    hasIdentFile: record.has_ident_file === true,
    commitGuard: record.commit_guard,
  };
}

/** Why the last start left the configured logging collector off, if it did. */
export async function readCollectorFailure(options: SafeStartOptions): Promise<string | undefined> {
  return usesCollector(options.userSettings) ? (await readRecord(options.stateDir))?.collector_failure : undefined;
}

/** Whether a sidecar of this node started this process. */
export async function wasStartedHere(
  { stateDir }: Pick<SafeStartOptions, "stateDir">,
  running: ProcessId,
): Promise<boolean> {
  const record = await readRecord(stateDir);
  if (record === null || record.pid !== running.pid || record.start_ticks !== running.startTicks) return false;
  return record.boot_id === (await bootId());
}

async function readRecord(stateDir: string): Promise<PostmasterRecord | null> {
  try {
    const value: unknown = JSON.parse(await readFile(recordPath(stateDir), "utf8"));
    return typeof value === "object" && value !== null ? (value as PostmasterRecord) : null;
  } catch (error) {
    // A missing or corrupt record identifies no process, so the caller stops the server.
    if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

/** Returns an ID that changes with every boot. @throws if /proc is unavailable. */
export async function bootId(): Promise<string> {
  return (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
}

/**
 * Includes the minor version, because an operator who restarts the sidecar after an update expects the new version to
 * run. Includes archiving, which only a restart can enable. Most parameters and `postgres.hba` are excluded: a reload
 * applies them, or `quorate status` shows a pending restart.
 */
function digest(
  { binaries, port, listenAddresses, hba, userSettings }: SafeStartOptions,
  { dirs }: PublicSockets = NO_PUBLIC_SOCKETS,
): string {
  const { superuser, replicationUser } = hba;
  const archives = archiveCommandOf(userSettings);
  const common = { version: binaries.version, port, listenAddresses, hba: { superuser, replicationUser }, archives };
  return hash(dirs.length === 0 ? common : { ...common, publicSockets: dirs });
}

function hash(value: object): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex");
}

/**
 * The postmaster that this process last started or reattached, by data directory. Fencing starts with it and its children,
 * which can be found through /proc alone, whereas access to the data directory can fail or hang.
 */
const postmasters = new Map<string, ProcessId>();

export function rememberPostmaster(dataDir: string, postmaster: ProcessId): void {
  // Without a start time, an unrelated process that reuses the PID could be killed.
  if (postmaster.startTicks !== null) postmasters.set(resolve(dataDir), postmaster);
}

/** The process may have exited since. */
export function knownPostmaster(dataDir: string): ProcessId | undefined {
  return postmasters.get(resolve(dataDir));
}
