/**
 * A command of root becomes Postgres' user before it touches the directories of a node, as a sidecar does:
 * docs/security/threat-model.md#running-as-root
 */
import { closeSync, constants, openSync, readFileSync } from "node:fs";
import { lstat, readFile } from "node:fs/promises";
import type { NodeConfig } from "../../config/cluster_config.js";
import { asUser, becomeForGood } from "../../platform/become_user.js";
import { chooseOsUser, type OsUser } from "../../platform/os_user.js";
import type { Binaries } from "../../postgres/programs/binaries.js";
import type { Fitting } from "../../postgres/programs/fitting.js";
import { programsOf, userOf } from "./node_user.js";

const isRoot = () => process.geteuid?.() === 0;

/** Root may have had to copy them to where Postgres' user can run them. */
let foundAsRoot: Fitting | null = null;

/** For good. Does nothing unless the process is root. What needs root later must be at hand by then. */
export async function leaveRootFor(node: NodeConfig): Promise<void> {
  if (!isRoot()) return;
  const user = await userOf(node);
  // `postgresOf` says later why there are none.
  foundAsRoot = await programsOf(node, user).catch(() => null);
  becomeForGood(user);
}

/** The same, for a data directory that may belong to no node yet. */
export async function leaveRootForOwner(dataDir: string): Promise<void> {
  if (isRoot()) becomeForGood(await chooseOsUser({ dataDir }));
}

/** Leaves root as well. @throws if there are no programs of Postgres. */
export async function postgresOf(node: NodeConfig): Promise<{ readonly user: OsUser; readonly binaries: Binaries }> {
  await leaveRootFor(node);
  const user = await chooseOsUser({});
  const { binaries } = foundAsRoot ?? (await programsOf(node, user));
  return { user, binaries };
}

/**
 * The text of a file below the directories of a node, for a command that has to stay root. It is read with the rights of
 * Postgres' user, who may have put a link or a pipe there.
 */
export async function readOfNode(node: NodeConfig, path: string): Promise<string> {
  if (!isRoot()) return readFile(path, "utf8");
  // Postgres' user may be unable to tell a missing folder from a closed one.
  await lstat(node.data_dir);
  return asUser(await userOf(node), () => {
    const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      return readFileSync(file, "utf8");
    } finally {
      closeSync(file);
    }
  });
}
