/**
 * Replaces a node's incarnation, in steps that survive a crash: design/regions.md#returning-nodes
 *
 * The running sidecar only writes a marker. The next one sets the data aside, replaces the state file and removes the
 * marker, before it starts anything.
 */

import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { NodeConfig } from "../../config/cluster_config.js";
import { Failure } from "../../core/failure.js";
import { type Durable, initialDurable } from "../../core/state/durable.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { discardClone } from "../../postgres/clone/base_backup.js";
import { setDataAside, setWitnessWalAside } from "../../postgres/data_replacement/set_aside.js";
import { finishSwap } from "../../postgres/data_replacement/swap.js";
import { fence, releaseSharedMemory } from "../../postgres/server/fence.js";
import { newIdentity } from "./state.js";

/** Contains the incarnation to replace. */
export const RENEWAL_MARKER = "rejoin";

interface RenewedNode {
  readonly node: Pick<NodeConfig, "witness" | "data_dir">;
  readonly stateDir: string;
  readonly dataDir: string;
  readonly user: OsUser;
  readonly persist: (next: Durable, done: (error: Error | null) => void) => void;
}

/** The directory that a node's incarnation owns: PostgreSQL's data directory, or the WAL of a witness. */
export function liveDirOf(node: RenewedNode["node"], dataDir: string): string {
  return node.witness ? join(node.data_dir, "wal") : dataDir;
}

export function requestRenewal({ stateDir, user }: Pick<RenewedNode, "stateDir" | "user">, incarnation: string) {
  return writeFileDurably({ path: join(stateDir, RENEWAL_MARKER), content: `${incarnation}\n`, user });
}

/** Returns the state with which the sidecar starts. The caller holds the lock of the state directory. */
export async function completeRenewal(renewed: RenewedNode, stored: Durable): Promise<Durable> {
  const marker = join(renewed.stateDir, RENEWAL_MARKER);
  if (!(await exists(marker))) return stored;
  try {
    const isDue = (await readFile(marker, "utf8")).trim() === stored.incarnation;
    const durable = isDue ? await renew(renewed, stored) : stored;
    await rm(marker);
    await syncDirectory(renewed.stateDir);
    return durable;
  } catch (error) {
    throw new Failure(
      "rejoin_failed",
      `could not set the old data aside for quorate readmit: ${errorMessage(error)}. The data was not deleted`,
      { hint: "fix the error and start the sidecar again" },
    );
  }
}

async function renew({ node, dataDir, user, persist }: RenewedNode, old: Durable): Promise<Durable> {
  if (node.witness) await setWitnessWalAside(liveDirOf(node, dataDir), old.incarnation);
  else {
    await fence({ dataDir });
    await releaseSharedMemory(dataDir);
    await finishSwap(dataDir, user);
    await discardClone(`${dataDir}.clone`);
    await setDataAside(dataDir, old.incarnation, user);
  }
  // Without `sawCluster`, the empty nodes of a region could bootstrap a second cluster.
  const initial = initialDurable(old.cluster, old.node, newIdentity());
  const durable = { ...initial, sawCluster: true, location: old.location };
  await promisify(persist)(durable);
  return durable;
}
