/** @module-tag gate */
import { once } from "node:events";
import { appendFile, chmod, readFile } from "node:fs/promises";
import { createConnection, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { PgBouncerController } from "../../../src/features/pooler/service/pgbouncer_controller.js";
import { connect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { hostsFile, killChild, prepareBouncer, runBouncer } from "../../../src/local_cluster/pgbouncer.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../pg/cluster/cluster.js";
import { StandaloneServer } from "../../pg/cluster/standalone_server.js";
import { waitFor } from "../../pg/cluster/waiting.js";
import { testUser } from "../../pg/harness/instance.js";
import { tempDir } from "../../temp_dir.js";
import { PGBOUNCER } from "./harness/bouncer.js";

const LOGIN_MS = 200;

test("a query during the first login to the new leader waits, although the previous login failed", async ({ skip }) => {
  skip(PGBOUNCER === null, "PgBouncer is not installed");
  const directory = await tempDir();
  await chmod(directory, 0o755);
  const postgres = await StandaloneServer.start(directory);
  const [port = 0, dead = 0, next = 0] = await freePorts(3);
  const bouncerOptions = { binary: PGBOUNCER ?? "", directory: join(directory, "bouncer"), port, user: testUser };
  // The test process may run as a different user than PgBouncer.
  await prepareBouncer(bouncerOptions, "admin_users = pgbouncer\n");
  await appendFile(join(bouncerOptions.directory, "users"), '"pgbouncer" ""\n');
  const child = runBouncer(bouncerOptions);
  onTestFinished(() => killChild(child));
  const routes: string[] = [];
  const log = {
    info: (text: string, mark?: string) => mark === "route_loaded" && routes.push(text),
    warn: () => undefined,
  };
  const bouncer = new PgBouncerController({
    console: bouncerOptions,
    file: hostsFile(bouncerOptions),
    reads: [],
    holdMs: HEAL_MS,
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
  const [first, second] = [
    await connect({ host: HOST, port }, LONG_CONNECT_TIMEOUT_MS),
    await connect({ host: HOST, port }, LONG_CONNECT_TIMEOUT_MS),
  ];

  await routeTo(dead);
  const waits = first.query("select 1");
  const hasFailed = async () =>
    (await readFile(join(bouncerOptions.directory, "log"), "utf8")).includes("connect failed");
  await waitFor("a login to fail", HEAL_MS, hasFailed);
  bouncer.setDesiredState({ hold: true, targets: at(dead) });
  await waitFor("the clients to be held", HEAL_MS, () => bouncer.isPaused);

  const slow = createServer((socket: Socket) => {
    const server = createConnection(postgres.port, HOST);
    for (const end of [socket, server]) end.on("error", () => undefined);
    setTimeout(() => socket.pipe(server).pipe(socket), LOGIN_MS);
  }).listen(next, HOST);
  onTestFinished(() => void slow.close());
  bouncer.setDesiredState({ hold: false, targets: at(next) });
  await once(slow, "connection");
  await delay(LOGIN_MS / 2);
  expect((await Promise.all([waits, second.query("select 1")])).map(({ rowCount }) => rowCount)).toEqual([1, 1]);
});
