/** Copies a data directory without its tables and indexes: design/upgrade.md#the-catalog-copy */
import { copyFile, mkdir, stat, symlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { checkDiskSpace, KEEP_FREE_BYTES } from "../../../../platform/disk_space.js";
import { ifExists } from "../../../../platform/exists.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { segmentName } from "../../../../postgres/data_directory/segment_name.js";
import { forEachFile, isTablespaceLink, listTree, parseRelationFile } from "./tree.js";

export interface CatalogCopy {
  readonly from: string;
  readonly to: string;
  readonly major: number;
  /** The relations that become empty files. One that is missing here is copied, which only costs time. */
  readonly relations: ReadonlySet<string>;
  /** The server is running, so the copy is good only for a rehearsal. */
  readonly isLive: boolean;
  readonly signal: AbortSignal;
}

const OMITTED = /^pg_(replslot|dynshmem|stat|stat_tmp|logical\/\w+|wal\/[^/]+)\/|\/(t\d+_[^/]+|pg_internal\.init.*)$/;
/** The copy, the new catalogs with their WAL, and the staged directory. */
const SPACE_FACTOR = 4;

/** Only reads `from`. No file of the copy is a link to it. */
export async function copyCatalogs({ from, to, major, relations, isLive, signal }: CatalogCopy): Promise<void> {
  const { checkpointTimeline: timeline, checkpointLsn, walSegmentBytes } = await readControlData(from);
  const size = BigInt(walSegmentBytes);
  // The checkpoint record may continue in the next segment.
  const wal = [0n, 1n].map((next) => segmentName({ timeline, number: checkpointLsn / size + next }, size));
  const isNeeded = (path: string) => {
    if (OMITTED.test(path) || (isLive && path.startsWith("pg_twophase/"))) return false;
    if (dirname(path) === "pg_wal") return path.endsWith(".history") || wal.includes(basename(path));
    return !relations.has(parseRelationFile(path).relation);
  };
  const tree = await listTree(from, major);
  const files = tree.files.filter(isNeeded);
  let bytes = 0;
  await forEachFile(files, signal, async (path) => {
    const found = await ifExists(stat(join(from, path)));
    bytes += found?.size ?? 0;
  });
  await checkDiskSpace([{ directory: dirname(to), bytes: SPACE_FACTOR * bytes }], KEEP_FREE_BYTES);

  await mkdir(to, { mode: 0o700 });
  for (const path of tree.directories.filter((each) => !OMITTED.test(each))) {
    const directory = isTablespaceLink(path) ? `${to}.${basename(path)}` : join(to, path);
    await mkdir(directory, { mode: 0o700 });
    if (isTablespaceLink(path)) await symlink(directory, join(to, path));
  }
  const copied = new Set(files);
  await forEachFile(files, signal, (path) => {
    if (!isLive) return copyFile(join(from, path), join(to, path));
    // Only a shutdown writes an unlogged sequence.
    return ifExists(copyFile(join(from, copied.has(`${path}_init`) ? `${path}_init` : path), join(to, path)));
  });
  // A database may have been dropped since its relations were listed.
  await forEachFile(relations, signal, (path) => ifExists(writeFile(join(to, path), "", { mode: 0o600 })));
}
