/** Forgets a move: the side that serves is as if there had been none. */

import type { Finished, Side } from "./api.js";
import { dropTrial } from "./bring_changes.js";
import { type Note, noteLeft, putBackPostgres, readNote, removeNotes, step } from "./notes.js";
import { MoveRefused } from "./refused.js";
import { letsUsIn, messageOf, NOTES, within } from "./side.js";
import { dropCopySlots, dropRole, dropSlot, unsubscribe } from "./subscription.js";
import { unpublish } from "./tables.js";

/** @param follows it is let go, and may be gone. */
export async function finish(serves: Side, follows: Side): Promise<Finished> {
  const note = await readNote(serves);
  if (note === null) throw new MoveRefused(`no move concerns ${serves.name}`, "nothing is left to do there");
  await mustServe(serves, note);
  const { databases } = note;
  const left = await letGo(follows, serves).catch((error) => `it does not answer: ${messageOf(error)}`);
  await within(serves, NOTES, async (notes) => {
    for (const database of databases) {
      await dropSlot(notes, database);
      await within(serves, database.name, async (client) => {
        // It has one if the other side has dropped the database.
        await unsubscribe(client, database);
        await unpublish(notes, client, database);
      });
    }
    await dropRole(notes);
  });
  await removeNotes(serves);
  return { databases: databases.map(({ name }) => name), left };
}

/** From now on no command can change the sides. */
async function mustServe(side: Side, { door }: Note): Promise<void> {
  const { turn, attempt } = door;
  if (door.state === "follows") throw new MoveRefused(`${side.name} does not serve`, "see quorate move status");
  await within(side, NOTES, async (client) => {
    if (door.state === "shut") await step(client, "takeBack", { turn, attempt: attempt ?? "" });
    // An earlier command may have died after this step.
    if (door.state === "ended" || (await step(client, "end", { turn, attempt: "end" }))) return;
    throw new MoveRefused("another command changes the sides at the same time", "see quorate move status");
  });
}

/** @returns what stays there, and why; null: nothing. */
async function letGo(side: Side, serves: Side): Promise<string | null> {
  const note = await readNote(side);
  if (note === null) return null;
  if (note.door.state === "follows" && note.door.turn > 0 && !(await letsUsIn(side))) {
    await noteLeft(side);
    return "it lets superusers alone into its databases, and gives none";
  }
  await within(side, NOTES, async (notes) => {
    for (const database of note.databases)
      await within(side, database.name, async (client) => {
        await unsubscribe(client, database);
        await dropSlot(client, database);
        await unpublish(notes, client, database);
        if (side.name === "the old side") return;
        await dropTrial(notes, database);
        await within(serves, NOTES, (from) => dropCopySlots({ from, to: notes }, database));
      });
    if (side.name === "the new side") await putBackPostgres(notes);
    await dropRole(notes);
  });
  await (side.name === "the new side" ? removeNotes(side) : noteLeft(side));
  return null;
}
