/**
 * The location of the configuration when PostgreSQL is started without Quorate. Debian keeps it outside the data
 * directory, in `/etc/postgresql/VERSION/NAME`.
 */
import { readdir, realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { readConfigParts, settingValue } from "../../postgres/validation/parts.js";

export interface ConfigLocation {
  /** The directory that contains `postgresql.conf`. */
  readonly dir: string;
  /** The version and cluster name for Debian's tools, such as `15 main`. Null if they do not manage this server. */
  readonly debian: string | null;
}

const DEBIAN = "/etc/postgresql";

/** Honors the same variable as Debian's tools; see pg_createcluster(1). */
export function debianRoot(): string {
  return process.env.PG_CLUSTER_CONF_ROOT ?? DEBIAN;
}

export async function findConfigLocation(dataDir: string, root: string = debianRoot()): Promise<ConfigLocation> {
  const realDataDir = await realPath(dataDir);
  for (const version of await listDirectory(root))
    for (const name of await listDirectory(join(root, version))) {
      const dir = join(root, version, name);
      const setting = await dataDirectoryOf(dir);
      if (setting !== null && (await realPath(setting)) === realDataDir) return { dir, debian: `${version} ${name}` };
    }
  return { dir: dataDir, debian: null };
}

/** Derives the location from the `config_file` of the last start. */
export function configLocationOf(configFile: string): ConfigLocation {
  const dir = dirname(configFile);
  const isDebian = dirname(dirname(dir)) === debianRoot();
  return { dir, debian: isDebian ? `${basename(dirname(dir))} ${basename(dir)}` : null };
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
async function dataDirectoryOf(dir: string): Promise<string | null> {
  const parts = await readConfigParts(dir).catch((error: unknown) => {
    if (hasCode(error, "ENOENT", "ENOTDIR", "EACCES")) return [];
    throw error;
  });
  const setting = parts.find(({ name }) => name === "data_directory");
  return setting === undefined ? null : settingValue(setting);
}

async function listDirectory(dir: string): Promise<string[]> {
  return readdir(dir).catch((error: unknown) => {
    if (hasCode(error, "ENOENT", "ENOTDIR", "EACCES")) return [];
    throw error;
  });
}
