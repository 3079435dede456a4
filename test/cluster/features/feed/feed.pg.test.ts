import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import pg from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { feed } from "../../../../src/features/feed/index.js";
import { feedLineShape } from "../../../../src/features/feed/schema.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { startCluster, type TestCluster } from "../../../../src/local_cluster/testing/index.js";
import { destroyClient } from "../../../../src/postgres/session/destroy_client.js";
import { tempDir } from "../../../support/temp_dir.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { TEST_TIMINGS } from "../../harness/timings.js";
import { waitFor } from "../../harness/waiting.js";

/** Runs `quorate feed` and the examples from docs/connecting/cdc.md as separate processes. */

const ROOT = join(import.meta.dirname, "..", "..", "..", "..");
const DEADLINE_MS = 180_000;

let cluster: TestCluster;
beforeAll(async () => {
  const { binDir } = await clusterBinaries();
  cluster = await startCluster({
    ...TEST_TIMINGS,
    settings: { wal_level: "logical" },
    ...(binDir === null ? {} : { postgres: binDir }),
  });
});
afterAll(() => cluster?.stop());

async function queryValue(uri: string, ...statements: readonly string[]): Promise<string | null> {
  const client = new pg.Client({ connectionString: uri });
  await client.connect();
  try {
    let value: unknown = null;
    for (const text of statements) {
      const { rows } = await client.query<unknown[]>({ text, rowMode: "array" });
      value = rows[0]?.[0] ?? null;
    }
    return value === null ? null : String(value);
  } finally {
    await client.end();
  }
}

function trackChild(child: ChildProcess): { readonly child: ChildProcess; stderr(): string } {
  let stderr = "";
  child.stderr?.on("data", (data) => {
    stderr += data;
  });
  onTestFinished(async () => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.kill("SIGKILL");
    await once(child, "exit");
  });
  return { child, stderr: () => stderr };
}

/** The code whose fence has this language and name. */
async function codeBlock(fence: string): Promise<string> {
  const page = await readFile(join(ROOT, "docs", "connecting", "cdc.md"), "utf8");
  const code = new RegExp(`\`\`\`${fence}\\n(.*?)\`\`\``, "s").exec(page)?.[1];
  if (code === undefined) throw new Error(`cdc.md has no block ${fence}`);
  return code;
}

/** Runs an example in a shell, after the documented commands that set its environment. */
async function example(name: string, environment: Readonly<Record<string, string>> = {}) {
  const shell = `quorate() { "$NODE" dist/main.js "$@" -c "$CONFIG"; }
    ${await codeBlock("sh environment")}
    exec "$NODE" --input-type=module -e "$SCRIPT"`;
  const SCRIPT = await codeBlock(`js ${name}`);
  const env = { ...process.env, ...environment, NODE: process.execPath, CONFIG: cluster.config, SCRIPT };
  // In the repository root, the package resolves its own name.
  return trackChild(spawn("sh", ["-c", shell], { cwd: ROOT, env }));
}

const shopUri = () => cluster.uri.replace(/\/postgres$/, "/shop");

test("the command resumes where it stopped and writes lines in the documented format", async () => {
  await queryValue(
    cluster.uri,
    "create table lines (id int primary key)",
    "create publication lines for table lines",
    "insert into lines select generate_series(1, 1000)",
  );
  const file = join(await tempDir(), "lines.jsonl");
  const run = (...more: readonly string[]) => {
    const command = [join(ROOT, "dist", "main.js"), "feed", "lines", "--uri", cluster.nodesUri, ...more];
    return trackChild(spawn(process.execPath, command, { stdio: ["ignore", openSync(file, "a"), "pipe"] }));
  };
  const ids = async (): Promise<readonly number[]> => {
    const lines = (await readFile(file, "utf8")).split("\n").filter((line) => line !== "");
    const all = lines.map((line) => feedLineShape.parse(JSON.parse(line)));
    return all.flatMap((line) => (line.kind === "insert" ? [Number(line.row.id)] : []));
  };
  const until = (id: number) =>
    waitFor(`line ${id}`, DEADLINE_MS, async () => (await ids().catch((): readonly number[] => [])).includes(id));

  const first = run("--snapshot");
  await until(1000);
  await queryValue(cluster.uri, "insert into lines values (1001)");
  await until(1001);
  first.child.kill("SIGINT");
  expect(await once(first.child, "exit")).toEqual([130, null]);
  await queryValue(cluster.uri, "insert into lines values (1002)");
  const second = run();
  await until(1002);
  second.child.kill("SIGTERM");
  expect(await once(second.child, "exit")).toEqual([0, null]);
  expect(await ids()).toEqual(Array.from({ length: 1002 }, (_, i) => i + 1));

  await queryValue(cluster.uri, "select pg_drop_replication_slot('lines')");
  const third = run();
  expect(await once(third.child, "exit")).toEqual([5, null]);
  expect(third.stderr()).toContain("--snapshot");
});

