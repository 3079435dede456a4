/**
 * Records which postmaster a sidecar of this node started last, and with what configuration. A later sidecar adopts
 * exactly this process and no other. The file need not survive a power cut, since the process does not.
 */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { listByDataDir, type ProcessId } from "../../platform/proc_table.js";
import { findPostmaster, readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { archiveCommandOf } from "./archiving.js";
import type { SafeStartOptions } from "./start_options.js";

interface PostmasterRecord {
  readonly pid: number;
  readonly start_ticks: string;
  /** The boot from which the ticks count. */
  readonly boot_id: string;
  /** A digest of what the configuration says about the start of Postgres. */
  readonly started_with: string;
}

function pathOf(stateDir: string): string {
  return join(stateDir, "postgres", "postmaster.json");
}

export async function recordPostmaster(options: SafeStartOptions, { pid, startTicks }: ProcessId): Promise<void> {
  // Without /proc a process cannot be told from a later one with the same number. There no Postgres is adopted.
  if (startTicks === null) return;
  rememberPostmaster(options.dataDir, { pid, startTicks });
  const record: PostmasterRecord = {
    pid,
    start_ticks: startTicks,
    boot_id: await bootId(),
    started_with: digest(options),
  };
  const content = `${JSON.stringify(record)}\n`;
  await writeFileDurably({ path: pathOf(options.stateDir), content, user: options.user, sync: "none" });
}

/**
 * The postmaster that runs, if it is the recorded one, is ready, and has no orphans of an earlier one beside it. Else
 * the reason why it cannot be adopted; null: none runs.
 */
export async function findOurPostmaster(options: SafeStartOptions): Promise<ProcessId | string | null> {
  const running = listByDataDir(options.dataDir);
  if (running.length === 0) return null;
  const postmaster = await findPostmaster(options.dataDir);
  if (postmaster === null) return "its postmaster is dead";
  const pids = new Set(running.map(({ pid }) => pid));
  if (running.some(({ pid, parent }) => pid !== postmaster.pid && !pids.has(parent)))
    return "processes of an earlier Postgres still run";
  const record = await readRecord(options.stateDir);
  const same = record?.pid === postmaster.pid && record.start_ticks === postmaster.startTicks;
  if (record === null || !same || record.boot_id !== (await bootId())) return "no sidecar of this node started it";
  rememberPostmaster(options.dataDir, postmaster);
  if (record.started_with !== digest(options) && record.started_with !== digestWithLines(options))
    return "the configuration or the version of Postgres has changed since its start";
  const file = await readPostmasterPid(options.dataDir);
  return file?.status === "ready" ? postmaster : "it is not ready";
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
    const value: unknown = JSON.parse(await readFile(pathOf(stateDir), "utf8"));
    return typeof value === "object" && value !== null ? (value as PostmasterRecord) : null;
  } catch (error) {
    // A missing or broken record proves nothing: the caller ends the Postgres.
    if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return null;
    throw error;
  }
}

/** A number that changes with each boot of the machine. @throws where there is no /proc. */
export async function bootId(): Promise<string> {
  return (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
}

/**
 * A minor version that was installed meanwhile counts: an operator who restarts the sidecar for it wants it to run.
 * Most settings and the lines of `postgres.hba` do not count: a reload puts them in force, or `quorate status` shows
 * that they wait for a restart. Archiving counts, because only a start can switch it on.
 */
function digest({ binaries, port, listenAddresses, hba, userSettings }: SafeStartOptions): string {
  const { superuser, replicationUser } = hba;
  const archives = archiveCommandOf(userSettings);
  return hash({ version: binaries.version, port, listenAddresses, hba: { superuser, replicationUser }, archives });
}

/** As earlier sidecars wrote it. Without it an upgrade of Quorate would restart Postgres. */
function digestWithLines({ binaries, port, listenAddresses, hba, userSettings }: SafeStartOptions): string {
  return hash({ version: binaries.version, port, listenAddresses, hba, archives: archiveCommandOf(userSettings) });
}

function hash(said: object): string {
  return createHash("sha256").update(JSON.stringify(said)).digest("hex");
}

/*
 * The postmaster that this process last started or adopted, by data directory. Fencing begins with this process and its
 * children: they are found in /proc alone, whereas any access to the data directory can fail or hang with its disk.
 */

const postmasters = new Map<string, ProcessId>();

export function rememberPostmaster(dataDir: string, postmaster: ProcessId): void {
  // Without a start time, a later process with the same pid would be killed in its place.
  if (postmaster.startTicks !== null) postmasters.set(resolve(dataDir), postmaster);
}

/** The process may have exited since. */
export function knownPostmaster(dataDir: string): ProcessId | undefined {
  return postmasters.get(resolve(dataDir));
}
