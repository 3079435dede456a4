/**
 * Migrates the schema of any application to a cluster and back with the real `quorate migrate` commands, under generated writes. It fails
 * unless each verification passes, each acknowledged write is present, and a planted difference of one row is found.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import type pg from "pg";
import type { VerifyResult } from "../src/features/migration/schema.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import { HOST } from "../src/local_cluster/plan.js";
import { until } from "../src/local_cluster/waiting.js";
import { type Bench, chooseBinaries, runBench, startCluster } from "./bench.js";
import {
  DATABASE,
  RECOVERY_TIMEOUT_MS,
  runMigrationCommand,
  SETTINGS,
  startSourceServer,
  Writers,
} from "./migration.js";
import { flag, integerFlag, UsageError } from "./options.js";
import { insertInto, isRejection, pick, randomWrite, type Table, tablesOf } from "./schema_load.js";

/** Owns the schema and writes to it. It is a superuser only while the file is loaded. */
const ROLE = "application";
const WRITE_MS = 2_000;
const FILL_PASSES = 4;

async function withClient<T>(port: number, use: (client: pg.Client) => Promise<T>, database = DATABASE): Promise<T> {
  const client = await connect({ host: HOST, port, database }, LONG_CONNECT_TIMEOUT_MS);
  try {
    return await use(client);
  } finally {
    disconnect(client);
  }
}

async function loadSchema(binDir: string, port: number, file: string): Promise<void> {
  const named = (await readFile(file, "utf8")).matchAll(/^(?:ALTER .* OWNER|GRANT .*|REVOKE .*) (?:TO|FROM) (\w+);$/gm);
  const owners = new Set(
    [...named].map(([, name]) => name).filter((name) => !["postgres", "PUBLIC", ROLE].includes(name ?? "")),
  );
  const create = [`create role ${ROLE} login superuser`, `create database ${DATABASE} owner ${ROLE}`];
  for (const sql of [...create, ...[...owners].map((name) => `create role ${name} role ${ROLE}`)])
    await withClient(port, (client) => client.query(sql), "postgres");
  const uri = `postgresql://${ROLE}@${HOST}:${port}/${DATABASE}?options=-csynchronous_commit%3Doff`;
  await promisify(execFile)(join(binDir, "psql"), ["-Xq", "-v", "ON_ERROR_STOP=1", "-o", "/dev/null", "-f", file, uri]);
  await withClient(port, (client) => client.query(`alter role ${ROLE} nosuperuser`));
}

/**
 * Fills parents before their children over several passes. The last pass skips foreign keys and triggers.
 * @returns the tables that have rows.
 */
async function fill(client: pg.Client, tables: readonly Table[], rows: number): Promise<readonly Table[]> {
  const counts = new Map(tables.map((table) => [table, 0]));
  await client.query("set synchronous_commit = off");
  for (let pass = 1; pass <= FILL_PASSES; pass++) {
    if (pass === FILL_PASSES) await client.query("set session_replication_role = replica");
    for (const [table, before] of counts) {
      let count = before;
      for (let tries = 0; tries < rows && count < (pass === FILL_PASSES ? 1 : rows); tries++)
        try {
          count += (await client.query(insertInto(table, pass < FILL_PASSES))).rowCount ?? 0;
        } catch (error) {
          if (!isRejection(error)) throw error;
        }
      counts.set(table, count);
    }
  }
  return tables.filter((table) => counts.get(table) !== 0);
}

/** Deletes one row of an application's table on the subscriber while `use` runs. */
async function withRowMissing(client: pg.Client, tables: readonly Table[], use: (table: string) => Promise<void>) {
  await client.query("set default_transaction_read_only = off");
  await client.query("set session_replication_role = replica; set search_path = ''");
  for (const { name, columns } of [...tables].sort(() => Math.random() - 0.5)) {
    const [row] = (await client.query(`select tableoid::regclass::text as leaf, ctid from ${name} limit 1`)).rows;
    if (row === undefined) continue;
    const list = columns.map((column) => column.name).join();
    const where = `from only ${row.leaf} where ctid = '${row.ctid}'`;
    await client.query(`create temporary table saved as select ${list} ${where}; delete ${where}`);
    await use(row.leaf);
    await client.query(`insert into ${row.leaf} (${list}) overriding system value select * from pg_temp.saved`);
    return;
  }
  assert.fail("no table has a row");
}

