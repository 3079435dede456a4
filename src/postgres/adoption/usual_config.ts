/**
 * Where a Postgres that is started in the usual way reads its configuration. Debian keeps it outside of the data, in
 * `/etc/postgresql/VERSION/NAME`.
 */
import { readdir, realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { partsOf, settingValue } from "../trial/parts.js";

export interface UsualConfig {
  /** Holds `postgresql.conf`. */
  readonly folder: string;
  /** The words by which Debian's tools know this Postgres, such as `15 main`; null: it is none of theirs. */
  readonly debian: string | null;
}

const DEBIAN = "/etc/postgresql";

/** The variable is that of Debian's own tools, pg_createcluster(1). */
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

/** The same for a file that the last start named. */
export function configBeside(configFile: string): UsualConfig {
  const folder = dirname(configFile);
  const isDebian = dirname(dirname(folder)) === debianRoot();
  return { folder, debian: isDebian ? `${basename(dirname(folder))} ${basename(folder)}` : null };
}

/** The last line of a name wins. */
export function dataDirectoryIn(text: string): string | null {
  const lines = [...text.matchAll(/^\s*data_directory\s*=?\s*'([^'\n]+)'/gm)];
  return lines.at(-1)?.[1] ?? null;
}

async function realPath(path: string): Promise<string> {
  return realpath(path).catch(() => path);
}

/**
 * Also out of an included file: Patroni moves Debian's lines to `postgresql.base.conf`. A file that is missing, or that this
 * user may not read, tells of no Postgres.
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
