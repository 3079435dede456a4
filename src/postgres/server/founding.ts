import { mkdir, readFile, rename, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { readControlData } from "../data_directory/control_data.js";
import { holdsData } from "../data_directory/data_dir.js";
import { outsideParts } from "../data_directory/outside_parts.js";
import { releaseSharedMemory } from "./fence.js";
import { type InitdbOptions, initdb } from "./initdb.js";
import { commandLine } from "./settings.js";
import { settingsFileOf } from "./settings_file.js";
import type { SafeStartOptions } from "./start_options.js";
import { placesOf } from "./start_options.js";

/**
 * Creates a new data directory. An existing one is removed if this node bootstrapped it; the caller has verified that
 * its WAL contains no ruleset. Any other may hold user data placed there since the last attempt, so it is renamed and
 * its new path is returned.
 */
export async function replaceByNewCluster(
  start: SafeStartOptions,
  made: Pick<InitdbOptions, "walSegmentSizeMb" | "locale">,
): Promise<string | null> {
  const { binaries, user, hba } = start;
  const dataDir = resolve(start.dataDir);
  if (!(await holdsData(dataDir)) && (await outsideParts(dataDir)).length > 0)
    throw new Error(
      `could not bootstrap the cluster: ${dataDir} contains a symbolic link for the WAL, which only a clone can ` +
        "use. Hint: remove the link, and move pg_wal after the bootstrap.",
    );
  // The shared memory of a killed postmaster is reclaimed only by a start in the same directory.
  await releaseSharedMemory(dataDir);
  let aside: string | null = null;
  if ((await holdsData(dataDir)) && !(await wasFoundedHere(start))) {
    aside = `${dataDir}.kept-${Date.now()}`;
    await rename(dataDir, aside);
  } else await rm(dataDir, { recursive: true, force: true });
  const firstSettings = commandLine({
    ...start,
    ...placesOf(start.stateDir),
    configFile: settingsFileOf(start.stateDir),
    major: binaries.major,
  });
  await initdb({ ...made, binaries, user, dataDir, superuser: hba.superuser, firstSettings });
  await mkdir(resolve(start.stateDir), { recursive: true, mode: 0o711 });
  const content = `${(await readControlData(dataDir)).systemIdentifier}\n`;
  await writeFileDurably({ path: foundedPath(start), content, user });
  return aside;
}

/** The file holds the system identifier of the cluster that this node last bootstrapped. */
function foundedPath({ stateDir }: SafeStartOptions): string {
  return join(resolve(stateDir), "founded");
}

async function wasFoundedHere(start: SafeStartOptions): Promise<boolean> {
  const founded = await readFile(foundedPath(start), "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  });
  const found = await readControlData(start.dataDir).catch(() => null);
  return founded !== null && found !== null && founded.trim() === String(found.systemIdentifier);
}
