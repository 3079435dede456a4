/**
 * Swaps a complete clone into the place of the data, in steps that a crash cannot break. Also deletes the replaced data
 * when the core says so.
 */

import { readdir, readFile, rename, rm } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import * as z from "zod";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/os_user.js";
import { shellWord } from "../../platform/shell_word.js";
import { clearRewindMarker } from "../data_directory/data_dir.js";
import { readCloneMarker, removeCloneMarker } from "./clone_marker.js";
import { discardOldParts, exchange, OLD_PART, refuseStrangers, stagedName, stagedParts } from "./part_exchange.js";

/** The three directories of a swap, all on one filesystem. */
export interface SwapPlaces {
  readonly dataDir: string;
  /** A clone whose marker says `complete`. */
  readonly cloneDir: string;
  /** Takes the old data. Must not exist. */
  readonly oldDir: string;
  /** Takes the old contents within each tablespace and a linked pg_wal. `OLD_PART` by default. */
  readonly oldPart?: string;
}

/** The swap was refused, or the directories contradict its marker. No data was deleted. */
export class SwapRefused extends Error {
  override readonly name = "SwapRefused";
}

/**
 * Puts the clone in the place of the data, which is kept in `oldDir`. Postgres must be stopped.
 *
 * The sidecar writes a marker, then renames two directories, and syncs each step before the next. So after a crash the
 * directories that exist show which step is next (`finishSwap`):
 *
 *     marker   data    clone   old     next step
 *     yes      old     yes     no      move the data aside
 *     yes      no      yes     old     exchange the contents of tablespaces and linked WAL, then move the clone in
 *     yes      clone   no      old     remove the markers
 *
 * The core decides before the marker is written. So a swap with a marker is always finished, and never undone.
 */
export async function swap(places: SwapPlaces & { readonly user: OsUser }): Promise<void> {
  const { dataDir, cloneDir, oldDir, oldPart = OLD_PART, user } = resolved(places);
  if ((await readSwapMarker(dataDir)) !== null)
    throw new SwapRefused(`a swap of ${dataDir} is not finished yet: finish it first`);
  const clone = await readCloneMarker(cloneDir);
  if (clone.kind !== "complete" || !(await exists(cloneDir))) {
    throw new SwapRefused(`${cloneDir} is no complete clone (${clone.kind}): clone again; the data stays where it is`);
  }
  if (await exists(oldDir)) throw inTheWay({ dataDir, oldDir });
  const hadData = await holdsAnything(dataDir);
  const parts = await stagedParts(cloneDir, clone.tablespacesDir);
  for (const part of parts) await refuseStrangers(dataDir, part, oldPart);
  const intent: Intent = { cloneDir, oldDir, oldPart, hadData, parts, staged: stagedName(clone.tablespacesDir) };
  await writeFileDurably({ path: swapMarkerPath(dataDir), content: `${JSON.stringify(intent)}\n`, user });
  await finishSwap(dataDir, user);
}

/** Before a clone: a person may have moved the data aside to `oldDir`, which the swap would refuse after everything is copied. */
export async function refuseOnlyCopy({ dataDir, oldDir }: Pick<SwapPlaces, "dataDir" | "oldDir">): Promise<void> {
  if ((await exists(oldDir)) && !(await holdsAnything(dataDir))) throw inTheWay({ dataDir, oldDir });
}

function inTheWay({ dataDir, oldDir }: Pick<SwapPlaces, "dataDir" | "oldDir">): SwapRefused {
  return new SwapRefused(
    `${oldDir} may be the only copy of its data, and a clone needs this name; next: mv ${shellWord(oldDir)} ${shellWord(`${dataDir}.kept`)}`,
  );
}

