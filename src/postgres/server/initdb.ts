import { randomBytes } from "node:crypto";
import { mkdir, readdir, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { Failure } from "../../core/failure.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { listDirectory } from "../../platform/exists.js";
import { childEnvironment } from "../../platform/process/child_environment.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { chownToUser, findInaccessibleDirectory } from "../../platform/process/os_user.js";
import { runProgram } from "../../platform/process/run_program.js";
import type { Binaries } from "../binaries/binaries.js";
import { traitsOf } from "../versions.js";
import { fence, releaseSharedMemory } from "./fence.js";
import { mentionsBusError, NO_HUGE_PAGES } from "./huge_pages.js";
import { recordInitialSettings } from "./initial_settings.js";
import { chooseLocale, LOCALE_UNCONFIRMED, localeArguments } from "./locale.js";

export interface InitdbOptions {
  readonly binaries: Binaries;
  readonly user: OsUser;
  readonly dataDir: string;
  readonly superuser: string;
  /**
   * 16 by default, as in PostgreSQL; 1 keeps a demo small. A promotion copies the segment with the switch point, which
   * takes 31 ms for 16 MB and 9 ms for 4 MB. Only pg_resetwal can change the size later.
   */
  readonly walSegmentSizeMb?: number;
  /** Defaults to `C.UTF-8` on versions with the builtin provider, and otherwise to `C`, which every host has. */
  readonly locale?: string;
  readonly encoding?: string;
  readonly dataChecksums?: boolean;
  /** The `-c name=value` arguments of the first start. Defaults to initdb's values. */
  readonly firstSettings?: readonly string[];
  /** False for a throwaway directory. */
  readonly sync?: boolean;
}

const OUTPUT_TAIL_CHARS = 2000;
const STALL_MS = 60_000;
const SAMPLE = "postgresql.conf.sample";

/**
 * Creates a data directory atomically, so that a crash leaves either all of it or nothing. Refuses a non-empty
 * directory.
 */
export async function initdb(options: InitdbOptions): Promise<void> {
  const dataDir = resolve(options.dataDir);
  const parent = dirname(dataDir);
  await refuseUnlessEmpty(dataDir);
  const inaccessible = await findInaccessibleDirectory(options.user, parent);
  if (inaccessible !== null)
    throw new Failure(
      "INITDB_FAILED",
      `could not run initdb: user ${options.user.name} cannot access directory ${inaccessible}`,
      { hint: "grant execute permission on it, or choose another data_dir" },
    );
  await removeLeftovers(options, parent, basename(dataDir));
  const tempDir = newTempDir(dataDir);
  try {
    await mkdir(tempDir, { mode: 0o700 });
    await chownToUser(options.user, tempDir);
    await populate(options, tempDir);
    await recordInitialSettings({ ...options, dataDir: tempDir, startArgs: options.firstSettings ?? [] });
    await refuseUnlessEmpty(dataDir);
    // rename(2) replaces only an empty directory, so data that appeared in the meantime is safe.
    await rename(tempDir, dataDir);
    await syncDirectory(parent);
  } finally {
    await rm(tempDir, { recursive: true, force: true });
  }
}

function newTempDir(dataDir: string): string {
  return `${resolve(dataDir)}.initdb-${randomBytes(6).toString("hex")}`;
}

/**
 * If huge pages raise SIGBUS on this host, initdb runs again without them. It then leaves `huge_pages = off` in
 * postgresql.conf, like the other values that it has found to work.
 */
async function populate(options: InitdbOptions, directory: string): Promise<void> {
  const args = initdbArguments(options, directory);
  const output = await runInitdb(options, directory, args);
  if (output.failure === null || !mentionsBusError(output.text)) return requireSuccess(output);
  // initdb has emptied the directory.
  if (traitsOf(options.binaries.major).initdbSetsParameters)
    return requireSuccess(await runInitdb(options, directory, [...args, ...NO_HUGE_PAGES]));
  const shareDir = newTempDir(options.dataDir);
  try {
    await makeShareDir(options, directory, shareDir);
    requireSuccess(await runInitdb(options, directory, [...args, "-L", shareDir]));
  } finally {
    await rm(shareDir, { recursive: true, force: true });
  }
}

/** Links initdb's input files, except for a sample configuration that disables huge pages. */
async function makeShareDir(options: InitdbOptions, directory: string, shareDir: string): Promise<void> {
  const { text } = await runInitdb(options, directory, ["--show", "-D", directory, "-U", options.superuser]);
  const installed = /^share_path=(.+)$/m.exec(text)?.[1];
  if (installed === undefined) throw new Error(`could not find the input files of initdb: ${text}`);
  await mkdir(shareDir, { mode: 0o700 });
  await chownToUser(options.user, shareDir);
  for (const name of await readdir(installed))
    if (name !== SAMPLE) await symlink(join(installed, name), join(shareDir, name));
  // initdb's trials of these two read no file. They all crash, so it would replace the commented lines by its minimums.
  const sample = (await readFile(join(installed, SAMPLE), "utf8")).replace(
    /^#(max_connections|shared_buffers) /gm,
    "$1 ",
  );
  await writeFile(join(shareDir, SAMPLE), `${sample}\nhuge_pages = off\n`, { flag: "wx" });
  await chownToUser(options.user, join(shareDir, SAMPLE));
}

async function refuseUnlessEmpty(dataDir: string): Promise<void> {
  const entries = await listDirectory(dataDir);
  if (entries.length > 0) {
    throw new Failure(
      "data_dir_not_empty",
      `could not run initdb: ${dataDir} is not empty (${entries.slice(0, 3).join(", ")})`,
      { hint: "move these files elsewhere; Quorate does not overwrite them" },
    );
  }
}

/** Removes directories left by an interrupted initdb, which are recognized by their random suffix. */
async function removeLeftovers(options: InitdbOptions, parent: string, name: string): Promise<void> {
  for (const entry of await readdir(parent)) {
    if (entry.startsWith(`${name}.initdb-`) && /^[0-9a-f]{12}$/.test(entry.slice(`${name}.initdb-`.length))) {
      const dataDir = join(parent, entry);
      await fence({ dataDir, graceMs: 0 });
      await reclaimSharedMemory(options, dataDir);
      await rm(dataDir, { recursive: true, force: true });
    }
  }
}

/** A killed backend of initdb also leaves POSIX segments, which only PostgreSQL finds when it starts in that directory. */
async function reclaimSharedMemory({ binaries, user }: InitdbOptions, dataDir: string): Promise<void> {
  const args = ["--check", "-D", dataDir, "-c", "shared_buffers=1MB", ...NO_HUGE_PAGES];
  const env = childEnvironment(process.env);
  await runProgram(join(binaries.binDir, "postgres"), args, { user, cwd: "/", stallMs: STALL_MS, env });
  // That fails if the directory is too incomplete, or the backend has not been reaped yet.
  await releaseSharedMemory(dataDir);
}

function initdbArguments(options: InitdbOptions, directory: string): string[] {
  const { major } = options.binaries;
  return [
    "-D",
    directory,
    "-U",
    options.superuser,
    // Rejects remote clients if the server is started manually. The sidecar uses a different pg_hba.conf.
    "--auth-local=peer",
    "--auth-host=reject",
    `--encoding=${options.encoding ?? "UTF8"}`,
    ...localeArguments(major, options.locale ?? chooseLocale(major, LOCALE_UNCONFIRMED).locale),
    `--wal-segsize=${options.walSegmentSizeMb ?? 16}`,
    ...((options.dataChecksums ?? true)
      ? ["--data-checksums"]
      : traitsOf(major).checksumsByDefault
        ? ["--no-data-checksums"]
        : []),
    "--no-instructions",
    ...(options.sync === false ? ["--no-sync"] : []),
  ];
}

interface Output {
  readonly failure: string | null;
  readonly text: string;
}

async function runInitdb({ binaries, user }: InitdbOptions, cwd: string, args: readonly string[]): Promise<Output> {
  const { failure, stdout, stderr } = await runProgram(join(binaries.binDir, "initdb"), args, {
    user,
    cwd,
    stallMs: STALL_MS,
    env: childEnvironment(process.env),
  }).catch((cause: unknown) => {
    throw new Error(`could not run initdb in ${binaries.binDir}`, { cause });
  });
  return { failure, text: stdout + stderr };
}

function requireSuccess({ failure, text }: Output): void {
  if (failure !== null) throw new Error(`initdb failed (${failure}): ${text.slice(-OUTPUT_TAIL_CHARS).trim()}`);
}
