/**
 * Manages a data directory that a clone replaced because its WAL was damaged. The sidecar never deletes it and keeps at
 * most one, so the node is not automatically recloned again until an operator removes it.
 */
import { rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Trouble, WalDamage } from "../../core/messages/postgres_facts.js";
import { exists } from "../../platform/exists.js";
import { shellWord } from "../../platform/shell_word.js";
import { readControlData } from "../data_directory/control_data.js";
import { outsideParts } from "../data_directory/outside_parts.js";
import { isTablespacesDir } from "./clone_marker.js";

/** The subdirectory of a tablespace or linked pg_wal that holds the old contents. */
export const DAMAGED_PART = "quorate_damaged";

const CHECK_EVERY_MS = 5_000;

export function damagedDirOf(dataDir: string): string {
  return `${dataDir}.damaged`;
}

/** Returns the retained directories that exist. The current data uses none of them. */
export async function keptDirectories(dataDir: string): Promise<string[]> {
  const damagedDir = damagedDirOf(dataDir);
  const inUse = (await outsideParts(dataDir)).map(({ path }) => path);
  const linked = (await outsideParts(damagedDir))
    .map(({ path }) => path)
    .filter((path) => !inUse.includes(path) && (basename(path) === DAMAGED_PART || isTablespacesDir(dirname(path))));
  const kept: string[] = [];
  for (const path of new Set([damagedDir, ...linked, ...inUse.map((path) => join(path, DAMAGED_PART))]))
    if (await exists(path)) kept.push(path);
  return kept;
}

/**
 * pg_rewind makes pg_wal identical to the source's, including subdirectories. It therefore must not run on a node that
 * retains damaged data there. Anything found there afterwards was copied from the source and must not be mistaken for
 * this node's.
 */
export async function guardKeptWal(dataDir: string, rewind: () => Promise<void>): Promise<void> {
  const kept = join(dataDir, "pg_wal", DAMAGED_PART);
  if (await exists(kept)) throw new Error(`pg_rewind would remove ${kept}`);
  try {
    await rewind();
  } finally {
    await rm(kept, { recursive: true, force: true });
  }
}

function removal(kept: readonly string[]): string {
  return `sudo rm -r ${kept.map(shellWord).join(" ")}`;
}

export async function describeDamage(dataDir: string, detail: string): Promise<WalDamage> {
  const { systemIdentifier } = await readControlData(dataDir);
  const kept = await keptDirectories(dataDir);
  const obstacle =
    kept.length === 0
      ? null
      : "the damaged data from an earlier reclone still exists. Hint: check this node's storage, then move that " +
        `data elsewhere or run \`${removal(kept)}\`. The node is then recloned automatically`;
  return { detail, systemIdentifier: String(systemIdentifier), obstacle };
}

interface Reporting {
  readonly troubles: (source: string, troubles: readonly Trouble[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
}

/** Reports the retained directories in `quorate status` until they are removed. */
export class DamagedDataWatch {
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
      const kept = await keptDirectories(this.dataDir);
      const text = `this node was recloned because of damaged WAL; its old data is kept in ${kept.join(" and ")}`;
      const next = `the cluster does not need this data. Find the cause of the damage, then run \`${removal(kept)}\``;
      this.options.troubles("damaged_data", kept.length === 0 ? [] : [{ code: "damaged_data_kept", text, next }]);
      if (kept.length === 0) return;
    } catch (error) {
      this.options.warn(`could not check for ${damagedDirOf(this.dataDir)}`, error);
      return;
    }
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.check(), CHECK_EVERY_MS).unref();
  }
}
