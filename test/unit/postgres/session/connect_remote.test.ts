import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { Client } from "pg";
import { expect, onTestFinished, test } from "vitest";
import { connectRemote } from "../../../../src/postgres/session/connect_remote.js";
import type { ServerAddress } from "../../../../src/postgres/session/server_address.js";

/** AuthenticationOk and ReadyForQuery: https://www.postgresql.org/docs/current/protocol-message-formats.html */
const LOGIN_OK = Buffer.from([0x52, 0, 0, 0, 8, 0, 0, 0, 0, 0x5a, 0, 0, 0, 5, 0x49]);
const TERMINATE = Buffer.from("X\0\0\0\x04");
const TOO_MANY_CONNECTIONS = Buffer.from("E\0\0\0\x0cC53300\0\0");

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

test("`end` sends Terminate, and does not wait for a server that never closes its side", async () => {
  const server = createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  const connecting = connectRemote(address, (target) => new Client({ ...target, user: "r", database: "d" }));
  const [socket] = (await once(server, "connection")) as [Socket];
  onTestFinished(() => void socket.destroy());
  await once(socket, "data");
  socket.write(LOGIN_OK);
  const { client } = await connecting;
  const received = once(socket, "data");
  await client.end();
  expect(await received).toEqual([TERMINATE]);
});

test("reports a refused login without waiting for the server to close its side", async () => {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    onTestFinished(() => void socket.destroy());
    socket.once("data", () => void socket.write(TOO_MANY_CONNECTIONS));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  await expect(connectTo({ host: "127.0.0.1", port: (server.address() as AddressInfo).port })).rejects.toMatchObject({
    code: "53300",
  });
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
