import { dirname } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Client } from "pg";
import { Failure } from "../../core/failure.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { checkDiskSpace } from "../../platform/disk_space.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { watchProgress } from "../../platform/progress.js";
import { WAL_LINK } from "../data_directory/external_dirs.js";
import { tablespacesOfOtherServers } from "../data_directory/other_postgres.js";
import { type BackupRange, formatBackupRange } from "../data_replacement/clone_marker.js";
import { replicationClient } from "../replication/connection.js";
import { backupOptions } from "../server/timeouts.js";
import { connectRemote } from "../session/connect_remote.js";
import { requireLiveServer, requireResponse } from "../session/deadline.js";
import { BackupNotices } from "./backup_notices.js";
import { BackupQuery, type BackupTablespace } from "./backup_query.js";
import type { ChildMessage, CopyResult, StartBackup } from "./base_backup_protocol.js";
import { type CloneLocation, createCloneLocations } from "./clone_locations.js";
import { syncAll } from "./clone_writer.js";
import { readSenderState, terminateSender } from "./sender_state.js";
import { NETWORK_STALLED, SenderWatch, SOURCE_STALLED } from "./sender_watch.js";
import { checkSlotLimit, readSlotStart } from "./slot_limit.js";

const PROGRESS_INTERVAL_MS = 100;
/** The SQLSTATE of a base backup in which the server found corrupt pages. It is raised after all data has been sent. */
export const DATA_CORRUPTED = "XX001";
const INSUFFICIENT_PRIVILEGE = "42501";
/** Has its own code, because a refused login has the same SQLSTATE. */
export const SOURCE_UNREADABLE = "source_unreadable";

/**
 * The longest link target that fits in a tar header. The server fails on a longer one only after sending most of the
 * data.
 */
const LINK_BYTES_MAX = 99;
const LONG_PATHS = "long_paths";

/** Copies the source to disk and syncs it. Never rejects: failures are returned in the result. */
export async function copySource(
  start: StartBackup,
  send: (message: ChildMessage) => void,
  signal?: AbortSignal,
): Promise<CopyResult> {
  const result = await copyOnce(start, send, signal);
  if (result.kind !== "failed" || result.code !== LONG_PATHS) return result;
  return copyOnce({ ...start, command: start.commandForLongPaths }, send, signal);
}

async function copyOnce(
  start: StartBackup,
  send: (message: ChildMessage) => void,
  signal?: AbortSignal,
): Promise<CopyResult> {
  let client: Client | null = null;
  const stop = () => void client?.end().catch(() => undefined);
  signal?.addEventListener("abort", stop, { once: true });
  try {
    ({ client } = await connectSource(start));
    signal?.throwIfAborted();
    return { kind: "done", ends: formatBackupRange(await copy(client, start, send, signal)) };
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : null;
    return { kind: "failed", code, reason: errorMessage(error) };
  } finally {
    signal?.removeEventListener("abort", stop);
    stop();
  }
}

function connectSource({ source, applicationName, connectTimeoutMs }: StartBackup): Promise<{ client: Client }> {
  const login = { ...source, applicationName, connectTimeoutMs, options: backupOptions() };
  return connectRemote(source, (target) => replicationClient({ ...login, ...target }));
}

/** The source closed the connection, terminated the session, or has removed a WAL segment. */
function isInterruption(error: unknown): boolean {
  const isClosed = errorMessage(error).startsWith("Connection terminated");
  return isClosed || hasCode(error, "ECONNRESET", "57P01", "58P01", SOURCE_STALLED);
}

/** Returns the error to report. If the source cannot be asked, the lost connection is the best explanation. */
async function explainInterruption(cause: unknown, start: StartBackup, slotStart: Lsn): Promise<unknown> {
  try {
    const { client } = await connectSource(start);
    return (await checkSlotLimit(client, slotStart).finally(() => client.end())) ?? cause;
  } catch {
    return cause;
  }
}

