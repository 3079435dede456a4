/** Executes a restore plan on this node: design/backups.md#restored-copies */

import { randomBytes } from "node:crypto";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../../../core/failure.js";
import { contains } from "../../../../core/wal/history.js";
import { formatLsn, maxLsn, parseLsn } from "../../../../core/wal/lsn.js";
import {
  describeTarget,
  type ExactTarget,
  historyOf,
  parseMicros,
  type Reached,
  type RestorePlan,
  type RestoreWarning,
} from "../../../../json_output/restored_copy.js";
import { hasCode } from "../../../../platform/errors.js";
import { exists } from "../../../../platform/exists.js";
import { ArchiveContinuity } from "../../../../postgres/backup_repository/continuity.js";
import { markAsCopy } from "../../../../postgres/backup_repository/ownership.js";
import type { BaseBackup, ReadOnlyRepository } from "../../../../postgres/backup_repository/repository.js";
import { guardedRestoreCommand } from "../../../../postgres/backup_repository/restore_command.js";
import { readDataMajorVersion } from "../../../../postgres/binaries/selection.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { hasData } from "../../../../postgres/data_directory/data_dir.js";
import { historyAt } from "../../../../postgres/data_directory/history_file.js";
import { parseSegmentName } from "../../../../postgres/data_directory/segment_name.js";
import { truncateWal } from "../../../../postgres/data_directory/truncate_wal.js";
import { scanWal, type WalSource } from "../../../../postgres/data_directory/wal_scan.js";
import { killPrivateServer, provideHistoryFile } from "../../../../postgres/private_server/launch.js";
import type { PrivateServerOptions, StopPoint } from "../../../../postgres/private_server/options.js";
import {
  type PrivateServer,
  replayToTarget,
  startPrivateServer,
} from "../../../../postgres/private_server/private_server.js";
import { markDone } from "../../../../postgres/server/archive_status.js";
import { checkFreeSpace } from "../../../../sidecar/node/free_space.js";
import { fitDataDirectory, ownMemory } from "../../../settings/inherited_memory.js";
import { withArchive } from "../../archive_reader.js";
import { type ChosenStop, chooseStop } from "./choose_stop.js";
import { type CopyMarker, type CopyStore, copyDirOf, positionOf } from "./copy_marker.js";
import { exactTargetOf, findArchiveEnd, findRecord } from "./find_target.js";
import { backupFor, candidateBackups, timeOf } from "./plan.js";
import { estimateLsn, type Progress } from "./progress.js";
import { restoreBackup } from "./restore_backup.js";
import { commitBefore, findReached } from "./stop_position.js";

export interface CopyHost extends Pick<PrivateServerOptions, "binaries" | "user" | "stateDir" | "superuser"> {
  readonly dataDir: string;
}

