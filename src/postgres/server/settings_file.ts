/**
 * The operator's settings that need not stand on the command line. They go to a file of ours that Postgres is started
 * with. It begins with the directory's own `postgresql.conf`, and what follows beats that. So a sidecar that restarts
 * with another value puts it in force by a reload, where Postgres can. On the command line the value would wait for a
 * restart.
 */
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { commandLine, inFile } from "./settings.js";
import { placesOf, type SafeStartOptions } from "./start_options.js";

export interface SettingsFileOptions {
  readonly dataDir: string;
  readonly stateDir: string;
  readonly user: OsUser;
  readonly userSettings?: Readonly<Record<string, string>>;
  /**
   * The lines of the directory's own postgresql.conf that Postgres takes. They are copied: with one wrong name in any
   * file, Postgres would reload nothing at all. Without them, that file is included as it is.
   */
  readonly ownLines?: readonly string[];
}

export function settingsFileOf(stateDir: string): string {
  return join(resolve(stateDir), "postgres", "postgresql.conf");
}

/** Writes the file if its content changes. Returns whether it did. */
export async function writeSettingsFile(options: SettingsFileOptions): Promise<boolean> {
  const path = settingsFileOf(options.stateDir);
  const own = join(resolve(options.dataDir), "postgresql.conf");
  const content = settingsText(options.ownLines ?? [`include_if_exists = ${quoted(own)}`], options.userSettings);
  const before = await readFile(path, "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  });
  if (before === content) return false;
  // No sync: every safe start writes the file before Postgres reads it.
  await writeFileDurably({ path, content, user: options.user, sync: "none" });
  return true;
}

/** https://www.postgresql.org/docs/current/config-setting.html#CONFIG-SETTING-CONFIGURATION-FILE */
export function settingsText(ownLines: readonly string[], userSettings: SettingsFileOptions["userSettings"]): string {
  const lines = Object.entries(inFile(userSettings)).map(([name, value]) => `${name} = ${quoted(value)}`);
  return [
    "# Written by Quorate: the directory's own postgresql.conf, then postgres.settings of the configuration.",
    ...ownLines,
    ...lines,
    "",
  ].join("\n");
}

function quoted(value: string): string {
  return `'${value.replaceAll("\\", "\\\\").replaceAll("'", "''")}'`;
}

/** The settings of a command line as postmaster.opts has it, with each argument in double quotes. */
export function commandLineIn(opts: string): Map<string, string> {
  const from = opts.indexOf(' "');
  const args =
    from < 0
      ? []
      : opts
          .slice(from + 2)
          .replace(/"\s*$/, "")
          .split('" "');
  const said = args.filter((_, index) => args[index - 1] === "-c");
  return new Map(said.map((arg) => [arg.slice(0, arg.indexOf("=")), arg.slice(arg.indexOf("=") + 1)]));
}

/** The settings on the command line of this directory's last start. Empty if there is no postmaster.opts. */
export async function startedWith(dataDir: string): Promise<Map<string, string>> {
  const opts = await readFile(join(dataDir, "postmaster.opts"), "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return "";
    throw error;
  });
  return commandLineIn(opts);
}

/** The arguments of the next start of Postgres, without `-D`. Reads from the control data what a standby needs. */
export async function startArguments(options: SafeStartOptions, configFile?: string): Promise<string[]> {
  const { stateDir, binaries } = options;
  return commandLine({
    ...options,
    ...placesOf(stateDir),
    configFile: configFile ?? settingsFileOf(stateDir),
    major: binaries.major,
    floors: (await readControlData(resolve(options.dataDir))).primarySettings,
  });
}
