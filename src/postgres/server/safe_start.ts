/** The only code that starts the node's server: design/server.md#safe-start */

import { open, readFile, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../../core/failure.js";
import { RECLONE_HINT } from "../../core/hints.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { chownToUser, findInaccessibleDirectory, type OsUser } from "../../platform/process/os_user.js";
import { identify, listByDataDir, type ProcessId } from "../../platform/process/proc_table.js";
import type { Binaries } from "../binaries/binaries.js";
import { type AutoConfChanges, writeAutoConf } from "../data_directory/auto_conf.js";
import { readControlData } from "../data_directory/control_data.js";
import { isRewindIncomplete } from "../data_directory/data_dir.js";
import { keepUnlogged, RESTORE_UNLOGGED_COMMAND } from "../data_directory/kept_unlogged.js";
import { checkDisksMounted, createMissingTablespaceDir } from "../data_directory/missing_disks.js";
import { repairDataDirMode } from "../data_directory/modes.js";
import { type NormalizeReport, normalize } from "../data_directory/normalize.js";
import { readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { checkpointDamage, DamagedWal, recoveryRecordDamage } from "../data_directory/wal_damage.js";
import { PAGE_BYTES } from "../data_directory/wal_records.js";
import { clearSockets, holdSocket, makeSocketDir, type SocketOwner } from "../session/socket_dir.js";
import { probe } from "../session/startup_probe.js";
import { NOT_ARCHIVING } from "./archiving.js";
import { writeHba } from "./client_access.js";
import { CURRENT_LOGFILES } from "./collector_log.js";
import { fence, sweepOrphans } from "./fence.js";
import { withBusErrorHint } from "./huge_pages.js";
import { IdentFile } from "./ident_file.js";
import { logSize, moveUnwritableLog, readLastRunLog, readStartErrors } from "./log_files.js";
import { findPortConflict } from "./port_conflict.js";
import { recordPostmaster } from "./postmaster_record.js";
import { type PostgresChild, spawnPostgres } from "./process.js";
import { choosePublicSockets, type PublicSockets } from "./public_sockets.js";
import { serverDeadline } from "./server_progress.js";
import { fileSettings, NO_SYNC_STANDBY } from "./settings.js";
import { parametersOf, startArguments, writeSettingsFile } from "./settings_file.js";
import {
  makeServerDir,
  needsIdentFile,
  type SafeStartOptions,
  type ServerPaths,
  serverPaths,
} from "./start_options.js";
import { standbyTimeouts } from "./timeouts.js";
import { NO_ALTERED_RETENTION } from "./wal_budget.js";

export interface Running {
  readonly child: PostgresChild | null;
  readonly process: ProcessId;
  readonly pid: number;
  /** The directory through which this process connects. Clients use another path to the same socket. */
  readonly socketDir: string;
  readonly publicSockets: PublicSockets;
  readonly hbaFile: string;
  /** Null if the server reads the file that `ident_file` names. */
  readonly identFile: IdentFile | null;
  readonly logFile: string;
  /** The path of the commit guard, if the server was started with it. */
  readonly commitGuard?: string | undefined;
}

/** A server that this sidecar has just started. */
export interface Started extends Running {
  readonly normalized: NormalizeReport;
  readonly startedMs: number;
}

const DEADLINE_MS = 60_000;
/** A standby that lacks its checkpoint record waits for WAL forever instead of exiting. */
const NO_CHECKPOINT_DEADLINE_MS = 3_000;
const COLLECTOR_EXIT_MS = 1_000;
const POLL_MS = 5;
/** A probe that waits for a replayed lock keeps its connection slot after the timeout. */
const PROBE_TIMEOUT_MS = 10_000;

/**
 * Normalizes the data directory and starts PostgreSQL as a standby without an upstream, with client access closed. No
 * client can read or write, even if the directory belonged to a primary or crashed during promotion. Rejects if a
 * server is already running there. After a failed start no process is left running.
 *
 * The only exception is `asPrimary`: design/server.md#lowering-parameters
 */
export async function safeStart(options: SafeStartOptions): Promise<Started> {
  options.fenced?.throwIfAborted();
  const startedAt = performance.now();
  const dataDir = resolve(options.dataDir);
  await checkVersion(dataDir, options.binaries);
  await checkWalBlockSize(dataDir);
  if (options.receive === undefined && (await isRewindIncomplete(dataDir)))
    throw new Failure("rewind_incomplete", `could not start PostgreSQL: a rewind of ${dataDir} was interrupted`, {
      hint: RECLONE_HINT,
    });
  const inaccessible = await findInaccessibleDirectory(options.user, dataDir);
  if (inaccessible !== null)
    throw new Failure("SAFE_START_FAILED", `user ${options.user.name} cannot access directory ${inaccessible}`, {
      hint: "grant execute permission on it, or choose another data_dir",
    });
  await checkDisksMounted(dataDir);
  await repairDataDirMode(dataDir, options.warn);
  await sweepOrphans({ dataDir });
  const paths = await preparePaths(options);
  await inspectLastRun(options, paths.logFile);
  const access = await prepareAccess(options, paths);
  await writeStandbySignal(dataDir, options.user);
  const keepsUnlogged =
    options.asPrimary !== true && (await keepUnlogged({ dataDir, user: options.user }, options.warn));
  const settings = {
    recovery_end_command: keepsUnlogged ? RESTORE_UNLOGGED_COMMAND : null,
    ...standbySettings(options.synchronousStandbyNames ?? NO_SYNC_STANDBY),
    ...standbyTimeouts(options.userSettings, (options.applyDelayMs?.() ?? 0) > 0),
  };
  // Quorate's configuration takes precedence, so remove ALTER SYSTEM values for the same parameters.
  const overridden = Object.fromEntries(Object.keys(fileSettings(options.userSettings)).map((name) => [name, null]));
  await writeAutoConf(
    dataDir,
    { ...overridden, ...NO_ALTERED_RETENTION, ...settings, ...options.receive },
    options.user,
  );
  const normalized = await normalize(dataDir);
  const portConflict = await findPortConflict(options.listenAddresses, options.port);
  if (portConflict !== null) throw new Error(portConflict);
  const noCheckpoint = await checkpointDamage(dataDir).catch(undiagnosed);
  const logFrom = await logSize(paths.logFile);
  const asStarted = options.withoutListener === true ? { ...options, listenAddresses: [] } : options;
  const args = await startArguments({ ...asStarted, socketDirs: access.publicSockets.dirs }, undefined, true);
  await writeSettingsFile(options, [...parametersOf(args).keys()]);
  let hasRun = false;
  try {
    if (options.asPrimary === true) await removeStandbySignal(dataDir);
    options.fenced?.throwIfAborted();
    const { binaries, user } = options;
    const child = await spawnPostgres({ binaries, user, dataDir, args, logFile: paths.logFile });
    const identity = identify(child.pid);
    if (identity !== null)
      await recordPostmaster(asStarted, identity, { ...access, hasIdentFile: access.identFile !== null });
    // Fencing may have missed the process until it was recorded.
    options.fenced?.throwIfAborted();
    hasRun = true;
    options.onSpawned?.(child.pid);
    const deadlineMs = noCheckpoint === null ? (options.deadlineMs ?? DEADLINE_MS) : NO_CHECKPOINT_DEADLINE_MS;
    const socketDir = await waitUntilReady({ ...options, child, dataDir, paths, logFrom, deadlineMs });
    if (options.asPrimary === true) await writeStandbySignal(dataDir, options.user);
    return {
      child,
      process: identity ?? { pid: child.pid, startTicks: null },
      pid: child.pid,
      ...paths,
      ...access,
      socketDir,
      commitGuard: options.commitGuard?.path,
      normalized,
      startedMs: performance.now() - startedAt,
    };
  } catch (error) {
    await fence({ dataDir });
    if (options.asPrimary === true) await writeStandbySignal(dataDir, options.user);
    if (!hasRun || options.isBeingStopped?.() === true) throw error;
    const damage = noCheckpoint ?? (await recoveryRecordDamage(dataDir).catch(undiagnosed));
    throw damage !== null && error instanceof Error ? new DamagedWal(damage, error) : error;
  }
}

/** An unreadable log must not prevent the start. */
async function inspectLastRun({ dataDir, user, warn }: SafeStartOptions, logFile: string): Promise<void> {
  const log = await readLastRunLog(dataDir, logFile).catch((error: unknown) => {
    warn?.(`could not read the log of the last PostgreSQL run: ${errorMessage(error)}`);
    return "";
  });
  await createMissingTablespaceDir(log, user);
  await moveUnwritableLog(logFile, warn);
  // If this start fails before the collector runs, its errors must not be sought in the last run's file.
  await rm(join(dataDir, CURRENT_LOGFILES), { force: true });
}

/** An unreadable file is not evidence of damage. PostgreSQL reports that error itself. */
function undiagnosed(): null {
  return null;
}

/** Runs before the directory is modified, and gives a clearer error than PostgreSQL. */
async function checkVersion(dataDir: string, binaries: Binaries): Promise<void> {
  const text = await readFile(join(dataDir, "PG_VERSION"), "utf8").catch((cause: unknown) => {
    throw new Failure("not_a_data_directory", `${dataDir} is not a PostgreSQL data directory`, {
      hint: "initialize or clone it first",
      cause,
    });
  });
  if (Number(text) === binaries.major) return;
  throw new Failure(
    "major_version_mismatch",
    `data directory ${dataDir} was initialized by PostgreSQL ${text.trim()}, but ${binaries.binDir} contains ` +
      `PostgreSQL ${binaries.version}`,
    { hint: "set postgres.bin_dir" },
  );
}

/** With another size, the sidecar would take the first page boundary for the end of the WAL. */
async function checkWalBlockSize(dataDir: string): Promise<void> {
  const control = await readControlData(dataDir).catch(undiagnosed);
  if (control === null || control.walBlockBytes === PAGE_BYTES) return;
  throw new Failure(
    "unsupported_wal_block_size",
    `unsupported wal_block_size: ${dataDir} has ${control.walBlockBytes}, but Quorate requires ${PAGE_BYTES}`,
    { hint: "migrate the data to a PostgreSQL that was built without --with-wal-blocksize" },
  );
}

async function preparePaths({ stateDir, user, port }: SafeStartOptions): Promise<ServerPaths> {
  await makeServerDir(stateDir, user);
  await makeSocketDir(stateDir, user);
  await clearSockets(stateDir, port);
  return serverPaths(stateDir);
}

/** Chooses the public sockets, and writes the authentication files that match them, with client access closed. */
async function prepareAccess(
  options: SafeStartOptions,
  { hbaFile }: ServerPaths,
): Promise<Pick<Running, "publicSockets" | "identFile">> {
  const publicSockets = await choosePublicSockets(options);
  const { dirs } = publicSockets;
  await writeHba(hbaFile, { ...options.hba, hasPublicSocket: dirs.length > 0, clientAccess: "closed" }, options.user);
  const identFile = needsIdentFile({ ...options, socketDirs: dirs }) ? await IdentFile.create(options) : null;
  return { publicSockets, identFile };
}

/**
 * Without standby.signal, a server that crashed during promotion restarts writable: design/postgres.md#trap-5
 */
async function writeStandbySignal(dataDir: string, user: OsUser): Promise<void> {
  const path = join(dataDir, "standby.signal");
  const handle = await open(path, "a", 0o600).catch((error: unknown) => {
    if (!hasCode(error, "EACCES")) throw error;
    return null;
  });
  // An administrator has created the file as root.
  if (handle === null) return writeFileDurably({ path, content: "", user });
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
  await chownToUser(user, path);
  await syncDirectory(dataDir);
}

/** Crash recovery as a primary could end before WAL that followers have received, and would then overwrite it. */
async function removeStandbySignal(dataDir: string): Promise<void> {
  const { state } = await readControlData(dataDir);
  if (state !== "shut down") throw new Error(`could not start PostgreSQL as a primary: its state is "${state}"`);
  await rm(join(dataDir, "standby.signal"), { force: true });
}

export function standbySettings(names: string): AutoConfChanges {
  if (names.trim() === "")
    throw new Error("synchronous_standby_names must never be empty: commits would not wait for a quorum");
  return {
    primary_conninfo: "",
    primary_slot_name: "",
    synchronous_standby_names: names,
    ...NOT_ARCHIVING,
    // Set by a leader; the listed slots may not exist on this node.
    synchronized_standby_slots: null,
  };
}

interface WaitOptions extends SocketOwner {
  readonly child: PostgresChild;
  readonly dataDir: string;
  readonly paths: ServerPaths;
  readonly logFrom: number;
  readonly deadlineMs: number;
}

/**
 * Waits until PostgreSQL is consistent, accepts connections and rejects the probe. Returns the socket directory to use.
 */
async function waitUntilReady(options: WaitOptions): Promise<string> {
  const { child, paths } = options;
  const deadline = serverDeadline(child, options.deadlineMs);
  let lastState = "starting";
  for (;;) {
    const exit = child.exitStatus();
    if (exit !== null) {
      // The logging collector outlives the postmaster, and writes the last messages before it exits.
      await pollUntil(
        deadlineAfter(COLLECTOR_EXIT_MS),
        POLL_MS,
        async () => (await listByDataDir(options.dataDir)).length === 0,
      );
      throw new Error(
        withBusErrorHint(
          `PostgreSQL exited during startup (${exit.signal ?? `exit code ${exit.code}`}): ` +
            `${await readStartErrors(options.dataDir, paths.logFile, options.logFrom)}`,
        ),
      );
    }
    // Poll postmaster.pid rather than connecting, since each connection costs a fork during recovery.
    const file = await readPostmasterPid(options.dataDir);
    if (file?.pid === child.pid && file.status === "ready") {
      const host = (await holdSocket(options)) ?? paths.socketDir;
      const probeResult = await probe({ host, port: options.port }, PROBE_TIMEOUT_MS);
      if (probeResult.kind === "closed") return host;
      if (probeResult.kind === "open")
        throw new Failure(
          "SAFE_START_FAILED",
          "PostgreSQL was stopped because it accepted clients at startup, before the sidecar allowed client " +
            "connections",
          { hint: `check ${paths.hbaFile}` },
        );
      lastState = probeResult.reason;
    }
    if (deadline.hasPassed()) {
      throw new Error(
        `PostgreSQL was stopped because its start made no progress for ${options.deadlineMs} ms (${lastState}): ` +
          `${await readStartErrors(options.dataDir, paths.logFile, options.logFrom)}`,
      );
    }
    await delay(POLL_MS);
  }
}
