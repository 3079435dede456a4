/** Builds a released commit with the dependencies of its own lock file. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtempDisposable, rename } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const run = promisify(execFile);
const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const BUILDS = join(ROOT, "node_modules", ".cache", "quorate-releases");

/** False for a released commit in a shallow clone. */
export function hasCommit(commit: string): Promise<boolean> {
  return run("git", ["-C", ROOT, "cat-file", "-e", `${commit}^{commit}`]).then(
    () => true,
    () => false,
  );
}

/** Extracts a commit into `parent`. @returns its directory. */
export async function extractCommit(parent: string, commit: string): Promise<string> {
  const directory = join(parent, commit);
  await mkdir(directory);
  await run("sh", ["-c", 'git -C "$1" archive "$2" | tar -x -C "$3"', "sh", ROOT, commit, directory]);
  return directory;
}

/** Installs all dependencies of an extracted commit, and builds it. */
export async function installAndBuild(cwd: string): Promise<void> {
  await run("npm", ["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"], { cwd });
  await run("npm", ["run", "build"], { cwd });
}

/** The result is cached in node_modules. @returns the directory of the built commit. */
export async function buildCommit(commit: string): Promise<string> {
  const built = join(BUILDS, commit);
  if (existsSync(built)) return built;
  await mkdir(BUILDS, { recursive: true });
  await using scratch = await mkdtempDisposable(join(BUILDS, "building-"));
  const directory = await extractCommit(scratch.path, commit);
  // Where it exists, this script installs only what the build needs.
  if (existsSync(join(directory, "build.js"))) await run(process.execPath, ["build.js"], { cwd: directory });
  else await installAndBuild(directory);
  await rename(directory, built).catch((error: unknown) => {
    // Another test file may have built the same commit concurrently.
    if (!existsSync(built)) throw error;
  });
  return built;
}
