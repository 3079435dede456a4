/** Starts and ends one run of a private server's postmaster. */

import type { SpawnOptions } from "node:child_process";
import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { chownToUser } from "../../platform/process/os_user.js";
import { identify, type ProcessId } from "../../platform/process/proc_table.js";
import { startChild } from "../../platform/process/start_child.js";
import { readControlData } from "../data_directory/control_data.js";
import { formatHistoryFileFor, historyFileName, readHistory } from "../data_directory/history_file.js";
import { findPostmaster, PID_FILE } from "../data_directory/postmaster_pid.js";
import { markDone } from "../server/archive_status.js";
import { fence, releaseSharedMemory } from "../server/fence.js";
import { logSize } from "../server/log_files.js";
import { type PostgresChild, spawnPostgres } from "../server/process.js";
import { readStartParameters } from "../server/settings_file.js";
import { minimumsAfterCrash } from "../server/standby_minimums.js";
import { makeServerDir } from "../server/start_options.js";
import { clearSockets, makeSocketDir } from "../session/socket_dir.js";
import { PRIVATE_CLUSTER_NAME, PRIVATE_PORT, type PrivateServerOptions, privatePaths } from "./options.js";
import { privateCommandLine, type Run } from "./parameters.js";
import { lockTablespaceLinks, unlockTablespaceLinks } from "./tablespaces.js";
import { revertWalEdits } from "./wal_edits.js";

export interface Launched extends Pick<Run, "control" | "minimums"> {
  readonly child: PostgresChild;
  /** Null if it exited at once. */
  readonly postmaster: ProcessId | null;
  /** Where this run begins in the log. */
  readonly logFrom: number;
  readonly startedAtMs: number;
}

/**
 * Ends the private server of a directory, if one is running, and undoes what it needed while it ran. Call it before
 * moving or removing a directory on which a private server may have been killed.
 * @throws if any other server is running in the directory.
 */
export async function killPrivateServer(dir: string): Promise<void> {
  await endRun(dir);
  await revertWalEdits(dir);
}

/** Keeps the changed WAL records, for the next run. */
export async function endRun(dir: string, postmaster?: ProcessId): Promise<void> {
  const running = postmaster ?? (await findPostmaster(dir)) ?? undefined;
  const isKnown = postmaster !== undefined || running === undefined;
  if (!isKnown && (await readStartParameters(dir)).get("cluster_name") !== PRIVATE_CLUSTER_NAME)
    throw new Failure("postgres_running", `PostgreSQL is running on ${dir} with PID ${running?.pid}`, {
      hint: "stop it first",
    });
  // SIGQUIT also ends a restore_command, which SIGKILL would leave running.
  await fence({ dataDir: dir, postmaster: running, graceMs: 2_000 });
  await releaseSharedMemory(dir);
  await rm(join(dir, PID_FILE), { force: true });
  await unlockTablespaceLinks(dir);
}

/** Creates the files that all runs share, and starts a new log. */
export async function prepareRuns(options: PrivateServerOptions): Promise<void> {
  const { dir, user, binaries } = options;
  const major = Number(await readFile(join(dir, "PG_VERSION"), "utf8"));
  if (major !== binaries.major)
    throw new Failure(
      "major_version_mismatch",
      `${dir} contains data of PostgreSQL ${major}, but ${binaries.binDir} contains PostgreSQL ${binaries.version}`,
      { hint: "set postgres.bin_dir" },
    );
  await killPrivateServer(dir);
  const { runDir, logFile, hbaFile, emptyFile } = privatePaths(options);
  await makeServerDir(options.stateDir, user);
  await mkdir(runDir, { recursive: true, mode: 0o700 });
  await chownToUser(user, runDir);
  await makeSocketDir(runDir, user);
  // The mode of the socket directory replaces a password.
  const hba = "local all all trust\nlocal replication all trust\n";
  await writeFileDurably({ path: hbaFile, content: hba, user, sync: "none" });
  await writeFileDurably({ path: emptyFile, content: "", user, sync: "none" });
  await rm(logFile, { force: true });
  await provideHistoryFile(options);
}

/** The archive may lack the history file of a recent timeline. */
export async function provideHistoryFile(
  options: Pick<PrivateServerOptions, "dir" | "history" | "user">,
): Promise<void> {
  const { dir, history, user } = options;
  if ((await readHistory(dir, history.timeline)).kind === "history") return;
  const name = historyFileName(history.timeline);
  await writeFileDurably({ path: join(dir, "pg_wal", name), content: await formatHistoryFileFor(dir, history), user });
  await markDone(dir, user, [name]);
}

/** @param isPromoted continues the timeline of a promoted server that has been shut down cleanly. */
export async function launch(
  options: PrivateServerOptions,
  run: Pick<Run, "stop" | "localSegments">,
  isPromoted = false,
): Promise<Launched> {
  const { dir, user, binaries } = options;
  const { runDir, logFile } = privatePaths(options);
  options.signal.throwIfAborted();
  await clearSockets(runDir, PRIVATE_PORT);
  // A standby waits forever for WAL that is missing before its target. Archive recovery fails instead.
  if (isPromoted) await rm(join(dir, "standby.signal"), { force: true });
  else await setSignalFile(options, run.stop === null ? "standby.signal" : "recovery.signal");
  await lockTablespaceLinks(dir);
  const control = await readControlData(dir);
  const minimums = minimumsAfterCrash(control, await readStartParameters(dir));
  const args = privateCommandLine(options, { ...run, control, minimums });
  const logFrom = await logSize(logFile);
  const startedAtMs = Date.now();
  const child = await spawnPostgres({ binaries, user, dataDir: dir, args, logFile, lowPriority: options.lowPriority });
  endWithSidecar(child);
  return { child, postmaster: identify(child.pid), control, minimums, logFrom, startedAtMs };
}

/** One of the two files exists at every moment, so that no start by hand ends recovery by accident. */
export async function setSignalFile(
  { dir, user }: Pick<PrivateServerOptions, "dir" | "user">,
  name: "standby.signal" | "recovery.signal",
): Promise<void> {
  await writeFileDurably({ path: join(dir, name), content: "", user });
  await rm(join(dir, name === "standby.signal" ? "recovery.signal" : "standby.signal"), { force: true });
  await syncDirectory(dir);
}

/**
 * Without a sidecar, nothing would stop replay from filling the disk. The shell's input closes when the sidecar exits,
 * however it ends. If the shell cannot run, the next sidecar kills the server.
 */
export function endWithSidecar(server: PostgresChild): void {
  const script = 'read -r _; kill -QUIT "$1"';
  const args = ["-c", script, "quorate-private-server", String(server.pid)];
  const options: SpawnOptions = { detached: true, cwd: "/", env: {}, stdio: ["pipe", "ignore", "ignore"] };
  const shell = startChild("/bin/sh", args, options, () => undefined);
  if (shell === null) return;
  shell.unref();
  void server.exited.then(() => shell.kill("SIGKILL"));
}
