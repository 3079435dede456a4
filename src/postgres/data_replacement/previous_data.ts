/**
 * Previous data: a data directory that `quorate restore` replaced, and that `--undo` returns to. It is next to the data
 * directory, with a marker, and only an operator removes it: design/backups.md#committing-a-restore
 */
import { rm } from "node:fs/promises";
import { dirname } from "node:path";
import * as z from "zod";
import type { PreviousDataDeletion } from "../../core/retention/facts.js";
import { formatLsn, parseLsn } from "../../core/wal/lsn.js";
import type { Position, Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { exists } from "../../platform/exists.js";
import { readJsonFile, writeJsonFile } from "../../platform/json_file.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { deleteDirectory, finishDeletion, REMOVING } from "./deletion.js";
import { keptPath, listSuffixes } from "./kept_data.js";
import { PREVIOUS_SUBDIR_PREFIX } from "./part_exchange.js";

export interface PreviousData {
  /** The end of the directory's name: the term, with a suffix such as `-2` if that name was taken. */
  readonly id: string;
  /** The term of the restore or undo that replaced it. */
  readonly term: Term;
  readonly dir: string;
  /** Where its WAL ends. Null if the marker is unreadable, or if an undo has begun to promote it. */
  readonly position: Position | null;
  /** Where its WAL ended when it was replaced. Null if the marker is unreadable. */
  readonly replacedAt: Position | null;
  /** The term of the last undo that began to promote it. */
  readonly promotedTo: Term | null;
  /** Its last WAL has reached the archive. */
  readonly archived: boolean;
}

interface Node {
  readonly dataDir: string;
  readonly user: OsUser;
}

const NAME = /^((\d{1,10})(?:-\d+)?)(?:\.json)?$/;
const TIMELINE = z.int().nonnegative().transform(BigInt);
const MARKER = z.object({
  timeline: TIMELINE,
  lsn: z
    .string()
    .regex(/^[0-9A-F]{1,8}\/[0-9A-F]{1,8}$/)
    .transform(parseLsn),
  promoted_to: TIMELINE.nullable(),
  archived: z.boolean(),
});

const prefixOf = (dataDir: string) => keptPath(dataDir, "previous");
const markerPath = (dir: string) => `${dir}.json`;

/** Newest first. */
export async function listPreviousData(dataDir: string): Promise<PreviousData[]> {
  const present: PreviousData[] = [];
  for (const previous of await listMarked(dataDir)) if (await exists(previous.dir)) present.push(previous);
  return present;
}

/** Includes markers without a directory: before a swap, or after the directory has become the node's data again. */
async function listMarked(dataDir: string): Promise<PreviousData[]> {
  const found = new Map<string, Term>();
  for (const suffix of await listSuffixes(prefixOf(dataDir))) {
    // The marker is written first, so a directory without one belongs to an operator.
    if (!suffix.endsWith(".json")) continue;
    const [, id, term] = NAME.exec(suffix) ?? [];
    if (id !== undefined && term !== undefined) found.set(id, BigInt(term));
  }
  const all = await Promise.all([...found].map(([id, term]) => read(id, term, `${prefixOf(dataDir)}${id}`)));
  return all.sort((a, b) => Number(b.term - a.term) || a.id.localeCompare(b.id));
}

/** A directory with a damaged marker is still listed, so that it is not overlooked. */
async function read(id: string, term: Term, dir: string): Promise<PreviousData> {
  const { value: marker } = await readJsonFile(markerPath(dir), MARKER);
  if (marker === null) return { id, term, dir, position: null, replacedAt: null, promotedTo: null, archived: false };
  const { timeline, lsn, promoted_to: promotedTo, archived } = marker;
  const replacedAt = { timeline, lsn };
  return { id, term, dir, position: promotedTo === null ? replacedAt : null, replacedAt, promotedTo, archived };
}

type Marker = Pick<PreviousData, "dir" | "promotedTo" | "archived"> & { readonly replacedAt: Position };

export function writePreviousMarker({ dir, replacedAt, promotedTo, archived }: Marker, user: OsUser): Promise<void> {
  const marker: z.input<typeof MARKER> = {
    timeline: Number(replacedAt.timeline),
    lsn: formatLsn(replacedAt.lsn),
    promoted_to: promotedTo === null ? null : Number(promotedTo),
    archived,
  };
  return writeJsonFile(markerPath(dir), marker, { user });
}

/** Prepares to keep the node's data as previous data, and returns the paths for the swap. */
export async function markPreviousData(
  { dataDir, user }: Node,
  { term, position }: { readonly term: Term; readonly position: Position },
): Promise<{ readonly oldDir: string; readonly oldPart: string }> {
  const pathsOf = (id: string) => ({ oldDir: `${prefixOf(dataDir)}${id}`, oldPart: `${PREVIOUS_SUBDIR_PREFIX}${id}` });
  for (const { id, dir, promotedTo } of await listMarked(dataDir)) {
    if (await exists(dir)) continue;
    // The undo of this term swapped the directory in and then lost the election. The next undo needs it again.
    if (promotedTo === term) return pathsOf(id);
    await rm(markerPath(dir), { force: true });
  }
  let paths = pathsOf(String(term));
  for (let suffix = 2; await exists(paths.oldDir); suffix++) paths = pathsOf(`${term}-${suffix}`);
  await writePreviousMarker({ dir: paths.oldDir, replacedAt: position, promotedTo: null, archived: false }, user);
  return paths;
}

export async function removePreviousData(
  dataDir: string,
  { dir }: Pick<PreviousData, "dir">,
  deletion: PreviousDataDeletion,
): Promise<void> {
  // Listed first, because a swap may write a marker during the deletion.
  const obsolete = [dir];
  for (const marked of await listMarked(dataDir)) if (!(await exists(marked.dir))) obsolete.push(marked.dir);
  await deleteDirectory(dir, deletion);
  for (const each of obsolete) if (!(await exists(each))) await rm(markerPath(each), { force: true });
  await syncDirectory(dirname(dir));
}

/** Completes removals that a crash interrupted. */
export async function finishRemovals(dataDir: string): Promise<void> {
  for (const suffix of await listSuffixes(prefixOf(dataDir)))
    if (suffix.endsWith(REMOVING) && NAME.test(suffix.slice(0, -REMOVING.length)))
      await finishDeletion(`${prefixOf(dataDir)}${suffix}`);
}
