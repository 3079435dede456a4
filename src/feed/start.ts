/** Starts a feed with a new slot, either at the current WAL position or with a snapshot of the tables. */

import { escapeIdentifier } from "pg";
import { formatLsn, parseLsn } from "../core/log/lsn.js";
import { messageOf } from "../platform/errors.js";
import type { Transaction } from "./api.js";
import { Durability } from "./durability.js";
import { BROKE_OFF, failure } from "./failure.js";
import { FeedError } from "./feed_error.js";
import { findLeader, type Leader, leave } from "./leader.js";
import { checkLeader, createPlace, giveUp, keepPlace } from "./place.js";
import { rowsOf } from "./snapshot.js";
import type { Source, SourceOptions } from "./source.js";

const WATCH_EVERY_MS = 5_000;

export async function beginNow(source: Source, options: SourceOptions): Promise<void> {
  const { slot, signal } = options;
  const leader = await source.findLeader();
  const unwatch = watch(leader, options);
  try {
    await checkLeader(leader, options);
    source.begin(leader, await createPlace(leader, slot));
  } catch (error) {
    leave(leader);
    signal.throwIfAborted();
    throw failure("could not create the replication slot", error);
  } finally {
    unwatch();
  }
}

/**
 * A frozen host neither responds nor closes its connections, so close them when another node becomes leader or the feed
 * ends.
 */
function watch(leader: Leader, { addresses, slot, signal }: SourceOptions): () => void {
  const { system, timeline } = leader;
  const giveUpLeader = () => leave(leader);
  let over = false;
  const timer = setInterval(async () => {
    const next = await findLeader(addresses, slot, { system, timeline: timeline + 1 }).catch(() => null);
    if (next === null) return;
    leave(next);
    if (!over) giveUpLeader();
  }, WATCH_EVERY_MS);
  signal.addEventListener("abort", giveUpLeader);
  return () => {
    over = true;
    clearInterval(timer);
    signal.removeEventListener("abort", giveUpLeader);
  };
}

/**
 * The permanent slot is created only after the consumer acknowledges the snapshot. An interrupted snapshot therefore
 * leaves no slot and cannot be mistaken for a complete one.
 */
export async function* beginWithCopy(
  source: Source,
  options: SourceOptions,
): AsyncGenerator<Transaction, void, undefined> {
  const { slot, publications } = options;
  const leader = await source.findLeader();
  const unwatch = watch(leader, options);
  const { signal, release } = holdSlot(leader, options.signal);
  let handedOver = false;
  try {
    await checkLeader(leader, options);
    await giveUp(leader, slot);
    const temporary = `${slot.slice(0, 54)}_snapshot`;
    const { rows } = await leader.walsender.query<{ consistent_point: string; snapshot_name: string }>(
      `CREATE_REPLICATION_SLOT ${escapeIdentifier(temporary)} TEMPORARY LOGICAL pgoutput (SNAPSHOT 'export')`,
    );
    const [created] = rows;
    if (created === undefined) throw new Error("CREATE_REPLICATION_SLOT returned no snapshot");
    const from = parseLsn(created.consistent_point);
    // The snapshot includes commits that exist only in the leader's WAL, so wait until a quorum has flushed them.
    await new Durability(leader.session).of(from);
    // Commits at or after `from` are delivered by the stream.
    const lsn = from - 1n;
    yield {
      lsn: formatLsn(lsn),
      snapshot: true,
      committedAt: new Date(),
      changes: rowsOf(leader, created.snapshot_name, publications, signal),
      ack: () => source.ack(lsn),
    };
    await source.acked(lsn, signal);
    await keepPlace(leader, temporary, slot);
    source.begin(leader, from);
    handedOver = true;
  } catch (error) {
    signal.throwIfAborted();
    throw failure(BROKE_OFF, error);
  } finally {
    unwatch();
    release();
    if (!handedOver) leave(leader);
  }
}

/**
 * The initial snapshot may take hours and is useful only while PostgreSQL retains the WAL that follows it. The
 * temporary slot that retains this WAL belongs to an idle connection and is dropped when that connection ends.
 */

/** A user or the checkpointer terminated the session. PostgreSQL uses the same SQLSTATE for both. */
const ENDED = "57P01";

export interface HeldSlot {
  /** Aborts when the slot is lost or the feed ends. */
  readonly signal: AbortSignal;
  release(): void;
}

/** Disconnects from the leader when the temporary slot is lost, because the snapshot is then useless. */
function holdSlot(leader: Leader, feed: AbortSignal): HeldSlot {
  const { walsender } = leader;
  const gone = new AbortController();
  const giveUp = (error: Error): void => {
    gone.abort(slotGone(error));
    leave(leader);
  };
  walsender.once("error", giveUp);
  return { signal: AbortSignal.any([feed, gone.signal]), release: () => walsender.off("error", giveUp) };
}

function slotGone(error: Error): FeedError {
  const what =
    "could not complete the initial snapshot: the connection that held its temporary slot was lost " +
    `(${messageOf(error)})`;
  const ended = "code" in error && error.code === ENDED;
  const next = ended
    ? ". Either more WAL was written than rejoin.keep_wal allows, or an administrator terminated the connection. " +
      "Hint: increase rejoin.keep_wal if the snapshot needs more time, and restart the feed."
    : ". Hint: restart the feed.";
  return new FeedError("place_lost", `${what}${next}`);
}
