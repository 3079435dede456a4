import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";
import { Client } from "pg";
import { expect, onTestFinished, test } from "vitest";
import { connectRemote } from "../../../src/postgres/session/connect_remote.js";
import type { ServerAddress } from "../../../src/postgres/session/server_address.js";

/** AuthenticationOk and ReadyForQuery: https://www.postgresql.org/docs/current/protocol-message-formats.html */
const LOGIN_OK = Buffer.from([0x52, 0, 0, 0, 8, 0, 0, 0, 0, 0x5a, 0, 0, 0, 5, 0x49]);

async function postgresAt(host: string, port = 0): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.once("data", () => void socket.write(LOGIN_OK));
  }).listen(port, host);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return { server, port: (server.address() as AddressInfo).port };
}

/** Connects and returns the remote IP address and the host name that `pg` uses. */
async function connectTo(
  serverAddress: ServerAddress,
): Promise<{ readonly address: string | undefined; readonly host: string }> {
  const { client } = await connectRemote(
    serverAddress,
    (target) => new Client({ ...target, user: "r", database: "d" }),
  );
  onTestFinished(() => client.end());
  const { stream } = (client as unknown as { connection: { stream: { remoteAddress?: string } } }).connection;
  return { address: stream.remoteAddress, host: client.host };
}

/** A DNS label has at most 63 characters, so this name fails without querying any server. */
const UNRESOLVABLE = `${"x".repeat(64)}.example`;

test("connects to the sidecar's known IP address and keeps the host name for TLS", async () => {
  const { port } = await postgresAt("127.0.0.2");
  const known = { ip: "127.0.0.2", current: true };
  expect(await connectTo({ host: UNRESOLVABLE, port, known })).toEqual({ address: "127.0.0.2", host: UNRESOLVABLE });
});

test("falls back to the host name if PostgreSQL does not respond at that address", async () => {
  const { port } = await postgresAt("127.0.0.1");
  const known = { ip: "127.0.0.2", current: true };
  expect(await connectTo({ host: "localhost", port, known })).toMatchObject({ address: "127.0.0.1" });
});

test("uses a possibly stale IP address only if the host name does not resolve", async () => {
  const { port } = await postgresAt("127.0.0.1");
  await postgresAt("127.0.0.2", port);
  const known = { ip: "127.0.0.2", current: false };
  expect(await connectTo({ host: "localhost", port, known })).toMatchObject({ address: "127.0.0.1" });
  expect(await connectTo({ host: UNRESOLVABLE, port, known })).toMatchObject({ address: "127.0.0.2" });
});
