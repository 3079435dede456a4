/**
 * Promotes a restored copy or previous data on a private server, to the timeline that the core has recruited:
 * design/backups.md#committing-a-restore
 */
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { contains, type History } from "../../core/wal/history.js";
import { comparePositions, formatPosition, type Position, type Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { readControlData } from "../../postgres/data_directory/control_data.js";
import { readHistory } from "../../postgres/data_directory/history_file.js";
import { normalize } from "../../postgres/data_directory/normalize.js";
import { writePlaceholders } from "../../postgres/data_directory/placeholders.js";
import { segmentName } from "../../postgres/data_directory/segment_name.js";
import { truncateWal } from "../../postgres/data_directory/truncate_wal.js";
import { killPrivateServer } from "../../postgres/private_server/launch.js";
import { type PrivateServer, startPrivateServer } from "../../postgres/private_server/private_server.js";
import { endRecovery, restoreStandbySignal, verifyTimeline } from "../../postgres/replication/promote.js";
import { ARCHIVE_SLOT } from "../../postgres/replication/slots.js";
import { ALLOW_MAIN_DATABASE, CREATE_MAIN_DATABASE } from "../../postgres/roles/role_manager.js";
import { restoreRoleInSingleUserMode } from "../../postgres/roles/single_user_repair.js";
import { markDone } from "../../postgres/server/archive_status.js";
import { archiveCommandOf } from "../../postgres/server/archiving.js";
import type { SafeStartOptions } from "../../postgres/server/start_options.js";
import { LockedOut, MAIN_DATABASE } from "../../postgres/session/local_connector.js";
import { oneRow } from "../../postgres/session/runner.js";
import type { Session } from "../../postgres/session/session.js";
import { nameFullDisk } from "../../sidecar/node/free_space.js";

export interface Promotion {
  readonly start: SafeStartOptions;
  readonly dir: string;
  /** The new timeline must contain this position. */
  readonly position: Position;
  /** Whether the new timeline forks exactly at `position`. Otherwise no WAL is removed, since it may be the only copy. */
  readonly isExact: boolean;
  /** The directory continues the current state, so its replication slots remain valid. */
  readonly keepsSlots?: boolean;
  /** `write` masks a copy. The other nodes are then cloned, so only an archive needs the WAL of the masking. */
  readonly isMasked?: boolean;
  readonly term: Term;
  readonly signal: AbortSignal;
  readonly onProgress: () => void;
  /** Called before the first change that cannot be reverted. */
  readonly beforePromotion: () => Promise<void>;
  /** Writes to the promoted server. @param forkedAt the end of the parent timeline. */
  readonly write: (session: Session, history: History, forkedAt: Position, server: PrivateServer) => Promise<void>;
}

export interface PromotedDirectory {
  /** A lower bound: the start of the shutdown checkpoint. */
  readonly position: Position;
  readonly history: History;
  readonly systemIdentifier: string;
}

/** Without `archive_mode`, the new timeline's files would not be queued. The empty command archives nothing. */
const QUEUE_FOR_ARCHIVE = { archive_mode: "on", archive_command: "" };
/** The previous data of other nodes may end earlier, and they fetch the difference from this one. */
const KEEP_ALL_WAL = { wal_keep_size: "1TB" };

/** Returns after a clean shutdown. After a failure no process is left, and the directory starts only as a standby. */
export function promoteDirectory(promotion: Promotion): Promise<PromotedDirectory> {
  return promote(promotion).catch(async (error: unknown) => {
    throw promotion.signal.aborted ? error : await nameFullDisk(promotion.dir, error);
  });
}

function recyclesWal({ isMasked, start }: Promotion): boolean {
  return isMasked === true && archiveCommandOf(start.userSettings) === null;
}

async function promote(promotion: Promotion): Promise<PromotedDirectory> {
  const { start, dir, term, signal, onProgress, isExact } = promotion;
  const { binaries, user, stateDir } = start;
  const server = await startPrivateServer({
    binaries,
    user,
    stateDir,
    name: "commit",
    dir,
    superuser: start.hba.superuser,
    history: await prepareFiles(promotion),
    settings: recyclesWal(promotion) ? {} : { ...QUEUE_FOR_ARCHIVE, ...(!isExact && KEEP_ALL_WAL) },
    signal,
    onProgress,
  });
  try {
    const history = await promoteAndWrite(server, promotion);
    onProgress();
    await server.stop();
    const { state, checkpointTimeline, checkpointLsn, systemIdentifier } = await readControlData(dir);
    if (state !== "shut down" || checkpointTimeline !== term)
      throw new Error(`${dir} is "${state}" on timeline ${checkpointTimeline}, expected "shut down" on ${term}`);
    return { position: { timeline: term, lsn: checkpointLsn }, history, systemIdentifier: String(systemIdentifier) };
  } finally {
    await server.kill();
    await restoreStandbySignal(dir, user);
  }
}

/** Returns the history of the directory's last record. */
async function prepareFiles(promotion: Promotion): Promise<History> {
  const { dir, position, isExact, keepsSlots, start } = promotion;
  await killPrivateServer(dir);
  if (isExact) await truncateWal(dir, position, start.user);
  const timeline = isExact ? position.timeline : (await normalize(dir)).timeline;
  const file = await readHistory(dir, timeline);
  if (file.kind !== "history") throw new Error(`could not read the history file of timeline ${timeline} in ${dir}`);
  if (!keepsSlots) await removeSlots(dir, recyclesWal(promotion) ? null : ARCHIVE_SLOT);
  return file.history;
}

/** The consumers of the slots may have received changes of the state that is now replaced. */
export async function removeSlots(dir: string, except: string | null = ARCHIVE_SLOT): Promise<void> {
  const slots = join(dir, "pg_replslot");
  for (const name of await readdir(slots))
    if (name !== except) await rm(join(slots, name), { recursive: true, force: true });
  await syncDirectory(slots);
}

async function promoteAndWrite(server: PrivateServer, promotion: Promotion): Promise<History> {
  const { dir, term, onProgress } = promotion;
  const end = await server.waitForEndOfWal();
  await checkEnd(promotion, end);
  await promotion.beforePromotion();
  await preparePromotion(promotion, end);
  if (!(await server.acceptsConnections())) await server.promote();
  let session = await server.connect().catch(async (error: unknown) => {
    if (!(error instanceof LockedOut)) throw error;
    const { start, signal } = promotion;
    await server.restartPromoted(() => restoreRoleInSingleUserMode({ ...start, dataDir: dir }, signal));
    return server.connect();
  });
  try {
    if ((await endRecovery(session, server.deadline())) === undefined)
      throw new Error(`PostgreSQL on ${dir} is still in recovery and makes no progress`);
    onProgress();
    const verified = await verifyTimeline({ session, dataDir: dir, term, position: end });
    if (verified.kind === "failed") throw new Error(verified.reason);
    if (await repairMainDatabase(session)) {
      await session.close();
      session = await server.connect({ database: MAIN_DATABASE });
    }
    await promotion.write(session, verified.history, end, server);
    return verified.history;
  } finally {
    await session.close();
  }
}

async function checkEnd({ dir, position, isExact }: Promotion, end: Position): Promise<void> {
  const file = await readHistory(dir, end.timeline);
  const isAtOrAfter =
    comparePositions(end, position) >= 0 && file.kind === "history" && contains(file.history, position);
  if (isExact ? comparePositions(end, position) !== 0 : !isAtOrAfter)
    throw new Error(`the WAL of ${dir} ends at ${formatPosition(end)}, expected ${formatPosition(position)}`);
}

async function preparePromotion({ dir, term, start: { user } }: Promotion, end: Position): Promise<void> {
  await writePlaceholders({ dataDir: dir, held: end.timeline, term, user });
  // PostgreSQL would archive this segment as `.partial`, and a second fork in it would conflict with that file.
  const segmentBytes = BigInt((await readControlData(dir)).walSegmentBytes);
  if (end.lsn % segmentBytes !== 0n)
    await markDone(dir, user, [segmentName({ timeline: end.timeline, number: end.lsn / segmentBytes }, segmentBytes)]);
}

const MAIN_DATABASE_STATE = `
  select current_database() = '${MAIN_DATABASE}' as connected,
         exists (select from pg_database where datname = '${MAIN_DATABASE}') as present`;

/** Returns whether the session is in the fallback database, so that a new one is needed. */
async function repairMainDatabase(session: Session): Promise<boolean> {
  const { connected, present } = await oneRow<{ connected: boolean; present: boolean }>(session, MAIN_DATABASE_STATE);
  if (!connected) await session.query(present ? ALLOW_MAIN_DATABASE : CREATE_MAIN_DATABASE);
  return !connected;
}
