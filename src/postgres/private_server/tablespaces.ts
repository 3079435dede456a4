/**
 * Replaying CREATE TABLESPACE links the directory that the WAL names. That is the tablespace of the node's own server,
 * whose files a private server would then overwrite: design/backups.md#private-servers
 *
 * pg_tblspc is therefore read-only while a private server runs, and PostgreSQL exits at such a record. The link is
 * created here, and the record's location is emptied for a while, so that PostgreSQL uses whatever pg_tblspc already contains.
 */
import { randomBytes } from "node:crypto";
import { chmod, mkdir, open, readdir, rm, rmdir, stat, symlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { type Lsn, parseLsn } from "../../core/wal/lsn.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { crc32c } from "../data_directory/crc32c.js";
import { isInside, linkTarget, listExternalDirs, tablespaceLink, WAL_LINK } from "../data_directory/external_dirs.js";
import { isTablespaceVersionDir } from "../data_directory/missing_disks.js";
import { directoryKeyAt, tablespacesOfOtherServers, withKeyIn } from "../data_directory/other_postgres.js";
import { segmentName } from "../data_directory/segment_name.js";
import { PAGE_BYTES, RECORD_HEADER_BYTES } from "../data_directory/wal_records.js";
import { segmentTimeline } from "../data_directory/wal_scan.js";
import type { PrivateServerOptions } from "./options.js";
import { editWal } from "./wal_edits.js";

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

/** The record that was changed, if any. */
export interface Provided {
  readonly segments: readonly string[];
  readonly lsn: Lsn;
}

/** Provides the tablespace for whose lack a run has failed. Returns null if the run failed for another reason. */
export async function provideTablespace(options: PrivateServerOptions, run: FailedRun): Promise<Provided | null> {
  const [, at, created, location = ""] = CREATE.exec(run.log) ?? [];
  const oid = created ?? MISSING.exec(run.log)?.[1];
  if (oid === undefined) return null;
  const link = join(options.dir, tablespaceLink(oid));
  const isNew = (await linkTarget(link)) === null && !(await exists(link));
  if (isNew) await createLocation(options, oid, created !== undefined && location === "");
  if (at === undefined || location === "") return isNew ? { segments: [], lsn: 0n } : null;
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
  if (disk === undefined || isGenerated(disk) || isInside(disk, nodeDataDir ?? null))
    return join(`${dir}.tablespaces.${randomBytes(6).toString("hex")}`, oid);
  // A swap expects the same subdirectory name on every disk.
  const used = (await listExternalDirs(dir)).map(({ path }) => basename(path));
  const subdirectory = used.find((name) => name.startsWith(RESTORED_SUBDIR_PREFIX));
  return join(disk, subdirectory ?? `${RESTORED_SUBDIR_PREFIX}${randomBytes(6).toString("hex")}`);
}

/** PostgreSQL creates `PG_15_…` in the original location before it fails. That would block a new tablespace there. */
async function removeStrayVersionDir(options: PrivateServerOptions, location: string, sinceMs: number): Promise<void> {
  const key = await directoryKeyAt(location);
  const own = options.nodeDataDir === undefined ? [] : await listExternalDirs(options.nodeDataDir);
  if (key === null || (await tablespacesOfOtherServers(null)).has(key)) return;
  if ((await withKeyIn([...own, ...(await listExternalDirs(options.dir))], new Set([key]))).length > 0) return;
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
async function emptyLocation(options: PrivateServerOptions, at: Lsn, segmentBytes: number): Promise<Provided | null> {
  const { dir, history, user } = options;
  const size = BigInt(segmentBytes);
  const piecesOf = (bytes: number) =>
    recordPieces(at, bytes, size).map(({ lsn, from, length }) => ({
      segment: segmentName({ timeline: segmentTimeline(history, lsn / size, size), number: lsn / size }, size),
      offset: Number(lsn % size),
      of: (record: Buffer) => record.subarray(from, from + length),
    }));
  const read = async (bytes: number) => {
    const record = Buffer.alloc(bytes);
    for (const { segment, offset, of } of piecesOf(bytes)) {
      const file = await open(join(dir, "pg_wal", segment), "r");
      await file.read(of(record), 0, of(record).length, offset).finally(() => file.close());
    }
    return record;
  };
  const head = await read(RECORD_HEADER_BYTES);
  if (head.readUInt8(RMGR_OFFSET) !== RMGR_TABLESPACE || head.readUInt32LE(0) > PAGE_BYTES) return null;
  const before = await read(head.readUInt32LE(0));
  if (checksum(before) !== before.readUInt32LE(CRC_OFFSET)) return null;
  const location = mainDataOffset(before) + 4;
  if (before.readUInt8(location) === 0) return null;
  const after = Buffer.from(before).fill(0, location);
  after.writeUInt32LE(checksum(after), CRC_OFFSET);
  const edits = piecesOf(before.length).map(({ of, ...at }) => ({ ...at, before: of(before), after: of(after) }));
  await editWal(dir, edits, user);
  return { segments: edits.map(({ segment }) => segment), lsn: at };
}

function checksum(record: Buffer): number {
  return crc32c(record.subarray(0, CRC_OFFSET), crc32c(record.subarray(RECORD_HEADER_BYTES)));
}

/** The lengths of the optional headers (origin, top-level transaction) and of the two forms of the data header. */
function mainDataOffset(record: Buffer): number {
  let at = RECORD_HEADER_BYTES;
  while (record.readUInt8(at) < 254) at += record.readUInt8(at) === 253 ? 3 : 5;
  return at + (record.readUInt8(at) === 255 ? 2 : 5);
}

/** Splits a record at the page headers that interrupt it. */
function recordPieces(start: Lsn, bytes: number, segmentBytes: bigint) {
  const pieces: { readonly lsn: Lsn; readonly from: number; readonly length: number }[] = [];
  for (let lsn = start, from = 0; from < bytes;) {
    const length = Math.min(bytes - from, PAGE_BYTES - Number(lsn % BigInt(PAGE_BYTES)));
    pieces.push({ lsn, from, length });
    from += length;
    lsn += BigInt(length);
    lsn += lsn % segmentBytes === 0n ? 40n : 24n;
  }
  return pieces;
}
