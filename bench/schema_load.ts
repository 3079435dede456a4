/** Generates inserts, updates and deletes for any schema, from its catalog. */
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import pg from "pg";

const { escapeLiteral } = pg;

interface Column {
  readonly name: string;
  readonly type: string;
  /** The element type of an array, or the base type of a domain. */
  readonly base: string;
  readonly isArray: boolean;
  readonly labels: readonly string[];
  readonly required: boolean;
  readonly defaulted: boolean;
  readonly serial: boolean;
}

export interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly references: readonly { readonly parent: string; readonly own: string[]; readonly theirs: string[] }[];
}

const namesOf = (table: string, numbers: string) => `array(
  select quote_ident(attname) from unnest(${numbers}) with ordinality as k(n, i)
    join pg_attribute on attrelid = ${table} and attnum = n order by i)`;

/** Rows reach partitions through their parent. */
const TABLES = `
  select format('%I.%I', nspname, relname) as name,
         to_json(array(
           select json_build_object(
             'name', quote_ident(attname), 'type', format_type(atttypid, atttypmod), 'base', b.typname, 'isArray', y.typcategory = 'A',
             'labels', array(select enumlabel from pg_enum where enumtypid = b.oid), 'required', attnotnull, 'defaulted', atthasdef,
             'serial', attidentity <> '' or exists (
               select from pg_attrdef where adrelid = c.oid and adnum = attnum and pg_get_expr(adbin, adrelid) like 'nextval(%'))
             from pg_attribute join pg_type y on y.oid = atttypid
             join pg_type b on b.oid = case when y.typcategory = 'A' and y.typelem <> 0 then y.typelem
                                            else coalesce(nullif(y.typbasetype, 0), y.oid) end
            where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '' order by attnum)) as columns,
         to_json(array(
           select json_build_object('parent', confrelid::regclass::text, 'own', ${namesOf("conrelid", "conkey")},
                                    'theirs', ${namesOf("confrelid", "confkey")})
             from pg_constraint where conrelid = c.oid and contype = 'f' and conparentid = 0)) as "references"
    from pg_class c join pg_namespace n on n.oid = relnamespace
   where relkind in ('r', 'p') and not relispartition and c.oid >= 16384 and relpersistence = 'p'
     and not exists (select from pg_depend where objid = c.oid and deptype = 'e') order by 1`;

export async function tablesOf(client: pg.Client): Promise<readonly Table[]> {
  return (await client.query<Table>(TABLES)).rows;
}

export const pick = <T>(all: readonly T[]): T | undefined => all[randomInt(Math.max(1, all.length))];

const integer = (below: number) => () => String(randomInt(randomInt(2) === 0 ? 4 : below));
const instant = () => new Date(Date.now() - randomInt(2 ** 36)).toISOString();
const document = () => JSON.stringify({ é: randomInt(100), list: [Math.random(), null], text: text() });
const address = () => `10.${randomInt(256)}.${randomInt(256)}.${randomInt(256)}`;
/** Some values are large enough for TOAST. */
const text = () => `${randomBytes(randomInt(50) === 0 ? 6_000 : 6).toString("hex")}${pick(["", "", " Ü€", "'\\\t\n"])}`;

const VALUES: Readonly<Record<string, () => string>> = {
  bool: () => String(randomInt(2) === 0),
  int2: integer(2 ** 15),
  int4: integer(2 ** 30),
  int8: integer(2 ** 30),
  numeric: () => (Math.random() * 9).toFixed(4),
  float4: () => String(Math.random()),
  float8: () => String(Math.random()),
  date: instant,
  timestamp: instant,
  timestamptz: instant,
  time: () => instant().slice(11, 19),
  interval: () => `${randomInt(10 ** 6)} seconds`,
  uuid: randomUUID,
  json: document,
  jsonb: document,
  inet: address,
  cidr: address,
  bytea: () => `\\x${randomBytes(16).toString("hex")}`,
  tsvector: () => `a${randomInt(1000)}:1 b:2`,
  hstore: () => `k=>${randomInt(1000)}`,
  text,
  varchar: text,
  bpchar: text,
  citext: text,
};

/** Null for a type that has no generator. */
function literalOf({ base, labels, isArray, type }: Column): string {
  const value = pick(labels) ?? VALUES[base]?.();
  if (value === undefined) return "null";
  return `${isArray ? `array[${escapeLiteral(value)}]` : escapeLiteral(value)}::${type}`;
}

const someRow = (table: string, columns: string) =>
  `select * from (select ${columns} from ${table} limit 200) as some_rows order by random() limit 1`;

/** The share of optional columns that get a value varies, so that some rows satisfy any check constraint. */
export function insertInto({ name, columns, references }: Table, withParents = true): string {
  const fraction = pick([0, 0.5, 1]) ?? 0;
  const parents = withParents ? references : [];
  const chosen = columns.filter(
    ({ name: column, serial, required, defaulted }) =>
      !serial &&
      ((required && (!defaulted || parents.some(({ own }) => own.includes(column)))) || Math.random() < fraction),
  );
  if (chosen.length === 0) return `insert into ${name} default values`;
  const values = chosen.map((column) => {
    const i = parents.findIndex(({ own }) => own.includes(column.name));
    const parent = parents[i];
    return parent === undefined ? literalOf(column) : `p${i}.${parent.theirs[parent.own.indexOf(column.name)]}`;
  });
  const joins = parents.map(
    ({ parent, theirs }, i) => `left join (${someRow(parent, theirs.join())}) as p${i} on true`,
  );
  return `insert into ${name} (${chosen.map((column) => column.name).join()}) select ${values.join()} from (select) as one ${joins.join(" ")}`;
}

export function randomWrite(table: Table): string {
  const { name, columns, references } = table;
  const column = pick(columns.filter((each) => !each.serial && !references.some(({ own }) => own.includes(each.name))));
  const where = `where (tableoid, ctid) = (${someRow(name, "tableoid as t, ctid as c")})`;
  const draw = randomInt(10);
  if (draw === 0) return `delete from ${name} ${where}`;
  if (draw < 5 && column !== undefined) return `update ${name} set ${column.name} = ${literalOf(column)} ${where}`;
  return insertInto(table);
}

/** Whether the schema rejected a generated row: invalid data, a constraint, a trigger, an index limit or a deadlock. */
export function isRejection(error: unknown): boolean {
  return error instanceof pg.DatabaseError && /^(2[1237]|40|54|P0)/.test(error.code ?? "");
}
