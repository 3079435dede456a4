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
 * Makes a new cluster. A directory that is in its place is removed if this node founded it: the caller has made sure
 * that its log holds no ruleset. Any other one may be somebody's data, put there since the last attempt: it is moved
 * aside, and its new path returned.
 */
export async function replaceByNewCluster(
  start: SafeStartOptions,
  made: Pick<InitdbOptions, "walSegmentSizeMb" | "locale">,
): Promise<string | null> {
  const { binaries, user, hba } = start;
  const dataDir = resolve(start.dataDir);
  if (!(await holdsData(dataDir)) && (await outsideParts(dataDir)).length > 0)
    throw new Error(
      `${dataDir} holds a link for the WAL, which only a clone can use: remove it, and move pg_wal once the cluster is founded`,
    );
  // Only a start in the same directory finds the shared memory of a killed postmaster again.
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

/** Holds the system identifier of the cluster that this node made last. */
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
