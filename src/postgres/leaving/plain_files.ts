/** Writes the files by which a stopped Postgres is started without Quorate. Of each file that changes, a copy is kept. */
import { existsSync } from "node:fs";
import {
  access,
  constants,
  copyFile,
  type FileHandle,
  open,
  readFile,
  realpath,
  rename,
  rm,
  stat,
  writeFile,
} from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { syncDirectory, syncFile } from "../../platform/durable_files.js";
import { explain, hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { type UsualConfig, usualConfig } from "../adoption/usual_config.js";
import { OURS, readAutoConf, writeAutoConf } from "../data_directory/auto_conf.js";
import type { Binaries } from "../programs/binaries.js";
import { shownSetting } from "../programs/shown_setting.js";
import { partsOf } from "../trial/parts.js";
import { hbaText, leftOver, withSettings } from "./plain_text.js";

export interface PlainFilesOptions {
  readonly dataDir: string;
  readonly binaries: Binaries;
  readonly user: OsUser;
  /** All that must stand in `postgresql.conf`. */
  readonly settings: Readonly<Record<string, string>>;
  /** The lines of `pg_hba.conf` for clients that come by TCP. */
  readonly hba: readonly string[];
  /** How a standby connects to its primary; null: it is none, or the administrator writes that. */
  readonly conninfo: string | null;
  /** Files of Debian's layout that only root may write, opened while this process was root. */
  readonly ofRoot: ReadonlyMap<string, FileHandle>;
}

export interface PlainFiles {
  readonly config: UsualConfig;
  /** Copies of what stood there before. */
  readonly kept: readonly string[];
  /** Settings of the old files that Quorate did not use, and that hold again. */
  readonly revived: readonly string[];
  /** Why Postgres refuses these files; null: it takes them. */
  readonly refused: string | null;
}

const NEW_FILE_MODE = 0o600;

export async function writePlainFiles(options: PlainFilesOptions): Promise<PlainFiles> {
  const { dataDir, binaries, user, hba, conninfo } = options;
  const config = await usualConfig(dataDir);
  const place = { binaries, user, folder: config.folder };
  const kept: string[] = [];
  const write = async (path: string, edit: (text: string) => string) => {
    const file = options.ofRoot.get(path) ?? (await openIfAlone(path));
    const copy = await (file === null ? replaceFile(path, edit) : rewrite(file, join(dataDir, basename(path)), edit));
    if (copy !== null) kept.push(copy);
  };
  const before = await partsOf(config.folder);
  const names = before.flatMap(({ from, name }) => (from === "own" ? [name] : []));
  const settings = { ...leftOver(names), ...options.settings };
  // The old file may name another one. If it is damaged, Postgres says so below.
  const hbaFile = await shownSetting(place, "hba_file").catch(() => join(config.folder, "pg_hba.conf"));
  await write(join(config.folder, "postgresql.conf"), (text) => withSettings(text, settings));
  await write(hbaFile, (text) => hbaText(text, hba));
  const startConf = join(config.folder, "start.conf");
  // Without this file Debian starts the Postgres as well.
  if (config.debian !== null && existsSync(startConf))
    await write(startConf, (text) => text.replace(/^\s*disabled\b.*$/m, "auto"));
  const autoConf = join(dataDir, "postgresql.auto.conf");
  kept.push(...(await keepCopy(autoConf)));
  // This file beats the others. Tools that restore from an archive write into it, too.
  const restored = leftOver(Object.keys(await readAutoConf(dataDir)));
  const gone = Object.fromEntries([...OURS, ...Object.keys({ ...settings, ...restored })].map((name) => [name, null]));
  await writeAutoConf(dataDir, { ...gone, ...(conninfo === null ? {} : { primary_conninfo: conninfo }) }, user);
  const inData = config.debian === null;
  return {
    config,
    kept,
    revived: inData ? [] : names.filter((name) => !Object.hasOwn(settings, name) && !OF_THE_LAYOUT.has(name)),
    refused: await shownSetting(place, "data_directory").then(() => null, explain),
  };
}

/** Debian's tools write these, and nothing of Quorate stands for them. */
const OF_THE_LAYOUT: ReadonlySet<string> = new Set([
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

/** Keeps the mode. Returns the copy of the old text; null: there was none, or it stays as it is. */
async function replaceFile(named: string, edit: (text: string) => string): Promise<string | null> {
  const path = await realpath(named).catch(() => named);
  const before = await readFile(path, "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  });
  const after = edit(before ?? "");
  if (after === before) return null;
  const { mode } = before === null ? { mode: NEW_FILE_MODE } : await stat(path);
  const copies = await keepCopy(path);
  const draft = `${path}.tmp`;
  await rm(draft, { force: true });
  const handle = await open(draft, "wx", mode & 0o777);
  try {
    await handle.writeFile(after);
    await handle.sync();
  } finally {
    await handle.close();
  }
  await rename(draft, path);
  await syncDirectory(dirname(path));
  return copies[0] ?? null;
}

/** The file, if this user may make no other one beside it; null: it can be replaced. */
async function openIfAlone(path: string): Promise<FileHandle | null> {
  return access(dirname(path), constants.W_OK).then(
    () => null,
    () => open(path, "r+"),
  );
}

/** In place. The copy of the old text goes to the data, under the name `copied` and a time. */
async function rewrite(file: FileHandle, copied: string, edit: (text: string) => string): Promise<string | null> {
  try {
    const before = await file.readFile("utf8");
    const after = edit(before);
    if (after === before) return null;
    const copy = keptName(copied);
    await writeFile(copy, before, { mode: NEW_FILE_MODE, flag: "wx", flush: true });
    await syncDirectory(dirname(copy));
    const { bytesWritten } = await file.write(after, 0);
    await file.truncate(bytesWritten);
    await file.sync();
    return copy;
  } finally {
    await file.close();
  }
}

function keptName(path: string): string {
  return `${path}.kept-${Date.now()}`;
}

async function keepCopy(path: string): Promise<readonly string[]> {
  const copy = keptName(path);
  try {
    await copyFile(path, copy, constants.COPYFILE_EXCL);
    await syncFile(copy);
    return [copy];
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  }
}
