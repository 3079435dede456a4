/** Builds the module with PGXS, tests it and installs it, for `quorate commit-guard`. */

import { access, chmod, constants, copyFile, mkdtemp, readFile, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { syncDirectory, syncFile } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { chooseOsUser } from "../../platform/process/os_user.js";
import { programOutput, runProgram } from "../../platform/process/run_program.js";
import { switchUserPermanently } from "../../platform/process/switch_user.js";
import { type Binaries, findBinaries } from "../binaries/binaries.js";
import { MODULE_NAME, ModuleLocator, modulePath, NO_MODULE, pgConfig } from "./location.js";
import { proveCommitGuard } from "./proof.js";

/** Gives up root permanently, because the test writes in directories that PostgreSQL's OS user can modify. */
export async function testCommitGuard(binDir: string | null, file: string | null) {
  const user = await chooseOsUser({});
  const binaries = await findBinaries({ configured: binDir, user });
  if (user.drop) switchUserPermanently(user);
  let failure: unknown;
  for (const path of file === null ? await new ModuleLocator().find(binaries) : [file]) {
    const dir = await mkdtemp(join(tmpdir(), "quorate-guard-"));
    try {
      await proveCommitGuard({ binaries, user: { ...user, drop: false }, path, dir });
      return { path, postgres: binaries.version };
    } catch (error) {
      failure ??= error;
    }
  }
  throw failure ?? new Error(`${NO_MODULE} for PostgreSQL ${binaries.major}`);
}

/**
 * An installed module is replaced only by one that has passed its test.
 * @param entryPoint the `main.js` of this installation, which runs the test in another process.
 */
export async function installCommitGuard(entryPoint: string, binDir: string | null) {
  const binaries = await findBinaries({ configured: binDir, user: await chooseOsUser({}) });
  const work = await mkdtemp(join(tmpdir(), "quorate-guard-"));
  try {
    const built = await buildCommitGuard(join(dirname(entryPoint), "../commit_guard"), binaries, work);
    const path = await modulePath(binaries);
    await access(dirname(path), constants.W_OK).catch((error: unknown) => {
      throw new Failure("not_writable", errorMessage(error), { hint: "run the command as the directory's owner" });
    });
    // The temporary directory may be mounted with noexec.
    const candidate = `${path}.${process.pid}`;
    try {
      await copyFile(built, candidate, constants.COPYFILE_EXCL);
      await chmod(candidate, 0o755);
      const test = [entryPoint, "commit-guard", "test", candidate, "--bin-dir", binaries.binDir];
      const { failure, stderr } = await runProgram(process.execPath, test);
      if (failure !== null)
        throw new Failure("commit_guard_failed", stderr.trim() || `the test failed with ${failure}`);
      const changed = !(await exists(path)) || !(await readFile(path)).equals(await readFile(candidate));
      await syncFile(candidate);
      // Writing into the file would crash a server that has loaded it.
      await rename(candidate, path);
      await syncDirectory(dirname(path));
      return { path, postgres: binaries.version, changed };
    } finally {
      await rm(candidate, { force: true });
    }
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

/** Compiles in `dir`, and returns the path of the module. */
export async function buildCommitGuard(
  sourceDir: string,
  binaries: Binaries,
  dir: string,
  variables: readonly string[] = [],
): Promise<string> {
  const { binDir, major } = binaries;
  for (const name of ["Makefile", `${MODULE_NAME}.c`]) await copyFile(join(sourceDir, name), join(dir, name));
  try {
    await access(join(await pgConfig(binaries, "--includedir-server"), "postgres.h"));
    await programOutput("make", ["-s", `PG_CONFIG=${join(binDir, "pg_config")}`, ...variables], { cwd: dir });
  } catch (error) {
    throw new Failure("build_failed", errorMessage(error).trim(), {
      hint:
        `install gcc, make and postgresql-server-dev-${major} (Debian, Ubuntu), or ` +
        `gcc, make, redhat-rpm-config and postgresql${major}-devel (RHEL)`,
      layout: "own_line",
    });
  }
  return join(dir, `${MODULE_NAME}.so`);
}
