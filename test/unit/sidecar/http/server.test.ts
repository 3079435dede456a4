import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { connect, createServer as createTcpServer, type Socket } from "node:net";
import { afterEach, describe, expect, test, vi } from "vitest";
import type { HttpResponse, Request } from "../../../../src/sidecar/http/connection.js";
import { RequestScheduler } from "../../../../src/sidecar/http/scheduling.js";
import { type HttpLimits, HttpServer } from "../../../../src/sidecar/http/server.js";
import { waitFor, within } from "../../../cluster/harness/waiting.js";

const HOST = "127.0.0.1";
const DEADLINE_MS = 5000;
const QUICK: Partial<HttpLimits> = { requestMs: 200, responseMs: 300, listenRetryMs: 20 };

const open: { close(): unknown }[] = [];
afterEach(async () => {
  for (const resource of open.splice(0).reverse()) await resource.close();
});

const OK: HttpResponse = { status: 200, type: "application/json", body: '{"a":1}' };

function serverOf(
  answer: (request: Request) => Promise<HttpResponse> = () => Promise.resolve(OK),
  limits = QUICK,
  port = 0,
  host = HOST,
) {
  const logged: string[] = [];
  const logLine = (text: string) => void logged.push(text);
  const server = new HttpServer({
    host,
    port,
    handleRequest: answer,
    limits,
    scheduler: new RequestScheduler(),
    log: { warn: logLine, info: logLine },
  });
  open.push(server);
  return { server, logged };
}

async function started(answer?: (request: Request) => Promise<HttpResponse>, limits?: Partial<HttpLimits>) {
  const { server, logged } = serverOf(answer, limits);
  await server.start();
  return { port: server.port ?? 0, logged };
}

/** A raw TCP client: `text` is what it has received, `closed` resolves when the connection ends. */
function client(port: number): { socket: Socket; text: () => string; closed: Promise<void> } {
  const socket = connect({ host: HOST, port });
  let text = "";
  socket.on("data", (chunk) => {
    text += chunk.toString();
  });
  // The server may reset the connection.
  socket.on("error", () => undefined);
  const closed = new Promise<void>((resolve) => socket.once("close", () => resolve()));
  open.push({ close: () => socket.destroy() });
  return { socket, text: () => text, closed };
}

const until = (what: string, condition: () => boolean) => waitFor(what, DEADLINE_MS, condition, 5);

/** Sends a check like HAProxy's `option httpchk METHOD /path`, and returns the status line, which HAProxy evaluates. */
async function check(port: number, line: string): Promise<string> {
  const { socket, text, closed } = client(port);
  socket.write(`${line} HTTP/1.0\r\n\r\n`);
  await within("the response to a health check", DEADLINE_MS, closed);
  return text().split("\r\n")[0] ?? "";
}

