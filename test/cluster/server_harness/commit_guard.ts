import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, cp, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import type { Binaries } from "../../../src/postgres/binaries/binaries.js";
import { buildCommitGuard } from "../../../src/postgres/commit_guard/install.js";
import { MODULE_NAME, pgConfig, prebuiltName } from "../../../src/postgres/commit_guard/location.js";
import { skipUnless } from "../../support/runner/skip.js";
import { clusterBinaries } from "../harness/binaries.js";

const SOURCE_DIR = join(import.meta.dirname, "../../../commit_guard");
const binaries = await clusterBinaries();

export const CAN_BUILD_GUARD =
  ["cc", "make", join(binaries.binDir, "pg_config")].every((name) => spawnSync(name, ["--version"]).status === 0) &&
  existsSync(join(await pgConfig(binaries, "--includedir-server"), "postgres.h"));

export const NEEDS_COMPILER = skipUnless(CAN_BUILD_GUARD, "needs a C compiler, make and PostgreSQL's server headers");

/** TMPDIR may be /dev/shm, which is often mounted with noexec. */
async function executableDir(): Promise<string> {
  const dir = await mkdtemp("/tmp/quorate-module-");
  onTestFinished(() => rm(dir, { recursive: true }));
  await chmod(dir, 0o755);
  return dir;
}

/** Gives this test's sidecars and commands their own, empty module directory. @returns the module's path in it. */
export async function privateModulePath(): Promise<string> {
  const dir = await executableDir();
  vi.stubEnv("QUORATE_COMMIT_GUARD_DIR", dir);
  onTestFinished(() => void vi.unstubAllEnvs());
  return join(dir, `${MODULE_NAME}.so`);
}

/** Builds the module with warnings as errors. @param edit replaces a part of its source. */
export async function buildModule(edit?: readonly [from: string, to: string]): Promise<string> {
  const dir = await executableDir();
  if (edit === undefined) return buildCommitGuard(SOURCE_DIR, binaries, dir, ["COPT=-Werror"]);
  const copy = join(dir, "source");
  await cp(SOURCE_DIR, copy, { recursive: true });
  const file = join(copy, `${MODULE_NAME}.c`);
  const source = await readFile(file, "utf8");
  if (!source.includes(edit[0])) throw new Error(`could not find "${edit[0]}" in the module's source`);
  await writeFile(file, source.replace(...edit));
  return buildCommitGuard(copy, binaries, dir);
}

/** Returns a directory with this build, laid out as in a package, but with no module. */
export async function copyApplication(): Promise<string> {
  const [root, dir] = [join(SOURCE_DIR, ".."), await executableDir()];
  for (const name of ["bin", "dist", "package.json"]) await cp(join(root, name), join(dir, name), { recursive: true });
  await symlink(join(root, "node_modules"), join(dir, "node_modules"));
  return dir;
}

export async function addPrebuilt(application: string, target: Binaries): Promise<void> {
  await cp(
    await buildCommitGuard(SOURCE_DIR, target, await executableDir()),
    join(application, prebuiltName(target.major)),
  );
}

export async function installModule(): Promise<void> {
  await cp(await buildModule(), await privateModulePath());
}
