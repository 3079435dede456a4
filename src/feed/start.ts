/** How a feed begins anew: from now on, or with a copy of the tables. */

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
    throw failure("the leader was lost before the feed had a place", error);
  } finally {
    unwatch();
  }
}

/**
 * A machine that hangs closes no connection, and what was asked of it has no answer. So the connections with this leader are given up
 * once another node leads, or the feed ends.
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
 * The place comes into being when the consumer has acknowledged the copy. So a copy that breaks off leaves none, and cannot be
 * taken for a whole one.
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
    if (created === undefined) throw new Error("Postgres made no snapshot");
    const from = parseLsn(created.consistent_point);
    // The snapshot shows commits as soon as they are in the leader's log, so it waits until a quorum has all of them.
    await new Durability(leader.session).of(from);
    // All commits from `from` on are still to come.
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

/*
 * A first copy may take hours, and is of use only while Postgres keeps the log that follows it. The slot for that belongs to a
 * connection that says nothing meanwhile, and ends with it.
 */

/** A user or the checkpointer ended the session, which Postgres does not tell apart. */
const ENDED = "57P01";

export interface HeldSlot {
  /** Aborts with the reason, as soon as the slot is gone, or with the feed. */
  readonly signal: AbortSignal;
  release(): void;
}

/** Gives up the connections with this leader once its slot is gone: the copy could not be continued. */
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
  const what = `the copy of the tables cannot be continued: its slot is gone with the connection that held it (${messageOf(error)})`;
  const ended = "code" in error && error.code === ENDED;
  const next = ended
    ? "; more log was written meanwhile than rejoin.keep_wal allows, or an administrator ended the connection; next: raise rejoin.keep_wal if the copy needs longer, and begin anew"
    : "; next: begin anew";
  return new FeedError("place_lost", `${what}${next}`);
}
