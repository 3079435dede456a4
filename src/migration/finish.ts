/** Forgets a move: the side that serves is as if there had been none. */

import type { Finished, Side } from "./api.js";
import { step } from "./cutover/write_block.js";
import { MoveRefused } from "./error.js";
import { unpublish } from "./replication/publication.js";
import { dropCopySlots, dropCopySlotsOf, dropRoles, dropSlot, unsubscribe } from "./replication/subscription.js";
import { dropTrial } from "./schema/apply_changes.js";
import { letsUsIn, messageOf, NOTES, within } from "./session.js";
import { mustBeSame } from "./source_address.js";
import { type Note, noteLeft, readNote, removeNotes } from "./state.js";

const namesOf = ({ databases }: Note) => databases.map(({ name }) => name);

/** @param follows it is let go, and may be gone. Null: it is known not to answer. */
export async function finish(serves: Side, follows: Side | null): Promise<Finished> {
  const note = await readNote(serves);
  if (note === null) return finishRest(serves, follows);
  await mustServe(serves, note);
  const left = follows === null ? "it does not answer" : await letGo(follows, serves).catch(reasonOf);
  await within(serves, NOTES, async (notes) => {
    for (const database of note.databases) {
      await dropSlot(notes, database);
      if (serves.name === "the old side") await dropCopySlotsOf(notes, note.other, database);
      await within(serves, database.name, async (client) => {
        // It has one if the other side has dropped the database.
        await unsubscribe(client, database);
        await unpublish(notes, client, database);
      });
    }
    await dropRoles(serves, notes);
  });
  await removeNotes(serves);
  return { databases: namesOf(note), left };
}

const reasonOf = (error: unknown) => (error instanceof MoveRefused ? error.reason : messageOf(error));

/** An earlier command may not have reached the side that follows. */
async function finishRest(serves: Side, follows: Side | null): Promise<Finished> {
  const note = follows === null ? null : await readNote(follows);
  if (follows === null || note === null)
    throw new MoveRefused(`no move concerns ${serves.name}`, "nothing is left to do there");
  return { databases: namesOf(note), left: await letGo(follows, serves) };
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
  await mustBeSame(side, note, serves);
  if (note.door.state !== "follows") throw new MoveRefused(`${side.name} serves`, "see quorate move status");
  if (note.door.turn > 0 && !(await letsUsIn(side))) {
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
        await within(serves, "template1", (from) => dropCopySlots({ from, to: notes }, database));
      });
    await dropRoles(side, notes);
  });
  await (side.name === "the new side" ? removeNotes(side) : noteLeft(side));
  return null;
}
