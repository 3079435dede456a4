import { createServer } from "node:http";
import type { Request } from "../src/http/connection.js";
import { renderGauges } from "../src/http/gauges.js";
import { type RouteOptions, routeRequest } from "../src/http/routes.js";
import { RequestScheduler, ResponseCache } from "../src/http/scheduling.js";
import { HttpServer } from "../src/http/server.js";
import { EventMetrics } from "../src/telemetry/prometheus.js";
import { leader } from "../test/http/fake_view.js";

/**
 * The server process of bench/http.ts. Responds as the leader of three nodes, and reports its measurements on request.
 */

export type ServerKind = "plain" | "quorate";

export interface LoopStats {
  /** The longest time between two event loop iterations. On a busy machine, most of it is spent waiting for a CPU. */
  readonly delayMs: number;
  /** The most CPU time used between two iterations. */
  readonly heldMs: number;
  readonly responses: number;
}

const HOST = "127.0.0.1";
/** The sampling interval. Shorter delays are not measured. */
const EVERY_MS = 1;
/** Lets V8 compile the code and run its first garbage collections before the measurement. */
const WARM_UP_ROUNDS = 300;

const metrics = new EventMetrics({ cluster: "shop", node: "n1" });
let responses = 0;

function routes(kept: ResponseCache): RouteOptions {
  return {
    self: "n1",
    cluster: "shop",
    version: "0",
    startedUnixSeconds: () => null,
    apiUrlOf: () => null,
    publicSettings: () => ({}),
    recentActivity: () => ({ nowMs: Date.now(), samples: [], terms: [] }),
    termStarts: () => Promise.resolve([]),
    source: { readView: () => Promise.resolve({ kind: "current", view: leader() }) },
    cache: kept,
    metrics: async (viewResult) => {
      const figures = { cpuSeconds: 1, residentBytes: 1, startedUnixSeconds: 1 };
      const names = { cluster: "shop", node: "n1", version: "0", nodeVersion: process.versions.node };
      const body = `${await renderGauges(viewResult, figures, names)}${await metrics.registry.metrics()}`;
      return { type: metrics.registry.contentType, body };
    },
  };
}

function counted(options: RouteOptions): (request: Request) => ReturnType<typeof routeRequest> {
  return (request) => {
    responses += 1;
    return routeRequest(request, options);
  };
}

async function serveQuorate(): Promise<number> {
  const turns = new RequestScheduler();
  const kept = new ResponseCache({ scheduler: turns, nowMs: () => performance.now() });
  const log = { warn: console.error, info: console.error };
  const server = new HttpServer({ host: HOST, port: 0, scheduler: turns, log, handleRequest: counted(routes(kept)) });
  await server.start();
  return server.port ?? 0;
}

/** The conventional HTTP server: handles each request as soon as it is parsed, and caches no response. */
async function servePlain(): Promise<number> {
  const server = createServer({ maxHeaderSize: 8192 }, async (request, response) => {
    const kept = new ResponseCache({ scheduler: new RequestScheduler(), nowMs: () => 0 });
    const result = await counted(routes(kept))({ method: request.method ?? "", url: request.url ?? "/" });
    response.writeHead(result.status, {
      "content-type": result.type,
      "content-length": Buffer.byteLength(result.body),
    });
    response.end(result.body);
  });
  server.maxConnections = 128;
  server.maxRequestsPerSocket = 100;
  await new Promise<void>((resolve) => server.listen({ host: HOST, port: 0 }, resolve));
  const address = server.address();
  return typeof address === "object" ? (address?.port ?? 0) : 0;
}

async function warmUp(): Promise<void> {
  for (let i = 0; i < WARM_UP_ROUNDS; i++) {
    const kept = new ResponseCache({ scheduler: new RequestScheduler(), nowMs: () => 0 });
    for (const url of ["/metrics", "/primary", "/cluster", "/ui"])
      await routeRequest({ method: "GET", url }, routes(kept));
    if (i % 100 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Samples wall-clock time and CPU time once per event loop iteration. */
function watchLoop(): () => LoopStats {
  let delayMs = 0;
  let heldMs = 0;
  let wallMs = performance.now();
  let used = process.cpuUsage();
  const sample = () => {
    const since = process.cpuUsage(used);
    delayMs = Math.max(delayMs, performance.now() - wallMs - EVERY_MS);
    heldMs = Math.max(heldMs, (since.user + since.system) / 1000);
    wallMs = performance.now();
    used = process.cpuUsage();
    setTimeout(sample, EVERY_MS);
  };
  setTimeout(sample, EVERY_MS);
  return () => ({ delayMs, heldMs, responses });
}

await warmUp();
const port = await (process.argv[2] === "plain" ? servePlain() : serveQuorate());
const readStats = watchLoop();
process.on("message", () => process.send?.(readStats()));
process.send?.(port);
