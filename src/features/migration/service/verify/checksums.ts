/**
 * Compares two copies of a table. The checksum is the sum of a 64-bit hash of each row, so it depends on neither row
 * order nor collation, needs no key, and counts duplicates. A table that differs is read again to find the key ranges.
 */
import { escapeIdentifier } from "pg";
import { lookUp } from "../../../../core/lookup.js";
import type { Reader } from "./reader.js";
import type { Table } from "./tables.js";

/** A function takes at most 100 arguments. */
const COLUMNS_PER_CALL = 90;
const BUCKETS = 1_000;
/** The most rows whose keys are fetched to narrow the ranges down to single rows. */
const EXACT_ROWS = 100_000;
const INTEGERS = new Set(["smallint", "integer", "bigint"]);
const SIGN = 2n ** 63n;

export interface Copy {
  readonly reader: Reader;
  readonly table: Table;
}

/** Each pair of values is for the first copy and the second. */
type Both<T> = [T, T];

export interface Comparison {
  readonly equal: boolean;
  readonly rows: Both<number>;
  /** Empty for a table without a key. */
  readonly ranges: readonly { first: string[]; last: string[]; rows: Both<number> }[];
}

/** Rows with adjacent sort keys. */
interface Group {
  first: string;
  last: string;
  readonly rows: Both<number>;
  /** The checksum of the first copy minus that of the second. */
  difference: bigint;
}

const differs = ({ rows, difference }: Group) => rows[0] !== rows[1] || difference !== 0n;
const byFirstKey = (a: Group, b: Group) => (a.first < b.first ? -1 : 1);

/**
 * @param advance receives each fraction of the work. Both copies count: the target may be much slower than the source.
 */
export async function compareCopies(copies: Both<Copy>, advance: (fraction: number) => void): Promise<Comparison> {
  const format = new RowFormat(copies);
  const whole = (await sumGroups(copies, format, { key: "''", group: "''" }, advance)).get("");
  if (whole === undefined || !differs(whole)) return { equal: true, rows: whole?.rows ?? [0, 0], ranges: [] };
  const groups = format.hasKey ? await locate(copies, format, whole) : [];
  const ranges: Group[] = [];
  let open: Group | null = null;
  for (const group of groups.sort(byFirstKey)) {
    if (!differs(group)) open = null;
    else if (open !== null) add(open, group);
    else {
      open = group;
      ranges.push(open);
    }
  }
  return {
    equal: false,
    rows: whole.rows,
    ranges: ranges.map(({ first, last, rows }) => ({ first: format.decode(first), last: format.decode(last), rows })),
  };
}

/** Divides the table into buckets at sampled keys, and as many differing buckets as possible into single keys. */
async function locate(copies: Both<Copy>, format: RowFormat, whole: Group): Promise<Group[]> {
  const key = format.sortKey;
  const maxRows = Math.max(...whole.rows);
  const { reader, table } = copies[whole.rows[0] === maxRows ? 0 : 1];
  const bounds: string[] = [];
  const sample = (rows: string) => `select ${key} from ${rows} as t where random() < ${BUCKETS / maxRows}`;
  for await (const { lines } of reader.scan(table, sample)) bounds.push(...lines);
  const bucket = `width_bucket(k, '{${bounds
    .sort()
    .map((bound) => `"${bound}"`)
    .join(",")}}'::text[])`;
  const buckets = await sumGroups(copies, format, { key, group: bucket });
  const narrowed: string[] = [];
  let budget = EXACT_ROWS;
  for (const [id, group] of [...buckets].sort(([, a], [, b]) => byFirstKey(a, b))) {
    if (!differs(group) || Math.max(...group.rows) > budget) continue;
    budget -= Math.max(...group.rows);
    narrowed.push(id);
    buckets.delete(id);
  }
  if (narrowed.length === 0) return [...buckets.values()];
  const keys = await sumGroups(copies, format, {
    key,
    group: "k",
    filter: `${bucket} = any('{${narrowed.join(",")}}')`,
  });
  return [...buckets.values(), ...keys.values()];
}

