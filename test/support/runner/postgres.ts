/** Global setup of the projects that start real servers: a current build, and a temporary directory for the run. */
import { execFileSync } from "node:child_process";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, realpathSync, statfsSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { removeRunDirectory } from "./cleanup.js";

const SHARED_MEMORY = "/dev/shm";
/** The largest tests write gigabytes of WAL on each node. */
const MEMORY_NEEDED = 7 * 2 ** 30;

export function setup({ config }: TestProject): void {
  if (isBuildStale(config.root)) execFileSync(process.execPath, ["build.js"], { cwd: config.root, stdio: "inherit" });
  const directory = mkdtempSync(join(hasMemoryFileSystem() ? SHARED_MEMORY : realpathSync(tmpdir()), "quorate-"));
  // PostgreSQL runs as another user when root runs the tests.
  chmodSync(directory, 0o1777);
  config.env = { ...config.env, TMPDIR: directory, QUORATE_TEST_CACHE: join(tmpdir(), "quorate-test-cache") };
  process.once("exit", () => removeRunDirectory(directory));
}

function isBuildStale(root: string): boolean {
  // The build writes the manual page last.
  const builtAt = statSync(join(root, "dist", "quorate.1"), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const sources = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" });
  return sources.some((path) => statSync(join(root, "src", path)).mtimeMs > builtAt);
}

/**
 * On a shared disk, the fsync calls of one cluster stall the others. Tests of durability do not depend on this directory: they
 * mount their own file systems. Setting TMPDIR overrides the choice.
 */
function hasMemoryFileSystem(): boolean {
  if (process.platform !== "linux" || process.env.TMPDIR !== undefined) return false;
  const mount = readFileSync("/proc/mounts", "utf8")
    .split("\n")
    .findLast((line) => line.includes(` ${SHARED_MEMORY} tmpfs `));
  if (mount === undefined || mount.includes("noexec")) return false;
  const { bavail, bsize } = statfsSync(SHARED_MEMORY);
  return bavail * bsize >= MEMORY_NEEDED;
}
