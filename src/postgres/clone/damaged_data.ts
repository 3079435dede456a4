/**
 * The data directory that a clone replaced because its WAL was damaged. The sidecar never deletes it, and keeps at most one:
 * until an operator removes it, the node does not re-clone automatically again.
 */
import { rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Trouble, WalDamage } from "../../core/messages/postgres_facts.js";
import { exists } from "../../platform/exists.js";
import { shellWord } from "../../platform/shell_word.js";
import { readControlData } from "../data_directory/control_data.js";
import { outsideParts } from "../data_directory/outside_parts.js";
import { isTablespacesDir } from "./clone_marker.js";

/** In the directory of a tablespace or of a linked pg_wal: the old contents. */
export const DAMAGED_PART = "quorate_damaged";

const CHECK_EVERY_MS = 5_000;

export function damagedDirOf(dataDir: string): string {
  return `${dataDir}.damaged`;
}

/** The kept directories that exist. None of them is in use by the current data. */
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
 * pg_rewind makes pg_wal equal to the source's, subdirectories included. So it must not run on a node that keeps data there, and
 * what is there afterwards is a copy of the source's, which must not pass for this node's own.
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
      : `the data of an earlier re-clone is still kept; next: check the storage of this node, then move that data elsewhere or run \`${removal(kept)}\`, and the node re-clones`;
  return { detail, systemIdentifier: String(systemIdentifier), obstacle };
}

interface Reporting {
  readonly troubles: (source: string, troubles: readonly Trouble[]) => void;
  readonly warn: (text: string, cause: unknown) => void;
}

/** Reports the kept directories in `quorate status` until they are gone. */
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
      const text = `this node was re-cloned because of damaged WAL, and its old data is kept in ${kept.join(" and ")}`;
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