test("on a cluster host, the command logs in as quorate_feed and falls back to the superuser", async () => {
  await queryValue(
    cluster.uri,
    "create table own (id int primary key)",
    "alter table own enable row level security",
    "create publication own for table own",
    "insert into own values (1)",
  );
  const role = "select rolsuper::text from pg_roles where rolname = 'quorate_feed' and rolcanlogin";
  await waitFor(
    "role quorate_feed to be created",
    DEADLINE_MS,
    async () => (await queryValue(cluster.uri, role)) === "false",
  );
  const runFeed = async (start: string) => {
    const command = [join(ROOT, "dist", "main.js"), "feed", "own", "-c", cluster.config, "--ack", "written", start];
    const { PGPASSWORD: _, ...env } = process.env;
    const { child, stderr } = trackChild(spawn(process.execPath, command, { env, stdio: ["ignore", "pipe", "pipe"] }));
    let lines = "";
    child.stdout?.on("data", (data) => {
      lines += data;
    });
    const user = "select usename from pg_stat_replication where application_name = 'own' and state = 'streaming'";
    await waitFor(
      () => `the feed to start streaming: ${stderr()}`,
      DEADLINE_MS,
      async () => (await queryValue(cluster.uri, user)) !== null,
    );
    const name = await queryValue(cluster.uri, user);
    child.kill("SIGTERM");
    await once(child, "exit");
    return { name, lines };
  };
  expect(await runFeed("--snapshot")).toEqual({ name: "quorate_feed", lines: expect.stringContaining('{"id":"1"}') });
  await queryValue(cluster.uri, "alter role quorate_feed nologin");
  expect((await runFeed("--now")).name).toBe("postgres");
  await queryValue(cluster.uri, "alter role quorate_feed login");
});

test("the documented mirror example matches the table after being killed and restarted", async () => {
  const create = "create table orders (id int primary key, item text, price numeric)";
  const customers = "create table customers (id int primary key)";
  await queryValue(cluster.uri, "create database shop");
  await queryValue(shopUri(), "create database mirror", create, customers, "insert into customers values (1)");
  await queryValue(shopUri(), "create publication shop for table orders, customers");
  await queryValue(shopUri(), ...(await codeBlock("sql role")).trim().split("\n"));
  const target = cluster.uri.replace(/\/postgres$/, "/mirror");
  await queryValue(target, create, customers);
  const environment = { MIRROR: target };
  const all = "select coalesce(string_agg(o::text, ' ' order by id), '') from orders o";
  const equal = async () => (await queryValue(shopUri(), all)) === (await queryValue(target, all).catch(() => null));

  await queryValue(shopUri(), "insert into orders select i, 'item ' || i, i / 7.0 from generate_series(1, 100) i");
  const first = await example("mirror", environment);
  await waitFor(() => `the initial snapshot: ${first.stderr()}`, DEADLINE_MS, equal);
  await queryValue(shopUri(), "update orders set id = id + 1000 where id < 10", "delete from orders where id = 50");
  await waitFor(() => `the changes: ${first.stderr()}`, DEADLINE_MS, equal);
  first.child.kill("SIGKILL");
  await queryValue(
    shopUri(),
    "update orders set price = null where id > 90",
    "insert into orders values (0, 'last', 0.10)",
  );
  const second = await example("mirror", environment);
  await waitFor(() => `the changes after the restart: ${second.stderr()}`, DEADLINE_MS, equal);
  second.child.kill("SIGKILL");
  await once(second.child, "exit");

  const idle = "select count(*) from pg_replication_slots where slot_name = 'mirror' and not active";
  await waitFor("the slot to become inactive", DEADLINE_MS, async () => (await queryValue(shopUri(), idle)) === "1");
  await queryValue(
    shopUri(),
    "select pg_drop_replication_slot('mirror')",
    "insert into orders values (-1, 'unseen', 0)",
  );
  const third = await example("mirror", environment);
  expect(await once(third.child, "exit")).toEqual([1, null]);
  expect(third.stderr()).toContain("place_lost");
  const fourth = await example("mirror", environment);
  await waitFor(() => `the second snapshot: ${fourth.stderr()}`, DEADLINE_MS, equal);
  fourth.child.kill("SIGKILL");
});

