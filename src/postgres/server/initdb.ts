import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdir, readdir, rename, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { syncDirectory } from "../../platform/durable_files.js";
import { CodedError, hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { closedDirectory, giveTo, spawnIdentity } from "../../platform/os_user.js";
import { programEnvironment } from "../../platform/program_environment.js";
import type { Binaries } from "../programs/binaries.js";
import { fence, releaseSharedMemory } from "./fence.js";
import { noteFirstSettings } from "./first_settings.js";
import { localeArguments, NOT_ASKED, newLocale } from "./letters.js";

export interface InitdbOptions {
  readonly binaries: Binaries;
  readonly user: OsUser;
  readonly dataDir: string;
  readonly superuser: string;
  /**
   * 16 by default, as in Postgres; 1 keeps a demo small. A promotion copies the segment of the switch point: 31 ms for
   * 16 MB, 9 ms for 4. Only pg_resetwal could change the size later.
   */
  readonly walSegmentSizeMb?: number;
  /** `C.UTF-8` by default on versions that have it built in, else `C`, which every host has. */
  readonly locale?: string;
  readonly encoding?: string;
  readonly dataChecksums?: boolean;
  /** The `-c name=value` arguments with which Postgres will start; those of initdb by default. */
  readonly firstSettings?: readonly string[];
  /** False for a directory that is thrown away. */
  readonly sync?: boolean;
}

const OUTPUT_TAIL_CHARS = 2000;

/** Makes a new cluster. Refuses a directory that is not empty. A crash leaves the whole cluster or none. */
export async function initdb(options: InitdbOptions): Promise<void> {
  const dataDir = resolve(options.dataDir);
  const parent = dirname(dataDir);
  await refuseUnlessEmpty(dataDir);
  const closed = await closedDirectory(options.user, parent);
  if (closed !== null)
    throw new Error(
      `initdb: user ${options.user.name} may not enter ${closed}; give it x permission there, or put data_dir elsewhere`,
    );
  await removeLeftovers(parent, basename(dataDir));
  const building = `${dataDir}.initdb-${randomBytes(6).toString("hex")}`;
  try {
    await mkdir(building, { mode: 0o700 });
    await giveTo(options.user, building);
    await runInitdb(options, building);
    await noteFirstSettings({ ...options, dataDir: building, wanted: options.firstSettings ?? [] });
    await refuseUnlessEmpty(dataDir);
    // rename(2) replaces an empty directory, and nothing else: data that appeared meanwhile is safe.
    await rename(building, dataDir);
    await syncDirectory(parent);
  } finally {
    await rm(building, { recursive: true, force: true });
  }
}

async function refuseUnlessEmpty(dataDir: string): Promise<void> {
  const entries = await readdir(dataDir).catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return [];
    throw error;
  });
  if (entries.length > 0) {
    throw new CodedError(
      "data_dir_not_empty",
      `initdb: ${dataDir} is not empty (${entries.slice(0, 3).join(", ")}), and the sidecar overwrites no data; move these files away`,
    );
  }
}

/** Removes what a killed sidecar left of its initdb. The random suffix shows that a sidecar made it. */
async function removeLeftovers(parent: string, name: string): Promise<void> {
  for (const entry of await readdir(parent)) {
    if (entry.startsWith(`${name}.initdb-`) && /^[0-9a-f]{12}$/.test(entry.slice(`${name}.initdb-`.length))) {
      const dataDir = join(parent, entry);
      await fence({ dataDir, graceMs: 0 });
      // Only a file in this directory names the shared memory that the killed backend left.
      await releaseSharedMemory(dataDir);
      await rm(dataDir, { recursive: true, force: true });
    }
  }
}

function initdbArguments(options: InitdbOptions, directory: string): string[] {
  const { major } = options.binaries;
  return [
    "-D",
    directory,
    "-U",
    options.superuser,
    // For a Postgres that is started by hand: it refuses remote clients. The sidecar starts it with another hba file.
    "--auth-local=peer",
    "--auth-host=reject",
    `--encoding=${options.encoding ?? "UTF8"}`,
    ...localeArguments(major, options.locale ?? newLocale(major, NOT_ASKED).locale),
    `--wal-segsize=${options.walSegmentSizeMb ?? 16}`,
    // Checksums are the default from 18 on, and only there an option turns them off.
    ...((options.dataChecksums ?? true)
      ? ["--data-checksums"]
      : options.binaries.major >= 18
        ? ["--no-data-checksums"]
        : []),
    "--no-instructions",
    ...(options.sync === false ? ["--no-sync"] : []),
  ];
}

function runInitdb(options: InitdbOptions, directory: string): Promise<void> {
  return new Promise((done, fail) => {
    const child = spawn(join(options.binaries.binDir, "initdb"), initdbArguments(options, directory), {
      ...spawnIdentity(options.user),
      cwd: directory,
      env: programEnvironment(process.env),
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    const collect = (chunk: Buffer): void => {
      output = (output + chunk.toString()).slice(-OUTPUT_TAIL_CHARS);
    };
    child.stdout.on("data", collect);
    child.stderr.on("data", collect);
    child.once("error", (cause) => fail(new Error(`cannot run initdb in ${options.binaries.binDir}`, { cause })));
    child.once("close", (code, signal) => {
      if (code === 0) done();
      else fail(new Error(`initdb failed (${signal ?? `exit code ${code}`})): ${output.trim()}`));
    });
  });
}
