/** The checks of a data node that need no catalogs of the new version. */

import { constants } from "node:fs";
import { access, lstat, readdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { hasCommitGuard, type NodeConfig } from "../../../../config/cluster_config.js";
import { Failure } from "../../../../core/failure.js";
import { errorMessage } from "../../../../platform/errors.js";
import { exists, ifExists } from "../../../../platform/exists.js";
import { checkHost } from "../../../../postgres/backup_repository/host_check.js";
import { type Binaries, findBinaries, InvalidBinDir, isExecutable } from "../../../../postgres/binaries/binaries.js";
import { upgradeImageHint } from "../../../../postgres/binaries/image.js";
import { ModuleVerifier } from "../../../../postgres/commit_guard/verifier.js";
import { isMountPoint } from "../../../../postgres/data_directory/data_dir.js";
import {
  isInside,
  listExternalDirs,
  tablespaceLink,
  WAL_LINK,
} from "../../../../postgres/data_directory/external_dirs.js";
import { OLD_SUBDIR } from "../../../../postgres/data_replacement/part_exchange.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { isPostgresEntry } from "../files/tree.js";

const OLD_PROGRAMS = ["pg_ctl", "pg_controldata", "pg_resetwal"];
const NEW_PROGRAMS = [...OLD_PROGRAMS, "pg_upgrade", "pg_dump", "pg_dumpall", "pg_restore", "psql", "vacuumdb"];

/** Returns the binaries that the sidecar selects for data of this version. */
export async function findTargetBinaries({ postgres }: NodeConfig, start: SafeStartOptions, major: number) {
  const hint =
    upgradeImageHint(start.binaries.major, major) ??
    `install PostgreSQL ${major} with its client programs. If postgres.bin_dir is set, or the packages are not the distribution's, also set postgres.upgrade_bin_dir and run quorate reload --all`;
  const configured = postgres.upgrade_bin_dir ?? postgres.bin_dir;
  const sources = ["distribution", "path"] as const;
  const binaries = await findBinaries({ configured, user: start.user, major, sources }).catch((cause: unknown) => {
    const detail = cause instanceof InvalidBinDir ? `: ${cause.detail}` : "";
    throw new Failure("postgres_not_installed", `could not find PostgreSQL ${major}${detail}`, { hint, cause });
  });
  const old = OLD_PROGRAMS.map((name) => join(start.binaries.binDir, name));
  for (const path of [...old, ...NEW_PROGRAMS.map((name) => join(binaries.binDir, name))])
    if (!(await isExecutable(path)))
      throw new Failure("postgres_not_installed", `could not find ${path}`, {
        hint: "install all programs of PostgreSQL",
      });
  return binaries;
}

export async function checkUpgradeHost(
  node: NodeConfig,
  start: SafeStartOptions,
  binaries: Binaries,
  signal: AbortSignal,
) {
  await checkLayout(start.dataDir);
  for (const repository of [start.repository, start.second]) {
    const host = { user: start.user, major: binaries.major, access: "write" } as const;
    const [problem] = repository === undefined ? [] : await checkHost(repository.config, host);
    if (problem !== undefined) throw new Failure(problem.code, problem.reason, { hint: problem.hint });
  }
  if (!hasCommitGuard(node)) return;
  // The result is stored, so the first start of the new version does not wait for this test.
  const verdict = await new ModuleVerifier(signal).verify({ ...start, binaries });
  if (typeof verdict === "string") return;
  throw new Failure(verdict.code, verdict.text, { hint: `${verdict.next}, or set postgres.commit_guard: false` });
}

/** The swap follows the decision, so whatever could prevent it must be found here. */
export async function checkLayout(dataDir: string): Promise<void> {
  const refuse = (reason: string, hint = "use quorate migrate") => {
    throw new Failure("layout_unsupported", reason, { hint });
  };
  if (await isMountPoint(dataDir)) refuse(`${dataDir} is a mount point`, "mount the disk on the parent directory");
  await access(dirname(dataDir), constants.W_OK).catch((error: unknown) =>
    refuse(errorMessage(error), "make that directory writable for PostgreSQL's user"),
  );
  const { dev } = await stat(dataDir);
  for (const name of await readdir(dataDir)) {
    const [path, entry] = [join(dataDir, name), await ifExists(lstat(join(dataDir, name)))];
    if (entry?.isDirectory() && (entry.dev !== dev || (await isMountPoint(path))))
      refuse(`${path} is a mount point`, "mount the disk elsewhere, and use a symbolic link");
    if (entry?.isSymbolicLink() && name !== WAL_LINK && isPostgresEntry(name)) refuse(`${path} is a symbolic link`);
  }
  const external = await listExternalDirs(dataDir);
  for (const oid of await readdir(join(dataDir, "pg_tblspc")))
    if (!external.some(({ link }) => link === tablespaceLink(oid))) refuse(`tablespace ${oid} is inside ${dataDir}`);
  for (const { path } of external) if (isInside(path, dataDir)) refuse(`${path} is inside ${dataDir}`);
  for (const path of [`${dataDir}.old`, ...external.map((each) => join(each.path, OLD_SUBDIR))])
    if (await exists(path)) refuse(`${path} exists`, "wait until the sidecar has removed it, or move it away");
}
