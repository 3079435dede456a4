/** design/promotion.md#analyze-after-a-promotion */
import { readFile, writeFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { parseDocument } from "yaml";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { SqlClients } from "../harness/sql_clients.js";
import { waitFor } from "../harness/waiting.js";

const APP = { user: "app", database: "shop" };
const PLAN = { settings: { autovacuum: "on", autovacuum_naptime: "1d" } };
const ROWS = "as select generate_series(1, 10000) as n";

/** An index whose expression runs `body` in the sidecar's session. */
const trapped = (name: string, body: string) => `
  create table ${name} ${ROWS};
  create function ${name}_key(n int) returns int immutable language plpgsql as $$ begin
    if n = 1 and current_setting('application_name') = 'quorate' then ${body} end if;
    return n;
  end $$;
  create index on ${name} (${name}_key(n));`;

function clientsOf(cluster: TestCluster, id: string): SqlClients {
  const clients = new SqlClients(cluster.node(id).pgPort, APP);
  onTestFinished(() => clients.close());
  return clients;
}

async function switchOverWith(cluster: TestCluster, schema: string) {
  const { leader: previous } = await cluster.untilHealthy();
  for (const sql of ["create role app login", "create database shop owner app"])
    await cluster.queryValue(previous, sql);
  await clientsOf(cluster, previous).run(schema);
  expect(await quorate(["switchover", "-c", cluster.home.config])).toMatchObject({ code: 0 });
  const leader = await cluster.untilLeader([previous]);
  const clients = clientsOf(cluster, leader);
  const reader = await clients.open();
  const deadRows = async () => {
    const { rows } = await reader.query(
      "select relname, n_dead_tup::int from pg_stat_user_tables where analyze_count > 0",
    );
    return Object.fromEntries(rows.map((row) => [row.relname, row.n_dead_tup]));
  };
  const untilCompleted = async () => {
    await waitFor("ANALYZE to complete", HEAL_MS, () => cluster.logEvents(leader, "analyze_completed").length > 0);
    return cluster.logEvents(leader, "analyze_completed")[0]?.data;
  };
  return { leader, clients, deadRows, untilCompleted };
}

test("a new primary counts dead rows, returns to locked tables, and runs expressions as their owner", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap(PLAN));
  const { clients, deadRows, untilCompleted } = await switchOverWith(
    cluster,
    `create table locked as select generate_series(1, 20000) as n; create index on locked (n);
     create table "Dead; rows" ${ROWS}; delete from "Dead; rows" where n > 1000;
     create table excluded with (autovacuum_enabled = off) ${ROWS};
     create table empty (n int);
     ${trapped("as_owner", "assert current_user = 'app';")}
     ${trapped("changes_role", "perform set_config('role', 'postgres', false);")}`,
  );
  const holder = await clients.run("begin; lock locked in share mode");
  await waitFor("the other tables", HEAL_MS, async () => Object.keys(await deadRows()).length === 2);
  await holder.query("commit");
  expect(await untilCompleted()).toMatchObject({ tables: 3, failed: 1 });
  expect(await deadRows()).toEqual({ "Dead; rows": 9000, locked: 0, as_owner: 0 });
});

test("ANALYZE yields to DDL and to DROP DATABASE, even if it ignores cancellations", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap(PLAN));
  const endless = "loop begin perform pg_sleep(3600); exception when query_canceled then null; end; end loop;";
  const { leader, clients, untilCompleted } = await switchOverWith(cluster, trapped("slow", endless));
  const sleeping = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'";
  const untilRunning = () =>
    waitFor("ANALYZE", HEAL_MS, async () => (await cluster.queryValue(leader, sleeping)) === "1");
  await untilRunning();
  await clients.run("set lock_timeout = '30s'", "alter table slow add other int");
  clients.close();
  await untilRunning();
  await cluster.queryValue(leader, "drop database shop");
  expect(await untilCompleted()).toMatchObject({ tables: 0, failed: 0 });
});

test("an interrupted ANALYZE is repeated at a higher read rate", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap(PLAN));
  const slow = "if current_setting('vacuum_cost_page_miss')::int >= 100 then perform pg_sleep(3600); end if;";
  const { leader, clients, untilCompleted } = await switchOverWith(cluster, trapped("slow", slow));
  const sleeping = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'";
  await waitFor("ANALYZE", HEAL_MS, async () => (await cluster.queryValue(leader, sleeping)) === "1");
  await clients.run("alter table slow add other int");
  expect(await untilCompleted()).toMatchObject({ tables: 1, failed: 0 });
});

test("postgres.analyze_after_promotion turns it off", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, PLAN));
  const config = parseDocument(await readFile(cluster.home.config, "utf8"));
  config.setIn(["postgres", "analyze_after_promotion"], false);
  await writeFile(cluster.home.config, String(config));
  cluster.startAll();
  const { deadRows } = await switchOverWith(cluster, `create table orders ${ROWS}`);
  // Twice the pause before the first pass.
  await delay(20_000);
  expect(await deadRows()).toEqual({});
});
