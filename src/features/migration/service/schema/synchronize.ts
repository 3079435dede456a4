/**
 * Synchronizes the schema of a target database with its source. It is complete when pg_dump finds no difference from a
 * scratch database into which the source's schema was just restored. No list of object types has to be maintained, and
 * an interrupted run can be repeated.
 */
import type { Client } from "pg";
import { MigrationRefused } from "../error.js";
import { firstValue } from "../session.js";
import { runAsOwner } from "./as_owner.js";
import { canonicalForm, type Entry, revertStatement } from "./dump_entries.js";
import { changesInPlace, type Properties, propertiesOf } from "./in_place.js";
import { errorsOf, replaceEntry, restoreEntry, type SqlError } from "./restore.js";

export interface SchemaSync {
  readonly client: Client;
  readonly entries: readonly Entry[];
  readonly properties: Properties;
  /** What the target database contains now. */
  readonly dumpTarget: () => Promise<readonly Entry[]>;
  readonly report: (line: string) => void;
}

/** Dropping one of these may cost the rows of a table, so the first rounds try to change it in place. */
const COSTLY: ReadonlySet<string> = new Set("TABLE TYPE DOMAIN SCHEMA COLLATION FUNCTION".split(" "));
const IN_PLACE_ROUNDS = 2;
/** A drop cascades to dependent objects, which only the next round detects. */
const ROUNDS = 7;
/** A partition that is attached before it has its indexes gets some under other names. */
const LAST = ["TABLE ATTACH", "INDEX ATTACH", "FK CONSTRAINT"];

const DROP = `
  select case type
           when 'table constraint' then (select format('alter table %s drop constraint %I', conrelid::regclass, conname) from pg_constraint where oid = $2)
           when 'domain constraint' then (select format('alter domain %s drop constraint %I', contypid::regtype, conname) from pg_constraint where oid = $2)
           else 'drop ' || replace(replace(type, ' object', ''), '-', ' ') || ' ' || identity end || ' cascade'
    from pg_catalog.pg_identify_object($1, $2, 0)`;

/** @param isDeferred whether a missing entry is left out for now. @returns those that were. */
export async function synchronizeSchema(
  { client, entries, properties, dumpTarget, report }: SchemaSync,
  isDeferred: (entry: Entry) => boolean,
): Promise<readonly Entry[]> {
  const titles = new Set(entries.map(({ title }) => title));
  // One statement may need what a later one creates, so only the comparison decides whether an error matters.
  let errors: readonly SqlError[] = [];
  for (let round = 1; ; round++) {
    let current = await dumpTarget();
    const [surplus, missing] = [without(current, entries), without(entries, current)];
    if (surplus.length === 0 && missing.every(isDeferred)) return missing;
    if (round > ROUNDS) throw stillDiffers([...missing.filter((entry) => !isDeferred(entry)), ...surplus], errors);
    for (const entry of surplus)
      if (entry.type === "TABLE" && !titles.has(entry.title)) await requireEmpty(client, entry);
    const dropped = surplus.filter(
      ({ type, title }) => round > IN_PLACE_ROUNDS || !COSTLY.has(type) || !titles.has(title),
    );
    const dropErrors = await errorsOf(dropped.reverse(), async (entry) => {
      if (entry.oid !== "0" && !titles.has(entry.title)) report(`dropping ${entry.title}`);
      const drop = () => (entry.oid === "0" ? null : firstValue(client, DROP, [entry.catalog, entry.oid]));
      const sql = revertStatement(entry) ?? (await drop());
      if (sql !== null) await client.query(sql);
    });
    if (dropped.length > 0) current = await dumpTarget();
    const differing = new Set(without(current, entries).map(({ title }) => title));
    const due = without(entries, current).filter((entry) => !isDeferred(entry));
    due.sort((a, b) => LAST.indexOf(a.type) - LAST.indexOf(b.type));
    const createErrors = await errorsOf(due, async (entry) => {
      if (differing.has(entry.title)) return replaceEntry(client, entry);
      if (entry.oid !== "0") report(creatingText(entry.title));
      return restoreEntry(client, entry);
    });
    const changes = changesInPlace(await propertiesOf(client), properties);
    errors = [...dropErrors, ...createErrors, ...(await errorsOf(changes, (change) => runAsOwner(client, change)))];
  }
}

export function creatingText(title: string): string {
  return `creating ${title}`;
}

function without(these: readonly Entry[], those: readonly Entry[]): Entry[] {
  const known = new Set(those.map(canonicalForm));
  return these.filter((entry) => !known.has(canonicalForm(entry)));
}

/** By size: planning a query on the table would evaluate its owner's index expressions. */
const TABLE_WITH_ROWS = `
  with recursive family(id) as (select $1::oid union select inhrelid from pg_catalog.pg_inherits join family on inhparent = id)
  select id::regclass::text from family where pg_catalog.pg_relation_size(id) > 0 limit 1`;

/**
 * A replicated table is dropped with its source. So this one was created on the target, and may hold the only copy of
 * its rows.
 */
async function requireEmpty(client: Client, { oid }: Entry): Promise<void> {
  const name = await firstValue(client, TABLE_WITH_ROWS, [oid]);
  if (name !== null)
    throw new MigrationRefused(
      `table ${name} contains data on the target cluster, but does not exist on the source cluster`,
      "save the rows if you need them, drop the table on the target (set default_transaction_read_only = off), and repeat the command",
      "target_only_table",
    );
}

function stillDiffers(entries: readonly Entry[], [error]: readonly SqlError[]): MigrationRefused {
  const titles = [...new Set(entries.map(({ title }) => title))].join(", ");
  return new MigrationRefused(
    `could not synchronize the schema of ${titles}${error === undefined ? "" : `: ${error.text}`}`,
    "change that on the target (set default_transaction_read_only = off) and repeat the command, or copy again with quorate migrate start --resync",
    "schema_not_synchronized",
  );
}
