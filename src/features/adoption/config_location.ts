/**
 * The location of the configuration when PostgreSQL is started without Quorate. Debian keeps it outside the data
 * directory, in `/etc/postgresql/VERSION/NAME`.
 */
import { realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { listDirectory } from "../../platform/exists.js";
import { readDataMajorVersionSync } from "../../postgres/binaries/selection.js";
import { readConfigFile, settingValue } from "../../postgres/validation/parts.js";

const UNREADABLE = ["ENOTDIR", "EACCES"];

export const CONFIG_FILE = "postgresql.conf";
/** Debian's tools ignore a cluster whose file has this name. */
export const UNREGISTERED_FILE = "postgresql.conf.before-quorate";

export interface ConfigLocation {
  /** The directory that contains `postgresql.conf`. */
  readonly dir: string;
  readonly file: typeof CONFIG_FILE | typeof UNREGISTERED_FILE;
  /** The version and cluster name for Debian's tools, such as `15 main`. Null if they do not manage this server. */
  readonly debian: string | null;
}

export interface DebianCluster extends ConfigLocation {
  readonly version: string;
  /** The file sets `data_directory`. */
  readonly isExplicit: boolean;
}

const DEBIAN = "/etc/postgresql";
const DEBIAN_DATA = "/var/lib/postgresql";

/** Honors the same variable as Debian's tools; see pg_createcluster(1). */
export function debianRoot(): string {
  return process.env.PG_CLUSTER_CONF_ROOT ?? DEBIAN;
}

/** After a major upgrade, Debian's cluster of the old version no longer applies. */
export async function findConfigLocation(dataDir: string, root: string = debianRoot()): Promise<ConfigLocation> {
  const found = (await findDebianClusters(dataDir, root)).find(
    ({ isExplicit, version }) => isExplicit && String(readDataMajorVersionSync(dataDir) ?? version) === version,
  );
  return found ?? { dir: dataDir, file: CONFIG_FILE, debian: null };
}

/** The registered and unregistered clusters of any version that refer to this data directory. */
export async function findDebianClusters(dataDir: string, root: string = debianRoot()): Promise<DebianCluster[]> {
  const realDataDir = await realPath(dataDir);
  const clusters: DebianCluster[] = [];
  for (const version of await listDirectory(root, UNREADABLE))
    for (const name of await listDirectory(join(root, version), UNREADABLE)) {
      const dir = join(root, version, name);
      for (const file of (await listDirectory(dir, UNREADABLE)).sort()) {
        if (file !== CONFIG_FILE && file !== UNREGISTERED_FILE) continue;
        const setting = await dataDirectoryOf(join(dir, file));
        // Without the parameter, Debian's tools and package scripts fall back to these.
        const targets = setting === null ? [join(dir, "pgdata"), dir, join(DEBIAN_DATA, version, name)] : [setting];
        if ((await Promise.all(targets.map(realPath))).includes(realDataDir))
          clusters.push({ dir, file, debian: `${version} ${name}`, version, isExplicit: setting !== null });
      }
    }
  return clusters;
}

/** Derives the location from the `config_file` of the last start. */
export function configLocationOf(configFile: string): ConfigLocation {
  const dir = dirname(configFile);
  const isDebian = dirname(dirname(dir)) === debianRoot();
  return { dir, file: CONFIG_FILE, debian: isDebian ? `${basename(dirname(dir))} ${basename(dir)}` : null };
}

/** The last assignment takes precedence. */
export function dataDirectoryIn(text: string): string | null {
  const lines = [...text.matchAll(/^\s*data_directory\s*=?\s*'([^'\n]+)'/gm)];
  return lines.at(-1)?.[1] ?? null;
}

async function realPath(path: string): Promise<string> {
  return realpath(path).catch(() => path);
}

/**
 * Follows includes, because Patroni moves Debian's settings to `postgresql.base.conf`. Returns null if the file is
 * missing or unreadable.
 */
async function dataDirectoryOf(path: string): Promise<string | null> {
  const parts = await readConfigFile(path).catch((error: unknown) => {
    if (hasCode(error, "ENOENT", ...UNREADABLE)) return [];
    throw error;
  });
  const setting = parts.findLast(({ name }) => name === "data_directory");
  return setting === undefined ? null : settingValue(setting);
}
