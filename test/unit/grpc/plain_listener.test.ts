import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { ConnectionInjector } from "@grpc/grpc-js";
import { expect, onTestFinished, test } from "vitest";
import { PlainListener } from "../../../src/grpc/plain_listener.js";

const HOST = "127.0.0.1";
const FLOOD = 300;

test("a client that exhausts the connection limit loses only its own connections", async () => {
  let accepted = 0;
  const injector = { injectConnection: () => void accepted++ } as unknown as ConnectionInjector;
  const listener = new PlainListener(injector, false);
  const port = await listener.listen({ host: HOST, port: 0 });
  const open = new Set<Socket>();
  onTestFinished(() => {
    for (const socket of open) socket.destroy();
    listener.destroyConnections();
    return listener.close();
  });
  const client = async (localAddress: string) => {
    const socket = connect({ host: HOST, port, localAddress }).on("error", () => undefined);
    open.add(socket);
    socket.on("close", () => open.delete(socket)).resume();
    await once(socket, "connect");
    return socket;
  };
  const node = await client(HOST);
  await expect.poll(() => accepted).toBe(1);
  for (let i = 0; i < FLOOD; i++) await client("127.0.0.2");
  await expect.poll(() => open.size).toBe(256);
  expect(accepted).toBe(FLOOD + 1);
  expect(open.has(node)).toBe(true);
});
