import { dirname } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Client } from "pg";
import { checkRoom } from "../../platform/disk_room.js";
import { explain, hasCode } from "../../platform/errors.js";
import { WAL_LINK } from "../data_directory/outside_parts.js";
import { replicationClient } from "../replication/connection.js";
import { backupOptions } from "../server/timeouts.js";
import { reach } from "../session/reach.js";
import { BackupNotices } from "./backup_notices.js";
import { type Announced, BackupQuery } from "./backup_query.js";
import type { CopyEnd, FromChild, StartBackup } from "./base_backup_protocol.js";
import { type BackupEnds, formatEnds } from "./clone_marker.js";
import { type ClonePlace, makePlaces } from "./clone_places.js";
import { CloneRefused } from "./clone_refused.js";
import { syncAll } from "./clone_writer.js";

const PROGRESS_EVERY_MS = 100;
/** The SQLSTATE of a base backup in which the server found corrupt pages. It is raised after all data has been sent. */
export const DATA_CORRUPTED = "XX001";

/**
 * The longest link target that fits in a tar header. The server fails on a longer one only after sending most of the
 * data.
 */
const LINK_BYTES_MAX = 99;
const LONG_PATHS = "long_paths";

/** Copies the source to disk and syncs it. Never rejects: failures are returned in the result. */
export async function copySource(
  start: StartBackup,
  tell: (message: FromChild) => void,
  signal?: AbortSignal,
): Promise<CopyEnd> {
  const end = await copyOnce(start, tell, signal);
  if (end.kind !== "failed" || end.code !== LONG_PATHS) return end;
  return copyOnce({ ...start, command: start.commandForLongPaths }, tell, signal);
}

async function copyOnce(
  start: StartBackup,
  tell: (message: FromChild) => void,
  signal?: AbortSignal,
): Promise<CopyEnd> {
  const { source, applicationName, connectTimeoutMs } = start;
  const login = { ...source, applicationName, connectTimeoutMs, options: backupOptions() };
  let client: Client | null = null;
  const stop = () => void client?.end().catch(() => undefined);
  signal?.addEventListener("abort", stop, { once: true });
  try {
    ({ client } = await reach(source, (target) => replicationClient({ ...login, ...target })));
    signal?.throwIfAborted();
    return { kind: "done", ends: formatEnds(await copy(client, start, tell)) };
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : null;
    return { kind: "failed", code, reason: explain(error) };
  } finally {
    signal?.removeEventListener("abort", stop);
    stop();
  }
}

async function copy(client: Client, start: StartBackup, tell: (message: FromChild) => void): Promise<BackupEnds> {
  await checkVersion(client, start.major);
  await takeTurn(client, start.turns, () => tell({ kind: "waiting_for_turn" }));
  tell({ kind: "waiting_for_checkpoint" });
  let toldAtMs = 0;
  const backup = new BackupQuery({
    command: start.command,
    dir: start.places.cloneDir,
    onAnnounced: (announced) => placesFor(start, announced),
    onBytes: (receivedBytes, totalBytes) => {
      const nowMs = performance.now();
      if (nowMs - toldAtMs < PROGRESS_EVERY_MS) return;
      toldAtMs = nowMs;
      tell({ kind: "progress", progress: { receivedBytes, totalBytes, phase: "copying" } });
    },
  });
  const notices = new BackupNotices();
  client.on("notice", (notice) => {
    try {
      notices.take(notice);
    } catch (error) {
      backup.handleError(error);
    }
  });
  client.query(backup);
  const ends = await backup.ends.catch((cause: unknown) => {
    if (!hasCode(cause, DATA_CORRUPTED)) throw cause;
    throw Object.assign(new Error(notices.corruptFiles(), { cause }), { code: DATA_CORRUPTED });
  });
  await client.end();
  tell({ kind: "syncing" });
  await syncAll(backup.written);
  return ends;
}

/** Fails early, since data of another major version would be copied completely and then fail to start. */
async function checkVersion(client: Client, major: number): Promise<void> {
  const { rows } = await client.query<{ server_version_num: string }>("SHOW server_version_num");
  const source = Math.trunc(Number(rows[0]?.server_version_num) / 10_000);
  if (source === major) return;
  throw new CloneRefused(
    `the source runs PostgreSQL ${source}, but this node has PostgreSQL ${major}. Hint: install PostgreSQL ` +
      `${source} on this node, or set postgres.bin_dir to its directory.`,
  );
}

/** Creates the clone's target directories and checks the free space on each of their disks. */
function placesFor(start: StartBackup, announced: readonly Announced[]): readonly ClonePlace[] {
  const { places, keepFreeBytes, command, commandForLongPaths } = start;
  if (command !== commandForLongPaths && announced.some(({ path }) => Buffer.byteLength(path) > LINK_BYTES_MAX))
    throw Object.assign(new Error("a tablespace path is too long for a symbolic link in a tar archive"), {
      code: LONG_PATHS,
    });
  const tablespaces = announced.flatMap(({ oid, path }) => (oid === null ? [] : [{ oid, path }]));
  const made = makePlaces(places, tablespaces);
  const bytesOf = (link: string) => announced.find(({ oid }) => oid !== null && link.endsWith(`/${oid}`))?.bytes ?? 0;
  const base = announced.find(({ oid }) => oid === null)?.bytes ?? 0;
  checkRoom(
    [
      { folder: dirname(places.cloneDir), bytes: base },
      // The amount of WAL is not known yet.
      ...made.map(({ link, root }) => ({ folder: root, bytes: link === WAL_LINK ? 0 : bytesOf(link) })),
    ],
    keepFreeBytes,
  );
  return made;
}

/** Raised if the slot exists, which means that another clone holds it. */
const SQLSTATE_DUPLICATE_OBJECT = "42710";
/** A clone takes at least seconds, and a retry reuses the connection, so it is cheap for the source. */
const ASK_EVERY_MS = 500;

/**
 * Acquires one of these temporary slots on the source, waiting until one is free. This limits the number of concurrent
 * clones. A temporary slot belongs to one connection and is dropped when it closes. This also works on a standby and
 * while client access is closed.
 *
 * The slot also retains the WAL that the clone needs at the end, since a throttled clone can span many checkpoints. If
 * that WAL exceeds the slot limit, PostgreSQL terminates the connection and the clone fails early.
 * https://www.postgresql.org/docs/current/protocol-replication.html
 */
async function takeTurn(client: Client, turns: readonly string[], waits: () => void): Promise<void> {
  for (let told = false; ; told = true) {
    for (const slot of turns) if (await take(client, slot)) return;
    if (!told) waits();
    await delay(ASK_EVERY_MS);
  }
}

async function take(client: Client, slot: string): Promise<boolean> {
  try {
    await client.query(`CREATE_REPLICATION_SLOT ${slot} TEMPORARY PHYSICAL RESERVE_WAL`);
    return true;
  } catch (error) {
    if (hasCode(error, SQLSTATE_DUPLICATE_OBJECT)) return false;
    throw error;
  }
}
