/**
 * Starts Postgres with a configuration as far as it goes without data: docs/development/postgres.md#parameter-validation
 *
 * Asked for a value that it computes, `postgres -C` reads all settings, loads the libraries and opens the files of TLS
 * before it answers and ends. It refuses a directory in which a Postgres runs, so it gets one of its own.
 */
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { access, chmod, copyFile, mkdir, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { OsUser } from "../../platform/os_user.js";
import { giveTo, spawnIdentity } from "../../platform/os_user.js";
import { postgresEnvironment } from "../../platform/program_environment.js";
import { settingsText, startArguments } from "../server/settings_file.js";
import type { SafeStartOptions } from "../server/start_options.js";
import type { Part } from "./parts.js";

/** It takes 0.1 s. A library that waits for something is no reason to refuse its settings. */
const TIMEOUT_MS = 20_000;
/** Files of Postgres itself, of which the trial gets its own or none. A relative path of a setting may lead to others. */
const OF_POSTGRES =
  /^(base|global|log|pg_.*|postgresql\..*|postmaster\..*|PG_VERSION|.*\.signal|(backup|tablespace)_.*|current_logfiles)$/;
const TRIAL = /^trial-[0-9a-f]{12}$/;

/** The directory has no control data yet, or the program did not end: nothing is known about the settings. */
export class NotTried extends Error {
  override readonly name = "NotTried";
}

/** Null: Postgres would start with these parts; else what it says. @param folder belongs to Postgres' user. */
export async function dryStart(
  options: SafeStartOptions,
  parts: readonly Part[],
  folder: string,
): Promise<string | null> {
  const directory = join(folder, `trial-${randomBytes(6).toString("hex")}`);
  const { user, binaries } = options;
  try {
    const configFile = join(directory, "postgresql.conf");
    const args = await startArguments({ ...options, userSettings: settingsOf(parts) }, configFile);
    await prepare(options, parts, directory);
    const program = join(binaries.binDir, "postgres");
    // The last argument of a name wins.
    const common = ["-D", directory, ...args, "-c", "log_line_prefix="];
    const run = (first: readonly string[]) => runAs(user, program, [...first, ...common], directory);
    const refused = await run(["-C", "shared_memory_size"]);
    if (refused !== null) return readable(refused, directory, parts);
    // As initdb tries its memory. Postgres goes on a little further, and fails for want of a database.
    const short = /could not .*(shared memory|semaphore).*(\n.*)?/.exec((await run(["--check"])) ?? "")?.[0];
    return short === undefined || (await lentToAnother(options)) ? null : readable(short, directory, parts);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Removes what a killed sidecar left. */
export async function removeTrials(folder: string): Promise<void> {
  const names = await readdir(folder).catch(() => []);
  await Promise.all(
    names.filter((name) => TRIAL.test(name)).map((name) => rm(join(folder, name), { recursive: true, force: true })),
  );
}

export function settingsOf(parts: readonly Part[]): Record<string, string> {
  return Object.fromEntries(parts.flatMap(({ from, name, text }) => (from === "settings" ? [[name, text]] : [])));
}

export function ownLinesOf(parts: readonly Part[]): readonly string[] {
  return parts.flatMap(({ from, text }) => (from === "own" ? [text] : []));
}

async function prepare({ dataDir, user }: SafeStartOptions, parts: readonly Part[], directory: string): Promise<void> {
  const data = resolve(dataDir);
  const global = join(directory, "global");
  await mkdir(global, { recursive: true, mode: 0o700 });
  await chmod(directory, 0o700);
  const write = async (name: string, lines: string) => {
    await writeFile(join(directory, name), lines, { mode: 0o600 });
    await giveTo(user, join(directory, name));
  };
  await copyFile(join(data, "PG_VERSION"), join(directory, "PG_VERSION"));
  await copyFile(join(data, "global", "pg_control"), join(global, "pg_control"));
  for (const path of [join(directory, "PG_VERSION"), join(global, "pg_control"), global, directory])
    await giveTo(user, path);
  await write("postgresql.conf", settingsText(ownLinesOf(parts), settingsOf(parts)));
  const altered = parts.flatMap(({ from, text }) => (from === "altered" ? [text] : []));
  await write("postgresql.auto.conf", `${altered.join("\n")}\n`);
  const others = (await readdir(data)).filter((name) => !OF_POSTGRES.test(name));
  await Promise.all(others.map((name) => symlink(join(data, name), join(directory, name))));
}

/** Null: it ended well; else what it printed. */
function runAs(user: OsUser, program: string, args: readonly string[], cwd: string): Promise<string | null> {
  return new Promise((done, fail) => {
    const child = execFile(
      program,
      [...args],
      {
        ...spawnIdentity(user),
        cwd,
        env: postgresEnvironment(process.env),
        timeout: TIMEOUT_MS,
        killSignal: "SIGKILL",
      },
      (error, _output, said) => {
        if (error === null) done(null);
        else if (error.killed === true) fail(new NotTried(`${program} -C did not end within ${TIMEOUT_MS} ms`));
        else if (child.exitCode !== null || child.signalCode !== null)
          done(child.signalCode === null ? said : `${said}\nFATAL:  it crashed (${child.signalCode})`);
        else fail(new NotTried(`cannot run ${program}: ${error.message}`, { cause: error }));
      },
    );
  });
}

/** The errors alone, with the places that the operator knows. */
function readable(said: string, directory: string, parts: readonly Part[]): string {
  const lines = said.split("\n").map((line) => line.trim());
  const bad = lines.filter(
    (line) => line !== "" && !/skipping missing configuration file|configuration file ".*" contains errors/.test(line),
  );
  const text = (bad.length === 0 ? ["it ended without a word"] : bad)
    .map((line) => line.replace(/^(LOG|FATAL|ERROR|PANIC|DETAIL|HINT|WARNING):\s+/, ""))
    .join("; ");
  const own = parts.filter(({ from }) => from === "own");
  return text.replaceAll(new RegExp(` in file "${directory}/postgresql[^"]*" line (\\d+)`, "g"), (_, line: string) => {
    // Our file begins with one comment.
    const at = own[Number(line) - 2]?.at;
    return at === undefined ? "" : ` in ${at}`;
  });
}

/**
 * Whether the memory may be short only because the Postgres that runs here has its part: huge pages, or what a strict
 * kernel counts. https://www.kernel.org/doc/Documentation/vm/overcommit-accounting
 */
async function lentToAnother({ dataDir }: SafeStartOptions): Promise<boolean> {
  const runs = await access(join(dataDir, "postmaster.pid")).then(
    () => true,
    () => false,
  );
  if (!runs) return false;
  const read = (path: string) => readFile(path, "utf8").catch(() => "");
  const hugePages = /^HugePages_Total:\s+(\d+)/m.exec(await read("/proc/meminfo"))?.[1] ?? "0";
  return hugePages !== "0" || (await read("/proc/sys/vm/overcommit_memory")).trim() === "2";
}
