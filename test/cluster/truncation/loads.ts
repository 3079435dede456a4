/** The SQL of the rounds. Any step can run after any other, and all tables stay small. */
import type pg from "pg";
import type { Rng } from "../../simulation/world/prng.js";
import { HEAL_MS } from "../harness/cluster.js";
import { waitFor } from "../harness/waiting.js";

/** Below a quarter of the shared buffers. A scan of a larger table writes the pages on which it sets hint bits. */
const ACCOUNTS = 2000;
const INDEXED = 1000;
const PARENTS = 200;

const indexedRows = (from: number, to: number, salt: number) =>
  `insert into indexed select g, v, v, point(v, g), array[v % 7, v], md5(v::text) from generate_series(${from}, ${to}) g,
    lateral (select (g * 31 + ${salt}) % 200 as v) value`;

export const SCHEMA = `
  create extension amcheck; create extension bloom; create extension pg_prewarm; create extension pg_visibility;
  create table ledger (n int primary key);
  create table accounts (id int primary key, balance int, filler char(100) default '') with (fillfactor = 70);
  insert into accounts select g, 0 from generate_series(1, ${ACCOUNTS}) g;
  create table events (id bigserial primary key, value int);
  create table spanning (id int primary key, value int);
  insert into spanning select g, 0 from generate_series(1, 500) g;
  create table parents (id int primary key, value int);
  insert into parents select g, 0 from generate_series(1, ${PARENTS}) g;
  create table children (id int primary key, parent int references parents on delete cascade);
  create table documents (id int primary key, body text);
  alter table documents alter body set storage external;
  create table copied (n int, filler char(100) default '');
  create index on copied (n);
  create table signatures as select g as id, g % 10 as value from generate_series(1, 200) g;
  create index on signatures using bloom (value);
  create table indexed (id int primary key, hashed int, ranged int, location point, tags int[], label text);
  ${indexedRows(1, INDEXED, 0)};
  create index on indexed using hash (hashed);
  create index on indexed using brin (ranged) with (pages_per_range = 2);
  create index on indexed using gist (location);
  create index indexed_gin on indexed using gin (tags) with (gin_pending_list_limit = 64);
  create index on indexed using spgist (label)`;

/** Both sessions commit locally, so that they continue without standbys. */
export interface Sessions {
  readonly main: pg.Client;
  readonly second: pg.Client;
}

export type Step = (sessions: Sessions, rng: Rng) => Promise<unknown>;

const sql =
  (text: (rng: Rng) => string): Step =>
  ({ main }, rng) =>
    main.query(text(rng));

const credit = (rng: Rng) => `update accounts set balance = balance + 1 where id = ${rng.between(1, ACCOUNTS)}`;
const event = (rng: Rng) => `insert into events (value) values (${rng.below(1000)})`;
const child = (id: number, parent: number) =>
  `insert into children values (${id}, ${parent}) on conflict (id) do update set parent = excluded.parent`;

const transfer = sql((rng) => `${credit(rng)}; ${credit(rng)}; ${event(rng)}`);
const rollback = sql((rng) => `begin; ${credit(rng)}; ${event(rng)}; rollback`);
const setHints = sql(() => "select sum(balance) from accounts; select max(id) from events");
const updateEveryPage = sql((rng) => `update accounts set balance = balance + 1 where id % 30 = ${rng.below(30)}`);
const sequence = sql((rng) => `select max(nextval('events_id_seq')) from generate_series(1, ${rng.between(1, 80)})`);
const foreignKey = sql((rng) => child(rng.below(500), rng.between(1, PARENTS)));
const cascade = sql((rng) => {
  const id = rng.between(1, PARENTS);
  return `delete from parents where id = ${id}; insert into parents values (${id}, 0)`;
});
/** More than 64 subtransactions overflow a backend's cache, which is logged. */
const savepoints = sql((rng) => {
  const one = () => `savepoint s; ${event(rng)}; ${rng.below(4) === 0 ? "rollback to s" : "release s"};`;
  return `begin; ${credit(rng)}; ${Array.from({ length: rng.pick([3, 5, 8, 100]) }, one).join(" ")} commit`;
});
const toast = sql(
  (rng) => `insert into documents values (${rng.below(12)}, repeat(md5('${rng.below(1000)}'), ${rng.between(100, 900)}))
    on conflict (id) do update set body = excluded.body`,
);
const reindexRows = sql((rng) => {
  const from = rng.between(1, INDEXED - 40);
  return `delete from indexed where id between ${from} and ${from + 40}; ${indexedRows(from, from + 40, rng.below(200))}`;
});
const bloom = sql((rng) => `update signatures set value = (value + 1) % 10 where id % 20 = ${rng.below(20)}`);
const cleanPendingList = sql(() => "select gin_clean_pending_list('indexed_gin')");
const copy = sql((rng) => `copy copied (n) from program 'seq ${rng.between(50, 800)}'`);
const vacuum = sql(
  (rng) =>
    `vacuum (freeze ${rng.pick(["on", "off"])}, truncate ${rng.below(5) === 0}) ${rng.pick(["accounts", "indexed", "events", "documents", "parents"])}`,
);
const ddl = sql((rng) =>
  rng.pick([
    "drop table if exists scratch; create table scratch as select generate_series(1, 500) n; create index on scratch (n)",
    "drop table if exists scratch",
    "truncate copied",
    "vacuum full children",
    "vacuum full pg_shdescription",
    "reindex table indexed",
  ]),
);
const catalogChange = sql((rng) =>
  rng.pick([
    `comment on table accounts is '${rng.below(1000)}'`,
    `alter table parents alter value set default ${rng.below(1000)}`,
    `create or replace view rich as select id from accounts where balance > ${rng.below(1000)}`,
    "analyze parents",
  ]),
);
/** More than the next leader uses, so that later transactions of the tail have no status in its history. */
const consumeXids = sql(() => "begin; select pg_current_xact_id(); commit;".repeat(40));
const checkpoint = sql(() => "checkpoint");
/** The catalogs are larger than the shared buffers, and a buffer survives five passes of the clock sweep. */
const evict = sql(() =>
  "select sum(pg_prewarm(oid)) from pg_class where oid < 16384 and relkind in ('r', 'i', 't');".repeat(6),
);
const prepare = sql((rng) => `begin; ${event(rng)}; prepare transaction 'p${rng.below(2 ** 30)}'`);

