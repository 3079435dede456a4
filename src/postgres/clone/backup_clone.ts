/** Builds a clone from a base backup in the repository, or from one that someone has restored in place. */

import { mkdir, readdir, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { syncDirectory } from "../../platform/durable_files.js";
import { chownToUser } from "../../platform/process/os_user.js";
import { watchProgress } from "../../platform/progress.js";
import { ownRepositories, readEach } from "../backup_repository/read_each.js";
import type { BaseBackup, ReadOnlyRepository } from "../backup_repository/repository.js";
import { shellFetchCommand } from "../backup_repository/restore_command.js";
import { readAutoConf } from "../data_directory/auto_conf.js";
import { readControlData } from "../data_directory/control_data.js";
import { linkTarget, listExternalDirs, WAL_LINK } from "../data_directory/external_dirs.js";
import { markRecoveryBegun } from "../data_directory/restored_backup.js";
import { POINTER, replaceLink } from "../data_replacement/part_exchange.js";
import { checkFreeSpace, type RepositoryContext, replayAndCatchUp } from "./archive_replay.js";
import { writeClone } from "./base_backup.js";
import type { BuiltClone } from "./built_clone.js";
import { type CloneLayout, type CloneLocation, planTablespace, planWal } from "./clone_locations.js";
import { cloneStalled } from "./clone_stalled.js";
import { checkContained } from "./leader_wal.js";
import { directorySize } from "./rejoin_check.js";

const RESTORE_STALL_MS = 120_000;

export interface BackupSource {
  readonly repository: ReadOnlyRepository;
  readonly backup: BaseBackup;
  readonly origin: string;
  /** How long the listing took. The restore begins with another one, which may be silent. */
  readonly listMs: number;
}

export async function cloneFromBackup(
  source: BackupSource,
  dir: string,
  context: RepositoryContext,
): Promise<BuiltClone> {
  const { repository, backup, origin } = source;
  const { user, leader } = context;
  const replaces = context.start.dataDir;
  const ends = await writeClone(
    { dir, user, replaces, signal: leader.signal },
    async ({ cloneDir, tablespacesDir }) => {
      const layout = { cloneDir, tablespacesDir, replaces, parts: await listExternalDirs(replaces) };
      const locations = await restore(source, layout, context);
      const end = await replayAndCatchUp({ dir: cloneDir, origin, fetch: await repository.fetchCommand() }, context);
      // From here on the layout is that of any clone: each link has its final target, with the contents staged in it.
      for (const { link, path } of locations)
        if ((await linkTarget(join(cloneDir, link))) !== null) await replaceLink(join(cloneDir, link), path);
      for (const name of await readdir(tablespacesDir))
        if (name.endsWith(POINTER)) await rm(join(tablespacesDir, name));
      const { start } = backup;
      return { startTimeline: start.timeline, startLsn: start.lsn, endTimeline: end.timeline, endLsn: end.lsn };
    },
  );
  return { kind: "clone", dir, position: { timeline: ends.endTimeline, lsn: ends.endLsn } };
}

/** Restores the files, with links that point to where they are staged, so that PostgreSQL can run on them. */
async function restore(source: BackupSource, layout: CloneLayout, context: RepositoryContext) {
  const { repository, backup, origin } = source;
  const { cloneDir, tablespacesDir } = layout;
  const { user, leader, limitMs, onProgress } = context;
  const totalBytes = backup.databaseBytes;
  const locations: CloneLocation[] = [];
  const stage = async (location: CloneLocation) => {
    // Cleanup finds the directory through this link, also before the tool has created its own.
    await symlink(location.root, join(tablespacesDir, `${locations.push(location)}${POINTER}`));
    return location.root;
  };
  const roots = () => [cloneDir, ...locations.map(({ root }) => root)];
  let bytes: number | null = null;
  const guard = {
    stalled: cloneStalled("the restore"),
    signal: leader.signal,
    limitMs: () => limitMs(RESTORE_STALL_MS + 2 * source.listMs),
    // The tool reports only complete files.
    measure: async () => {
      const sizes = await Promise.all(roots().map((root) => directorySize(root, Number.POSITIVE_INFINITY)));
      return sizes.reduce((sum, size) => sum + size);
    },
    // The size of each tablespace is unknown.
    check: () => bytes !== null && checkFreeSpace(roots(), locations.length === 0 ? totalBytes - bytes : 0),
  };
  await watchProgress(guard, (signal, advanced) =>
    repository.restore({
      label: backup.label,
      directory: cloneDir,
      tablespaceDirectory: async (tablespace) => stage(await planTablespace(layout, tablespace)),
      signal,
      onProgress: (fraction) => {
        advanced();
        bytes = Math.round(fraction * totalBytes);
        onProgress({ origin, phase: "copying", bytes, totalBytes });
      },
    }),
  );
  const wal = planWal(layout);
  if (wal === null) return locations;
  for (const path of [await stage(wal), join(wal.root, "archive_status")]) {
    await mkdir(path, { mode: 0o700 });
    await chownToUser(user, path);
  }
  await rm(join(cloneDir, WAL_LINK), { recursive: true });
  await symlink(wal.root, join(cloneDir, WAL_LINK));
  for (const path of [wal.root, wal.path, cloneDir]) await syncDirectory(path);
  return locations;
}

/** Completes the recovery of the node's own data directory. It is not started as the node's server until the swap. */
export async function recoverInPlace(label: string, origin: string, context: RepositoryContext): Promise<BuiltClone> {
  const { start, state, user } = context;
  const dir = start.dataDir;
  const { checkpointTimeline: timeline, redoLsn: lsn } = await readControlData(dir);
  await checkContained(dir, { timeline, lsn }, state);
  // Without `backup`, the tool that restored the directory has configured how to reach its archive.
  const { restore_command: command = "" } = await readAutoConf(dir);
  const fetch =
    (await (await longestArchive(context))?.fetchCommand()) ?? (command === "" ? null : shellFetchCommand(command));
  await markRecoveryBegun(dir, label, user);
  return { kind: "in_place", dir, position: await replayAndCatchUp({ dir, origin, fetch }, context) };
}

async function longestArchive({ start, leader }: RepositoryContext): Promise<ReadOnlyRepository | undefined> {
  if (start.second === undefined) return start.repository;
  const lastSegment = async (each: ReadOnlyRepository, signal: AbortSignal) =>
    (await each.list(signal))?.archive?.last ?? "";
  const { read } = await readEach(ownRepositories(start), leader.signal, lastSegment);
  return read.reduce((a, b) => (b.value > a.value ? b : a)).repository;
}
