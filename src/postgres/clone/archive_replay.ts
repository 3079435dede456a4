/** Brings a restored backup up to the leader: from the WAL archive on a private server, and then by streaming. */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { formatPosition, type Position } from "../../core/wal/position.js";
import { checkDiskSpace, KEEP_FREE_BYTES } from "../../platform/disk_space.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { watchProgress } from "../../platform/progress.js";
import type { FetchCommand } from "../backup_repository/repository.js";
import { guardedRestoreCommand } from "../backup_repository/restore_command.js";
import { readControlData } from "../data_directory/control_data.js";
import { listExternalDirs, WAL_LINK } from "../data_directory/external_dirs.js";
import { isTablespaceVersionDir } from "../data_directory/missing_disks.js";
import { startPrivateServer } from "../private_server/private_server.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { WAL_REMOVED } from "../wal_stream/stream.js";
import type { BuildContext } from "./built_clone.js";
import { cloneStalled } from "./clone_stalled.js";
import { appendLeaderWal, inspectLeader, type LeaderState, readWalEnd } from "./leader_wal.js";

/** Includes the sync of all files when PostgreSQL starts. */
const REPLAY_STALL_MS = 300_000;
const LEADER_POLL_MS = 5_000;
/** The leader's default `wal_keep_size`, unless `rejoin.keep_wal` is lower. */
const WAL_KEEP_KB = 2 ** 20;
/** Streaming begins with this share of the retained WAL left, so that the rest covers the shutdown and the swap. */
const REACH_DIVISOR = 4;

export interface RepositoryContext extends BuildContext {
  readonly start: SafeStartOptions;
  /** As of the start of the clone. */
  readonly state: LeaderState;
  /** Shortens a time limit while commits wait for this node. */
  readonly limitMs: (normalMs: number) => number;
  readonly warn: (text: string, cause: unknown) => void;
}

export interface Replay {
  readonly dir: string;
  readonly origin: string;
  /** Null to replay only the WAL that the directory has. */
  readonly fetch: FetchCommand | null;
}

/** Returns the position of the stopped directory, which is on the leader's timeline. */
export async function replayAndCatchUp(replay: Replay, context: RepositoryContext): Promise<Position> {
  const { dir, origin } = replay;
  const { leader, user, start, onProgress } = context;
  let reachBytes = BigInt(
    Math.floor((Math.min(start.slotWalKeepKb ?? WAL_KEEP_KB, WAL_KEEP_KB) * 1024) / REACH_DIVISOR),
  );
  // The leader retains nothing for this clone, so that no amount of WAL can break it. If it has removed the next
  // segment by the time of streaming, the archive has that segment.
  for (let previous: Lsn | null = null; ; reachBytes = 0n) {
    await replayUntilWithin(reachBytes, replay, context);
    const end = await readWalEnd(dir);
    try {
      return await appendLeaderWal(leader, {
        dataDir: dir,
        user,
        end,
        onProgress: () => onProgress({ origin, phase: "syncing", bytes: 0, totalBytes: null }),
      });
    } catch (cause) {
      if (!hasCode(cause, WAL_REMOVED)) throw cause;
      if (end.lsn === previous)
        throw new Failure(
          "archive_gap",
          `neither the WAL archive nor the ${leader.isWitness === true ? "witness" : "leader"} has the WAL after ${formatPosition(end)}`,
          { cause },
        );
      previous = end.lsn;
    }
  }
}

/** Replays until the leader is at most `reachBytes` ahead or the archive ends, and shuts down cleanly. */
async function replayUntilWithin(reachBytes: bigint, replay: Replay, context: RepositoryContext): Promise<void> {
  const { dir, origin, fetch } = replay;
  const { leader, user, start, state, onProgress, limitMs, warn } = context;
  const { redoLsn, walSegmentBytes } = await readControlData(dir);
  const tablespaces = await readdir(join(dir, "pg_tblspc"));
  const disks = [dir, ...(await listExternalDirs(dir)).map(({ path }) => path)];
  let [leaderLsn, polledMs] = [state.flushed.lsn, Number.NEGATIVE_INFINITY];
  const isNear = async (replayed: Lsn, lacksWal: boolean) => {
    await checkNoNewTablespace(dir, tablespaces);
    if (performance.now() - polledMs > LEADER_POLL_MS) {
      leaderLsn = await inspectLeader(leader).then(
        ({ flushed }) => flushed.lsn,
        (error: unknown) => {
          leader.signal.throwIfAborted();
          warn(`could not read the leader's WAL position during a clone: ${errorMessage(error)}`, error);
          return leaderLsn;
        },
      );
      polledMs = performance.now();
    }
    return lacksWal || (reachBytes > 0n && leaderLsn - replayed <= reachBytes);
  };
  const guard = {
    stalled: cloneStalled("replay from the WAL archive"),
    signal: leader.signal,
    limitMs: () => limitMs(REPLAY_STALL_MS),
    check: () => checkFreeSpace(disks),
  };
  const server = await watchProgress(guard, async (signal, advanced) => {
    const started = await startPrivateServer({
      binaries: start.binaries,
      stateDir: start.stateDir,
      superuser: start.hba.superuser,
      user,
      dir,
      signal,
      name: "clone",
      history: state.history,
      restoreCommand: fetch === null ? undefined : guardedRestoreCommand(state.history, BigInt(walSegmentBytes), fetch),
      onProgress: (lsn) => {
        advanced();
        const bytes = Math.max(0, Number(lsn - redoLsn));
        onProgress({ origin, phase: "replaying", bytes, totalBytes: Math.max(bytes, Number(leaderLsn - redoLsn)) });
      },
    });
    await started.waitUntil(isNear);
    return started;
  });
  await server.stop();
  await checkNoNewTablespace(dir, tablespaces);
  await checkNoDroppedTablespace(dir);
}

/** @param bytes still to be written to the first directory. */
export function checkFreeSpace(directories: readonly string[], bytes = 0): Promise<void> {
  const needed = directories.map((directory, index) => ({ directory, bytes: index === 0 ? bytes : 0 }));
  return checkDiskSpace(needed, KEEP_FREE_BYTES);
}

/** A private server replays CREATE TABLESPACE by altering the record, and a node must never serve such WAL. */
async function checkNoNewTablespace(dir: string, before: readonly string[]): Promise<void> {
  const created = (await readdir(join(dir, "pg_tblspc"))).find((oid) => !before.includes(oid));
  if (created !== undefined)
    throw new Failure("tablespace_changed", `the tablespace with OID ${created} was created after the backup`);
}

/** The link that a private server leaves would look like a disk that is not mounted. */
async function checkNoDroppedTablespace(dir: string): Promise<void> {
  for (const { link, path } of await listExternalDirs(dir))
    if (link !== WAL_LINK && !(await readdir(path)).some(isTablespaceVersionDir))
      throw new Failure("tablespace_changed", `the tablespace in ${path} was dropped after the backup`);
}
