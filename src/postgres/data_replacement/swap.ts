/**
 * Replaces the data directory with a complete clone in crash-safe steps, and deletes the replaced data when the core
 * requests it.
 */

import { rename, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import * as z from "zod";
import { Failure } from "../../core/failure.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { exists, listDirectory } from "../../platform/exists.js";
import { readIntactJsonFile, writeJsonFile } from "../../platform/json_file.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { clearRewindMarker } from "../data_directory/data_dir.js";
import { type ExternalDir, isInside, linkTarget, listExternalDirs } from "../data_directory/external_dirs.js";
import { releaseSharedMemory } from "../server/fence.js";
import { isTablespacesDir, readCloneMarker, removeCloneMarker } from "./clone_marker.js";
import {
  checkNoForeignData,
  DISCARDED_SUBDIR_PREFIX,
  discardOldExternalDirs,
  exchangeContents,
  listStagedDirs,
  listSubdirectories,
  moveAside,
  OLD_SUBDIR,
  PREVIOUS_SUBDIR_PREFIX,
  replaceLink,
  stagedName,
} from "./part_exchange.js";

/** The three directories of a swap, which must be on one file system. */
export interface SwapPaths {
  readonly dataDir: string;
  /** A clone whose marker is `complete`. */
  readonly cloneDir: string;
  /** Receives the old data. Must not exist. */
  readonly oldDir: string;
  /**
   * The subdirectory that receives the old contents of each tablespace and of a linked pg_wal. Defaults to
   * `OLD_SUBDIR`.
   */
  readonly oldPart?: string;
}

/**
 * Replaces the data directory with the clone, keeping the old data in `oldDir`. PostgreSQL must be stopped.
 *
 * The swap writes a marker and then renames two directories, syncing each step before the next. After a crash, the
 * existing directories determine the next step (`finishSwap`):
 *
 *     marker   data    clone   old     next step
 *     yes      old     yes     no      move the data aside
 *     yes      no      yes     old     exchange the contents of tablespaces and linked WAL, then move the clone in
 *     yes      clone   no      old     remove the markers
 *
 * The core has decided before the marker is written, so a swap with a marker is always completed, never undone.
 */
export async function swap(paths: SwapPaths & { readonly user: OsUser }): Promise<void> {
  const { dataDir, cloneDir } = resolvePaths(paths);
  await checkNoSwapPending(dataDir);
  const clone = await readCloneMarker(cloneDir);
  if (clone.kind !== "complete" || !(await exists(cloneDir))) {
    throw new Failure(
      "SWAP_REFUSED",
      `${cloneDir} is not a complete clone (marker: ${clone.kind}). The data directory is unchanged, and the node ` +
        "must be cloned again.",
    );
  }
  const parts = await listStagedDirs(cloneDir, clone.tablespacesDir);
  await beginSwap(paths, { parts, staged: stagedName(clone.tablespacesDir) });
}

/** Like `swap`, where `cloneDir` is a restored copy or previous data. The caller has verified and stopped it. */
export async function swapDirectory(paths: SwapPaths & { readonly user: OsUser }): Promise<void> {
  const { dataDir, cloneDir } = resolvePaths(paths);
  await checkNoSwapPending(dataDir);
  if (!(await exists(join(cloneDir, "PG_VERSION"))))
    throw new Failure(
      "SWAP_REFUSED",
      `${cloneDir} is not a PostgreSQL data directory. The node's data directory is unchanged.`,
    );
  await beginSwap(paths, await listSubdirectories(cloneDir));
}

async function checkNoSwapPending(dataDir: string): Promise<void> {
  if ((await readSwapMarker(dataDir)) !== null)
    throw new Failure(
      "SWAP_REFUSED",
      `an earlier swap of ${dataDir} with a clone is unfinished and must be completed first`,
    );
}

async function beginSwap(
  paths: SwapPaths & { readonly user: OsUser },
  { parts, staged }: { readonly parts: ExternalDir[]; readonly staged: string },
): Promise<void> {
  const { dataDir, cloneDir, oldDir, oldPart = OLD_SUBDIR, user } = resolvePaths(paths);
  if (await exists(oldDir)) throw oldDirExistsError({ dataDir, oldDir });
  const hadData = await isNonEmpty(dataDir);
  // Data of another history also vacates the tablespaces that the new data lacks, so that they can be created again.
  const isOtherHistory = [PREVIOUS_SUBDIR_PREFIX, DISCARDED_SUBDIR_PREFIX].some((prefix) => oldPart.startsWith(prefix));
  const vacated = (isOtherHistory ? await listExternalDirs(dataDir) : []).filter(
    ({ path }) =>
      !isTablespacesDir(dirname(path)) && !isInside(path, dataDir) && !parts.some((part) => part.path === path),
  );
  for (const part of [...parts, ...vacated]) await checkNoForeignData(dataDir, part, oldPart);
  const intent: Intent = { cloneDir, oldDir, oldPart, hadData, parts, staged, vacated };
  await writeJsonFile(swapMarkerPath(dataDir), intent, { user });
  await finishSwap(dataDir, user);
}

/**
 * Fails before a clone starts if an operator has moved the data to `oldDir`. The swap would refuse that only after
 * everything has been copied.
 */
export async function checkOldDirNotOnlyCopy({
  dataDir,
  oldDir,
}: Pick<SwapPaths, "dataDir" | "oldDir">): Promise<void> {
  if ((await exists(oldDir)) && !(await isNonEmpty(dataDir))) throw oldDirExistsError({ dataDir, oldDir });
}

function oldDirExistsError({ dataDir, oldDir }: Pick<SwapPaths, "dataDir" | "oldDir">): Failure {
  return new Failure("SWAP_REFUSED", `${oldDir} may be the only copy of its data, and the clone needs this path`, {
    hint: `run mv ${shellQuote(oldDir)} ${shellQuote(`${dataDir}.kept`)}`,
    layout: "open",
  });
}

/**
 * Completes a swap that was interrupted by a crash. Must be called before anything else accesses `dataDir`.
 *
 * Example: power fails after `pgdata` was renamed to `pgdata.old`, but before the clone took its place. Without the
 * marker, the node would appear to have no data. With it, the next start performs the second rename.
 */
export async function finishSwap(dataDir: string, user: OsUser): Promise<"nothing_to_do" | "finished"> {
  const data = resolve(dataDir);
  const intent = await readSwapMarker(data);
  if (intent === null) return "nothing_to_do";
  const { cloneDir, oldDir, oldPart, hadData, parts, staged, vacated } = intent;
  if (await exists(cloneDir)) {
    if (hadData && !(await exists(oldDir))) await moveDataAside(data, oldDir);
    await redirectInnerLinks(oldDir, data, oldDir);
    for (const part of vacated) await moveAside({ oldDir, oldPart, part, user });
    for (const part of parts) {
      await exchangeContents({ oldDir, oldPart, part, staged, user });
      const link = join(cloneDir, part.link);
      if ((await linkTarget(link)) === join(part.path, staged)) await replaceLink(link, part.path);
    }
    await redirectInnerLinks(cloneDir, cloneDir, data);
    // The rename replaces an empty directory and fails on a nonempty one.
    await renameDurably(cloneDir, data);
  }
  if (!(await exists(data)) || (hadData && !(await exists(oldDir)))) {
    throw new Failure(
      "SWAP_REFUSED",
      `could not complete an interrupted swap with a clone: ${data} or ${oldDir} is missing`,
      { hint: `restore the directory, then remove ${swapMarkerPath(data)}` },
    );
  }
  await removeCloneMarker(cloneDir);
  // Any incomplete rewind was moved away with the old data.
  await clearRewindMarker(data);
  await rm(swapMarkerPath(data), { force: true });
  await syncDirectory(dirname(data));
  return "finished";
}

/** A tablespace inside a data directory moves with it, but its link is absolute. Safe to repeat. */
export async function redirectInnerLinks(dir: string, from: string, to: string): Promise<void> {
  for (const { link, path } of await listExternalDirs(dir))
    if (isInside(path, from)) await replaceLink(join(dir, link), to + path.slice(from.length));
}

/** Deletes the data that a clone replaced. Refuses if a swap is pending or `oldDir` may be the only copy. */
export async function discardOld(paths: Pick<SwapPaths, "dataDir" | "oldDir">): Promise<void> {
  const dataDir = resolve(paths.dataDir);
  const oldDir = resolve(paths.oldDir);
  await checkNoSwapPending(dataDir);
  if (dataDir === oldDir || dataDir.startsWith(`${oldDir}/`))
    throw new Failure("SWAP_REFUSED", `not removing ${oldDir}: it is or contains the data directory`);
  if (!(await isNonEmpty(dataDir)))
    throw new Failure(
      "SWAP_REFUSED",
      `not removing ${oldDir}: it may be the only copy of the data, because ${dataDir} is empty`,
    );
  await discardOldExternalDirs(oldDir);
  await rm(oldDir, { recursive: true, force: true });
  await syncDirectory(dirname(oldDir));
}

const PART = z.object({ link: z.string().min(1), path: z.string().min(1) });
const INTENT = z.object({
  cloneDir: z.string().min(1),
  oldDir: z.string().min(1),
  hadData: z.boolean(),
  // Older markers lack these fields. Their clones kept all tablespaces next to the data directory.
  parts: z.array(PART).default([]),
  staged: z.string().default(""),
  oldPart: z.string().min(1).default(OLD_SUBDIR),
  vacated: z.array(PART).default([]),
});
type Intent = z.infer<typeof INTENT>;

export function swapMarkerPath(dataDir: string): string {
  return `${resolve(dataDir)}.swap`;
}

async function readSwapMarker(dataDir: string): Promise<Intent | null> {
  const path = swapMarkerPath(dataDir);
  return readIntactJsonFile(path, INTENT).catch((cause: unknown) => {
    const hint = "inspect the directories next to it, then remove it manually";
    throw new Failure("SWAP_REFUSED", `could not read swap marker ${path}`, { hint, cause });
  });
}

/** Also frees the shared memory of a killed server, which only a start in the same directory would reclaim. */
export async function moveDataAside(dataDir: string, oldDir: string): Promise<void> {
  // The old data may be unreadable, which must not prevent its replacement. The segment has 56 bytes.
  await releaseSharedMemory(dataDir).catch(() => false);
  await renameDurably(dataDir, oldDir);
}

export async function renameDurably(from: string, to: string): Promise<void> {
  try {
    await rename(from, to);
  } catch (cause) {
    if (hasCode(cause, "EXDEV"))
      throw new Failure("SWAP_REFUSED", `could not rename ${from} to ${to}: they are on different file systems`, {
        hint: "keep the clone next to the data directory",
        cause,
      });
    throw new Failure("SWAP_REFUSED", `could not rename ${from} to ${to}. Nothing was deleted`, {
      hint: "remove whatever prevents the rename, then restart the sidecar",
      cause,
    });
  }
  for (const parent of new Set([dirname(from), dirname(to)])) await syncDirectory(parent);
}

/**
 * Also false for a missing directory. Before the first clone, the data directory is missing or was created empty by an
 * operator.
 */
export async function isNonEmpty(path: string): Promise<boolean> {
  return (await listDirectory(path)).length > 0;
}

function resolvePaths<T extends SwapPaths>(paths: T): T {
  return {
    ...paths,
    dataDir: resolve(paths.dataDir),
    cloneDir: resolve(paths.cloneDir),
    oldDir: resolve(paths.oldDir),
  };
}
