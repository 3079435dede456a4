/** Builds a node's data directory of the new version, from the bundle and its own relation files. No old file changes. */

import { chmod, copyFile, link, lstat, mkdir, readdir, readlink, stat, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Failure } from "../../../../core/failure.js";
import { checkDiskSpace, KEEP_FREE_BYTES } from "../../../../platform/disk_space.js";
import { syncDirectory } from "../../../../platform/durable_files.js";
import { hasCode } from "../../../../platform/errors.js";
import { ifExists } from "../../../../platform/exists.js";
import { listExternalDirs } from "../../../../postgres/data_directory/external_dirs.js";
import { UPGRADE_SUBDIR } from "../../../../postgres/data_replacement/part_exchange.js";
import { type BundleManifest, unpackBundle } from "./bundle.js";
import { raiseOriginLimit } from "./origins.js";
import { scratchPaths } from "./scratch.js";
import { forEachFile, isPostgresEntry, isTablespaceLink, listTree, parseRelationFile } from "./tree.js";

export interface Staging {
  readonly dataDir: string;
  /** The old version. */
  readonly major: number;
  /** From `describeCheckpoint`. Null in a rehearsal, which links empty files, because it starts a server on the result. */
  readonly checkpoint: string | null;
  readonly signal: AbortSignal;
}

/** These describe one run or one backup of the old server. */
const OBSOLETE = /^(postmaster\.\w+|\w+\.signal|backup_(label|manifest).*|tablespace_map.*|current_logfiles)$/;

/** On return, the directory is durable. */
export async function stageDirectory(staging: Staging): Promise<void> {
  const { dataDir, checkpoint, signal } = staging;
  const { bundle, staged } = scratchPaths(dataDir);
  const mode = (await stat(dataDir)).mode & 0o750;
  const fileMode = mode & 0o640;
  const prepare = async (manifest: BundleManifest) => {
    if (manifest.checkpoint !== checkpoint)
      throw new Failure("checkpoint_differs", `the bundle is for ${manifest.checkpoint}, not for ${checkpoint}`);
    await createDirectories(dataDir, manifest, mode);
  };
  const { directories, files, links } = await unpackBundle(bundle, { root: staged, fileMode, prepare, signal });
  if (checkpoint !== null) await linkRelations(staging, new Map(links));
  else
    await forEachFile(links, signal, async ([, to]) => {
      await writeFile(join(staged, `${to}_fsm`), "", { mode: fileMode });
      await link(join(staged, `${to}_fsm`), join(staged, to));
    });
  const written = [...files.map(([path]) => path), ...directories].map((path) => join(staged, path));
  for (const name of await readdir(dataDir))
    if (!isPostgresEntry(name) && !OBSOLETE.test(name))
      await ifExists(carryOver(join(dataDir, name), join(staged, name), written));
  await raiseOriginLimit(staged, staging.major, fileMode);
  await writeFile(join(staged, "standby.signal"), "", { mode: fileMode });
  const parents = [dirname(staged), ...(await listExternalDirs(dataDir)).map(({ path }) => path)];
  await forEachFile([...written, staged, ...parents], signal, syncDirectory);
}

/** Each tablespace and a linked pg_wal stay on their disks, where the swap expects them. */
async function createDirectories(dataDir: string, { directories, files }: BundleManifest, mode: number) {
  const { staged } = scratchPaths(dataDir);
  const external = new Map((await listExternalDirs(dataDir)).map((each) => [each.link, each.path]));
  await mkdir(staged, { mode });
  for (const path of directories) {
    const disk = external.get(path);
    if (disk === undefined && isTablespaceLink(path)) throw new Error(`${join(dataDir, path)} is missing`);
    await mkdir(disk === undefined ? join(staged, path) : join(disk, UPGRADE_SUBDIR), { mode });
    if (disk !== undefined) await symlink(join(disk, UPGRADE_SUBDIR), join(staged, path));
  }
  const needed = new Map<string, number>();
  for (const [path, bytes] of files) needed.set(dirname(path), (needed.get(dirname(path)) ?? 0) + bytes);
  await checkDiskSpace(
    [...needed].map(([directory, bytes]) => ({ directory: join(staged, directory), bytes })),
    KEEP_FREE_BYTES,
  );
}

/** The visibility map and the free space map must be those of this node's heap. */
async function linkRelations({ dataDir, major, signal }: Staging, targets: ReadonlyMap<string, string>) {
  const { staged } = scratchPaths(dataDir);
  const files = new Set((await listTree(dataDir, major)).files);
  for (const relation of targets.keys())
    if (!files.has(relation)) throw new Failure("relation_missing", `${join(dataDir, relation)} is missing`);
  await forEachFile(files, signal, async (path) => {
    const { relation, suffix } = parseRelationFile(path);
    const target = targets.get(relation);
    if (target !== undefined) await link(join(dataDir, path), join(staged, target + suffix));
  });
}

/** Keeps the node's configuration files, certificates and logs. @param written receives the paths to sync. */
async function carryOver(from: string, to: string, written: string[]): Promise<void> {
  const entry = await lstat(from);
  if (entry.isSymbolicLink()) return symlink(await readlink(from), to);
  if (entry.isDirectory()) {
    await mkdir(to, { mode: entry.mode | 0o700 });
    written.push(to);
    for (const name of await readdir(from)) await ifExists(carryOver(join(from, name), join(to, name), written));
  } else if (entry.isFile())
    await link(from, to).catch(async (error: unknown) => {
      // Linux refuses to link another user's file.
      if (!hasCode(error, "EPERM")) throw error;
      await copyFile(from, to);
      await chmod(to, entry.mode & 0o700);
      written.push(to);
    });
}
