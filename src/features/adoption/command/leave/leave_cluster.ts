/**
 * Converts a stopped node into a standalone PostgreSQL server. A primary is not changed until it is verified to be the
 * last leader. Then the sidecar state is moved aside first, so that the node belongs to no cluster, and an interrupted
 * run can be resumed.
 */

import { existsSync } from "node:fs";
import { copyFile, type FileHandle, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { postgresExitTimeoutMs } from "../../../../admin_client/node/postgres_exit.js";
import { applyDelayOf } from "../../../../config/apply_delay.js";
import { membersOf, postgresDirOf } from "../../../../config/cluster_config.js";
import { effectivePostgres } from "../../../../config/cluster_settings.js";
import { Failure, withHint } from "../../../../core/failure.js";
import {
  checkLastLeader,
  checkRunningLeader,
  type LeaveRefusal,
  type ReachableNode,
} from "../../../../core/proposal/last_leader.js";
import type { Durable } from "../../../../core/state/durable.js";
import { syncDirectory, syncFile, writeFileDurably } from "../../../../platform/durable_files.js";
import { readIfExists } from "../../../../platform/exists.js";
import { deadlineAfter, pollUntil } from "../../../../platform/polling.js";
import type { OsUser } from "../../../../platform/process/os_user.js";
import { suspendedRepositories } from "../../../../postgres/backup_repository/dual_archiver.js";
import { isUnconfirmedCopy } from "../../../../postgres/backup_repository/ownership.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { hasData } from "../../../../postgres/data_directory/data_dir.js";
import { discardKeptUnlogged } from "../../../../postgres/data_directory/kept_unlogged.js";
import { CLUSTER_NAME_FILE } from "../../../../postgres/data_directory/origin.js";
import { findPostmaster } from "../../../../postgres/data_directory/postmaster_pid.js";
import { fence } from "../../../../postgres/server/fence.js";
import { wasStartedHere } from "../../../../postgres/server/postmaster_record.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { parseConninfo } from "../../../../postgres/session/conninfo.js";
import { checkPasswordFile } from "../../../../postgres/session/pgpass.js";
import { removeSocketDir } from "../../../../postgres/session/socket_dir.js";
import { configBaselinePath } from "../../../../postgres/validation/config_baseline.js";
import { endFailsafeProcess, watchPreviousWatchdog } from "../../../../postgres/watchdog_files/pid_file.js";
import { dropPrivilegesForNode, resolveUserAndBinaries } from "../../../../sidecar/node/privileges/command.js";
import { standaloneRepository, withArchiving } from "../../../../sidecar/node/repositories.js";
import { dropReserves } from "../../../../sidecar/node/reserves.js";
import { buildStartOptions } from "../../../../sidecar/node/start_options.js";
import { findDataDir } from "../../../../sidecar/node/state.js";
import { durableCodec } from "../../../../sidecar/state_files/durable_codec.js";
import { lockDirectory } from "../../../../sidecar/state_files/lock.js";
import { STATE_FILE_NAME, StateFile } from "../../../../sidecar/state_files/state_file.js";
import { readSettingsCache, SETTINGS_CACHE_NAME } from "../../../settings/cache.js";
import { openDebianFiles } from "./debian_files.js";
import { type FinalState, finalizeAsPrimary, finalizeAsStandby, startForUninstall } from "./finalize_data.js";
import { standaloneLocalAccess } from "./local_access.js";
import { type StandaloneFiles, writeStandaloneFiles } from "./standalone_files.js";
import {
  describeDryRun,
  hbaLines,
  type LeaveOutcome,
  type LeaveRequest,
  type LeaveResult,
  nextSteps,
} from "./steps.js";

const WATCHDOG_EXIT_TIMEOUT_MS = 30_000;
const WATCHDOG_POLL_MS = 20;
const POLL_INTERVAL_MS = 100;
/** Written when the node leaves the cluster. A run that was interrupted earlier has changed nothing. */
const DECIDED_FILE = "decided";

/** Permanently drops root privileges, if any, to the PostgreSQL OS user. */
export async function leaveCluster(request: LeaveRequest): Promise<LeaveOutcome> {
  const { data_dir } = request.node;
  // The PostgreSQL OS user may be unable to distinguish a missing directory from an inaccessible one.
  if (!existsSync(data_dir)) return refuseMissingState(join(data_dir, "state"));
  if (applyDelayOf(request.node) > 0)
    return refuse(
      "apply_delay",
      `${request.node.id} is a delayed observer, and the conversion would replay all of its WAL`,
      "dump any rows you need, remove recovery_min_apply_delay from the configuration, then run the command again",
    );
  const rootOwnedFiles = await openDebianFiles(postgresDirOf(request.node));
  try {
    await dropPrivilegesForNode(request.node);
    const { state, work } = directoriesOf(request.node);
    const stateDir = existsSync(join(state, STATE_FILE_NAME)) ? state : work;
    const { version, damage } = await readSettingsCache({ stateDir });
    if (damage !== null)
      return refuse(
        "settings_cache_damaged",
        damage,
        "start the sidecar, which fetches the cluster-wide settings again",
      );
    const { backup } = request.node;
    // The standalone server's archive_command has no ownership check.
    if (backup && stateDir === state && (await isUnconfirmedCopy(postgresDirOf(request.node), state, backup)))
      return refuse(
        "repository_not_owned",
        "the data is a copy of another cluster, and the repository in the section backup may be the original's",
        "remove the section backup, or start the sidecar, which checks the repository",
      );
    for (const { repo } of await suspendedRepositories(stateDir, backup))
      request.warn(
        withHint(
          `warning: repo${repo} was down when this node last archived WAL, and may have a gap. Without a sidecar, ` +
            "archiving fails until both repositories accept WAL",
          "check it, and take a full backup with pgBackRest",
        ),
      );
    const node = { ...request.node, postgres: effectivePostgres(request.node, version?.document ?? null) };
    return await convertToStandalone({ ...request, node }, rootOwnedFiles);
  } finally {
    for (const file of rootOwnedFiles.values()) await file.close();
  }
}

function directoriesOf({ data_dir }: LeaveRequest["node"]) {
  return { state: join(data_dir, "state"), work: join(data_dir, "leaving") };
}

async function convertToStandalone(
  request: LeaveRequest,
  rootOwnedFiles: ReadonlyMap<string, FileHandle>,
): Promise<LeaveOutcome> {
  const { node, as } = request;
  const directories = directoriesOf(node);
  const dataDir = await findDataDir(node);
  const decided = await readDecided(directories.work);
  const hasState = existsSync(join(directories.state, STATE_FILE_NAME));
  if (!hasState && decided === null) return refuseMissingState(directories.state);
  if (!(await hasData(dataDir)))
    return refuse("no_data", `${dataDir} is not a PostgreSQL data directory`, "check data_dir in the configuration");
  if (decided !== null && decided !== as.kind)
    return refuse(
      "other_role",
      `an interrupted command was converting ${node.id} to a standalone ${decided}`,
      `complete that conversion first: quorate uninstall${decided === "standby" ? " --standby" : ""}`,
    );
  const locked = await lockDirectory(hasState ? directories.state : directories.work);
  if (locked.kind === "refused")
    return refuse("sidecar_runs", locked.message, "run quorate pause, then stop the sidecar of this node");
  try {
    const { user, binaries } = await resolveUserAndBinaries(node);
    const start = buildStartOptions(node, { binaries: () => binaries, user, dataDir, stateDir: directories.work });
    const file = as.kind === "standby" && as.conninfo !== null ? parseConninfo(as.conninfo).passfile || null : null;
    const passwordFileProblem = file === null ? null : await checkPasswordFile(file);
    if (passwordFileProblem !== null)
      return refuse(
        "password_file",
        `PostgreSQL would ignore password file ${file}: ${passwordFileProblem}`,
        `set the owner of the file to ${user.name} and its mode to 600, then run the command again`,
      );
    const durable = decided === null ? await readState(request, directories.state, dataDir) : null;
    // PostgreSQL outlives its sidecar, and may be serving clients.
    const unproven = durable === null || request.dryRun ? null : await checkBeforeStopping(request, durable, dataDir);
    if (unproven !== null) return { left: null, refusal: unproven };
    const running = request.dryRun
      ? ((await findPostmaster(dataDir))?.pid ?? null)
      : await waitForPostgresExit(start, directories.state, request);
    // The previous fencing watchdog polls this directory a few more times, and would kill the server started below.
    if (running === null) await waitForWatchdogExit(await watchPreviousWatchdog(directories.state));
    if (running !== null)
      return refuse(
        "postgres_runs",
        `PostgreSQL is running in ${dataDir} (PID ${running})`,
        "stop PostgreSQL, then run the command again",
      );
    const isVerified = as.kind === "standby" || durable === null;
    if (request.dryRun && isVerified)
      return { left: null, refusal: null, would: await describeDryRun(request, dataDir) };
    const repository = standaloneRepository(node, user);
    if (!request.dryRun) await repository?.configure();
    const userSettings = withArchiving(repository)(node.postgres.settings);
    // The conversion logs in as the superuser while client access is closed, which a public socket would prevent.
    const standby = await startForUninstall({ ...start, userSettings, socketDirs: [], ident: [] }, (text) =>
      request.warn(text),
    );
    const refusal = isVerified ? null : await confirmLastLeader(request, as.peers, standby, durable);
    if (refusal !== null || request.dryRun) {
      await standby.instance.stop();
      await rm(directories.work, { recursive: true, force: true });
      return refusal !== null
        ? { left: null, refusal }
        : { left: null, refusal: null, would: await describeDryRun(request, dataDir) };
    }
    await dropReserves(directories.state, dataDir);
    await detachFromCluster(request, directories, decided === null ? user : null).catch(async (error: unknown) => {
      await standby.instance.fence();
      throw error;
    });
    const left = await finish(request, start, standby, rootOwnedFiles);
    await removeSocketDir(start);
    await rm(directories.work, { recursive: true, force: true });
    return { left, refusal: null };
  } finally {
    await locked.lock.release();
  }
}

async function checkBeforeStopping(
  { config, node, as }: LeaveRequest,
  { promise, promotionStarted }: Durable,
  dataDir: string,
): Promise<LeaveRefusal | null> {
  if (as.kind !== "primary" || (await findPostmaster(dataDir)) === null) return null;
  const facts = { self: node.id, promise: promise.term, promotionStarted, peers: as.peers };
  const refusal = checkRunningLeader(facts, as.rulesets ?? []);
  // Of three or more members, one alone is rarely enough for the proof.
  if (refusal !== null || as.rulesets !== null || membersOf(config.nodes).length < 3) return refusal;
  return {
    code: "postgres_runs",
    reason: `PostgreSQL is running in ${dataDir}, and no other sidecar can confirm that ${node.id} was the last leader`,
    next_step: "start the other sidecars, or stop PostgreSQL; then run the command again",
    missing: [],
  };
}

async function confirmLastLeader(
  { node, dryRun, notify }: LeaveRequest,
  peers: readonly ReachableNode[],
  { position, records }: FinalState,
  { promise, promotionStarted, incarnation }: Durable,
): Promise<LeaveRefusal | null> {
  const refusal = checkLastLeader({ self: node.id, promise: promise.term, promotionStarted, position, records, peers });
  return refusal !== null || dryRun ? refusal : notify({ node: node.id, incarnation, term: Number(promise.term) });
}

/**
 * Moves the sidecar state aside. @param user the owner of the marker file, which is written first; null if it already
 * exists.
 */
async function detachFromCluster(
  { node, as }: LeaveRequest,
  { state, work }: { readonly state: string; readonly work: string },
  user: OsUser | null,
): Promise<void> {
  if (user !== null) await writeFileDurably({ path: join(work, DECIDED_FILE), content: `${as.kind}\n`, user });
  if (!existsSync(join(state, STATE_FILE_NAME))) return;
  // An interrupted run must resume with the cluster-wide settings too.
  if (existsSync(join(state, SETTINGS_CACHE_NAME))) {
    await copyFile(join(state, SETTINGS_CACHE_NAME), join(work, SETTINGS_CACHE_NAME));
    await syncFile(join(work, SETTINGS_CACHE_NAME));
  }
  await rename(state, `${state}.left-${Date.now()}`);
  await syncDirectory(node.data_dir);
}

async function finish(
  request: LeaveRequest,
  start: SafeStartOptions,
  standby: FinalState,
  rootOwnedFiles: ReadonlyMap<string, FileHandle>,
): Promise<LeaveResult> {
  const { node, config, as } = request;
  const { dataDir, binaries, user } = start;
  const ended = as.kind === "primary" ? await finalizeAsPrimary(standby) : await finalizeAsStandby(standby);
  const files: StandaloneFiles = await writeStandaloneFiles({
    dataDir,
    binaries,
    user,
    settings: standby.settings,
    hba: hbaLines(config, node),
    localAccess: await standaloneLocalAccess(start, request.warn),
    conninfo: as.kind === "standby" ? as.conninfo : null,
    rootOwnedFiles,
  });
  // `pg_ctl restart` would reuse the sidecar's command line from this file.
  await rm(join(dataDir, "postmaster.opts"), { force: true });
  await rm(configBaselinePath(dataDir), { force: true });
  await discardKeptUnlogged(dataDir);
  await rm(join(dataDir, CLUSTER_NAME_FILE), { force: true });
  if (as.kind === "primary") await rm(join(dataDir, "standby.signal"), { force: true });
  await syncDirectory(dataDir);
  return { timeline: ended.timeline, kept: files.kept, next: nextSteps({ request, start, files, ended }) };
}

function refuseMissingState(state: string): LeaveOutcome {
  return refuse(
    "not_here",
    `no sidecar state found in ${state}`,
    "run the command on the node's host; if this is that host, the node is already a standalone PostgreSQL server",
  );
}

function refuse(code: string, reason: string, next_step: string): LeaveOutcome {
  return { left: null, refusal: { code, reason, next_step, missing: [] } };
}

async function readDecided(work: string): Promise<"primary" | "standby" | null> {
  const text = (await readIfExists(join(work, DECIDED_FILE))) ?? "";
  const role = text.trim();
  return role === "primary" || role === "standby" ? role : null;
}

/** Waits for PostgreSQL to exit, and returns its PID if it does not. Fences a server left by an interrupted run. */
async function waitForPostgresExit(
  start: SafeStartOptions,
  stateDir: string,
  { config, warn }: LeaveRequest,
): Promise<number | null> {
  const timeoutMs = postgresExitTimeoutMs(config.timings);
  let warned = false;
  for (const deadline = deadlineAfter(timeoutMs); ; await delay(POLL_INTERVAL_MS)) {
    const postmaster = await findPostmaster(start.dataDir);
    if (postmaster === null) return null;
    if (!warned)
      warn(
        `waiting up to ${Math.ceil(timeoutMs / 1000)} s for the fencing watchdog to stop PostgreSQL (PID ${postmaster.pid})`,
      );
    warned = true;
    await endFailsafeProcess(stateDir);
    if (await wasStartedHere(start, postmaster)) await fence({ dataDir: start.dataDir });
    else if (deadline.hasPassed()) return postmaster.pid;
  }
}

async function waitForWatchdogExit(isWatchdogRunning: () => boolean): Promise<void> {
  await pollUntil(deadlineAfter(WATCHDOG_EXIT_TIMEOUT_MS), WATCHDOG_POLL_MS, () => !isWatchdogRunning());
}

/** @throws if the state belongs to another node or another data directory. */
async function readState({ config, node }: LeaveRequest, directory: string, dataDir: string): Promise<Durable> {
  const file = new StateFile<Durable>({ directory, cluster: config.cluster, node: node.id, codec: durableCodec });
  const read = await file.read();
  if (read.kind !== "ok")
    throw new Error(read.kind === "refused" ? read.refusal.message : `state file ${file.path} no longer exists`);
  const { systemIdentifier } = await readControlData(dataDir);
  if (read.value.systemIdentifier === String(systemIdentifier) && read.value.hadData) return read.value;
  throw new Failure(
    "LEAVE_CLUSTER_FAILED",
    `state file of ${node.id} does not match the data in ${dataDir}: no sidecar has managed that PostgreSQL instance`,
    { hint: "check data_dir in the configuration, and that the correct disk is mounted" },
  );
}
