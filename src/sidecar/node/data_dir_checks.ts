/**
 * Refuses directories that belong to other software or only appear to be empty. These checks run before the sidecar
 * creates, changes or stops anything, because a server running there may be serving clients.
 */

import { existsSync, realpathSync } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { type NodeConfig, type NodeDirectories, postgresDirOf } from "../../config/cluster_config.js";
import { Failure } from "../../core/failure.js";
import type { Durable } from "../../core/state/durable.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { isOriginalCommand } from "../../postgres/backup_repository/ownership.js";
import { readControlData } from "../../postgres/data_directory/control_data.js";
import { hasDataOrIsEmpty } from "../../postgres/data_directory/data_dir.js";
import { swapMarkerPath } from "../../postgres/data_replacement/swap.js";
import { archiveCommandOf } from "../../postgres/server/archiving.js";
import { STATE_FILE_NAME } from "../state_files/state_file.js";

const NOTHING_CHANGED = "Nothing was changed";

/**
 * Checks that a new node may be created in this `data_dir`. A node that already has a state file there is always
 * accepted.
 * @throws Failure
 */
export async function checkDataDirLocation(node: NodeDirectories & Pick<NodeConfig, "id">): Promise<void> {
  const { id, data_dir } = node;
  if (existsSync(join(data_dir, "state", STATE_FILE_NAME))) return;
  const postgres = [data_dir, ...ancestorsOf(data_dir)].find((directory) => existsSync(join(directory, "PG_VERSION")));
  if (postgres !== undefined)
    throw new Failure(
      "data_dir_in_pgdata",
      `data_dir: ${data_dir} of ${id} ${postgres === data_dir ? "is" : `is inside ${postgres}, which is`} a ` +
        `PostgreSQL data directory. ${NOTHING_CHANGED}`,
      {
        hint:
          "Quorate creates its own subdirectories in data_dir, so set it to " +
          `${owningNodeDir(postgres) ?? "an empty directory, such as /var/lib/quorate/CLUSTER/NODE"}. To adopt ` +
          "the existing server, specify its directory in postgres.data_dir instead",
      },
    );
  const fstab = await readFile("/etc/fstab", "utf8").catch(() => "");
  const mountinfo = await readFile("/proc/self/mountinfo", "utf8").catch(() => null);
  for (const directory of new Set([data_dir, postgresDirOf(node)])) {
    const unmounted = findMissingMount(realPath(directory), fstab, mountinfo);
    if (unmounted === null) continue;
    throw new Failure(
      "start_refused",
      `data_dir: ${directory} of ${id} is on ${unmounted}, which is listed in /etc/fstab but not mounted and may ` +
        `contain the data of ${id}. ${NOTHING_CHANGED}`,
      { hint: `run "mount ${unmounted}", and find out why it was not mounted` },
    );
  }
}

/**
 * The configuration refuses an archive_command together with `restore_from`, but that section may have been removed.
 * @throws Failure
 */
export async function checkArchiveOfCopy({ id, postgres }: NodeConfig, dataDir: string): Promise<void> {
  const command = archiveCommandOf(postgres.settings);
  if (command === null || !(await isOriginalCommand(dataDir, command))) return;
  throw new Failure(
    "archive_of_original",
    `archive_command of ${id} would write to the archive of the cluster that this one is a copy of. ` +
      `${NOTHING_CHANGED}`,
    { hint: "remove archive_command, or name another archive in it" },
  );
}

/** Returns the ancestor directories, nearest first. */
function ancestorsOf(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [] : [parent, ...ancestorsOf(parent)];
}

/** If `postgres` is the `pgdata` of a Quorate node, returns that node's data_dir; otherwise null. */
function owningNodeDir(postgres: string): string | null {
  const directory = dirname(postgres);
  return basename(postgres) === "pgdata" && existsSync(join(directory, "state", STATE_FILE_NAME)) ? directory : null;
}

