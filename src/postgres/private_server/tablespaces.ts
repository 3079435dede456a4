/**
 * Replaying CREATE TABLESPACE links the directory that the WAL names. That is the tablespace of the node's own server,
 * whose files a private server would then overwrite: docs/development/postgres.md#private-servers
 *
 * pg_tblspc is therefore read-only while a private server runs, and PostgreSQL exits at such a record. The link is
 * created here, and the record's location is emptied, so that PostgreSQL uses whatever pg_tblspc already contains.
 */
import { randomBytes } from "node:crypto";
import { chmod, mkdir, open, readdir, rm, rmdir, stat, symlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { type Lsn, parseLsn } from "../../core/wal/lsn.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/os_user.js";
import { crc32c } from "../data_directory/crc32c.js";
import { linkTarget, listExternalDirs, tablespaceLink, WAL_LINK } from "../data_directory/external_dirs.js";
import { isTablespaceVersionDir } from "../data_directory/missing_disks.js";
import { directoryKeyAt, tablespacesOfOtherServers } from "../data_directory/other_postgres.js";
import { segmentName } from "../data_directory/segment_name.js";
import { PAGE_BYTES, RECORD_HEADER_BYTES } from "../data_directory/wal_records.js";
import { segmentTimeline } from "../data_directory/wal_scan.js";
import type { PrivateServerOptions } from "./options.js";

/** The subdirectory in which a restored copy keeps its part of one of the node's disks. */
export const RESTORED_SUBDIR_PREFIX = "quorate_restored.";

const linksDir = (dir: string) => join(dir, "pg_tblspc");

export function lockTablespaceLinks(dir: string): Promise<void> {
  return chmod(linksDir(dir), 0o500);
}

export async function unlockTablespaceLinks(dir: string): Promise<void> {
  if (await exists(linksDir(dir))) await chmod(linksDir(dir), 0o700);
}

/** A replayed DROP TABLESPACE empties the directory, but cannot remove its link. */
export async function removeDroppedTablespaces(dir: string): Promise<void> {
  if (await exists(join(dir, "backup_label"))) return;
  for (const { link, path } of await listExternalDirs(dir)) {
    // An empty mount point may be a disk that is not mounted.
    if (link === WAL_LINK || !isGenerated(path) || !(await exists(path)) || (await readdir(path)).length > 0) continue;
    await rm(join(dir, link));
    await rmdir(path);
  }
  await syncDirectory(linksDir(dir));
}

function isGenerated(path: string): boolean {
  return basename(path).startsWith("quorate_") || /\.tablespaces\.[0-9a-f]{12}$/.test(dirname(path));
}

const CREATE = /CONTEXT: +WAL redo at ([0-9A-F]+\/[0-9A-F]+) for Tablespace\/CREATE: (\d+) "(.*)"$/m;
/** Replay that restarts before a DROP TABLESPACE writes to that tablespace again. */
const MISSING = /(?:FATAL|PANIC): +could not create (?:missing )?directory "pg_tblspc\/(\d+)/;

export interface FailedRun {
  readonly log: string;
  readonly startedAtMs: number;
  readonly segmentBytes: number;
}

/**
 * Provides the tablespace for whose lack a run has failed.
 * @returns the segments that were changed, or null if the run failed for another reason.
 */
export async function provideTablespace(options: PrivateServerOptions, run: FailedRun): Promise<string[] | null> {
  const [, at, created, location = ""] = CREATE.exec(run.log) ?? [];
  const oid = created ?? MISSING.exec(run.log)?.[1];
  if (oid === undefined) return null;
  const link = join(options.dir, tablespaceLink(oid));
  const isNew = (await linkTarget(link)) === null && !(await exists(link));
  if (isNew) await createLocation(options, oid, created !== undefined && location === "");
  if (at === undefined || location === "") return isNew ? [] : null;
  await removeStrayVersionDir(options, location, run.startedAtMs);
  return emptyLocation(options, parseLsn(at), run.segmentBytes);
}

async function createLocation(options: PrivateServerOptions, oid: string, isInPlace: boolean): Promise<void> {
  const { dir, user } = options;
  const link = join(dir, tablespaceLink(oid));
  const path = isInPlace ? link : await chooseLocation(options, oid);
  // The link comes first, because the directory is found through it when the copy is removed.
  if (!isInPlace) await symlink(path, link);
  await syncDirectory(linksDir(dir));
  await makeOwnDirectory(path, user);
}

/** Creates a directory and its missing parent, durably. */
export async function makeOwnDirectory(path: string, user: OsUser): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o700 });
  for (const created of new Set([first ?? path, path])) {
    await chownToUser(user, created);
    await syncDirectory(dirname(created));
  }
}

