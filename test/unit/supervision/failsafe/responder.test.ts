import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, connect, createServer } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { Responder } from "../../../../src/supervision/failsafe/process/responder.js";

test.each([
  ["/replica", 200],
  ["/primary", 503],
])("%s keeps its result on a connection from before the next sidecar took the port", async (path, status) => {
  const socket = createServer().listen(0, "127.0.0.1");
  await once(socket, "listening");
  const { port } = socket.address() as AddressInfo;
  const response = (status: number) => ({ status, type: "application/json", body: "{}" });
  const responder = new Responder({
    https: () => null,
    answer: ({ url }) => (url === "/replica" ? response(200) : null),
    unavailable: () => response(503),
    hasSidecar: () => false,
    log: () => undefined,
  });
  onTestFinished(() => responder.replaceSocket(null));
  responder.replaceSocket(socket);
  responder.accept();
  const open = async () => {
    const client = connect(port, "127.0.0.1");
    await once(client, "connect");
    return async () => {
      client.write(`GET ${path} HTTP/1.0\r\n\r\n`);
      return Number((await text(client)).split(" ", 2)[1]);
    };
  };
  const early = await open();
  // Connections are accepted in order, so this response proves that the first one was.
  expect(await (await open())()).toBe(status);

  responder.replaceSocket(null);
  expect(await early()).toBe(status);
});

test("a request on all addresses is passed on to the sidecar without IPv6", async () => {
  const socket = createServer().listen({ port: 0 });
  await once(socket, "listening");
  const { port } = socket.address() as AddressInfo;
  const response = (status: number) => ({ status, type: "application/json", body: "{}" });
  const responder = new Responder({
    https: () => null,
    answer: ({ url }) => (url === "/replica" ? response(200) : null),
    unavailable: () => response(503),
    hasSidecar: () => true,
    log: () => undefined,
  });
  onTestFinished(() => responder.replaceSocket(null));
  responder.replaceSocket(socket);
  responder.accept();
  const early = connect(port, "127.0.0.1");
  await once(early, "connect");
  // Connections are accepted in order, so this response proves that the first one was.
  expect((await fetch(`http://127.0.0.1:${port}/replica`)).status).toBe(200);

  responder.replaceSocket(null);
  const sidecar = createHttpServer((_, reply) => reply.end("{}")).listen(port, "127.0.0.1");
  onTestFinished(() => void sidecar.close());
  await once(sidecar, "listening");
  early.write("GET /cluster HTTP/1.0\r\n\r\n");
  expect((await text(early)).split(" ", 2)[1]).toBe("200");
});
