/** @module-tag gate */
import { once } from "node:events";
import { appendFile, chmod, readFile } from "node:fs/promises";
import { createConnection, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Console } from "../../../../src/features/pooler/service/console.js";
import { PgBouncerController } from "../../../../src/features/pooler/service/pgbouncer_controller.js";
import { connect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { hostsFile } from "../../../../src/local_cluster/pgbouncer.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { tempDir } from "../../../support/temp_dir.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { killChild, prepareBouncer, runBouncer } from "../../harness/pgbouncer.js";
import { StandaloneServer } from "../../harness/standalone_server.js";
import { waitFor } from "../../harness/waiting.js";
import { testUser } from "../../server_harness/instance.js";
import { KILLS_CLIENTS, NEEDS_PGBOUNCER, PGBOUNCER, SUSPENDS } from "./harness/bouncer.js";
import { HOLD_MS } from "./harness/pooler_setup.js";

const LOGIN_MS = 200;

async function startPooler() {
  const directory = await tempDir();
  await chmod(directory, 0o755);
  const postgres = await StandaloneServer.start(directory);
  const [port = 0, dead = 0] = await freePorts(2);
  const bouncerOptions = { binary: PGBOUNCER ?? "", directory: join(directory, "bouncer"), port, user: testUser };
  // The test process may run as a different user than PgBouncer.
  await prepareBouncer(bouncerOptions, "admin_users = pgbouncer\n");
  await appendFile(join(bouncerOptions.directory, "users"), '"pgbouncer" ""\n');
  const child = runBouncer(bouncerOptions);
  onTestFinished(() => killChild(child));
  const routes: string[] = [];
  const warnings: string[] = [];
  const log = {
    info: (text: string, mark?: string) => mark === "route_loaded" && routes.push(text),
    warn: (_: string, mark?: string) => mark !== undefined && warnings.push(mark),
  };
  const bouncer = new PgBouncerController({
    console: bouncerOptions,
    file: hostsFile(bouncerOptions),
    reads: [],
    holdMs: HOLD_MS,
    log,
    onPaused: () => undefined,
  });
  onTestFinished(() => bouncer.close());
  const at = (to: number) => ({ leader: { host: HOST, port: to }, readers: [] });
  const routeTo = (to: number) => {
    bouncer.setDesiredState({ hold: false, targets: at(to) });
    return waitFor("PgBouncer to load the route to the leader", HEAL_MS, () =>
      routes.some((text) => text.includes(`${HOST}:${to}`)),
    );
  };
  await routeTo(postgres.port);
  const client = (database = "postgres") => connect({ host: HOST, port, database }, LONG_CONNECT_TIMEOUT_MS);
  const admin = await Console.open(bouncerOptions);
  onTestFinished(() => admin.close());

  /** Another address of the server, at which each login takes `LOGIN_MS`. */
  const slowAddress = async () => {
    const [port = 0] = await freePorts(1);
    const server = createServer((socket: Socket) => {
      const upstream = createConnection(postgres.port, HOST);
      for (const end of [socket, upstream]) end.on("error", () => undefined);
      setTimeout(() => socket.pipe(upstream).pipe(socket), LOGIN_MS);
    }).listen(port, HOST);
    onTestFinished(() => void server.close());
    return { port, server };
  };
  const pause = async (from: number, isPlanned: boolean) => {
    bouncer.setDesiredState({ hold: true, isPlanned, targets: at(from) });
    await bouncer.consoleIfRouted();
    await admin.query("SHOW POOLS");
  };
  const awaitFailedLogin = () =>
    waitFor("a login to fail", HEAL_MS, async () =>
      (await readFile(join(bouncerOptions.directory, "log"), "utf8")).includes("connect failed"),
    );
  const idle = await Promise.all(Array.from({ length: 10 }, () => client()));
  /** Changes the leader, and returns the distinct outcomes of ten transactions that begin during the first login. */
  const queryDuringFirstLogin = async () => {
    const next = await slowAddress();
    bouncer.setDesiredState({ hold: false, targets: at(next.port) });
    await once(next.server, "connection");
    await delay(LOGIN_MS / 2);
    return [...new Set(await Promise.all(idle.map((each) => outcomeOf(each.query("select 1")))))];
  };
  return {
    bouncer,
    admin,
    dead,
    warnings,
    client,
    routeTo,
    slowAddress,
    pause,
    awaitFailedLogin,
    queryDuringFirstLogin,
  };
}

const outcomeOf = (query: Promise<unknown>) =>
  query.then(
    () => "ok",
    (error: { code?: string }) => error.code,
  );

/** Without `SUSPEND`, the cached failure reaches these clients: design/requests.md#pausing-pooler-clients */
test("after a failed login, queries during the next one wait, or the agent warns", NEEDS_PGBOUNCER, async () => {
  const pooler = await startPooler();
  const first = await pooler.client();
  await pooler.routeTo(pooler.dead);
  const waits = outcomeOf(first.query("select 1"));
  await pooler.awaitFailedLogin();
  await pooler.pause(pooler.dead, false);
  expect(await pooler.queryDuringFirstLogin()).toEqual([SUSPENDS ? "ok" : "08P01"]);
  expect(await waits).toBe("ok");
  await pooler.bouncer.consoleIfRouted();
  expect(pooler.warnings).toEqual(SUSPENDS ? [] : ["pgbouncer_suspend_failed"]);
});

/** PgBouncer rejects SUSPEND while any database is paused, so these tests need no version that lacks it. */
async function startWithoutSuspend() {
  const pooler = await startPooler();
  // PgBouncer retires an automatic database without clients within 333 ms, and no longer counts it as paused.
  await pooler.client("template1");
  await pooler.admin.query("PAUSE template1");
  return pooler;
}

test("without SUSPEND, no client fails after a switchover that began during a login", NEEDS_PGBOUNCER, async () => {
  const pooler = await startWithoutSuspend();
  const first = await pooler.client();
  const old = await pooler.slowAddress();
  await pooler.routeTo(old.port);
  const logsIn = outcomeOf(first.query("select 1"));
  await once(old.server, "connection");
  await pooler.pause(old.port, true);
  await waitFor("the clients to be held", HEAL_MS, () => pooler.bouncer.isPaused);
  const waits = logsIn.then(() => outcomeOf(first.query("select 1")));
  await waitFor("a waiting client", HEAL_MS, async () =>
    (await pooler.admin.query("SHOW POOLS")).some(({ cl_waiting }) => Number(cl_waiting) > 0),
  );
  expect(await pooler.queryDuringFirstLogin()).toEqual(["ok"]);
  expect([await logsIn, await waits]).toEqual(["ok", "ok"]);
  await pooler.bouncer.consoleIfRouted();
  expect(pooler.warnings).toEqual(["pgbouncer_suspend_failed"]);
});

test("without SUSPEND, only the transaction that hangs on the former leader fails", NEEDS_PGBOUNCER, async () => {
  const pooler = await startWithoutSuspend();
  const [first, hanging] = [await pooler.client(), await pooler.client()];
  const old = await pooler.slowAddress();
  await pooler.routeTo(old.port);
  await hanging.query("begin");
  old.server.close();
  const waits = outcomeOf(first.query("select 1"));
  await pooler.awaitFailedLogin();
  await pooler.pause(old.port, false);
  expect(await pooler.queryDuringFirstLogin()).toEqual(["ok"]);
  expect(await waits).toBe("ok");
  await pooler.bouncer.consoleIfRouted();
  expect((await outcomeOf(hanging.query("select 1"))) === "ok").toBe(!KILLS_CLIENTS);
});
