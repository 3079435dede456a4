import { describe, expect, test } from "vitest";
import { type RouteOptions, routeRequest } from "../../../../src/sidecar/http/routes.js";
import { RequestScheduler, ResponseCache } from "../../../../src/sidecar/http/scheduling.js";
import type { View } from "../../../../src/sidecar/http/view.js";
import { fakePage } from "./fake_page.js";
import { follower, leader } from "./fake_view.js";

const CACHED = ["/metrics", "/metrics?compat=patroni", "/ui", "/cluster", "/config", "/history"];
const LIVE = ["/", "/primary", "/replica", "/leader", "/health", "/readiness", "/patroni"];

/** Creates a node that counts its polls and queries, with a clock that the test advances. */
function countingNode() {
  const node = { nowMs: 0, reads: 0, queries: 0, view: leader() as View, fails: false };
  const options: RouteOptions = {
    self: "n1",
    cluster: "shop",
    version: "0.1.0",
    startedUnixSeconds: () => null,
    apiUrlOf: () => null,
    publicSettings: () => ({}),
    source: {
      readView: () => {
        node.reads += 1;
        return node.fails
          ? Promise.reject(new Error("planted"))
          : Promise.resolve({ kind: "current", view: node.view });
      },
    },
    cache: new ResponseCache({ scheduler: new RequestScheduler(), nowMs: () => node.nowMs }),
    ...fakePage(),
    onSuccessor: () => undefined,
    termStarts: () => {
      node.queries += 1;
      return Promise.resolve([]);
    },
    metrics: (_viewResult, compat) => Promise.resolve({ type: "text/plain", body: String(compat) }),
  };
  return { node, get: (url: string, accept = "") => routeRequest({ method: "GET", url, accept }, options) };
}

describe("response caching", () => {
  test.each(CACHED)("%s is rendered once for 100 clients, and again after the cache expires", async (url) => {
    const { node, get } = countingNode();
    const responses = await Promise.all(Array.from({ length: 100 }, () => get(url)));
    expect(new Set(responses).size).toBe(1);
    await get(`${url}${url.includes("?") ? "&" : "?"}any=thing`);
    expect(node.reads).toBe(1);
    node.nowMs = 1000;
    await get(url);
    expect(node.reads).toBe(2);
    expect(node.queries).toBe(url === "/history" ? 2 : 0);
  });

  test.each(LIVE)("%s is never cached", async (url) => {
    const { node, get } = countingNode();
    const before = await get(url);
    node.view = follower({ alive: false, clientAccessOpen: false, standby: false });
    const after = await get(url);
    expect(JSON.parse(before.body)).toMatchObject({ role: "primary" });
    expect(JSON.parse(after.body)).toMatchObject({ role: "uninitialized" });
    if (url !== "/patroni") expect(after.status).toBe(503);
  });

  test("a browser at / gets the cached page with the current status code", async () => {
    const { node, get } = countingNode();
    expect((await get("/", "text/html")).status).toBe(200);
    node.view = leader({ leads: false });
    expect((await get("/", "text/html")).status).toBe(503);
  });

  test("an error is not cached", async () => {
    const { node, get } = countingNode();
    node.fails = true;
    await expect(get("/metrics")).rejects.toThrow("planted");
    node.fails = false;
    expect((await get("/metrics")).status).toBe(200);
  });
});
