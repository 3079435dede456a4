/** Forgets a move: the side that serves is as if there had been none. */

import type { Endpoint, FinishResult } from "./api.js";
import { step } from "./cutover/write_block.js";
import { MigrationRefused } from "./error.js";
import { unpublish } from "./replication/publication.js";
import { dropCopySlots, dropCopySlotsOf, dropRoles, dropSlot, unsubscribe } from "./replication/subscription.js";
import { dropScratchDatabase } from "./schema/apply_changes.js";
import { isSuperuser, messageOf, STATE_DATABASE, withSession } from "./session.js";
import { requireSameMigration } from "./source_address.js";
import { dropState, type MigrationState, readState, recordRetired } from "./state.js";

const namesOf = ({ databases }: MigrationState) => databases.map(({ name }) => name);

/** @param follows it is let go, and may be gone. Null: it is known not to answer. */
export async function finish(serves: Endpoint, follows: Endpoint | null): Promise<FinishResult> {
  const note = await readState(serves);
  if (note === null) return finishRest(serves, follows);
  await mustServe(serves, note);
  const left = follows === null ? "it does not answer" : await letGo(follows, serves).catch(reasonOf);
  await withSession(serves, STATE_DATABASE, async (notes) => {
    for (const database of note.databases) {
      await dropSlot(notes, database);
      if (serves.kind === "source") await dropCopySlotsOf(notes, note.other, database);
      await withSession(serves, database.name, async (client) => {
        // It has one if the other side has dropped the database.
        await unsubscribe(client, database);
        await unpublish(notes, client, database);
      });
    }
    await dropRoles(serves, notes);
  });
  await dropState(serves);
  return { databases: namesOf(note), left };
}

const reasonOf = (error: unknown) => (error instanceof MigrationRefused ? error.reason : messageOf(error));

/** An earlier command may not have reached the side that follows. */
async function finishRest(serves: Endpoint, follows: Endpoint | null): Promise<FinishResult> {
  const note = follows === null ? null : await readState(follows);
  if (follows === null || note === null)
    throw new MigrationRefused(`no move concerns ${serves.name}`, "nothing is left to do there");
  return { databases: namesOf(note), left: await letGo(follows, serves) };
}

/** From now on no command can change the sides. */
async function mustServe(side: Endpoint, { access: door }: MigrationState): Promise<void> {
  const { turn, attempt } = door;
  if (door.state === "follows") throw new MigrationRefused(`${side.name} does not serve`, "see quorate move status");
  await withSession(side, STATE_DATABASE, async (client) => {
    if (door.state === "shut") await step(client, "takeBack", { turn, attempt: attempt ?? "" });
    // An earlier command may have died after this step.
    if (door.state === "ended" || (await step(client, "end", { turn, attempt: "end" }))) return;
    throw new MigrationRefused("another command changes the sides at the same time", "see quorate move status");
  });
}

/** @returns what stays there, and why; null: nothing. */
async function letGo(side: Endpoint, serves: Endpoint): Promise<string | null> {
  const note = await readState(side);
  if (note === null) return null;
  await requireSameMigration(side, note, serves);
  if (note.access.state !== "follows") throw new MigrationRefused(`${side.name} serves`, "see quorate move status");
  if (note.access.turn > 0 && !(await isSuperuser(side))) {
    await recordRetired(side);
    return "it lets superusers alone into its databases, and gives none";
  }
  await withSession(side, STATE_DATABASE, async (notes) => {
    for (const database of note.databases)
      await withSession(side, database.name, async (client) => {
        await unsubscribe(client, database);
        await dropSlot(client, database);
        await unpublish(notes, client, database);
        if (side.kind === "source") return;
        await dropScratchDatabase(notes, database);
        await withSession(serves, "template1", (from) => dropCopySlots({ from, to: notes }, database));
      });
    await dropRoles(side, notes);
  });
  await (side.kind === "target" ? dropState(side) : recordRetired(side));
  return null;
}
