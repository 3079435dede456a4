/**
 * Debian's tools treat a data directory as theirs while a `postgresql.conf` in `/etc/postgresql` refers to it, and
 * delete it with their cluster: design/bootstrap.md#debians-registration
 */
import { realpath, rename } from "node:fs/promises";
import { join } from "node:path";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { privileged } from "../../platform/deployment.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { exists, ifExists } from "../../platform/exists.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { readConfigParts } from "../../postgres/validation/parts.js";
import {
  CONFIG_FILE,
  type ConfigLocation,
  type DebianCluster,
  findDebianClusters,
  UNREGISTERED_FILE,
} from "./config_location.js";

async function findRegistrations(dataDir: string): Promise<DebianCluster[]> {
  return (await findDebianClusters(dataDir)).filter(({ file }) => file === CONFIG_FILE);
}

/** Whether the data directory's own configuration includes the file, or is a link to it. */
async function isInUse(dataDir: string, { dir }: DebianCluster): Promise<boolean> {
  const paths: string[] = [];
  await readConfigParts(dataDir, {}, (path) => paths.push(path));
  const resolved = await Promise.all(paths.map((path) => ifExists(realpath(path))));
  return paths.includes(join(dir, CONFIG_FILE)) || resolved.includes(join(await realpath(dir), CONFIG_FILE));
}

export async function findRegistrationProblems(dataDir: string): Promise<Problem[]> {
  const describe = async (cluster: DebianCluster) => ({
    code: "debian_cluster_registered" as const,
    text:
      `${dataDir} is still registered as Debian's cluster in ${cluster.dir}, so pg_dropcluster or a purge of the ` +
      `package postgresql-${cluster.version} would delete the data`,
    next: await unregisterHint(dataDir, cluster),
  });
  return Promise.all((await findRegistrations(dataDir)).map(describe));
}

async function unregisterHint(dataDir: string, cluster: DebianCluster): Promise<string> {
  const { dir } = cluster;
  // The directory is a link to the data directory. If it is the data directory itself, the command fails.
  if ((await realpath(dir)) === (await ifExists(realpath(dataDir))))
    return `on this node, run \`${privileged(`unlink ${shellQuote(dir)}`)}\``;
  const first = (await isInUse(dataDir, cluster))
    ? `make ${join(dataDir, CONFIG_FILE)} a file with its own copy of the settings. Then, `
    : "";
  return `${first}on this node, run \`${renameCommand(dir, CONFIG_FILE, UNREGISTERED_FILE)}\``;
}

/** Leaves a registration to the operator if only root can end it, or if that takes more than a rename. */
export async function unregister(dataDir: string): Promise<void> {
  for (const cluster of await findRegistrations(dataDir))
    if (cluster.isExplicit && !(await isInUse(dataDir, cluster)))
      await renameIfPossible(cluster.dir, CONFIG_FILE, UNREGISTERED_FILE);
}

/** Returns null on success, and otherwise the command for the operator. */
export async function register({ dir, file }: ConfigLocation): Promise<string | null> {
  if (file === CONFIG_FILE || (await renameIfPossible(dir, file, CONFIG_FILE))) return null;
  return renameCommand(dir, file, CONFIG_FILE);
}

async function renameIfPossible(dir: string, from: string, to: string): Promise<boolean> {
  if (await exists(join(dir, to))) return false;
  try {
    await rename(join(dir, from), join(dir, to));
  } catch (error) {
    if (hasCode(error, "EACCES", "EPERM", "EROFS", "EBUSY")) return false;
    throw error;
  }
  await syncDirectory(dir);
  return true;
}

function renameCommand(dir: string, from: string, to: string): string {
  return privileged(`mv -T --backup=numbered ${shellQuote(join(dir, from))} ${shellQuote(join(dir, to))}`);
}
