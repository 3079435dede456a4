import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { AUTHENTICATION_TIMEOUT_MS, CONNECTIONS_MAX, Walsender } from "../../../src/witness/walsender.js";
import { NEEDS_LINUX } from "../../support/runner/skip.js";

const HOST = "127.0.0.1";
const SSL_REQUEST = Buffer.from("0000000804d2162f", "hex");

async function listening(): Promise<number> {
  const [port = 0] = await freePorts(1);
  const none = () => null;
  const walsender = new Walsender({ host: HOST, port, user: "follower", password: none, wal: none, warn: none });
  await walsender.start();
  onTestFinished(() => walsender.close());
  return port;
}

/** Whether the witness still responds on this connection. */
function responds(socket: Socket): Promise<boolean> {
  if (socket.destroyed) return Promise.resolve(false);
  return new Promise((resolve) => {
    socket.once("data", () => resolve(true)).once("close", () => resolve(false));
    socket.write(SSL_REQUEST);
  });
}

async function client(port: number, localAddress = HOST): Promise<Socket> {
  const socket = connect({ host: HOST, port, localAddress }).on("error", () => undefined);
  await once(socket, "connect");
  expect(await responds(socket)).toBe(true);
  return socket;
}

test("a client that keeps sending must still log in before the deadline", async () => {
  const port = await listening();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const socket = await client(port);
  vi.advanceTimersByTime(AUTHENTICATION_TIMEOUT_MS - 1);
  expect(await responds(socket)).toBe(true);
  vi.advanceTimersByTime(1);
  expect(await responds(socket)).toBe(false);
});

// Only Linux routes all of 127.0.0.0/8 to the loopback interface.
test("at the limit, the address with the most connections loses its oldest", NEEDS_LINUX, async () => {
  const port = await listening();
  const sockets = [await client(port, "127.0.0.2")];
  while (sockets.length < CONNECTIONS_MAX + 2) sockets.push(await client(port));
  const open = await Promise.all(sockets.map(responds));
  expect(open.flatMap((isOpen, index) => (isOpen ? [] : [index]))).toEqual([1, 2]);
});
