/** design/server.md#unlogged-relations */
import { existsSync } from "node:fs";
import { appendFile, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parseLsn } from "../../../src/core/wal/lsn.js";
import { chownToUser } from "../../../src/platform/process/os_user.js";
import { readControlData } from "../../../src/postgres/data_directory/control_data.js";
import {
  completeUnloggedRestore,
  KEPT_UNLOGGED_DIR,
  keepUnlogged,
  prepareUnloggedRestore,
  termOfKeptUnlogged,
} from "../../../src/postgres/data_directory/kept_unlogged.js";
import { hasUnloggedRows } from "../../../src/postgres/data_directory/unlogged_files.js";
import { shutDownPostmaster } from "../../../src/postgres/operations/primary_restart.js";
import { fence, stopFast } from "../../../src/postgres/server/fence.js";
import type { Started } from "../../../src/postgres/server/safe_start.js";
import { oneRow } from "../../../src/postgres/session/runner.js";
import type { Session } from "../../../src/postgres/session/session.js";
import { HEAL_MS } from "../harness/cluster.js";
import { waitFor, waitForValue } from "../harness/waiting.js";
import { binaries, Instance, testUser } from "../server_harness/instance.js";

const ROWS = 20_000;
const addRows = (count: number) =>
  `insert into public.cache (at) select point(random(), random()) from generate_series(1, ${count})`;

class Server {
  running!: Started;
  session!: Session;
  readonly directory;

  private constructor(readonly instance: Instance) {
    this.directory = { dataDir: instance.dataDir, user: testUser };
  }

  /** A primary with a table, its TOAST table and sequence, and indexes in another tablespace, after a clean shutdown. */
  static async stopped(): Promise<Server> {
    const server = new Server(await Instance.create(binaries));
    onTestFinished(() => server.instance.destroy());
    const location = join(server.instance.root, "tablespace");
    await mkdir(location, { mode: 0o700 });
    await chownToUser(testUser, location);
    await server.start();
    await server.promote();
    await server.session.query(`create tablespace other location '${location}'`);
    await server.session.query(
      "create unlogged table public.cache (id serial primary key using index tablespace other, at point, body text)",
    );
    await server.session.query("create index on public.cache using gist (at) tablespace other");
    expect(await hasUnloggedRows(server.instance.dataDir)).toBe(false);
    await server.session.query(addRows(ROWS));
    await server.session.query(
      "update public.cache set body = (select string_agg(md5(n::text), '') from generate_series(1, 999) n) where id = 1",
    );
    expect(await hasUnloggedRows(server.instance.dataDir)).toBe(true);
    await server.shutDown();
    return server;
  }

  async start(): Promise<void> {
    this.running = await this.instance.start();
    this.session = await this.instance.session(this.running);
  }

  async arm(offset = 0n): Promise<void> {
    const lsn = parseLsn(await this.value("select pg_last_wal_replay_lsn()"));
    const timeline = (await readControlData(this.instance.dataDir)).checkpointTimeline;
    await prepareUnloggedRestore(this.directory, { timeline, lsn: lsn + offset });
  }

  async promote(offset = 0n): Promise<void> {
    await this.arm(offset);
    await this.instance.promote(this.session);
    await completeUnloggedRestore(this.instance.dataDir);
  }

  async shutDown(): Promise<void> {
    await shutDownPostmaster(this.running.process, this.instance.dataDir, HEAL_MS);
    await this.crash();
  }

  async crash(): Promise<void> {
    await fence(this.directory);
  }

  async value(sql: string): Promise<string> {
    return (await oneRow<{ value: string }>(this.session, `select (${sql})::text as value`)).value;
  }

