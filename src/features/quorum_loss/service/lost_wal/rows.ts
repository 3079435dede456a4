/** Reads the rows that given transactions wrote, without running code that a user has defined. */
import { Failure } from "../../../../core/failure.js";
import type { SqlRunner } from "../../../../postgres/session/runner.js";
import type { BlockRange } from "./transactions.js";

export interface RowSelection {
  readonly oid: number;
  readonly xids: readonly number[];
  /** Null reads the whole table. */
  readonly blocks: readonly BlockRange[] | null;
}

export interface Row {
  readonly xid: number;
  /** Each column in its text form. Null if the row exceeds `ROW_BYTES_MAX`. */
  readonly values: Readonly<Record<string, string | null>> | null;
}

export const ROW_BYTES_MAX = 8 * 2 ** 20;
const FETCH_ROWS_MAX = 64;
const BLOCK_MAX = 2 ** 32 - 2;

/** With constraint exclusion, the planner would evaluate CHECK constraints and partition bounds. */
const BEGIN = `
  begin read only;
  set local constraint_exclusion = off;
  set local extra_float_digits = 3;
  set local intervalstyle = postgres;
  set local timezone = 'UTC'`;

/**
 * The planner evaluates the constant parts of index and statistics expressions, and of the constraints of domains in
 * them. Only a superuser can define a function in C.
 */
const TABLE = `
  with trees as (
    select concat(indexprs, indpred) as tree from pg_index where indrelid = $1::oid
    union all select concat(stxexprs) from pg_statistic_ext where stxrelid = $1::oid
  )
  select $1::oid::regclass::text as name,
         array(select attname::text from pg_attribute
                where attrelid = $1::oid and attnum > 0 and not attisdropped and attgenerated <> 'v'
                order by attnum) as columns,
         exists(select from trees where tree like '%{COERCETODOMAIN %') or exists(
           select from trees, regexp_matches(tree, 'funcid ([0-9]+)', 'g') as called(id)
             join pg_proc p on p.oid = called.id[1]::oid
             join pg_language l on l.oid = p.prolang
             join pg_roles r on r.oid = p.proowner
            where l.lanname not in ('c', 'internal') and not r.rolsuper) as has_user_code`;

/** @throws Failure `user_defined_code` if the table cannot be read safely. */
export async function readRows(
  session: SqlRunner,
  { oid, xids, blocks }: RowSelection,
  onRows: (rows: readonly Row[]) => Promise<void>,
): Promise<void> {
  const [table] = await session.query<{ name: string; columns: string[]; has_user_code: boolean }>(TABLE, [oid]);
  if (table === undefined || table.has_user_code)
    throw new Failure(
      "user_defined_code",
      "an index or statistics expression uses a domain or a function of a role that is not a superuser, and a query " +
        "could run that code as superuser",
    );
  const ranges = blocks ?? [[0, BLOCK_MAX]];
  const bounds = [ranges.map(([first]) => `(${first},0)`), ranges.map(([, last]) => `(${last + 1},0)`)];
  await session.query(BEGIN);
  try {
    await session.query(cursorOf(table.name, table.columns), [xids, ...bounds]);
    for (let count = 1; ;) {
      const rows = await session.query<{ xid: string; texts: (string | null)[] | null; bytes: number }>(
        `fetch ${count} from lost_rows`,
      );
      const named = (texts: (string | null)[]) =>
        Object.fromEntries(table.columns.map((column, i) => [column, texts[i] ?? null]));
      await onRows(rows.map(({ xid, texts }) => ({ xid: Number(xid), values: texts === null ? null : named(texts) })));
      if (rows.length < count) break;
      const isSmall = rows.reduce((sum, { bytes }) => sum + bytes, 0) < ROW_BYTES_MAX / 8;
      count = isSmall ? Math.min(2 * count, FETCH_ROWS_MAX) : 1;
    }
  } finally {
    await session.query("rollback");
  }
}

/** `format` calls the output function of a type. A cast, or a conversion to JSON, could call a user's function. */
function cursorOf(table: string, columns: readonly string[]): string {
  const texts = columns
    .map((column) => `t."${column.replaceAll('"', '""')}"`)
    .map((column) => `case when num_nulls(${column}) = 0 then format('%s', ${column}) end`);
  return `
    declare lost_rows no scroll cursor for
    select r.xid, pg_column_size(r.texts) as bytes,
           case when pg_column_size(r.texts) <= ${ROW_BYTES_MAX} then r.texts end as texts
      from unnest($2::tid[], $3::tid[]) as b(low, high),
           lateral (select t.xmin as xid, array[${texts.join(", ")}]::text[] as texts from only ${table} t
                     where t.ctid >= b.low and t.ctid < b.high and t.xmin = any($1::xid[]) offset 0) r`;
}
