/** Finds a Postgres installation that this node can use: docs/development/postgres.md#postgresql-from-npm */
import { execFile } from "node:child_process";
import { constants } from "node:fs";
import { access, readdir, realpath } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { CodedError, explain } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { closedDirectory, spawnIdentity } from "../../platform/os_user.js";
import { locateNpmBinaries } from "./npm_binaries.js";

const run = promisify(execFile);

export const MAJOR_MIN = 15;
export const MAJOR_MAX = 18;

/** Every installation must have these programs. Others, such as pg_rewind, are optional. */
const PROGRAMS = ["postgres", "initdb"];

const VERSION_TIMEOUT_MS = 10_000;

/** `running`: the programs of the Postgres that runs, of which no installation was found. */
export type BinariesSource = "configured" | "path" | "distribution" | "npm" | "running";

/** One installation of Postgres. */
export interface Binaries {
  readonly binDir: string;
  /** As `postgres --version` says it: "15.18". */
  readonly version: string;
  readonly major: number;
  readonly source: BinariesSource;
}

export interface FindBinariesOptions {
  readonly configured?: string | null;
  /** Directory from which the npm package is resolved; this file's own by default. */
  readonly packageRoot?: string;
  /** The user who runs the programs. If it cannot reach those from npm, they are copied to `cacheDir`. */
  readonly user?: OsUser;
  /** A directory that `user` can enter; by default /var/cache/quorate, or the cache of the ordinary user who runs the sidecar. */
  readonly cacheDir?: string;
  /** Where to look, in this order; all by default. */
  readonly sources?: readonly BinariesSource[];
  /** Only this major version will do: Postgres starts on no data of another one. */
  readonly major?: number | null;
}

type Found = { readonly binaries: Binaries } | { readonly problem: string };

/** The distribution's folders say which version they hold, so for a certain one they come before the PATH. */
const FOR_ANY = ["path", "distribution", "npm"] as const;
const FOR_ONE = ["distribution", "path", "npm"] as const;

/** The first usable installation: configured (then nothing else is tried), PATH, the distribution's folders, npm. */
export async function findBinaries(options: FindBinariesOptions = {}): Promise<Binaries> {
  const major = options.major ?? null;
  if (options.configured) {
    const found = await examine({ binDir: options.configured, source: "configured", user: options.user, major });
    if ("binaries" in found) return found.binaries;
    throw new CodedError(
      "invalid_bin_dir",
      `postgres.bin_dir: ${found.problem}; name the directory that holds ${PROGRAMS.join(" and ")}, or leave it out`,
    );
  }
  const problems: string[] = [];
  for (const source of options.sources ?? (major === null ? FOR_ANY : FOR_ONE)) {
    for (const binDir of await candidates(source, options, problems)) {
      const found = await examine({ binDir, source, user: options.user, major });
      if ("binaries" in found) return found.binaries;
      problems.push(found.problem);
    }
  }
  const seen = problems.length === 0 ? "" : ` Seen: ${problems.join("; ")}.`;
  throw new CodedError(
    "postgres_not_installed",
    `no Postgres ${major ?? `${MAJOR_MIN} to ${MAJOR_MAX}`} found on the PATH, in the distribution's folders or from npm; install one, run npm install with optional packages, or set postgres.bin_dir.${seen}`,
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
      return distributionFolders();
    case "npm":
      try {
        return [await locateNpmBinaries(options)];
      } catch (error) {
        problems.push(explain(error));
        return [];
      }
  }
}

async function onPath(): Promise<string[]> {
  const found: string[] = [];
  for (const directory of (process.env.PATH ?? "").split(delimiter)) {
    const program = await realpath(join(directory, "postgres")).catch(() => null);
    // Follow the link: the other programs of the installation lie beside its target.
    if (directory !== "" && program !== null) found.push(join(program, ".."));
  }
  return [...new Set(found)];
}

async function distributionFolders(): Promise<string[]> {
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

/** Children whose name carries a supported major version, newest first. */
async function versionedChildren(parent: string, pattern: RegExp): Promise<string[]> {
  const names = await readdir(parent).catch(() => [] as string[]);
  return names
    .map((name) => ({ name, major: Number(pattern.exec(name)?.[1] ?? 0) }))
    .filter(({ major }) => major >= MAJOR_MIN && major <= MAJOR_MAX)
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

async function examine({ binDir, source, user, major: wanted }: ExamineOptions): Promise<Found> {
  for (const program of PROGRAMS) {
    if (!(await isExecutable(join(binDir, program)))) return { problem: `${binDir} has no executable ${program}` };
  }
  const closed = user === undefined ? null : await closedDirectory(user, await realpath(binDir));
  if (closed !== null) return { problem: `${binDir} cannot be run by user ${user?.name}, who may not enter ${closed}` };
  try {
    const { version, major } = await versionOf(join(binDir, "postgres"), user);
    if (major < MAJOR_MIN || major > MAJOR_MAX)
      return { problem: `${binDir} is Postgres ${version}; supported are ${MAJOR_MIN} to ${MAJOR_MAX}` };
    if (wanted !== null && major !== wanted)
      return { problem: `${binDir} is Postgres ${version}, and the data is of ${wanted}` };
    return { binaries: { binDir, version, major, source } };
  } catch (error) {
    return {
      problem: `${binDir}/postgres does not run: ${explain(error).trim()}`,
    };
  }
}

/** Asks the program itself. @throws if it does not run, or is no Postgres. */
export async function versionOf(program: string, user?: OsUser): Promise<Pick<Binaries, "version" | "major">> {
  const { stdout } = await run(program, ["--version"], {
    // Root must not run a program that Postgres' user may have put there.
    ...(user === undefined ? {} : spawnIdentity(user)),
    timeout: VERSION_TIMEOUT_MS,
  });
  const version = /\(PostgreSQL\) (\d+(?:\.\d+)?)/.exec(stdout)?.[1];
  if (version === undefined) throw new Error(`it says ${JSON.stringify(stdout.trim())}`);
  return { version, major: Number.parseInt(version, 10) };
}
