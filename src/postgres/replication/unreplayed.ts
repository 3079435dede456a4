/** Determines the final position of a revoked standby with replay lag: design/promotion.md#replay-lag */
import type { Lsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { readControlData } from "../data_directory/control_data.js";
import { findWalEnd } from "../data_directory/wal_end.js";
import { PAGE_BYTES } from "../data_directory/wal_records.js";
import { knownPostmaster } from "../server/postmaster_record.js";
import { serverDeadline } from "../server/server_progress.js";
import { oneRow } from "../session/runner.js";
import { observeStandby } from "./observe.js";
import { type PositionOptions, replayUntil, retryOnRecoveryConflict } from "./revoke.js";

export interface Unreplayed {
  readonly position: Position;
  readonly replayLsn: Lsn;
}

/** A smaller backlog is replayed about as fast as the files can be scanned. */
const SEGMENTS_AHEAD_MIN = 2n;
const POLL_MS = 2;
/** The first LSN may predate the reload, and the second may belong to a record whose replay began before it. */
const LSNS_UNTIL_RELOADED = 3;

const READ_AHEAD = "select setting as bytes from pg_settings where name = 'wal_decode_buffer_size'";

/**
 * Returns null if replay has finished or is about to, in which case `finalPosition` applies.
 *
 * The WAL files show the final position only if no walreceiver can start anymore. These steps ensure that:
 * 1. A new connection shows that the startup process has been signaled to reload, as in `finalPosition`.
 * 2. The startup process handles signals between records, so it has loaded the empty primary_conninfo once its LSN has
 *    advanced twice.
 * 3. When it opens the next segment, it stops any walreceiver that it had requested and reads `pg_wal`. From then on
 *    restartpoints recycle no segments either, which could replace one created by the interim receiver.
 */
export async function unreplayedPosition(options: PositionOptions): Promise<Unreplayed | null> {
  const { session, control, dataDir } = options;
  const deadline = serverDeadline(knownPostmaster(dataDir), options.deadlineMs);
  const until = (isFarEnough: (lsn: Lsn) => boolean) => replayUntil(options, deadline, isFarEnough, POLL_MS);
  if ((await until(() => true)).hasEnded) return null;
  const { timeline } = await control.identify();
  const lsns = new Set<Lsn>();
  const reloaded = await until((lsn) => lsns.add(lsn).size >= LSNS_UNTIL_RELOADED);
  if (reloaded.hasEnded) return null;
  const segmentBytes = BigInt((await readControlData(dataDir)).walSegmentBytes);
  // The WAL reader is ahead of replay by its decode buffer, the page headers within that range, and the current page.
  const readAhead =
    2n *
    (BigInt((await retryOnRecoveryConflict(() => oneRow<{ bytes: string }>(session, READ_AHEAD))).bytes) +
      BigInt(PAGE_BYTES));
  const unopened = ((reloaded.lsn + readAhead) / segmentBytes + 1n) * segmentBytes;
  const opened = await until((lsn) => lsn > unopened);
  if (opened.hasEnded) return null;
  // PostgreSQL starts its first walreceiver only after replaying the WAL that it found at startup.
  const isIntact = (await retryOnRecoveryConflict(() => observeStandby(session))).receiveLsn !== null;
  const replayed = { timeline, lsn: opened.lsn };
  const position = await findWalEnd(dataDir, replayed, { segmentsAhead: SEGMENTS_AHEAD_MIN, isIntact });
  const current = await until(() => true);
  return position === null || current.hasEnded || current.lsn >= position.lsn
    ? null
    : { position, replayLsn: current.lsn };
}
