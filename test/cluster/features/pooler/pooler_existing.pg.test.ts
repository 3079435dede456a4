import { readFile, writeFile } from "node:fs/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { socketOf } from "../../../../src/features/pooler/service/console.js";
import { Guard } from "../../../../src/features/pooler/service/guard.js";
import { MARKER } from "../../../../src/features/pooler/service/hosts_file.js";
import { listenerOn } from "../../../../src/features/pooler/service/listener.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { DRAINS, KILLS_CLIENTS, NEEDS_PGBOUNCER } from "./harness/bouncer.js";
import { poolerSetup } from "./harness/pooler_setup.js";

const eventually = <T>(read: () => T) => expect.poll(read, { timeout: HEAL_MS });
const pinned = (name: string) => ({
  kind: "wrong",
  code: "database_pinned",
  what: expect.stringContaining(`"${name}"`),
});

describe("a PgBouncer that was in use before the agent", NEEDS_PGBOUNCER, () => {
  test("has each database line reported that points at a node and would not follow the leader", async () => {
    const pool = await poolerSetup((at) => ({
      before: `at_follower = ${at.n2.replace(HOST, "localhost")}\nunrelated = ${at.other}`,
      after: `at_leader = ${at.n1} pool_size=50`,
    }));
    const expected = [pinned("at_follower"), pinned("at_leader")];
    expect(await pool.check()).toMatchObject(expected);
    expect((await pool.check({ clusters: [] })).map(({ code }) => code)).toEqual(Array(3).fill("nodes_unknown"));
    await pool.startAgent();
    // The fallback creates this database, at the same address as the line for at_leader.
    await pool.client("postgres");
    expect(await pool.check()).toMatchObject(expected);
    expect(await pool.check({ pinned: ["at_follower", "at_leader"] })).toEqual([]);
    await eventually(pool.problems).toEqual(["database_pinned", "database_pinned"]);

    await pool.configure({ after: `* = ${pool.at.n1}` });
    await pool.console.query("RELOAD");
    expect(await pool.check()).toMatchObject([pinned("*")]);
    await pool.configure({ after: `* = ${pool.at.other}` });
    await pool.console.query("RELOAD");
    await eventually(pool.problems).toEqual(["no_database_follows"]);
  });

  test("keeps its clients and pool sizes when its lines move to --databases, and they follow the leader", async () => {
    const pool = await poolerSetup((at) => ({ before: `shop = ${at.n1} pool_size=7` }));
    const client = await pool.client("shop");
    await pool.startAgent(`shop = ${pool.at.n1} pool_size=7\nmy-shop = dbname=postgres\n* = pool_size=3\n`, {
      reads: [{ name: "shop-ro", database: "postgres" }],
    });
    expect(await pool.check()).toMatchObject([{ kind: "better", code: "database_line_unused" }]);
    await pool.configure({});
    await pool.console.query("RELOAD");
    expect(await pool.check()).toEqual([]);
    await pool.switchover();
    const clients = [client, ...(await Promise.all(["my-shop", "shop-ro", "postgres"].map((db) => pool.client(db))))];
    expect(await Promise.all(clients.map(pool.serverOf))).toEqual(["n2", "n2", "n2", "n2"]);
    expect([await pool.databaseRow("shop"), await pool.databaseRow("postgres")]).toMatchObject([
      { pool_size: 7 },
      { pool_size: 3 },
    ]);
    await writeFile(pool.databases, "shop = dbname=postgres pool_size=9\n");
    await eventually(() => pool.databaseRow("shop")).toMatchObject({ pool_size: 9 });
    expect(await pool.serverOf(client)).toBe("n2");
  });

  test("follows the leader again after an older include file was restored and loaded", async () => {
    const pool = await poolerSetup();
    await pool.startAgent("shop = dbname=postgres\n");
    const client = await pool.client("shop");
    const older = await readFile(pool.file);
    await pool.switchover();
    await writeFile(pool.file, older);
    await pool.console.query("RELOAD");
    await eventually(() => pool.serverOf(client)).toBe("n2");
  });

  test("follows the leader with the last valid lines while the --databases file has an error", async () => {
    const pool = await poolerSetup();
    const agent = await pool.startAgent("shop = dbname=postgres pool_size=7\n");
    const client = await pool.client("shop");
    // PgBouncer itself would not detect this error until a client uses the fallback.
    await writeFile(pool.databases, "shop = dbname=postgres\n* = pool_sice=3\n");
    await eventually(pool.problems).toEqual(["databases_file_rejected"]);
    await pool.switchover();
    expect(await pool.serverOf(client)).toBe("n2");
    await agent.close();
    await pool.startAgent("shop dbname=postgres\n");
    await eventually(pool.problems).toEqual(["databases_file_invalid"]);
    await pool.switchover();
    expect([await pool.serverOf(client), await pool.databaseRow("shop")]).toMatchObject(["n1", { pool_size: 7 }]);
  });

  test("is paused without waiting for roles and databases in session mode", async ({ skip }) => {
    const pool = await poolerSetup(() => ({ more: "[users]\njobs = pool_mode=session" }));
    await pool.startAgent("sessions = dbname=postgres pool_mode=session\n");
    const [slow, session] = [await pool.client("postgres"), await pool.client("sessions")];
    await slow.query("create role jobs login");
    for (const idle of [session, await pool.client("postgres", "jobs")]) await idle.query("listen news");
    const what = expect.stringMatching(/"sessions".*"jobs"/);
    expect(await pool.check()).toMatchObject([{ kind: "better", code: "session_mode", what }]);
    await slow.query("begin");
    pool.requestHold();
    await eventually(pool.answer).toMatchObject({
      held: false,
      running: expect.stringMatching(/^[^,]*postgres[^,]*$/),
    });
    await slow.query("commit");
    await eventually(pool.answer).toMatchObject({ held: true });
    pool.promote();
    expect([await pool.serverOf(slow), await pool.serverOf(await pool.client("sessions"))]).toEqual(["n2", "n2"]);
    skip(!KILLS_CLIENTS, "the last check requires PgBouncer 1.24");
    // A real leader terminates its sessions when it steps down. This one behaves like a frozen leader and does not.
    await expect(session.query("select 1")).rejects.toThrow();
  });

  test("neither pauses nor waits for its databases on other servers", async () => {
    const pool = await poolerSetup((at) => ({ before: `unrelated = ${at.other}` }));
    await pool.startAgent("stopped = dbname=postgres\n");
    const slow = await pool.client("postgres");
    await slow.query('create database "the ""shop"""');
    const shop = await pool.client('the "shop"');
    const [busy, free] = [await pool.client("unrelated"), await pool.client("unrelated")];
    await pool.console.query("PAUSE stopped");
    for (const client of [busy, slow]) await client.query("begin");
    pool.requestHold();
    await eventually(pool.answer).toMatchObject({
      held: false,
      running: expect.stringMatching(/^[^,]*postgres[^,]*$/),
    });
    await slow.query("commit");
    await eventually(pool.answer).toMatchObject({ held: true });
    const held = Promise.all([shop, slow].map(pool.serverOf));
    await eventually(async () => [await pool.waiting('the "shop"'), await pool.waiting("postgres")]).toEqual([1, 1]);
    expect([await pool.serverOf(free), await pool.serverOf(await pool.client("unrelated"))]).toEqual([
      "other",
      "other",
    ]);
    // The fallback creates this database only now.
    const late = pool.client("template1");
    await eventually(() => pool.databaseRow("template1")).toMatchObject({ paused: 1 });
    await pool.console.query("RECONNECT unrelated");
    pool.promote();
    expect(await held).toEqual(["n2", "n2"]);
    expect(await pool.serverOf(await late)).toBe("n2");
    expect(await pool.serverOf(busy)).toBe("other");
    await eventually(pool.problems).toEqual(["database_paused"]);
    expect(await pool.databaseRow("stopped")).toMatchObject({ paused: 1 });
  });

  test("has databases that were paused by name resumed by the guard or by the next agent", async () => {
    const pool = await poolerSetup((at) => ({ before: `unrelated = ${at.other}` }));
    await (await pool.startAgent("my-shop = dbname=postgres\n")).close();
    const client = await pool.client("my-shop");
    const listener = await listenerOn(socketOf(pool.bouncerOptions));
    if (listener === null) throw new Error("could not find the PgBouncer process");
    const guard = Guard.watch(listener, socketOf(pool.bouncerOptions));
    onTestFinished(() => guard.close());
    const names = [MARKER, "gone", '"my-shop"'];
    guard.arm(60);
    for (const name of names) guard.addDatabase(name);
    const pause = async () => {
      for (const name of [MARKER, '"my-shop"']) await pool.console.query(`PAUSE ${name}`);
    };
    await pause();
    guard.close();
    expect(await pool.serverOf(client)).toBe("n1");
    await eventually(() => pool.databaseRow(MARKER)).toMatchObject({ paused: 0 });
    await pause();
    await pool.startAgent("my-shop = dbname=postgres\n");
    expect(await pool.serverOf(client)).toBe("n1");
  });

  test("holds its clients while a configuration error prevents loading the route to the new leader", async () => {
    const pool = await poolerSetup();
    await pool.startAgent();
    const client = await pool.client("postgres");
    await pool.configure({ before: "broken = pool_sice=3" });
    await pool.hold();
    const server = pool.serverOf(client);
    pool.promote();
    await eventually(pool.problems).toEqual(["route_not_loaded"]);
    await eventually(() => pool.waiting("postgres")).toBe(1);
    expect((await pool.check()).map(({ code }) => code)).toContain("route_not_loaded");
    // Since 1.25 RELOAD fails for this error too, although the databases are loaded.
    await pool.configure({ more: "no_such_setting = 1" });
    expect(await server).toBe("n2");
    await eventually(pool.problems).not.toContain("route_not_loaded");
  });

  test("does not make the leader wait for a transaction while it is down", async () => {
    const pool = await poolerSetup();
    await pool.startAgent();
    pool.process.kill("SIGKILL");
    await eventually(pool.problems).toEqual(["console_unreachable"]);
    pool.requestHold();
    const before = pool.reports();
    await eventually(() => pool.reports() > before && pool.answer() === null).toBe(true);
  });

  test("resumes its clients while it drains after SIGTERM", async ({ skip }) => {
    skip(!DRAINS, "requires PgBouncer 1.23");
    const pool = await poolerSetup();
    await pool.startAgent();
    const client = await pool.client("postgres");
    pool.process.kill("SIGTERM");
    await eventually(() => pool.console.query("RESUME").catch(String)).toMatch(/shutting down/);
    await pool.hold();
    const server = pool.serverOf(client);
    await eventually(() => pool.waiting("postgres")).toBe(1);
    pool.promote();
    expect(await server).toBe("n2");
  });
});
