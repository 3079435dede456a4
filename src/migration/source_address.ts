/** The address of the old side is given once. The notes of the new side keep it, where only a superuser may read. */

import { escapeLiteral } from "pg";
import type { Side } from "./api.js";
import { MoveRefused } from "./error.js";
import { loggedIn } from "./replication/subscription.js";
import { loginOf } from "./schema/copy.js";
import { NOTES, one, within } from "./session.js";
import { type Note, readNote } from "./state.js";

/** With the role and its password: the library may have them from the environment, or from ~/.pgpass of one user on one host. */
export async function noteOldSide(to: Side, from: Side): Promise<void> {
  const login = await within(from, "template1", async (client) => {
    const { password } = loginOf(client, from.uri);
    const secret = password === null ? "" : `:${encodeURIComponent(password)}`;
    return loggedIn(from.uri, `${encodeURIComponent(client.user ?? "")}${secret}`);
  });
  await within(to, NOTES, (client) =>
    client.query(`
      create table if not exists quorate_move.old_side (uri text not null);
      delete from quorate_move.old_side;
      insert into quorate_move.old_side values (${escapeLiteral(login)})`),
  );
}

/** It is the same on all nodes of a cluster, whatever their addresses are. */
export async function systemOf(side: Side): Promise<string> {
  const sql = "select system_identifier::text from pg_catalog.pg_control_system()";
  return (await within(side, "template1", (client) => one(client, sql))) ?? "";
}

/** @param note of `side`. @throws MoveRefused if its move is not the one with `other`: two moves would mix their rows and doors. */
export async function mustBeSame(side: Side, note: Note | null, other: Side): Promise<void> {
  if (note === null || note.other === (await systemOf(other))) return;
  if (side.name === "the new side")
    throw new MoveRefused(
      "the move of the new side began from another old side",
      "type the command without an address to go on with that move, or quorate move cancel to stop it",
    );
  throw new MoveRefused(
    "the old side has a move to another cluster",
    "finish that one with its own configuration, or stop it: quorate move cancel ADDRESS, with that of the old side",
  );
}

/** Null: no move concerns the new side. */
export async function knownOldSide(to: Side): Promise<string | null> {
  if ((await readNote(to)) === null) return null;
  return within(to, NOTES, async (client) => {
    const there = await one(client, "select pg_catalog.to_regclass('quorate_move.old_side')::text");
    return there === null ? null : one(client, "select uri from quorate_move.old_side");
  });
}