async function chooseLocation({ dir, nodeDataDir }: PrivateServerOptions, oid: string): Promise<string> {
  const own = nodeDataDir === undefined ? [] : await listExternalDirs(nodeDataDir);
  const disk = own.find(({ link }) => link === tablespaceLink(oid))?.path;
  if (disk === undefined || isGenerated(disk)) return join(`${dir}.tablespaces.${randomBytes(6).toString("hex")}`, oid);
  // A swap expects the same subdirectory name on every disk.
  const used = (await listExternalDirs(dir)).map(({ path }) => basename(path));
  const subdirectory = used.find((name) => name.startsWith(RESTORED_SUBDIR_PREFIX));
  return join(disk, subdirectory ?? `${RESTORED_SUBDIR_PREFIX}${randomBytes(6).toString("hex")}`);
}

/** PostgreSQL creates `PG_15_…` in the original location before it fails. That would block a new tablespace there. */
async function removeStrayVersionDir(options: PrivateServerOptions, location: string, sinceMs: number): Promise<void> {
  const key = directoryKeyAt(location);
  const own = options.nodeDataDir === undefined ? [] : await listExternalDirs(options.nodeDataDir);
  if (key === null || tablespacesOfOtherServers(null).has(key)) return;
  if ([...own, ...(await listExternalDirs(options.dir))].some(({ path }) => directoryKeyAt(path) === key)) return;
  const names = await readdir(location).catch((error: unknown) => {
    if (hasCode(error, "EACCES")) return [];
    throw error;
  });
  for (const name of names.filter(isTablespaceVersionDir)) {
    const path = join(location, name);
    if ((await stat(path)).mtimeMs >= sinceMs && (await readdir(path)).length === 0) await rmdir(path);
  }
}

const CRC_OFFSET = 20;
const RMGR_OFFSET = 17;
const RMGR_TABLESPACE = 5;

/** Changes the record in pg_wal. Returns null if it is not a CREATE TABLESPACE with a location. */
async function emptyLocation(options: PrivateServerOptions, at: Lsn, segmentBytes: number): Promise<string[] | null> {
  const size = BigInt(segmentBytes);
  const nameOf = (lsn: Lsn) =>
    segmentName({ timeline: segmentTimeline(options.history, lsn / size, size), number: lsn / size }, size);
  const access = async (bytes: Buffer, write: boolean) => {
    const pieces = recordPieces(at, bytes.length, size);
    for (const { lsn, from, length } of pieces) {
      const file = await open(join(options.dir, "pg_wal", nameOf(lsn)), "rs+");
      const position = Number(lsn % size);
      await (write ? file.write(bytes, from, length, position) : file.read(bytes, from, length, position)).finally(() =>
        file.close(),
      );
    }
    return [...new Set(pieces.map(({ lsn }) => nameOf(lsn)))];
  };
  const head = Buffer.alloc(RECORD_HEADER_BYTES);
  await access(head, false);
  if (head.readUInt8(RMGR_OFFSET) !== RMGR_TABLESPACE || head.readUInt32LE(0) > PAGE_BYTES) return null;
  const record = Buffer.alloc(head.readUInt32LE(0));
  await access(record, false);
  const checksum = () => crc32c(record.subarray(0, CRC_OFFSET), crc32c(record.subarray(RECORD_HEADER_BYTES)));
  if (checksum() !== record.readUInt32LE(CRC_OFFSET)) return null;
  const location = mainDataOffset(record) + 4;
  if (record.readUInt8(location) === 0) return null;
  record.fill(0, location);
  record.writeUInt32LE(checksum(), CRC_OFFSET);
  return access(record, true);
}

/** The lengths of the optional headers (origin, top-level transaction) and of the two forms of the data header. */
function mainDataOffset(record: Buffer): number {
  let at = RECORD_HEADER_BYTES;
  while (record.readUInt8(at) < 254) at += record.readUInt8(at) === 253 ? 3 : 5;
  return at + (record.readUInt8(at) === 255 ? 2 : 5);
}

/** Splits a record at the page headers that interrupt it. */
export function recordPieces(start: Lsn, bytes: number, segmentBytes: bigint) {
  const pieces: { readonly lsn: Lsn; readonly from: number; readonly length: number }[] = [];
  for (let lsn = start, from = 0; from < bytes; ) {
    const length = Math.min(bytes - from, PAGE_BYTES - Number(lsn % BigInt(PAGE_BYTES)));
    pieces.push({ lsn, from, length });
    from += length;
    lsn += BigInt(length);
    lsn += lsn % segmentBytes === 0n ? 40n : 24n;
  }
  return pieces;
}