async function copy(
  client: Client,
  start: StartBackup,
  send: (message: ChildMessage) => void,
  signal?: AbortSignal,
): Promise<BackupRange> {
  await checkVersion(client, start.major);
  const slot = await acquireCloneSlot(client, start.turns, () => send({ kind: "waiting_for_turn" }));
  const slotStart = await readSlotStart(client, slot);
  send({ kind: "waiting_for_checkpoint" });
  let lastReportMs = 0;
  const report = (message: ChildMessage) => {
    if (performance.now() - lastReportMs < PROGRESS_INTERVAL_MS) return;
    lastReportMs = performance.now();
    send(message);
  };
  const reportBytes = (receivedBytes: number, totalBytes: number | null) =>
    report({ kind: "progress", progress: { receivedBytes, totalBytes, phase: "copying" } });
  requireLiveServer(client);
  const sender = new SenderWatch(
    start.stallMs,
    () => readSenderState(client, start),
    () => reportBytes(0, null),
  );
  const backup = new BackupQuery({
    command: start.command,
    dir: start.places.cloneDir,
    onTablespaces: (sourceTablespaces) => prepareLocations(start, sourceTablespaces),
    onBytes: (receivedBytes, totalBytes) => {
      sender.hasData = true;
      reportBytes(receivedBytes, totalBytes);
    },
  });
  const notices = new BackupNotices();
  client.on("notice", (notice) => {
    try {
      notices.add(notice);
    } catch (error) {
      backup.handleError(error);
    }
  });
  client.query(backup);
  const ends = await watchProgress(sender, (stalled, advanced) => {
    client.connection.on("copyData", advanced);
    stalled.addEventListener("abort", () => backup.handleError(stalled.reason));
    return backup.ends;
  }).catch(async (cause: unknown) => {
    // If this fails, tcp_user_timeout ends the walsender.
    if (hasCode(cause, NETWORK_STALLED)) await Promise.allSettled([terminateSender(client, start)]);
    if (hasCode(cause, INSUFFICIENT_PRIVILEGE))
      throw Object.assign(new Error(errorMessage(cause), { cause }), { code: SOURCE_UNREADABLE });
    if (isInterruption(cause) && signal?.aborted !== true) throw await explainInterruption(cause, start, slotStart);
    if (!hasCode(cause, DATA_CORRUPTED)) throw cause;
    throw Object.assign(new Error(notices.corruptFiles(), { cause }), { code: DATA_CORRUPTED });
  });
  // This frees the slot for the next clone. The copy is complete, so it need not wait for the source.
  client.end().catch(() => undefined);
  send({ kind: "syncing" });
  await syncAll(backup.written, () => report({ kind: "syncing" }));
  return ends;
}

/** Fails early, since data of another major version would be copied completely and then fail to start. */
async function checkVersion(client: Client, major: number): Promise<void> {
  const { rows } = await requireResponse(
    client,
    client.query<{ server_version_num: string }>("SHOW server_version_num"),
  );
  const source = Math.trunc(Number(rows[0]?.server_version_num) / 10_000);
  if (source === major) return;
  throw new Failure("clone_refused", `the source runs PostgreSQL ${source}, but this node has PostgreSQL ${major}`, {
    hint: `install PostgreSQL ${source} on this node, or set postgres.bin_dir to its directory`,
  });
}

/** Creates the clone's target directories and checks the free space on each of their disks. */
async function prepareLocations(
  start: StartBackup,
  sourceTablespaces: readonly BackupTablespace[],
): Promise<readonly CloneLocation[]> {
  const { places: layout, keepFreeBytes, command, commandForLongPaths } = start;
  if (command !== commandForLongPaths && sourceTablespaces.some(({ path }) => Buffer.byteLength(path) > LINK_BYTES_MAX))
    throw Object.assign(new Error("a tablespace path is too long for a symbolic link in a tar archive"), {
      code: LONG_PATHS,
    });
  const tablespaces = sourceTablespaces.flatMap(({ oid, path }) => (oid === null ? [] : [{ oid, path }]));
  const busy = tablespaces.length === 0 ? new Set<string>() : await tablespacesOfOtherServers(layout.replaces);
  const locations = await createCloneLocations(layout, tablespaces, busy);
  const bytesOf = (link: string) =>
    sourceTablespaces.find(({ oid }) => oid !== null && link.endsWith(`/${oid}`))?.bytes ?? 0;
  const base = sourceTablespaces.find(({ oid }) => oid === null)?.bytes ?? 0;
  await checkDiskSpace(
    [
      { directory: dirname(layout.cloneDir), bytes: base },
      // The amount of WAL is not known yet.
      ...locations.map(({ link, root }) => ({ directory: root, bytes: link === WAL_LINK ? 0 : bytesOf(link) })),
    ],
    keepFreeBytes,
  );
  return locations;
}

/** Raised if the slot exists, which means that another clone holds it. */
const SQLSTATE_DUPLICATE_OBJECT = "42710";
/** A clone takes at least seconds, and a retry reuses the connection, so it is cheap for the source. */
const SLOT_RETRY_INTERVAL_MS = 500;
/** The source syncs the slot to a disk that may be busy. */
const CREATE_SLOT_MS = 60_000;

/**
 * Acquires one of these temporary slots on the source, waiting until one is free. This limits the number of concurrent
 * clones. A temporary slot belongs to one connection and is dropped when it closes. This also works on a standby and
 * while client access is closed.
 *
 * The slot also retains the WAL that the clone needs at the end, since a throttled clone can span many checkpoints. If
 * that WAL exceeds the slot limit, PostgreSQL terminates the connection and the clone fails early.
 * https://www.postgresql.org/docs/current/protocol-replication.html
 */
async function acquireCloneSlot(client: Client, slots: readonly string[], onWaiting: () => void): Promise<string> {
  for (let notified = false; ; notified = true) {
    for (const slot of slots) if (await tryCreateSlot(client, slot)) return slot;
    if (!notified) onWaiting();
    await delay(SLOT_RETRY_INTERVAL_MS);
  }
}

async function tryCreateSlot(client: Client, slot: string): Promise<boolean> {
  try {
    await requireResponse(
      client,
      client.query(`CREATE_REPLICATION_SLOT ${slot} TEMPORARY PHYSICAL RESERVE_WAL`),
      CREATE_SLOT_MS,
    );
    return true;
  } catch (error) {
    if (hasCode(error, SQLSTATE_DUPLICATE_OBJECT)) return false;
    throw error;
  }
}
