/**
 * Writes the configuration files with which a stopped server can start without Quorate. Every changed file is backed
 * up.
 */
import { existsSync } from "node:fs";
import { access, constants, copyFile, type FileHandle, open, realpath, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { OWN_USER, syncDirectory, syncFile, writeFileDurably } from "../../../../platform/durable_files.js";
import { errorMessage, hasCode } from "../../../../platform/errors.js";
import { readIfExists } from "../../../../platform/exists.js";
import type { OsUser } from "../../../../platform/process/os_user.js";
import { decodeVerbatim, encodeVerbatim } from "../../../../platform/user_text.js";
import type { Binaries } from "../../../../postgres/binaries/binaries.js";
import {
  MANAGED_AUTO_CONF_PARAMETERS,
  readAutoConf,
  writeAutoConf,
} from "../../../../postgres/data_directory/auto_conf.js";
import { readConfigFile } from "../../../../postgres/validation/parts.js";
import { type ConfigLocation, findConfigLocation } from "../../config_location.js";
import { findRegistrationProblems, register } from "../../debian_registration.js";
import { readSetting } from "../../service/read_setting.js";
import type { StandaloneLocalAccess } from "./local_access.js";
import { hbaText, linesInEffect, neutralizeStaleSettings, withSettings } from "./standalone_config.js";

export interface StandaloneFilesOptions {
  readonly dataDir: string;
  readonly binaries: Binaries;
  readonly user: OsUser;
  /** The parameters to write to `postgresql.conf`. */
  readonly settings: Readonly<Record<string, string>>;
  /** The `pg_hba.conf` lines for clients and standbys. */
  readonly hba: readonly string[];
  readonly localAccess: StandaloneLocalAccess;
  /** The `primary_conninfo` for a standby. Null for a primary, or if the administrator will set it. */
  readonly conninfo: string | null;
  /** Files in Debian's layout that only root can write, opened before this process dropped its privileges. */
  readonly rootOwnedFiles: ReadonlyMap<string, FileHandle>;
}

export interface StandaloneFiles {
  readonly config: ConfigLocation;
  /** The backups of the previous files. */
  readonly kept: readonly string[];
  /** Parameters in the old files that Quorate ignored and that now take effect again. */
  readonly revived: readonly string[];
  /** PostgreSQL's error for the new files, or null if it accepts them. */
  readonly refused: string | null;
  /** What the operator must do about Debian's cluster. */
  readonly debianSteps: readonly string[];
}

const NEW_FILE_MODE = 0o600;

export async function writeStandaloneFiles(options: StandaloneFilesOptions): Promise<StandaloneFiles> {
  const { dataDir, binaries, user, hba, localAccess, conninfo } = options;
  const config = await findConfigLocation(dataDir);
  const configSource = { binaries, user, ...config };
  const configFile = join(config.dir, config.file);
  const kept: string[] = [];
  const write = async (path: string, edit: (text: string) => string) => {
    const file = options.rootOwnedFiles.get(path) ?? (await openIfNotReplaceable(path));
    const copy = await (file === null
      ? replaceFile(path, edit)
      : editInPlace(file, join(dataDir, basename(path)), edit));
    if (copy !== null) kept.push(copy);
  };
  const names = [...new Set((await readConfigFile(configFile)).map(({ name }) => name))];
  const settings = { ...neutralizeStaleSettings(names), ...options.settings, ...localAccess.settings };
  const { ident, localLines } = localAccess;
  if (ident !== null) {
    // The file that `ident_file` named may be read-only, or shared with another server.
    const identFile = join(config.dir, "pg_ident.conf");
    if (names.includes("ident_file") || Object.hasOwn(settings, "ident_file")) settings.ident_file = identFile;
    await write(identFile, () => linesInEffect(ident));
  }
  // The old configuration may set hba_file. If it is invalid, the final check reports that.
  const hbaFile = await readSetting(configSource, "hba_file").catch(() => join(config.dir, "pg_hba.conf"));
  await write(configFile, (text) => withSettings(text, settings));
  await write(hbaFile, (text) => hbaText(text, hba, localLines));
  const startConf = join(config.dir, "start.conf");
  // If this file does not exist, Debian starts the server anyway.
  if (config.debian !== null && existsSync(startConf))
    await write(startConf, (text) => text.replace(/^\s*disabled\b.*$/m, "auto"));
  const autoConf = join(dataDir, "postgresql.auto.conf");
  kept.push(...(await backUpFile(autoConf)));
  // This file overrides the others, and restore tools also write to it.
  const restored = neutralizeStaleSettings(Object.keys(await readAutoConf(dataDir)));
  const removals = Object.fromEntries(
    [...MANAGED_AUTO_CONF_PARAMETERS, ...Object.keys({ ...settings, ...restored })].map((name) => [name, null]),
  );
  await writeAutoConf(dataDir, { ...removals, ...(conninfo === null ? {} : { primary_conninfo: conninfo }) }, user);
  const inData = config.debian === null;
  return {
    config,
    kept,
    revived: inData
      ? []
      : names.filter((name) => !Object.hasOwn(settings, name) && !DEBIAN_LAYOUT_PARAMETERS.has(name)),
    refused: await readSetting(configSource, "data_directory").then(() => null, errorMessage),
    // Last, so that Debian's tools cannot start the server with incomplete files.
    debianSteps: await returnToDebian(dataDir, config),
  };
}

async function returnToDebian(dataDir: string, config: ConfigLocation): Promise<string[]> {
  if (config.debian === null)
    return (await findRegistrationProblems(dataDir)).map(({ text, next }) => `${text}: ${next}`);
  const command = await register(config);
  return command === null ? [] : [`register the cluster with Debian's tools again: ${command}`];
}

/** Parameters written by Debian's tools that have no Quorate equivalent. */
const DEBIAN_LAYOUT_PARAMETERS: ReadonlySet<string> = new Set([
  ...["data_directory", "hba_file", "ident_file", "external_pid_file", "unix_socket_directories", "cluster_name"],
  ...[
    "log_line_prefix",
    "log_destination",
    "logging_collector",
    "lc_messages",
    "dynamic_shared_memory_type",
    "include_dir",
  ],
]);

/** Preserves the file mode. Returns the path of the backup, or null if the file is new or unchanged. */
async function replaceFile(requestedPath: string, edit: (text: string) => string): Promise<string | null> {
  const path = await realpath(requestedPath).catch(() => requestedPath);
  const before = await readIfExists(path);
  const after = edit(before ?? "");
  if (after === before) return null;
  const { mode } = before === null ? { mode: NEW_FILE_MODE } : await stat(path);
  const copies = await backUpFile(path);
  await writeFileDurably({ path, content: after, user: OWN_USER, mode: mode & 0o777 });
  return copies[0] ?? null;
}

/**
 * Opens the file for editing in place if this user cannot write to its directory. Returns null if the file can be
 * replaced.
 */
async function openIfNotReplaceable(path: string): Promise<FileHandle | null> {
  return access(dirname(path), constants.W_OK).then(
    () => null,
    () => open(path, "r+"),
  );
}

/** Edits the file in place. The backup is written to the data directory, as `backupBase` with a timestamp suffix. */
async function editInPlace(
  file: FileHandle,
  backupBase: string,
  edit: (text: string) => string,
): Promise<string | null> {
  try {
    const before = decodeVerbatim(await file.readFile());
    const after = edit(before);
    if (after === before) return null;
    const copy = backupPath(backupBase);
    await writeFile(copy, encodeVerbatim(before), { mode: NEW_FILE_MODE, flag: "wx", flush: true });
    await syncDirectory(dirname(copy));
    const { bytesWritten } = await file.write(encodeVerbatim(after), 0, undefined, 0);
    await file.truncate(bytesWritten);
    await file.sync();
    return copy;
  } finally {
    await file.close();
  }
}

function backupPath(path: string): string {
  return `${path}.kept-${Date.now()}`;
}

async function backUpFile(path: string): Promise<readonly string[]> {
  const copy = backupPath(path);
  try {
    await copyFile(path, copy, constants.COPYFILE_EXCL);
    await syncFile(copy);
    return [copy];
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  }
}
