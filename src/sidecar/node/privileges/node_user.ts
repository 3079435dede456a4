/** Resolves the PostgreSQL OS user of a local node, the binaries that it runs, and the files that it can open. */

import { closeSync, constants, existsSync, lstatSync, openSync } from "node:fs";
import { join } from "node:path";
import { type NodeConfig, postgresDirOf } from "../../../config/cluster_config.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import { inKubernetes } from "../../../platform/deployment.js";
import { hasCode } from "../../../platform/errors.js";
import { findUnsafeComponent } from "../../../platform/path_safety.js";
import { chooseOsUser, findInaccessibleDirectory, type OsUser } from "../../../platform/process/os_user.js";
import { asUser } from "../../../platform/process/switch_user.js";
import { shellQuote } from "../../../platform/shell_quote.js";
import type { TlsPaths } from "../../../platform/tls/material.js";
import {
  type BinarySelection,
  readDataMajorVersionSync,
  selectBinariesFor,
} from "../../../postgres/binaries/selection.js";

/**
 * Prefers the owner of the state directory: the data directory can be a link that this user could point at another
 * user's data.
 */
export function resolveNodeUser(node: NodeConfig): Promise<OsUser> {
  const stateOwnerUid = lstatSync(join(node.data_dir, "state"), { throwIfNoEntry: false })?.uid ?? null;
  return chooseOsUser({ dataDir: postgresDirOf(node), stateOwnerUid });
}

export function findNodeBinaries(node: NodeConfig, user: OsUser): Promise<BinarySelection> {
  const dataDir = postgresDirOf(node);
  const major = user.drop ? asUser(user, () => readDataMajorVersionSync(dataDir)) : readDataMajorVersionSync(dataDir);
  return selectBinariesFor(
    { configured: node.postgres.bin_dir, upgraded: node.postgres.upgrade_bin_dir, user, dataDir },
    major,
  );
}

export function canOpenAs(path: string, flags: number, user: OsUser): boolean {
  try {
    asUser(user, () => closeSync(openSync(path, flags, 0o600)));
    return true;
  } catch (error) {
    if (hasCode(error, "EACCES", "EPERM")) return false;
    throw error;
  }
}

/**
 * A TLS file that the PostgreSQL OS user cannot read. A helper process keeps reading it as root, and would disclose
 * any of root's files if another user could redirect its path.
 */
export interface UnreadableFile {
  readonly name: keyof TlsPaths;
  /** Why the file cannot safely be read as root, or null if it can. */
  readonly problem: Problem | null;
}

/** Lists the files that the user cannot read. A missing file is reported later, when it is read. */
export async function findUnreadableFiles(paths: TlsPaths, user: OsUser): Promise<readonly UnreadableFile[]> {
  const unreadable: UnreadableFile[] = [];
  for (const name of ["ca", "cert", "key"] as const) {
    const path = paths[name];
    if (!existsSync(path) || canOpenAs(path, constants.O_RDONLY, user)) continue;
    const unsafePath = findUnsafeComponent(path);
    unreadable.push({ name, problem: unsafePath === null ? null : await unsafePathProblem(path, unsafePath, user) });
  }
  return unreadable;
}

async function unsafePathProblem(path: string, unsafePath: string, user: OsUser): Promise<Problem> {
  const file = shellQuote(path);
  const isReachable = (await findInaccessibleDirectory(user, path)) === null;
  return {
    code: "tls_file_of_root",
    text:
      `sidecar user ${user.name} cannot read ${path}, and reading it as root is unsafe because other users can ` +
      `modify ${unsafePath}`,
    next: inKubernetes()
      ? "run the pod as a user other than root, with securityContext.runAsUser and fsGroup"
      : isReachable
        ? `make the file readable by that user: chown ${user.name} ${file} && chmod 600 ${file}`
        : `copy the file to a directory owned by root and configure that path: install -D -m 600 ${file} ` +
          `/etc/quorate/tls/${shellQuote(path.split("/").at(-1) ?? "")}`,
  };
}
