/** Finds a PostgreSQL installation that this node can use: design/server.md#postgresql-from-npm */

import { constants } from "node:fs";
import { access, readdir, realpath, stat } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { errorMessage } from "../../platform/errors.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { findInaccessibleDirectory } from "../../platform/process/os_user.js";
import { programOutput } from "../../platform/process/run_program.js";
import { isSupported, SUPPORTED_MAJORS, unsupportedText } from "../versions.js";
import { imageHint } from "./image.js";
import { locateNpmBinaries } from "./npm_binaries.js";

/** Every installation must have these binaries. Others, such as pg_rewind, are optional. */
const REQUIRED_BINARIES = ["postgres", "initdb"];

const VERSION_TIMEOUT_MS = 10_000;

/** `running` means the binaries of the running server, for which no installation was found. */
export type BinariesSource = "configured" | "path" | "distribution" | "npm" | "running";

/** A PostgreSQL installation. */
export interface Binaries {
  readonly binDir: string;
  /** As printed by `postgres --version`, for example "15.18". */
  readonly version: string;
  readonly major: number;
  readonly source: BinariesSource;
}

export interface FindBinariesOptions {
  readonly configured?: string | null;
  /** The directory from which the npm package is resolved. Defaults to this file's directory. */
  readonly packageRoot?: string;
  /** The user who runs the binaries. If this user cannot access those from npm, they are copied to `cacheDir`. */
  readonly user?: OsUser;
  /**
   * A directory that `user` can access. Defaults to /var/cache/quorate, or to the cache directory of the unprivileged
   * user who runs the sidecar.
   */
  readonly cacheDir?: string;
  /** The sources to search, in order. Defaults to all. */
  readonly sources?: readonly BinariesSource[];
  /** The required major version. PostgreSQL cannot start on data of another major version. */
  readonly major?: number | null;
}

type InspectionResult = { readonly binaries: Binaries } | { readonly problem: string; readonly unsupported?: true };

/**
 * Distribution directories are named after their version, so they take precedence over PATH if a specific version is
 * required.
 */
const ANY_VERSION_SOURCES = ["path", "distribution", "npm"] as const;
const SPECIFIC_VERSION_SOURCES = ["distribution", "path", "npm"] as const;

/**
 * Returns the first usable installation from PATH, the distribution's directories or npm. If a directory is configured,
 * only that is tried.
 */
export async function findBinaries(options: FindBinariesOptions = {}): Promise<Binaries> {
  const major = options.major ?? null;
  if (options.configured) {
    const examined = await examine({ binDir: options.configured, source: "configured", user: options.user, major });
    if ("binaries" in examined) return examined.binaries;
    throw new InvalidBinDir(examined.problem, examined.unsupported);
  }
  const problems: string[] = [];
  let unsupported = false;
  for (const source of options.sources ?? (major === null ? ANY_VERSION_SOURCES : SPECIFIC_VERSION_SOURCES)) {
    for (const binDir of await candidates(source, options, problems)) {
      const examined = await examine({ binDir, source, user: options.user, major });
      if ("binaries" in examined) return examined.binaries;
      problems.push(examined.problem);
      unsupported ||= examined.unsupported === true;
    }
  }
  const detail = problems.length === 0 ? "" : `. Checked: ${problems.join("; ")}`;
  throw new NoBinaries(
    "postgres_not_installed",
    `could not find PostgreSQL ${major ?? SUPPORTED_MAJORS} on the PATH, in the distribution's ` +
      `directories or in the npm packages${detail}`,
    unsupported && major === null,
    installationHint(major),
  );
}

function installationHint(major: number | null): string {
  return (
    (major === null ? null : imageHint(major)) ??
    "install PostgreSQL, or set postgres.bin_dir. In a checkout, npm ci also installs PostgreSQL unless optional " +
      "packages are omitted"
  );
}

async function candidates(source: BinariesSource, options: FindBinariesOptions, problems: string[]): Promise<string[]> {
  switch (source) {
    case "configured":
      return options.configured ? [options.configured] : [];
    case "running":
      return [];
    case "path":
      return onPath();
    case "distribution":
      return distributionDirs();
    case "npm":
      try {
        return [await locateNpmBinaries(options)];
      } catch (error) {
        problems.push(errorMessage(error));
        return [];
      }
  }
}

async function onPath(): Promise<string[]> {
  const examined: string[] = [];
  for (const directory of (process.env.PATH ?? "").split(delimiter)) {
    const binary = await realpath(join(directory, "postgres")).catch(() => null);
    // Resolve the link, because the installation's other binaries are next to its target.
    if (directory !== "" && binary !== null) examined.push(join(binary, ".."));
  }
  return [...new Set(examined)];
}

