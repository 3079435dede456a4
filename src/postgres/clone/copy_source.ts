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
/** SQLSTATE of a base backup in which Postgres has found corrupt pages. It comes after the last byte. */
export const DATA_CORRUPTED = "XX001";

/** An archive has room for link targets of this length. Postgres fails at a longer one, after it has sent most data. */
const LINK_BYTES_MAX = 99;
const LONG_PATHS = "long_paths";

/** Copies the source to disk and syncs it. Never rejects: the end says what went wrong. */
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

/** Data of another major version would be copied to the last byte, and then not start. */
async function checkVersion(client: Client, major: number): Promise<void> {
  const { rows } = await client.query<{ server_version_num: string }>("SHOW server_version_num");
  const source = Math.trunc(Number(rows[0]?.server_version_num) / 10_000);
  if (source === major) return;
  throw new CloneRefused(
    `the source runs Postgres ${source}, and this node has Postgres ${major}: install Postgres ${source} here, or name its folder in postgres.bin_dir`,
  );
}

/** Makes the places of the clone, and looks for room on each of their disks. */
function placesFor(start: StartBackup, announced: readonly Announced[]): readonly ClonePlace[] {
  const { places, keepFreeBytes, command, commandForLongPaths } = start;
  if (command !== commandForLongPaths && announced.some(({ path }) => Buffer.byteLength(path) > LINK_BYTES_MAX))
    throw Object.assign(new Error("the path of a tablespace is too long for a link"), { code: LONG_PATHS });
  const tablespaces = announced.flatMap(({ oid, path }) => (oid === null ? [] : [{ oid, path }]));
  const made = makePlaces(places, tablespaces);
  const bytesOf = (link: string) => announced.find(({ oid }) => oid !== null && link.endsWith(`/${oid}`))?.bytes ?? 0;
  const base = announced.find(({ oid }) => oid === null)?.bytes ?? 0;
  checkRoom(
    [
      { folder: dirname(places.cloneDir), bytes: base },
      // How much WAL will follow is not known yet.
      ...made.map(({ link, root }) => ({ folder: root, bytes: link === WAL_LINK ? 0 : bytesOf(link) })),
    ],
    keepFreeBytes,
  );
  return made;
}

/** Postgres' answer if the slot exists, since another clone holds it. */
const SQLSTATE_DUPLICATE_OBJECT = "42710";
/** A clone takes seconds at least, and the question costs the source no fork. */
const ASK_EVERY_MS = 500;

/**
 * Takes one of these temporary slots of the source, or waits until one is free. So the source serves a limited number
 * of clones. Postgres gives each slot to one connection, also on a standby and behind a shut door, and drops it when
 * the connection ends.
 *
 * The slot also keeps the WAL that the clone needs in the end: a throttled clone outlasts many checkpoints. If that WAL
 * grows beyond what a slot may keep, Postgres ends the connection, and the clone fails early.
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