test("the documented cache example returns a new row as soon as it is durable", async () => {
  const [port = 0] = await freePorts(1);
  await queryValue(shopUri(), "insert into orders values (7777, 'old', 1)");
  const cache = await example("cache", { DATABASE: shopUri().replace(/\/\/.*@/, "//cdc@"), PORT: String(port) });
  const item = async () => {
    const response = await fetch(`http://127.0.0.1:${port}/7777`).catch(() => null);
    return response === null ? null : ((await response.json()) as { item: string } | null)?.item;
  };
  await waitFor(
    () => `the cache: ${cache.stderr()}`,
    DEADLINE_MS,
    async () => (await item()) === "old",
  );
  const active = "select count(*) from pg_replication_slots where slot_name = 'cache' and active";
  await waitFor(
    "the cache's slot to become active",
    DEADLINE_MS,
    async () => (await queryValue(shopUri(), active)) === "1",
  );
  const changes = {
    new: "update orders set item = 'new' where id = 7777",
    none: "delete from orders where id = 7777",
    again: "insert into orders values (7777, 'again', 1)",
  };
  for (const [expected, change] of Object.entries(changes)) {
    await queryValue(shopUri(), change);
    await waitFor(
      () => `the item to be ${expected}: ${cache.stderr()}`,
      DEADLINE_MS,
      async () => ((await item()) ?? "none") === expected,
    );
  }
  expect(cache.child.exitCode).toBeNull();
});

test("the documented first example prints each change", async () => {
  const { child, stderr } = await example("print");
  let output = "";
  child.stdout?.on("data", (data) => {
    output += data;
  });
  await waitFor(
    () => `a change: ${stderr()}`,
    DEADLINE_MS,
    async () => {
      await queryValue(shopUri(), "update orders set price = price + 1 where id = 7777");
      return output !== "";
    },
  );
  expect(output).toMatch(/^\w+\/\w+ update\n/);
});

test("errors that the user must fix are reported with a hint", async () => {
  await queryValue(
    cluster.uri,
    "create table closed (id int primary key)",
    "create publication closed for table closed",
    "create role reader login replication password 'reader'",
  );
  const run = async (uri: string, ...more: readonly string[]) => {
    const command = [join(ROOT, "dist", "main.js"), "feed", ...more, "--ack", "written", "--uri", uri];
    const { PGPASSWORD: _, ...env } = process.env;
    const { child, stderr } = trackChild(
      spawn(process.execPath, command, { env, stdio: ["ignore", "ignore", "pipe"] }),
    );
    const [code] = await once(child, "close");
    // Strip the warning about the password in --uri.
    return `${code} ${stderr().replace(/^warning: .*\n/, "")}`;
  };
  const as = (login: string) => cluster.nodesUri.replace(/\/\/.*?@/, `//${login}@`);
  expect(await run(as("reader"), "closed")).toMatch(/^1 (?!.*"reader").*PGPASSWORD/);
  expect(await run(as("reader:wrong"), "closed")).toMatch(/^1 .*authentication.*"reader".*PGPASSWORD/);
  expect(await run(as("reader:reader"), "closed", "--snapshot")).toMatch(/^1 .*permission denied.*bypassrls/i);
  expect(await run(cluster.nodesUri, "nothing")).toMatch(/^1 .*create publication "nothing"/i);

  await queryValue(cluster.uri, "select pg_create_physical_replication_slot('backup')");
  for (const start of ["--snapshot", "--now"])
    expect(await run(cluster.nodesUri, "closed", "--slot", "backup", start)).toMatch(/^1 .*backup.*physical/);

  const other = new pg.Client({ connectionString: cluster.uri, replication: "database" } as pg.ClientConfig);
  other.on("error", () => undefined);
  await other.connect();
  onTestFinished(() => other.end());
  await other.query("CREATE_REPLICATION_SLOT closed LOGICAL pgoutput");
  const stream = "START_REPLICATION SLOT closed LOGICAL 0/0 (proto_version '1', publication_names 'closed')";
  // This streams until the test closes the connection.
  other.query(stream).catch(() => undefined);
  const active = "select count(*) from pg_replication_slots where slot_name = 'closed' and active";
  await waitFor(
    "the other consumer to acquire the slot",
    DEADLINE_MS,
    async () => (await queryValue(cluster.uri, active)) === "1",
  );
  const pid = await queryValue(cluster.uri, "select active_pid from pg_replication_slots where slot_name = 'closed'");
  expect(await run(cluster.nodesUri, "closed", "--snapshot")).toMatch(new RegExp(`^1 .*closed.* ${pid}\\b`));
});

