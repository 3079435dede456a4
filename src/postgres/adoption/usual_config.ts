/**
 * The location of the configuration when PostgreSQL is started without Quorate. Debian keeps it outside the data
 * directory, in `/etc/postgresql/VERSION/NAME`.
 */
import { readdir, realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { partsOf, settingValue } from "../trial/parts.js";

export interface UsualConfig {
  /** The directory that contains `postgresql.conf`. */
  readonly folder: string;
  /** The version and cluster name for Debian's tools, such as `15 main`. Null if they do not manage this server. */
  readonly debian: string | null;
}

const DEBIAN = "/etc/postgresql";

/** Honors the same variable as Debian's tools; see pg_createcluster(1). */
export function debianRoot(): string {
  return process.env.PG_CLUSTER_CONF_ROOT ?? DEBIAN;
}

export async function usualConfig(dataDir: string, root: string = debianRoot()): Promise<UsualConfig> {
  const wanted = await realPath(dataDir);
  for (const version of await namesIn(root))
    for (const name of await namesIn(join(root, version))) {
      const folder = join(root, version, name);
      const said = await dataDirectoryOf(folder);
      if (said !== null && (await realPath(said)) === wanted) return { folder, debian: `${version} ${name}` };
    }
  return { folder: dataDir, debian: null };
}

/** Derives the location from the `config_file` of the last start. */
export function configBeside(configFile: string): UsualConfig {
  const folder = dirname(configFile);
  const isDebian = dirname(dirname(folder)) === debianRoot();
  return { folder, debian: isDebian ? `${basename(dirname(folder))} ${basename(folder)}` : null };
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
async function dataDirectoryOf(folder: string): Promise<string | null> {
  const parts = await partsOf(folder).catch((error: unknown) => {
    if (hasCode(error, "ENOENT", "ENOTDIR", "EACCES")) return [];
    throw error;
  });
  const said = parts.find(({ name }) => name === "data_directory");
  return said === undefined ? null : settingValue(said);
}

async function namesIn(folder: string): Promise<string[]> {
  return readdir(folder).catch((error: unknown) => {
    if (hasCode(error, "ENOENT", "ENOTDIR", "EACCES")) return [];
    throw error;
  });
}