/** `group` and `filter` are expressions of the sort key `k`. */
async function sumGroups(
  copies: Both<Copy>,
  format: RowFormat,
  { key, group, filter = "true" }: { key: string; group: string; filter?: string },
  advance?: (fraction: number) => void,
): Promise<Map<string, Group>> {
  const query = (rows: string) => `
    select concat_ws(' ', g, min(k), max(k), count(*), sum(h))
      from (select (${group})::text as g, k, h from (select (${key})::text collate "C" as k, ${format.hash} as h from ${rows} as t) as r
             where ${filter}) as r group by g`;
  const groups = new Map<string, Group>();
  const scans = copies.map(async ({ reader, table }, i) => {
    for await (const { lines, fraction } of reader.scan(table, query)) {
      for (const line of lines) {
        const [id = "", first = "", last = "", count, sum = ""] = line.split(" ");
        const rows: Both<number> = i === 0 ? [Number(count), 0] : [0, Number(count)];
        const part = { first, last, rows, difference: i === 0 ? BigInt(sum) : -BigInt(sum) };
        const known = groups.get(id);
        if (known === undefined) groups.set(id, part);
        else add(known, part);
      }
      advance?.(fraction / copies.length);
    }
  });
  // Both sessions must be idle before the next table, also after an error.
  for (const scan of await Promise.allSettled(scans)) if (scan.status === "rejected") throw scan.reason;
  return groups;
}

function add(group: Group, part: Group): void {
  if (part.first < group.first) group.first = part.first;
  if (part.last > group.last) group.last = part.last;
  group.rows[0] += part.rows[0];
  group.rows[1] += part.rows[1];
  group.difference += part.difference;
}

/** PostgreSQL orders the keys of these types by their bytes, so their text depends on the encoding. */
const ENCODING_INDEPENDENT: Readonly<Record<string, (value: string) => string>> = {
  jsonb: (value) => `(
    with recursive node(path, value) as (
      select '' collate "C", ${value}::jsonb
      union all
      select path || format('%L', child.key), child.value from node, lateral (
        select key, value from jsonb_each(case when jsonb_typeof(node.value) = 'object' then node.value end)
        union all
        select position::text, value from jsonb_array_elements(case when jsonb_typeof(node.value) = 'array' then node.value end)
               with ordinality as element(value, position)) as child)
    select string_agg(format('%L%L', path, case when jsonb_typeof(value) in ('object', 'array') then jsonb_typeof(value) else value::text end),
                      '' order by convert_to(path, 'UTF8')) from node)`,
  tsvector: (value) => `(
    select format('%s%s', length(${value}::tsvector), string_agg(format('%L', entry), '' order by convert_to(lexeme, 'UTF8')))
      from unnest(${value}::tsvector) as entry)`,
};

/**
 * SQL expressions for a row `t` that give the same result on both servers. `format` calls output functions, and never a
 * cast.
 */
class RowFormat {
  readonly hash: string;
  /** Hexadecimal. It orders integers by value, and everything else by the bytes of its text. */
  readonly sortKey: string;
  readonly hasKey: boolean;
  private readonly integerKeys: readonly boolean[];

  constructor([a, b]: Both<Copy>) {
    const encodings = [a.reader.encoding, b.reader.encoding];
    // A conversion to SQL_ASCII leaves the bytes as they are, as replication from or to such a database does.
    const raw = encodings.includes("SQL_ASCII");
    const converted = !raw && encodings[0] !== encodings[1];
    const bytes = (text: string) => `convert_to(${text}, '${raw ? "SQL_ASCII" : "UTF8"}')`;
    const column = (name: string) => `t.${escapeIdentifier(name)}`;
    const sharedType = (name: string) => {
      const [first, second] = [a, b].map(({ table }) => table.columns.find((each) => each.name === name)?.type);
      return first === second ? (first ?? "") : "";
    };

    const values = a.table.columns.map(({ name }) => {
      const type = sharedType(name);
      const normalize = converted ? lookUp(ENCODING_INDEPENDENT, type) : undefined;
      return normalize?.(column(name)) ?? column(name);
    });
    const calls: string[] = [];
    for (let i = 0; i < values.length; i += COLUMNS_PER_CALL) {
      const some = values.slice(i, i + COLUMNS_PER_CALL);
      calls.push(`format('${"%L,".repeat(some.length)}', ${some.join(", ")}) collate "C"`);
    }
    this.hash = `('x' || encode(substr(sha256(${bytes(calls.join(" || ") || "''")}), 1, 8), 'hex'))::bit(64)::bigint`;

    const { key } = a.table;
    this.hasKey = key.length > 0;
    this.integerKeys = key.map((name) => INTEGERS.has(sharedType(name)));
    const parts = key.map((name, i) =>
      this.integerKeys[i]
        ? `encode(int8send(${column(name)}::bigint # '-${SIGN}'::bigint), 'hex')`
        : `encode(${bytes(`format('%s', ${column(name)})`)}, 'hex')`,
    );
    this.sortKey = `concat_ws('.', ${parts.join(", ")})`;
  }

  decode(sortKey: string): string[] {
    return sortKey
      .split(".")
      .map((hex, i) =>
        this.integerKeys[i] && hex !== "" ? `${BigInt(`0x${hex}`) - SIGN}` : Buffer.from(hex, "hex").toString(),
      );
  }
}
