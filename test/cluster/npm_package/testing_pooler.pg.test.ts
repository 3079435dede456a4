import pg from "pg";
import { expect, test } from "vitest";
import { startCluster } from "../../../src/local_cluster/testing/index.js";
import { PGBOUNCER } from "../features/pooler/harness/bouncer.js";
import { testingPostgres } from "../harness/binaries.js";

test("a client behind PgBouncer writes without errors during a switchover", async ({ skip }) => {
  skip(PGBOUNCER === null, "PgBouncer is not installed");
  const postgres = await testingPostgres();
  await using cluster = await startCluster({ postgres, pooler: true });
  const client = new pg.Client(cluster.poolerUri);
  await client.connect();
  await client.query("create table orders (n int primary key)");
  let finished = false;
  const switchover = cluster.switchover().finally(() => {
    finished = true;
  });
  let written = 0;
  while (!finished) await client.query("insert into orders values ($1)", [++written]);
  const { from, to } = await switchover;
  expect(to).not.toBe(from);
  const { rows } = await client.query("select count(*)::int as n, current_setting('port')::int as port from orders");
  expect(rows).toEqual([{ n: written, port: cluster.nodes.find(({ id }) => id === to)?.port }]);
  await client.end();
});
