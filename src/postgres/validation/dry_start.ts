/**
 * Validates a configuration by starting PostgreSQL as far as possible without data:
 * design/server.md#parameter-validation
 *
 * For a runtime-computed parameter, `postgres -C` reads all settings, loads the libraries and opens the TLS files
 * before it exits. It refuses a data directory with a running server, so it gets a temporary one.
 */

import { randomBytes } from "node:crypto";
import { access, chmod, copyFile, mkdir, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Failure } from "../../core/failure.js";
import { errorMessage } from "../../platform/errors.js";
import { postgresEnvironment } from "../../platform/process/child_environment.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { chownToUser } from "../../platform/process/os_user.js";
import { runProgram } from "../../platform/process/run_program.js";
import { mentionsBusError } from "../server/huge_pages.js";
import { usesCollector } from "../server/log_settings.js";
import { settingsText, startArguments } from "../server/settings_file.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { checkLibraries } from "./libraries.js";
import { CHECK_DIRECTORY, logLocationOf } from "./log_location.js";
import type { Part } from "./parts.js";

/** A run normally takes 0.1 s. A timeout, such as from a blocked library, does not count as a rejection. */
const TIMEOUT_MS = 20_000;
/**
 * PostgreSQL's own files, which are not linked into the temporary directory. Others are, since a setting may refer to
 * them by a relative path.
 */
const POSTGRES_FILES =
  /^(base|global|log|pg_.*|postgresql\..*|postmaster\..*|PG_VERSION|.*\.signal|(backup|tablespace)_.*|current_logfiles)$/;
const TEMP_DIR_PATTERN = /^trial-[0-9a-f]{12}$/;

/**
 * Returns null if PostgreSQL would start with these parts, otherwise its error. @param dir owned by PostgreSQL's OS
 * user.
 */
