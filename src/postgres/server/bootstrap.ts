import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Failure } from "../../core/failure.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { readIfExists } from "../../platform/exists.js";
import { readControlData } from "../data_directory/control_data.js";
import { hasData } from "../data_directory/data_dir.js";
import { listExternalDirs } from "../data_directory/external_dirs.js";
import { clearForBootstrap } from "../data_replacement/set_aside.js";
import { releaseSharedMemory } from "./fence.js";
import { type InitdbOptions, initdb } from "./initdb.js";
import { commandLine } from "./settings.js";
import { settingsFilePath } from "./settings_file.js";
import type { SafeStartOptions } from "./start_options.js";
import { serverPaths } from "./start_options.js";

/**
 * Creates a new data directory. An existing one is removed if this node bootstrapped it; the caller has verified that
 * its WAL contains no ruleset. Any other may hold user data placed there since the last attempt, so it is renamed and
 * its new path is returned.
 */
export async function bootstrapDataDir(
  start: SafeStartOptions,
  initdbOptions: Pick<InitdbOptions, "walSegmentSizeMb" | "locale">,
): Promise<string | null> {
  const { binaries, user, hba } = start;
  const dataDir = resolve(start.dataDir);
  if (!(await hasData(dataDir)) && (await listExternalDirs(dataDir)).length > 0)
    throw new Failure(
      "BOOTSTRAP_FAILED",
      `could not bootstrap the cluster: ${dataDir} contains a symbolic link for the WAL, which only a clone can use`,
      { hint: "remove the link, and move pg_wal after the bootstrap" },
    );
  // The shared memory of a killed postmaster is reclaimed only by a start in the same directory.
  await releaseSharedMemory(dataDir);
  const keptPath = await clearForBootstrap(dataDir, await wasBootstrappedHere(start));
  const firstSettings = commandLine({
    ...start,
    ...serverPaths(start.stateDir),
    configFile: settingsFilePath(start.stateDir),
    major: binaries.major,
  });
  await initdb({ ...initdbOptions, binaries, user, dataDir, superuser: hba.superuser, firstSettings });
  await mkdir(resolve(start.stateDir), { recursive: true, mode: 0o711 });
  const content = `${(await readControlData(dataDir)).systemIdentifier}\n`;
  await writeFileDurably({ path: bootstrapMarkerPath(start), content, user });
  return keptPath;
}

/** The file holds the system identifier of the cluster that this node last bootstrapped. */
function bootstrapMarkerPath({ stateDir }: SafeStartOptions): string {
  return join(resolve(stateDir), "founded");
}

async function wasBootstrappedHere(start: SafeStartOptions): Promise<boolean> {
  const recordedId = await readIfExists(bootstrapMarkerPath(start));
  const controlData = await readControlData(start.dataDir).catch(() => null);
  return recordedId !== null && controlData !== null && recordedId.trim() === String(controlData.systemIdentifier);
}