async function distributionDirs(): Promise<string[]> {
  const debian = await versionedChildren("/usr/lib/postgresql", /^(\d+)$/);
  const redhat = await versionedChildren("/usr", /^pgsql-(\d+)$/);
  const homebrew = [
    ...(await versionedChildren("/opt/homebrew/opt", /^postgresql@(\d+)$/)),
    ...(await versionedChildren("/usr/local/opt", /^postgresql@(\d+)$/)),
  ];
  const source = ["/usr/local/pgsql"];
  const existing: string[] = [];
  for (const root of [...debian, ...redhat, ...homebrew, ...source]) {
    const binDir = join(root, "bin");
    if (await isExecutable(join(binDir, "postgres"))) existing.push(binDir);
  }
  return existing;
}

/** Returns the subdirectories whose names contain a major version, newest first. */
async function versionedChildren(parent: string, pattern: RegExp): Promise<string[]> {
  const names = await readdir(parent).catch(() => [] as string[]);
  return names
    .map((name) => ({ name, major: Number(pattern.exec(name)?.[1] ?? 0) }))
    .filter(({ major }) => major > 0)
    .sort((a, b) => b.major - a.major)
    .map(({ name }) => join(parent, name));
}

export async function isExecutable(path: string): Promise<boolean> {
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}

interface ExamineOptions {
  readonly binDir: string;
  readonly source: BinariesSource;
  readonly user: OsUser | undefined;
  readonly major: number | null;
}

async function examine({ binDir, source, user, major: requiredMajor }: ExamineOptions): Promise<InspectionResult> {
  for (const binary of REQUIRED_BINARIES) {
    if (!(await isExecutable(join(binDir, binary))))
      return { problem: `${binDir} does not contain an executable ${binary}` };
  }
  const inaccessibleDir = user === undefined ? null : await findInaccessibleDirectory(user, await realpath(binDir));
  if (inaccessibleDir !== null)
    return {
      problem: `user ${user?.name} cannot run the binaries in ${binDir}: permission denied for directory ${inaccessibleDir}`,
    };
  try {
    const { version, major } = await versionOf(join(binDir, "postgres"), user);
    if (!isSupported(major)) return { problem: unsupportedText(binDir, version), unsupported: true };
    if (requiredMajor !== null && major !== requiredMajor)
      return { problem: `${binDir} contains PostgreSQL ${version}, but the data requires version ${requiredMajor}` };
    return { binaries: { binDir, version, major, source } };
  } catch (error) {
    return {
      problem: `could not run ${binDir}/postgres: ${errorMessage(error).trim()}`,
    };
  }
}

/** Runs the binary to get its version. @throws if it cannot be run or is not PostgreSQL. */
export async function versionOf(binary: string, user?: OsUser): Promise<Pick<Binaries, "version" | "major">> {
  // Root must not run a binary that the PostgreSQL user could have replaced.
  const stdout = await programOutput(binary, ["--version"], {
    user,
    timeoutMs: VERSION_TIMEOUT_MS,
    keepsPriority: true,
  });
  const version = /\(PostgreSQL\) (\d+(?:\.\d+)?)/.exec(stdout)?.[1];
  if (version === undefined) throw new Error(`unexpected version output ${JSON.stringify(stdout.trim())}`);
  return { version, major: Number.parseInt(version, 10) };
}

const installedVersions = new Map<string, { readonly ctimeMs: number; readonly version: string }>();

/** Like `versionOf`, but runs the binary only if the file has changed since the last call. */
export async function installedVersion(binary: string, user?: OsUser): Promise<string> {
  const { ctimeMs } = await stat(binary);
  const known = installedVersions.get(binary);
  if (known?.ctimeMs === ctimeMs) return known.version;
  const { version } = await versionOf(binary, user);
  installedVersions.set(binary, { ctimeMs, version });
  return version;
}

export class NoBinaries extends Failure {
  /** @param unsupported the cause is a major version that Quorate does not support, not a missing installation. */
  constructor(
    code: string,
    reason: string,
    readonly unsupported: boolean,
    hint?: string,
  ) {
    super(code, reason, { hint });
  }
}

export class InvalidBinDir extends NoBinaries {
  /** The message without its hint. */
  readonly detail: string;

  constructor(
    readonly problem: string,
    unsupported = false,
  ) {
    const detail = `postgres.bin_dir: ${problem}`;
    const wanted = unsupported ? "a supported version" : REQUIRED_BINARIES.join(" and ");
    super(
      "invalid_bin_dir",
      `${detail}; specify the directory that contains ${wanted}, or remove the key`,
      unsupported,
    );
    this.detail = detail;
  }
}
