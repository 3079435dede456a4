/** The temporary directories of an upgrade. Nothing in them is the only copy of any data. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { exists, listDirectory } from "../../../../platform/exists.js";
import { programOutput } from "../../../../platform/process/run_program.js";
import { listExternalDirs } from "../../../../postgres/data_directory/external_dirs.js";
import { UPGRADE_SUBDIR } from "../../../../postgres/data_replacement/part_exchange.js";
import { fence, releaseSharedMemory } from "../../../../postgres/server/fence.js";
import { socketDirFor } from "../../../../postgres/session/socket_dir.js";
import { forEachFile } from "./tree.js";

export const BUILD_PREFIX = "build-";

/** @param liveDir the data directory, or the WAL directory of a witness. */
export function scratchPaths(liveDir: string) {
  const work = `${liveDir}.quorate_upgrade`;
  return { work, bundle: join(work, "bundle.gz"), staged: `${liveDir}.quorate_staged` };
}

/** The directories on which a temporary server may run. */
export async function scratchDataDirs(liveDir: string): Promise<readonly string[]> {
  const { work, staged } = scratchPaths(liveDir);
  const builds = (await listDirectory(work)).filter((name) => name.startsWith(BUILD_PREFIX));
  return [staged, ...builds.flatMap((name) => [join(work, name, "old"), join(work, name, "new")])];
}

/** The caller has checked that no decision to upgrade can still need the staged directory. */
export async function removeScratch(liveDir: string, signal: AbortSignal): Promise<void> {
  const { work, staged } = scratchPaths(liveDir);
  for (const dataDir of await scratchDataDirs(liveDir)) {
    await fence({ dataDir });
    await releaseSharedMemory(dataDir);
  }
  const external = (await listExternalDirs(liveDir)).map(({ path }) => join(path, UPGRADE_SUBDIR));
  await forEachFile([...external, staged, work], signal, (path) => removeTree(path, signal));
  await rm(socketDirFor(work), { force: true });
}

/** Node.js would queue a request for every file at once, behind which a write of the state file would wait. */
async function removeTree(path: string, signal: AbortSignal): Promise<void> {
  if (await exists(path)) await programOutput("rm", ["-rf", "--", path], { cwd: "/", signal });
}
