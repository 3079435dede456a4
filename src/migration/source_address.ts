/** The address of the old side is given once. The notes of the new side keep it, where only a superuser may read. */

import { escapeLiteral } from "pg";
import type { Endpoint } from "./api.js";
import { MigrationRefused } from "./error.js";
import { withLogin } from "./replication/subscription.js";
import { loginOf } from "./schema/copy.js";
import { firstValue, STATE_DATABASE, withSession } from "./session.js";
import { type MigrationState, readState } from "./state.js";

/** With the role and its password: the library may have them from the environment, or from ~/.pgpass of one user on one host. */
export async function recordSourceAddress(to: Endpoint, from: Endpoint): Promise<void> {
  const login = await withSession(from, "template1", async (client) => {
    const { password } = loginOf(client, from.uri);
    const secret = password === null ? "" : `:${encodeURIComponent(password)}`;
    return withLogin(from.uri, `${encodeURIComponent(client.user ?? "")}${secret}`);
  });
  await withSession(to, STATE_DATABASE, (client) =>
    client.query(`
      create table if not exists quorate_move.old_side (uri text not null);
      delete from quorate_move.old_side;
      insert into quorate_move.old_side values (${escapeLiteral(login)})`),
  );
}

/** It is the same on all nodes of a cluster, whatever their addresses are. */
export async function systemIdentifierOf(side: Endpoint): Promise<string> {
  const sql = "select system_identifier::text from pg_catalog.pg_control_system()";
  return (await withSession(side, "template1", (client) => firstValue(client, sql))) ?? "";
}

/** @param note of `side`. @throws MoveRefused if its move is not the one with `other`: two moves would mix their rows and doors. */
export async function requireSameMigration(
  side: Endpoint,
  note: MigrationState | null,
  other: Endpoint,
): Promise<void> {
  if (note === null || note.other === (await systemIdentifierOf(other))) return;
  if (side.kind === "target")
    throw new MigrationRefused(
      "the move of the new side began from another old side",
      "type the command without an address to go on with that move, or quorate move cancel to stop it",
    );
  throw new MigrationRefused(
    "the old side has a move to another cluster",
    "finish that one with its own configuration, or stop it: quorate move cancel ADDRESS, with that of the old side",
  );
}

/** Null: no move concerns the new side. */
export async function recordedSourceAddress(to: Endpoint): Promise<string | null> {
  if ((await readState(to)) === null) return null;
  return withSession(to, STATE_DATABASE, async (client) => {
    const there = await firstValue(client, "select pg_catalog.to_regclass('quorate_move.old_side')::text");
    return there === null ? null : firstValue(client, "select uri from quorate_move.old_side");
  });
}