async function run(bench: Bench) {
  const file = flag(bench.flags, "schema");
  if (file === "") throw new UsageError("--schema FILE: name a SQL file that psql can load into an empty database");
  const sourceBinaries = await chooseBinaries(flag(bench.flags, "source"));
  const source = await startSourceServer({ ...bench, binaries: sourceBinaries });
  await loadSchema(sourceBinaries.binDir, source.port, file);
  const tables = await withClient(source.port, tablesOf);
  const filled = await withClient(source.port, (client) => fill(client, tables, integerFlag(bench.flags, "rows", 1)));
  bench.log(`${filled.length} of ${tables.length} tables accept generated rows`);
  await withClient(source.port, (client) =>
    client.query(`create table public.written (id bigint primary key); alter table public.written owner to ${ROLE}`),
  );

  const cluster = await startCluster(bench, { nodes: integerFlag(bench.flags, "nodes", 2), settings: SETTINGS });
  const { leader } = await cluster.untilHealthy("a healthy cluster", LONG_CONNECT_TIMEOUT_MS);
  const targetPort = cluster.plan.nodes.find(({ id }) => id === leader)?.pgPort ?? 0;
  const command = (...args: string[]) => runMigrationCommand(bench, cluster, args);
  const verify = async (exitCode: number) =>
    JSON.parse(await runMigrationCommand(bench, cluster, ["verify", "-o", "json"], exitCode)) as VerifyResult;
  const writers = new Writers([source.port, targetPort], integerFlag(bench.flags, "clients", 1), {
    user: ROLE,
    pauseMs: 20,
    statement: () => randomWrite(pick(filled) ?? assert.fail("no table accepts generated rows")),
    isRejection,
  });
  /** Checks that writes continue on the cluster that now accepts them. */
  const verifyUnderWrites = async (port: number) => {
    const before = writers.acked.length;
    await delay(WRITE_MS, undefined, { signal: bench.signal });
    const result = await verify(0);
    assert.ok(writers.acked.length > before, "no write was acknowledged");
    assert.equal(await writers.missingAt(port), 0, "acknowledged writes are missing");
    return result;
  };
  let last: VerifyResult;
  try {
    const address = `postgresql://postgres@${HOST}:${source.port}/`;
    bench.log(await command("check", address));
    await command("start", address);
    await command("status", "--wait");
    await verifyUnderWrites(source.port);
    bench.log(await command("switch"));
    await verifyUnderWrites(targetPort);
    bench.log(await command("back"));
    last = await verifyUnderWrites(source.port);
  } finally {
    await writers.end();
  }

  await until(async () => ((await writers.missingAt(targetPort)) === 0 ? true : null), {
    what: "the last writes to be replicated",
    deadlineMs: RECOVERY_TIMEOUT_MS,
    signal: bench.signal,
  });
  await withClient(targetPort, (client) =>
    withRowMissing(client, filled, async (planted) => {
      const rowDifferences = (await verify(1)).differences.map((each) => [
        each.table,
        each.source_rows - each.target_rows,
      ]);
      assert.deepEqual(rowDifferences, [[planted, 1]]);
      await runMigrationCommand(bench, cluster, ["switch"], 4);
    }),
  );
  await command("switch");
  await command("end");
  assert.equal(await writers.missingAt(targetPort), 0, "acknowledged writes are missing");
  return {
    file: basename(file),
    source: sourceBinaries.version,
    target: bench.binaries.version,
    tables: last.tables,
    tables_written: filled.length,
    rows: last.rows,
    acked: writers.acked.length,
  };
}

await runBench(
  { schema: "", source: "15", rows: "20", clients: "4", nodes: "3" },
  run,
  (result) =>
    `${result.file}: passed from ${result.source} to ${result.target} and back. ${result.tables} tables with ${result.rows} rows are equal, ${result.acked} acknowledged transactions on ${result.tables_written} tables are present, and the planted difference was found`,
);
