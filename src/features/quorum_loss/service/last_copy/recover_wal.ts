/** Brings the stopped data directory to the end of the WAL that the plan has found. Every step is safe to repeat. */

import { copyFile, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../../../core/failure.js";
import { contains, type History } from "../../../../core/wal/history.js";
import { formatLsn, type Lsn } from "../../../../core/wal/lsn.js";
import { syncDirectory, syncFile, writeFileDurably } from "../../../../platform/durable_files.js";
import { hasCode } from "../../../../platform/errors.js";
import { ifExists } from "../../../../platform/exists.js";
import { guardedRestoreCommand } from "../../../../postgres/backup_repository/restore_command.js";
import { runSingleUser } from "../../../../postgres/binaries/single_user.js";
import { cleanHistoryFiles } from "../../../../postgres/clone/history_files.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { parseSegmentName, segmentName } from "../../../../postgres/data_directory/segment_name.js";
import { truncateWal } from "../../../../postgres/data_directory/truncate_wal.js";
import { segmentTimeline } from "../../../../postgres/data_directory/wal_scan.js";
import { prepareRuns, provideHistoryFile, setSignalFile } from "../../../../postgres/private_server/launch.js";
import type { PrivateServerOptions } from "../../../../postgres/private_server/options.js";
import { privateCommandLine } from "../../../../postgres/private_server/parameters.js";
import { replayToTarget } from "../../../../postgres/private_server/private_server.js";
import { markDone } from "../../../../postgres/server/archive_status.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import type { Job } from "../../../../sidecar/node/jobs.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { readPeerSegment } from "./node_sources.js";
import { describeShortWal, type OwnWal, readOwnWal } from "./own_wal.js";
import type { LastCopyPlan } from "./plan.js";

const BEYOND_ALL_WAL = 2n ** 63n;
const STALL_MS = 600_000;

export interface Recovery {
  readonly context: NodeContext;
  readonly start: SafeStartOptions;
  readonly plan: LastCopyPlan;
  readonly job: Job;
  /** Receives the files that are replaced. */
  readonly keptDir: string;
}

/** @param own as read before the first change. Returns the WAL of a directory that a standby can replay to its end. */
export async function recoverWal(recovery: Recovery, own: OwnWal): Promise<OwnWal> {
  const { start, plan } = recovery;
  const { dataDir, user } = start;
  await keepLastSegments(recovery, own);
  let wal = plan.archive === null ? own : await replayArchive(recovery, plan.archive, own);
  if (plan.peer !== null) wal = await copyFromPeer(recovery, plan.peer, wal);
  const isShort = wal.end.lsn < wal.consistentAt;
  if (wal.files === null || (isShort && plan.json.inconsistent === null))
    throw new Failure("wal_damaged", describeShortWal(wal));
  // A standby would wait for more WAL forever, or refuse the WAL of pg_resetwal.
  if (isShort || (await readControlData(dataDir)).walLevelMinimal) return recoverAsPrimary(recovery, wal.files.history);
  // PostgreSQL would name a timeline that it has not reached as the parent of the new one.
  if (wal.end.timeline < wal.files.history.timeline) await truncateWal(dataDir, wal.end, user);
  else await cleanHistoryFiles(dataDir, wal.files.history, user);
  return wal;
}

/** Valid records may follow an invalid one. A repair overwrites their segment, and the promotion removes the later ones. */
async function keepLastSegments(recovery: Recovery, { files, end }: OwnWal): Promise<void> {
  if (files === null) return;
  const size = files.segmentBytes;
  const names: string[] = [];
  for (const name of await readdir(join(recovery.start.dataDir, "pg_wal"))) {
    const number = parseSegmentName(name, size)?.number ?? -1n;
    const first = end.lsn / size;
    if (number === first || (number > first && (await files.header(number * size)) !== null)) names.push(name);
  }
  await keepWalFiles(recovery, names);
}

export async function keepWalFiles({ start, keptDir }: Recovery, names: readonly string[]): Promise<void> {
  const kept = await readdir(keptDir);
  for (const name of names.filter((each) => !kept.includes(each))) {
    await copyFile(join(start.dataDir, "pg_wal", name), join(keptDir, name));
    await syncFile(join(keptDir, name));
  }
  await syncDirectory(keptDir);
}

function serverOptions({ start, job }: Recovery, history: History): PrivateServerOptions {
  const { binaries, user, stateDir, dataDir: dir, hba } = start;
  return { binaries, user, stateDir, dir, name: "last_copy", superuser: hba.superuser, history, signal: job.signal };
}

/** Without hot standby, which may be unable to begin. The WAL need not fit on the disk at once. */
async function replayArchive(recovery: Recovery, archive: NonNullable<LastCopyPlan["archive"]>, own: OwnWal) {
  const { start, job } = recovery;
  const size = BigInt((await readControlData(start.dataDir)).walSegmentBytes);
  // If the archive only repairs a segment, the local WAL continues after it.
  const history = own.files !== null && contains(own.files.history, archive.end) ? own.files.history : archive.history;
  const phase = "replaying the WAL archive";
  job.progress(phase, 0);
  const options = {
    ...serverOptions(recovery, history),
    restoreCommand: guardedRestoreCommand(history, size, await archive.repository.fetchCommand()),
    settings: start.slotWalKeepKb === undefined ? {} : { max_slot_wal_keep_size: `${start.slotWalKeepKb}kB` },
    onProgress: (lsn: Lsn) => job.progress(phase, Number(lsn - own.end.lsn) / Number(archive.end.lsn - own.end.lsn)),
  };
  await replayToTarget(options, { kind: "lsn", lsn: BEYOND_ALL_WAL, inclusive: true }).catch((error: unknown) => {
    if (!hasCode(error, "target_not_reached")) throw error;
  });
  return requireEnd(start, archive.mustReach, "the archive", "add --skip-archive");
}

async function copyFromPeer(recovery: Recovery, peer: NonNullable<LastCopyPlan["peer"]>, own: OwnWal) {
  const { context, start, job } = recovery;
  const { dataDir, user } = start;
  const { node, history, end } = peer;
  if (own.end.lsn >= end.lsn) return own;
  const size = BigInt((await readControlData(dataDir)).walSegmentBytes);
  const [first, last] = [own.end.lsn / size, (end.lsn - 1n) / size];
  for (let number = first; number <= last; number++) {
    job.signal.throwIfAborted();
    job.progress(`copying the WAL of ${node.id}`, Number(number - first) / Number(last + 1n - first));
    const bytes = await readPeerSegment(context, node, number);
    // The archive's last record may begin in a segment that the node no longer has.
    if (bytes === null) continue;
    const name = segmentName({ timeline: segmentTimeline(history, number, size), number }, size);
    const path = join(dataDir, "pg_wal", name);
    const content = Buffer.alloc(Number(size));
    const existing = await ifExists(readFile(path));
    const isOwn =
      own.files !== null && segmentTimeline(own.files.history, number, size) === segmentTimeline(history, number, size);
    existing?.copy(content);
    // The source may be damaged where this node is not.
    const from = existing !== null && isOwn && own.hasCheckpoint && number === first ? Number(own.end.lsn % size) : 0;
    bytes.copy(content, from, from, Number(number === last ? end.lsn - number * size : size));
    await writeFileDurably({ path, content, user });
    // The leader queues such files for its archive.
    if ((number + 1n) * size <= end.lsn) await markDone(dataDir, user, [name]);
  }
  await provideHistoryFile({ dir: dataDir, history, user });
  return requireEnd(start, end.lsn, node.id, `stop the sidecar of ${node.id}`);
}

async function requireEnd({ dataDir }: SafeStartOptions, lsn: Lsn, source: string, toOmit: string): Promise<OwnWal> {
  const wal = await readOwnWal(dataDir);
  if (wal.end.lsn >= lsn) return wal;
  throw new Failure(
    "wal_fetch_failed",
    `the WAL from ${source} is invalid at ${formatLsn(wal.end.lsn)}, before ${formatLsn(lsn)}. To continue without the rest, ${toOmit}`,
  );
}

/** Crash recovery in single-user mode ends wherever the WAL does, as in a start without standby.signal. */
async function recoverAsPrimary(recovery: Recovery, history: History): Promise<OwnWal> {
  const options = { ...serverOptions(recovery, history), settings: { wal_keep_size: "1TB" } };
  const { binaries, dir, user, signal } = options;
  recovery.job.progress("running crash recovery");
  await prepareRuns(options);
  const control = await readControlData(dir);
  const args = privateCommandLine(options, {
    control,
    minimums: control.primarySettings,
    stop: null,
    localSegments: [],
  });
  for (const name of ["standby.signal", "recovery.signal"]) await rm(join(dir, name), { force: true });
  const run = { cwd: "/", signal, stallMs: STALL_MS, tailBytes: { stderr: 1024 } };
  const { failure, stderr } = await runSingleUser({ binaries, dataDir: dir, user }, { args }, run).finally(() =>
    setSignalFile(options, "standby.signal"),
  );
  if (failure !== null) throw new Failure("cannot_open", `crash recovery failed with ${failure}: ${stderr.trim()}`);
  return readOwnWal(dir);
}
