/**
 * Like the sidecar, a command run as root switches to the PostgreSQL OS user before it accesses a node's directories:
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

/** Binaries located as root, which may have had to copy them to where the PostgreSQL OS user can execute them. */
let foundAsRoot: Fitting | null = null;

/** Permanently drops root privileges, if any. Acquire everything that requires root beforehand. */
export async function leaveRootFor(node: NodeConfig): Promise<void> {
  if (!isRoot()) return;
  const user = await userOf(node);
  // If there are no binaries, `postgresOf` reports the reason later.
  foundAsRoot = await programsOf(node, user).catch(() => null);
  becomeForGood(user);
}

/** Like `leaveRootFor`, for a data directory that may not belong to a node yet. */
export async function leaveRootForOwner(dataDir: string): Promise<void> {
  if (isRoot()) becomeForGood(await chooseOsUser({ dataDir }));
}

/** Also drops root privileges. @throws if no PostgreSQL binaries are found. */
export async function postgresOf(node: NodeConfig): Promise<{ readonly user: OsUser; readonly binaries: Binaries }> {
  await leaveRootFor(node);
  const user = await chooseOsUser({});
  const { binaries } = foundAsRoot ?? (await programsOf(node, user));
  return { user, binaries };
}

/**
 * Reads a file in a node's directories for a command that must remain root. Uses the privileges of the PostgreSQL OS
 * user, who could have placed a symbolic link or a FIFO there.
 */
export async function readOfNode(node: NodeConfig, path: string): Promise<string> {
  if (!isRoot()) return readFile(path, "utf8");
  // The PostgreSQL OS user may be unable to distinguish a missing directory from an inaccessible one.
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
