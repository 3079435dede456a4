/**
 * Generates the postgresql.conf with which the server starts: the data directory's postgresql.conf, followed by the
 * user's parameters that need not be on the command line. A restarted sidecar can apply changes to this file with a
 * reload, whereas command line changes require a server restart. Also returns the arguments of the last and next start.
 */
import { join, resolve } from "node:path";
import { lookUp } from "../../core/lookup.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { exists, readIfExists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { DISABLED_TIMEOUTS } from "../managed_settings.js";
import { generatedText, writeGeneratedFile } from "./generated_file.js";
import { LOG_FILE_DEFAULTS } from "./log_settings.js";
import { readCollectorFailure } from "./postmaster_record.js";
import { commandLine, fileSettings } from "./settings.js";
import { minimumsAfterCrash, primaryMinimums } from "./standby_minimums.js";
import { identFilePath, needsIdentFile, type SafeStartOptions, serverPaths } from "./start_options.js";
import { retentionSettings, WAL_BUDGET_FILE } from "./wal_budget.js";

const CHECKPOINT_PACE_FILE = "checkpoint_pace.conf";

export interface SettingsFileOptions extends Pick<SafeStartOptions, "commitGuard" | "slotWalKeepKb"> {
  readonly dataDir: string;
  readonly stateDir: string;
  readonly user: OsUser;
  readonly userSettings?: Readonly<Record<string, string>>;
  /**
   * The valid lines of the data directory's postgresql.conf. They are copied because a single unknown parameter in any
   * file makes PostgreSQL ignore a reload. If omitted, the file is included as is.
   */
  readonly dataDirConfLines?: readonly string[];
}

export function settingsFilePath(stateDir: string): string {
  return join(resolve(stateDir), "postgres", "postgresql.conf");
}

export function walBudgetPath(stateDir: string): string {
  return join(resolve(stateDir), "postgres", WAL_BUDGET_FILE);
}

/** Next to the generated postgresql.conf. It is empty, except during a paced checkpoint. */
export function checkpointPacePath(stateDir: string): string {
  return join(resolve(stateDir), "postgres", CHECKPOINT_PACE_FILE);
}

/**
 * Writes the file for the running server. A parameter that the next start takes from the file stays in it, because it
 * really is pending a restart.
 */
export async function updateSettingsFile(options: SafeStartOptions): Promise<boolean> {
  const [running, next] = await Promise.all([readStartParameters(options.dataDir), nextStartParameters(options)]);
  return writeSettingsFile(
    options,
    [...running.keys()].filter((name) => next.has(name)),
  );
}

/**
 * Writes the file if its content has changed, and returns whether it did.
 * @param onCommandLine parameters to omit. A reload compares the file with the running value whatever its source, and
 * reports a difference as an error and as `pending_restart`.
 */
export async function writeSettingsFile(
  options: SettingsFileOptions,
  onCommandLine: readonly string[] = [],
): Promise<boolean> {
  const path = settingsFilePath(options.stateDir);
  const dataDirConf = join(resolve(options.dataDir), "postgresql.conf");
  const retention = Object.entries(retentionSettings(options.slotWalKeepKb)).map(
    ([name, value]) => `${name} = ${quoted(value)}`,
  );
  const included = [WAL_BUDGET_FILE, CHECKPOINT_PACE_FILE];
  const content = settingsText(
    options.dataDirConfLines ?? [`include_if_exists = ${quoted(dataDirConf)}`],
    {
      ...options.userSettings,
      ...(options.commitGuard && { shared_preload_libraries: options.commitGuard.libraries }),
    },
    onCommandLine,
    [...retention, ...included.map((file) => `include_if_exists = ${quoted(file)}`)],
  );
  // PostgreSQL logs a missing file in every process, at every reload.
  const pacePath = checkpointPacePath(options.stateDir);
  if (!(await exists(pacePath)))
    await writeFileDurably({ path: pacePath, content: "", user: options.user, sync: "none" });
  const before = await readIfExists(path);
  if (before === content) return false;
  await writeGeneratedFile(path, content, options.user);
  return true;
}

/** https://www.postgresql.org/docs/current/config-setting.html#CONFIG-SETTING-CONFIGURATION-FILE */
export function settingsText(
  dataDirConfLines: readonly string[],
  userSettings: SettingsFileOptions["userSettings"],
  onCommandLine: readonly string[] = [],
  lastLines: readonly string[] = [],
): string {
  const isEffective = (line: string) => !onCommandLine.includes(/^[^\s=']*/.exec(line)?.[0].toLowerCase() ?? "");
  const lines = Object.entries({ ...LOG_FILE_DEFAULTS, ...fileSettings(userSettings) }).map(
    ([name, value]) => `${name} = ${quoted(value)}`,
  );
  return generatedText([...dataDirConfLines, ...lines].filter(isEffective).concat(lastLines));
}

function quoted(value: string): string {
  return `'${value.replaceAll("\\", "\\\\").replaceAll("'", "''")}'`;
}

/** Parses the parameters in postmaster.opts, where each argument is double-quoted. */
export function parsePostmasterOpts(opts: string): Map<string, string> {
  const from = opts.indexOf(' "');
  const args =
    from < 0
      ? []
      : opts
          .slice(from + 2)
          .replace(/"\s*$/, "")
          .split('" "');
  return parametersOf(args);
}

/** The parameters among a server's arguments. */
export function parametersOf(args: readonly string[]): Map<string, string> {
  const assignments = args.filter((_, index) => args[index - 1] === "-c");
  return new Map(
    assignments.map((arg) => {
      const [name, value] = [arg.slice(0, arg.indexOf("=")), arg.slice(arg.indexOf("=") + 1)];
      const timeout = lookUp(DISABLED_TIMEOUTS, name);
      return [name, value === timeout?.argument ? timeout.off : value];
    }),
  );
}

/** Returns the command line parameters of the last start, or an empty map if postmaster.opts is missing. */
export async function readStartParameters(dataDir: string): Promise<Map<string, string>> {
  const opts = (await readIfExists(join(dataDir, "postmaster.opts"))) ?? "";
  return parsePostmasterOpts(opts);
}

/**
 * Returns the arguments for the next start, without `-D`. Reads a standby's minimum values from pg_control.
 * @param isStopped if false, a clean shutdown is assumed to come first.
 */
export async function startArguments(
  options: SafeStartOptions,
  configFile?: string,
  isStopped = false,
): Promise<string[]> {
  const { stateDir, binaries } = options;
  const dataDir = resolve(options.dataDir);
  const control = await readControlData(dataDir);
  const floors =
    options.asPrimary === true
      ? primaryMinimums(control, options.userSettings)
      : isStopped && control.state === "in archive recovery"
        ? minimumsAfterCrash(control, await readStartParameters(dataDir))
        : control.primarySettings;
  return commandLine({
    ...options,
    ...serverPaths(stateDir),
    identFile: needsIdentFile(options) ? identFilePath(stateDir) : undefined,
    configFile: configFile ?? settingsFilePath(stateDir),
    major: binaries.major,
    // A delayed server never runs a walreceiver.
    delayMs: options.receive === undefined ? (options.applyDelayMs?.() ?? 0) : 0,
    floors,
  });
}

/** Returns the command line parameters of the next start. */
export async function nextStartParameters(options: SafeStartOptions): Promise<Map<string, string>> {
  // The collector might fail again, so it is reported as a problem, and never as pending a restart.
  return parametersOf(await startArguments({ ...options, collectorFailure: await readCollectorFailure(options) }));
}
