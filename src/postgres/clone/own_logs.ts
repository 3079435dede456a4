/**
 * A clone and a rewind replace a log directory inside the data directory with the source's. That would destroy the log
 * of the failure that made them necessary, and attribute another server's log to this one.
 */
import { mkdir, readdir, rename, rm, rmdir } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { ifExists } from "../../platform/exists.js";
import { chownToUser } from "../../platform/process/os_user.js";
import { CURRENT_LOGFILES } from "../server/collector_log.js";
import { usesCollector } from "../server/log_settings.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { logLocationOf } from "../validation/log_location.js";
import { readConfigParts } from "../validation/parts.js";

type Options = Pick<SafeStartOptions, "dataDir" | "user" | "userSettings" | "warn">;

/** Paths outside the data directory, and those in which a file may be PostgreSQL's data. */
const NOT_A_LOG_DIRECTORY = /^($|(\.\.|base|global|pg_(?!logs?(\/|$))[^/]*)(\/|$))/;

/**
 * Runs `replace` while this node's log files are in a sibling directory, then puts them in place of the source's. A
 * failure to move them is only reported, since it must not keep a node from rejoining.
 */
export async function keepingOwnLogs(options: Options, replace: () => Promise<void>): Promise<void> {
  const { user, warn } = options;
  const dataDir = resolve(options.dataDir);
  const aside = `${dataDir}.logs`;
  const failed = (error: unknown) => {
    warn?.(`could not preserve the PostgreSQL log files of this node; some may be in ${aside}: ${errorMessage(error)}`);
    return null;
  };
  const moveAside = async () => {
    const logs = await findLogs(options);
    if (logs !== null) await moveFiles(await logs.list(), logs.directory, aside, user);
    return logs;
  };
  const logs = await moveAside().catch(failed);
  try {
    await replace();
  } finally {
    const moveBack = async () => {
      await rm(join(dataDir, CURRENT_LOGFILES), { force: true });
      if (logs === null) return;
      for (const name of await logs.list()) await rm(join(logs.directory, name));
      const own = await listFiles(aside);
      if (own.length === 0) return;
      await moveFiles(own, aside, logs.directory, user);
      await rmdir(aside);
    };
    await moveBack().catch(failed);
  }
}

/** Returns null unless the collector writes into a directory of its own inside the data directory. */
async function findLogs({ dataDir, userSettings }: Options) {
  if (!usesCollector(userSettings)) return null;
  const { directory, filename } = logLocationOf(dataDir, await readConfigParts(dataDir, userSettings));
  if (NOT_A_LOG_DIRECTORY.test(relative(dataDir, directory))) return null;
  const literals = filename.replace(/\.log$/, "").split(/%./);
  const pattern = new RegExp(`^${literals.map(RegExp.escape).join(".*")}(\\.(log|csv|json))?$`);
  return { directory, list: async () => (await listFiles(directory)).filter((name) => pattern.test(name)) };
}

async function listFiles(directory: string): Promise<string[]> {
  const entries = (await ifExists(readdir(directory, { withFileTypes: true }))) ?? [];
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
}

/** Never creates the parent of `to`: a data directory that a failed swap has left missing must stay missing. */
async function moveFiles(names: readonly string[], from: string, to: string, user: Options["user"]): Promise<void> {
  if (names.length === 0) return;
  await mkdir(to, { mode: 0o700 }).then(
    () => chownToUser(user, to),
    (error: unknown) => {
      if (!hasCode(error, "EEXIST")) throw error;
    },
  );
  for (const name of names) await rename(join(from, name), join(to, name));
}
