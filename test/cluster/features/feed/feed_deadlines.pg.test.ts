import { once } from "node:events";
import { chmod } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import { findLeader } from "../../../../src/features/feed/service/leader.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { requireLiveServer } from "../../../../src/postgres/session/deadline.js";
import { destroyClient } from "../../../../src/postgres/session/destroy_client.js";
import { addressesOf } from "../../../../src/postgres/session/logical_session.js";
import { tempDir } from "../../../support/temp_dir.js";
import { StandaloneServer } from "../../harness/standalone_server.js";

async function startServer(): Promise<StandaloneServer> {
  const directory = await tempDir();
  await chmod(directory, 0o755);
  return StandaloneServer.start(directory);
}

/** Returns the URI of a proxy that stops responding on all connections once a client has sent this text. */
async function freezingAt(text: string, { port }: StandaloneServer): Promise<string> {
  let isFrozen = false;
  const sockets: Socket[] = [];
  const proxy = createServer({ allowHalfOpen: true }, (client) => {
    const server = connect(port, HOST);
    sockets.push(...[client, server].map((socket) => socket.on("error", () => undefined)));
    server.pipe(client);
    client.on("end", () => isFrozen || server.end());
    client.on("data", (bytes) => {
      isFrozen ||= bytes.includes(text);
      if (!isFrozen) server.write(bytes);
    });
  }).listen(0, HOST);
  onTestFinished(() => {
    proxy.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(proxy, "listening");
  return `postgresql://postgres@${HOST}:${(proxy.address() as AddressInfo).port}/postgres`;
}

test("the search for the leader ends if the server freezes at any of its statements", async () => {
  const server = await startServer();
  const attempts = ["transaction_timeout", "IDENTIFY_SYSTEM", "pg_postmaster_start_time"].map(async (text) => {
    const addresses = addressesOf(await freezingAt(text, server)).map((uri) => ({ uri, logins: null }));
    await expect(findLeader(addresses, "shop", null), text).rejects.toThrow(/did not respond/);
  });
  await Promise.all(attempts);
});

test("a long statement fails only if the server stops responding", async () => {
  const client = new pg.Client(await freezingAt("freeze", await startServer()));
  client.on("error", () => undefined);
  await client.connect();
  onTestFinished(() => destroyClient(client));
  requireLiveServer(client, 500);
  expect((await client.query("select pg_sleep(4)")).rowCount).toBe(1);
  await expect(client.query("select 'freeze'")).rejects.toMatchObject({ code: "ETIMEDOUT" });
});
