/**
 * Names and lists the data that a node keeps beside its live directory, which is PostgreSQL's data directory or the WAL
 * of a witness: docs/development/bootstrap.md#deleting-data
 */
import { readdir, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Term } from "../../core/wal/position.js";
import { exists, listDirectory } from "../../platform/exists.js";
import { listExternalDirs, WAL_LINK } from "../data_directory/external_dirs.js";
import { isTablespacesDir } from "./clone_marker.js";
import { DISCARDED_SUBDIR_PREFIX } from "./part_exchange.js";

/** What follows the name of the live directory and a dot. */
const SUFFIXES = {
  damaged: /^damaged$/,
  damaged_witness: /^damaged\.witness-\d+$/,
  discarded: /^discarded\.\d+(-\d+)?$/,
  stale: /^discarded\.stale-\d+(-\d+)?$/,
  force_removed: /^force_removed\.[0-9a-f]{16}(\.removing)?$/,
} as const;

/** The subdirectory of a tablespace or linked pg_wal that holds the old contents. */
export const DAMAGED_SUBDIR = "quorate_damaged";
const KEPT_SUBDIR = /^quorate_(damaged$|discarded\.|previous\.)/;

/** There is at most one, so the node is not recloned for damaged WAL again until an operator removes it. */
export function damagedDirOf(dataDir: string): string {
  return `${dataDir}.damaged`;
}

/** The files of a witness are small enough to keep several sets, so an earlier one never blocks a repair. */
export function newDamagedWitnessDir(walDir: string): string {
  return `${walDir}.damaged.witness-${Date.now()}`;
}

export function forceRemovedDirOf(liveDir: string, incarnation: string): string {
  return `${liveDir}.force_removed.${incarnation}`;
}

export function incarnationOfDir(forceRemovedDir: string): string {
  return forceRemovedDir.replace(/\.removing$/, "").replace(/^.*\./s, "");
}

/** Unused names for data with commits that the leader of `term` lacks, or for `stale` data that a backup replaced. */
export async function newDiscardedPaths(liveDir: string, term: Term, kind: "discarded" | "stale" = "discarded") {
  const taken = (await listKeptWithParts(liveDir, kind)).map((path) => path.slice(path.lastIndexOf(".") + 1));
  const first = kind === "stale" ? `stale-${term}` : String(term);
  let id = first;
  for (let suffix = 2; taken.includes(id); suffix++) id = `${first}-${suffix}`;
  return { oldDir: `${liveDir}.discarded.${id}`, oldPart: `${DISCARDED_SUBDIR_PREFIX}${id}` };
}

/** The rest of each name in the parent directory that begins with this path. */
export async function listSuffixes(path: string): Promise<string[]> {
  const prefix = basename(path);
  const names = (await listDirectory(dirname(path))).filter((name) => name.startsWith(prefix));
  return names.map((name) => name.slice(prefix.length)).sort();
}

export async function listKept(liveDir: string, kind: keyof typeof SUFFIXES): Promise<string[]> {
  const suffixes = await listSuffixes(`${liveDir}.`);
  return suffixes.filter((suffix) => SUFFIXES[kind].test(suffix)).map((suffix) => `${liveDir}.${suffix}`);
}

/** All paths that an operator has to delete, including those on other disks. The live data uses none of them. */
export async function listKeptWithParts(liveDir: string, kind: "damaged" | "discarded" | "stale"): Promise<string[]> {
  const isPart = (name: string) => name.startsWith("quorate_") && SUFFIXES[kind].test(name.slice("quorate_".length));
  const inUse = (await listExternalDirs(liveDir)).map(({ path }) => path);
  const kept = new Set<string>();
  for (const dir of await listKept(liveDir, kind)) {
    kept.add(dir);
    for (const { path } of await listExternalDirs(dir)) {
      const isOwn = !inUse.includes(path) && (isPart(basename(path)) || isTablespacesDir(dirname(path)));
      if (isOwn && (await exists(path))) kept.add(path);
    }
  }
  for (const path of inUse) for (const name of (await listDirectory(path)).filter(isPart)) kept.add(join(path, name));
  return [...kept];
}

/**
 * pg_rewind makes pg_wal identical to the source's, including subdirectories. It therefore must not run on a node that
 * keeps data there. Anything found there afterwards was copied from the source and must not be mistaken for this
 * node's.
 */
export async function guardKeptWal(dataDir: string, rewind: () => Promise<void>): Promise<void> {
  const wal = join(dataDir, WAL_LINK);
  const list = async () => (await readdir(wal)).filter((name) => KEPT_SUBDIR.test(name)).map((name) => join(wal, name));
  const kept = await list();
  if (kept.length > 0) throw new Error(`pg_rewind would remove ${kept.join(" and ")}`);
  try {
    await rewind();
  } finally {
    for (const copied of await list()) await rm(copied, { recursive: true, force: true });
  }
}
