import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { formatLsn, parseLsn } from "../../../../src/core/wal/lsn.js";
import {
  type LostTransaction,
  lostRowShape,
  lostTransactionShape,
} from "../../../../src/features/quorum_loss/schema/lost.js";
import { saveReport } from "../../../../src/features/quorum_loss/service/lost/save_report.js";
import { saveRows } from "../../../../src/features/quorum_loss/service/lost/save_rows.js";
import {
  type DatabaseRelations,
  findRelations,
  type WithDatabase,
} from "../../../../src/features/quorum_loss/service/lost_wal/catalog.js";
import { holdWal, releaseWal } from "../../../../src/features/quorum_loss/service/lost_wal/held_wal.js";
import { dataNodeWal, lastTransactionTime } from "../../../../src/features/quorum_loss/service/lost_wal/local_wal.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { chownToUser } from "../../../../src/platform/process/os_user.js";
import { Session } from "../../../../src/postgres/session/session.js";
import { tempDir } from "../../../support/temp_dir.js";
import { StandaloneServer } from "../../harness/standalone_server.js";
import { binaries, testUser } from "../../server_harness/instance.js";

const CONF = ["wal_level = replica", "max_prepared_transactions = 2", "autovacuum = off", "wal_compression = pglz"];

/** A server whose WAL after a chosen LSN is treated as discarded. */
async function start() {
  const root = await tempDir();
  await chownToUser(testUser, root);
  const server = await StandaloneServer.start(root, { of: binaries, conf: CONF });
  const dataDir = (await server.query("show data_directory")) ?? "";
  const open = (database = "postgres") =>
    Session.open({ socketDir: HOST, port: server.port, major: binaries.major, superuser: "postgres", database });
  const withDatabase: WithDatabase = async (database, use) => {
    const session = await open(database);
    return use(session).finally(() => session.close());
  };
  const run = async (statements: readonly string[], database = "postgres") => {
    for (const sql of statements) await server.query(`set search_path = public; ${sql}`, database);
  };
  const position = async () => {
    // The commit flushes the WAL.
    await server.query("select pg_logical_emit_message(true, 'test', '')");
    return parseLsn((await server.query("select pg_current_wal_flush_lsn()")) ?? "");
  };
  const save = async (branch: bigint, relations: readonly DatabaseRelations[] = []) => {
    const directory = join(await tempDir(), "lost", "incarnation");
    const cluster = { timeline: 2n, ancestors: [{ timeline: 1n, end: branch }] };
    const wal = await dataNodeWal(dataDir, binaries.major);
    const node = { node: "a1", incarnation: "incarnation", directory, progress: () => undefined };
    const result = await saveReport({ ...node, wal, cluster, term: 2n, withDatabase, relations });
    if (!("report" in result)) throw new Error("no report");
    await saveRows(directory, withDatabase, () => undefined);
    const lines = async (name: string) =>
      (await readFile(join(directory, name), "utf8")).split("\n").flatMap((line) => (line ? [JSON.parse(line)] : []));
    const transactions = (await lines("transactions.jsonl")).map((line) => lostTransactionShape.parse(line));
    return { ...result, transactions, rows: (await lines("rows.jsonl")).map((line) => lostRowShape.parse(line)) };
  };
  return { server, dataDir, open, withDatabase, run, position, save };
}

/** Such as `public.t i2 d1 ddl`. */
function changesOf({ tables }: LostTransaction): string {
  const describe = ({ table, inserts, updates, deletes, truncates, ddl }: LostTransaction["tables"][number]) =>
    [table, `i${inserts}`, `u${updates}`, `d${deletes}`, `t${truncates}`, ddl ? "ddl" : "i0"]
      .filter((word) => !/^[iudt]0$/.test(word ?? ""))
      .join(" ");
  return tables.map(describe).sort().join(", ");
}

