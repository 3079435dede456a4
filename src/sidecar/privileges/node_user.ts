/** Resolves the PostgreSQL OS user of a local node, the binaries that it runs, and the files that it can open. */
import { closeSync, constants, existsSync, lstatSync, openSync } from "node:fs";
import { join } from "node:path";
import { type NodeConfig, postgresDirOf } from "../../config/cluster_config.js";
import type { Trouble } from "../../core/messages/postgres_facts.js";
import { asUser } from "../../platform/become_user.js";
import { hasCode } from "../../platform/errors.js";
import { chooseOsUser, closedDirectory, type OsUser } from "../../platform/os_user.js";
import { shellWord } from "../../platform/shell_word.js";
import { type Fitting, findFitting, majorOfData } from "../../postgres/programs/fitting.js";
import type { TlsPaths } from "../../tls/material.js";
import { bentAt } from "./out_of_reach.js";

/**
 * Prefers the owner of the state directory: the data directory can be a link that this user could point at another
 * user's data.
 */
export function userOf(node: NodeConfig): Promise<OsUser> {
  const keptBy = lstatSync(join(node.data_dir, "state"), { throwIfNoEntry: false })?.uid ?? null;
  return chooseOsUser({ dataDir: postgresDirOf(node), keptBy });
}

export function programsOf(node: NodeConfig, user: OsUser): Promise<Fitting> {
  const dataDir = postgresDirOf(node);
  const major = user.drop ? asUser(user, () => majorOfData(dataDir)) : majorOfData(dataDir);
  return findFitting({ configured: node.postgres.bin_dir, user, dataDir }, major);
}

export function mayOpen(path: string, flags: number, user: OsUser): boolean {
  try {
    asUser(user, () => closeSync(openSync(path, flags, 0o600)));
    return true;
  } catch (error) {
    if (hasCode(error, "EACCES", "EPERM")) return false;
    throw error;
  }
}

/**
 * TLS files that the PostgreSQL OS user cannot read. A helper process keeps reading them as root, and would disclose
 * any of root's files if another user could redirect their paths.
 */

export interface ClosedFile {
  readonly name: keyof TlsPaths;
  /** Why the file cannot safely be read as root, or null if it can. */
  readonly trouble: Trouble | null;
}

/** Lists the files that the user cannot read. A missing file is reported later, when it is read. */
export async function closedFiles(paths: TlsPaths, user: OsUser): Promise<readonly ClosedFile[]> {
  const closed: ClosedFile[] = [];
  for (const name of ["ca", "cert", "key"] as const) {
    const path = paths[name];
    if (!existsSync(path) || mayOpen(path, constants.O_RDONLY, user)) continue;
    const place = bentAt(path);
    closed.push({ name, trouble: place === null ? null : await troubleOf(path, place, user) });
  }
  return closed;
}

async function troubleOf(path: string, place: string, user: OsUser): Promise<Trouble> {
  const file = shellWord(path);
  const isReachable = (await closedDirectory(user, path)) === null;
  return {
    code: "tls_file_of_root",
    text:
      `sidecar user ${user.name} cannot read ${path}, and reading it as root is unsafe because other users can ` +
      `modify ${place}`,
    next: isReachable
      ? `make the file readable by that user: chown ${user.name} ${file} && chmod 600 ${file}`
      : `copy the file to a directory owned by root and configure that path: install -D -m 600 ${file} ` +
        `/etc/quorate/tls/${shellWord(path.split("/").at(-1) ?? "")}`,
  };
}
