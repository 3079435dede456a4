/** design/prewarming.md */
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parseDocument } from "yaml";
import { chunkCount, indexAt, maskAt, parseList } from "../../../../src/features/prewarm/reader/page_list.js";
import { countBlocks } from "../../../../src/features/prewarm/reader/plan.js";
import { runReader } from "../../../../src/features/prewarm/reader.js";
import { encodeBuffers, listBuffers } from "../../../../src/features/prewarm/service/buffers.js";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { connect, disconnect } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { MB } from "../../../../src/platform/format.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { sharedCluster } from "../../harness/scenarios.js";

const cluster = sharedCluster({ settings: { shared_buffers: "160MB", allow_in_place_tablespaces: "on" } });
const POLL = { timeout: HEAL_MS, interval: 1_000 };
const LAYOUT = { dataDir: "/data", versionDir: "PG", blockBytes: 8192 };

const command = (...args: string[]) => quorate([...args, "-c", cluster().home.config, "-o", "json"]);
const caches = async () => (JSON.parse((await command("status")).stdout) as StatusJson).standby_caches ?? [];
const cachedBytes = async (id: string) => (await caches()).find(({ node }) => node === id)?.cached_bytes ?? 0;
const states = async () => (await caches()).map(({ state }) => state);

async function leaderSession() {
  const node = cluster().node((await cluster().untilHealthy()).leader);
  const client = await connect({ host: HOST, port: node.pgPort, queryTimeoutMs: HEAL_MS }, HEAL_MS);
  onTestFinished(() => disconnect(client));
  return { node, query: async (sql: string) => (await client.query(sql)).rows };
}

test("a small cluster needs no prewarming", async () => {
  await expect.poll(states, POLL).toEqual(["not_needed", "not_needed"]);
});

test("lists a table in a tablespace, and leaves no function behind", async () => {
  const session = await leaderSession();
  await session.query("create tablespace other location ''");
  await session.query("create table placed tablespace other as select generate_series(1, 10000)");
  const [{ path }] = await session.query("select pg_relation_filepath('placed') as path");
  const dataDir = join(session.node.dataDir, "pgdata");
  const list = await listBuffers(session);
  const files = parseList(list.parts, { ...LAYOUT, dataDir, versionDir: path.split("/")[2] });
  expect(countBlocks(files)).toBe(list.pages);
  const listed = countBlocks(files.filter((file) => file.path === join(dataDir, path)));
  expect(listed * 8192).toBe(statSync(join(dataDir, path)).size);
  expect(await session.query("select from pg_proc where probin like '%buffercache%'")).toEqual([]);
});

test("lists the blocks of a large relation by segment", async () => {
  const session = await leaderSession();
  await session.query("begin");
  const { parts } = await encodeBuffers(
    session,
    `select 1663 as tablespace, 5 as database, 9 as relation, 0 as fork, 1 as usage,
            unnest(array[131071, 131072, 4294967294]) as block`,
  );
  expect(
    parseList(parts, LAYOUT).map((file) => [file.path, chunkCount(file), indexAt(file, 0), maskAt(file, 0)]),
  ).toEqual([
    ["/data/base/5/9", 1, 4095, 1 << 31],
    ["/data/base/5/9.1", 1, 0, 1],
    ["/data/base/5/9.32767", 1, 4095, 1 << 30],
  ]);
});

test("the reader process reads nothing while it is paused", async () => {
  const session = await leaderSession();
  await session.query("begin");
  const { parts } = await encodeBuffers(
    session,
    "select 1663 as tablespace, 5 as database, 1259 as relation, 0 as fork, 1 as usage, 0::int8 as block",
  );
  const dataDir = join(session.node.dataDir, "pgdata");
  const cached: number[] = [];
  const result = await runReader({
    current: parts,
    previous: [],
    options: { ...LAYOUT, dataDir, bytesPerS: MB, memoryBytes: MB, previousMemoryBytes: 0 },
    isPaused: () => cached.length === 0,
    onProgress: ({ cachedBytes }) => cached.push(cachedBytes),
  });
  expect([cached[0], result.cachedBytes]).toEqual([0, 8192]);
});

test("does not advise changing a migration's event trigger", { tags: ["wording"] }, async () => {
  const session = await leaderSession();
  await session.query(`
    begin; create schema quorate_move;
    create function quorate_move.watch() returns event_trigger language plpgsql as 'begin end';
    create event trigger changes on ddl_command_end execute function quorate_move.watch();
    alter event trigger changes enable always`);
  await expect(listBuffers(session)).rejects.toThrow("is being migrated");
});

test("runs no event trigger", async () => {
  const session = await leaderSession();
  await session.query(`
    begin; create sequence fired;
    create function fire() returns event_trigger language plpgsql as $$ begin perform nextval('fired'); end $$;
    create event trigger always on ddl_command_start execute function fire(); alter event trigger always enable always`);
  await expect(listBuffers(session)).rejects.toThrow();
  expect(await session.query("select is_called from fired")).toEqual([{ is_called: false }]);
});

test("a switchover waits for a warm standby", async () => {
  const session = await leaderSession();
  await session.query(`create table item (body text) with (fillfactor = 10);
    insert into item select repeat('x', 500) from generate_series(1, 16000)`);
  const [target = ""] = cluster().others(session.node.id);
  await cluster().stopSidecar(target);
  const refused = await command("switchover", "--to", target, "--wait-for-cache", "0s");
  expect([refused.code, errorCode(refused)]).toEqual([4, "cache_cold"]);
  cluster().start(target);
  await cluster().untilHealthy();
  await expect.poll(() => cachedBytes(target), POLL).toBeGreaterThan(100 * MB);
  const metrics = await (await fetch(`http://${HOST}:${cluster().node(target).httpPort}/metrics`)).text();
  expect(metrics).toMatch(/^quorate_prewarm_cached_bytes\S* \d+$/m);
  expect(await command("switchover", "--to", target, "--wait-for-cache", "2m")).toMatchObject({ code: 0 });
});

test("a former leader prewarms from the inherited list, in maintenance mode and during a pause", async () => {
  const { leader } = await cluster().untilHealthy();
  expect(await command("maintenance", leader, "--wait-for-cache", "2m")).toMatchObject({ code: 0 });
  await cluster().untilHealthy();
  expect(await command("pause")).toMatchObject({ code: 0 });
  await expect.poll(states, POLL).toEqual(["warm", "warm"]);
  expect(await cachedBytes(leader)).toBeGreaterThan(100 * MB);
  expect(await command("resume")).toMatchObject({ code: 0 });
  expect(await command("maintenance", leader, "--end")).toMatchObject({ code: 0 });
});

test("without a list from the leader, the cluster is healthy and a switchover does not wait", async () => {
  const { leader } = await cluster().untilHealthy();
  const config = parseDocument(readFileSync(cluster().home.config, "utf8"));
  config.setIn(["nodes", leader, "postgres", "prewarm_rate"], "disabled");
  writeFileSync(cluster().home.config, String(config));
  expect(await command("reload", "--all")).toMatchObject({ code: 0 });
  await expect.poll(states, POLL).toEqual(["unavailable", "unavailable"]);
  expect(await command("status")).toMatchObject({ code: 0 });
  expect(await command("switchover", "--wait-for-cache", "1m")).toMatchObject({ code: 0 });
  await expect.poll(states, POLL).toEqual(["warm"]);
});
