/** Checks of a rejoined node through SQL, after its promotion. */
import type pg from "pg";
import { expect } from "vitest";
import { column } from "./rounds_cluster.js";

const TABLES = ["ledger", "accounts", "events", "spanning", "parents", "children", "documents", "copied", "indexed"];

/** The tables of the loads, and the catalogs that their DDL changes most. */
const CHECKED = `with tables as (
    select oid, reltoastrelid from pg_class where relkind = 'r'
      and (relnamespace = 'public'::regnamespace or relname in ('pg_class', 'pg_attribute', 'pg_type', 'pg_index'))),
  heaps as (select oid from tables union select reltoastrelid from tables where reltoastrelid <> 0),
  indexes as materialized (select c.oid, amname from pg_index join pg_class c on c.oid = indexrelid join pg_am a on a.oid = relam
    where indrelid in (table heaps))`;

/** Each returns one row per problem. */
const PROBLEMS = [
  `${CHECKED} select oid::regclass || ': ' || msg from heaps, verify_heapam(oid, check_toast => true)`,
  `${CHECKED} select oid::regclass || ': not frozen: ' || t_ctid from heaps, pg_check_frozen(oid)`,
  `${CHECKED} select oid::regclass || ': not all-visible: ' || blkno from heaps, pg_visibility(oid) where all_visible and not pd_all_visible`,
  "select 'no parent: ' || id from children where parent not in (select id from parents)",
  "select 'sequence is behind: ' || id from events where id > (select last_value from events_id_seq)",
];

/** For the index types that amcheck does not cover in every version. Each condition is true for all rows. */
const INDEX_CONDITIONS = [
  ["indexed", "hashed = any (array(select generate_series(0, 199)))"],
  ["signatures", "value = any ('{0,1,2,3,4,5,6,7,8,9}')"],
  ["indexed", "ranged >= 0"],
  ["indexed", "location <@ box '(-1,-1),(9999,9999)'"],
  ["indexed", "tags && '{0,1,2,3,4,5,6}'"],
  ["indexed", "label ~>=~ '0'"],
];

/** A digest of the visible rows and their locations, and the prepared transactions. */
export function readContents(primary: pg.Client): Promise<string[]> {
  const digests = TABLES.map(
    (table) => `select concat_ws(' ', '${table}', count(*), sum(hashtext(ctid::text || t::text))) from ${table} t`,
  );
  return column(
    primary,
    `${digests.join(" union all ")} union all select gid || ' ' || transaction from pg_prepared_xacts order by 1`,
  );
}

export async function expectIntact(primary: pg.Client, acknowledged: readonly number[]): Promise<void> {
  const present = new Set(await column(primary, "table ledger"));
  expect(
    acknowledged.filter((n) => !present.has(String(n))),
    "lost rows",
  ).toEqual([]);
  for (const sql of PROBLEMS) expect(await column(primary, sql)).toEqual([]);
  // Reading a page verifies its checksum.
  await primary.query(`${CHECKED} select pg_prewarm(oid) from indexes`);
  await primary.query(
    `${CHECKED} select bt_index_check(oid, heapallindexed => true) from indexes where amname = 'btree'`,
  );
  await primary.query("set enable_seqscan = off");
  for (const [table, condition] of INDEX_CONDITIONS) {
    const rows = `select count(*) || ' ' || sum(hashtext(ctid::text)) from ${table}`;
    expect(await column(primary, `${rows} where ${condition}`), condition).toEqual(await column(primary, rows));
  }
}
