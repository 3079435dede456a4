/** What logical replication does not bring along: sequences, large objects, and the rows of materialized views. */
import type { Client } from "pg";
import { MigrationRefused } from "../error.js";
import type { Pair } from "../replication/markers.js";
import { changedReplicaIdentities, OWN_TABLES } from "../replication/publication.js";
import { firstValue, messageOf, rowsOf } from "../session.js";

/** Names are quoted throughout: versions differ in the words that they reserve. */
const SEQUENCES = `
  select '"' || replace(nspname, '"', '""') || '"."' || replace(relname, '"', '""') || '"' as name,
         pg_catalog.pg_sequence_last_value(c.oid)::text as value
    from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = relnamespace
   where case when relkind = 'S' and relpersistence <> 't' then pg_catalog.has_sequence_privilege(c.oid, 'select') end
     and pg_catalog.has_schema_privilege(n.oid, 'usage') and nspname not in ('quorate', 'quorate_move')`;

/** To a role that may not read a sequence it looks as if it had never been used. */
export async function hiddenSequences(client: Client): Promise<readonly string[]> {
  const sql = `select name from (${OWN_TABLES}) as t
    where case when relkind = 'S' then not pg_catalog.has_sequence_privilege(oid, 'select') end`;
  return (await rowsOf(client, sql)).map(({ name }) => name ?? "");
}

/** A sequence that was restarted has given no value since, and only it knows its next one. */
async function sequencesOf(client: Client) {
  const all = await rowsOf(client, SEQUENCES);
  const unused = all.filter(({ value }) => value === null);
  const asked = unused.map(({ name }) => `(select last_value from ${name})`).join(", ");
  const next = (await firstValue(client, `select array_to_string(array[${asked}]::bigint[], ' ')`))?.split(" ") ?? [];
  return [
    ...all.filter(({ value }) => value !== null).map(({ name, value }) => ({ name, value, called: true })),
    ...unused.map(({ name }, i) => ({ name, value: next[i], called: false })),
  ];
}

/** Sets only those that differ: writes wait meanwhile. */
export async function copySequences(from: Client, to: Client): Promise<void> {
  const [theirs, own] = await Promise.all([sequencesOf(from), sequencesOf(to)]);
  const known = new Set(own.map((each) => JSON.stringify(each)));
  const newer = theirs.filter((each) => !known.has(JSON.stringify(each)));
  if (newer.length === 0) return;
  // One that is missing there is among the definitions that were left behind on purpose.
  await to.query(
    `select count(pg_catalog.setval(pg_catalog.to_regclass(name), value, called))
       from pg_catalog.json_to_recordset($1) as s(name text, value bigint, called boolean)`,
    [JSON.stringify(newer)],
  );
}

const OBJECTS = `
  select m.oid::text as oid, pg_catalog.md5(pg_catalog.lo_get(m.oid)) as hash,
         format('alter large object %s owner to %s;', m.oid, m.lomowner::regrole) || array_to_string(array(
           select format('grant %s on large object %s to %s%s;', privilege_type, m.oid, coalesce(nullif(grantee, 0)::regrole::text, 'public'),
                    case when is_grantable then ' with grant option' end)
             from aclexplode(m.lomacl) where grantee <> m.lomowner order by 1), '') as access
    from pg_catalog.pg_largeobject_metadata m`;

export async function copyLargeObjects(from: Client, to: Client): Promise<void> {
  const [theirs, own] = await Promise.all([rowsOf(from, OBJECTS), rowsOf(to, OBJECTS)]);
  const but = (these: typeof own, those: typeof own) => {
    const known = new Set(those.map((each) => JSON.stringify(each)));
    return these.filter((each) => !known.has(JSON.stringify(each)));
  };
  for (const { oid } of but(own, theirs)) await to.query("select pg_catalog.lo_unlink($1::oid)", [oid]);
  for (const { oid, access } of but(theirs, own)) {
    const read = "select encode(lo_get(oid), 'hex') from pg_catalog.pg_largeobject_metadata where oid = $1";
    const bytes = await firstValue(from, read, [oid]);
    // An application has removed it meanwhile.
    if (bytes === null) continue;
    await to.query("select pg_catalog.lo_from_bytea($1::oid, pg_catalog.decode($2, 'hex'))", [oid, bytes]);
    await to.query(access ?? "");
  }
}

/** Some read others, also through plain views, and come after these. */
const FILLED_VIEWS = `
  with recursive reads(top, id, depth) as (
    select oid, oid, 0 from (${OWN_TABLES}) as t where relkind = 'm' and relispopulated
    union
    select top, d.refobjid, depth + 1 from reads join pg_catalog.pg_rewrite r on r.ev_class = id and r.ev_type = '1'
      join pg_catalog.pg_depend d on d.classid = r.tableoid and d.objid = r.oid and d.refclassid = 'pg_class'::regclass and d.refobjid <> id
     where depth < 100)
  select top::regclass::text as name from reads group by top order by max(depth)`;

/** Each time: what an earlier try has filled may be days old. */
export async function refreshMaterializedViews(from: Client, to: Client): Promise<void> {
  for (const { name } of await rowsOf(from, FILLED_VIEWS))
    if ((await firstValue(to, "select pg_catalog.to_regclass($1)::text", [name])) !== null)
      await to.query(`refresh materialized view ${name}`).catch((error: unknown) => {
        throw new MigrationRefused(
          `the materialized view ${name} cannot be filled on the side that follows: ${messageOf(error)}`,
          "mend its query on the side that serves, or empty it there (refresh materialized view ... with no data)",
        );
      });
}

/** The copies were made with the replica identities of the move, and get their own back at its end too. */
export async function copyReplicaIdentities(
  notes: Pick<Pair, "from" | "to">,
  { database, from, to }: Pair,
): Promise<void> {
  for (const { name, before } of await changedReplicaIdentities(notes.from, from, database))
    await notes.to.query("insert into quorate_move.identities values ($1, $2, $3) on conflict do nothing", [
      database.name,
      await firstValue(to, "select $1::regclass::oid", [name]),
      before,
    ]);
}

/** A query on a table without statistics may take a thousand times as long. */
export async function analyze(client: Client): Promise<void> {
  const bare = `
    select s.relid::pg_catalog.regclass::text as name from pg_catalog.pg_stat_user_tables s
     where s.last_analyze is null and s.last_autoanalyze is null and s.schemaname <> 'quorate_move'`;
  for (const { name } of await rowsOf(client, bare)) await client.query(`analyze ${name}`);
}
