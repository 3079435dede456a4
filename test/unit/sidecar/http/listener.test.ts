import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { HttpListener } from "../../../../src/sidecar/http/listener.js";

async function listen() {
  const [port = 0, otherPort = 0] = await freePorts(2);
  const clock = { nowMs: 0 };
  const listener = new HttpListener(() => clock.nowMs);
  onTestFinished(() => listener.close());
  const serve = (status: number | (() => Promise<number>), at = port) =>
    listener.serve({
      host: "127.0.0.1",
      port: at,
      handleRequest: async () => ({
        status: typeof status === "number" ? status : await status(),
        type: "text/plain",
        body: "",
      }),
      log: { warn: (text) => expect.fail(text), info: () => undefined },
    });
  const get = (path: string, at = port) =>
    fetch(`http://127.0.0.1:${at}${path}`).then(
      ({ status }) => status,
      () => "closed",
    );
  return { listener, clock, otherPort, serve, get };
}

test("during a reload only /liveness succeeds, until the reload has hung", async () => {
  const { listener, clock, serve, get } = await listen();
  await serve(503);
  expect(await get("/liveness")).toBe(503);
  listener.beginReload();
  expect(await get("/liveness")).toBe(200);
  await listener.release();
  expect([await get("/liveness"), await get("/primary"), await get("/readiness?liveness")]).toEqual([200, 503, 503]);
  clock.nowMs += 60_000;
  expect(await get("/liveness")).toBe(503);
  await serve(200);
  expect(await get("/primary")).toBe(200);
});

test.each(["/liveness", "/primary"])("the next sidecar answers %s if the request outlasts the reload", async (path) => {
  const { listener, serve, get } = await listen();
  await serve(async () => {
    listener.beginReload();
    await listener.release();
    await serve(200);
    return 503;
  });
  expect(await get(path)).toBe(200);
});

test("closes the port if the reload changes it, and at a shutdown", async () => {
  const { listener, otherPort, serve, get } = await listen();
  await serve(200);
  listener.beginReload();
  await listener.release();
  await serve(200, otherPort);
  expect([await get("/liveness"), await get("/liveness", otherPort)]).toEqual(["closed", 200]);
  await listener.release();
  expect(await get("/liveness", otherPort)).toBe("closed");
});
