/** Advances sequences when their values on the source are unknown, from the columns that use them. */
import { type Client, escapeLiteral } from "pg";
import { USER_TABLES_SQL } from "../replication/publication.js";
import { type Row, rowsOf } from "../session.js";

/**
 * Lost transactions have used values too, which other systems may have stored. A small sequence skips 1 % of its
 * remaining values.
 */
const SKIPPED_VALUES = 100_000n;

const SEQUENCES = `
  select name, t.oid, seqincrement as increment, seqmin as min, seqmax as max
    from (${USER_TABLES_SQL}) as t join pg_catalog.pg_sequence on seqrelid = t.oid order by name`;

/** Serial and identity columns, and columns whose default names the sequence. */
const COLUMNS = `
  select sequence, c.oid::regclass::text as table, quote_ident(attname) as column, relowner::regrole::text as owner,
         relforcerowsecurity::text as forced
    from (select objid, refobjid, refobjsubid from pg_catalog.pg_depend
           where classid = 'pg_class'::regclass and refclassid = 'pg_class'::regclass and deptype in ('a', 'i')
          union
          select refobjid, adrelid, adnum from pg_catalog.pg_depend join pg_catalog.pg_attrdef e on e.oid = objid
           where classid = 'pg_attrdef'::regclass and refclassid = 'pg_class'::regclass) as uses(sequence, relation, number)
    join pg_catalog.pg_sequence on seqrelid = sequence
    join pg_catalog.pg_class c on c.oid = relation and relkind in ('r', 'p')
    join pg_catalog.pg_attribute on attrelid = relation and attnum = number
   where atttypid = any('{int2,int4,int8,numeric}'::regtype[]) and not seqcycle`;

/** The sequences that no integer column accounts for. They may hand out values that are in use. */
export async function untraceableSequences(client: Client): Promise<readonly string[]> {
  const sql = `select name from (${SEQUENCES}) as s where oid not in (select sequence from (${COLUMNS}) as c)`;
  return (await rowsOf(client, sql)).map(({ name }) => name ?? "");
}

export async function advanceSequences(client: Client): Promise<void> {
  const columns = await rowsOf(client, COLUMNS);
  for (const sequence of await rowsOf(client, SEQUENCES)) {
    const increment = BigInt(sequence.increment ?? 1);
    const [current] = await rowsOf(client, `select last_value from ${sequence.name}`);
    let value = BigInt(current?.last_value ?? 0);
    for (const column of columns.filter((each) => each.sequence === sequence.oid)) {
      const used = await lastUsed(client, sequence, column);
      if (used !== null && (used - value) * increment > 0n) value = used;
    }
    const skippable = (BigInt((increment > 0n ? sequence.max : sequence.min) ?? 0) - value) / increment / 100n;
    const skipped = skippable < SKIPPED_VALUES ? skippable : SKIPPED_VALUES;
    await client.query("select pg_catalog.setval($1::oid, $2::bigint)", [
      sequence.oid,
      `${value + skipped * increment}`,
    ]);
  }
}

/**
 * Planning the query evaluates the owner's functions in index predicates, so it runs as the owner and is rolled back.
 */
async function lastUsed(client: Client, { increment, min, max }: Row, use: Row): Promise<bigint | null> {
  const { table, column, owner, forced } = use;
  const range = [min, max].map((bound) => `${escapeLiteral(bound ?? "")}::bigint`).join(" and ");
  try {
    await client.query(`
      begin;
      ${forced === "true" ? `alter table ${table} no force row level security;` : ""}
      grant select on ${table} to ${owner};
      create function pg_temp.last_used() returns bigint security definer
        return (select ${Number(increment) > 0 ? "max" : "min"}(${column})::bigint from ${table} where ${column} between ${range});
      alter function pg_temp.last_used() owner to ${owner}`);
    const [row] = await rowsOf(client, "select pg_temp.last_used() as value");
    return row?.value == null ? null : BigInt(row.value);
  } finally {
    await client.query("rollback");
  }
}
