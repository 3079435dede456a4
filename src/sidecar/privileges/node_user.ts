/** Postgres' user of a node of this host, the programs that this user runs, and the files that this user may open. */
import { closeSync, lstatSync, openSync } from "node:fs";
import { join } from "node:path";
import { type NodeConfig, postgresDirOf } from "../../config/cluster_config.js";
import { asUser } from "../../platform/become_user.js";
import { hasCode } from "../../platform/errors.js";
import { chooseOsUser, type OsUser } from "../../platform/os_user.js";
import { type Fitting, findFitting, majorOfData } from "../../postgres/programs/fitting.js";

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