export interface Preparation {
  readonly host: CopyHost;
  readonly store: CopyStore;
  readonly repository: ReadOnlyRepository;
  readonly plan: RestorePlan;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

/** Commit times are taken before the records are written, so their order in the WAL can differ slightly. */
const COMMIT_ORDER_MICROS = 1_000_000n;
/** Replay of local WAL reaches a new segment far more often. */
const LOCAL_STALL_MS = 120_000;

/**
 * Keeps an existing copy until the target is known to need another. Resolves when the WAL of the copy ends at the
 * target. The caller checks it with `startCopy` before it records the result.
 */
export async function prepareCopy(job: Preparation): Promise<CopyMarker & { readonly reached: Reached }> {
  const { store, plan, repository, signal } = job;
  const backups = candidateBackups(
    (await repository.list(signal))?.backups ?? [],
    historyOf(plan),
    plan.branch_lsn === null ? null : parseLsn(plan.branch_lsn),
    plan.request.backup,
  );
  const resumed = store.marker?.plan.id === plan.id ? store.marker : null;
  const { stop, unlocked_before, ends_with_archive } =
    resumed?.stop == null ? await search(job, backups) : { ...resumed, stop: resumed.stop };
  // The search may have restored this one already.
  const planned = backupFor(backups, plan.request.target);
  const backup = stop.kind === "lsn" && parseLsn(stop.lsn) < planned.stop.lsn ? backupFor(backups, stop) : planned;
  const base = (await continuable(job, stop, backup, backups)) ?? (await restoreFiles(job, backup));
  const marker = await store.write({ ...base, plan, stop, unlocked_before, ends_with_archive, reached: null });
  const dir = copyDirOf(store.dataDir, marker);
  const readWal = <T>(use: (wal: WalSource) => Promise<T>) => readArchive(job, dir, join(dir, "pg_wal"), use);
  await replay(job, dir, stop, backups).catch(async (error: unknown) => {
    throw hasCode(error, "target_not_reached") ? await readWal((wal) => notReached(job, wal, dir, backups)) : error;
  });
  job.progress.begin("checking");
  const control = await readControlData(dir);
  const reached = await readWal((wal) => findReached(wal, control, stopPointOf(stop)));
  if (plan.branch_lsn !== null && parseLsn(reached.lsn) > parseLsn(plan.branch_lsn))
    throw new Failure(
      "target_not_reached",
      `could not restore to ${describeTarget(plan.request.target)}: it is after LSN ${plan.branch_lsn}, where a ` +
        "timeline without archived WAL begins",
      { hint: "use --to latest" },
    );
  if (plan.source === "restore_from") await markAsCopy(dir, plan.id, job.host.user);
  return { ...marker, reached: { ...reached, warnings: warningsOf(marker, reached, backups) } };
}

function warningsOf(marker: CopyMarker, { lsn }: Reached, backups: readonly BaseBackup[]): RestoreWarning[] {
  const warnings: RestoreWarning[] = [];
  if (marker.ends_with_archive === true) {
    const loss = marker.plan.leader === null ? "; commits that were not archived are left out" : "";
    const message = `the archived WAL ends at LSN ${lsn} without a commit after the target, so all of it was replayed${loss}`;
    warnings.push({ code: "archive_ends", message });
  }
  if (backups.some(({ label, isDamaged }) => label === marker.backup && isDamaged === true))
    warnings.push({
      code: "backup_damaged",
      message: `backup ${marker.backup} is damaged, and the copy may be too`,
    });
  return warnings;
}

function stopPointOf(target: ExactTarget): StopPoint {
  const { inclusive } = target;
  return target.kind === "lsn"
    ? { kind: "lsn", lsn: parseLsn(target.lsn), inclusive }
    : { kind: "time", micros: parseMicros(target.time), inclusive };
}

function readArchive<T>(
  { host, repository, plan, signal }: Preparation,
  controlDir: string,
  walDir: string | undefined,
  use: (wal: WalSource) => Promise<T>,
): Promise<T> {
  return withArchive({ ...host, repository, history: historyOf(plan), controlDir, walDir, signal }, use);
}

async function search(job: Preparation, backups: readonly BaseBackup[]): Promise<ChosenStop> {
  const { store, plan, repository, signal } = job;
  const exact = exactTargetOf(plan);
  const isLatest = plan.request.target.kind === "latest";
  if (isLatest && exact !== null) return { stop: exact };
  // Without any data of this system, the archive can be read only after a backup has been restored.
  const controlDir =
    (await findControlDir(job)) ??
    copyDirOf(store.dataDir, await restoreFiles(job, backupFor(backups, plan.request.target)));
  job.progress.begin("searching");
  const segments = () => repository.segments(signal);
  return readArchive(job, controlDir, undefined, async (wal) => {
    if (isLatest) return { stop: await findArchiveEnd(wal, plan, await segments()) };
    const target = exact ?? (await findRecord(wal, plan, backups));
    return chooseStop({ wal, plan, target, backup: backupFor(backups, target), segments });
  });
}

async function findControlDir({ store: { marker, dataDir }, plan }: Preparation): Promise<string | null> {
  for (const dir of marker?.backup == null || marker.removing ? [dataDir] : [copyDirOf(dataDir, marker), dataDir]) {
    if (!(await exists(join(dir, "global", "pg_control")))) continue;
    if ((await readDataMajorVersion(dir)) !== plan.major) continue;
    if (String((await readControlData(dir)).systemIdentifier) === plan.system_identifier) return dir;
  }
  return null;
}

/** Returns the existing copy if its replay can continue to the target. */
async function continuable(
  job: Preparation,
  stop: ExactTarget,
  backup: BaseBackup,
  backups: readonly BaseBackup[],
): Promise<CopyMarker | null> {
  const { store, plan } = job;
  const { marker } = store;
  if (marker?.backup == null || marker.removing) return null;
  if (marker.plan.id === plan.id && marker.reached === null)
    return marker.stop !== null || marker.backup === backup.label ? marker : null;
  if (marker.reached === null || !isForward(marker, plan, stop) || !(await store.isIntact())) return null;
  const origin = backups.find(({ label }) => label === marker.backup);
  if (origin === backup) return marker;
  const { lsn } = positionOf(marker.reached);
  // Restoring a later backup is faster than replaying more WAL than its size.
  if (origin === undefined || origin.isDamaged === true || backup.start.lsn - lsn >= backup.databaseBytes) return null;
  if (backup.start.lsn <= lsn) return marker;
  // The later backup may have been taken because of a gap.
  const segmentBytes = BigInt((await readControlData(copyDirOf(store.dataDir, marker))).walSegmentBytes);
  const span = { history: historyOf(plan), segmentBytes, from: lsn, to: backup.start.lsn };
  return (await new ArchiveContinuity(job.repository).findGaps(span, job.signal)).length === 0 ? marker : null;
}

/** Whether replay to the new target would pass through the position of the complete copy. */
export function isForward(copy: CopyMarker, plan: RestorePlan, stop: ExactTarget): boolean {
  const { reached } = copy;
  const isSameSource = (["source", "source_id", "system_identifier"] as const).every(
    (key) => copy.plan[key] === plan[key],
  );
  if (reached === null || !isSameSource || (plan.request.backup ?? copy.backup) !== copy.backup) return false;
  const position = positionOf(reached);
  const history = historyOf(plan);
  // After a restore in another cluster, the same timeline number can have other ancestors.
  const isSameBranch =
    JSON.stringify(copy.plan.history.ancestors.filter(({ timeline }) => timeline < reached.timeline)) ===
    JSON.stringify(plan.history.ancestors.filter(({ timeline }) => timeline < reached.timeline));
  if (!isSameBranch || !contains(history, position)) return false;
  if (JSON.stringify(copy.stop) === JSON.stringify(stop)) return true;
  if (stop.kind === "lsn") return parseLsn(stop.lsn) >= position.lsn;
  if (copy.stop?.kind === "time" && stop.time > copy.stop.time) return true;
  const last = reached.last_commit;
  return last !== null && parseMicros(stop.time) > parseMicros(last.time) + COMMIT_ORDER_MICROS;
}

async function restoreFiles(job: Preparation, { label, databaseBytes }: BaseBackup): Promise<CopyMarker> {
  const { host, store, plan, repository, progress, signal } = job;
  progress.begin("restoring");
  await store.remove();
  let isChecked = await hasData(host.dataDir);
  if (isChecked) await checkFreeSpace(host.dataDir, databaseBytes);
  const suffix = randomBytes(6).toString("hex");
  const marker = await store.write({ suffix, plan, backup: null, stop: null, reached: null, removing: false });
  const dir = copyDirOf(host.dataDir, marker);
  const full = new AbortController();
  const onProgress = (fraction: number) => {
    progress.advance(fraction);
    // On a node without data, the disks of the tablespaces are known only once the tool has created their links.
    if (isChecked || fraction === 0) return;
    isChecked = true;
    checkFreeSpace(dir, databaseBytes * (1 - fraction)).catch((error: unknown) => full.abort(error));
  };
  const transfer = { signal: AbortSignal.any([signal, full.signal]), onProgress };
  const isForeign = plan.source === "restore_from";
  await restoreBackup({ repository, label, dir, isForeign, user: host.user, nodeDataDir: host.dataDir, ...transfer });
  // The backup is from other hosts, or may be.
  if (isForeign || !(await exists(join(host.dataDir, "PG_VERSION"))))
    await fitDataDirectory(dir, host.user, await ownMemory());
  return store.write({ ...marker, backup: label });
}

function serverOptions(host: CopyHost, dir: string) {
  return { ...host, name: "restored", dir, nodeDataDir: host.dataDir };
}

async function replay(job: Preparation, dir: string, stop: ExactTarget, backups: readonly BaseBackup[]): Promise<void> {
  const { host, plan, repository, progress, signal } = job;
  progress.begin("replaying");
  const history = historyOf(plan);
  const { walSegmentBytes, redoLsn: from } = await readControlData(dir);
  const restoreCommand = guardedRestoreCommand(history, BigInt(walSegmentBytes), await repository.fetchCommand());
  const to = estimateLsn(stop, plan, backups) ?? from;
  const onProgress = (lsn: bigint) => {
    if (to > from) progress.advance(Number(lsn - from) / Number(to - from));
  };
  await replayToTarget({ ...serverOptions(host, dir), history, restoreCommand, signal, onProgress }, stopPointOf(stop));
}

/** Describes where the WAL ended, from the segments that replay has left in the directory. */
async function notReached(job: Preparation, wal: WalSource, dir: string, backups: readonly BaseBackup[]) {
  const { plan } = job;
  const { redoLsn, minRecoveryLsn } = await readControlData(dir);
  let end = maxLsn(redoLsn, minRecoveryLsn);
  const { endedAt } = await scanWal(wal, end, (record) => {
    end = record.end;
    return false;
  });
  const last = await commitBefore(wal, end);
  const later = backups.findLast(({ start }) => start.lsn > end);
  return new Failure(
    "target_not_reached",
    `could not restore to ${describeTarget(plan.request.target)}: segment ${endedAt} is missing from the WAL archive ` +
      `or damaged. The recoverable range is from ${plan.recoverable_from} to LSN ${formatLsn(end)}` +
      (last === null ? "" : `, with the last commit at ${last.time} (transaction ${last.xid})`) +
      (later === undefined ? "" : `, and again from ${timeOf(later.stoppedAtMs)}`) +
      (later?.isDamaged === true ? ` with --backup ${later.label}, which is damaged` : ""),
    { hint: "choose a target in this range" },
  );
}

/**
 * Starts the copy as a read-only standby whose WAL ends at its position. It needs no repository, and cannot replay
 * anything else. @throws unless replay ends exactly there.
 */
export async function startCopy(
  host: CopyHost,
  marker: CopyMarker & { readonly reached: Reached },
  signal: AbortSignal,
): Promise<PrivateServer> {
  const dir = copyDirOf(host.dataDir, marker);
  const position = positionOf(marker.reached);
  await sealCopy(host, marker);
  const server = await startPrivateServer({
    ...serverOptions(host, dir),
    history: historyAt(historyOf(marker.plan), position.lsn - 1n),
    // Each attempt to find more WAL is logged.
    settings: { wal_retrieve_retry_interval: "1h" },
    stallMs: LOCAL_STALL_MS,
    signal,
  });
  const { lsn } = await server.waitForEndOfWal();
  if (lsn === position.lsn) return server;
  await server.kill();
  throw new Failure(
    "restored_copy_changed",
    `the restored copy in ${dir} ends at LSN ${formatLsn(lsn)} instead of ${marker.reached.lsn}`,
    { hint: "discard it, and restore again" },
  );
}

/** Removes the WAL after the copy's position. Safe to repeat. */
export async function sealCopy(host: CopyHost, marker: CopyMarker & { readonly reached: Reached }): Promise<void> {
  const dir = copyDirOf(host.dataDir, marker);
  const position = positionOf(marker.reached);
  await killPrivateServer(dir);
  await provideHistoryFile({ dir, user: host.user, history: historyAt(historyOf(marker.plan), position.lsn - 1n) });
  await truncateWal(dir, position, host.user);
  // After a commit, the shortened last segment must not be archived under the name of the complete one.
  const size = BigInt((await readControlData(dir)).walSegmentBytes);
  const segments = (await readdir(join(dir, "pg_wal"))).filter((name) => parseSegmentName(name, size) !== null);
  await markDone(dir, host.user, segments);
}