/** Resolves symbolic links in the existing part of the path. */
function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    const parent = dirname(path);
    return parent === path ? path : join(realPath(parent), basename(path));
  }
}

/**
 * Returns the nearest fstab(5) mount point above `path` if nothing is mounted there, otherwise null. The empty
 * directory under a missing mount would be mistaken for the disk of a new node.
 */
export function findMissingMount(path: string, fstab: string, mountinfo: string | null): string | null {
  if (mountinfo === null) return null;
  const mounted = new Set(mountinfo.split("\n").map((line) => unescapePath(line.split(" ")[4] ?? "")));
  const mountPoints = fstab
    .split("\n")
    .filter((line) => !/^\s*(#|$)/.test(line))
    .map((line) => unescapePath(line.trim().split(/\s+/)[1] ?? "").replace(/(?<=.)\/+$/, ""))
    .filter((point) => point.startsWith("/") && point !== "/" && (path === point || path.startsWith(`${point}/`)));
  const nearest = mountPoints.sort((a, b) => b.length - a.length)[0];
  return nearest === undefined || mounted.has(nearest) ? null : nearest;
}

/** Both files escape a space as \040. */
function unescapePath(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}

export interface DataDirContext {
  readonly durable: Durable;
  readonly dataDir: string;
  readonly user: Pick<OsUser, "name" | "uid">;
}

/**
 * Whether the data directory contains a PostgreSQL instance that the state file does not attribute to this node. It may
 * be the only copy of the data, so until an operator adopts it, the sidecar only inspects it and never stops, starts or
 * replaces it.
 * @throws Failure if the instance cannot be adopted either
 */
export async function containsUnknownData({ durable, dataDir, user }: DataDirContext): Promise<boolean> {
  const owner = await ownerOf(dataDir);
  if (owner !== null && owner !== user.uid)
    throw new Failure(
      "wrong_data_owner",
      `data directory ${dataDir} is owned by user ID ${owner}, but the sidecar runs as ${user.name}, and ` +
        `PostgreSQL must run as the owner. ${NOTHING_CHANGED}`,
      {
        hint:
          "start the sidecar as the owner (User= in the unit, or QUORATE_OS_USER), or change the owner with " +
          "chown -R",
      },
    );
  const present = (await hasDataOrIsEmpty(dataDir)) || existsSync(swapMarkerPath(dataDir));
  if (!present) return false;
  const { hadData, bootstrapping, joining, systemIdentifier } = durable;
  if (!hadData && bootstrapping === 0n && joining === 0n) {
    const problem = await readControlData(dataDir).then(
      () => (existsSync(swapMarkerPath(dataDir)) ? "a clone was about to replace it" : null),
      (error: Error) => error.message,
    );
    if (problem === null) return true;
    throw new Failure(
      "unknown_data",
      `${dataDir} contains a PostgreSQL instance that is unknown to this node (its state file is new) and cannot ` +
        `be adopted: ${problem}. ${NOTHING_CHANGED}`,
      {
        hint:
          "restore the matching state directory, or move the data directory aside and keep it: it may be the " +
          "only copy",
      },
    );
  }
  if (!hadData || systemIdentifier === null) return false;
  // Damaged control data does not prove a different system identifier. Leave that case to PostgreSQL or pg_rewind.
  const controlData = await readControlData(dataDir).catch(() => null);
  if (controlData !== null && String(controlData.systemIdentifier) !== systemIdentifier)
    throw new Failure(
      "start_refused",
      `system identifier mismatch: ${dataDir} has ${controlData.systemIdentifier}, but the state file of this ` +
        `node has ${systemIdentifier}. ${NOTHING_CHANGED}`,
      {
        hint:
          "restore the correct data directory, or move this one aside and keep it. After pg_upgrade, see " +
          "docs/operations/major-upgrade.md#after-a-manual-pg_upgrade",
      },
    );
  return false;
}

/** Returns null if the directory does not exist. */
async function ownerOf(path: string): Promise<number | null> {
  try {
    return (await stat(path)).uid;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}
