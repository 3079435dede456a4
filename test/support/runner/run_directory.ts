/** Global setup: a temporary directory for the run, which is removed with everything that the tests left in it. */
import { chmodSync, mkdtempSync, readFileSync, realpathSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { removeRunDirectory } from "./cleanup.js";
import { RunSegments } from "./shared_memory.js";

const SHARED_MEMORY = "/dev/shm";
/** The largest tests write gigabytes of WAL on each node. */
const MEMORY_NEEDED = 7 * 2 ** 30;
/** The backends of initdb and of a configuration check run for a few tenths of a second. */
const RECORD_INTERVAL_MS = 100;

export function setup({ config }: TestProject): void {
  const directory = mkdtempSync(join(hasMemoryFileSystem() ? SHARED_MEMORY : realpathSync(tmpdir()), "quorate-"));
  // PostgreSQL runs as another user when root runs the tests.
  chmodSync(directory, 0o1777);
  config.env = { ...config.env, TMPDIR: directory, QUORATE_TEST_CACHE: join(tmpdir(), "quorate-test-cache") };
  const segments = new RunSegments(directory);
  setInterval(() => segments.record(), RECORD_INTERVAL_MS).unref();
  process.once("exit", () => {
    try {
      removeRunDirectory(directory, () => segments.record());
    } finally {
      segments.release();
    }
  });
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
