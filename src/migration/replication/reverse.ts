/** The side that has left gets all changes from then on, so that one can return. */

import type { CutoverRequest, Endpoint } from "../api.js";
import { takeMigrationLock } from "../lock.js";
import { firstValue, isSuperuser, messageOf, STATE_DATABASE, withSession } from "../session.js";
import { type MigratedDatabase, readState } from "../state.js";
import { beginSubscribing, howToFinish, NO_LEADER, recordLeader } from "./leader_tracking.js";
import { leadershipOf } from "./leadership.js";
import { recordPublisher } from "./publisher_failover.js";
import {
  dropSlot,
  hasSlot,
  makeSlot,
  publisherOf,
  refreshSubscription,
  subscribe,
  unsubscribe,
} from "./subscription.js";

/**
 * Clients write on the other side by now, whatever fails here. Its slots keep their rows, so the next command can go on.
 * @param turn of both sides, after the change. @returns why there is no way back; null: there is one.
 */
export async function startReverseReplication(
  asked: CutoverRequest,
  databases: readonly MigratedDatabase[],
  turn: number,
): Promise<string | null> {
  try {
    return await follow(asked, databases, turn);
  } catch (error) {
    return `${messageOf(error)}; next, once that is mended: ${howToFinish(asked.from, { turn })}`;
  }
}

async function follow(
  asked: CutoverRequest,
  databases: readonly MigratedDatabase[],
  turn: number,
): Promise<string | null> {
  const { from, to } = asked;
  await mustStillBe(asked, turn);
  await asked.settleLeaders();
  for (const database of databases) {
    // Before the other way begins: else changes would go round.
    await withSession(to, database.name, (client) => unsubscribe(client, database));
    await withSession(from, STATE_DATABASE, (client) => dropSlot(client, database));
  }
  const why = await whyNever(asked, databases);
  if (why !== null) {
    for (const database of databases) await withSession(to, database.name, (client) => dropSlot(client, database));
    await recordLeader(from, NO_LEADER);
    return why;
  }
  const leader = await beginSubscribing(from);
  await subscribeAll(asked, databases, turn);
  await recordLeader(from, leader);
  return null;
}

async function whyNever({ from, to }: CutoverRequest, databases: readonly MigratedDatabase[]): Promise<string | null> {
  if (!(await isSuperuser(from))) return `${from.name} gives no superuser, and so it cannot follow`;
  for (const database of databases)
    if (!(await withSession(to, STATE_DATABASE, (client) => hasSlot(client, database))))
      return `${to.name} has lost the log of ${database.name} since it took over: it had a failover, or ${from.name} was away for too long`;
  return null;
}

/** A failover takes slots that the followers do not have yet. As long as the side has not opened, new ones miss nothing. */
export async function recreateLostSlots(side: Endpoint, databases: readonly MigratedDatabase[]): Promise<void> {
  const stillFollows = async () => (await readState(side))?.access.state === "follows";
  for (const database of databases)
    await withSession(side, database.name, async (client) => {
      if (!(await stillFollows()) || (await hasSlot(client, database))) return;
      await dropSlot(client, database);
      await makeSlot(client, database);
      if (!(await stillFollows())) await dropSlot(client, database);
    });
}

/** A command that was held up must not touch the replication of a later change. */
async function mustStillBe({ to }: CutoverRequest, turn: number): Promise<void> {
  const door = (await readState(to))?.access;
  if (door?.state !== "open" || door.turn !== turn) throw new Error("another command has changed the sides since");
}

async function subscribeAll(
  asked: CutoverRequest,
  databases: readonly MigratedDatabase[],
  turn: number,
): Promise<void> {
  const { from, to } = asked;
  const [source, after] = await withSession(to, STATE_DATABASE, async (client) => [
    await publisherOf(to, client),
    await firstValue(client, "select since::text from quorate_move.served"),
  ]);
  for (const database of databases)
    await withSession(from, database.name, async (client) => {
      await takeMigrationLock(client);
      await mustStillBe(asked, turn);
      // One that runs is of an earlier command for the same turn. A new one would bring its last rows twice.
      if (await refreshSubscription(client, database, source)) return;
      await unsubscribe(client, database);
      await recordPublisher(from, database, await leadershipOf(to));
      await subscribe(client, database, { subscriber: from, publisher: source, after });
    });
}
