/**
 * The default of `postgres.commit_guard`. A chart or a Compose file cannot tell a new cluster from an existing one, so
 * the bootstrap leaves a marker in the data directory. Clones, backups and major upgrades copy it.
 */
import { join } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { exists } from "../../platform/exists.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { ModuleLocator } from "./location.js";

/** Without a usable module, `true` degrades the cluster, and `auto` only causes a warning. */
export type GuardMode = boolean | "auto";

const MARKER = "quorate_commit_guard.default";
const CONTENT = "While this file exists, postgres.commit_guard defaults to auto.\n";

/** @param configured null if the key is not set. */
export async function guardMode(configured: GuardMode | null, dataDir: string): Promise<GuardMode> {
  return configured ?? ((await exists(join(dataDir, MARKER))) && "auto");
}

/** A cluster that begins without a module gets no marker, so that a later package does not change it. */
export async function markNewCluster(configured: GuardMode | null, start: SafeStartOptions): Promise<void> {
  if (configured === false || (await new ModuleLocator().find(start.binaries)).length === 0) return;
  await writeFileDurably({ path: join(start.dataDir, MARKER), content: CONTENT, user: start.user });
}
