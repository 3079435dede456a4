/** The side that has left gets all changes from then on, so that one can return. */
import type { Side, TurnAsked } from "../api.js";
import { claim } from "../lock.js";
import { letsUsIn, messageOf, NOTES, one, within } from "../session.js";
import { type Moving, readNote } from "../state.js";
import { beginToFollow, howToFinish, NO_LEADER, noteLeader } from "./leader_tracking.js";
import { dropSlot, follows, hasSlot, makeSlot, sourceOf, subscribe, unsubscribe } from "./subscription.js";

/**
 * Clients write on the other side by now, whatever fails here. Its slots keep their rows, so the next command can go on.
 * @param turn of both sides, after the change. @returns why there is no way back; null: there is one.
 */
export async function wayBack(asked: TurnAsked, databases: readonly Moving[], turn: number): Promise<string | null> {
  try {
    return await follow(asked, databases, turn);
  } catch (error) {
    return `${messageOf(error)}; next, once that is mended: ${howToFinish(asked.from, { turn })}`;
  }
}

async function follow(asked: TurnAsked, databases: readonly Moving[], turn: number): Promise<string | null> {
  const { from, to } = asked;
  await mustStillBe(asked, turn);
  await asked.settleLeaders();
  for (const database of databases) {
    // Before the other way begins: else changes would go round.
    await within(to, database.name, (client) => unsubscribe(client, database));
    await within(from, NOTES, (client) => dropSlot(client, database));
  }
  const why = await whyNever(asked, databases);
  if (why !== null) {
    for (const database of databases) await within(to, database.name, (client) => dropSlot(client, database));
    await noteLeader(from, NO_LEADER);
    return why;
  }
  const leader = await beginToFollow(from);
  await subscribeAll(asked, databases, turn);
  await noteLeader(from, leader);
  return null;
}

async function whyNever({ from, to }: TurnAsked, databases: readonly Moving[]): Promise<string | null> {
  if (!(await letsUsIn(from))) return `${from.name} gives no superuser, and so it cannot follow`;
  for (const database of databases)
    if (!(await within(to, NOTES, (client) => hasSlot(client, database))))
      return `${to.name} has lost the log of ${database.name} since it took over: it had a failover, or ${from.name} was away for too long`;
  return null;
}

/** A failover takes slots that the followers do not have yet. As long as the side has not opened, new ones miss nothing. */
export async function makeLostSlots(side: Side, databases: readonly Moving[]): Promise<void> {
  const stillFollows = async () => (await readNote(side))?.door.state === "follows";
  for (const database of databases)
    await within(side, database.name, async (client) => {
      if (!(await stillFollows()) || (await hasSlot(client, database))) return;
      await dropSlot(client, database);
      await makeSlot(client, database);
      if (!(await stillFollows())) await dropSlot(client, database);
    });
}

/** A command that was held up must not touch the replication of a later change. */
async function mustStillBe({ to }: TurnAsked, turn: number): Promise<void> {
  const door = (await readNote(to))?.door;
  if (door?.state !== "open" || door.turn !== turn) throw new Error("another command has changed the sides since");
}

async function subscribeAll(asked: TurnAsked, databases: readonly Moving[], turn: number): Promise<void> {
  const { from, to } = asked;
  const [source, after] = await within(to, NOTES, async (client) => [
    await sourceOf(to, client),
    await one(client, "select since::text from quorate_move.served"),
  ]);
  for (const database of databases)
    await within(from, database.name, async (client) => {
      await claim(client);
      await mustStillBe(asked, turn);
      // One that runs is of an earlier command for the same turn. A new one would bring its last rows twice.
      if (await follows(client, database, source)) return;
      await unsubscribe(client, database);
      await subscribe(client, database, { side: from, source, after });
    });
}