/** Finishes a swap that a crash interrupted. Call it before any other code looks at `dataDir`. */
export async function finishSwap(dataDir: string, user: OsUser): Promise<"nothing_to_do" | "finished"> {
  const data = resolve(dataDir);
  const intent = await readSwapMarker(data);
  if (intent === null) return "nothing_to_do";
  const { cloneDir, oldDir, oldPart, hadData, parts, staged } = intent;
  if (await exists(cloneDir)) {
    if (hadData && !(await exists(oldDir))) await moveSynced(data, oldDir);
    for (const part of parts) await exchange({ oldDir, oldPart, part, staged, user });
    // The rename replaces an empty directory, and fails at one that holds files.
    await moveSynced(cloneDir, data);
  }
  if (!(await exists(data)) || (hadData && !(await exists(oldDir)))) {
    throw new SwapRefused(
      `a swap was interrupted, and ${data} or ${oldDir} has gone since: put it back, then remove ${swapMarkerPath(data)}`,
    );
  }
  await removeCloneMarker(cloneDir);
  // The remains of a rewind were moved aside with the old data.
  await clearRewindMarker(data);
  await rm(swapMarkerPath(data), { force: true });
  await syncDirectory(dirname(data));
  return "finished";
}

/** Deletes the data that a clone replaced. Refuses while a swap is pending, and if `oldDir` may be the only copy. */
export async function discardOld(places: Pick<SwapPlaces, "dataDir" | "oldDir">): Promise<void> {
  const dataDir = resolve(places.dataDir);
  const oldDir = resolve(places.oldDir);
  if ((await readSwapMarker(dataDir)) !== null)
    throw new SwapRefused(`a swap of ${dataDir} is not finished yet: finish it first`);
  if (dataDir === oldDir || dataDir.startsWith(`${oldDir}/`))
    throw new SwapRefused(`${oldDir} is or holds the data itself`);
  if (!(await holdsAnything(dataDir)))
    throw new SwapRefused(`${dataDir} is empty: ${oldDir} may be the only copy, and is kept`);
  await discardOldParts(oldDir);
  await rm(oldDir, { recursive: true, force: true });
  await syncDirectory(dirname(oldDir));
}

const PART = z.object({ link: z.string().min(1), path: z.string().min(1) });
const INTENT = z.object({
  cloneDir: z.string().min(1),
  oldDir: z.string().min(1),
  hadData: z.boolean(),
  // An earlier version wrote neither: its clones had all parts beside the data.
  parts: z.array(PART).default([]),
  staged: z.string().default(""),
  oldPart: z.string().min(1).default(OLD_PART),
});
type Intent = z.infer<typeof INTENT>;

export function swapMarkerPath(dataDir: string): string {
  return `${resolve(dataDir)}.swap`;
}

async function readSwapMarker(dataDir: string): Promise<Intent | null> {
  const path = swapMarkerPath(dataDir);
  try {
    return INTENT.parse(JSON.parse(await readFile(path, "utf8")));
  } catch (cause) {
    if (hasCode(cause, "ENOENT")) return null;
    throw new SwapRefused(`${path} cannot be read: look at the directories beside it, then remove it by hand`, {
      cause,
    });
  }
}

async function moveSynced(from: string, to: string): Promise<void> {
  try {
    await rename(from, to);
  } catch (cause) {
    if (hasCode(cause, "EXDEV"))
      throw new SwapRefused(`${from} and ${to} are on different filesystems: put the clone beside the data`, { cause });
    throw new SwapRefused(`cannot move ${from} to ${to}; nothing was deleted: clear the way, then start again`, {
      cause,
    });
  }
  for (const parent of new Set([dirname(from), dirname(to)])) await syncDirectory(parent);
}

/** False also for a missing directory: before a first clone there is none, or an empty one that an operator made. */
async function holdsAnything(path: string): Promise<boolean> {
  try {
    return (await readdir(path)).length > 0;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return false;
    throw error;
  }
}

function resolved<T extends SwapPlaces>(places: T): T {
  return {
    ...places,
    dataDir: resolve(places.dataDir),
    cloneDir: resolve(places.cloneDir),
    oldDir: resolve(places.oldDir),
  };
}
