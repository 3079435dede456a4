import { createServer } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import type { Https } from "../../../../src/sidecar/http/https.js";
import { RequestScheduler } from "../../../../src/sidecar/http/scheduling.js";
import { HttpServer } from "../../../../src/sidecar/http/server.js";
import { type HealthCheck, probeHealthCheck } from "../../../../src/sidecar/node/health_check_probe.js";
import { webCertificate } from "../http/https_client.js";

describe("the probe", () => {
  const host = "127.0.0.1";
  const probe = async (port: number, isHttps: boolean, check: Partial<HealthCheck> = {}) =>
    (
      await probeHealthCheck(
        { host, port, isHttps },
        { path: "/primary", responseMs: 20_000, ifSlow: "failed", ...check },
      )
    ).kind;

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
    expect(await probe(port, isHttps)).toBe("passed");
    expect(await probe(port, isHttps, { path: "/liveness" })).toBe("failed");
    expect(await probe(port, !isHttps, { responseMs: 2_000 })).toBe("failed");
  });

  test.for([false, true])("a closed port always fails, and a slow one only if asked (HTTPS: %s)", async (isHttps) => {
    const [port = 0] = await freePorts(1);
    expect(await probe(port, isHttps, { ifSlow: "unknown" })).toBe("failed");
    const server = createServer((socket) => socket.on("error", () => socket.destroy()).resume());
    await new Promise<void>((resolve) => server.listen(port, host, resolve));
    onTestFinished(() => void server.close());
    for (const ifSlow of ["failed", "unknown"] as const)
      expect(await probe(port, isHttps, { responseMs: 100, ifSlow })).toBe(ifSlow);
  });
});
