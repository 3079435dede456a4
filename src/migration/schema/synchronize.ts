/**
 * Gives a database of the new side the definitions of the old one. It is done when pg_dump writes the same of it as of a database
 * into which the old side's definitions were just loaded. So no list of ours decides what counts, and a run that was interrupted
 * can be repeated.
 */
import { type Client, DatabaseError } from "pg";
import { MigrationRefused } from "../error.js";
import { firstValue, rowsOf } from "../session.js";
import { type Entry, meaningOf, replacing, revertStatement } from "./dump_entries.js";
import { changesInPlace, type Parts, partsOf } from "./in_place.js";

export interface SchemaSync {
  readonly client: Client;
  readonly entries: readonly Entry[];
  readonly parts: Parts;
  /** What the database has now. */
  readonly look: () => Promise<readonly Entry[]>;
  readonly say: (line: string) => void;
}

/** To drop one of these may cost the rows of a table, so the first rounds try to change it in place. */
const COSTLY: ReadonlySet<string> = new Set("TABLE TYPE DOMAIN SCHEMA COLLATION FUNCTION".split(" "));
const GENTLE_ROUNDS = 2;
/** A drop takes along what depends on the object, and only the next round sees that. */
const ROUNDS = 7;
/** A partition that is attached before it has its indexes gets some under other names. */
const LAST = ["TABLE ATTACH", "INDEX ATTACH", "FK CONSTRAINT"];

const DROP = `
  select case type
           when 'table constraint' then (select format('alter table %s drop constraint %I', conrelid::regclass, conname) from pg_constraint where oid = $2)
           when 'domain constraint' then (select format('alter domain %s drop constraint %I', contypid::regtype, conname) from pg_constraint where oid = $2)
           else 'drop ' || replace(replace(type, ' object', ''), '-', ' ') || ' ' || identity end || ' cascade'
    from pg_catalog.pg_identify_object($1, $2, 0)`;

/** @param waits whether an entry is left out for now, if it is missing. @returns those that were. */
export async function synchronizeSchema(work: SchemaSync, waits: (entry: Entry) => boolean): Promise<readonly Entry[]> {
  const { client, entries, parts, look, say } = work;
  const titles = new Set(entries.map(({ title }) => title));
  let refusals: string[] = [];
  // One statement may need what a later one makes. Only the comparison at the end decides.
  const attempt = async (sql: string | null) => {
    if (sql === null) return;
    await client.query(sql).catch((error: unknown) => {
      if (!(error instanceof DatabaseError)) throw error;
      refusals.push(error.message);
    });
  };
  for (let round = 1; ; round++) {
    let there = await look();
    const [surplus, missing] = [without(there, entries), without(entries, there)];
    if (surplus.length === 0 && missing.every(waits)) return missing;
    if (round > ROUNDS) throw refused([...missing.filter((entry) => !waits(entry)), ...surplus], refusals);
    refusals = [];
    for (const entry of surplus)
      if (entry.type === "TABLE" && !titles.has(entry.title)) await mustBeEmpty(client, entry);
    const dropped = surplus.filter(
      ({ type, title }) => round > GENTLE_ROUNDS || !COSTLY.has(type) || !titles.has(title),
    );
    for (const entry of dropped.reverse()) {
      if (entry.oid !== "0" && !titles.has(entry.title)) say(`drops ${entry.title}`);
      const drop = () => (entry.oid === "0" ? null : firstValue(client, DROP, [entry.catalog, entry.oid]));
      await attempt(revertStatement(entry) ?? (await drop()));
    }
    if (dropped.length > 0) there = await look();
    const differs = new Set(without(there, entries).map(({ title }) => title));
    const due = without(entries, there).filter((entry) => !waits(entry));
    for (const entry of due.sort((a, b) => LAST.indexOf(a.type) - LAST.indexOf(b.type))) {
      if (entry.oid !== "0" && !differs.has(entry.title)) say(`makes ${entry.title}`);
      await attempt(
        differs.has(entry.title) ? replacing(entry) : `reset default_tablespace; ${entry.place}\n${entry.sql}`,
      );
    }
    for (const sql of changesInPlace(await partsOf(client), parts)) await attempt(sql);
  }
}

function without(these: readonly Entry[], those: readonly Entry[]): Entry[] {
  const known = new Set(those.map(meaningOf));
  return these.filter((entry) => !known.has(meaningOf(entry)));
}

/** A copy goes when the old side drops its table. So this one was made on the new side, and its rows may be nowhere else. */
async function mustBeEmpty(client: Client, { oid }: Entry): Promise<void> {
  for (const { name } of await rowsOf(client, "select oid::regclass::text as name from pg_class where oid = $1", [oid]))
    if ((await firstValue(client, `select 1 from ${name} limit 1`)) !== null)
      throw new MigrationRefused(
        `the new side has rows in ${name}, and the old side has no such table`,
        "save them if they are of use, drop the table there (set default_transaction_read_only = off), and repeat the command",
      );
}

function refused(entries: readonly Entry[], [refusal]: readonly string[]): MigrationRefused {
  const titles = [...new Set(entries.map(({ title }) => title))].join(", ");
  return new MigrationRefused(
    `the new side still differs from the old one in ${titles}${refusal === undefined ? "" : `: ${refusal}`}`,
    "change that on the new side (set default_transaction_read_only = off) and repeat the command, or copy again by quorate move start --anew",
  );
}
