/** Starts a feed with a new slot, either at the current WAL position or with a snapshot of the tables. */

import { escapeIdentifier } from "pg";
import { formatLsn, parseLsn } from "../../../core/wal/lsn.js";
import { connectionErrorMessage } from "../../../platform/errors.js";
import type { Transaction } from "../api.js";
import { SNAPSHOT_FAILED, startupError } from "../decide/failure.js";
import { FeedError } from "../decide/feed_error.js";
import { Durability } from "./durability.js";
import { disconnectLeader, type Leader, watchLeader } from "./leader.js";
import { checkLeader, dropSlotIfExists, persistSlot, recreateSlot } from "./slot.js";
import { readSnapshot } from "./snapshot.js";
import type { Source, SourceOptions } from "./source.js";

export async function beginNow(source: Source, options: SourceOptions): Promise<void> {
  const { slot, signal } = options;
  const leader = await source.findLeader();
  const unwatch = watchLeader(leader, options);
  try {
    await checkLeader(leader, options);
    source.begin(leader, await recreateSlot(leader, slot));
  } catch (error) {
    disconnectLeader(leader);
    signal.throwIfAborted();
    throw startupError("could not create the replication slot", error);
  } finally {
    unwatch();
  }
}

/**
 * The permanent slot is created only after the consumer acknowledges the snapshot. An interrupted snapshot therefore
 * leaves no slot and cannot be mistaken for a complete one.
 */
export async function* beginWithSnapshot(
  source: Source,
  options: SourceOptions,
): AsyncGenerator<Transaction, void, undefined> {
  const { slot, publications } = options;
  const leader = await source.findLeader();
  const unwatch = watchLeader(leader, options);
  const { signal, release } = holdSlot(leader, options.signal);
  let handedOver = false;
  try {
    await checkLeader(leader, options);
    await dropSlotIfExists(leader, slot);
    const temporary = `${slot.slice(0, 54)}_snapshot`;
    const { rows } = await leader.walsender.query<{ consistent_point: string; snapshot_name: string }>(
      `CREATE_REPLICATION_SLOT ${escapeIdentifier(temporary)} TEMPORARY LOGICAL pgoutput (SNAPSHOT 'export')`,
    );
    const [created] = rows;
    if (created === undefined) throw new Error("CREATE_REPLICATION_SLOT returned no snapshot");
    const from = parseLsn(created.consistent_point);
    // The snapshot includes commits that exist only in the leader's WAL, so wait until a quorum has flushed them.
    await new Durability(leader.session).waitFor(from);
    // Commits at or after `from` are delivered by the stream.
    const lsn = from - 1n;
    yield {
      lsn: formatLsn(lsn),
      snapshot: true,
      committedAt: new Date(),
      changes: readSnapshot(leader, created.snapshot_name, publications, signal),
      ack: () => source.ack(lsn),
    };
    await source.waitForAck(lsn, signal);
    await persistSlot(leader, temporary, slot);
    source.begin(leader, from);
    handedOver = true;
  } catch (error) {
    signal.throwIfAborted();
    throw startupError(SNAPSHOT_FAILED, error);
  } finally {
    unwatch();
    release();
    if (!handedOver) disconnectLeader(leader);
  }
}

/** A user or the checkpointer terminated the session. PostgreSQL uses the same SQLSTATE for both. */
const ADMIN_SHUTDOWN = "57P01";

export interface HeldSlot {
  /** Aborts when the slot is lost or the feed ends. */
  readonly signal: AbortSignal;
  release(): void;
}

/**
 * Disconnects from the leader when the temporary slot is lost, because the snapshot is then useless.
 *
 * The initial snapshot may take hours and is useful only while PostgreSQL retains the WAL that follows it. The
 * temporary slot that retains this WAL belongs to an idle connection and is dropped when that connection ends.
 */
function holdSlot(leader: Leader, feed: AbortSignal): HeldSlot {
  const { walsender } = leader;
  const gone = new AbortController();
  const onError = (error: Error): void => {
    gone.abort(slotLostError(error));
    disconnectLeader(leader);
  };
  walsender.once("error", onError);
  return { signal: AbortSignal.any([feed, gone.signal]), release: () => walsender.off("error", onError) };
}

function slotLostError(error: Error): FeedError {
  const what =
    "could not complete the initial snapshot: the connection that held its temporary slot was lost " +
    `(${connectionErrorMessage(error)})`;
  const ended = "code" in error && error.code === ADMIN_SHUTDOWN;
  if (!ended) return new FeedError("place_lost", what, { hint: "restart the feed" });
  const causes = "Either the retained WAL was about to fill the disk, or an administrator terminated the connection";
  return new FeedError("place_lost", `${what}. ${causes}`, {
    hint: "add disk space if the snapshot needs more time, and restart the feed",
  });
}