describe("the HTTP server", () => {
  test("listening on :: accepts IPv4 clients, with or without IPv6 in the kernel", async () => {
    const { server, logged } = serverOf(undefined, undefined, 0, "::");
    await server.start();
    expect(logged).toEqual([]);
    const { socket, text } = client(server.port ?? 0);
    socket.write("GET / HTTP/1.1\r\n\r\n");
    await until("a response", () => text().startsWith("HTTP/1.1 200"));
  });

  test("responds to HAProxy health checks", async () => {
    const received: Request[] = [];
    const { port } = await started((request) => {
      received.push(request);
      return Promise.resolve({ ...OK, status: request.url === "/primary" ? 200 : 503 });
    });
    expect(await check(port, "OPTIONS /primary")).toBe("HTTP/1.1 200 OK");
    expect(await check(port, "OPTIONS /replica")).toBe("HTTP/1.1 503 Service Unavailable");
    expect(await check(port, "HEAD /primary")).toBe("HTTP/1.1 200 OK");
    expect(received.map(({ method, url }) => `${method} ${url}`)).toEqual([
      ...["OPTIONS /primary", "OPTIONS /replica", "HEAD /primary"],
    ]);
  });

  test("HEAD and OPTIONS responses have no body, and the connection stays usable", async () => {
    const { port } = await started();
    const { socket, text } = client(port);
    socket.write(
      "OPTIONS / HTTP/1.1\r\nHost: x\r\n\r\nHEAD / HTTP/1.1\r\nHost: x\r\n\r\nGET / HTTP/1.1\r\nHost: x\r\n\r\n",
    );
    await until("three responses", () => text().includes('{"a":1}'));
    expect(text().match(/HTTP\/1\.1 200 OK/g)).toHaveLength(3);
    expect(text().match(/content-length: 0/g)).toHaveLength(2);
    expect(text().match(/\{"a":1\}/g)).toHaveLength(1);
  });

  test("disconnects a client that sends nothing or never completes its headers", async () => {
    const { port } = await started();
    const mute = client(port);
    const slow = client(port);
    slow.socket.write("GET / HTTP/1.1\r\nHost: x\r\n");
    const drip = setInterval(() => slow.socket.write("X-A: b\r\n"), 10);
    open.push({ close: () => clearInterval(drip) });
    await within("the client that sends nothing to be disconnected", DEADLINE_MS, mute.closed);
    await within("the slow client to be disconnected", DEADLINE_MS, slow.closed);
    expect(slow.text()).not.toContain("200 OK");
  });

  test("closes a connection that is idle or has reached the request limit", async () => {
    const { port } = await started(undefined, { ...QUICK, requestsPerConnection: 2 });
    const idle = client(port);
    idle.socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await within("the idle connection to close", DEADLINE_MS, idle.closed);
    expect(idle.text()).toContain("200 OK");
    const busy = client(port);
    for (let i = 0; i < 5; i++) busy.socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await within("the busy connection to close", DEADLINE_MS, busy.closed);
    expect(busy.text().match(/200 OK/g)).toHaveLength(2);
  });

  test("disconnects a client that does not read its response", async () => {
    const big = { ...OK, body: "x".repeat(64 * 1024 * 1024) };
    const { port } = await started(() => Promise.resolve(big));
    const lazy = client(port);
    lazy.socket.pause();
    lazy.socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await until("the server to close the connection", () => {
      lazy.socket.write("x");
      return lazy.socket.destroyed;
    });
  });

  test("at the connection limit, closes the least recently served connection", async () => {
    const { port } = await started(undefined, { connectionsMax: 3, requestMs: 60_000, responseMs: 60_000 });
    const [first, second, third] = [client(port), client(port), client(port)];
    for (const { socket, text } of [second, first, third]) {
      socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
      await until("a response", () => text().includes("200 OK"));
    }
    expect(await check(port, "OPTIONS /primary")).toBe("HTTP/1.1 200 OK");
    await within("the least recently served connection to close", DEADLINE_MS, second.closed);
    expect([first.socket.destroyed, third.socket.destroyed]).toEqual([false, false]);
  });

  test("handles pipelined requests sequentially, one per event loop iteration", async () => {
    const requests = 90;
    let answering = 0;
    let turns = 0;
    const seenTurns = new Set<number>();
    const count = () => {
      turns += 1;
      counter = setImmediate(count);
    };
    let counter = setImmediate(count);
    open.push({ close: () => clearImmediate(counter) });
    const { port } = await started(async () => {
      expect(answering++).toBe(0);
      seenTurns.add(turns);
      await new Promise((resolve) => setImmediate(resolve));
      answering -= 1;
      return OK;
    });
    const { socket, text } = client(port);
    socket.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n".repeat(requests));
    await until("all responses", () => text().match(/200 OK/g)?.length === requests);
    expect(seenTurns.size).toBe(requests);
  });

  test("parses only a few pipelined requests ahead of the one that it responds to", async () => {
    let parsed = 0;
    const count = () => void parsed++;
    subscribe("http.server.request.start", count);
    open.push({ close: () => unsubscribe("http.server.request.start", count) });
    const ahead: number[] = [];
    const { port } = await started(() => {
      ahead.push(parsed - ahead.length);
      return Promise.resolve(OK);
    });
    const { socket, closed } = client(port);
    socket.write("GET / HTTP/1.1\r\n\r\n".repeat(3000));
    await within("the request limit", DEADLINE_MS, closed);
    expect(ahead).toHaveLength(100);
    expect(Math.min(...ahead)).toBe(1);
    expect(Math.max(...ahead)).toBeLessThanOrEqual(15);
  });

  test.each([
    ["HTTP/1.0 with keep-alive", "GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", [200]],
    ["a request after Connection: close", "GET / HTTP/1.1\r\nConnection: close\r\n\r\nGET / HTTP/1.1\r\n\r\n", [200]],
    ["an extra empty line", "OPTIONS / HTTP/1.0\r\n\r\n\r\n", [200]],
    ["a percent-encoded URL", "GET /replica?tag_zone=z%C3%BCrich HTTP/1.0\r\n\r\n", [200]],
    ["an Expect header", "GET / HTTP/1.1\r\nExpect: x\r\nConnection: close\r\n\r\n", [200]],
    ["an Upgrade header", "GET / HTTP/1.1\r\nUpgrade: h2c\r\nConnection: upgrade, close\r\n\r\n", [200]],
    ["invalid input after a request", "GET / HTTP/1.1\r\n\r\n?\r\n\r\n", [200, 400]],
    ["another HTTP version", "GET / HTTP/2.0\r\n\r\n", [400]],
    ["CONNECT", "CONNECT localhost:1 HTTP/1.1\r\n\r\n", [405]],
  ])("responds and closes the connection: %s", async (_name, input, statuses) => {
    const { port } = await started(undefined, { requestMs: 60_000 });
    const { socket, text, closed } = client(port);
    socket.write(input);
    await within("the end of the connection", DEADLINE_MS, closed);
    expect([...text().matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => Number(status))).toEqual(statuses);
  });

  test("handles at most one request per event loop iteration across all clients", async () => {
    const clients = 20;
    const turns = new Set<object>();
    let turn = {};
    const { port } = await started(() => {
      expect(turns.has(turn)).toBe(false);
      turns.add(turn);
      setImmediate(() => {
        turn = {};
      });
      return Promise.resolve(OK);
    });
    const lines = Array.from({ length: clients }, () => check(port, "GET /metrics"));
    expect(new Set(await Promise.all(lines))).toEqual(new Set(["HTTP/1.1 200 OK"]));
    expect(turns.size).toBe(clients);
  });

  test("responds to a half-closed client, and closes the connection after a request with a body", async () => {
    const { port } = await started();
    const half = client(port);
    half.socket.end("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    await within("the half-closed connection to close", DEADLINE_MS, half.closed);
    expect(half.text()).toContain('{"a":1}');
    const smuggler = client(port);
    smuggler.socket.write("GET / HTTP/1.1\r\nContent-Length: 18\r\n\r\nGET / HTTP/1.1\r\n\r\n");
    await within("the connection with a request body to close", DEADLINE_MS, smuggler.closed);
    expect(smuggler.text().match(/200 OK/g)).toHaveLength(1);
  });

  test("rejects oversized headers and input that is not HTTP", async () => {
    const { port } = await started();
    const huge = client(port);
    huge.socket.write(`GET / HTTP/1.1\r\nHost: x\r\nX: ${"a".repeat(20_000)}\r\n\r\n`);
    const junk = client(port);
    junk.socket.write("\u0016\u0003\u0001 no http\r\n\r\n");
    await within("both", DEADLINE_MS, Promise.all([huge.closed, junk.closed]));
    expect(huge.text()).toMatch(/^HTTP\/1\.1 431 Request Header Fields Too Large\r\n.*\r\n\r\n[^\r]*8192[^\r]*\n$/s);
    expect(junk.text()).toMatch(/^HTTP\/1\.1 400 Bad Request\r\n/);
    expect(await check(port, "HEAD /")).toBe("HTTP/1.1 200 OK");
  });

  test("an internal error is logged and returns 500, and the next request succeeds", async () => {
    let times = 0;
    const { port, logged } = await started(() =>
      times++ === 0 ? Promise.reject(new Error("planted")) : Promise.resolve(OK),
    );
    expect(await check(port, "GET /")).toBe("HTTP/1.1 500 Internal Server Error");
    expect(logged).toEqual([expect.stringContaining("planted")]);
    expect(await check(port, "GET /")).toBe("HTTP/1.1 200 OK");
  });

  test("an accept error is logged and the server keeps running", async () => {
    const { server, logged } = serverOf();
    await server.start();
    const { server: inner } = server as unknown as { server: { emit(name: string, error: Error): boolean } };
    expect(inner.emit("error", new Error("accept EMFILE"))).toBe(true);
    expect(logged).toEqual([expect.stringContaining("accept EMFILE")]);
    expect(await check(server.port ?? 0, "HEAD /")).toBe("HTTP/1.1 200 OK");
  });

  test("a port in use is logged once, and bound as soon as it is free", async () => {
    const other = createTcpServer();
    await new Promise<void>((resolve) => other.listen({ host: HOST, port: 0 }, resolve));
    const address = other.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const { server, logged } = serverOf(undefined, QUICK, port);
    await server.start();
    expect(server.port).toBeNull();
    expect(logged).toEqual([expect.stringMatching(/EADDRINUSE.*127.0.0.1/)]);
    // Node.js warns about a leak at the eleventh listener, and Patroni may hold the port for hours.
    const warned = vi.spyOn(process, "emitWarning");
    const tries = vi.spyOn(server, "start");
    await until("twelve more attempts", () => tries.mock.calls.length >= 12);
    expect(warned).not.toHaveBeenCalled();
    warned.mockRestore();
    await new Promise<void>((resolve) => other.close(() => resolve()));
    await until("the server to listen", () => server.port === port);
    expect(await check(port, "HEAD /")).toBe("HTTP/1.1 200 OK");
    expect(logged).toHaveLength(2);
  });
});
