import { createServer } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import type { HealthChecks } from "../../../../src/core/messages/probes.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import type { Https } from "../../../../src/sidecar/http/https.js";
import { RequestScheduler } from "../../../../src/sidecar/http/scheduling.js";
import { HttpServer } from "../../../../src/sidecar/http/server.js";
import { HealthCheckMonitor } from "../../../../src/sidecar/node/health_check_monitor.js";
import { probeHealthCheck } from "../../../../src/sidecar/node/health_check_probe.js";
import { webCertificate } from "../http/https_client.js";

interface Situation {
  readonly sidecar: "up" | "silent";
  readonly blocked?: readonly string[];
  readonly leader?: string;
}

/** Returns a function that lets time pass on follower n2, and returns all that it has reported meanwhile. */
function monitored() {
  let [nowMs, contactMs] = [0, 0];
  let situation: Situation = { sidecar: "up" };
  let reports: HealthChecks[] = [];
  const monitor = new HealthCheckMonitor({
    target: () => ({
      leader: situation.leader ?? "n1",
      contactMs,
      isSilent: nowMs - contactMs >= 1_500,
      successors: ["n3"],
    }),
    probe: async (node) => (situation.blocked?.includes(node) ? "timed out" : null),
    stallMs: 3_500,
    nowMs: () => nowMs,
    report: (checks) => checks && reports.push(checks),
  });
  return async (seconds: number, next: Situation) => {
    [situation, reports] = [next, []];
    for (const untilMs = nowMs + 1000 * seconds; nowMs < untilMs; nowMs += 1000) {
      if (situation.sidecar === "up") contactMs = nowMs;
      await monitor.check();
    }
    return reports;
  };
}

describe("the monitor", () => {
  test("reports a check that fails together with the sidecar, until either returns", async () => {
    const run = monitored();
    for (const back of [{ sidecar: "silent" }, { sidecar: "up", blocked: ["n1"] }] as const) {
      await run(6, { sidecar: "up" });
      const reports = await run(8, { sidecar: "silent", blocked: ["n1"] });
      expect(reports.at(-1)).toMatchObject({ failed: ["n1"], passed: ["n3"] });
      expect(await run(10, back)).toEqual([]);
    }
  });

  test("lists no successor while all nodes fail alike", async () => {
    const run = monitored();
    await run(6, { sidecar: "up" });
    const reports = await run(30, { sidecar: "silent", blocked: ["n1", "n3"] });
    expect(reports.at(-1)).toMatchObject({ failed: ["n1", "n3"] });
    expect(reports.flatMap(({ passed }) => passed)).toEqual([]);
  });

  test("ignores a port that was closed before the sidecar failed", async () => {
    const run = monitored();
    await run(6, { sidecar: "up" });
    expect(await run(12, { sidecar: "up", blocked: ["n1"] })).toEqual([]);
    expect(await run(60, { sidecar: "silent", blocked: ["n1"] })).toEqual([]);
  });

  test.for([3, 5, 6, 7, 8, 9])("reports a failure a second after a promotion that took %i s", async (seconds) => {
    const run = monitored();
    await run(seconds, { sidecar: "up", blocked: ["n1"] });
    await run(1, { sidecar: "up" });
    const reports = await run(8, { sidecar: "silent", blocked: ["n1"] });
    expect(reports.at(-1)).toMatchObject({ failed: ["n1"], passed: ["n3"] });
  });

  test("ignores a leader whose check has never passed", async () => {
    const run = monitored();
    await run(6, { sidecar: "up" });
    expect(await run(60, { sidecar: "silent", leader: "n4", blocked: ["n4"] })).toEqual([]);
  });

  test("ignores the handovers of the port in a loop of sidecar restarts", async () => {
    const run = monitored();
    await run(6, { sidecar: "up" });
    for (let restarts = 0; restarts < 5; restarts++) {
      expect(await run(3, { sidecar: "silent", blocked: ["n1"] })).toEqual([]);
      expect(await run(1, { sidecar: "silent" })).toEqual([]);
    }
  });
});

describe("the probe", () => {
  const host = "127.0.0.1";

  async function serve(https: Https | null) {
    const server = new HttpServer({
      host,
      port: 0,
      scheduler: new RequestScheduler(),
      https: () => https,
      handleRequest: async ({ url }) => ({ status: url === "/primary" ? 200 : 503, type: "text/plain", body: "" }),
      log: { warn: (message) => expect.fail(message), info: () => undefined },
    });
    onTestFinished(() => server.close());
    await server.start();
    return server.port ?? 0;
  }

  test.for([false, true])("passes only with status 200 (HTTPS: %s)", async (isHttps) => {
    const port = await serve(isHttps ? { required: true, certificate: await webCertificate() } : null);
    expect(await probeHealthCheck({ host, port, isHttps }, "/primary", 20_000)).toBeNull();
    expect(await probeHealthCheck({ host, port, isHttps }, "/replica", 20_000)).toContain("503");
    expect(await probeHealthCheck({ host, port, isHttps: !isHttps }, "/primary", 2_000)).not.toBeNull();
  });

  test.for([false, true])("fails on a closed port, and on one that never responds (HTTPS: %s)", async (isHttps) => {
    const [port = 0] = await freePorts(1);
    expect(await probeHealthCheck({ host, port, isHttps }, "/primary", 100)).toContain("ECONNREFUSED");
    const server = createServer((socket) => socket.on("error", () => socket.destroy()).resume());
    await new Promise<void>((resolve) => server.listen(port, host, resolve));
    onTestFinished(() => void server.close());
    expect(await probeHealthCheck({ host, port, isHttps }, "/primary", 100)).not.toBeNull();
  });
});
