/** design/promotion.md#analyze-after-a-promotion */
import { expect, onTestFinished, test, vi } from "vitest";
import { StatisticsRefresher } from "../../../src/postgres/monitoring/statistics_refresher.js";
import { Instance as Postgres } from "../../../src/postgres/server/instance.js";
import { waitFor } from "../harness/waiting.js";
import { binaries, Instance, SUPERUSER } from "../server_harness/instance.js";

/** By database, the size of each table in units of about 1 MB. None was ever analyzed, so `relpages` is zero. */
const TABLES = { first: [12, 3, 9], second: [10, 2, 1] };

const ANALYZED = `
  select relname as name, extract(epoch from last_analyze)::float8 as at from pg_stat_user_tables where analyze_count > 0`;

test("the small tables of all databases are analyzed first, each database's in the order of their size", async () => {
  const instance = await Instance.create(binaries);
  onTestFinished(() => instance.destroy());
  const start = instance.startOptions();
  const postgres = await Postgres.start({ start, superuser: SUPERUSER, warn: () => undefined });
  onTestFinished(async () => void (await postgres.fence()));
  await instance.promote(postgres.session);
  const query = <Row extends Record<string, unknown>>(database: string, sql: string) =>
    postgres.withSession((session) => session.query<Row>(sql), { database, synchronousCommit: "local" });
  for (const [database, sizes] of Object.entries(TABLES)) {
    await query("postgres", `create database ${database}`);
    for (const size of sizes)
      await query(
        database,
        `create table public.t${size} with (autovacuum_analyze_threshold = 1000000, autovacuum_vacuum_insert_threshold = -1)
           as select repeat('x', 1000) from generate_series(1, ${size * 900})`,
      );
  }

  const [warn, logEvent] = [vi.fn(), vi.fn()];
  const refresher = new StatisticsRefresher({ warn, logEvent, isServing: () => true });
  await waitFor("ANALYZE to complete", 120_000, () => {
    refresher.check(postgres, 2n);
    return logEvent.mock.calls.length + warn.mock.calls.length > 0;
  });
  expect(warn.mock.calls).toEqual([]);
  const analyzed: { name: string; at: number }[] = [];
  for (const database of Object.keys(TABLES))
    analyzed.push(...(await query<(typeof analyzed)[number]>(database, ANALYZED)));
  expect(analyzed.sort((a, b) => a.at - b.at).map(({ name }) => name)).toEqual(["t3", "t1", "t2", "t9", "t12", "t10"]);
});
