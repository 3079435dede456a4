import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:http2";
import { createServer } from "node:net";
import { afterEach, describe, expect, test } from "vitest";
import { ADMIN_CALLS } from "../../../src/grpc/calls.js";
import { PROTOCOL } from "../../../src/grpc/envelope.js";
import { ANOTHER_USER, listenAsAnotherUser } from "../../support/another_user.js";
import { NEEDS_ROOT } from "../../support/runner/skip.js";
import { address, closeAll, createPeer, freePort, HOST, recruit } from "./test_peers.js";

/** Sends its standard input and resets the connection at once. The kernel keeps the data already received. */
const SEND_AND_RESET = `
const { readFileSync } = require("node:fs");
const socket = require("node:net").connect(Number(process.argv[1]), "${HOST}", () =>
  socket.write(readFileSync(0), () => socket.resetAndDestroy()));`;

/** Captures all bytes that a client sends for this request. */
async function bytesOf({ method, request }: typeof ADMIN_CALLS.setPause): Promise<Buffer> {
  const message = request.encode({ cluster: "shop", protocol: PROTOCOL, sender: null, to: "n1" }, true);
  const length = Buffer.alloc(5);
  length.writeUInt32BE(message.length, 1);
  const server = createServer().listen(0, HOST);
  await once(server, "listening");
  const client = connect(`http://${HOST}:${(server.address() as { port: number }).port}`);
  client.on("error", () => undefined);
  const call = client.request({
    ":method": "POST",
    ":path": method.path,
    "content-type": "application/grpc",
    te: "trailers",
  });
  call.on("error", () => undefined);
  const [socket] = await once(server, "connection");
  const sent: Buffer[] = [];
  socket.on("data", (part: Buffer) => sent.push(part));
  call.end(Buffer.concat([length, message]));
  await expect.poll(() => Buffer.concat(sent).includes(message)).toBe(true);
  client.destroy();
  server.close();
  return Buffer.concat(sent);
}

/**
 * Accepts one connection in place of a sidecar and stops listening. Responds like a gRPC server and prints the number
 * of bytes received.
 */
const FAKE_SIDECAR = `
const server = require("node:net").createServer((socket) => {
  server.close();
  socket.on("error", () => undefined).on("close", () => console.log("closed"));
  socket.on("data", (chunk) => console.log(chunk.length));
  socket.write(Buffer.from("000000040000000000", "hex"));
});
server.listen(Number(process.argv[1]), "${HOST}", () => console.log("listens"));`;

describe("another local user on loopback without TLS", NEEDS_ROOT, () => {
  afterEach(closeAll);

  test("receives nothing on a sidecar's port, even after it stops listening", async () => {
    const port = await freePort();
    const output = await listenAsAnotherUser(FAKE_SIDECAR, port);
    const warned: object[] = [];
    const log = { info: () => undefined, warn: (fields: object) => void warned.push(fields) };
    const n1 = createPeer({ id: "n1", port: 0, peers: [address("n2", port)], log });
    await n1.transport.start();
    recruit(n1, "n2");
    await expect.poll(output).toBe("listens\nclosed\n");
    const reason = expect.stringContaining(`${ANOTHER_USER}`);
    await expect.poll(() => warned).toEqual([{ mark: "untrusted", peer: "n2", reason }]);
  });

  test("cannot send a request by disconnecting before the peer user is checked", async () => {
    const port = await freePort();
    const refused: object[] = [];
    const log = { info: () => undefined, warn: (fields: object) => void refused.push(fields) };
    const n1 = createPeer({ id: "n1", port, peers: [], log });
    await n1.transport.start();
    const input = await bytesOf(ADMIN_CALLS.setPause);
    // This process accepts the connection only after the other one has exited.
    const args = ["-e", SEND_AND_RESET, String(port)];
    expect(spawnSync(process.execPath, args, { input, uid: ANOTHER_USER, gid: ANOTHER_USER, cwd: "/" }).status).toBe(0);
    await expect.poll(() => refused.length + n1.recorded.length).toBe(1);
    expect(n1.recorded).toEqual([]);
  });
});
