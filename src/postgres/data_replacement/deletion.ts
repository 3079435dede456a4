/** Deletes data at an operator's request. Each function takes the facts, and applies the core's rule itself. */

import { mkdir, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { Failure } from "../../core/failure.js";
import type { Deletion, NodeDataDeletion } from "../../core/retention/facts.js";
import { whyKeep } from "../../core/retention/rule.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { exists } from "../../platform/exists.js";
import { keptPath } from "./kept_data.js";
import { discardOldExternalDirs } from "./part_exchange.js";
import { isNonEmpty, renameDurably } from "./swap.js";

export const REMOVING = ".removing";

/** What `quorate reinit` deletes in `data_dir`. Kept data is never among it. */
const DATA_ENTRIES = ["pgdata", "pgdata.clone", "pgdata.old", "pgdata.swap"];
const WITNESS_ENTRIES = ["wal", "wal.new", "wal.old"];

/** @throws Failure with the rule's refusal. */
export function requireDeletable(deletion: Deletion): void {
  const refusal = whyKeep(deletion);
  if (refusal !== null) throw new Failure(refusal.code, refusal.reason, { hint: refusal.nextStep });
}

/**
 * The directory is renamed first, so that a partly deleted one is never taken for a complete copy.
 *
 * Example: power fails when half of `pgdata.previous.7` is deleted. Under that name, `quorate restore --undo` could use
 * it.
 */
export async function deleteDirectory(dir: string, deletion: Deletion): Promise<void> {
  requireDeletable(deletion);
  if (dir.endsWith(REMOVING)) return finishDeletion(dir);
  await finishDeletion(`${dir}${REMOVING}`);
  if (await exists(dir)) await renameDurably(dir, `${dir}${REMOVING}`);
  await finishDeletion(`${dir}${REMOVING}`);
}

/** Deletes a directory that `deleteDirectory` has renamed, with its parts on other disks. */
export async function finishDeletion(renamed: string): Promise<void> {
  await discardOldExternalDirs(renamed);
  await rm(renamed, { recursive: true, force: true });
}

/** In the middle of a swap, only the replaced directory exists. */
export async function hasNodeData(liveDir: string): Promise<boolean> {
  return (await isNonEmpty(liveDir)) || (await isNonEmpty(`${liveDir}.old`));
}

async function listNodeData(nodeDir: string, isWitness: boolean): Promise<string[]> {
  const paths: string[] = [];
  for (const name of [...DATA_ENTRIES, ...(isWitness ? WITNESS_ENTRIES : []), "state"])
    if (await exists(join(nodeDir, name))) paths.push(join(nodeDir, name));
  return paths;
}

/** Moves what `deleteNodeData` would delete to a new directory, in the same order, and returns that directory. */
export async function keepNodeData(nodeDir: string, isWitness: boolean): Promise<string> {
  const keptDir = keptPath(nodeDir, "before_reinit", Date.now());
  await mkdir(keptDir, { mode: 0o700 });
  await syncDirectory(nodeDir);
  for (const path of await listNodeData(nodeDir, isWitness)) {
    await renameDurably(path, join(keptDir, basename(path)));
    await syncDirectory(nodeDir);
  }
  return keptDir;
}

/**
 * Deletes the data and state of a stopped node, and returns their paths. The state is last: a sidecar that finds state
 * without data changes nothing, and the command can be repeated.
 */
export async function deleteNodeData(nodeDir: string, deletion: NodeDataDeletion): Promise<string[]> {
  const paths = await listNodeData(nodeDir, deletion.isWitness);
  await deleteDirectory(join(nodeDir, deletion.isWitness ? "wal" : "pgdata"), deletion);
  // An interrupted command before 0.3.0 left `pgdata.removed`.
  for (const path of [join(nodeDir, "pgdata.removed"), ...paths]) await rm(path, { recursive: true, force: true });
  return paths;
}