const finishPrepared: Step = async ({ main }, rng) => {
  const verb = rng.pick(["commit", "rollback"]);
  const { rows } = await main.query<{ gid: string }>("select gid from pg_prepared_xacts");
  for (const { gid } of rows) await main.query(`${verb} prepared '${gid}'`);
};

const multixact: Step = async ({ main, second }, rng) => {
  const parent = rng.between(1, PARENTS);
  await second.query(`begin; ${child(rng.below(500), parent)}`);
  await main.query(`update parents set value = value + 1 where id = ${parent}`);
  await second.query("commit");
};

/** The commit becomes visible on the primary alone. */
const cancelledCommit: Step = async ({ main, second }, rng) => {
  const { rows } = await main.query<{ pid: number }>("select pg_backend_pid() as pid");
  const cancel = `select pg_cancel_backend(pid) from pg_stat_activity where pid = ${rows[0]?.pid} and wait_event = 'SyncRep'`;
  let hasReturned = false;
  const commit = main.query(`begin; set local synchronous_commit = on; ${credit(rng)}; commit`).finally(() => {
    hasReturned = true;
  });
  const isOver = async () => hasReturned || (await second.query(cancel)).rowCount === 1;
  await Promise.all([commit, waitFor("a commit to be cancelled", HEAL_MS, isOver)]);
};

export interface Load {
  /** These run in random order, both before and after the branch point. */
  readonly steps: readonly Step[];
  /** These run between the checkpoint and the branch point. */
  readonly before?: readonly Step[];
  /** The tail ends with these. */
  readonly last?: readonly Step[];
}

const ROW_CHANGES = [transfer, rollback, setHints, sequence, foreignKey, savepoints, toast, reindexRows, copy, vacuum];

export const LOADS = {
  transfers: { steps: [transfer, rollback, setHints, sequence] },
  mixed: { steps: ROW_CHANGES },
  /** Changes of the tail reach the disk, but only on pages that replay restores from an image. */
  restored_pages: {
    steps: [sql(credit), setHints],
    before: [setHints, updateEveryPage, sql(credit), evict],
    last: [evict],
  },
  indexes: { steps: [reindexRows, reindexRows, cleanPendingList] },
  evicted_pages: { steps: [transfer], last: [consumeXids, updateEveryPage, setHints, evict] },
  savepoints: { steps: [savepoints, setHints] },
  foreign_keys: { steps: [foreignKey, cascade] },
  two_phase: { steps: [prepare, finishPrepared, transfer] },
  toast: { steps: [toast] },
  vacuum: { steps: [vacuum, vacuum, updateEveryPage, reindexRows] },
  ddl: { steps: [ddl, transfer] },
  cancelled_commits: { steps: [transfer], last: [cancelledCommit, setHints, cancelledCommit] },
  copy: { steps: [copy] },
  multixacts: { steps: [multixact, foreignKey] },
  catalog_changes: { steps: [catalogChange, transfer] },
  /** State outside of the relations must survive the truncation. */
  after_ddl_and_prepare: { steps: [transfer, foreignKey, setHints], before: [ddl, bloom, multixact, prepare] },
  /** An extension's index writes generic WAL records. */
  bloom: { steps: [bloom] },
  checkpoint: { steps: [transfer], last: [checkpoint, transfer] },
} satisfies Record<string, Load>;
export type LoadName = keyof typeof LOADS;

const shrink = sql(() => "delete from copied; delete from events where id < (select max(id) - 2000 from events)");
const vacuumAll = sql(() => "vacuum copied, events, documents, indexed");

/** What a round runs and replicates first, whatever its load. After the checkpoint, each page needs a new image. */
export function preamble(rng: Rng): readonly Step[] {
  const varied = Array.from({ length: 4 }, () => rng.pick([...ROW_CHANGES, ddl, multixact, catalogChange]));
  return [finishPrepared, ...(rng.below(3) === 0 ? [shrink, vacuumAll] : []), ...varied, checkpoint];
}
