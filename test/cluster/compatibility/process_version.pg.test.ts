/**
 * Compares the table in src/postgres/versions.ts with a real server.
 * @module-tag gate-newest
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parseLsn } from "../../../src/core/wal/lsn.js";
import { dataNodeWal, readRecords, segmentOf } from "../../../src/features/quorum_loss/service/lost_wal/local_wal.js";
import { readControlData } from "../../../src/postgres/data_directory/control_data.js";
import { formatHistoryFile } from "../../../src/postgres/data_directory/history_file.js";
import { nextXidAt } from "../../../src/postgres/data_directory/record_formats.js";
import { transactionEnd } from "../../../src/postgres/data_directory/wal_scan.js";
import { isShutdownCheckpoint } from "../../../src/postgres/data_directory/wal_walk.js";
import { stopFast } from "../../../src/postgres/server/fence.js";
import { STOP_DEADLINE_MS } from "../../../src/postgres/server/instance.js";
import { hasLocale } from "../../../src/postgres/server/locale.js";
import { oneRow } from "../../../src/postgres/session/runner.js";
import { traitsOf, VERSIONS } from "../../../src/postgres/versions.js";
import { binaries, Instance, testUser } from "../server_harness/instance.js";

const { major } = binaries;
const LIMITS = {
  max_connections: 101,
  max_worker_processes: 9,
  max_wal_senders: 11,
  max_prepared_transactions: 3,
  max_locks_per_transaction: 130,
};

async function startPrimary() {
  const instance = await Instance.create(binaries);
  onTestFinished(() => instance.destroy());
  const limits = Object.fromEntries(Object.entries(LIMITS).map(([name, value]) => [name, String(value)]));
  const userSettings = { ...limits, wal_level: "logical", track_commit_timestamp: "on" };
  const session = await instance.session(await instance.start({ userSettings }));
  const value = async (sql: string) => (await oneRow<{ v: string }>(session, `select (${sql})::text as v`)).v;
  await instance.promote(session);
  return { dataDir: instance.dataDir, session, value };
}

test("the control file, the parameters and the statistics columns match", async () => {
  const { dataDir, session, value } = await startPrimary();
  expect(await readControlData(dataDir)).toMatchObject({
    controlVersion: traitsOf(major).control.version,
    primarySettings: LIMITS,
    walLevelLogical: true,
    tracksCommitTimestamps: true,
    dataChecksums: (await value("current_setting('data_checksums')")) === "on",
    walSegmentBytes: Number(await value("select bytes_per_wal_segment from pg_control_init()")),
  });
  const existing = await session.query<{ name: string }>("select name from pg_settings where name = any ($1)", [
    VERSIONS.flatMap(({ parameters }) => parameters),
  ]);
  expect(new Set(existing.map(({ name }) => name))).toEqual(new Set(traitsOf(major).parameters));
  expect(await value(`select count(${traitsOf(major).copyErrorsColumn}) from pg_stat_subscription_stats`)).toBe("0");
});

test("WAL records and the history file match", async () => {
  const { dataDir, session, value } = await startPrimary();
  await session.query("create table public.t (n int)");
  const from = parseLsn(await value("pg_current_wal_lsn()"));
  // Its commit record lists a dropped file, dropped statistics and invalidations before the transaction ID.
  await session.query("begin; drop table public.t; prepare transaction 'x'");
  const xid = Number(await value("select transaction from pg_prepared_xacts"));
  await session.query("commit prepared 'x'");
  await stopFast({ dataDir, deadlineMs: STOP_DEADLINE_MS });

  const wal = await dataNodeWal(dataDir, major);
  const ended: number[] = [];
  let nextXid: number | null = null;
  await readRecords(wal, segmentOf(wal, from), wal.end.lsn, {
    keeps: () => true,
    onRecord: (record, body) => {
      const end = transactionEnd(record, major);
      if (end !== null) ended.push(end.xid);
      if (isShutdownCheckpoint(record.rmgr, record.info)) nextXid = nextXidAt(record, body, major);
    },
  });
  expect(ended).toContain(xid);
  expect(nextXid).toBe(Math.max(...ended) + 1);
  expect(formatHistoryFile(wal.history, major)).toBe(await readFile(join(dataDir, "pg_wal/00000002.history"), "utf8"));
});

test("a locale can be checked without a data directory", async () => {
  expect(await hasLocale(binaries, testUser, "POSIX")).toBe(true);
  expect(await hasLocale(binaries, testUser, "xx_XX")).toBe(false);
});
