/**
 * Manages a data directory that a clone replaced because its WAL was damaged. The sidecar never deletes it and keeps at
 * most one, so the node is not automatically recloned again until an operator removes it.
 */

import { rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Problem, WalDamage } from "../../core/messages/postgres_facts.js";
import { privileged } from "../../platform/deployment.js";
import { exists } from "../../platform/exists.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { readControlData } from "../data_directory/control_data.js";
import { listExternalDirs } from "../data_directory/external_dirs.js";
import { isTablespacesDir } from "./clone_marker.js";

/** The subdirectory of a tablespace or linked pg_wal that holds the old contents. */
export const DAMAGED_SUBDIR = "quorate_damaged";

const CHECK_INTERVAL_MS = 5_000;

export function damagedDirOf(dataDir: string): string {
  return `${dataDir}.damaged`;
}

/** Returns the retained directories that exist. The current data uses none of them. */
export async function listDamagedDirs(dataDir: string): Promise<string[]> {
  const damagedDir = damagedDirOf(dataDir);
  const inUse = (await listExternalDirs(dataDir)).map(({ path }) => path);
  const linked = (await listExternalDirs(damagedDir))
    .map(({ path }) => path)
    .filter((path) => !inUse.includes(path) && (basename(path) === DAMAGED_SUBDIR || isTablespacesDir(dirname(path))));
  const kept: string[] = [];
  for (const path of new Set([damagedDir, ...linked, ...inUse.map((path) => join(path, DAMAGED_SUBDIR))]))
    if (await exists(path)) kept.push(path);
  return kept;
}

/**
 * pg_rewind makes pg_wal identical to the source's, including subdirectories. It therefore must not run on a node that
 * retains damaged data there. Anything found there afterwards was copied from the source and must not be mistaken for
 * this node's.
 */
export async function guardKeptWal(dataDir: string, rewind: () => Promise<void>): Promise<void> {
  const kept = join(dataDir, "pg_wal", DAMAGED_SUBDIR);
  if (await exists(kept)) throw new Error(`pg_rewind would remove ${kept}`);
  try {
    await rewind();
  } finally {
    await rm(kept, { recursive: true, force: true });
  }
}

function removeCommand(kept: readonly string[]): string {
  return privileged(`rm -r ${kept.map(shellQuote).join(" ")}`);
}

export async function describeDamage(dataDir: string, detail: string): Promise<WalDamage> {
  const { systemIdentifier } = await readControlData(dataDir);
  const kept = await listDamagedDirs(dataDir);
  const blocker =
    kept.length === 0
      ? null
      : "the damaged data from an earlier reclone still exists. Hint: check this node's storage, then move that " +
        `data elsewhere or run \`${removeCommand(kept)}\`. The node is then recloned automatically`;
  return { detail, systemIdentifier: String(systemIdentifier), blocker };
}

interface Reporting {
  readonly reportProblems: (source: string, reportProblems: readonly Problem[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
}

/** Reports the retained directories in `quorate status` until they are removed. */
export class DamagedDataMonitor {
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly options: Reporting,
    private readonly dataDir: string,
    private readonly closing: AbortSignal,
  ) {}

  /** Never rejects. */
  async check(): Promise<void> {
    if (this.closing.aborted) return;
    try {
      const kept = await listDamagedDirs(this.dataDir);
      const text = `this node was recloned because of damaged WAL; its old data is kept in ${kept.join(" and ")}`;
      const next = `the cluster does not need this data. Find the cause of the damage, then run \`${removeCommand(kept)}\``;
      this.options.reportProblems("damaged_data", kept.length === 0 ? [] : [{ code: "damaged_data_kept", text, next }]);
      if (kept.length === 0) return;
    } catch (error) {
      this.options.warn(`could not check for old damaged data in ${damagedDirOf(this.dataDir)}`, error);
      return;
    }
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.check(), CHECK_INTERVAL_MS).unref();
  }
}
