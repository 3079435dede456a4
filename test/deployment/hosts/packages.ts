/** Builds the packages that the test installs. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { extractCommit, installAndBuild } from "../../cluster/harness/release_build.js";
import { LAST_RELEASE_COMMIT } from "../../cluster/harness/released.js";

const execute = promisify(execFile);
export const ROOT = join(import.meta.dirname, "..", "..", "..");
const CACHE = join(ROOT, "node_modules", ".cache", "quorate-test-hosts");

/** Builds a .deb of `source` in `dir`, and returns its path. */
export async function buildDeb(dir: string, release: number, source = ROOT): Promise<string> {
  const arch = process.arch === "arm64" ? "arm64" : "amd64";
  const options = ["--arch", arch, "--format", "deb", "--out", dir, "--release", `${release}`];
  const { stdout } = await execute("npm", ["run", "-s", "package", "--", ...options], { cwd: source });
  const path = stdout.split("\n").find((line) => line.endsWith(".deb"));
  if (path === undefined) throw new Error(`npm run package built no .deb: ${stdout}`);
  return path;
}

/** Extracts the last release into `dir`, and builds its .deb there. */
export async function buildLastRelease(dir: string): Promise<{ readonly source: string; readonly deb: string }> {
  const source = await extractCommit(dir, LAST_RELEASE_COMMIT);
  await installAndBuild(source);
  return { source, deb: await buildDeb(dir, 1, source) };
}

/** Runs `npm pack` in the last release, as its manual describes. The result is cached. */
export async function packNpmRelease(): Promise<string> {
  const path = join(CACHE, `quorate-${LAST_RELEASE_COMMIT}.tgz`);
  if (existsSync(path)) return path;
  mkdirSync(CACHE, { recursive: true });
  const cwd = mkdtempSync(join(CACHE, "packing-"));
  try {
    const script = 'git -C "$1" archive "$2" | tar -x && npm pack --silent && mv quorate-*.tgz package.tgz';
    await execute("bash", ["--norc", "-o", "pipefail", "-c", script, "bash", ROOT, LAST_RELEASE_COMMIT], { cwd });
    renameSync(join(cwd, "package.tgz"), path);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
  return path;
}