export async function dryStart(options: SafeStartOptions, parts: readonly Part[], dir: string): Promise<string | null> {
  const directory = join(dir, `trial-${randomBytes(6).toString("hex")}`);
  const { user, binaries } = options;
  try {
    const configFile = join(directory, "postgresql.conf");
    const argumentsAs = (asPrimary: boolean) =>
      startArguments({ ...options, asPrimary, userSettings: settingsOf(parts) }, configFile);
    const [args, lowered] = await Promise.all([argumentsAs(false), argumentsAs(true)]);
    await prepare(options, parts, directory);
    const binary = join(binaries.binDir, "postgres");
    // The last argument for a parameter wins. Nothing may reach the user's syslog.
    const run = (first: readonly string[], rest = args) =>
      runAs(
        user,
        binary,
        [...first, "-D", directory, ...rest, "-c", "log_line_prefix=", "-c", "log_destination=stderr"],
        directory,
      );
    // A standby's minimums would hide a value that is too low for PostgreSQL.
    const refused =
      (await run(["-C", "shared_memory_size"])) ??
      (lowered.join() === args.join() ? null : await run(["-C", "shared_memory_size"], lowered)) ??
      (await checkLibraries(parts, (more) => run(["--single"], [...args, ...more])));
    if (refused !== null) return formatErrors(refused, directory, parts);
    const unusable = await checkLogLocation(options, parts, directory);
    if (unusable !== null) return unusable;
    // Tests shared memory allocation as initdb does. The run then fails for lack of a database, which is ignored.
    const memoryError = findMemoryError((await run(["--check"])) ?? "", parts);
    return memoryError === undefined || (await isMemoryHeldByRunningServer(options))
      ? null
      : formatErrors(memoryError, directory, parts);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** A bus error counts only if a part asks for huge pages. Otherwise every trial without `huge_pages = off` would fail. */
function findMemoryError(output: string, parts: readonly Part[]): string | undefined {
  if (mentionsBusError(output) && parts.some(({ name }) => name === "huge_pages"))
    return 'could not use the shared memory (SIGBUS); if huge pages are forbidden here, "huge_pages" must be off';
  return /could not .*(shared memory|semaphore).*(\n.*)?/.exec(output)?.[0];
}

/** Creates nothing. It applies even if `parts` lacks `logging_collector`, so that the search blames the right one. */
async function checkLogLocation(
  options: SafeStartOptions,
  parts: readonly Part[],
  cwd: string,
): Promise<string | null> {
  const isSet = parts.some(({ name }) => name === "log_directory" || name === "log_filename");
  if (!isSet || !usesCollector(options.userSettings)) return null;
  const { directory, filename } = logLocationOf(options.dataDir, parts);
  if (filename === "" || filename.includes("/"))
    return `invalid value for parameter "log_filename": "${filename}" is not a file name`;
  const reason = await runAs(options.user, "/bin/sh", ["-c", CHECK_DIRECTORY, "sh", directory], cwd);
  return reason && `parameter "log_directory": for user ${options.user.name}, ${directory} ${reason.trim()}`;
}

/** Removes temporary directories left by a killed sidecar. */
export async function removeValidationDirs(dir: string): Promise<void> {
  const names = await readdir(dir).catch(() => []);
  await Promise.all(
    names
      .filter((name) => TEMP_DIR_PATTERN.test(name))
      .map((name) => rm(join(dir, name), { recursive: true, force: true })),
  );
}

export function settingsOf(parts: readonly Part[]): Record<string, string> {
  return Object.fromEntries(parts.flatMap(({ from, name, text }) => (from === "settings" ? [[name, text]] : [])));
}

export function dataDirConfLinesOf(parts: readonly Part[]): readonly string[] {
  return parts.flatMap(({ from, text }) => (from === "own" ? [text] : []));
}

async function prepare({ dataDir, user }: SafeStartOptions, parts: readonly Part[], directory: string): Promise<void> {
  const data = resolve(dataDir);
  const global = join(directory, "global");
  await mkdir(global, { recursive: true, mode: 0o700 });
  await chmod(directory, 0o700);
  const write = async (name: string, lines: string) => {
    await writeFile(join(directory, name), lines, { mode: 0o600 });
    await chownToUser(user, join(directory, name));
  };
  await copyFile(join(data, "PG_VERSION"), join(directory, "PG_VERSION"));
  await copyFile(join(data, "global", "pg_control"), join(global, "pg_control"));
  for (const path of [join(directory, "PG_VERSION"), join(global, "pg_control"), global, directory])
    await chownToUser(user, path);
  await write("postgresql.conf", settingsText(dataDirConfLinesOf(parts), settingsOf(parts)));
  const altered = parts.flatMap(({ from, text }) => (from === "altered" ? [text] : []));
  await write("postgresql.auto.conf", `${altered.join("\n")}\n`);
  const others = (await readdir(data)).filter((name) => !POSTGRES_FILES.test(name));
  await Promise.all(others.map((name) => symlink(join(data, name), join(directory, name))));
}

/** Returns null on success, otherwise the standard error output. */
async function runAs(user: OsUser, binary: string, args: readonly string[], cwd: string): Promise<string | null> {
  const { code, signal, timedOut, stderr } = await runProgram(binary, args, {
    user,
    cwd,
    env: postgresEnvironment(process.env),
    timeoutMs: TIMEOUT_MS,
    killSignal: "SIGKILL",
  }).catch((cause: unknown) => {
    throw new Failure("VALIDATION_INCONCLUSIVE", `could not run ${binary}: ${errorMessage(cause)}`, { cause });
  });
  if (code === 0) return null;
  if (timedOut) throw new Failure("VALIDATION_INCONCLUSIVE", `${binary} -C did not exit within ${TIMEOUT_MS} ms`);
  return signal === null ? stderr : `${stderr}\nFATAL:  the process crashed (${signal})`;
}

/** Extracts the errors, and maps locations back to the user's files. */
function formatErrors(output: string, directory: string, parts: readonly Part[]): string {
  const lines = output.split("\n").map((line) => line.trim());
  const errorLines = lines.filter(
    (line) => line !== "" && !/skipping missing configuration file|configuration file ".*" contains errors/.test(line),
  );
  const text = (errorLines.length === 0 ? ["the process exited without an error message"] : errorLines)
    .map((line) => line.replace(/^(LOG|FATAL|ERROR|PANIC|DETAIL|HINT|WARNING):\s+/, ""))
    .join("; ");
  const own = parts.filter(({ from }) => from === "own");
  return text.replaceAll(new RegExp(` in file "${directory}/postgresql[^"]*" line (\\d+)`, "g"), (_, line: string) => {
    // The generated file starts with one comment line.
    const at = own[Number(line) - 2]?.at;
    return at === undefined ? "" : ` in ${at}`;
  });
}

/**
 * Whether memory may be short only because the running server holds it, with huge pages or strict overcommit
 * accounting. https://www.kernel.org/doc/Documentation/vm/overcommit-accounting
 */
async function isMemoryHeldByRunningServer({ dataDir }: SafeStartOptions): Promise<boolean> {
  const isRunning = await access(join(dataDir, "postmaster.pid")).then(
    () => true,
    () => false,
  );
  if (!isRunning) return false;
  const read = (path: string) => readFile(path, "utf8").catch(() => "");
  const hugePages = /^HugePages_Total:\s+(\d+)/m.exec(await read("/proc/meminfo"))?.[1] ?? "0";
  return hugePages !== "0" || (await read("/proc/sys/vm/overcommit_memory")).trim() === "2";
}
