/**
 * Logical replication does not include large objects. All of them are compared and copied while applications still
 * write. During the write pause, only those that changed since are copied.
 */
import type { Client } from "pg";
import { firstValue, type Row, rowsOf } from "../session.js";

/** One transaction, which takes a lock for each object. */
const BATCH_OBJECTS = 200;
const BATCH_BYTES = 16 * 1024 ** 2;
const REPORT_INTERVAL_MS = 2_000;

const ALL = "select oid from pg_catalog.pg_largeobject_metadata";
const COUNT = "select count(*) from pg_catalog.pg_largeobject_metadata";

const DESCRIBE = `
  select m.oid::text as oid, encode(pg_catalog.sha256(content), 'hex') as hash, length(content) as bytes,
         format('alter large object %s owner to %I;', m.oid, pg_catalog.pg_get_userbyid(m.lomowner)) || array_to_string(array(
           select format('grant %s on large object %s to %s%s;', privilege_type, m.oid, coalesce(nullif(grantee, 0)::regrole::text, 'public'),
                    case when is_grantable then ' with grant option' end)
             from aclexplode(m.lomacl) where grantee <> m.lomowner order by 1), '') as access
    from pg_catalog.pg_largeobject_metadata m, pg_catalog.lo_get(m.oid) as content where m.oid = any($1::oid[])`;

const READ = `
  select oid::text, encode(pg_catalog.lo_get(oid), 'base64') as content from pg_catalog.pg_largeobject_metadata where oid = any($1::oid[])`;

/** Marks the moment before a copy. */
export interface LargeObjectPosition {
  /** Every transaction that had not committed then has this ID or a later one. */
  readonly xmin: string;
  /** Null: the server does not count row changes. */
  readonly counters: string | null;
}

/** A backend flushes its counters when it exits, before it leaves pg_stat_activity. */
const POSITION = `
  select pg_catalog.pg_snapshot_xmin(pg_catalog.pg_current_snapshot())::xid as xmin,
         (select concat_ws(' ', sum(n_tup_ins + n_tup_upd + n_tup_del), pg_catalog.pg_stat_get_db_stat_reset_time(d.oid))
            from pg_catalog.pg_stat_sys_tables, pg_catalog.pg_database d
           where relid = 'pg_catalog.pg_largeobject'::regclass and datname = current_database() and current_setting('track_counts')::boolean
           group by d.oid) as counters`;

async function positionOf(client: Client): Promise<LargeObjectPosition> {
  const [row] = await rowsOf(client, POSITION);
  return { xmin: row?.xmin ?? "", counters: row?.counters ?? null };
}

/**
 * Every write, including lo_truncate, leaves a new row version. A frozen row keeps its xmin, whose age may have wrapped
 * around.
 */
const writtenSince = (column: string, catalog: string) =>
  `select ${column} as oid from pg_catalog.${catalog} where pg_catalog.age(xmin) between 0 and pg_catalog.age($1::xid)`;
const CHANGED_METADATA = writtenSince("oid", "pg_largeobject_metadata");
const CHANGED = `${CHANGED_METADATA} union ${writtenSince("loid", "pg_largeobject")}`;

async function oidsOf(client: Client, query: string, values: readonly unknown[] = []): Promise<readonly string[]> {
  const list = await firstValue(client, `select string_agg(oid::text, ' ') from (${query}) as objects`, values);
  return list?.split(" ") ?? [];
}

/**
 * Only a superuser may read pg_largeobject. Other roles learn from the counters whether any content has changed, but
 * not which.
 */
async function changedSince(client: Client, since: LargeObjectPosition, now: LargeObjectPosition) {
  const readable = "select pg_catalog.has_table_privilege('pg_catalog.pg_largeobject', 'select')::text";
  if ((await firstValue(client, readable)) === "true") return oidsOf(client, CHANGED, [since.xmin]);
  const sameContent = now.counters !== null && now.counters === since.counters;
  return sameContent ? oidsOf(client, CHANGED_METADATA, [since.xmin]) : oidsOf(client, ALL);
}

/**
 * Gives `to` the large objects of `from`, with their owners and privileges.
 * @param since the result of an earlier call; null: compare all objects. The result is exact once no session writes to
 * `from`.
 */
export async function copyLargeObjects(
  { from, to }: { readonly from: Client; readonly to: Client },
  since: LargeObjectPosition | null,
  report: (line: string) => void,
): Promise<LargeObjectPosition> {
  const position = await positionOf(from);
  const candidates = since === null ? await oidsOf(from, ALL) : await changedSince(from, since, position);
  await synchronize(from, to, candidates, report);
  const [expected, actual] = await Promise.all([firstValue(from, COUNT), firstValue(to, COUNT)]);
  if (since === null || expected !== actual) {
    const [originals, copies] = await Promise.all([oidsOf(from, ALL), oidsOf(to, ALL)]);
    await synchronize(from, to, [...new Set(copies).symmetricDifference(new Set(originals))], report);
  }
  return position;
}

async function synchronize(from: Client, to: Client, oids: readonly string[], report: (line: string) => void) {
  let reportedMs = performance.now();
  for (let done = 0; done < oids.length; done += BATCH_OBJECTS) {
    if (performance.now() - reportedMs > REPORT_INTERVAL_MS) {
      reportedMs = performance.now();
      report(`copying large objects: ${done} of ${oids.length}`);
    }
    const batch = [oids.slice(done, done + BATCH_OBJECTS)];
    const [originals, copies] = await Promise.all([rowsOf(from, DESCRIBE, batch), rowsOf(to, DESCRIBE, batch)]);
    const outdated = differing(copies, originals).map(({ oid }) => oid);
    if (outdated.length > 0)
      await to.query("select count(pg_catalog.lo_unlink(oid)) from unnest($1::oid[]) as oid", [outdated]);
    for (const group of groupsBySize(differing(originals, copies))) await create(from, to, group);
  }
}

function differing(these: readonly Row[], those: readonly Row[]): Row[] {
  const known = new Set(those.map((each) => JSON.stringify(each)));
  return these.filter((each) => !known.has(JSON.stringify(each)));
}

function* groupsBySize(objects: readonly Row[]): Generator<readonly Row[]> {
  let [group, bytes]: [Row[], number] = [[], 0];
  for (const object of objects) {
    group.push(object);
    bytes += Number(object.bytes);
    if (bytes < BATCH_BYTES && object !== objects.at(-1)) continue;
    yield group;
    [group, bytes] = [[], 0];
  }
}

/** An object that an application has removed meanwhile is skipped. */
async function create(from: Client, to: Client, objects: readonly Row[]): Promise<void> {
  const access = new Map(objects.map((object) => [object.oid, object.access]));
  const contents = await rowsOf(from, READ, [[...access.keys()]]);
  const insert = `select count(pg_catalog.lo_from_bytea(oid, pg_catalog.decode(content, 'base64')))
    from pg_catalog.json_to_recordset($1) as objects(oid oid, content text)`;
  await to.query(insert, [JSON.stringify(contents)]);
  await to.query(contents.map(({ oid }) => access.get(oid)).join(""));
}