  /** Also verifies that each index has every row once. */
  async rows(): Promise<number> {
    const count = await this.value("select count(*) from public.cache");
    await this.session.query("set enable_seqscan = off; set enable_bitmapscan = off");
    for (const condition of ["id > 0", "at <@ box '(0,0),(1,1)'"])
      expect(await this.value(`select count(*) from public.cache where ${condition}`)).toBe(count);
    await this.session.query("reset enable_seqscan; reset enable_bitmapscan");
    return Number(count);
  }

  kept(...path: string[]): string {
    return join(this.instance.dataDir, "base", KEPT_UNLOGGED_DIR, ...path);
  }

  async leftovers(): Promise<string[]> {
    const paths = await readdir(this.instance.root, { recursive: true });
    return paths.filter((path) => path.includes(KEPT_UNLOGGED_DIR));
  }
}

test("rows, indexes and sequences survive clean shutdowns and any number of starts, but no crash", async () => {
  const server = await Server.stopped();
  const { dataDir } = server.instance;
  expect(await termOfKeptUnlogged(dataDir)).toBe(2n);
  // The sidecar dies before the manifest is written, and again before PostgreSQL starts.
  await keepUnlogged(server.directory);
  await rm(server.kept("manifest.json"));
  await keepUnlogged(server.directory);
  await server.start();
  await server.crash();
  await server.start();
  await stopFast({ dataDir, deadlineMs: HEAL_MS });
  expect(await termOfKeptUnlogged(dataDir)).toBe(2n);
  await server.start();
  await server.promote();
  expect(await server.leftovers()).toEqual([]);
  expect(await server.value("select length(body) from public.cache where id = 1")).toBe("31968");
  // With their old LSNs, the GiST pages that these rows do not split would seem to have been split concurrently.
  await server.session.query(addRows(2000));
  expect(await server.rows()).toBe(ROWS + 2000);

  await server.shutDown();
  await server.start();
  await server.promote();
  expect(await server.rows()).toBe(ROWS + 2000);

  await server.crash();
  expect(await termOfKeptUnlogged(dataDir)).toBeNull();
  await server.start();
  await server.promote();
  expect(await server.rows()).toBe(0);
});

test("a promotion after further WAL restores nothing, and the next start removes the files", async () => {
  const server = await Server.stopped();
  await server.start();
  await server.promote(8n);
  expect(await server.rows()).toBe(0);
  await server.session.query("checkpoint");
  await server.crash();
  await server.start();
  expect(await server.leftovers()).toEqual([]);
});

test("a restore that fails midway stops the server, and leaves empty relations", async () => {
  const server = await Server.stopped();
  await server.start();
  await server.arm();
  const lines = (await readFile(server.kept("restore.sh"), "utf8")).trim().split("\n");
  await writeFile(server.kept("restore.sh"), [...lines.slice(0, -1), "false\n"].join("\n"));
  await server.session.query("select pg_promote(false)");
  await waitFor("PostgreSQL to exit", HEAL_MS, () => server.running.child?.exitStatus() != null);
  await server.start();
  await server.promote();
  expect(await server.rows()).toBe(0);
});

test("a damaged manifest restores nothing", async () => {
  const server = await Server.stopped();
  await server.start();
  await server.crash();
  await appendFile(server.kept("manifest.json"), "x");
  await server.start();
  expect(await server.leftovers()).toEqual([]);
  await server.promote();
  expect(await server.rows()).toBe(0);
});

test("a server that another version starts after an interrupted promotion has empty, usable relations", async () => {
  const server = await Server.stopped();
  await server.start();
  await server.arm();
  await server.crash();
  await rm(join(server.instance.dataDir, "postmaster.pid"), { force: true });
  await server.instance.startNaively();
  const socketDir = server.instance.serverSocketDir;
  server.session = await waitForValue("a session", HEAL_MS, () =>
    server.instance.session({ socketDir }).catch(() => null),
  );
  await server.instance.promote(server.session);
  expect(existsSync(server.kept("restore.sh"))).toBe(true);
  await server.session.query(addRows(10));
  expect(await server.rows()).toBe(10);
});