test("recreating the publication ends the feed, because changes in between would be missing", async () => {
  await queryValue(
    cluster.uri,
    "create table remade (id int primary key)",
    "create publication remade for table remade",
  );
  const receivedIds: unknown[] = [];
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const finished = (async () => {
    const changes = feed({
      uri: cluster.nodesUri,
      publication: "remade",
      slot: "remade",
      start: "now",
      signal: stop.signal,
    });
    for await (const transaction of changes) {
      for await (const change of transaction.changes) if (change.kind === "insert") receivedIds.push(change.row.id);
      transaction.ack();
    }
  })();
  // The feed may fail before the last statement returns.
  finished.catch(() => undefined);
  const active = "select count(*) from pg_replication_slots where slot_name = 'remade' and active";
  await waitFor(
    "the feed to start streaming",
    DEADLINE_MS,
    async () => (await queryValue(cluster.uri, active)) === "1",
  );
  await queryValue(cluster.uri, "insert into remade values (1)");
  await waitFor("the first row", DEADLINE_MS, async () => receivedIds.length === 1);
  // Each statement is a separate transaction.
  const remake = [
    "drop publication remade",
    "insert into remade values (2)",
    "create publication remade for table remade",
  ];
  await queryValue(cluster.uri, ...remake, "insert into remade values (3)");
  await expect(finished).rejects.toMatchObject({
    code: "place_lost",
    message: expect.stringContaining("remade"),
  });
  expect(receivedIds).toEqual(["1"]);
});

test("a snapshot is aborted by its signal, by the loss of its slot, and by a frozen leader", async () => {
  await queryValue(
    cluster.uri,
    // More data than the socket buffers hold.
    "create table many (id int primary key, filler text)",
    "create publication many for table many",
    "insert into many select i, repeat('x', 1000) from generate_series(1, 30000) i",
  );
  const copy = async (afterFirstRow: () => unknown, signal?: AbortSignal) => {
    const options = { uri: cluster.nodesUri, publication: "many", slot: "many", start: "snapshot" } as const;
    let rows = 0;
    for await (const { changes } of feed({ ...options, ...(signal === undefined ? {} : { signal }) }))
      for await (const _ of changes) {
        rows += 1;
        if (rows === 1) await afterFirstRow();
      }
  };
  const stop = new AbortController();
  await expect(copy(() => stop.abort(), stop.signal)).rejects.toMatchObject({ name: "AbortError" });
  // The checkpointer does this when the slot exceeds the WAL retention limit.
  const endSlot = "select pg_terminate_backend(active_pid) from pg_replication_slots where slot_name = 'many_snapshot'";
  const slotLost = { code: "place_lost", message: expect.stringContaining("disk") };
  const reading = copy(() => queryValue(cluster.uri, endSlot));
  await expect(reading).rejects.toMatchObject(slotLost);
  // All rows have been read, but the consumer has not acknowledged them yet.
  const waiting = async () => {
    const options = { uri: cluster.nodesUri, publication: "many", slot: "many", start: "snapshot" } as const;
    for await (const { changes } of feed(options)) {
      for await (const _ of changes);
      void queryValue(cluster.uri, endSlot);
    }
  };
  await expect(waiting()).rejects.toMatchObject(slotLost);
  await expect(copy(() => cluster.freezeLeader())).rejects.toMatchObject({ code: "place_lost" });
  await cluster.heal();
});

test("a feed reaches the next leader if the primary's host freezes while it connects", async () => {
  await queryValue(cluster.uri, "create publication frozen");
  const locker = new pg.Client({ connectionString: cluster.uri });
  locker.on("error", () => undefined);
  await locker.connect();
  onTestFinished(() => destroyClient(locker));
  await locker.query("begin; lock pg_catalog.pg_publication");
  const first = feed({ uri: cluster.nodesUri, publication: "frozen", slot: "frozen" })[Symbol.asyncIterator]().next();
  const outcome = first.catch((error: unknown) => error);
  const blocked =
    "select count(*) from pg_stat_activity where application_name = 'frozen' and wait_event_type = 'Lock'";
  await waitFor(
    "the feed to wait for the lock",
    DEADLINE_MS,
    async () => (await queryValue(cluster.uri, blocked)) === "1",
  );
  await cluster.freezeLeader();
  // Only a leader that responds can report that the slot does not exist.
  expect(await outcome).toMatchObject({ code: "place_lost" });
});
