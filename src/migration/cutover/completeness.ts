/** What applications have made since the move began, and what a switch would leave behind. */
import type { Client } from "pg";
import type { Side, TurnAsked } from "../api.js";
import { MoveRefused } from "../error.js";
import type { Pair } from "../replication/markers.js";
import { movingDatabases, PUBLICATION, publishedTables, unpublished } from "../replication/publication.js";
import { slotOf, stillCopied } from "../replication/subscription.js";
import { distrust, unaligned } from "../schema/ddl_apply.js";
import { changedIn } from "../schema/fingerprints.js";
import { one, rowsOf } from "../session.js";
import type { Moving } from "../state.js";
import { hiddenSequences } from "./unreplicated.js";

/** Applications may make databases at any time. */
export async function mustBeAll(from: Side, databases: readonly Moving[]): Promise<void> {
  const known = databases.map(({ name }) => name);
  const others = (await movingDatabases(from, known)).map(({ name }) => name);
  if (others.length === 0) return;
  throw new MoveRefused(
    `${from.name} has databases that were made since the move began: ${others.join(", ")}`,
    from.name === "the old side"
      ? "quorate move start brings them along"
      : "bring them to the old side by pg_dump, and drop them on the new one",
  );
}

type Ends = Pick<Pair, "database" | "from" | "to">;

/** Tables of the side that serves whose rows the other one does not take. */
async function unsubscribed({ from, to }: Ends): Promise<readonly string[]> {
  const sql = `select name from unnest($1::text[]) as name
    where not exists (select from pg_catalog.pg_subscription_rel where srrelid = pg_catalog.to_regclass(name))`;
  const lacking = (await rowsOf(to, sql, [await publishedTables(from)])).map(({ name }) => name ?? "");
  return [...new Set([...(await unpublished(from)), ...lacking])];
}

/** Of the side that serves, and of the other one. */
type Notes = Pick<Pair, "from" | "to">;

/** All definitions in which the two sides may differ. */
export async function leftBehind(notes: Notes, ends: Ends, serves: Side): Promise<readonly string[]> {
  const tables = (await unsubscribed(ends)).map((name) => `table ${name}`);
  const changed = [...tables, ...(await changedIn(notes.from, ends.from, ends.database))];
  if (serves.name === "the old side")
    changed.push(...(await unaligned(ends.to)), ...(await changedIn(notes.to, ends.to, ends.database)));
  return [...new Set(changed)];
}

export async function mustBeComplete(
  notes: Notes,
  ends: Ends,
  { from: side, leaveDefinitions }: TurnAsked,
): Promise<void> {
  const { database, from, to } = ends;
  const { name } = database;
  const missing = await unsubscribed(ends);
  if (missing.length > 0)
    throw new MoveRefused(
      `${name} has tables that the other side does not get: ${missing.join(", ")}`,
      side.name === "the old side"
        ? "quorate move start brings them along"
        : `as a superuser on the old side: set default_transaction_read_only = off, and make them there. On the new side: alter publication ${PUBLICATION} add table ${missing.join(", ")}. On the old side: alter subscription ${slotOf(database)} refresh publication`,
    );
  const hidden = await hiddenSequences(from);
  if (hidden.length > 0)
    throw new MoveRefused(
      `the role that moves ${name} may not read its sequences ${hidden.join(", ")}`,
      `on ${side.name}: grant select on all sequences in schema ... to that role`,
    );
  const isBack = side.name === "the new side";
  const changed = await leftBehind(notes, ends, side);
  if (isBack && leaveDefinitions) await distrust(from, changed);
  else if (changed.length > 0)
    throw new MoveRefused(
      `definitions of ${name} have changed: ${changed.join(", ")}`,
      isBack
        ? "make the changes that you need on the old side too (as a superuser: set default_transaction_read_only = off), then quorate move back --leave-definitions, which gives up the others with what they hold"
        : "quorate move start brings the changes along",
    );
  const copying = await stillCopied(to);
  if (copying > 0)
    throw new MoveRefused(`${copying} tables of ${name} are still being copied`, "wait: quorate move status --wait");
  await mustHaveEnded(database, from);
}

export async function mustHaveEnded({ name }: Moving, from: Client): Promise<void> {
  const prepared =
    "select count(*)::text from pg_catalog.pg_prepared_xacts where database = pg_catalog.current_database()";
  const open = await one(from, prepared);
  if (open !== "0")
    throw new MoveRefused(`${open} prepared transactions of ${name} are open`, "commit prepared, or rollback prepared");
}