test("lists the changes and rows of committed transactions, including those begun before the branch point", async () => {
  const { server, dataDir, open, withDatabase, run, position, save } = await start();
  await server.query("create database other");
  await run(["create table o (n int)"], "other");
  await run([
    "create table t (n int primary key, v text); insert into t values (1, 'kept'), (2, 'kept')",
    "create table p (n int) partition by list (n); create table p1 partition of p for values in (1)",
    "create table rewritten (n int); insert into rewritten values (1); create table emptied (n int)",
    "create table dropped (n int)",
    "truncate dropped",
    "begin; insert into t values (3, 'prepared'); prepare transaction 'early'",
  ]);
  const long = await open();
  onTestFinished(() => long.close());
  await long.query("begin; insert into public.t values (4, 'begun early')");
  await server.query("select pg_switch_wal()");
  const database = Number(await server.query("select oid from pg_database where datname = 'postgres'"));
  const numbers = [Number(await server.query("select pg_relation_filenode('dropped')"))];
  const leaders = await findRelations(withDatabase, [{ database, numbers }]);
  const beforeMs = Date.now();
  const branch = await position();
  const branchMs = Date.now();

  await long.query("commit");
  await server.query("commit prepared 'early'");
  await run([
    "begin; insert into t values (5, null); savepoint s; insert into t values (6, 'undone'); rollback to s;" +
      "insert into t values (7, 'sub'); release s; commit",
    "begin; insert into t values (8, 'aborted'); rollback",
    "begin; insert into t values (9, 'only prepared'); prepare transaction 'late'",
    "insert into t select 10, string_agg(md5(g::text), '') from generate_series(1, 2000) g",
    "update t set v = 'changed' where n = 1; delete from t where n = 2",
    "insert into t values (11, 'a') on conflict do nothing; insert into p values (1)",
    "copy p from program 'echo 1; echo 1'",
    "analyze t",
    "insert into rewritten values (2)",
    "alter table rewritten alter n type bigint",
    "truncate emptied; insert into emptied values (1)",
    "truncate emptied",
    "insert into dropped values (1)",
    "drop table dropped",
  ]);
  await run(["insert into o values (1)"], "other");

  const { report, transactions, rows } = await save(branch, leaders);
  expect(report.problems).toEqual([]);
  expect(transactions.map(changesOf)).toEqual([
    "public.t i1",
    "public.t i1",
    "public.t i2",
    "public.t i1",
    "public.t u1 d1",
    "public.p1 i1, public.t i1",
    "public.p1 i2",
    "public.rewritten i1",
    "public.rewritten ddl",
    "public.emptied i1 t1 ddl",
    "public.emptied t1 ddl",
    "public.dropped i1",
    "public.dropped ddl",
    "public.o i1",
  ]);
  expect(transactions.filter(({ partial }) => partial)).toEqual([]);
  expect(transactions[6]?.tables).toMatchObject([{ partition_of: "public.p" }]);
  expect(transactions.at(-1)).toMatchObject({ database: "other" });
  const ofT = rows.filter(({ table }) => table === "public.t").map(({ values }) => [values?.n, values?.v?.length]);
  expect(Object.fromEntries(ofT)).toEqual({ 1: 7, 3: 8, 4: 11, 5: undefined, 7: 3, 10: 64_000, 11: 1 });
  expect(rows.filter(({ table }) => table === "public.p1")).toHaveLength(3);
  expect(rows.filter(({ unread }) => unread)).toMatchObject([
    { table: "public.rewritten", unread: { code: "table_rewritten" } },
  ]);

  const micros = await lastTransactionTime(await dataNodeWal(dataDir, binaries.major), branch, () => false);
  expect(Number((micros ?? 0n) / 1000n)).toSatisfy((ms: number) => beforeMs <= ms && ms <= branchMs);
});

test("agrees with pg_waldump on the saved WAL", async (context) => {
  const waldump = join(binaries.binDir, "pg_waldump");
  context.skip(!existsSync(waldump), "pg_waldump is not installed");
  const { server, dataDir, run, position, save } = await start();
  await run(["create table t (n int primary key, v text)"]);
  const branch = await position();
  await run(["insert into t select g, repeat('x', 900) from generate_series(1, 20000) g"]);
  await holdWal(dataDir, testUser);
  // The next change of each page carries its compressed image.
  await server.query("checkpoint");
  await run(["update t set v = 'y' where n % 7 = 0", "delete from t where n % 11 = 0"]);
  const { report, transactions, rows } = await save(branch);
  const range = ["-p", join(report.directory, "wal"), "-s", formatLsn(branch), "-e", report.end.lsn];
  const { stdout } = await promisify(execFile)(waldump, range, { env: { TZ: "UTC" }, maxBuffer: 2 ** 28 });
  const commits = [...stdout.matchAll(/tx: +(\d+), lsn: (\S+), .*desc: COMMIT (\S+) (\S+) UTC/g)];
  const count = (xid: string, kind: string) =>
    stdout.match(new RegExp(`rmgr: Heap .*tx: +${xid},.*desc: ${kind}`, "g"))?.length ?? 0;
  expect(commits).toHaveLength(3);
  expect(transactions).toMatchObject(
    commits.map(([, xid = "", lsn = "", day, time]) => ({
      xid: Number(xid),
      lsn: formatLsn(parseLsn(lsn)),
      committed_at: `${day}T${time}Z`,
      tables: [{ inserts: count(xid, "INSERT"), updates: count(xid, "(HOT_)?UPDATE"), deletes: count(xid, "DELETE") }],
    })),
  );
  expect(rows).toHaveLength(Number(await server.query("select count(*) from t")));
});

test("reads rows without running a user's casts or index expressions", async () => {
  const { run, position, save } = await start();
  const trap = "language plpgsql immutable as $$ begin assert current_user = 'alice'; return 1; end $$";
  await run([
    "create role alice; grant all on schema public to alice",
    `set role alice; create type mood as enum ('ok'); create table "a ""b" ("c ""d" mood); create table indexed (n int);
     create function to_text(mood) returns text ${trap}; create cast (mood as text) with function to_text as implicit;
     create function one() returns int ${trap}; create index on indexed ((n + one()))`,
  ]);
  const branch = await position();
  await run([`set role alice; insert into "a ""b" values ('ok'); insert into indexed values (1)`]);
  expect((await save(branch)).rows).toMatchObject([
    { values: { 'c "d': "ok" } },
    { table: "public.indexed", values: null, unread: { code: "user_defined_code" } },
  ]);
});

test("held WAL survives its removal from pg_wal, and recycled WAL is reported", async () => {
  const { server, dataDir, run, position, save } = await start();
  await run(["create table t (n int)"]);
  const branch = await position();
  await run(["insert into t values (1)", "select pg_switch_wal()", "insert into t values (2)"]);
  await holdWal(dataDir, testUser);
  const first = (await server.query(`select pg_walfile_name('${formatLsn(branch)}')`)) ?? "";
  await server.query("checkpoint");
  expect(await readdir(join(dataDir, "pg_wal"))).not.toContain(first);
  expect((await save(branch)).report).toMatchObject({ transactions: 2, problems: [] });
  await releaseWal(dataDir);
  expect((await save(branch)).report).toMatchObject({ transactions: 1, problems: [{ code: "wal_recycled" }] });
});
