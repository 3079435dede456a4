/** Applies the outcome of an upgrade before the sidecar starts anything. Every step is safe to repeat after a crash. */

import { join } from "node:path";
import type { NodeConfig } from "../../config/cluster_config.js";
import { Failure } from "../../core/failure.js";
import { errorMessage } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { readJsonFile } from "../../platform/json_file.js";
import { readDataMajorVersion } from "../../postgres/binaries/selection.js";
import { finishSwap, renameDurably, swapDirectory } from "../../postgres/data_replacement/swap.js";
import { WitnessDirectories } from "../../postgres/data_replacement/witness_swap.js";
import { fence } from "../../postgres/server/fence.js";
import type { NodeEnvironment } from "../../sidecar/node/environment.js";
import { liveDirOf } from "../../sidecar/node/renewal.js";
import { type UpgradeRecord, upgradeRecordShape } from "./schema.js";
import { requireShutDownAt } from "./service/files/checkpoint.js";
import { scratchPaths } from "./service/files/scratch.js";
import { UpgradeRecordFile, upgradeRecordPath } from "./service/record_file.js";

export async function resumeUpgrade(node: NodeConfig, environment: NodeEnvironment, warn: (text: string) => void) {
  try {
    const liveDir = liveDirOf(node, environment.dataDir);
    const record = await readRecord(environment, liveDir, warn);
    const upgrade = new UpgradeRecordFile(environment, record);
    if (record === null || record.swapped) return upgrade;
    const { id } = record.plan;
    if ((await upgrade.apply(id, { kind: "withdraw" })).outcome !== "commit") return upgrade;
    await (node.witness ? swapWitnessWal(liveDir) : swapData(environment, record));
    await upgrade.update(id, { swapped: true });
    return upgrade;
  } catch (error) {
    await environment.lock.release();
    throw new Failure(
      "upgrade_failed",
      `could not complete the major upgrade on this node: ${errorMessage(error)}. No data was deleted`,
      {
        hint:
          `fix the error and start the sidecar again. If the other nodes are healthy, quorate reinit ${node.id} ` +
          "also repairs it",
      },
    );
  }
}

/** Without a staged directory, the record can no longer change which version this node starts. */
async function readRecord({ stateDir, durable }: NodeEnvironment, liveDir: string, warn: (text: string) => void) {
  const path = upgradeRecordPath(stateDir);
  const file = await readJsonFile(path, upgradeRecordShape);
  if (file.kind === "damaged") {
    const text = `could not read ${path}: ${file.reason}`;
    if (await exists(scratchPaths(liveDir).staged)) throw new Error(text);
    warn(`${text}. The file is ignored.`);
  }
  return file.value?.incarnation === durable.incarnation ? file.value : null;
}

async function swapData({ dataDir, user, programs }: NodeEnvironment, { plan, checkpoint }: UpgradeRecord) {
  const oldDir = `${dataDir}.old`;
  await finishSwap(dataDir, user);
  if ((await readDataMajorVersion(dataDir)) !== plan.to) {
    // A server that was started by hand would have changed the linked files.
    await fence({ dataDir });
    await requireShutDownAt(dataDir, { timeline: BigInt(plan.term), lsn: BigInt(checkpoint ?? 0) });
    await swapDirectory({ dataDir, cloneDir: scratchPaths(dataDir).staged, oldDir, user });
  }
  // As pg_upgrade does. Both directories share their files, so the old one must never start again.
  const control = join(oldDir, "global", "pg_control");
  if (await exists(control)) await renameDurably(control, `${control}.old`);
  await programs?.select(plan.to);
}

async function swapWitnessWal(dir: string): Promise<void> {
  const directories = new WitnessDirectories(dir);
  const { staged } = scratchPaths(dir);
  if (await exists(staged)) {
    await directories.discardClone();
    await renameDurably(staged, directories.next);
  }
  if (await exists(directories.next)) await directories.swap(null);
}
