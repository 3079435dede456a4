/** Postgres' user of a node of this host, the programs that this user runs, and the files that this user may open. */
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

/** The data may be a link, which this user could bend to the folder of another user. The state tells who ran the sidecar. */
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

/*
 * TLS files that Postgres' user may not read. A small process goes on to read them as root, and would print any file of root's if
 * somebody else could bend their paths.
 */

export interface ClosedFile {
  readonly name: keyof TlsPaths;
  /** Why no process of root may read it for the sidecar; null: it may. */
  readonly trouble: Trouble | null;
}

/** The files that this user may not read. A missing one is for whoever reads it. */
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
    text: `${user.name}, as whom the sidecar runs, may not read ${path}, and others than root can change ${place} on the way to it`,
    next: isReachable
      ? `let that user have it: chown ${user.name} ${file} && chmod 600 ${file}`
      : `copy it to a folder of root's, and name it there: install -D -m 600 ${file} /etc/quorate/tls/${shellWord(path.split("/").at(-1) ?? "")}`,
  };
}
